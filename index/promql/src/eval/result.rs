//! Builds the series that a query returns.

use vigil_query::series::{SeriesError, Steps};

use super::budget::{Reservation, SAMPLE_BYTES};
use super::row::{Row, histogram_bytes, label_bytes};
use super::{Evaluator, Result};
use crate::ast::Expr;
use crate::{EvalError, EvalErrorKind, Series, Value, ValueType, labels};

/// The result of some steps of a range query. Steps without a sample take no memory.
struct MatrixPart<'a> {
    series: Vec<Series<Value>>,
    reservation: Reservation<'a>,
}

impl MatrixPart<'_> {
    fn push(&mut self, row: Row<'_>, steps: &Steps) -> Result<()> {
        let sample_count = row.values.iter().flatten().count();
        if sample_count == 0 {
            return Ok(());
        }
        let mut labels = labels::to_set(row.labels);
        if row.drops_name {
            labels::drop_name(&mut labels);
        }
        let sample_bytes = sample_count * SAMPLE_BYTES + histogram_bytes(row.values.iter().flatten());
        self.reservation.grow(label_bytes(&labels) + sample_bytes)?;
        let mut samples = Vec::with_capacity(sample_count);
        samples.extend(steps.times().zip(row.values).filter_map(|(time, slot)| Some((time, slot.take()?))));
        self.series.push(Series { labels, samples });
        Ok(())
    }
}

impl Evaluator<'_> {
    /// Evaluates an instant vector at the only step, and keeps the order of its series.
    pub(crate) fn final_vector(&self, root: &Expr, steps: &Steps) -> Result<Vec<Series<Value>>> {
        let vector = self.vector(root, steps)?.without_dropped_names()?;
        Ok(vector.series.into_iter().map(|series| series.into_samples(steps)).collect())
    }

    /// Evaluates a scalar or an instant vector at each step. The series are sorted by labels.
    ///
    /// A series that an operation holds has room for every step, however briefly it exists. Steps are independent of
    /// each other, so those that need too much memory together are evaluated in halves, each with only its own series.
    pub(crate) fn final_matrix(&self, root: &Expr, steps: Steps) -> Result<Vec<Series<Value>>> {
        let mut all = Vec::new();
        let mut reservation = self.budget.empty_reservation();
        let mut pending = vec![steps];
        while let Some(part) = pending.pop() {
            match self.matrix_part(root, &part) {
                Ok(mut done) => {
                    all.append(&mut done.series);
                    reservation.absorb(done.reservation);
                }
                Err(EvalError { kind: EvalErrorKind::TooManySamples { .. }, .. }) if part.count() > 1 => {
                    let middle = part.time(part.count() / 2);
                    pending.push(Steps { start: middle, ..part });
                    pending.push(Steps { end: middle - part.step, ..part });
                }
                Err(error) => return Err(error),
            }
        }
        merged(all)
    }

    fn matrix_part(&self, root: &Expr, steps: &Steps) -> Result<MatrixPart<'_>> {
        let mut part = MatrixPart { series: Vec::new(), reservation: self.budget.empty_reservation() };
        if root.value_type == ValueType::Scalar {
            self.scalar_as_vector(root, steps, &mut |row| part.push(row, steps))?;
        } else {
            self.stream(root, steps, &mut |row| part.push(row, steps))?;
        }
        Ok(part)
    }

    /// Returns the samples of a range vector at the only step.
    pub(crate) fn final_samples(&self, root: &Expr, steps: &Steps) -> Result<Vec<Series<Value>>> {
        let range = self.range_vector(root)?;
        let mut reservation = self.budget.empty_reservation();
        let mut all: Vec<Series<Value>> = Vec::new();
        self.stream_runs(&range, steps, &mut |run, drops_name| {
            let Some(window) = range.windows(&run).ending_at(range.timing.reference(steps.start)) else {
                return Ok(());
            };
            let mut labels = labels::to_set(run.labels);
            if drops_name {
                labels::drop_name(&mut labels);
            }
            reservation.grow(label_bytes(&labels) + window.len() * size_of::<(i64, Value)>())?;
            let samples: Vec<_> = window.samples().map(|sample| (sample.time, sample.value.to_value())).collect();
            reservation.grow(histogram_bytes(samples.iter().map(|(_, value)| value)))?;
            all.push(Series { labels, samples });
            Ok(())
        })?;
        merged(all)
    }
}

/// Merges the series that have equal labels. Fails if two have a sample at the same time.
fn merged(mut all: Vec<Series<Value>>) -> Result<Vec<Series<Value>>> {
    all.sort_by(|a, b| a.labels.cmp(&b.labels));
    all.dedup_by(|later, first| {
        let is_equal = later.labels == first.labels;
        if is_equal {
            first.samples.append(&mut later.samples);
            first.samples.sort_by_key(|(time, _)| *time);
        }
        is_equal
    });
    let has_collision = |series: &&Series<Value>| series.samples.windows(2).any(|pair| pair[0].0 == pair[1].0);
    match all.iter().find(has_collision) {
        Some(series) => Err(SeriesError::duplicate(&series.labels).into()),
        None => Ok(all),
    }
}
