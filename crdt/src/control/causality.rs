//! Orders records causally, based on what their authors claim to have seen.
//!
//! Every record has a depth: one more than the deepest record that it had seen, directly or transitively. Concurrent
//! records are ordered by position. Authors may lie and even create cycles; the records of a cycle share one depth.
//! Only names, addresses and which erasure waits for which depend on this order.
//!
//! `control.seen` lists the control heads that the author had seen, omitting any log whose last record another head had
//! seen.

use std::collections::BTreeMap;
use std::ops::Bound;

use vigil_model::{Hash, LogId};

use super::RecordPosition;
use super::fold::{FIRST, Key, StoredRecord, last_of};
use crate::shared_map::SharedMap;

/// Maximum number of older records whose depth a late record may change incrementally. Beyond that all depths are
/// recomputed, once per batch of records.
const MOVED_MAX: usize = 256;

/// A record that counts, with its key.
pub(super) type Counted<'a> = (Key, &'a StoredRecord);

/// Sort key of a record: causes before effects.
pub(super) type Order = (u64, Key);

/// The depth of each record that counts. Clones share their data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Causality {
    depths: SharedMap<Key, u64>,
    /// Claims to have seen blocks of another log: (log, number of blocks, claiming record).
    seen: SharedMap<(LogId, u64, Key), ()>,
    /// Whether some records claim to have seen each other.
    circular: bool,
}

impl Causality {
    /// Computes the depths of records sorted by position.
    pub(super) fn new(records: &[Counted<'_>]) -> Causality {
        assert!(records.is_sorted_by(|a, b| a.0 < b.0), "records come by place");
        let before: Vec<Vec<usize>> = (0..records.len()).map(|at| seen_by(records, at)).collect();
        let (depths, circular) = Search::new(&before).run();
        let mut causality = Causality { circular, ..Causality::default() };
        for ((key, record), depth) in records.iter().zip(depths) {
            causality.depths.insert(*key, depth);
            causality.note_seen(key, record);
        }
        causality
    }

    /// Adds a record. Returns its key and the keys of the records that had seen it and therefore move later. Returns
    /// `None` if there is a cycle or too many records move; all depths must then be recomputed.
    pub(super) fn add(&mut self, key: Key, record: &StoredRecord) -> Option<Vec<Key>> {
        if self.circular {
            return None;
        }
        let own = self.depths.last_below(&key).filter(|((place, _), _)| place.log == key.0.log);
        let others = record.seen.iter().filter_map(|(log, blocks)| self.last_below(log, *blocks));
        let deepest_seen = own.into_iter().chain(others).map(|(_, depth)| *depth).max().unwrap_or(0);
        let depth = deepest_seen + 1;
        self.depths.insert(key, depth);
        self.note_seen(&key, record);
        self.move_successors(key, depth)
    }

    /// Makes every record that had seen a late record deeper than it. Returns like [`Causality::add`].
    fn move_successors(&mut self, late: Key, late_depth: u64) -> Option<Vec<Key>> {
        let mut moved = vec![late];
        // The new depths, ordered by old depth, so that everything a record had seen is settled before the record itself.
        let mut waiting: BTreeMap<Order, u64> = BTreeMap::new();
        let mut settled = late;
        let mut settled_depth = late_depth;
        loop {
            for successor in self.next_after(&settled) {
                let is_cycle = successor == late;
                if is_cycle || waiting.len() + moved.len() > MOVED_MAX {
                    return None;
                }
                let old_depth = self.depths.get(&successor).copied().unwrap_or(0);
                if old_depth <= settled_depth {
                    let new_depth = waiting.entry((old_depth, successor)).or_default();
                    *new_depth = (*new_depth).max(settled_depth + 1);
                }
            }
            let Some(((_, next), new_depth)) = waiting.pop_first() else { return Some(moved) };
            self.depths.insert(next, new_depth);
            moved.push(next);
            settled = next;
            settled_depth = new_depth;
        }
    }

    /// Returns the sort key, causes before effects. A record that does not count sorts first.
    pub(super) fn order(&self, key: &Key) -> Order {
        (self.depths.get(key).copied().unwrap_or(0), *key)
    }

    /// Returns the number of blocks of a log up to and including its last record.
    pub(super) fn blocks(&self, log: &LogId) -> Option<u64> {
        let ((place, _), _) = self.depths.last_below(&last_of(log))?;
        (place.log == *log).then_some(place.seq.saturating_add(1))
    }

    /// Whether a record of another log had seen exactly this many blocks of `log`.
    pub(super) fn is_seen(&self, log: &LogId, blocks: u64) -> bool {
        self.seen
            .range((*log, blocks, FIRST)..)
            .next()
            .is_some_and(|((seen, count, _), ())| (seen, *count) == (log, blocks))
    }

    fn note_seen(&mut self, key: &Key, record: &StoredRecord) {
        record.seen.iter().for_each(|(log, blocks)| self.seen.insert((*log, *blocks, *key), ()));
    }

    /// The last record of `log` in its first `blocks` blocks.
    fn last_below(&self, log: &LogId, blocks: u64) -> Option<(&Key, &u64)> {
        let end = (RecordPosition { log: *log, seq: blocks, offset: 0 }, Hash::ZERO);
        self.depths.last_below(&end).filter(|((place, _), _)| place.log == *log)
    }

    /// Returns the direct successors of a record: the next one in its log, and records of other logs for which it was
    /// the last seen of its log.
    fn next_after(&self, key: &Key) -> impl Iterator<Item = Key> {
        let log = key.0.log;
        let seq = key.0.seq;
        let next = self.depths.range((Bound::Excluded(*key), Bound::Unbounded)).next().map(|(next, _)| *next);
        let next: Option<Key> = next.filter(|(place, _)| place.log == log);
        let until = next.map_or(u64::MAX, |(place, _)| place.seq);
        let seen = self.seen.range((log, seq.saturating_add(1), FIRST)..);
        let seen = seen.take_while(move |((seen, blocks, _), ())| *seen == log && *blocks <= until);
        next.into_iter().chain(seen.map(|((_, _, who), ())| *who))
    }
}

/// Returns the direct predecessors of record `at`: the previous one in its log, and one from each log that it
/// references.
fn seen_by(records: &[Counted<'_>], at: usize) -> Vec<usize> {
    let ((place, _), record) = &records[at];
    let own = at.checked_sub(1).filter(|before| records[*before].0.0.log == place.log);
    own.into_iter()
        .chain(record.seen.iter().filter_map(|(other, blocks)| last_below(records, other, *blocks)))
        .collect()
}

/// The last record of `log` in its first `blocks` blocks.
fn last_below(records: &[Counted<'_>], log: &LogId, blocks: u64) -> Option<usize> {
    let end = RecordPosition { log: *log, seq: blocks, offset: 0 };
    let at = records.partition_point(|((place, _), _)| *place < end).checked_sub(1)?;
    (records[at].0.0.log == *log).then_some(at)
}

const NEW: usize = usize::MAX;

/// Tarjan's strongly connected components algorithm. Iterative, because chains of records can be long.
struct Search<'a> {
    seen: &'a [Vec<usize>],
    /// Discovery index of each record; `NEW` if not yet visited.
    reached: Vec<usize>,
    /// Low-link: the smallest discovery index reachable from each record.
    low: Vec<usize>,
    /// Stack of records whose component is not yet known.
    open: Vec<usize>,
    is_open: Vec<bool>,
    depths: Vec<u64>,
    count: usize,
    found_cycle: bool,
}

impl<'a> Search<'a> {
    fn new(seen: &'a [Vec<usize>]) -> Search<'a> {
        let n = seen.len();
        Search {
            seen,
            reached: vec![NEW; n],
            low: vec![0; n],
            open: Vec::new(),
            is_open: vec![false; n],
            depths: vec![0; n],
            count: 0,
            found_cycle: false,
        }
    }

    /// Returns the depths and whether there is a cycle.
    fn run(mut self) -> (Vec<u64>, bool) {
        for start in 0..self.seen.len() {
            if self.reached[start] == NEW {
                self.walk(start);
            }
        }
        (self.depths, self.found_cycle)
    }

    fn walk(&mut self, start: usize) {
        let mut path = vec![(start, 0)];
        self.reach(start);
        while let Some((at, next)) = path.pop() {
            match self.seen[at].get(next) {
                Some(&other) => {
                    path.push((at, next + 1));
                    if self.reached[other] == NEW {
                        self.reach(other);
                        path.push((other, 0));
                    } else if self.is_open[other] {
                        self.low[at] = self.low[at].min(self.reached[other]);
                    }
                }
                None => {
                    self.leave(at);
                    if let Some((before, _)) = path.last() {
                        self.low[*before] = self.low[*before].min(self.low[at]);
                    }
                }
            }
        }
    }

    fn reach(&mut self, at: usize) {
        self.reached[at] = self.count;
        self.low[at] = self.count;
        self.count += 1;
        self.open.push(at);
        self.is_open[at] = true;
    }

    /// Called when all predecessors of `at` were visited. If `at` is the root of its component, assigns the component's
    /// depth.
    fn leave(&mut self, at: usize) {
        if self.low[at] != self.reached[at] {
            return;
        }
        let from =
            self.open.iter().rposition(|open| *open == at).expect("a record is open until its component is known");
        let component = self.open.split_off(from);
        let deepest = component.iter().flat_map(|member| &self.seen[*member]).map(|seen| self.depths[*seen]).max();
        let depth = deepest.unwrap_or(0) + 1;
        self.found_cycle |= component.len() > 1;
        for member in component {
            self.depths[member] = depth;
            self.is_open[member] = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn depths(seen: &[&[usize]]) -> Vec<u64> {
        let seen: Vec<Vec<usize>> = seen.iter().map(|seen| seen.to_vec()).collect();
        Search::new(&seen).run().0
    }

    #[test]
    fn a_record_is_deeper_than_all_that_it_has_seen() {
        assert_eq!(depths(&[&[], &[0], &[0, 1], &[]]), [1, 2, 3, 1]);
        assert_eq!(depths(&[&[2], &[0], &[]]), [2, 3, 1]);
    }

    #[test]
    fn a_cycle_has_one_depth_and_its_successors_are_deeper() {
        assert_eq!(depths(&[&[1], &[0], &[1]]), [1, 1, 2]);
        assert_eq!(depths(&[&[], &[0, 3], &[1], &[2], &[3]]), [1, 2, 2, 2, 3]);
        assert_eq!(depths(&[&[0]]), [1]);
    }

    #[test]
    fn a_long_chain_does_not_exhaust_the_stack() {
        let seen: Vec<Vec<usize>> = (0..200_000usize).map(|at| at.checked_sub(1).into_iter().collect()).collect();
        assert_eq!(Search::new(&seen).run().0.last(), Some(&200_000));
    }
}
