//! Applies a binary operator to two samples.

use vigil_query::series::{BinaryOperator, Side};

use crate::annotation::{Notice, Notices};
use crate::ast::{Binary, Operator};
use crate::histogram::Keep;
use crate::{Histogram, Value};

impl Operator {
    /// Computes `a self b`, where a comparison gives 0 or 1. Operators that are not for floats give NaN.
    #[inline]
    pub(super) fn on_floats(self, a: f64, b: f64) -> f64 {
        match self {
            Operator::Common(operator) => operator.apply(a, b).unwrap_or(f64::NAN),
            Operator::Atan2 => a.atan2(b),
            Operator::TrimUpper | Operator::TrimLower => f64::NAN,
        }
    }
}

/// An arithmetic, trim or comparison operator with its modifier `bool`.
pub(super) struct SampleOperation {
    operator: Operator,
    /// Whether it is a comparison that drops samples.
    is_filter: bool,
    /// The side whose sample a filter keeps.
    filtered_side: Side,
    pub(super) notices: Notices,
}

impl SampleOperation {
    pub(super) fn new(binary: &Binary, filtered_side: Side) -> SampleOperation {
        let is_filter = binary.operator.is_comparison() && !binary.modifiers.returns_bool;
        SampleOperation { operator: binary.operator, is_filter, filtered_side, notices: Notices::default() }
    }

    /// Whether its results are samples of the same metric.
    pub(super) fn keeps_name(&self) -> bool {
        self.is_filter || self.operator.is_trim()
    }

    #[inline]
    pub(super) fn apply(&mut self, left: &Value, right: &Value) -> Option<Value> {
        let result = match (left, right) {
            (Value::Float(a), Value::Float(b)) if !self.operator.is_trim() => self.operator.on_floats(*a, *b).into(),
            (Value::Float(_), Value::Float(_)) => self.undefined()?,
            (Value::Histogram(a), Value::Histogram(b)) => self.on_histograms(a, b)?,
            (Value::Histogram(a), Value::Float(b)) => self.on_histogram_and_float(a, *b)?,
            (Value::Float(a), Value::Histogram(b)) => match self.operator {
                Operator::Common(BinaryOperator::Multiply) => b.times(*a).into(),
                _ => self.undefined()?,
            },
        };
        if !self.is_filter {
            return Some(result);
        }
        let filtered = if self.filtered_side == Side::Left { left } else { right };
        (result.float() == Some(1.0)).then(|| filtered.clone())
    }

    fn on_histograms(&mut self, a: &Histogram, b: &Histogram) -> Option<Value> {
        let result = match self.operator {
            Operator::Common(BinaryOperator::Equal) => return Some(f64::from(a.has_same_observations(b)).into()),
            Operator::Common(BinaryOperator::NotEqual) => return Some(f64::from(!a.has_same_observations(b)).into()),
            Operator::Common(BinaryOperator::Add) => a.plus(b, &mut self.notices)?,
            Operator::Common(BinaryOperator::Subtract) => a.minus(b, &mut self.notices)?,
            _ => return self.undefined(),
        };
        if a.hint.contradicts(b.hint) {
            self.notices.add(Notice::ContradictingResets);
        }
        Some(result.into())
    }

    fn on_histogram_and_float(&mut self, histogram: &Histogram, float: f64) -> Option<Value> {
        match self.operator {
            Operator::Common(BinaryOperator::Multiply) => Some(histogram.times(float).into()),
            Operator::Common(BinaryOperator::Divide) => Some(histogram.divided_by(float).into()),
            Operator::TrimUpper => Some(histogram.trimmed(Keep::UpTo(float)).into()),
            Operator::TrimLower => Some(histogram.trimmed(Keep::Above(float)).into()),
            _ => self.undefined(),
        }
    }

    fn undefined(&mut self) -> Option<Value> {
        self.notices.add(Notice::UndefinedOperation);
        None
    }
}
