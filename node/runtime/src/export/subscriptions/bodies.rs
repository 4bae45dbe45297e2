//! Gets the bodies of one class for one read: from this node or their holders, or else the reason why not.
//!
//! The header decides whether a block has a body, so one that vanishes during a read is never taken for none.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use vigil_backend::subscriptions::GapReason;
use vigil_crdt::LogExtent;
use vigil_index::BodySource;
use vigil_index::wire::encode_query;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyRef, Class, LogId, Records};
use vigil_query::{PermittedQuery, TimeRange};

use super::FeedError;
use crate::index::remote::{Inventory, Lacking, Share};
use crate::index::search::queries::Queries;
use crate::index::search::records_call::{self, Wanted};
use crate::index::search::source::Source;

/// A holder is asked for this many blocks at once, or fewer with about this many bytes.
const FETCH_BLOCKS: usize = 256;
const FETCH_BYTES: u64 = 256 * 1024;

/// The state of a block's body.
#[derive(Clone)]
pub(super) enum Body {
    /// The block has no body of the class.
    None,
    Records(Arc<Records>),
    /// It is on its way, damaged, or with holders that do not answer.
    Delayed,
    /// It will never be delivered. The number of its records is unknown if the header is pruned.
    Gone(GapReason, Option<u64>),
}

/// The bodies of one log that are not here. The sets do not overlap, and may include blocks without a body.
pub(super) struct Absent {
    pub(super) deleted: Ranges,
    archived: Ranges,
    /// On other members, which this node does not ask.
    elsewhere: Ranges,
    fetchable: Ranges,
}

impl Absent {
    pub(super) fn of(queries: &Queries, inventory: &Inventory, lacking: &Lacking, log: &LogId) -> Absent {
        let class = inventory.class;
        let expired = queries.members.snapshot().expired(log, class);
        let held = ranges::subtract(lacking.required.of(log), &expired);
        let archived = lacking.archived.of(log).to_vec();
        let deleted = ranges::subtract(inventory.absent.of(log), &ranges::union(&held, &archived));
        if queries.remote.is_on() {
            return Absent { deleted, archived, elsewhere: Vec::new(), fetchable: held };
        }
        // Replication brings the missing bodies of a class that this node follows.
        let is_followed = queries.rows.interest.follows(&queries.node, &log.node).has(class);
        let head = queries.store.log_head(log).filter(|_| is_followed);
        let awaited = head.map(|head| ranges::subtract(&held, &head.dropped_seqs(class))).unwrap_or_default();
        Absent { deleted, archived, elsewhere: ranges::subtract(&held, &awaited), fetchable: Vec::new() }
    }

    fn gap_at(&self, seq: u64) -> Option<GapReason> {
        let gaps = [
            (&self.deleted, GapReason::Deleted),
            (&self.archived, GapReason::Archived),
            (&self.elsewhere, GapReason::Elsewhere),
        ];
        gaps.into_iter().find_map(|(seqs, reason)| ranges::containing(seqs, seq).map(|_| reason))
    }
}

/// The bodies of one log. Nothing outlives the read, because events may be erased afterwards.
pub(super) struct Bodies<'a> {
    pub(super) queries: &'a Queries,
    pub(super) local: &'a Source,
    pub(super) permitted: &'a PermittedQuery,
    pub(super) extent: &'a LogExtent,
    pub(super) absent: Absent,
    /// The answer to the last request to the holders, by seq.
    pub(super) fetched: BTreeMap<u64, Body>,
}

impl Bodies<'_> {
    /// Returns the body of a block. The caller is going to read on until the seq `until`.
    pub(super) fn get(&mut self, seq: u64, until: u64) -> Result<Body, FeedError> {
        let class = self.permitted.class();
        let block = BlockRef { log: self.extent.number, seq };
        let Ok(signed) = self.queries.store.header(block) else { return Ok(Body::Delayed) };
        let count = signed.as_ref().and_then(|signed| signed.header.body(class)).map(|body| u64::from(body.count));
        if signed.is_some() && count.is_none() {
            return Ok(Body::None);
        }
        if let Some(reason) = self.absent.gap_at(seq) {
            return Ok(Body::Gone(reason, count));
        }
        if let Some(fetchable) = ranges::containing(&self.absent.fetchable, seq) {
            if !self.fetched.contains_key(&seq) {
                self.fetched = self.fetch(seq..until.min(fetchable.end))?;
            }
            return Ok(match self.fetched.get(&seq) {
                // A holder also answers for the bodies that have expired there.
                Some(Body::None) if count.is_some() => Body::Gone(GapReason::Deleted, count),
                body => body.cloned().unwrap_or(Body::Delayed),
            });
        }
        Ok(match self.local.records(BodyRef { block, class }) {
            Ok(Some(records)) if !records.is_empty() => Body::Records(records),
            Ok(None) if signed.is_none() => Body::None,
            Ok(_) | Err(_) => Body::Delayed,
        })
    }

    /// Asks the holders for the first of these blocks, and some more.
    fn fetch(&self, seqs: Range<u64>) -> Result<BTreeMap<u64, Body>, FeedError> {
        let (log, class) = (self.extent.log, self.permitted.class());
        let mut bytes = 0;
        let fitting = seqs.take(FETCH_BLOCKS).take_while(|seq| {
            let has_room = bytes < FETCH_BYTES;
            bytes += self.size(*seq);
            has_room
        });
        let asked: Share = fitting.map(|seq| (log, seq)).collect();
        let wanted = match class {
            Class::Metrics => Wanted::All,
            _ => Wanted::Matching(encode_query(self.permitted, &|node| *node == log.node)),
        };
        let lacking = Lacking { required: asked.clone(), archived: Share::default() };
        let request = records_call::request(class, lacking, &wanted, &self.queries.supervise());
        let gathered = self.queries.remote.start(request).wait()?;

        let unsent = |seq| if gathered.unanswered.contains(&log, seq) { Body::Delayed } else { Body::None };
        let mut bodies: BTreeMap<u64, Body> = asked.blocks().map(|(_, seq)| (seq, unsent(seq))).collect();
        let sent = gathered.parts.into_iter().flat_map(|(_, bodies)| bodies);
        bodies.extend(sent.map(|body| (body.seq, Body::Records(body.records))));
        Ok(bodies)
    }

    /// Returns the bytes of a body; a guess if its header is pruned.
    fn size(&self, seq: u64) -> u64 {
        match self.queries.store.header(BlockRef { log: self.extent.number, seq }) {
            Ok(Some(signed)) => signed.header.body(self.permitted.class()).map_or(0, |body| u64::from(body.raw_len)),
            Ok(None) | Err(_) => FETCH_BYTES / 16,
        }
    }
}

/// Returns the absent bodies that other members or cold storage may have.
pub(super) fn lacking(queries: &Queries, inventory: &Inventory) -> Lacking {
    if inventory.absent.is_empty() { Lacking::default() } else { queries.remote.lacking(inventory, &TimeRange::ALL) }
}
