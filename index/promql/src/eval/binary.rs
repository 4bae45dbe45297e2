//! Evaluates binary operators that have a vector on at least one side.

use vigil_query::series::{DenseSeries, Fill, Matching, Pairing, Side, Steps, pair, set_operation};

use super::budget::{Budget, Reservation};
use super::operator::SampleOperation;
use super::row::series_bytes;
use super::{Evaluator, Result, Row, Sink, Vector};
use crate::ast::{Binary, Expr, Operator};
use crate::labels::{self, DROPS_NAME, METRIC_NAME};
use crate::{EvalError, LabelSet, Value, ValueType};

impl Evaluator<'_> {
    pub(super) fn binary(&self, expr: &Expr, binary: &Binary, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        if binary.right.value_type == ValueType::Scalar {
            return self.with_scalar(expr, binary, Side::Left, steps, sink);
        }
        if binary.left.value_type == ValueType::Scalar {
            return self.with_scalar(expr, binary, Side::Right, steps, sink);
        }
        let left = self.vector(&binary.left, steps)?;
        let right = self.vector(&binary.right, steps)?;
        self.combine_vectors(expr, binary, left, right, steps)?.emit(sink)
    }

    fn with_scalar(
        &self,
        expr: &Expr,
        binary: &Binary,
        vector_side: Side,
        steps: &Steps,
        sink: Sink<'_>,
    ) -> Result<()> {
        let (vector, scalar) = match vector_side {
            Side::Left => (&binary.left, &binary.right),
            Side::Right => (&binary.right, &binary.left),
        };
        let numbers = self.scalar(scalar, steps)?;
        let mut operation = SampleOperation::new(binary, vector_side);
        self.stream(vector, steps, &mut |mut row| {
            self.budget.spend(row.values.len())?;
            row.replace_samples(|step, sample| match vector_side {
                Side::Left => operation.apply(sample, &Value::Float(numbers[step])),
                Side::Right => operation.apply(&Value::Float(numbers[step]), sample),
            });
            self.annotate_all(&mut operation.notices, expr, row.metric());
            sink(Row { drops_name: row.drops_name || !operation.keeps_name(), ..row })
        })
    }

    fn combine_vectors<'a>(
        &'a self,
        expr: &Expr,
        binary: &Binary,
        mut left: Vector<'a>,
        mut right: Vector<'a>,
        steps: &Steps,
    ) -> Result<Vector<'a>> {
        let matching = without_name(&binary.modifiers.matching);
        if let Operator::Common(operator) = binary.operator
            && operator.is_set()
        {
            left.reservation.absorb(right.reservation);
            return Ok(Vector {
                series: set_operation(left.series, right.series, operator, &matching, steps)?,
                ..left
            });
        }
        let Fill { left: left_fill, right: right_fill } = binary.modifiers.fill;
        if left_fill.is_none() && right_fill.is_none() {
            // At a step where one side is empty, series of the other side are not ambiguous.
            clear_steps_without(&left.series, &mut right.series, steps);
            clear_steps_without(&right.series, &mut left.series, steps);
        }
        let fill = Fill { left: left_fill.map(Value::Float), right: right_fill.map(Value::Float) };
        let mut pairing = SamplePairing {
            operation: SampleOperation::new(binary, Side::Left),
            matching: &binary.modifiers.matching,
            step_count: steps.count(),
            budget: &self.budget,
            reservation: self.budget.empty_reservation(),
        };
        let series = pair(left.series, right.series, &matching, &fill, &mut pairing, steps)?;
        self.annotate_all(&mut pairing.operation.notices, expr, None);
        Ok(Vector { series, reservation: pairing.reservation })
    }
}

/// Returns the matching in which the name of a metric counts only if `on` lists it.
fn without_name(matching: &Matching) -> Matching {
    let mut matching = matching.clone();
    if !matching.on {
        matching.labels.extend([METRIC_NAME, DROPS_NAME].map(str::to_owned));
    }
    matching
}

/// Removes the samples of `target` at the steps where `other_side` has none.
fn clear_steps_without(other_side: &[DenseSeries<Value>], target: &mut [DenseSeries<Value>], steps: &Steps) {
    for step in (0..steps.count()).filter(|step| other_side.iter().all(|series| series.values[*step].is_none())) {
        target.iter_mut().for_each(|series| series.values[step] = None);
    }
}

struct SamplePairing<'a, 'b> {
    operation: SampleOperation,
    /// As written in the query.
    matching: &'a Matching,
    step_count: usize,
    budget: &'b Budget<'b>,
    reservation: Reservation<'b>,
}

impl Pairing for SamplePairing<'_, '_> {
    type Value = Value;
    type Error = EvalError;

    fn begin_pair(&mut self) -> Result<()> {
        self.budget.spend(self.step_count)
    }

    fn compute(&mut self, left: &Value, right: &Value) -> Option<Value> {
        self.operation.apply(left, right)
    }

    fn labels(&self, many: &LabelSet, one: &LabelSet) -> LabelSet {
        if self.operation.keeps_name() && !labels::is_name_dropped(many) {
            return self.matching.result_labels(many, one);
        }
        let mut unnamed = many.clone();
        labels::drop_name(&mut unnamed);
        self.matching.result_labels(&unnamed, one)
    }

    fn admit(&mut self, series: &DenseSeries<Value>, _: usize) -> Result<()> {
        self.reservation.grow(series_bytes(series))
    }
}
