//! Drops bodies that other nodes hold from the front of a log, and records the new floor.
//!
//! One write stores the `dropped` row, updates the log's end and record count, and removes the bodies, in this order. A
//! dropped body is neither held nor missing, whatever its header or `arrival` row says. Startup reads those rows first
//! and removes anything that a crash left behind. If such a row is unreadable, the first held body becomes the floor.

use std::ops::Range;

use vigil_model::ranges;
use vigil_model::{BlockRef, BodyRef, Class, ClassSet, LogId, LogNumber, Timestamp};

use crate::dropped::{Deletion, Dropped};
use crate::engine::{Engine, EngineError, Op, Table};
use crate::packs;
use crate::plan::State;
use crate::rows::{self, LogRow};
use crate::store::{CommitError, LogStore};
use crate::table_store::KeyedStore;

/// Number of bodies read per page to measure their size.
const PAGE: usize = 64;
/// An event that is dated this far after the newest block of its log is taken for the work of a wrong clock.
const FAR_AHEAD_MS: i64 = 24 * 60 * 60 * 1_000;

impl State {
    /// Whether the state equals `other`, ignoring drops and pruning: a drop that returned an error may still have been applied, and
    /// is never undone.
    pub(crate) fn equals_but_for_drops(&self, other: &State) -> bool {
        // Retired bodies no longer count as missing.
        let touched = |number: &LogNumber| self.has_drops(number) || other.has_drops(number);
        let bare = |state: &State| {
            let mut state = state.clone();
            state.pruned.clear();
            for (number, row) in &mut state.logs {
                row.dropped = Default::default();
                row.records = Default::default();
                if touched(number) {
                    row.missing = Default::default();
                }
            }
            state
        };
        bare(self) == bare(other)
    }

    fn has_drops(&self, number: &LogNumber) -> bool {
        self.logs.get(number).is_some_and(|row| !row.dropped.is_empty())
    }
}

impl LogRow {
    /// Returns the part of `..until` whose bodies may be dropped: the stored ones up to the first gap.
    fn droppable(&self, class: Class, until: u64) -> Range<u64> {
        let hole = self.missing.ranges()[usize::from(class.number())].first().map_or(u64::MAX, |range| range.start);
        self.floor(class)..until.min(hole).min(self.chain.next_seq())
    }
}

impl<E: Engine> KeyedStore<E> {
    pub(crate) fn drop_front(&self, log: &LogId, class: Class, until: u64, bytes: u64) -> Result<u64, CommitError> {
        assert!(!ClassSet::ALWAYS.has(class), "classes that every node replicates are never dropped");
        if let Some((number, row)) = self.row(log)
            && let seqs = row.droppable(class, until)
            && !seqs.is_empty()
            && let Ok(seq) = self.end_of_bytes(number, class, seqs, bytes)
        {
            self.split_pack_early(BodyRef { block: BlockRef { log: number, seq }, class }, 0)?;
        }
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        let Some((number, mut row)) = self.row(log) else { return Ok(0) };
        let seqs = row.droppable(class, until);
        if seqs.is_empty() {
            return Ok(seqs.start);
        }
        let end = self.end_of_bytes(number, class, seqs.clone(), bytes).map_err(|error| CommitError::Io(error.why))?;
        assert!((seqs.start..=seqs.end).contains(&end), "only what may go is dropped");
        if end == seqs.start {
            return Ok(seqs.start);
        }
        let mut dropped = row.dropped.get(&class).cloned().unwrap_or_default();
        let new = ranges::subtract(std::slice::from_ref(&(seqs.start..end)), &dropped.above);
        for seq in ranges::subtract(&new, &self.pruned(number).ranges()).into_iter().flatten() {
            self.account_for(&mut row, BodyRef { block: BlockRef { log: number, seq }, class }, &mut dropped);
        }
        dropped.add(&new, Deletion::Early);
        let floor = dropped.floor;
        row.dropped.insert(class, dropped);
        self.put_dropped(number, class, row, &new)?;
        Ok(floor)
    }

    /// Moves a body's records from the count of its log to `dropped`, and adds their times. A missing body adds only
    /// its times.
    pub(crate) fn account_for(&self, row: &mut LogRow, at: BodyRef, dropped: &mut Dropped) {
        let Some(signed) = self.readable_header(at.block) else { return };
        let Some(body) = signed.header.body(at.class) else { return };
        if row.missing.range(at.class, at.block.seq).is_none() {
            let records = body.count.saturating_sub(self.erased_of(at.block, at.class));
            row.uncount(at.class, at.block.seq, records);
            dropped.records = dropped.records.saturating_add(u64::from(records));
        }
        let far_ahead = row.chain.sealed().time().plus_millis(FAR_AHEAD_MS);
        if body.last <= far_ahead {
            return dropped.cover(body.first, body.last);
        }
        let times: Vec<Timestamp> = match self.body(at.block, at.class) {
            Ok(Some((_, records))) => records.iter().flatten().map(|record| record.time()).collect(),
            // Only the ends are known. The events in between are taken to be no later than their arrival.
            Ok(None) | Err(_) => vec![body.first, body.last],
        };
        // The body ages from its arrival, as its header says, even if the event that is far ahead has been erased.
        let sealed = signed.header.sealed.time();
        dropped.cover(sealed, sealed);
        for time in times {
            if time > far_ahead { dropped.cover_future(time) } else { dropped.cover(time, time) }
        }
    }

    /// Writes a log's row, whose class has lost the bodies `new`, and removes those.
    pub(crate) fn put_dropped(
        &self,
        number: LogNumber,
        class: Class,
        row: LogRow,
        new: &[Range<u64>],
    ) -> Result<(), CommitError> {
        let ends = new.iter().flat_map(|range| [range.start, range.end]);
        for seq in ends.filter(|seq| *seq > 0) {
            self.split_pack(BodyRef { block: BlockRef { log: number, seq }, class }, 0)?;
        }
        let dropped = &row.dropped[&class];
        let key = rows::dropped_key(number, class);
        // This row comes first: bodies that it names are ignored, and removed at the next start.
        let mut ops = vec![
            Op::put(Table::Meta, key.clone(), rows::put_dropped(&key, dropped)),
            Op::put(Table::Frontier, rows::log_key(number), rows::put_log(number, &row)),
        ];
        let remove = |seqs: &Range<u64>| {
            let start = if seqs.start < dropped.floor { 0 } else { seqs.start };
            Op::delete_range(Table::Body(class), key_of(number, start), key_of(number, seqs.end))
        };
        ops.extend(new.iter().map(remove));
        let _no_readers = self.moving.write();
        self.engine.write(&ops, true)?;
        self.state.write().insert(number, row);
        Ok(())
    }

    /// See [`LogStore::reclaim`].
    pub(crate) fn reclaim_dropped(&self, log: &LogId, class: Class, seqs: Range<u64>) -> Result<(), CommitError> {
        let Some((number, row)) = self.row(log) else { return Ok(()) };
        let dropped = row.dropped.get(&class).map(Dropped::ranges).unwrap_or_default();
        for range in ranges::overlapping(&dropped, &seqs) {
            self.engine.reclaim(Table::Body(class), &key_of(number, range.start), &key_of(number, range.end))?;
        }
        Ok(())
    }

    pub(crate) fn row(&self, log: &LogId) -> Option<(LogNumber, LogRow)> {
        let state = self.state.read();
        let number = *state.numbers.get(log)?;
        Some((number, state.logs.get(&number)?.clone()))
    }

    /// Returns the end of the oldest bodies in `seqs` that total about `bytes`.
    fn end_of_bytes(&self, log: LogNumber, class: Class, seqs: Range<u64>, bytes: u64) -> Result<u64, EngineError> {
        let mut end = seqs.start;
        let mut taken = 0;
        loop {
            let page = self.engine.scan(Table::Body(class), &key_of(log, end), PAGE)?;
            for (key, value) in &page {
                let block = rows::parse_block_key(key).filter(|at| at.log == log && at.seq < seqs.end);
                let Some(block) = block else { return Ok(seqs.end) };
                // A pack goes as a whole, since a split would write its rest again.
                if taken >= bytes && !packs::is_stub(value) {
                    return Ok(end);
                }
                taken += value.len() as u64;
                end = block.seq + 1;
            }
            if page.len() < PAGE {
                return Ok(seqs.end);
            }
        }
    }
}

fn key_of(log: LogNumber, seq: u64) -> [u8; 12] {
    rows::block_key(BlockRef { log, seq })
}

#[cfg(test)]
mod tests;
