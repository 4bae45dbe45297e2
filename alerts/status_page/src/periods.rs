//! Sets of time.

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

/// The time from `from` up to, but without, `to`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Period {
    pub from: Timestamp,
    pub to: Timestamp,
}

impl Period {
    pub fn contains(self, time: Timestamp) -> bool {
        self.from <= time && time < self.to
    }

    /// Returns the nanoseconds that lie in both.
    pub(crate) fn overlap(self, other: Period) -> i64 {
        self.to.min(other.to).0.saturating_sub(self.from.max(other.from).0).max(0)
    }
}

/// Ascending periods without overlaps.
#[derive(Debug)]
pub(crate) struct Periods(Vec<Period>);

impl Periods {
    pub(crate) fn union(periods: impl Iterator<Item = Period>) -> Periods {
        let mut sorted: Vec<Period> = periods.filter(|period| period.from < period.to).collect();
        sorted.sort_unstable();
        let mut merged: Vec<Period> = Vec::new();
        for period in sorted {
            match merged.last_mut() {
                Some(last) if period.from <= last.to => last.to = last.to.max(period.to),
                _ => merged.push(period),
            }
        }
        Periods(merged)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = Period> {
        self.0.iter().copied()
    }

    /// Returns the nanoseconds that lie within a period.
    pub(crate) fn within(&self, period: Period) -> i64 {
        self.touching(period).map(|own| own.overlap(period)).sum()
    }

    /// Returns the nanoseconds that lie within a period, but not in `excluded`.
    pub(crate) fn within_except(&self, period: Period, excluded: &Periods) -> i64 {
        let parts =
            self.touching(period).map(|own| Period { from: own.from.max(period.from), to: own.to.min(period.to) });
        parts.map(|part| part.overlap(period) - excluded.within(part)).sum()
    }

    fn touching(&self, period: Period) -> impl Iterator<Item = &Period> {
        let first = self.0.partition_point(|own| own.to <= period.from);
        self.0[first..].iter().take_while(move |own| own.from < period.to)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    fn period() -> impl Strategy<Value = Period> {
        (0..60_i64, 0..60_i64).prop_map(|(from, to)| Period { from: Timestamp(from), to: Timestamp(to) })
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn lengths_agree_with_counting_each_instant(
            included in prop::collection::vec(period(), 0..6),
            excluded in prop::collection::vec(period(), 0..6),
            day in period(),
        ) {
            let covers = |periods: &[Period], time| periods.iter().any(|period| period.contains(time));
            let instants = (day.from.0..day.to.0).map(Timestamp);
            let counted = instants.filter(|time| covers(&included, *time) && !covers(&excluded, *time)).count();
            let excluded = Periods::union(excluded.into_iter());
            prop_assert_eq!(Periods::union(included.into_iter()).within_except(day, &excluded), counted as i64);
        }
    }
}
