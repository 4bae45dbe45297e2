//! Lets queries read bodies that are neither indexed nor in the in-memory buffer, whole, from the log.
//!
//! While the index is verified or rebuilt, queries get one posting for each such body, based on the times in its
//! header. Results stay exact, and a lost index only costs time.

use std::sync::Arc;

use parking_lot::Mutex;
use vigil_crdt::{LogStore, StoreError};
use vigil_fate::DroppedBodies;
use vigil_fate::mask::read_whole;
use vigil_index::{Posting, Postings, Prune, SourceError, Supervisor};
use vigil_index_tantivy::{BodySpan, PartitionSnapshot, Reach};
use vigil_model::Class;
use vigil_node::HiddenEvents;
use vigil_query::TimeRange;

use super::late_blocks::HiddenBlocks;
use crate::base::error::source_error;
use crate::base::follower::LogFollower;
use crate::base::headers::spans;
use crate::crdt::cold_storage::FetchedData;

/// Header data read for queries, cached until the blocks are indexed: 72 bytes per body.
#[derive(Default)]
pub(crate) struct Unindexed(Mutex<Spans>);

/// The bodies in a range of local sequence numbers, in order.
#[derive(Default)]
struct Spans {
    bodies: Vec<BodySpan>,
    /// The end of the range, which starts where `bodies` do.
    upto: u64,
    from: u64,
}

/// Postings for everything before the in-memory buffer: from the index, and from the log where the index has gaps.
pub(crate) struct IndexView<'a> {
    pub(crate) snapshot: Arc<PartitionSnapshot>,
    pub(crate) unindexed: &'a Unindexed,
    pub(crate) store: &'a dyn LogStore,
    /// The in-memory buffer holds everything after this local sequence number.
    pub(crate) buffer_after: u64,
    /// Erased events, which must not be returned; taken before the index snapshot.
    pub(crate) hidden: &'a HiddenEvents,
    /// Blocks of removed members that do not count.
    pub(crate) late: HiddenBlocks,
    /// Bodies fetched from cold storage for this query.
    pub(crate) cold: &'a FetchedData,
    pub(crate) supervisor: &'a Supervisor,
}

impl Postings for IndexView<'_> {
    fn postings(&self, prune: &Prune, class: Class, time: &TimeRange) -> Result<Vec<Posting>, SourceError> {
        let (mut found, reach) = match self.snapshot.within_reach(prune, class, time, self.supervisor) {
            Ok(found) => (found, self.snapshot.reach().clone()),
            Err(error) => {
                tracing::error!(%error, "index lookup failed; reading the log instead");
                (Vec::new(), Reach::default())
            }
        };
        if *prune != Prune::Nothing {
            let lacking = Lacking { reach: &reach, class, time };
            self.unindexed.add(&lacking, self.store, self.local_seq(), &mut found).map_err(source_error)?;
        }
        let dropped = DroppedBodies::of(self.store);
        found.retain(|posting| !dropped.voids(posting.at.block, class, posting.local_seq));
        self.late.remove_from(&mut found);
        if *prune != Prune::Nothing {
            found.extend(self.cold.postings(class, time));
        }
        read_whole(self.hidden, &mut found);
        Ok(found)
    }

    fn partitions(&self, time: &TimeRange) -> (u64, u64) {
        self.snapshot.partitions(time)
    }

    fn local_seq(&self) -> u64 {
        self.snapshot.reach().upto().max(self.buffer_after)
    }
}

/// Selects the unindexed bodies that a query needs.
struct Lacking<'a> {
    reach: &'a Reach,
    class: Class,
    time: &'a TimeRange,
}

impl Unindexed {
    /// Adds postings for all unindexed bodies up to `upto`.
    fn add(
        &self,
        lacking: &Lacking<'_>,
        store: &dyn LogStore,
        upto: u64,
        found: &mut Vec<Posting>,
    ) -> Result<(), StoreError> {
        let from = lacking.reach.first_lacking();
        let mut spans = self.0.lock();
        if from > upto {
            *spans = Spans::default();
            return Ok(());
        }
        spans.read(store, from, upto)?;
        let wanted = |body: &&BodySpan| {
            body.class == lacking.class
                && (from..=upto).contains(&body.local_seq)
                && lacking.time.overlaps(body.first, body.last)
        };
        spans.bodies.iter().filter(wanted).for_each(|body| lacking.reach.add_lacking(body, found));
        Ok(())
    }
}

impl Spans {
    /// Extends the range to cover `from..=upto`, and drops earlier entries.
    fn read(&mut self, store: &dyn LogStore, from: u64, upto: u64) -> Result<(), StoreError> {
        if from < self.from || from > self.upto + 1 || self.from == 0 {
            *self = Spans { bodies: Vec::new(), from, upto: from - 1 };
        }
        self.from = from;
        self.bodies.drain(..self.bodies.partition_point(|body| body.local_seq < from));
        let mut follower = LogFollower::after(self.upto);
        while let Some(entries) = follower.next_blocks(store, upto)? {
            self.upto = follower.position();
            self.bodies.extend(entries.iter().flat_map(|entry| spans(store, entry)));
        }
        Ok(())
    }
}
