//! Evaluates an expression at its own steps, and hands the results on as if they were stored samples.

use std::sync::Arc;

use vigil_query::series::Steps;

use super::buffer::ColumnBuffer;
use super::range::RunSink;
use super::{Evaluator, Result, Row};
use crate::ast::Subquery;
use crate::{Histogram, ResetHint, Run, Value};

impl Evaluator<'_> {
    /// Evaluates a subquery at the multiples of its step from `start` to `end`, both inclusive.
    pub(super) fn subquery(&self, subquery: &Subquery, start: i64, end: i64, sink: RunSink<'_>) -> Result<()> {
        let step = subquery.step.as_ref().map_or(Ok(self.options.subquery_step), |step| step.as_length(&self.times))?;
        let steps = Steps { start: start + (-start).rem_euclid(step), end, step };
        if steps.start > end {
            return Ok(());
        }
        let _reservation = self.budget.reserve::<(i64, f64)>(steps.count())?;
        let mut floats = ColumnBuffer::new();
        let mut histograms = ColumnBuffer::new();
        let mut pass_on = |row: Row<'_>| {
            floats.clear();
            histograms.clear();
            for (slot, time) in row.values.iter_mut().zip(steps.times()) {
                match slot.take() {
                    Some(Value::Float(float)) => floats.push(time, float),
                    Some(Value::Histogram(histogram)) => histograms.push(time, without_reset_hint(histogram)),
                    None => {}
                }
            }
            sink(Run::new(row.labels, floats.column(), histograms.column()), row.drops_name)
        };
        if subquery.inner.has_union() {
            // The two sides of `or` can take turns in one series, and differ only by a name that is being dropped.
            self.vector(&subquery.inner, &steps)?.without_dropped_names()?.emit(&mut pass_on)
        } else {
            self.stream(&subquery.inner, &steps, &mut pass_on)
        }
    }
}

/// A hint about a reset refers to the previous stored sample, which the steps may skip or repeat.
fn without_reset_hint(mut histogram: Arc<Histogram>) -> Arc<Histogram> {
    if matches!(histogram.hint, ResetHint::Reset | ResetHint::NotReset) {
        Arc::make_mut(&mut histogram).hint = ResetHint::Unknown;
    }
    histogram
}
