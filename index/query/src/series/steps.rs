//! The evaluation times of a metric query.

use super::SeriesError;
use crate::limits::STEPS_MAX;

/// Times from `start` to `end` inclusive, `step` apart, since 1970: nanoseconds in LogQL, milliseconds in PromQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Steps {
    /// The first time.
    pub start: i64,
    /// Inclusive upper bound.
    pub end: i64,
    /// Interval between times. Greater than 0.
    pub step: i64,
}

/// Times are clamped to this magnitude, which leaves headroom for ranges and offsets.
const FAR: i64 = i64::MAX / 2;

impl Steps {
    /// Creates the steps of a range query, at most [`STEPS_MAX`]. Extreme times are clamped.
    pub fn range(start: i64, end: i64, step: i64) -> Result<Steps, SeriesError> {
        let start = start.clamp(-FAR, FAR);
        let end = end.clamp(-FAR, FAR);
        if end < start || step <= 0 {
            return Err(SeriesError::InvalidTimes);
        }
        let steps = Steps { start, end, step };
        let count = (end - start) as u64 / step as u64 + 1;
        if count > STEPS_MAX as u64 { Err(SeriesError::TooManySteps { steps: count }) } else { Ok(steps) }
    }

    /// Aligns the steps outwards to multiples of the interval, as Loki does, so that a chart keeps its bars on refresh
    /// and shows the newest interval.
    #[must_use]
    pub fn aligned(self) -> Steps {
        let step = self.step.min(FAR / 2);
        let edge = FAR / step * step;
        let start = self.start - self.start.rem_euclid(step);
        let end = self.end + (-self.end).rem_euclid(step);
        Steps { start: start.clamp(-edge, edge), end: end.clamp(-edge, edge), step }
    }

    /// Creates the single step of an instant query.
    pub fn instant(time: i64) -> Steps {
        let time = time.clamp(-FAR, FAR);
        Steps { start: time, end: time, step: 1 }
    }

    /// Returns the number of steps, at least 1.
    pub fn count(&self) -> usize {
        ((self.end - self.start) / self.step) as usize + 1
    }

    /// Returns the time of step `n`.
    pub fn time(&self, n: usize) -> i64 {
        assert!(n < self.count(), "a step lies before the end");
        self.start + n as i64 * self.step
    }

    /// Returns the times of all steps.
    pub fn times(&self) -> impl Iterator<Item = i64> + use<> {
        let Steps { start, step, .. } = *self;
        (0..self.count() as i64).map(move |n| start + n * step)
    }

    /// Returns the time of the last step.
    pub fn last(&self) -> i64 {
        self.time(self.count() - 1)
    }

    /// Returns the index of the step at exactly this time, if any.
    pub fn index(&self, time: i64) -> Option<usize> {
        let since = time.checked_sub(self.start)?;
        (since >= 0 && time <= self.end && since % self.step == 0).then(|| (since / self.step) as usize)
    }
}
