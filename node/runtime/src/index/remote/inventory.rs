//! Finds out from the store which bodies this node holds, and which of the others a query needs.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_backend::Missing;
use vigil_crdt::{LogExtent, LogStore, StoreError};
use vigil_fate::{Fate, Fates};
use vigil_model::{BlockRef, Class, LogId, NodeId};
use vigil_query::TimeRange;

use super::{Remote, Share};
use crate::base::follower::LogFollower;

/// The blocks that count for a query, and those of them whose body of one class is not here.
///
/// Take it before the snapshot of the data, and call [`Remote::add_dropped`] once the index has been asked. Every body
/// that it calls held is then among the postings, however bodies arrive and leave meanwhile.
#[derive(Clone, Debug)]
pub(crate) struct Inventory {
    pub(crate) class: Class,
    /// The blocks whose headers had arrived by this local sequence number count.
    pub(crate) local_seq: u64,
    /// The number of such blocks in each log.
    blocks: BTreeMap<LogId, u64>,
    /// May include blocks that have no body of the class.
    pub(crate) absent: Share,
}

/// The absent bodies that a query needs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lacking {
    /// Without an answer for these, the result is incomplete.
    pub(crate) required: Share,
    /// These are in cold storage, which reports them itself. Only members that are known to hold them are asked.
    pub(crate) archived: Share,
}

impl Inventory {
    /// Returns the seqs of a log that count.
    pub(crate) fn counted(&self, log: &LogId) -> Range<u64> {
        0..self.blocks.get(log).copied().unwrap_or(0)
    }

    /// Whether a body is here, if the block has one.
    pub(crate) fn holds(&self, log: &LogId, seq: u64) -> bool {
        self.counted(log).contains(&seq) && !self.absent.contains(log, seq)
    }

    /// Treats the bodies of these blocks as if they were not here.
    pub(crate) fn add_absent(&mut self, absent: &Share) {
        let counted = absent.clipped(|log| self.counted(log));
        self.absent.add_all(&counted);
    }
}

impl Lacking {
    pub(crate) fn is_empty(&self) -> bool {
        self.required.is_empty() && self.archived.is_empty()
    }

    pub(crate) fn all(&self) -> Share {
        let mut all = self.required.clone();
        all.add_all(&self.archived);
        all
    }

    /// Returns what is lacking among these blocks.
    pub(crate) fn within(&self, blocks: &Share) -> Lacking {
        Lacking { required: blocks.common(&self.required), archived: blocks.common(&self.archived) }
    }
}

impl Remote {
    /// Returns the inventory of a class. `upto` is the local sequence number of a cursor.
    pub(crate) fn inventory(&self, class: Class, upto: Option<u64>) -> Result<Inventory, StoreError> {
        let store = &*self.store;
        let visible = self.buffer.local_seq();
        let extents = store.log_extents(class);
        let stored = store.last_local_seq();
        let local_seq = upto.map_or(visible, |upto| upto.min(visible));
        let counted = |it: &LogExtent| if stored <= local_seq { it.blocks } else { blocks_at(store, it, local_seq) };
        let blocks = extents.iter().map(|extent| (extent.log, counted(extent))).collect();
        let mut inventory = Inventory { class, local_seq, blocks, absent: Share::default() };
        inventory.add_absent(&absent_in(extents));

        // The store has a backfill a moment before queries can see it.
        let mut follower = LogFollower::after(visible);
        while let Some(entries) = follower.next_blocks(store, stored)? {
            let backfills = entries.iter().filter(|entry| entry.backfill && entry.classes().has(class));
            let blocks = backfills.filter_map(|entry| Some((store.log_id(entry.block.log)?, entry.block.seq)));
            inventory.add_absent(&blocks.collect());
        }
        Ok(inventory)
    }

    /// Adds the bodies that were dropped since the inventory was taken.
    pub(crate) fn add_dropped(&self, inventory: &mut Inventory) {
        // One that placement wants back counts as missing, no longer as dropped.
        inventory.add_absent(&absent_in(self.store.log_extents(inventory.class)));
    }

    /// Returns the absent bodies that may have unexpired events of these times on another member.
    pub(crate) fn lacking(&self, inventory: &Inventory, time: &TimeRange) -> Lacking {
        let control = self.members.snapshot();
        let class = inventory.class;
        let fates = self.fates(class, time);
        let pointless: Share = fates.needless().chain(fates.with(&[Fate::Lost])).collect();
        // No member fetches what follows a fork or the removal of the author.
        let end = |log: &LogId| control.expected_bound(&self.members.me(), log, inventory.counted(log).end);
        let absent = inventory.absent.without(&pointless).clipped(|log| 0..end(log).unwrap_or(u64::MAX));
        // No holder would answer. Results name the withheld sites instead.
        let absent = self.readable_by(&self.members.me(), class, &absent);
        let archived: Share = absent.iter().map(|(log, _)| (*log, control.archived(log, class))).collect();
        let objects = control.cold_objects().filter(|it| it.class == class && time.overlaps(it.first, it.last));
        let of_time: Share = objects.map(|object| (object.log, object.from..object.until)).collect();
        Lacking { required: absent.without(&archived), archived: absent.common(&of_time) }
    }

    /// Names the bodies that have not reached a node which is the only member and asks nobody, as after a restore with
    /// later control records. In a cluster, the members that they are to come from count as missing instead.
    pub(crate) fn never_arrived(&self, class: Class, time: &TimeRange) -> Vec<Missing> {
        let control = self.members.snapshot();
        if control.active_members().any(|member| *member != self.members.me()) {
            return Vec::new();
        }
        let fates = self.fates(class, time);
        let unarrived = fates.portions.into_iter().filter(|portion| portion.deleted.is_none());
        let needed = unarrived.filter(|portion| matches!(portion.fate, Fate::Elsewhere | Fate::AcceptedLoss));
        let lacking: Share = needed.map(|portion| (portion.log, portion.seqs)).collect();
        // The logs of a former cluster are reported by themselves.
        let end = |log: &LogId| control.member(&log.node).map_or(0, |_| control.bound(log).unwrap_or(u64::MAX));
        self.missing(class, time, &lacking.clipped(|log| 0..end(log)), &BTreeMap::new())
    }

    /// Returns those of the blocks whose bodies of a class a member may read.
    pub(super) fn readable_by(&self, reader: &NodeId, class: Class, blocks: &Share) -> Share {
        let control = self.members.snapshot();
        blocks.clipped(|log| if control.readable(reader, &log.node).has(class) { 0..u64::MAX } else { 0..0 })
    }

    /// Whether cold storage has blocks of these times of which no node has even the headers.
    pub(crate) fn has_objects_beyond_logs(&self, inventory: &Inventory, time: &TimeRange) -> bool {
        let control = self.members.snapshot();
        let mut objects = control.cold_objects().filter(|object| object.class == inventory.class);
        objects.any(|it| time.overlaps(it.first, it.last) && it.until > inventory.counted(&it.log).end)
    }

    /// Returns the asked blocks for which this node can answer: those that it holds, and those that it has deleted and
    /// would not report as missing in its own results.
    pub(crate) fn coverable(&self, inventory: &Inventory, asked: &Share, time: &TimeRange) -> Share {
        let needless: Share = self.fates(inventory.class, time).needless().collect();
        asked.clipped(|log| inventory.counted(log)).without(&inventory.absent.without(&needless))
    }

    fn fates(&self, class: Class, time: &TimeRange) -> Fates {
        self.retention.gaps.fates(&*self.store, &self.members, class, time)
    }
}

fn absent_in(extents: Vec<LogExtent>) -> Share {
    extents.into_iter().filter(|extent| !extent.absent.is_empty()).map(|extent| (extent.log, extent.absent)).collect()
}

/// Returns how many headers of a log had arrived by a local sequence number.
fn blocks_at(store: &dyn LogStore, extent: &LogExtent, local_seq: u64) -> u64 {
    // A header that is gone or damaged counts as an old one.
    let is_later = |seq| {
        let arrived = store.header_local_seq(BlockRef { log: extent.number, seq });
        arrived.is_ok_and(|arrived| arrived.is_some_and(|arrived| arrived > local_seq))
    };
    let mut low = 0;
    let mut high = extent.blocks.saturating_sub(1);
    if !is_later(high) {
        return extent.blocks;
    }
    while low < high {
        let middle = low + (high - low) / 2;
        if is_later(middle) { high = middle } else { low = middle + 1 }
    }
    low
}
