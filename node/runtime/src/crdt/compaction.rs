//! Compacts the logs: waives the blocks that no member needs, and prunes what any member has waived (ADR 39).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use vigil_backend::Status;
use vigil_crdt::compaction::Survey;
use vigil_crdt::control::{Control, Op};
use vigil_crdt::headers::held;
use vigil_crdt::limits::WAIVERS_PER_RECORD_MAX;
use vigil_crdt::{CommitError, LogHead, LogStore, Prunable, Waiver};
use vigil_fate::headers;
use vigil_model::ranges::Ranges;
use vigil_model::{LogId, NodeId, Timestamp};
use vigil_settings::CompactionMode;

use crate::base::clock;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::defaults::is_from_earlier_release;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::base::writing::admin::Admin;
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::crdt::retention::RetentionTracker;

/// Within these limits, the interval between passes is a thirtieth of the age at which blocks go.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
const INTERVAL_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// The time for peers to connect before the first pass.
const STARTUP: Duration = Duration::from_secs(60);
/// From this many expired blocks on, about 35 MB of headers, the status says what keeps them.
const NOTABLE_BLOCKS: u64 = 100_000;

/// Whether a store has summaries that an earlier release cannot take.
fn is_compacted(store: &dyn LogStore) -> bool {
    store.pruned_logs().values().any(|pruned| pruned.summaries().iter().any(|summary| summary.waiver.is_some()))
}

#[derive(Clone)]
pub(crate) struct Compaction {
    /// `Auto` only in a data directory of an earlier release, where it means that nobody has decided yet.
    mode: CompactionMode,
    /// The age from which blocks go.
    after: Duration,
    store: Arc<dyn LogStore>,
    identity: Arc<Identity>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    retention: Arc<RetentionTracker>,
    admin: Admin,
    shared: Arc<Shared>,
}

impl Worker for Compaction {
    async fn round(&mut self) -> Outcome {
        let compaction = self.clone();
        for op in blocking(move || compaction.due_records()).await? {
            // The node reports elsewhere why it cannot write, and pruning may be what it needs.
            if let Err(failure) = self.admin.change(op).await {
                tracing::debug!(reason = failure.message, "a record of compaction waits for the next pass");
            }
        }
        let compaction = self.clone();
        let waived = blocking(move || compaction.prune()).await??;
        if !waived.is_empty() {
            send_to_core(&self.admin.core, CoreMessage::Compacted(waived)).await;
        }
        Ok(Next::After(self.interval()))
    }
}

impl Compaction {
    pub(crate) fn new(foundation: &Foundation, retention: Arc<RetentionTracker>) -> Compaction {
        let settings = &foundation.settings;
        let mode = match settings.storage.compaction {
            CompactionMode::Auto if !is_from_earlier_release(&settings.data_dir) => CompactionMode::Always,
            mode => mode,
        };
        Compaction {
            mode,
            after: settings.storage.prune_after,
            store: foundation.store.clone(),
            identity: foundation.identity.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            retention,
            admin: foundation.admin.clone(),
            shared: foundation.shared.clone(),
        }
    }

    fn interval(&self) -> Duration {
        (self.after / 30).clamp(INTERVAL_MIN, INTERVAL_MAX)
    }

    fn cutoff(&self) -> Timestamp {
        clock::now().minus(self.after)
    }

    /// Returns this node's agreement, once there is something to agree to, or else its new waivers.
    fn due_records(&self) -> Vec<Op> {
        let control = self.members.snapshot();
        let me = self.members.me();
        if !control.allows_compaction(&me) {
            let is_old = |head: &LogHead| {
                held(&*self.store, head.number, 0).is_ok_and(|first| first.header.sealed.time() < self.cutoff())
            };
            let is_due = self.store.log_heads().iter().any(is_old);
            return Vec::from_iter(is_due.then_some(Op::AllowCompaction));
        }
        if !without_agreement(&control).is_empty() {
            return Vec::new();
        }
        let survey = Survey {
            store: &*self.store,
            control: &control,
            expired: self.retention.gaps.ask(&*self.store, &self.members, headers::waivable),
            cutoff: self.cutoff(),
            is_stopping: &|| self.shared.is_stopping(),
        };
        let runs = survey.runs_to_waive(&me).into_iter();
        let waivers: Vec<Waiver> = runs.map(|(log, seqs)| Waiver::sign(log, seqs, &self.identity.key)).collect();
        waivers.chunks(WAIVERS_PER_RECORD_MAX).map(|waivers| Op::Waive { waivers: waivers.to_vec() }).collect()
    }

    /// Prunes the waived blocks, and returns all that are pruned by now.
    fn prune(&self) -> Result<BTreeMap<LogId, Ranges>, CommitError> {
        let control = self.members.snapshot();
        let is_due = |waiver: &&Waiver| control.fork(&waiver.log).is_none() && !self.has_applied(waiver);
        let due = control.waivers().into_iter().filter(is_due).filter(|waiver| waiver.is_authentic());
        let chosen: Vec<Prunable> = due.cloned().map(Prunable::Waived).collect();
        let blocks = self.store.prune_headers(&chosen, &|| self.shared.is_stopping())?;
        if blocks > 0 {
            tracing::info!(blocks, "compacted expired blocks");
        }
        let logs = self.store.pruned_logs().into_iter();
        Ok(logs.filter_map(|(number, pruned)| Some((self.store.log_id(number)?, pruned.waived()))).collect())
    }

    fn has_applied(&self, waiver: &Waiver) -> bool {
        let pruned = self.store.log_number(&waiver.log).map(|number| self.store.pruned(number)).unwrap_or_default();
        let summary = pruned.containing(waiver.seqs.start);
        summary.is_some_and(|summary| summary.seqs == waiver.seqs && summary.waiver.as_ref() == Some(waiver))
    }

    /// Says what keeps the headers of many expired blocks, unless this node was told to keep them.
    fn advice(&self) -> Option<String> {
        let control = self.members.snapshot();
        let waiting = without_agreement(&control);
        let cause = match self.mode {
            CompactionMode::Auto => "this data directory is from an earlier release".to_owned(),
            CompactionMode::Always if !waiting.is_empty() && !waiting.contains(&self.members.me()) => {
                format!("these members have not agreed to compaction: {}", self.names(&waiting))
            }
            CompactionMode::Always | CompactionMode::Never => return None,
        };
        let expired = |head: &LogHead| {
            let deleted = head.dropped.values().map(|dropped| dropped.retired).max().unwrap_or(0);
            deleted.saturating_sub(self.store.pruned(head.number).blocks())
        };
        let blocks: u64 = self.store.log_heads().iter().map(expired).sum();
        (blocks >= NOTABLE_BLOCKS).then(|| {
            format!(
                "the headers of about {blocks} blocks outlast their events, because {cause}; upgrade all members and \
                 set storage.compaction to `always` on each, or set it to `never` here"
            )
        })
    }

    /// Names the members that cannot fetch this node's logs, as after a compacted node has joined an older cluster.
    fn warning_of_earlier_releases(&self) -> Option<String> {
        let members = self.rows.members_without_summaries();
        (!members.is_empty() && is_compacted(&*self.store)).then(|| {
            format!("members of an earlier release cannot fetch compacted logs; upgrade {}", self.names(&members))
        })
    }

    fn names(&self, members: &[NodeId]) -> String {
        members.iter().map(|member| self.members.name(member)).collect::<Vec<_>>().join(", ")
    }
}

impl Subsystem for Compaction {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        if self.mode == CompactionMode::Always {
            let plan = Plan::new("compaction").start_after(self.interval().min(STARTUP)).long_rounds();
            tasks.worker(plan, self.clone());
        }
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.advice());
        status.warnings.extend(self.warning_of_earlier_releases());
    }
}

/// Returns the members that have not agreed to compaction.
fn without_agreement(control: &Control) -> Vec<NodeId> {
    control.active_members().copied().filter(|member| !control.allows_compaction(member)).collect()
}
