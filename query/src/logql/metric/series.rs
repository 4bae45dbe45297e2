//! Series types: the public result form and the dense form used during evaluation.

use std::collections::BTreeMap;

use super::{MetricError, Steps};
use crate::limits::{LOGQL_SAMPLES_MAX, LOGQL_SERIES_MAX};
pub(super) use crate::logql::pipeline::LabelSet;

/// A series as returned to clients.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Series {
    pub labels: BTreeMap<String, String>,
    /// Pairs of time (nanoseconds since 1970) and value, in ascending order.
    pub samples: Vec<(i64, f64)>,
}

/// The result of a metric query.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Matrix {
    /// The series, sorted by labels or as ordered by `sort`.
    pub series: Vec<Series>,
    /// Whether the result is a scalar, represented as one series without labels.
    pub scalar: bool,
}

/// A series during evaluation, with an optional value for each step.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct DenseSeries {
    pub(super) labels: LabelSet,
    pub(super) values: Vec<Option<f64>>,
}

/// The value of a subexpression.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Part {
    /// A number for each step.
    Scalar(Vec<f64>),
    /// Series; no two have the same labels.
    Vector(Vec<DenseSeries>),
}

impl DenseSeries {
    pub(super) fn of(series: &Series, steps: &Steps) -> DenseSeries {
        let mut values = vec![None; steps.count()];
        for (time, value) in &series.samples {
            if let Some(n) = steps.index(*time) {
                values[n] = Some(*value);
            }
        }
        DenseSeries { labels: series.labels.clone(), values }
    }

    fn series(self, steps: &Steps) -> Series {
        let samples = self.values.into_iter().enumerate().filter_map(|(n, value)| Some((steps.time(n), value?)));
        Series { samples: samples.collect(), labels: self.labels }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.values.iter().all(Option::is_none)
    }
}

impl Part {
    /// Converts to the result that is returned to clients.
    pub(super) fn matrix(self, steps: &Steps) -> Matrix {
        match self {
            Part::Scalar(values) => {
                let line = DenseSeries { labels: LabelSet::new(), values: values.into_iter().map(Some).collect() };
                Matrix { series: vec![line.series(steps)], scalar: true }
            }
            Part::Vector(lines) => {
                let lines = lines.into_iter().filter(|line| !line.is_empty());
                Matrix { series: lines.map(|line| line.series(steps)).collect(), scalar: false }
            }
        }
    }
}

/// Fails if the number of series or samples exceeds its limit.
pub(super) fn within_limits(series: usize, steps: &Steps) -> Result<(), MetricError> {
    if series > LOGQL_SERIES_MAX {
        return Err(MetricError::Series);
    }
    if series.saturating_mul(steps.count()) > LOGQL_SAMPLES_MAX { Err(MetricError::Samples) } else { Ok(()) }
}

/// Formats labels as `{a="b"}` for messages.
pub(super) fn shown(labels: &LabelSet) -> String {
    let pairs: Vec<String> = labels.iter().map(|(name, value)| format!("{name}={value:?}")).collect();
    crate::error::shown(&format!("{{{}}}", pairs.join(", ")))
}
