//! Assigns events to the time windows of a metric query.
//!
//! The window of a step at `t` is the interval `(t - range, t]`.

use vigil_model::Timestamp;

use super::MetricError;
use crate::limits::{LOGQL_BUCKETS_MAX, LOGQL_WINDOWS_MAX, STEPS_MAX};
use crate::series::Steps;
use crate::{Bucket, GroupKey, Pipe, TIME_FIELD, TimeRange, Windows};

/// The strategy for forming windows. `first` is the end of the first window, in event time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cut {
    /// There is one step, and the time range of the query is its window.
    Whole,
    /// Disjoint buckets. Each window consists of consecutive buckets.
    Buckets { first: i64, range: i64, width: i64 },
    /// Each event is copied into every window that contains it.
    Windows { first: i64 },
}

impl Cut {
    /// Chooses the cheapest strategy. `adds_up` means that a window's value can be computed from those of its buckets.
    pub(super) fn new(steps: &Steps, range: i64, offset: i64, adds_up: bool) -> Result<Cut, MetricError> {
        let first = steps.start.saturating_sub(offset);
        if steps.count() == 1 {
            return Ok(Cut::Whole);
        }
        if range == steps.step {
            return Ok(Cut::Buckets { first, range, width: range });
        }
        let width = divisor(range, steps.step);
        let buckets = (steps.last() - steps.start).saturating_add(range) / width;
        let windows = (range as u64).div_ceil(steps.step as u64);
        if adds_up && buckets <= LOGQL_BUCKETS_MAX && windows <= STEPS_MAX as u64 {
            return Ok(Cut::Buckets { first, range, width });
        }
        if windows > LOGQL_WINDOWS_MAX { Err(MetricError::Windows { windows }) } else { Ok(Cut::Windows { first }) }
    }

    /// Buckets of one nanosecond, for a function that needs every event.
    pub(super) fn by_event(steps: &Steps, range: i64, offset: i64) -> Cut {
        Cut::Buckets { first: steps.start.saturating_sub(offset), range, width: 1 }
    }

    /// Returns the pipe to run before `stats`, and the key that distinguishes windows or buckets.
    pub(super) fn pipes(&self, steps: &Steps, range: i64) -> (Option<Pipe>, Option<GroupKey>) {
        match *self {
            Cut::Whole => (None, None),
            Cut::Buckets { first, width, .. } => {
                // A bucket starts one nanosecond after the previous one ends.
                let offset = first.saturating_add(1).rem_euclid(width);
                let bucket = Bucket::Time { width, offset };
                (None, Some(GroupKey { field: TIME_FIELD.to_owned(), bucket: Some(bucket) }))
            }
            Cut::Windows { first } => {
                let windows = Windows { first, step: steps.step, count: steps.count() as u64, range };
                // A key without a bucket would come back as text.
                let bucket = Some(Bucket::Time { width: 1, offset: 0 });
                (Some(Pipe::Windows(windows)), Some(GroupKey { field: TIME_FIELD.to_owned(), bucket }))
            }
        }
    }

    /// Returns the steps whose windows contain a result row, given its time column.
    pub(super) fn steps_of(&self, time: Option<Timestamp>, steps: &Steps) -> std::ops::Range<usize> {
        let count = steps.count() as i64;
        match (*self, time) {
            (Cut::Whole, _) => 0..1,
            (_, None) => 0..0,
            (Cut::Windows { first }, Some(time)) => {
                let since = time.0.saturating_sub(first);
                let known = since >= 0 && since % steps.step == 0 && since / steps.step < count;
                if known { (since / steps.step) as usize..(since / steps.step) as usize + 1 } else { 0..0 }
            }
            (Cut::Buckets { first, range, width }, Some(start)) => {
                // From the first window that ends at or after the bucket's end, to the last that starts before the
                // bucket.
                let end = start.0.saturating_add(width - 1);
                let from = ceiling(end.saturating_sub(first), steps.step).max(0);
                let last_end = end.saturating_sub(width).saturating_add(range);
                let to = last_end.saturating_sub(first).div_euclid(steps.step).saturating_add(1).min(count);
                if from < to { from as usize..to as usize } else { 0..0 }
            }
        }
    }
}

/// Returns the time range that covers all windows.
pub(super) fn times(steps: &Steps, range: i64, offset: i64) -> TimeRange {
    let from = steps.start.saturating_sub(offset).saturating_sub(range).saturating_add(1);
    let to = steps.last().saturating_sub(offset).saturating_add(1);
    TimeRange { from: Timestamp(from), to: Timestamp(to) }
}

fn ceiling(a: i64, b: i64) -> i64 {
    a.div_euclid(b) + i64::from(a.rem_euclid(b) > 0)
}

/// Returns the greatest common divisor of two positive numbers.
fn divisor(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { divisor(b, a % b) }
}
