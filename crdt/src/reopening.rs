//! Turns dropped bodies into missing ones, so that they are fetched again.
//!
//! The rows of the local sequence that once brought these bodies do not change. Instead, the `dropped` row notes the
//! local sequence number up to which such arrivals are void. Readers of the sequence thus see each body only once.

use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId, LogNumber, Reader, Timestamp, put_varint};

use crate::LogStore;
use crate::dropped::Dropped;
use crate::engine::{Engine, Op, Table};
use crate::missing::Missing;
use crate::rows::{self, LogRow};
use crate::store::CommitError;
use crate::table_store::KeyedStore;

/// The bodies of a class of a log that were dropped and later wanted again. They may have arrived since.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reopened {
    /// Disjoint seqs, each with the last local sequence number at the time when they were reopened.
    rounds: Vec<(u64, Ranges)>,
    /// The times of all their events lie between these, inclusive.
    pub times: (Timestamp, Timestamp),
}

impl Reopened {
    /// Returns the seqs.
    pub fn seqs(&self) -> Ranges {
        ranges::normalise(self.rounds.iter().flat_map(|(_, seqs)| seqs.clone()).collect())
    }

    /// Keeps the numbers after `last` valid. A store that was truncated assigns them again.
    pub(crate) fn truncate(&mut self, last: u64) {
        self.rounds.iter_mut().for_each(|(until, _)| *until = last.min(*until));
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.times.0.0.to_le_bytes());
        out.extend_from_slice(&self.times.1.0.to_le_bytes());
        put_varint(out, self.rounds.len() as u64);
        for (until, seqs) in &self.rounds {
            put_varint(out, *until);
            ranges::encode(seqs, out);
        }
    }

    pub(crate) fn decode(reader: &mut Reader<'_>) -> Option<Reopened> {
        let times = (Timestamp(reader.i64()?), Timestamp(reader.i64()?));
        let mut rounds = Vec::new();
        for _ in 0..reader.varint()? {
            rounds.push((reader.varint()?, ranges::decode(reader)?));
        }
        Some(Reopened { rounds, times })
    }
}

impl Dropped {
    /// Returns the seqs that may have been deleted early, and not by a rule.
    pub fn early(&self) -> Ranges {
        let above = if self.is_early_above { &self.above[..] } else { &[] };
        ranges::normalise(std::iter::once(self.retired..self.floor).chain(above.iter().cloned()).collect())
    }

    /// Returns the seqs that are known to be deleted by a rule, after the keep rules and holds were asked.
    pub fn by_rule(&self) -> Ranges {
        ranges::subtract(&self.ranges(), &self.early())
    }

    /// Whether the body at `seq` that arrived with this local sequence number has been dropped since. A later arrival
    /// may have brought it back.
    pub fn voids(&self, seq: u64, local_seq: u64) -> bool {
        let mut rounds = self.reopened.iter().flat_map(|reopened| &reopened.rounds);
        self.contains(seq) || rounds.any(|(until, seqs)| local_seq <= *until && ranges::containing(seqs, seq).is_some())
    }

    /// Takes `seqs` out of the deleted ones, when the last local sequence number is `local_seq`.
    ///
    /// The rest then counts as deleted by a rule, so the caller must pass all early ones that are neither marked nor in
    /// cold storage. If those kept `is_early_above` set, later deletions by a rule would be fetched again without end.
    fn reopen(&mut self, seqs: &[Range<u64>], local_seq: u64) {
        let mut reopened = match self.reopened.take() {
            Some(earlier) => Arc::unwrap_or_clone(earlier),
            None => Reopened { rounds: Vec::new(), times: (Timestamp::MAX, Timestamp::MIN) },
        };
        reopened.rounds.iter_mut().for_each(|(_, earlier)| *earlier = ranges::subtract(earlier, seqs));
        reopened.rounds.retain(|(_, earlier)| !earlier.is_empty());
        reopened.rounds.push((local_seq, seqs.to_vec()));
        for (first, last) in self.time_spans() {
            reopened.times = (reopened.times.0.min(first), reopened.times.1.max(last));
        }

        let mut rest = ranges::subtract(&self.ranges(), seqs);
        if rest.is_empty() {
            *self = Dropped::default();
        }
        let has_prefix = rest.first().is_some_and(|first| first.start == 0);
        self.floor = if has_prefix { rest.remove(0).end } else { 0 };
        self.retired = self.floor;
        self.above = rest.into();
        self.is_early_above = false;
        // Those of the bodies that stay deleted are no longer known.
        self.records = 0;
        self.reopened = Some(Arc::new(reopened));
    }
}

impl<E: Engine> KeyedStore<E> {
    /// See [`crate::LogStore::reopen`].
    pub(crate) fn reopen_ranges(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Result<(), CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        let Some((number, mut row)) = self.row(log) else { return Ok(()) };
        let Some(mut dropped) = row.dropped.get(&class).cloned() else { return Ok(()) };
        let seqs = ranges::common(seqs, &dropped.ranges());
        if seqs.is_empty() {
            return Ok(());
        }
        let lacking: Ranges = seqs.iter().filter_map(|seqs| self.as_missing(number, &row, class, seqs)).collect();
        let mut missing = row.missing.ranges().clone();
        let of_class = &mut missing[usize::from(class.number())];
        *of_class = ranges::union(of_class, &lacking);
        row.missing = Missing::from(missing);
        dropped.reopen(&seqs, self.state.read().local_seq);

        let key = rows::dropped_key(number, class);
        // In this order, a torn write leaves the bodies dropped. In the other, they would seem to be stored.
        let ops = [
            Op::put(Table::Frontier, rows::log_key(number), rows::put_log(number, &row)),
            Op::put(Table::Meta, key.clone(), rows::put_dropped(&key, &dropped)),
        ];
        self.engine.write(&ops, true)?;
        row.dropped.insert(class, dropped);
        self.state.write().insert(number, row);
        Ok(())
    }

    /// Returns the missing range that stands for dropped seqs: from the first body that they list to the next body
    /// after them.
    fn as_missing(&self, log: LogNumber, row: &LogRow, class: Class, seqs: &Range<u64>) -> Option<Range<u64>> {
        let lists = |seq: &u64| {
            let header = self.readable_header(BlockRef { log, seq: *seq });
            header.is_none_or(|signed| signed.header.body(class).is_some())
        };
        let pruned = self.pruned(log);
        let start = pruned.kept(seqs.clone()).into_iter().flatten().find(lists)?;
        let end = row.chain.next_seq();
        let next =
            pruned.kept(seqs.end..end).into_iter().flatten().find(|seq| row.has_dropped(class, *seq) || lists(seq));
        Some(start..next.unwrap_or(end))
    }
}

#[cfg(test)]
#[allow(clippy::single_range_in_vec_init, reason = "these are lists of ranges")]
mod tests {
    use super::*;
    use crate::dropped::Deletion;
    use crate::memory::{MemoryDisk, MemoryStore};
    use crate::store::{Commit, CommitBackfill, LogStore};
    use crate::testing::{Author, TestBlock, records};

    const LOGS: usize = Class::Logs as usize;

    /// Stores nine blocks. Those at 0, 3 and 6 have no logs.
    fn filled(disk: &MemoryDisk) -> (MemoryStore, LogId, Vec<TestBlock>) {
        let store = MemoryStore::open(disk.clone()).expect("empty");
        let mut author = Author::new(1, 1);
        let class = |n: u64| if n.is_multiple_of(3) { Class::Audit } else { Class::Logs };
        let blocks: Vec<_> = (0..9).map(|n| author.seal_all(vec![(class(n), records(n..n + 1))])).collect();
        let packed = blocks.iter().zip(1..).map(|(block, at)| block.pack(&store, at)).collect();
        store.commit(&Commit { blocks: packed, ..Commit::default() }, true).expect("healthy");
        (store, blocks[0].header.header.log, blocks)
    }

    fn fetch(store: &MemoryStore, block: &TestBlock) {
        let local_seq = store.last_local_seq() + 1;
        let header = &block.header.header;
        let bodies = block.pack(store, local_seq).bodies;
        let backfills = vec![CommitBackfill { local_seq, log: header.log, seq: header.seq, bodies }];
        store.commit(&Commit { backfills, ..Commit::default() }, true).expect("healthy");
    }

    /// Returns the seqs of the logs bodies that a reader of the local sequence is given.
    fn arrivals(store: &MemoryStore) -> Vec<u64> {
        let entries = store.local_seqs(1, 1_000).expect("sound");
        entries.iter().filter(|entry| entry.classes().has(Class::Logs)).map(|entry| entry.block.seq).collect()
    }

    #[test]
    fn a_body_that_comes_back_arrives_once() {
        let disk = MemoryDisk::new();
        let (mut store, log, blocks) = filled(&disk);
        for _ in 0..2 {
            store.retire(&log, Class::Logs, &[0..6], Deletion::Early).expect("healthy");
            store.reopen(&log, Class::Logs, &[0..6]).expect("healthy");
            assert_eq!(store.log_head(&log).expect("stored").missing[LOGS], [1..7]);
            assert_eq!(arrivals(&store), [7, 8]);
            [4, 1, 2, 5].into_iter().for_each(|seq| fetch(&store, &blocks[seq]));
            // Without its row, the log's end is derived from the arrivals.
            let forget = Op::delete(Table::Frontier, rows::log_key(LogNumber(0)));
            store.engine().write(&[forget], true).expect("healthy");
            store = MemoryStore::open(disk.clone()).expect("sound");
            assert_eq!(arrivals(&store), [7, 8, 4, 1, 2, 5]);
            assert_eq!(store.record_counts()[LOGS], 6);
            assert!(store.log_head(&log).expect("stored").absent_seqs(Class::Logs).is_empty());
        }
    }

    #[test]
    fn what_a_rule_deleted_is_not_early() {
        let (store, log, _) = filled(&MemoryDisk::new());
        store.retire(&log, Class::Logs, &[0..2], Deletion::Planned).expect("healthy");
        let retired = store.retire(&log, Class::Logs, &[2..5, 7..8], Deletion::Early).expect("healthy");
        assert_eq!(retired.dropped.early(), [2..5, 7..8]);
        store.reopen(&log, Class::Logs, &retired.dropped.early()).expect("healthy");
        let head = store.log_head(&log).expect("stored");
        assert_eq!((head.dropped_seqs(Class::Logs), &head.missing[LOGS]), (vec![0..2], &vec![2..5, 7..8]));
        assert!(head.dropped[&Class::Logs].is_retired());
    }

    #[test]
    fn after_a_restart_reopened_bodies_are_missing_and_not_damaged() {
        for loses_row in [false, true] {
            let disk = MemoryDisk::new();
            let (store, log, _) = filled(&disk);
            store.retire(&log, Class::Logs, &[0..9], Deletion::Early).expect("healthy");
            store.reopen(&log, Class::Logs, &[0..9]).expect("healthy");
            if loses_row {
                let forget = Op::delete(Table::Frontier, rows::log_key(LogNumber(0)));
                store.engine().write(&[forget], true).expect("healthy");
            }
            let store = MemoryStore::open(disk).expect("sound");
            assert_eq!(&store.log_head(&log).expect("stored").missing[LOGS], &[1..9]);
            assert_eq!((store.recovered().cut.len(), arrivals(&store).len()), (0, 0));
        }
    }
}
