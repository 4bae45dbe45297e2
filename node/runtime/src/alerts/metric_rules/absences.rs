//! Gathers what [`Absences`] needs to know about the members that are out of reach.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_crdt::LogHead;
use vigil_index::Supervisor;
use vigil_metrics::index::IndexReader;
use vigil_metrics::index::loan::BorrowingReader;
use vigil_metrics::rules::{Absences, AbsentMember, Doubts, SamplesAtHand};
use vigil_model::{BlockRef, Class, NodeId, Timestamp, ranges};
use vigil_promql::{LabelNames, Query, Storage, StorageError};

use super::MetricRules;
use crate::index::promql::IncompleteMember;
use crate::index::remote::Elsewhere;
use crate::index::search::queries::Queries;
use crate::index::series::Lenders;
use crate::index::traces::members_with_missing_spans;

/// Headers at the end of a log that are searched for its latest samples.
const LATEST_HEADERS: u64 = 1_024;

/// What is missing at one time, with readers of what is there.
pub(super) struct MissingSeries {
    pub(super) absences: Absences,
    queries: Arc<Queries>,
    /// Of the samples that came through each absent member.
    readers: BTreeMap<NodeId, IndexReader>,
    all: IndexReader,
    derived: BTreeSet<String>,
}

impl MissingSeries {
    /// Returns what is missing for the evaluations at `time`, or `None` if nothing is.
    pub(super) async fn observe(absences: &mut Absences, shared: &MetricRules, time: i64) -> Option<MissingSeries> {
        let mut absent = Vec::new();
        for member in shared.promql.incomplete_members(time) {
            absent.push(facts_about(shared, member).await);
        }
        absences.observe(absent, members_with_missing_spans(&shared.queries), time);
        if absences.is_empty() {
            return None;
        }
        let mut readers = BTreeMap::new();
        for node in absences.nodes() {
            readers.insert(*node, reader_of(shared, node).await);
        }
        let derived = shared.active_groups().iter().flat_map(|group| group.outputs()).map(str::to_owned).collect();
        let all = shared.series.index_reader().await;
        Some(MissingSeries { absences: absences.clone(), queries: shared.queries.clone(), readers, all, derived })
    }

    /// Whether this node may lack series of which it does not even know the labels.
    pub(super) fn has_unseen(&self) -> bool {
        self.absences.unseen().next().is_some()
    }

    /// Whether a connected member has data that this node does not replicate. This node would contradict it if it
    /// decided on what is at hand.
    pub(super) fn has_better_informed_peer(&self) -> bool {
        let Queries { node, members, rows, .. } = &*self.queries;
        let has_more = |peer: &NodeId| {
            let has_more_spans = self.absences.lacks_spans_of(&members.name(peer))
                && !rows.interest.follows(node, peer).has(Class::Traces);
            has_more_spans || self.absences.unseen().any(|unseen| unseen == *peer)
        };
        members.snapshot().full_members().any(|peer| peer != node && rows.is_reachable(peer) && has_more(peer))
    }

    /// Returns the results of a query that the missing series can influence. It may block.
    pub(super) fn doubts(
        &self,
        query: &Query,
        inherited: &LabelNames,
        supervisor: &Supervisor,
    ) -> Result<Doubts, StorageError> {
        let elsewhere = Elsewhere::new(&self.queries, Class::Metrics, supervisor)?;
        let lenders = |author| Lenders { queries: &self.queries, elsewhere: &elsewhere, supervisor, author };
        let of_members: Vec<_> = self.readers.keys().map(|node| lenders(Some(*node))).collect();
        let borrowing =
            self.readers.values().zip(&of_members).map(|(own, lender)| BorrowingReader { own: own.clone(), lender });
        let borrowing: Vec<_> = borrowing.collect();
        let samples = SamplesAtHand {
            all: &BorrowingReader { own: self.all.clone(), lender: &lenders(None) },
            by_member: self
                .readers
                .keys()
                .zip(&borrowing)
                .map(|(node, reader)| (*node, reader as &dyn Storage))
                .collect(),
            derived: &self.derived,
        };
        self.absences.doubts(query, inherited, &samples)
    }
}

async fn facts_about(shared: &MetricRules, member: IncompleteMember) -> AbsentMember {
    let IncompleteMember { node, name, complete_until, is_offline } = member;
    let queries = &shared.queries;
    let mut heads = queries.store.log_heads();
    heads.retain(|head| head.log.node == node);
    let lacks_bodies = heads.iter().any(|head| !head.missing[usize::from(Class::Metrics.number())].is_empty())
        || !queries.rows.interest.follows(&queries.node, &node).has(Class::Metrics);
    let is_withheld = !queries.members.snapshot().readable(&queries.node, &node).has(Class::Metrics);
    // A node lacks its own samples after a restore or a rebuild.
    let is_unseen =
        is_withheld || heads.is_empty() || node == queries.node || (lacks_bodies && !queries.remote.is_on());
    let latest_here = reader_of(shared, &node).await.latest_time();
    let latest_sample = latest_here.max(heads.iter().filter_map(|head| latest_elsewhere(queries, head)).max());
    AbsentMember {
        node,
        name,
        latest_sample,
        complete_until: complete_until.map(Timestamp::millis),
        is_unseen,
        is_offline,
    }
}

/// Returns about the time of the latest samples in a log that only other members hold.
fn latest_elsewhere(queries: &Queries, head: &LogHead) -> Option<i64> {
    let absent = ranges::clip(&head.absent_seqs(Class::Metrics), 0..head.seq + 1);
    let last = absent.last().filter(|_| queries.remote.is_on())?;
    let header = |seq| match queries.store.header(BlockRef { log: head.number, seq }) {
        Ok(signed) => Some(signed?.header),
        Err(error) => {
            tracing::warn!(%error, log = %head.log, seq, "cannot read when an absent member last had samples");
            None
        }
    };
    let mut headers = (last.start.max(last.end.saturating_sub(LATEST_HEADERS))..last.end).rev().filter_map(header);
    let of_body = headers.find_map(|header| Some(header.body(Class::Metrics)?.last));
    Some(of_body.or_else(|| Some(header(last.end - 1)?.sealed.time()))?.millis())
}

async fn reader_of(shared: &MetricRules, node: &NodeId) -> IndexReader {
    let heads = shared.queries.store.log_heads();
    let logs = heads.iter().filter(|head| head.log.node == *node).map(|head| head.number).collect();
    shared.series.index_reader().await.of_logs(logs)
}
