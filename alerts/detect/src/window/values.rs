//! Tracks values by their hashes and estimates the distinct count.

use std::collections::BTreeMap;

use super::tally::TimedEvent;
use crate::limits::WINDOW_VALUES_MAX;

/// A k-minimum-values sketch: keeps the [`WINDOW_VALUES_MAX`] lowest 64-bit hashes, each with its count and first
/// event. Its content depends only on the set of events, and the data of a kept value is exact.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ValueSketch {
    pub(super) values: BTreeMap<u64, (u64, TimedEvent)>,
}

impl ValueSketch {
    pub(super) fn add(&mut self, hash: u64, times: u64, at: TimedEvent) {
        if self.is_full() && self.values.last_key_value().is_some_and(|(last, _)| hash > *last) {
            return;
        }
        let value = self.values.entry(hash).or_insert((0, at));
        *value = (value.0.saturating_add(times), value.1.min(at));
        if self.values.len() > WINDOW_VALUES_MAX {
            self.values.pop_last();
        }
    }

    pub(super) fn merge(&mut self, other: &ValueSketch) {
        other.values.iter().for_each(|(hash, (times, at))| self.add(*hash, *times, *at));
    }

    fn is_full(&self) -> bool {
        self.values.len() >= WINDOW_VALUES_MAX
    }

    /// Returns the distinct count. Exact below [`WINDOW_VALUES_MAX`]; above, estimated from the density of the kept
    /// hashes, with a mean error of 6 %.
    pub(super) fn different(&self) -> f64 {
        match self.values.last_key_value() {
            Some((last, _)) if self.is_full() => estimate_distinct(*last),
            _ => self.values.len() as f64,
        }
    }

    /// Returns how often a value occurred, or `None` if that is unknown because lower hashes displaced it.
    pub(super) fn times(&self, hash: u64) -> Option<u64> {
        match self.values.get(&hash) {
            Some((times, _)) => Some(*times),
            None if self.is_full() && self.values.last_key_value().is_some_and(|(last, _)| hash > *last) => None,
            None => Some(0),
        }
    }
}

/// Estimates the number of distinct values from the greatest of the [`WINDOW_VALUES_MAX`] lowest hashes.
pub(super) fn estimate_distinct(greatest_kept: u64) -> f64 {
    let share = (greatest_kept as f64 + 1.0) / (u64::MAX as f64 + 1.0);
    ((WINDOW_VALUES_MAX - 1) as f64 / share).max(WINDOW_VALUES_MAX as f64)
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, EventId, Hash, LogId, Timestamp};

    use super::*;

    fn seen(values: impl Iterator<Item = u64>) -> ValueSketch {
        let at = TimedEvent {
            time: Timestamp(0),
            event: EventId { log: LogId::default(), seq: 0, class: Class::Logs, offset: 0 },
        };
        let mut seen = ValueSketch::default();
        for value in values {
            let hash = Hash::of("test", &value.to_le_bytes());
            seen.add(u64::from_le_bytes(std::array::from_fn(|at| hash.0[at])), 1, at);
        }
        seen
    }

    #[test]
    fn few_values_are_counted_and_many_estimated() {
        assert_eq!(seen((0..200).chain(0..200)).different(), 200.0);
        for count in [256, 1_000, 20_000] {
            let off = seen(0..count).different() / count as f64;
            assert!((0.8..1.25).contains(&off), "{count}: {off}");
        }
    }

    #[test]
    fn merged_halves_equal_the_whole() {
        let mut half = seen(0..700);
        half.merge(&seen(500..1_000));
        let both = seen((0..1_000).chain(500..700));
        assert_eq!(half, both);
    }
}
