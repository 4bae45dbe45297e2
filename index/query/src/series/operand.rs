//! Series as clients receive them, and in the dense form that operations work on.

use super::{LabelSet, SeriesError, Steps};
use crate::limits::{SAMPLES_MAX, SERIES_MAX};

/// A series as returned to clients.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Series<V = f64> {
    pub labels: LabelSet,
    /// Pairs of time (in the unit of [`Steps`]) and value, in ascending order.
    pub samples: Vec<(i64, V)>,
}

/// The result of a metric query.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Matrix {
    /// The series, sorted by labels or as ordered by `sort`.
    pub series: Vec<Series>,
    /// Whether the result is a scalar, represented as one series without labels.
    pub scalar: bool,
}

/// A series during evaluation.
#[derive(Clone, Debug, PartialEq)]
pub struct DenseSeries<V = f64> {
    pub labels: LabelSet,
    /// One entry for each step; `None` where the series has no sample.
    pub values: Vec<Option<V>>,
}

/// The value of a subexpression.
#[derive(Clone, Debug, PartialEq)]
pub enum Operand {
    /// A number for each step.
    Scalar(Vec<f64>),
    /// Series; no two have the same labels.
    Vector(Vec<DenseSeries>),
}

impl DenseSeries {
    /// Keeps the samples that lie exactly on a step.
    fn from_samples(series: &Series, steps: &Steps) -> DenseSeries {
        let mut values = vec![None; steps.count()];
        for (time, value) in &series.samples {
            if let Some(step) = steps.index(*time) {
                values[step] = Some(*value);
            }
        }
        DenseSeries { labels: series.labels.clone(), values }
    }
}

impl<V> DenseSeries<V> {
    /// Gives each value the time of its step.
    pub fn into_samples(self, steps: &Steps) -> Series<V> {
        let samples = self.values.into_iter().enumerate().filter_map(|(step, value)| Some((steps.time(step), value?)));
        Series { samples: samples.collect(), labels: self.labels }
    }

    /// Whether it has no sample at any step.
    pub fn is_empty(&self) -> bool {
        self.values.iter().all(Option::is_none)
    }
}

impl Operand {
    /// Returns a scalar with the same value at every step.
    pub fn number(value: f64, steps: &Steps) -> Operand {
        Operand::Scalar(vec![value; steps.count()])
    }

    /// Returns one series without labels that has the same value at every step.
    pub fn constant_series(value: f64, steps: &Steps) -> Operand {
        Operand::Vector(vec![DenseSeries { labels: LabelSet::new(), values: vec![Some(value); steps.count()] }])
    }

    /// Returns these series as a vector. Fails if they exceed the limits.
    pub fn from_series(series: &[Series], steps: &Steps) -> Result<Operand, SeriesError> {
        check_size(series.len(), steps)?;
        Ok(Operand::Vector(series.iter().map(|series| DenseSeries::from_samples(series, steps)).collect()))
    }

    /// Returns the series, as the argument of `function`. Fails for a scalar.
    pub fn into_vector(self, function: &'static str) -> Result<Vec<DenseSeries>, SeriesError> {
        match self {
            Operand::Vector(vector) => Ok(vector),
            Operand::Scalar(_) => Err(SeriesError::ScalarArgument { function }),
        }
    }

    /// Converts to the result that is returned to clients, without the series that have no sample.
    pub fn into_matrix(self, steps: &Steps) -> Matrix {
        match self {
            Operand::Scalar(values) => {
                let series = DenseSeries { labels: LabelSet::new(), values: values.into_iter().map(Some).collect() };
                Matrix { series: vec![series.into_samples(steps)], scalar: true }
            }
            Operand::Vector(vector) => {
                let with_samples = vector.into_iter().filter(|series| !series.is_empty());
                Matrix { series: with_samples.map(|series| series.into_samples(steps)).collect(), scalar: false }
            }
        }
    }
}

/// Fails if this many series, or their samples, exceed the limit.
pub(super) fn check_size(series_count: usize, steps: &Steps) -> Result<(), SeriesError> {
    if series_count > SERIES_MAX {
        return Err(SeriesError::TooManySeries);
    }
    if series_count.saturating_mul(steps.count()) > SAMPLES_MAX {
        return Err(SeriesError::TooManySamples);
    }
    Ok(())
}
