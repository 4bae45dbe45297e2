//! Lets queries look up which bodies this node has dropped.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::{Dropped, LogStore, PrunedHeaders};
use vigil_model::{BlockRef, Class, LogNumber, ranges};

/// A snapshot of the dropped bodies of each class of each log.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct DroppedBodies {
    events: BTreeMap<(LogNumber, Class), Dropped>,
    /// Control records go only together with their headers.
    pruned: BTreeMap<LogNumber, PrunedHeaders>,
}

impl DroppedBodies {
    /// Takes a snapshot from the store.
    pub fn of(store: &dyn LogStore) -> DroppedBodies {
        let events = store.dropped().into_iter().map(|(log, class, dropped)| ((log, class), dropped)).collect();
        DroppedBodies { events, pruned: store.pruned_logs() }
    }

    fn is_compacted(&self, block: BlockRef, class: Class) -> bool {
        class == Class::Control && self.pruned.get(&block.log).is_some_and(|it| it.containing(block.seq).is_some())
    }

    /// Whether the body of this class of this block was dropped.
    pub fn has(&self, block: BlockRef, class: Class) -> bool {
        self.events.get(&(block.log, class)).is_some_and(|dropped| dropped.contains(block.seq))
            || self.is_compacted(block, class)
    }

    /// Whether the body that arrived with this local sequence number was dropped, even if it has come back since.
    pub fn voids(&self, block: BlockRef, class: Class, local_seq: u64) -> bool {
        self.events.get(&(block.log, class)).is_some_and(|dropped| dropped.voids(block.seq, local_seq))
            || self.is_compacted(block, class)
    }

    /// Whether the body was dropped at some time.
    pub fn was_ever_dropped(&self, block: BlockRef, class: Class) -> bool {
        self.voids(block, class, 0)
    }

    /// Whether a body within `seqs` was dropped after the snapshot `before` was taken.
    pub fn has_new(&self, before: &DroppedBodies, log: LogNumber, class: Class, seqs: Range<u64>) -> bool {
        if class == Class::Control {
            let kept = |snapshot: &DroppedBodies| snapshot.pruned.get(&log).map(|pruned| pruned.kept(seqs.clone()));
            return kept(self) != kept(before);
        }
        let within = |snapshot: &DroppedBodies| {
            let all = snapshot.events.get(&(log, class)).map(Dropped::ranges).unwrap_or_default();
            ranges::clip(&all, seqs.clone())
        };
        self.events.get(&(log, class)).is_some_and(|dropped| dropped.touches(&seqs)) && within(self) != within(before)
    }
}
