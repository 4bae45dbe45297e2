//! Frontier entries and their compact wire encoding.
//!
//! `state` is the reported state of one log. Numbers and kinds are as in `message.rs`.
//!
//! ```text
//! flags u8: 1 a whole frontier begins, 2 it ends
//! count │ by rising short name × { distance to the name before − 1, state }    (the first: the name)
//! count │ in full              × { node 32 │ epoch 16 │ state }
//! count │ closed epochs        × { distance as above │ logs │ root u64 }
//!
//! state blocks << 3 | gaps? << 2 | kind │ short hash u64 (kind 0 with blocks) │ gaps
//! gaps  classes u8 │ for each class: ranges u8 (1 … 16) │ × { distance to the range before │ length − 1 }
//! ```
//!
//! - *Gaps* are blocks whose bodies the sender follows but does not hold, because they are retired or not fetched yet.
//!   Classes outside its interest are not listed. More than 16 ranges of a class are merged across the smallest
//!   distances, which understates what is held.
//! - An optional last range starting at 2^55 names no blocks. Its length is the sender's floor, below which it fetches
//!   nothing. It only keeps the sender from being reported as behind.
//! - A *closed epochs* entry stands for all logs of a node that ended because a later epoch names their head. It gives
//!   their number and a short hash over their states.
//! - After flag 1, any log not named before flag 2 is not held. Flag 2 alone ends the reply to a whole frontier; logs
//!   not named in the reply are as that frontier reported them.

use std::ops::Range;

use vigil_model::ranges::{Ranges, bridge};
use vigil_model::{Class, ClassSet, Epoch, LogId, NodeId, Reader, put_varint};

use crate::limits::{GAPS_REPORTED_MAX, GOSSIP_MESSAGE_BYTES_MAX};

/// Bits of a short name. With 1,000 logs, about one link in 500 has a collision.
pub(crate) const SHORT_BITS: u32 = 28;
/// Entries are added up to this size, so that the message stays within its limit even with the largest entry.
pub(crate) const PACK_BYTES: usize = GOSSIP_MESSAGE_BYTES_MAX - 8 * 1024;
/// Upper bound on the length of a log: 200 years at one block per 100 ns.
pub(crate) const BLOCKS_MAX: u64 = 1 << 56;

/// A gap that starts at this seq encodes the sender's floor as its length. Older nodes ignore it, because it lies
/// beyond the end of the log.
const FLOOR_MARK: u64 = BLOCKS_MAX / 2;

const START: u8 = 1;
const END: u8 = 2;

/// How an entry identifies its log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Name {
    /// By a short keyed hash.
    Short(u32),
    /// By its full id.
    Full(LogId),
}

/// The joined state of a log, which is equal on all replicas that have the same blocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum State {
    /// An open log: its number of blocks and the keyed 8-byte hash of the last one (0 if there are none).
    Grows { blocks: u64, hash: u64 },
    /// The author was removed, and all blocks that count are stored.
    Ended { blocks: u64 },
    /// The log is forked, and all blocks before the fork are stored.
    Frozen { blocks: u64 },
}

impl State {
    /// Blocks held.
    pub(crate) fn blocks(self) -> u64 {
        match self {
            State::Grows { blocks, .. } | State::Ended { blocks } | State::Frozen { blocks } => blocks,
        }
    }
}

/// Missing bodies: ascending ranges of seqs for each class.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Gaps(pub Vec<(Class, Ranges)>);

impl Gaps {
    /// The gaps of one class.
    pub(crate) fn of(&self, class: Class) -> &[Range<u64>] {
        self.0.iter().find(|(other, _)| *other == class).map_or(&[], |(_, ranges)| ranges)
    }

    /// Adds each class's floor, below which the sender has dropped the bodies that it lacks and will not fetch them.
    pub(crate) fn with_floors(mut self, floor: impl Fn(Class) -> u64) -> Gaps {
        for (class, ranges) in &mut self.0 {
            let floor = floor(*class).min(FLOOR_MARK);
            if floor > 0 && ranges.last().is_some_and(|last| last.end < FLOOR_MARK) {
                *ranges = bridge(std::mem::take(ranges), GAPS_REPORTED_MAX - 1);
                ranges.push(FLOOR_MARK..FLOOR_MARK + floor);
            }
        }
        self
    }

    /// Returns the floor added by [`Gaps::with_floors`], or 0 if the sender sent none.
    pub(crate) fn floor(&self, class: Class) -> u64 {
        self.of(class).last().filter(|last| last.start == FLOOR_MARK).map_or(0, |last| last.end - FLOOR_MARK)
    }
}

/// The frontier entry of one log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Entry {
    pub name: Name,
    pub state: State,
    pub gaps: Gaps,
}

/// A single entry that summarizes all closed epochs of one node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Fold {
    /// Short name of the node.
    pub node: u32,
    /// Number of logs.
    pub logs: u64,
    /// Keyed hash over their states.
    pub root: u64,
}

/// The content of a frontier message.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Frontier {
    /// Marks the start of a full frontier: a log that no message lists before `end` is not held.
    pub start: bool,
    /// Marks the end of a full frontier.
    pub end: bool,
    /// Log entries. Short names come first, in strictly ascending order.
    pub entries: Vec<Entry>,
    /// Summaries of closed epochs, in strictly ascending order of name.
    pub folds: Vec<Fold>,
}

impl Frontier {
    /// Returns the wire encoding.
    pub(crate) fn pack(&self) -> Vec<u8> {
        let mut out = vec![(u8::from(self.start) * START) | (u8::from(self.end) * END)];
        let shorts = self.entries.iter().take_while(|entry| matches!(entry.name, Name::Short(_))).count();
        let (short, full) = self.entries.split_at(shorts);
        put_varint(&mut out, short.len() as u64);
        let mut next = 0;
        for entry in short {
            let Name::Short(name) = entry.name else { unreachable!("split at the first full name") };
            put_rising(&mut out, &mut next, u64::from(name));
            put_state(&mut out, entry);
        }
        put_varint(&mut out, full.len() as u64);
        for entry in full {
            let Name::Full(log) = entry.name else { panic!("short names come first") };
            out.extend_from_slice(&log.node.0);
            out.extend_from_slice(&log.epoch.0);
            put_state(&mut out, entry);
        }
        put_folds(&mut out, &self.folds);
        out
    }

    /// Parses the output of [`Frontier::pack`]. Returns `None` for any other input.
    pub(crate) fn unpack(bytes: &[u8]) -> Option<Frontier> {
        let mut reader = Reader(bytes);
        let flags = reader.u8().filter(|flags| flags & !(START | END) == 0)?;
        let mut frontier = Frontier { start: flags & START != 0, end: flags & END != 0, ..Frontier::default() };
        let mut next = 0;
        for _ in 0..reader.varint()? {
            let name = Name::Short(take_short(&mut reader, &mut next)?);
            frontier.entries.push(take_state(&mut reader, name)?);
        }
        for _ in 0..reader.varint()? {
            let name = Name::Full(LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) });
            frontier.entries.push(take_state(&mut reader, name)?);
        }
        next = 0;
        for _ in 0..reader.varint()? {
            let node = take_short(&mut reader, &mut next)?;
            frontier.folds.push(Fold { node, logs: reader.varint()?, root: reader.u64()? });
        }
        reader.is_empty().then_some(frontier)
    }
}

impl Entry {
    /// Returns an upper bound on the encoded size in bytes.
    pub(crate) fn cost(&self) -> usize {
        let ranges: usize = self.gaps.0.iter().map(|(_, ranges)| ranges.len()).sum();
        let name = if matches!(self.name, Name::Short(_)) { 5 } else { 48 };
        name + 10 + 8 + 8 + 20 * ranges
    }
}

fn put_rising(out: &mut Vec<u8>, next: &mut u64, value: u64) {
    assert!(value >= *next, "names rise");
    put_varint(out, value - *next);
    *next = value + 1;
}

fn take_short(reader: &mut Reader<'_>, next: &mut u64) -> Option<u32> {
    let name = next.checked_add(reader.varint()?)?;
    *next = name.checked_add(1)?;
    u32::try_from(name).ok().filter(|name| *name < 1 << SHORT_BITS)
}

fn put_folds(out: &mut Vec<u8>, folds: &[Fold]) {
    put_varint(out, folds.len() as u64);
    let mut next = 0;
    for fold in folds {
        put_rising(out, &mut next, u64::from(fold.node));
        put_varint(out, fold.logs);
        out.extend_from_slice(&fold.root.to_le_bytes());
    }
}

fn put_state(out: &mut Vec<u8>, entry: &Entry) {
    let (kind, blocks) = match entry.state {
        State::Grows { blocks, .. } => (0, blocks),
        State::Ended { blocks } => (1, blocks),
        State::Frozen { blocks } => (2, blocks),
    };
    assert!(blocks < BLOCKS_MAX, "no log is that long");
    let gaps = u64::from(!entry.gaps.0.is_empty()) << 2;
    put_varint(out, blocks << 3 | gaps | kind);
    if let State::Grows { blocks: 1.., hash } = entry.state {
        out.extend_from_slice(&hash.to_le_bytes());
    }
    if gaps != 0 {
        put_gaps(out, &entry.gaps);
    }
}

fn take_state(reader: &mut Reader<'_>, name: Name) -> Option<Entry> {
    let packed = reader.varint()?;
    let blocks = Some(packed >> 3).filter(|blocks| *blocks < BLOCKS_MAX)?;
    let state = match packed & 3 {
        0 if blocks == 0 => State::Grows { blocks, hash: 0 },
        0 => State::Grows { blocks, hash: reader.u64()? },
        1 => State::Ended { blocks },
        2 => State::Frozen { blocks },
        _ => return None,
    };
    let gaps = if packed & 4 != 0 { take_gaps(reader)? } else { Gaps::default() };
    Some(Entry { name, state, gaps })
}

fn put_gaps(out: &mut Vec<u8>, gaps: &Gaps) {
    assert!(gaps.0.is_sorted_by_key(|(class, _)| *class), "classes rise");
    out.push(gaps.0.iter().map(|(class, _)| *class).collect::<ClassSet>().0);
    for (_, ranges) in &gaps.0 {
        assert!((1..=GAPS_REPORTED_MAX).contains(&ranges.len()), "few gaps, and some");
        out.push(ranges.len() as u8);
        let mut next = 0;
        for range in ranges {
            put_varint(out, range.start - next);
            put_varint(out, range.end - range.start - 1);
            next = range.end;
        }
    }
}

fn take_gaps(reader: &mut Reader<'_>) -> Option<Gaps> {
    let classes = ClassSet(reader.u8()?);
    if classes.is_empty() || !classes.without(ClassSet::ALL).is_empty() {
        return None;
    }
    classes.iter().map(|class| Some((class, take_ranges(reader)?))).collect::<Option<_>>().map(Gaps)
}

fn take_ranges(reader: &mut Reader<'_>) -> Option<Ranges> {
    let count = usize::from(reader.u8()?);
    if !(1..=GAPS_REPORTED_MAX).contains(&count) {
        return None;
    }
    let mut next = 0u64;
    let mut ranges = Vec::with_capacity(count);
    for _ in 0..count {
        let start = next.checked_add(reader.varint()?)?;
        next = start.checked_add(reader.varint()?)?.checked_add(1).filter(|end| *end <= BLOCKS_MAX)?;
        ranges.push(start..next);
    }
    Some(ranges)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn any_state() -> impl Strategy<Value = State> {
        (0..3u8, 0..BLOCKS_MAX, any::<u64>()).prop_map(|(kind, blocks, hash)| match kind {
            0 => State::Grows { blocks, hash: if blocks == 0 { 0 } else { hash } },
            1 => State::Ended { blocks },
            _ => State::Frozen { blocks },
        })
    }

    fn any_gaps() -> impl Strategy<Value = Gaps> {
        let ranges = proptest::collection::vec((1u64..1000, 1u64..1000), 1..GAPS_REPORTED_MAX).prop_map(|parts| {
            let mut next = 0;
            let mut range = |(distance, len)| {
                let start = next + distance;
                next = start + len;
                start..next
            };
            parts.into_iter().map(&mut range).collect::<Ranges>()
        });
        proptest::collection::btree_map(0..6u8, ranges, 0..3).prop_map(|classes| {
            let class = |(number, ranges)| (Class::from_number(number).expect("below 6"), ranges);
            Gaps(classes.into_iter().map(class).collect())
        })
    }

    fn any_frontier() -> impl Strategy<Value = Frontier> {
        let shorts = proptest::collection::btree_map(0u32..1 << SHORT_BITS, (any_state(), any_gaps()), 0..9);
        let fulls = proptest::collection::vec((any::<[u8; 32]>(), any::<[u8; 16]>(), any_state(), any_gaps()), 0..3);
        let folds = proptest::collection::btree_map(0u32..1 << SHORT_BITS, any::<(u64, u64)>(), 0..3);
        (shorts, fulls, folds, any::<(bool, bool)>()).prop_map(|(shorts, fulls, folds, (start, end))| {
            let short = |(name, (state, gaps))| Entry { name: Name::Short(name), state, gaps };
            let full = |(node, epoch, state, gaps)| {
                let log = LogId { node: NodeId(node), epoch: Epoch(epoch) };
                Entry { name: Name::Full(log), state, gaps }
            };
            let entries = shorts.into_iter().map(short).chain(fulls.into_iter().map(full)).collect();
            let folds = folds.into_iter().map(|(node, (logs, root))| Fold { node, logs, root }).collect();
            Frontier { start, end, entries, folds }
        })
    }

    proptest! {
        #[test]
        fn frontiers_are_read_as_packed(frontier in any_frontier()) {
            let bytes = frontier.pack();
            prop_assert!(bytes.len() <= 16 + frontier.entries.iter().map(Entry::cost).sum::<usize>() + 24 * frontier.folds.len());
            prop_assert_eq!(Frontier::unpack(&bytes), Some(frontier));
        }

        #[test]
        fn parsing_a_frontier_never_panics(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            if let Some(frontier) = Frontier::unpack(&bytes) {
                prop_assert_eq!(Frontier::unpack(&frontier.pack()), Some(frontier));
            }
        }
    }
}
