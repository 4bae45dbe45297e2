//! Evaluates scalars, which have a number at every step.

use std::f64::consts::PI;
use std::ops::Deref;

use vigil_query::series::Steps;

use super::budget::Reservation;
use super::{Evaluator, Result, Row, Sink};
use crate::annotation::Notice;
use crate::ast::{Expr, ExprKind};
use crate::function::{Function, ScalarFunction};
use crate::value::seconds;
use crate::{Value, statistics};

/// The value of a scalar at each step.
pub(crate) struct Numbers<'a> {
    values: Vec<f64>,
    _reservation: Reservation<'a>,
}

impl Deref for Numbers<'_> {
    type Target = [f64];

    fn deref(&self) -> &[f64] {
        &self.values
    }
}

impl Evaluator<'_> {
    pub(crate) fn scalar(&self, expr: &Expr, steps: &Steps) -> Result<Numbers<'_>> {
        self.budget.check_cancelled()?;
        let result = match &*expr.kind {
            ExprKind::Number(number) => self.constant(*number, steps),
            ExprKind::Negation(inner) => self.scalar(inner, steps).map(|mut numbers| {
                numbers.values.iter_mut().for_each(|number| *number = -*number);
                numbers
            }),
            ExprKind::Binary(binary) => {
                self.combine_scalars(&binary.left, &binary.right, steps, &|a, b| binary.operator.on_floats(a, b))
            }
            ExprKind::Call(call) => match call.signature.function {
                Function::Scalar(function) => self.scalar_call(function, &call.arguments, steps),
                _ => unreachable!("the parser has checked that this function returns a scalar"),
            },
            _ => unreachable!("the parser has checked that this is a scalar"),
        };
        result.map_err(|error| self.located(error, expr))
    }

    /// Evaluates a scalar whose number must pass `check` at every step.
    pub(super) fn checked_scalar(
        &self,
        expr: &Expr,
        steps: &Steps,
        check: fn(f64) -> Result<()>,
    ) -> Result<Numbers<'_>> {
        let numbers = self.scalar(expr, steps)?;
        numbers.iter().copied().try_for_each(check).map_err(|error| self.located(error, expr))?;
        Ok(numbers)
    }

    /// Evaluates a scalar that should be from 0 to 1, and warns if it is not.
    pub(super) fn quantile_parameter(&self, expr: &Expr, steps: &Steps) -> Result<Numbers<'_>> {
        let numbers = self.scalar(expr, steps)?;
        if numbers.iter().any(|quantile| statistics::quantile_out_of_range(*quantile).is_some()) {
            self.annotate(Notice::QuantileOutOfRange, expr, None);
        }
        Ok(numbers)
    }

    /// Streams a scalar as one series without labels.
    pub(super) fn scalar_as_vector(&self, expr: &Expr, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let numbers = self.scalar(expr, steps)?;
        self.emit_unlabelled(steps, sink, |step| numbers[step])
    }

    /// Streams one series without labels, which has `compute(step)` at each step.
    pub(super) fn emit_unlabelled(&self, steps: &Steps, sink: Sink<'_>, compute: impl Fn(usize) -> f64) -> Result<()> {
        let _reservation = self.budget.reserve::<Option<Value>>(steps.count())?;
        let mut values: Vec<_> = (0..steps.count()).map(|step| Some(Value::Float(compute(step)))).collect();
        sink(Row { labels: &[], drops_name: false, values: &mut values })
    }

    pub(super) fn constant(&self, number: f64, steps: &Steps) -> Result<Numbers<'_>> {
        let reservation = self.budget.reserve::<f64>(steps.count())?;
        Ok(Numbers { values: vec![number; steps.count()], _reservation: reservation })
    }

    fn combine_scalars(
        &self,
        left: &Expr,
        right: &Expr,
        steps: &Steps,
        compute: &dyn Fn(f64, f64) -> f64,
    ) -> Result<Numbers<'_>> {
        let mut result = self.scalar(left, steps)?;
        for (own, other) in result.values.iter_mut().zip(self.scalar(right, steps)?.iter()) {
            *own = compute(*own, *other);
        }
        Ok(result)
    }

    fn scalar_call(&self, function: ScalarFunction, arguments: &[Expr], steps: &Steps) -> Result<Numbers<'_>> {
        match function {
            ScalarFunction::Pi => self.constant(PI, steps),
            ScalarFunction::Start => self.constant(seconds(self.times.start), steps),
            ScalarFunction::End => self.constant(seconds(self.times.end), steps),
            ScalarFunction::Step => self.constant(seconds(self.times.step), steps),
            ScalarFunction::Range => self.constant(seconds(self.times.end - self.times.start), steps),
            ScalarFunction::MinOf => self.combine_scalars(&arguments[0], &arguments[1], steps, &statistics::min),
            ScalarFunction::MaxOf => self.combine_scalars(&arguments[0], &arguments[1], steps, &statistics::max),
            ScalarFunction::Scalar => self.only_float(&arguments[0], steps),
            ScalarFunction::Time => {
                let reservation = self.budget.reserve::<f64>(steps.count())?;
                Ok(Numbers { values: steps.times().map(seconds).collect(), _reservation: reservation })
            }
        }
    }

    /// Returns the float of a vector at each step where it has exactly one, and NaN at the others.
    fn only_float(&self, expr: &Expr, steps: &Steps) -> Result<Numbers<'_>> {
        let mut numbers = self.constant(f64::NAN, steps)?;
        let mut is_taken = vec![false; steps.count()];
        self.stream(expr, steps, &mut |row| {
            for ((number, is_taken), value) in numbers.values.iter_mut().zip(&mut is_taken).zip(row.values) {
                if let Some(Value::Float(float)) = value {
                    *number = if *is_taken { f64::NAN } else { *float };
                    *is_taken = true;
                }
            }
            Ok(())
        })?;
        Ok(numbers)
    }
}
