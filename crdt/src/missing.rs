//! Tracks, as compact ranges, the bodies of a log that are missing although their headers are stored.
//!
//! A range of a class starts at a seq whose header lists a missing body of that class, and extends to the next stored
//! body of the class or to the end of the log. The ranges therefore depend only on the headers and the stored bodies,
//! not on arrival order, and a class that is not replicated at all is a single range however sparse its bodies are.
//!
//! A range may include blocks without such a body. An absent body inside a range is normal. Outside a range, an absent
//! body that its header lists is damage.

use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, ClassSet, Reader};

use crate::limits::MISSING_RANGES_MAX;
use crate::store::Cleared;

/// The missing ranges of one log, by class number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Missing([Ranges; Class::ALL.len()]);

impl Missing {
    fn of(&self, class: Class) -> &Ranges {
        &self.0[usize::from(class.number())]
    }

    fn of_mut(&mut self, class: Class) -> &mut Ranges {
        &mut self.0[usize::from(class.number())]
    }

    /// Returns the ranges, indexed by class number.
    pub fn ranges(&self) -> &[Ranges; Class::ALL.len()] {
        &self.0
    }

    /// Records the next block of the log, which lists the bodies `listed`, of which `held` are stored.
    pub fn append(&mut self, seq: u64, listed: ClassSet, held: ClassSet) {
        for class in Class::ALL.into_iter().filter(|class| !held.has(*class)) {
            let ranges = self.of_mut(class);
            match ranges.last_mut() {
                Some(open) if open.end == seq => open.end = seq + 1,
                _ if listed.has(class) => ranges.push(seq..seq + 1),
                _ => {}
            }
        }
    }

    /// Records the next blocks of the log, which have no body of the class.
    pub fn skip(&mut self, class: Class, seqs: Range<u64>) {
        if let Some(open) = self.of_mut(class).last_mut().filter(|open| open.end == seqs.start) {
            open.end = seqs.end;
        }
    }

    /// Returns the missing range that contains `seq`, if any.
    pub fn range(&self, class: Class, seq: u64) -> Option<Range<u64>> {
        ranges::containing(self.of(class), seq).cloned()
    }

    /// Marks the body at `seq` as stored. `next` is the seq of the next missing body in the same range, if any.
    pub fn backfill(&mut self, class: Class, seq: u64, next: Option<u64>) {
        let ranges = self.of_mut(class);
        let at = ranges.partition_point(|range| range.end <= seq);
        let range = ranges[at].clone();
        assert!(range.contains(&seq), "only what is missing is filled");
        assert!(next.is_none_or(|next| next > seq && range.contains(&next)), "what is missing next is in the range");
        let before = range.start..seq;
        let after = next.map(|next| next..range.end);
        ranges.splice(at..=at, [Some(before).filter(|range| !range.is_empty()), after].into_iter().flatten());
    }

    /// Forgets the missing bodies in a range that was deleted.
    pub fn clear(&mut self, class: Class, cleared: &Cleared) {
        let unwanted = cleared.seqs.start..cleared.listed.max(cleared.seqs.end);
        let ranges = self.of_mut(class);
        *ranges = ranges::subtract(ranges, std::slice::from_ref(&unwanted));
    }

    /// Whether a backfill at `seq` keeps the number of ranges within its limit. A backfill at the start of a range
    /// never splits it, so backfilling in ascending order is never rejected.
    pub fn takes(&self, class: Class, seq: u64) -> bool {
        let splits = self.range(class, seq).is_some_and(|range| range.start < seq);
        !splits || self.of(class).len() < MISSING_RANGES_MAX
    }

    /// Writes the ranges of each class; see [`ranges::encode`].
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        self.0.iter().for_each(|of_class| ranges::encode(of_class, out));
    }

    /// Parses the output of [`Missing::encode`].
    pub(crate) fn decode(reader: &mut Reader<'_>) -> Option<Missing> {
        let mut missing = Missing::default();
        for of_class in &mut missing.0 {
            *of_class = ranges::decode(reader)?;
        }
        Some(missing)
    }
}

impl From<[Ranges; Class::ALL.len()]> for Missing {
    /// Builds the value from the output of [`Missing::ranges`].
    fn from(ranges: [Ranges; Class::ALL.len()]) -> Missing {
        let rise = |ranges: &Ranges| ranges.is_sorted_by(|a, b| a.end < b.start);
        assert!(ranges.iter().all(rise), "ranges rise and do not touch");
        Missing(ranges)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const LOGS: ClassSet = ClassSet::one(Class::Logs);

    /// Reference implementation that follows the definition literally. A block is (listed, held).
    fn naive(blocks: &[(bool, bool)]) -> Ranges {
        let mut ranges: Ranges = Vec::new();
        let mut open = false;
        for (seq, (listed, held)) in blocks.iter().enumerate() {
            let seq = seq as u64;
            if *listed && *held {
                open = false;
            } else if open {
                ranges.last_mut().expect("one is open").end = seq + 1;
            } else if *listed {
                ranges.push(seq..seq + 1);
                open = true;
            }
        }
        ranges
    }

    proptest! {
        #[test]
        fn any_order_of_filling_gives_the_ranges_that_the_definition_gives(
            mut blocks in prop::collection::vec((any::<bool>(), any::<bool>()), 0..30),
            backfills in prop::collection::vec(any::<prop::sample::Index>(), 0..30),
        ) {
            let mut missing = Missing::default();
            let set = |is: bool| if is { LOGS } else { ClassSet::NONE };
            for (seq, (listed, held)) in blocks.iter().enumerate() {
                missing.append(seq as u64, set(*listed), set(*listed && *held));
            }
            prop_assert_eq!(missing.of(Class::Logs), &naive(&blocks));
            for backfill in backfills {
                let open: Vec<_> = (0..blocks.len()).filter(|n| blocks[*n] == (true, false)).collect();
                if open.is_empty() { break }
                let seq = *backfill.get(&open);
                let range = missing.range(Class::Logs, seq as u64).expect("it is missing");
                let next = open.iter().map(|n| *n as u64).find(|n| *n > seq as u64 && range.contains(n));
                missing.backfill(Class::Logs, seq as u64, next);
                blocks[seq].1 = true;
                prop_assert_eq!(missing.of(Class::Logs), &naive(&blocks));
            }
            let mut bytes = Vec::new();
            missing.encode(&mut bytes);
            prop_assert_eq!(Missing::decode(&mut Reader(&bytes)), Some(missing));
            prop_assert_eq!(Missing::decode(&mut Reader(&bytes[1..])), None);
        }
    }

    /// An attacker backfills every other body to inflate the log's row.
    #[test]
    fn ranges_are_not_split_without_end() {
        let mut missing = Missing::default();
        let blocks = 4 * MISSING_RANGES_MAX as u64;
        (0..blocks).for_each(|seq| missing.append(seq, LOGS, ClassSet::NONE));
        for seq in (1..blocks).step_by(2).filter(|seq| seq + 1 < blocks) {
            if missing.takes(Class::Logs, seq) {
                missing.backfill(Class::Logs, seq, Some(seq + 1));
            }
        }
        assert_eq!(missing.of(Class::Logs).len(), MISSING_RANGES_MAX);
        let last = missing.of(Class::Logs).last().cloned().expect("there are some");
        assert!(!missing.takes(Class::Logs, last.start + 1) && missing.takes(Class::Logs, last.start));
        let mut bytes = Vec::new();
        missing.encode(&mut bytes);
        assert!(bytes.len() < 3 * MISSING_RANGES_MAX, "{} bytes", bytes.len());
    }

    #[test]
    fn a_filled_seq_leaves_its_range() {
        let mut missing = Missing::default();
        (0..5).for_each(|seq| missing.append(seq, LOGS, ClassSet::NONE));
        missing.backfill(Class::Logs, 2, Some(3));
        let within: Vec<_> = (0..6).filter(|seq| missing.range(Class::Logs, *seq).is_some()).collect();
        assert_eq!(within, [0, 1, 3, 4]);
        assert_eq!(missing.range(Class::Audit, 1), None);
        missing.append(5, ClassSet::NONE, ClassSet::NONE);
        assert_eq!(missing.ranges()[3], [0..2, 3..6]);
    }
}
