//! Set operations on numbers represented as ascending ranges.

use std::ops::Range;

use crate::{Reader, put_varint};

/// Ascending, non-adjacent ranges.
pub type Ranges = Vec<Range<u64>>;

/// Returns `all` minus `taken`. Both must be ascending.
pub fn subtract(all: &[Range<u64>], taken: &[Range<u64>]) -> Ranges {
    let mut left = Vec::new();
    for range in all {
        let mut start = range.start;
        for hole in overlapping(taken, range) {
            if hole.start > start {
                left.push(start..hole.start);
            }
            start = start.max(hole.end);
        }
        if start < range.end {
            left.push(start..range.end);
        }
    }
    left
}

/// Returns the numbers that are in both `a` and `b`, which must be ascending.
pub fn common(a: &[Range<u64>], b: &[Range<u64>]) -> Ranges {
    subtract(a, &subtract(a, b))
}

/// Returns the numbers that are in `a` or in `b`.
pub fn union(a: &[Range<u64>], b: &[Range<u64>]) -> Ranges {
    normalise([a, b].concat())
}

/// Returns those of the ascending `ranges` that have a number in common with `bounds`.
pub fn overlapping<'a>(ranges: &'a [Range<u64>], bounds: &Range<u64>) -> &'a [Range<u64>] {
    let rest = &ranges[ranges.partition_point(|range| range.end <= bounds.start)..];
    &rest[..rest.partition_point(|range| range.start < bounds.end)]
}

/// Returns the one of the ascending `ranges` that contains `number`.
pub fn containing(ranges: &[Range<u64>], number: u64) -> Option<&Range<u64>> {
    let at = ranges.partition_point(|range| range.end <= number);
    ranges.get(at).filter(|range| range.contains(&number))
}

/// The part of `ranges` within `bounds`.
pub fn clip(ranges: &[Range<u64>], bounds: Range<u64>) -> Ranges {
    let cut = |range: &Range<u64>| range.start.max(bounds.start)..range.end.min(bounds.end);
    ranges.iter().map(cut).filter(|range| range.start < range.end).collect()
}

/// Whether `ranges` and `range` have a number in common.
pub fn touches(ranges: &[Range<u64>], range: &Range<u64>) -> bool {
    ranges.iter().any(|other| other.start < range.end && range.start < other.end)
}

/// Sorts the ranges, merges adjacent or overlapping ones and drops empty ones.
pub fn normalise(mut ranges: Ranges) -> Ranges {
    ranges.retain(|range| range.start < range.end);
    ranges.sort_by_key(|range| range.start);
    let mut joined: Ranges = Vec::with_capacity(ranges.len());
    for range in ranges {
        match joined.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => joined.push(range),
        }
    }
    joined
}

/// Returns at most `max` ranges that cover `ranges`, by closing the smallest gaps.
pub fn bridge(ranges: Ranges, max: usize) -> Ranges {
    assert!(max > 0, "at least one range is needed");
    if ranges.len() <= max {
        return ranges;
    }
    let mut gaps: Ranges = ranges.windows(2).map(|pair| pair[0].end..pair[1].start).collect();
    gaps.sort_by_key(|gap| gap.end - gap.start);
    union(&ranges, &gaps[..ranges.len() - max])
}

/// Appends the number of ranges, then each range's distance from the previous one and its length, all as varints.
pub fn encode(ranges: &[Range<u64>], out: &mut Vec<u8>) {
    put_varint(out, ranges.len() as u64);
    let mut end = 0;
    for range in ranges {
        put_varint(out, range.start - end);
        put_varint(out, range.end - range.start);
        end = range.end;
    }
}

/// Parses the output of [`encode`]. Returns `None` if it is truncated, or if a range is empty or adjacent to the
/// previous one.
pub fn decode(reader: &mut Reader<'_>) -> Option<Ranges> {
    let mut ranges = Ranges::new();
    for _ in 0..reader.varint()? {
        let previous_end = ranges.last().map(|range| range.end);
        let start = previous_end.unwrap_or(0).checked_add(reader.varint()?)?;
        let end = start.checked_add(reader.varint()?)?;
        if start == end || previous_end == Some(start) {
            return None;
        }
        ranges.push(start..end);
    }
    Some(ranges)
}

/// How many numbers are in `ranges`.
pub fn count(ranges: &[Range<u64>]) -> u64 {
    ranges.iter().fold(0u64, |sum, range| sum.saturating_add(range.end - range.start))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn set(ranges: &[Range<u64>]) -> BTreeSet<u64> {
        ranges.iter().flat_map(Clone::clone).collect()
    }

    fn any_ranges() -> impl Strategy<Value = Ranges> {
        proptest::collection::vec((0u64..60, 0u64..9), 0..8)
            .prop_map(|parts| normalise(parts.into_iter().map(|(start, len)| start..start + len).collect()))
    }

    proptest! {
        #[test]
        fn ranges_are_sets(a in any_ranges(), b in any_ranges(), low in 0u64..60, len in 1u64..20, max in 1usize..4) {
            prop_assert_eq!(set(&subtract(&a, &b)), set(&a).difference(&set(&b)).copied().collect::<BTreeSet<_>>());
            prop_assert_eq!(set(&union(&a, &b)), set(&a).union(&set(&b)).copied().collect::<BTreeSet<_>>());
            prop_assert_eq!(containing(&a, low).is_some(), set(&a).contains(&low));
            let mut bytes = Vec::new();
            encode(&a, &mut bytes);
            prop_assert_eq!(decode(&mut Reader(&bytes)), Some(a.clone()));
            let bounds = low..low + len;
            prop_assert_eq!(overlapping(&a, &bounds).len(), clip(&a, bounds.clone()).len());
            prop_assert_eq!(set(&clip(&a, bounds.clone())), set(&a).into_iter().filter(|n| bounds.contains(n)).collect::<BTreeSet<_>>());
            prop_assert_eq!(touches(&a, &bounds), !clip(&a, bounds).is_empty());
            let few = bridge(a.clone(), max);
            prop_assert!(few.len() <= max && set(&few).is_superset(&set(&a)));
            prop_assert_eq!(count(&a), set(&a).len() as u64);
        }
    }
}
