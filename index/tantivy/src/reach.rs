//! Describes what the index covers while partitions are being verified or rebuilt.

use std::collections::BTreeMap;

use vigil_index::Posting;
use vigil_model::{BlockRef, BodyRef, Class, Timestamp};
use vigil_query::TimeRange;

use crate::partition::{PartitionId, Place};

/// How far the index can be queried, and the gaps before that point.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reach {
    /// Local sequence number up to which every partition is complete.
    pub(crate) every: u64,
    /// Local sequence number up to which every partition not in `lacks` is complete.
    upto: u64,
    lacks: Vec<Gap>,
}

/// A day whose partition lags behind the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Gap {
    day: PartitionId,
    times: TimeRange,
    /// Rows of blocks after this local sequence number are missing.
    after: u64,
}

/// A body in the log, as described by its header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BodySpan {
    pub block: BlockRef,
    pub class: Class,
    /// The block's local sequence number.
    pub local_seq: u64,
    /// When the block was sealed; `None` if its header is unreadable.
    pub sealed: Option<Timestamp>,
    /// Lower bound of its event times; `last` is the upper bound. Unbounded if unknown.
    pub first: Timestamp,
    /// See `first`.
    pub last: Timestamp,
}

impl Reach {
    /// Computes the coverage of partitions that are complete up to `whole`, except those with a lower value in `reach`.
    /// Their rebuild has got to `rebuilt`.
    pub(crate) fn new(whole: u64, rebuilt: u64, reach: BTreeMap<PartitionId, u64>) -> Reach {
        let every = reach.values().fold(rebuilt.min(whole), |least, upto| least.min(*upto));
        // The `odd` partition has no time range and holds the unreadable bodies, so it limits the coverage of the whole
        // index.
        let upto = reach.get(&PartitionId::Odd).map_or(whole, |odd| whole.min(*odd));
        let lack = |(day, after): (PartitionId, u64)| {
            let times = day.times()?;
            if after >= upto {
                return None;
            }
            Some(Gap { day, times, after })
        };
        Reach { every, upto, lacks: reach.into_iter().filter_map(lack).collect() }
    }

    /// Returns the local sequence number up to which all blocks are indexed, except for the days with gaps.
    pub fn upto(&self) -> u64 {
        self.upto
    }

    /// Whether there are no gaps up to [`Reach::upto`].
    pub fn is_whole(&self) -> bool {
        self.lacks.is_empty()
    }

    /// Returns the first local sequence number that is not fully indexed.
    pub fn first_lacking(&self) -> u64 {
        self.lacks.iter().fold(self.upto, |first, lack| first.min(lack.after)).saturating_add(1)
    }

    /// Adds postings for the parts of a body that the index does not cover.
    pub fn add_lacking(&self, body: &BodySpan, found: &mut Vec<Posting>) {
        let BodySpan { block, class, local_seq, first, last, .. } = *body;
        let of = |clip| Posting::unindexed(BodyRef { block, class }, local_seq, clip, (first, last));
        if local_seq > self.upto {
            return found.push(of(TimeRange::ALL));
        }
        for lack in self.lacks.iter().filter(|lack| lack.after < local_seq && lack.times.overlaps(first, last)) {
            match body.sealed {
                Some(sealed) => found.extend(lack.times(sealed).map(of)),
                // Without the seal time, a row's partition is unknown: read the whole body, once.
                None => found.push(of(TimeRange::ALL)),
            }
        }
    }

    /// Returns the local sequence number up to which a partition can be queried.
    pub(crate) fn of(&self, partition: PartitionId) -> u64 {
        self.lacks.iter().find(|lack| lack.day == partition).map_or(self.upto, |lack| lack.after)
    }
}

impl Gap {
    /// Returns the missing time range for a block sealed at `sealed`, or `None` if its rows of this day belong to
    /// another, available partition.
    fn times(&self, sealed: Timestamp) -> Option<TimeRange> {
        (Place::of(self.times.from, sealed).partition == self.day).then_some(self.times)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reach(whole: u64, rebuilt: u64, partitions: &[(PartitionId, u64)]) -> Reach {
        Reach::new(whole, rebuilt, partitions.iter().copied().collect())
    }

    #[test]
    fn an_incomplete_partition_is_reported_and_still_queried() {
        let reach = reach(
            9,
            4,
            &[(PartitionId::Day(1), 9), (PartitionId::Day(2), 4), (PartitionId::Day(3), 0), (PartitionId::Odd, 9)],
        );
        assert_eq!((reach.every, reach.upto(), reach.first_lacking()), (0, 9, 1));
        let lacks: Vec<u64> = reach.lacks.iter().map(|lack| lack.after).collect();
        assert_eq!(lacks, [4, 0]);
        assert_eq!([1, 2, 3].map(|day| reach.of(PartitionId::Day(day))), [9, 4, 0]);
        let noon = |day: i64| Timestamp(day * Timestamp::DAY + Timestamp::DAY / 2);
        let times = reach.lacks[0].times(noon(2)).expect("rows of that day are on the partition of that day");
        assert!(times.contains(Timestamp(2 * Timestamp::DAY)) && !times.contains(Timestamp(3 * Timestamp::DAY)));
        assert_eq!(reach.lacks[0].times(noon(9_000)), None, "long before its seal a row is odd");
    }

    #[test]
    fn without_odd_times_nothing_is_known() {
        let reach = reach(9, 4, &[(PartitionId::Day(1), 9), (PartitionId::Day(2), 4), (PartitionId::Odd, 4)]);
        assert_eq!((reach.every, reach.upto(), reach.lacks.clone()), (4, 4, Vec::new()));
        assert_eq!(reach.of(PartitionId::Day(1)), 4);
    }
}
