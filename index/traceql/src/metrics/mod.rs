//! Computes series from matching spans.

mod cell;
mod compare;
mod formula;
mod recorder;

use vigil_model::Timestamp;
use vigil_query::TimeRange;
use vigil_query::limits::{SAMPLES_MAX, SERIES_MAX, STEPS_MAX};
use vigil_traces::TraceId;

pub use self::recorder::Recorder;
use crate::Value;

/// The label of a series that has no other. It holds the name of the function.
const NAME_LABEL: &str = "__name__";

/// The names and values that identify a series.
pub type Labels = Vec<(String, Value<'static>)>;

/// One series of a result.
#[derive(Clone, Debug, Default)]
pub struct Series {
    pub labels: Labels,
    /// One entry for each interval.
    pub values: Vec<Option<f64>>,
    pub exemplars: Vec<Exemplar>,
}

/// A span that stands for its interval.
#[derive(Clone, Copy, Debug)]
pub struct Exemplar {
    pub trace_id: TraceId,
    pub time: Timestamp,
    pub value: f64,
}

/// A result that would be too large.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetricsError {
    #[error("the range has more than {STEPS_MAX} steps; choose a longer step")]
    Steps,
    #[error("the result has more than {SERIES_MAX} series; group by attributes with fewer values")]
    Series,
    #[error("the result has more than {SAMPLES_MAX} samples; choose a longer step, or group by fewer attributes")]
    Samples,
}

fn check_size(series: usize, intervals: Intervals) -> Result<(), MetricsError> {
    if series > SERIES_MAX {
        return Err(MetricsError::Series);
    }
    if series * intervals.count > SAMPLES_MAX {
        return Err(MetricsError::Samples);
    }
    Ok(())
}

/// Adjacent intervals of equal length. Each includes its end, which is the time of its sample.
#[derive(Clone, Copy, Debug)]
pub struct Intervals {
    /// Wider than a timestamp, so that no range can overflow.
    start: i128,
    step: i128,
    count: usize,
}

impl Intervals {
    /// Returns intervals whose ends are multiples of the step and enclose the range.
    pub fn aligned(range: TimeRange, step_ns: i64) -> Result<Intervals, MetricsError> {
        let step = i128::from(step_ns.max(1));
        let first = i128::from(range.from.0).div_euclid(step);
        let last = (i128::from(range.to.0) + step - 1).div_euclid(step);
        let count = usize::try_from(last - first + 1).ok().filter(|count| *count <= STEPS_MAX);
        Ok(Intervals { start: (first - 1) * step, step, count: count.ok_or(MetricsError::Steps)? })
    }

    /// Returns the range as one interval.
    pub fn whole(range: TimeRange) -> Intervals {
        let from = i128::from(range.from.0);
        Intervals { start: from - 1, step: (i128::from(range.to.0) - from).max(1), count: 1 }
    }

    /// Returns the times that are in any interval.
    pub fn range(self) -> TimeRange {
        TimeRange { from: clamped(self.start + 1), to: clamped(self.start + self.step * self.count as i128 + 1) }
    }

    /// Returns the time of each sample.
    pub fn times(self) -> impl Iterator<Item = Timestamp> {
        (1..=self.count).map(move |number| clamped(self.start + self.step * number as i128))
    }

    fn index(self, time: Timestamp) -> Option<usize> {
        let index = (i128::from(time.0) - self.start - 1).div_euclid(self.step);
        usize::try_from(index).ok().filter(|index| *index < self.count)
    }
}

fn clamped(nanos: i128) -> Timestamp {
    Timestamp(nanos.clamp(i64::MIN.into(), i64::MAX.into()) as i64)
}
