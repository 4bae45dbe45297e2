//! Removes ranges of bodies from a store in one write, whether they are stored or still missing.

use std::cmp::Reverse;
use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyRef, Class, LogId, LogNumber};

use crate::dropped::{Deletion, Dropped};
use crate::engine::Engine;
use crate::limits::DROPPED_RANGES_MAX;
use crate::rows::LogRow;
use crate::store::{Cleared, CommitError, LogStore, Retired};
use crate::table_store::KeyedStore;

impl<E: Engine> KeyedStore<E> {
    /// See [`crate::LogStore::retire`].
    pub(crate) fn retire_ranges(
        &self,
        log: &LogId,
        class: Class,
        seqs: &[Range<u64>],
        deletion: Deletion,
    ) -> Result<Retired, CommitError> {
        assert!(class != Class::Control, "control records are never retired");
        self.split_packs_in_turn(log, class, seqs)?;
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        let Some((number, mut row)) = self.row(log) else { return Ok(Retired::default()) };
        let before = row.dropped.get(&class).cloned().unwrap_or_default();
        let seqs = within_limit(&before, ranges::clip(seqs, 0..row.chain.next_seq()));
        let new = ranges::subtract(&seqs, &before.ranges());

        // Only bodies that were not deleted before are counted and removed, so repeating a retirement is harmless.
        let mut dropped = before.clone();
        for seq in ranges::subtract(&new, &self.pruned(number).ranges()).into_iter().flatten() {
            self.account_for(&mut row, BodyRef { block: BlockRef { log: number, seq }, class }, &mut dropped);
        }
        dropped.add(&seqs, deletion);
        let clear = |seqs: Range<u64>| Cleared { listed: self.next_listed(number, &row, class, seqs.end), seqs };
        let cleared: Vec<Cleared> = seqs.into_iter().map(clear).collect();
        if dropped != before {
            cleared.iter().for_each(|cleared| row.missing.clear(class, cleared));
            row.dropped.insert(class, dropped.clone());
            self.put_dropped(number, class, row, &new)?;
        }
        Ok(Retired { dropped, cleared })
    }

    /// Splits the packs that span the ends of the ranges. That is slow, so it happens before the write lock is taken.
    fn split_packs_in_turn(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Result<(), CommitError> {
        let Some((number, row)) = self.row(log) else { return Ok(()) };
        let ends = seqs.iter().flat_map(|range| [range.start, range.end]);
        let cuts = ends.filter(|seq| *seq < row.chain.next_seq() && !row.has_dropped(class, *seq));
        for seq in middle_first(cuts) {
            self.split_pack_early(BodyRef { block: BlockRef { log: number, seq }, class }, 0)?;
        }
        Ok(())
    }

    /// Returns the first block from `from` on that lists a body of the class, if `from` is in a missing range;
    /// otherwise `from`.
    fn next_listed(&self, log: LogNumber, row: &LogRow, class: Class, from: u64) -> u64 {
        let Some(range) = row.missing.range(class, from) else { return from };
        let lists = |seq: &u64| {
            let header = self.readable_header(BlockRef { log, seq: *seq });
            header.is_none_or(|signed| signed.header.body(class).is_some())
        };
        self.pruned(log).kept(from..range.end).into_iter().flatten().find(lists).unwrap_or(range.end)
    }
}

/// Orders ascending cuts so that each halves those left in its pack. From the front, each would encode the whole rest.
fn middle_first(cuts: impl Iterator<Item = u64>) -> impl Iterator<Item = u64> {
    let mut numbered: Vec<(u64, u64)> = cuts.zip(1..).collect();
    numbered.sort_by_key(|(_, number)| Reverse(number.trailing_zeros()));
    numbered.into_iter().map(|(seq, _)| seq)
}

/// Leaves out the ranges that would exceed [`DROPPED_RANGES_MAX`]. One that adjoins a deleted range always fits.
fn within_limit(dropped: &Dropped, mut seqs: Ranges) -> Ranges {
    let mut room = DROPPED_RANGES_MAX.saturating_sub(dropped.above.len());
    seqs.retain(|range| {
        let with_neighbours = range.start.saturating_sub(1)..range.end + 1;
        let adds_a_range = range.start > 0 && !dropped.touches(&with_neighbours);
        if !adds_a_range {
            return true;
        }
        if room == 0 {
            return false;
        }
        room -= 1;
        true
    });
    seqs
}

#[cfg(test)]
mod tests;
