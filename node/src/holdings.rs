//! Tracks what is durable on this node of each log, as reported to peers.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use vigil_crdt::{LogHead, Missing, Recovered, Retired};
use vigil_gossip::limits::GAPS_REPORTED_MAX;
use vigil_gossip::{Bound, LogView};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClusterId, Epoch, Hash, LogId, NodeId};

use crate::limits::DAMAGED_BODIES_MAX;
use crate::logs::Placement;

/// Maximum number of dropped ranges that peers are told of. The rest of a message is for missing ranges.
const REPORTED_MAX: usize = GAPS_REPORTED_MAX / 2;

/// The durable state of one log.
#[derive(Clone, Debug, Default)]
struct Held {
    head: Option<(u64, Hash)>,
    missing: Missing,
    /// By class number: bodies below this seq were dropped here.
    floors: [u64; Class::ALL.len()],
    /// The ranges above the floors whose bodies were dropped here.
    above: BTreeMap<Class, DroppedAbove>,
    bound: Bound,
    cluster: Option<ClusterId>,
}

/// The dropped ranges above the floor of one class.
#[derive(Clone, Debug)]
struct DroppedAbove {
    all: Arc<[Range<u64>]>,
    /// What peers are told; see [`Holdings::choose_reported`].
    reported: Ranges,
}

impl Held {
    fn above(&self, class: Class) -> &[Range<u64>] {
        self.above.get(&class).map_or(&[], |above| &above.all)
    }

    fn has_dropped(&self, class: Class, seq: u64) -> bool {
        seq < self.floors[usize::from(class.number())] || ranges::containing(self.above(class), seq).is_some()
    }

    fn set_above(&mut self, class: Class, all: Arc<[Range<u64>]>) {
        if all.is_empty() {
            self.above.remove(&class);
        } else {
            let reported = all.iter().take(REPORTED_MAX).cloned().collect();
            self.above.insert(class, DroppedAbove { all, reported });
        }
    }
}

/// The durable state of all logs.
#[derive(Debug)]
pub(crate) struct Holdings {
    logs: BTreeMap<LogId, Held>,
    /// Heads that a later epoch of the same node named as its predecessor.
    closed: BTreeSet<(LogId, u64, Hash)>,
    /// Bodies that were found damaged, until they are backfilled.
    damaged: BTreeSet<(LogId, Class, u64)>,
}

impl Holdings {
    pub(crate) fn recover(durable: &Recovered) -> Holdings {
        let mut holdings = Holdings { logs: BTreeMap::new(), closed: BTreeSet::new(), damaged: BTreeSet::new() };
        durable.heads.iter().for_each(|head| holdings.resume(head));
        holdings
    }

    fn resume(&mut self, head: &LogHead) {
        if let Some(before) = head.previous_epoch {
            self.closed.insert((LogId { epoch: before.epoch, ..head.log }, before.seq, before.hash));
        }
        let missing = Missing::from(head.missing.clone());
        let floors = Class::ALL.map(|class| head.dropped.get(&class).map_or(0, |dropped| dropped.floor));
        let cluster = Some(head.cluster);
        let mut held = Held { head: Some((head.seq, head.hash)), missing, floors, cluster, ..Held::default() };
        head.dropped.iter().for_each(|(class, dropped)| held.set_above(*class, dropped.above.clone()));
        self.logs.insert(head.log, held);
    }

    /// Records that a block or some of its bodies became durable. Returns the log that this closes, if any.
    pub(crate) fn durable(&mut self, place: &Placement) -> Option<LogId> {
        let held = self.logs.entry(place.log).or_default();
        let Some(link) = &place.block else {
            place.held.iter().for_each(|class| backfill(held, class, place.seq));
            self.damaged.retain(|(log, class, seq)| (*log, *seq) != (place.log, place.seq) || !place.held.has(*class));
            return None;
        };
        let next = held.head.map_or(0, |(seq, _)| seq + 1);
        if place.seq != next {
            assert!(place.seq > next && link.waived.is_some(), "a log becomes durable without a gap");
            Class::ALL.into_iter().for_each(|class| held.missing.skip(class, next..place.seq));
        }
        held.head = Some((place.seq, link.hash));
        held.cluster = Some(link.cluster);
        held.missing.append(place.seq, link.listed, place.held);
        let before = link.previous_epoch?;
        let log = LogId { epoch: before.epoch, ..place.log };
        self.closed.insert((log, before.seq, before.hash));
        self.logs.contains_key(&log).then_some(log)
    }

    /// Sets the missing ranges from the store. Ignores blocks that have not been reported durable yet; those are added
    /// when they are.
    pub(crate) fn set_missing(&mut self, log: LogId, mut missing: [Vec<Range<u64>>; Class::ALL.len()]) {
        let blocks = self.blocks(&log);
        for ranges in &mut missing {
            ranges.iter_mut().for_each(|range| range.end = range.end.min(blocks));
            ranges.retain(|range| range.start < range.end);
        }
        let held = self.logs.entry(log).or_default();
        // The store may have listed these before a deletion that has been reported since.
        for (class, above) in &held.above {
            let of_class = &mut missing[usize::from(class.number())];
            *of_class = ranges::subtract(of_class, &above.all);
        }
        held.missing = Missing::from(missing);
    }

    /// Marks a body as damaged. Returns whether it was newly marked, which requires that its block is stored here.
    pub(crate) fn damaged(&mut self, log: LogId, class: Class, seq: u64) -> bool {
        let here = self.blocks(&log) > seq;
        let here = here && !self.has_dropped(&log, class, seq);
        here && self.damaged.len() < DAMAGED_BODIES_MAX && self.damaged.insert((log, class, seq))
    }

    /// Returns the seq below which bodies of `class` were dropped here.
    pub(crate) fn floor(&self, log: &LogId, class: Class) -> u64 {
        self.logs.get(log).map_or(0, |held| held.floors[usize::from(class.number())])
    }

    /// Records that bodies below `floor` were dropped, and forgets any damage among them. Returns whether the floor
    /// rose.
    pub(crate) fn raise_floor(&mut self, log: LogId, class: Class, floor: u64) -> bool {
        let Some(held) = self.logs.get_mut(&log) else { return false };
        let before = &mut held.floors[usize::from(class.number())];
        let news = floor > *before;
        *before = floor.max(*before);
        if held.above(class).first().is_some_and(|first| first.start < floor) {
            held.set_above(class, ranges::clip(held.above(class), floor..u64::MAX).into());
        }
        self.damaged.retain(|(other, of, seq)| (*other, *of) != (log, class) || *seq >= floor);
        news
    }

    /// Whether a body was dropped here, if there ever was one.
    pub(crate) fn has_dropped(&self, log: &LogId, class: Class, seq: u64) -> bool {
        self.logs.get(log).is_some_and(|held| held.has_dropped(class, seq))
    }

    /// Returns the first seq from `seq` on that is not in a dropped range above the floor.
    pub(crate) fn after_dropped(&self, log: &LogId, class: Class, seq: u64) -> u64 {
        let range = self.logs.get(log).and_then(|held| ranges::containing(held.above(class), seq));
        range.map_or(seq, |range| range.end)
    }

    /// Records what the store has deleted. Those bodies are neither missing nor damaged any more.
    pub(crate) fn retired(&mut self, log: LogId, class: Class, retired: &Retired) {
        self.raise_floor(log, class, retired.dropped.floor);
        let Some(held) = self.logs.get_mut(&log) else { return };
        let floor = held.floors[usize::from(class.number())];
        held.set_above(class, ranges::clip(&retired.dropped.above, floor..u64::MAX).into());
        retired.cleared.iter().for_each(|cleared| held.missing.clear(class, cleared));
        self.damaged.retain(|(other, of, seq)| (*other, *of) != (log, class) || !retired.dropped.contains(*seq));
    }

    /// Records that dropped bodies of a class are missing again.
    pub(crate) fn reopened(&mut self, head: &LogHead, class: Class) {
        let Some(held) = self.logs.get_mut(&head.log) else { return };
        let dropped = head.dropped.get(&class).cloned().unwrap_or_default();
        held.floors[usize::from(class.number())] = dropped.floor;
        held.set_above(class, dropped.above);
        self.set_missing(head.log, head.missing.clone());
    }

    /// Returns the seqs at which the body of a class is here and sound, if the block has one.
    pub(crate) fn held(&self, log: &LogId, class: Class) -> Ranges {
        let Some(held) = self.logs.get(log) else { return Vec::new() };
        let missing = &held.missing.ranges()[usize::from(class.number())];
        let damaged = self.damaged_of(log).filter(|(_, of, _)| *of == class).map(|(_, _, seq)| *seq..seq + 1);
        let absent = ranges::normalise(missing.iter().chain(held.above(class)).cloned().chain(damaged).collect());
        let kept = self.floor(log, class)..self.blocks(log);
        ranges::subtract(&ranges::normalise(vec![kept]), &absent)
    }

    /// Returns the known logs of one author.
    pub(crate) fn logs_of(&self, author: &NodeId) -> impl Iterator<Item = &LogId> {
        let log = |byte| LogId { node: *author, epoch: Epoch([byte; 16]) };
        self.logs.range(log(0)..=log(u8::MAX)).map(|(log, _)| log)
    }

    /// Decides which dropped ranges peers are told of. A message has room for few, and merging them would hide the
    /// bodies in between from peers that need them. The others are left out, and skipped when a peer asks for them. Those
    /// that have `expired` on all nodes are left out first, because no peer asks for them for long.
    pub(crate) fn choose_reported(&mut self, log: &LogId, class: Class, expired: &[Range<u64>]) {
        let Some(above) = self.logs.get_mut(log).and_then(|held| held.above.get_mut(&class)) else { return };
        if above.all.len() > REPORTED_MAX {
            above.reported = ranges::subtract(&above.all, expired);
            above.reported.truncate(REPORTED_MAX);
        }
    }

    /// Whether a block's header is here but its body is missing or damaged.
    pub(crate) fn lacks(&self, log: &LogId, class: Class, seq: u64) -> bool {
        let missing = self.logs.get(log).is_some_and(|held| held.missing.range(class, seq).is_some());
        (missing && !self.has_dropped(log, class, seq)) || self.damaged.contains(&(*log, class, seq))
    }

    /// Whether a body was found damaged and has not been backfilled yet.
    pub(crate) fn is_damaged(&self, log: &LogId, class: Class, seq: u64) -> bool {
        self.damaged.contains(&(*log, class, seq))
    }

    /// Whether the body is here, if the block has one of this class.
    pub(crate) fn may_hold(&self, log: &LogId, class: Class, seq: u64) -> bool {
        seq < self.blocks(log) && !self.has_dropped(log, class, seq) && !self.lacks(log, class, seq)
    }

    /// Returns the start of a missing body's range if backfilling it out of order would create too many ranges.
    pub(crate) fn only_from(&self, log: &LogId, class: Class, seq: u64) -> Option<u64> {
        let missing = &self.logs.get(log)?.missing;
        let range = missing.range(class, seq)?;
        if missing.takes(class, seq) { None } else { Some(range.start) }
    }

    /// Sets how far a log counts and registers the log. Returns whether anything changed.
    pub(crate) fn set_bound(&mut self, log: LogId, bound: Bound) -> bool {
        let known = self.logs.contains_key(&log);
        let held = self.logs.entry(log).or_default();
        let news = held.bound != bound || !known;
        held.bound = bound;
        news
    }

    /// Returns the number of blocks whose headers are durable.
    pub(crate) fn blocks(&self, log: &LogId) -> u64 {
        self.head(log).map_or(0, |(seq, _)| seq + 1)
    }

    /// The last durable block.
    pub(crate) fn head(&self, log: &LogId) -> Option<(u64, Hash)> {
        self.logs.get(log)?.head
    }

    /// Returns the cluster named in a log's headers, once there is a header.
    pub(crate) fn cluster(&self, log: &LogId) -> Option<ClusterId> {
        self.logs.get(log)?.cluster
    }

    /// Every log that is known here.
    pub(crate) fn logs(&self) -> impl ExactSizeIterator<Item = &LogId> {
        self.logs.keys()
    }

    /// Returns the state of a log as reported to peers.
    pub(crate) fn view(&self, log: &LogId) -> Option<LogView> {
        let held = self.logs.get(log)?;
        let closed = held.head.is_some_and(|(seq, hash)| self.closed.contains(&(*log, seq, hash)));
        let mut missing = held.missing.ranges().clone();
        for (_, class, seq) in self.damaged_of(log) {
            add(&mut missing[usize::from(class.number())], *seq);
        }
        let dropped = held.above.iter().map(|(class, above)| (*class, above.reported.clone())).collect();
        Some(LogView { head: held.head, bound: held.bound, retired: held.floors, dropped, missing, closed })
    }

    fn damaged_of(&self, log: &LogId) -> impl Iterator<Item = &(LogId, Class, u64)> {
        self.damaged.range((*log, Class::ALL[0], 0)..).take_while(move |(other, _, _)| other == log)
    }
}

/// Records a backfilled body. Only the store knows the next missing one ([`Holdings::set_missing`]); until it reports,
/// all later blocks of the range count as missing.
fn backfill(held: &mut Held, class: Class, seq: u64) {
    if let Some(range) = held.missing.range(class, seq) {
        held.missing.backfill(class, seq, Some(seq + 1).filter(|next| *next < range.end));
    }
}

/// Inserts one number into sorted, non-adjacent ranges.
fn add(ranges: &mut Vec<Range<u64>>, seq: u64) {
    let at = ranges.partition_point(|range| range.end < seq);
    let last = ranges[at..].partition_point(|range| range.start <= seq + 1) + at;
    let start = ranges[at..last].first().map_or(seq, |range| range.start.min(seq));
    let end = ranges[at..last].last().map_or(seq + 1, |range| range.end.max(seq + 1));
    ranges.splice(at..last, std::iter::once(start..end));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_joins_the_ranges_that_it_touches() {
        let with = |seq| {
            let mut ranges = vec![2..4, 6..8];
            add(&mut ranges, seq);
            ranges
        };
        assert_eq!(with(0), [0..1, 2..4, 6..8]);
        assert_eq!(with(1), [1..4, 6..8]);
        assert_eq!(with(3), [2..4, 6..8]);
        assert_eq!(with(4), [2..5, 6..8]);
        assert_eq!(with(5), [2..4, 5..8]);
        assert_eq!(with(9), [2..4, 6..8, 9..10]);
    }
}
