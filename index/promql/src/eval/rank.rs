//! Aggregations that keep some of their input series: `topk`, `bottomk`, `limitk` and `limit_ratio`.

use vigil_query::series::{self, Direction, Steps};

use super::{Evaluator, Result, Sink, Vector, groups};
use crate::annotation::Notice;
use crate::ast::Aggregation;
use crate::{EvalErrorKind, Label, Value};

impl Evaluator<'_> {
    /// Keeps the first floats of each group. An instant query returns them group by group, in this order.
    pub(super) fn top(
        &self,
        aggregation: &Aggregation,
        direction: Direction,
        steps: &Steps,
        sink: Sink<'_>,
    ) -> Result<()> {
        let counts = self.checked_scalar(aggregation.required_parameter(), steps, check_count)?;
        let mut vector = Vector::new(&self.budget);
        self.stream(&aggregation.inner, steps, &mut |mut row| {
            if row.remove_histograms() {
                self.annotate(Notice::HistogramsIgnored, &aggregation.inner, row.metric());
            }
            vector.push_row(row)
        })?;
        let grouping = groups::effective(aggregation.grouping.as_ref());
        // Ties go to the earlier series, which must not depend on the order of the storage.
        vector.series.sort_by(|a, b| a.labels.cmp(&b.labels));
        let count = |step: usize| counts[step] as u64;
        let selected = series::select(vector.series, count, Value::rank, direction, Some(&grouping), steps);
        let mut sorted = series::sort(selected, Value::rank, direction);
        sorted.sort_by_cached_key(|series| grouping.group_of(&series.labels));
        Vector { series: sorted, ..vector }.emit(sink)
    }

    /// Keeps the samples of the first series of each group, in the order of labels.
    pub(super) fn limit_count(&self, aggregation: &Aggregation, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let counts = self.checked_scalar(aggregation.required_parameter(), steps, check_count)?;
        let mut vector = self.vector(&aggregation.inner, steps)?;
        vector.series.sort_by(|a, b| a.labels.cmp(&b.labels));
        let grouping = groups::effective(aggregation.grouping.as_ref());
        let count = |step: usize| counts[step] as u64;
        let selected = series::select(vector.series, count, |_| 0.0, Direction::Ascending, Some(&grouping), steps);
        Vector { series: selected, ..vector }.emit(sink)
    }

    /// Keeps a share of the series. The ratios `r` and `r - 1` select complementary ones.
    pub(super) fn limit_ratio(&self, aggregation: &Aggregation, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let ratios = self.checked_scalar(aggregation.required_parameter(), steps, check_ratio)?;
        if ratios.iter().any(|ratio| ratio.abs() > 1.0) {
            self.annotate(Notice::RatioOutOfRange, aggregation.required_parameter(), None);
        }
        self.stream(&aggregation.inner, steps, &mut |row| {
            let place = place_of(row.labels);
            for (slot, ratio) in row.values.iter_mut().zip(ratios.iter().copied()) {
                let is_selected = if ratio >= 0.0 { place < ratio } else { place >= 1.0 + ratio };
                if !is_selected {
                    *slot = None;
                }
            }
            sink(row)
        })
    }
}

/// Maps labels evenly to a number from 0 up to, but not including, 1. It is the same on every node.
fn place_of(labels: &[Label<'_>]) -> f64 {
    let mut hasher = blake3::Hasher::new();
    for text in labels.iter().flat_map(|(name, value)| [name, value]) {
        hasher.update(text.as_bytes()).update(&[0xff]);
    }
    let [a, b, c, d, ..] = *hasher.finalize().as_bytes();
    f64::from(u32::from_le_bytes([a, b, c, d])) / (f64::from(u32::MAX) + 1.0)
}

fn check_count(value: f64) -> Result<()> {
    if value < i64::MAX as f64 {
        return Ok(());
    }
    Err(EvalErrorKind::InvalidParameter { parameter: "the count", expected: "a number below 2^63", value }.into())
}

fn check_ratio(value: f64) -> Result<()> {
    if value.is_nan() {
        return Err(EvalErrorKind::InvalidParameter { parameter: "the ratio", expected: "a number", value }.into());
    }
    Ok(())
}
