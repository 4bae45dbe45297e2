//! The arithmetic that rates need, for floats and histograms alike.

use std::sync::Arc;

use super::{Sample, SampleValue};
use crate::annotation::{Notice, Notices};
use crate::{Histogram, ResetHint, Value};

/// A float or a histogram. Combining two fails if they are histograms that do not fit together.
pub(super) trait Amount: Clone {
    fn plus(&self, other: &Self, notices: &mut Notices) -> Option<Self>;
    fn minus(&self, other: &Self, notices: &mut Notices) -> Option<Self>;
    fn times(&self, factor: f64) -> Self;
    /// Whether this counter was reset since the `previous` sample.
    fn was_reset(&self, previous: &Self) -> bool;
    /// Returns the float, or the number of observations.
    fn size(&self) -> f64;
    /// Returns this amount, multiplied by `factor`, as the value of a gauge.
    fn scaled_gauge(&self, factor: f64) -> Value;
}

impl Amount for f64 {
    fn plus(&self, other: &f64, _: &mut Notices) -> Option<f64> {
        Some(self + other)
    }

    fn minus(&self, other: &f64, _: &mut Notices) -> Option<f64> {
        Some(self - other)
    }

    fn times(&self, factor: f64) -> f64 {
        self * factor
    }

    fn was_reset(&self, previous: &f64) -> bool {
        self < previous
    }

    fn size(&self) -> f64 {
        *self
    }

    fn scaled_gauge(&self, factor: f64) -> Value {
        Value::Float(self * factor)
    }
}

impl Amount for Arc<Histogram> {
    fn plus(&self, other: &Self, notices: &mut Notices) -> Option<Self> {
        Histogram::plus(self, other, notices).map(Arc::new)
    }

    fn minus(&self, other: &Self, notices: &mut Notices) -> Option<Self> {
        Histogram::minus(self, other, notices).map(Arc::new)
    }

    fn times(&self, factor: f64) -> Self {
        Arc::new(Histogram::times(self, factor))
    }

    fn was_reset(&self, previous: &Self) -> bool {
        Histogram::was_reset(self, previous)
    }

    fn size(&self) -> f64 {
        self.count
    }

    fn scaled_gauge(&self, factor: f64) -> Value {
        Histogram { hint: ResetHint::Gauge, ..Histogram::times(self, factor) }.into()
    }
}

/// Returns the value at `time` on the straight line between two samples.
pub(crate) fn interpolate(before: Sample<'_>, after: Sample<'_>, time: i64, notices: &mut Notices) -> Option<Value> {
    let share = (time - before.time) as f64 / (after.time - before.time) as f64;
    match (before.value, after.value) {
        (SampleValue::Float(before), SampleValue::Float(after)) => {
            Some(Value::Float(before + (after - before) * share))
        }
        (SampleValue::Histogram(before), SampleValue::Histogram(after)) => {
            let is_counter = !before.is_gauge() && !after.is_gauge();
            let is_same_kind = before.layout.is_custom() == after.layout.is_custom();
            if is_counter && is_same_kind && after.was_reset(before) {
                return Some(Value::Histogram(after.times(share)));
            }
            before.times(1.0 - share).plus(&after.times(share), notices).map(Value::Histogram)
        }
        _ => {
            notices.add(Notice::FloatsAndHistograms);
            None
        }
    }
}
