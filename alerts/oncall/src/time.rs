//! Arithmetic on instants and their ranges.

use std::ops::Range;

use vigil_model::Timestamp;
use vigil_model::zone::DAY;

/// Returns what two ranges have in common, which may be empty.
pub(crate) fn overlap<T: Ord + Copy>(one: &Range<T>, other: &Range<T>) -> Range<T> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// Adds days of 24 hours.
pub fn plus_days(instant: Timestamp, days: i64) -> Timestamp {
    instant.plus_millis(days * DAY * 1_000)
}
