//! Applies binary operators to scalars and series.

use super::operand::check_size;
use super::{BinaryOperator, DenseSeries, Fill, LabelSet, Matching, Operand, Pairing, SeriesError, Steps};
use super::{pair, set_operation};

/// Computes a sample from those of the left and the right side; `None` drops it.
type Compute<'a> = &'a dyn Fn(f64, f64) -> Option<f64>;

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
        let all_labels = Matching::default();
        let matching = self.matching.as_ref().unwrap_or(&all_labels);
        let is_filter = operator.is_comparison() && !self.bool_modifier;
        let compute =
            |a: f64, b: f64| if is_filter { holds(operator, a, b).then_some(a) } else { operator.apply(a, b) };
        match (left, right) {
            (Operand::Vector(left), Operand::Vector(right)) if operator.is_set() => {
                let vector = set_operation(left, right, operator, matching, steps)?;
                check_size(vector.len(), steps)?;
                Ok(Operand::Vector(vector))
            }
            _ if operator.is_set() => Err(SeriesError::ScalarOperand { operator: operator.sign() }),
            (Operand::Vector(left), Operand::Vector(right)) => {
                let mut pairing = NumberPairing { matching, compute: &compute, steps };
                pair(left, right, matching, &Fill::default(), &mut pairing, steps).map(Operand::Vector)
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
                let values = left.iter().zip(&right).map(|(a, b)| operator.apply(*a, *b).unwrap_or(f64::NAN));
                Ok(Operand::Scalar(values.collect()))
            }
        }
    }
}

/// Pairs series of numbers, within the limits on series and samples.
struct NumberPairing<'a> {
    matching: &'a Matching,
    compute: Compute<'a>,
    steps: &'a Steps,
}

impl Pairing for NumberPairing<'_> {
    type Value = f64;
    type Error = SeriesError;

    fn compute(&mut self, left: &f64, right: &f64) -> Option<f64> {
        (self.compute)(*left, *right)
    }

    fn labels(&self, many: &LabelSet, one: &LabelSet) -> LabelSet {
        self.matching.result_labels(many, one)
    }

    fn admit(&mut self, _: &DenseSeries, series_count: usize) -> Result<(), SeriesError> {
        check_size(series_count, self.steps)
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
    comparison.apply(a, b) == Some(1.0)
}
