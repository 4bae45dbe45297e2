//! Applies binary operators to scalars and series.

use super::matching::{self, Compute};
use super::{BinaryOperator, DenseSeries, Matching, Operand, SeriesError, Steps};

/// A binary operator with its modifiers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    pub operator: BinaryOperator,
    /// Whether a comparison returns 0 or 1 instead of dropping samples.
    pub bool_modifier: bool,
    /// How series are paired; by all their labels if `None`.
    pub matching: Option<Matching>,
}

impl Operation {
    /// Computes `left operator right`.
    pub fn apply(&self, left: Operand, right: Operand, steps: &Steps) -> Result<Operand, SeriesError> {
        let operator = self.operator;
        let matching = self.matching.as_ref();
        let is_filter = operator.is_comparison() && !self.bool_modifier;
        let compute =
            |a: f64, b: f64| if is_filter { holds(operator, a, b).then_some(a) } else { value(operator, a, b) };
        match (left, right) {
            (Operand::Vector(left), Operand::Vector(right)) if operator.is_set() => {
                matching::set_operation(left, right, operator, matching, steps).map(Operand::Vector)
            }
            _ if operator.is_set() => Err(SeriesError::ScalarOperand { operator: operator.sign() }),
            (Operand::Vector(left), Operand::Vector(right)) => {
                matching::pair(left, right, matching, &compute, steps).map(Operand::Vector)
            }
            (Operand::Vector(vector), Operand::Scalar(numbers)) => Ok(with_scalar(vector, &numbers, &compute)),
            (Operand::Scalar(numbers), Operand::Vector(vector)) => {
                // A filter keeps the sample, which is the right operand here.
                let flipped = |sample: f64, number: f64| {
                    let result = compute(number, sample)?;
                    Some(if is_filter { sample } else { result })
                };
                Ok(with_scalar(vector, &numbers, &flipped))
            }
            (Operand::Scalar(left), Operand::Scalar(right)) => {
                // A scalar has no sample to drop, so a comparison always gives 0 or 1.
                let values = left.iter().zip(&right).map(|(a, b)| value(operator, *a, *b).unwrap_or(f64::NAN));
                Ok(Operand::Scalar(values.collect()))
            }
        }
    }
}

/// Replaces each sample with `compute(sample, number of its step)`.
fn with_scalar(mut vector: Vec<DenseSeries>, numbers: &[f64], compute: Compute<'_>) -> Operand {
    for series in &mut vector {
        for (value, number) in series.values.iter_mut().zip(numbers) {
            *value = value.and_then(|value| compute(value, *number));
        }
    }
    vector.retain(|series| !series.is_empty());
    Operand::Vector(vector)
}

fn holds(comparison: BinaryOperator, a: f64, b: f64) -> bool {
    value(comparison, a, b) == Some(1.0)
}

/// Computes `a operator b`, where a comparison gives 0 or 1. A set operator has no value for numbers.
fn value(operator: BinaryOperator, a: f64, b: f64) -> Option<f64> {
    Some(match operator {
        BinaryOperator::Add => a + b,
        BinaryOperator::Subtract => a - b,
        BinaryOperator::Multiply => a * b,
        BinaryOperator::Divide => a / b,
        BinaryOperator::Remainder => a % b,
        BinaryOperator::Power => a.powf(b),
        BinaryOperator::Equal => f64::from(a == b),
        BinaryOperator::NotEqual => f64::from(a != b),
        BinaryOperator::Greater => f64::from(a > b),
        BinaryOperator::GreaterOrEqual => f64::from(a >= b),
        BinaryOperator::Less => f64::from(a < b),
        BinaryOperator::LessOrEqual => f64::from(a <= b),
        BinaryOperator::Or | BinaryOperator::And | BinaryOperator::Unless => return None,
    })
}
