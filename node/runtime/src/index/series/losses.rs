//! Finds out which records of class `metrics` have left the log since the series index last looked.
//!
//! The index compares the log with what it has noted in its manifest. It therefore misses nothing that happened during
//! a crash, or while an older release ran on the same data directory.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use vigil_crdt::LogStore;
use vigil_crdt::control::Control;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogNumber};
use vigil_node::HiddenEvents;

use super::manifest::Block;

/// The blocks that have changed, by log.
pub(super) type Changes = BTreeMap<LogNumber, Ranges>;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct KnownLosses {
    /// The deleted blocks, by log.
    dropped: BTreeMap<u32, Ranges>,
    /// The offsets of the records that are erased or hidden.
    erased: BTreeMap<Block, BTreeSet<u32>>,
    /// The blocks in which a legal hold has brought back records, until they are added again. No part of the index
    /// covers a block whose records were all hidden, so no replay would read it.
    pub(super) restored: BTreeSet<Block>,
}

impl KnownLosses {
    /// Notes the deleted blocks, and returns those that are new.
    pub(super) fn update_dropped(&mut self, store: &dyn LogStore) -> Changes {
        let mut changes = Changes::new();
        for (log, _, dropped) in store.dropped().into_iter().filter(|(_, class, _)| *class == Class::Metrics) {
            let now = dropped.ranges();
            let known = self.dropped.entry(log.0).or_default();
            let new = ranges::subtract(&now, known);
            *known = now;
            if !new.is_empty() {
                changes.insert(log, new);
            }
        }
        changes
    }

    /// Notes the erased and hidden records of these blocks, and returns the blocks in which they have changed. A legal
    /// hold can also bring back a hidden record.
    pub(super) fn update_erased(
        &mut self,
        blocks: BTreeSet<BlockRef>,
        store: &dyn LogStore,
        hidden: &HiddenEvents,
    ) -> Changes {
        let mut changes = Changes::new();
        for block in blocks {
            let holes = store.erased(block, Class::Metrics);
            // A damaged body may have lost anything.
            let is_damaged = holes.is_err();
            let gone: BTreeSet<u32> = holes.into_iter().flatten().flatten().chain(offsets(hidden, block)).collect();
            let known = self.erased.remove(&block.into()).unwrap_or_default();
            if is_damaged || gone != known {
                changes.entry(block.log).or_default().push(block.seq..block.seq + 1);
            }
            if !is_damaged && !known.is_subset(&gone) {
                self.restored.insert(block.into());
            }
            if !gone.is_empty() {
                self.erased.insert(block.into(), gone);
            }
        }
        changes
    }
}

/// Returns the hidden records of a block.
pub(super) fn offsets(hidden: &HiddenEvents, block: BlockRef) -> Vec<u32> {
    hidden.of(block, Class::Metrics).map(|body| body.offsets().collect()).unwrap_or_default()
}

/// Returns the blocks whose hidden records differ.
pub(super) fn differing_blocks(before: &HiddenEvents, now: &HiddenEvents) -> BTreeSet<BlockRef> {
    let all = before.blocks(Class::Metrics).chain(now.blocks(Class::Metrics));
    all.filter(|block| offsets(before, *block) != offsets(now, *block)).collect()
}

/// Returns the blocks that any erasure has ever named.
pub(super) fn named_blocks(control: &Control, store: &dyn LogStore) -> BTreeSet<BlockRef> {
    let bodies = control.erasures().requests().flat_map(|(_, request)| request.bodies());
    let of_metrics = bodies.filter(|(_, _, class, _)| *class == Class::Metrics);
    of_metrics.filter_map(|(log, seq, _, _)| Some(BlockRef { log: store.log_number(log)?, seq })).collect()
}
