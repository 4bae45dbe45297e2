//! Lets queries look up which bodies this node has dropped.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::{Dropped, LogStore};
use vigil_model::{BlockRef, Class, LogNumber, ranges};

/// A snapshot of the dropped bodies of each class of each log.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct DroppedBodies(BTreeMap<(LogNumber, Class), Dropped>);

impl DroppedBodies {
    /// Takes a snapshot from the store.
    pub(crate) fn of(store: &dyn LogStore) -> DroppedBodies {
        DroppedBodies(store.dropped().into_iter().map(|(log, class, dropped)| ((log, class), dropped)).collect())
    }

    /// Whether the body of this class of this block was dropped.
    pub(crate) fn has(&self, block: BlockRef, class: Class) -> bool {
        self.0.get(&(block.log, class)).is_some_and(|dropped| dropped.contains(block.seq))
    }

    /// Whether the body that arrived with this local sequence number was dropped, even if it has come back since.
    pub(crate) fn voids(&self, block: BlockRef, class: Class, local_seq: u64) -> bool {
        self.0.get(&(block.log, class)).is_some_and(|dropped| dropped.voids(block.seq, local_seq))
    }

    /// Whether the body was dropped at some time.
    pub(crate) fn was_ever_dropped(&self, block: BlockRef, class: Class) -> bool {
        self.voids(block, class, 0)
    }

    /// Whether a body within `seqs` was dropped after the snapshot `before` was taken.
    pub(crate) fn has_new(&self, before: &DroppedBodies, log: LogNumber, class: Class, seqs: Range<u64>) -> bool {
        let within = |snapshot: &DroppedBodies| {
            let all = snapshot.0.get(&(log, class)).map(Dropped::ranges).unwrap_or_default();
            ranges::clip(&all, seqs.clone())
        };
        self.0.get(&(log, class)).is_some_and(|dropped| dropped.touches(&seqs)) && within(self) != within(before)
    }
}
