//! The two forms of an instant vector: rows that stream by, and collected series.

use vigil_query::series::{DenseSeries, merge_equal};

use super::Result;
use super::budget::{Budget, Reservation, SAMPLE_BYTES};
use crate::{Histogram, Label, LabelSet, METRIC_NAME, Value, labels};

/// One series while it streams by.
pub(super) struct Row<'a> {
    pub(super) labels: &'a [Label<'a>],
    /// Whether the metric's name is to be removed from the result.
    pub(super) drops_name: bool,
    /// One entry for each step; all may be `None`. The receiver may change or take them.
    pub(super) values: &'a mut [Option<Value>],
}

/// The receiver of a stream.
pub(super) type Sink<'a> = &'a mut dyn FnMut(Row<'_>) -> Result<()>;

impl<'a> Row<'a> {
    pub(super) fn metric(&self) -> Option<&'a str> {
        labels::find(self.labels, METRIC_NAME)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.values.iter().all(Option::is_none)
    }

    /// Replaces each sample with `compute(step, sample)`.
    #[inline]
    pub(super) fn replace_samples(&mut self, mut compute: impl FnMut(usize, &Value) -> Option<Value>) {
        for (step, slot) in self.values.iter_mut().enumerate() {
            if let Some(value) = slot {
                *slot = compute(step, value);
            }
        }
    }

    /// Removes the histograms, and returns whether there were any.
    pub(super) fn remove_histograms(&mut self) -> bool {
        let mut had_histograms = false;
        for slot in self.values.iter_mut() {
            had_histograms |= slot.take_if(|value| value.histogram().is_some()).is_some();
        }
        had_histograms
    }
}

/// Collected series, which count against the limit on samples. Their labels carry the mark for a dropped name.
pub(super) struct Vector<'a> {
    pub(super) series: Vec<DenseSeries<Value>>,
    pub(super) reservation: Reservation<'a>,
}

impl<'a> Vector<'a> {
    pub(super) fn new(budget: &'a Budget<'a>) -> Vector<'a> {
        Vector { series: Vec::new(), reservation: budget.empty_reservation() }
    }

    /// Adds a series, unless it is empty.
    pub(super) fn push(&mut self, series: DenseSeries<Value>) -> Result<()> {
        if !series.is_empty() {
            self.reservation.grow(series_bytes(&series))?;
            self.series.push(series);
        }
        Ok(())
    }

    pub(super) fn push_row(&mut self, row: Row<'_>) -> Result<()> {
        if row.is_empty() {
            return Ok(());
        }
        let mut labels = labels::to_set(row.labels);
        if row.drops_name {
            labels::mark_name_dropped(&mut labels);
        }
        self.push(DenseSeries { labels, values: row.values.iter_mut().map(Option::take).collect() })
    }

    /// Merges series with equal labels. Fails if two of them have a sample at the same step.
    pub(super) fn merged(self) -> Result<Vector<'a>> {
        Ok(Vector { series: merge_equal(self.series)?, ..self })
    }

    /// Removes the names that are marked as dropped.
    pub(super) fn without_dropped_names(mut self) -> Result<Vector<'a>> {
        for series in self.series.iter_mut().filter(|series| labels::is_name_dropped(&series.labels)) {
            labels::drop_name(&mut series.labels);
        }
        self.merged()
    }

    /// Streams the series in their order.
    pub(super) fn emit(self, sink: Sink<'_>) -> Result<()> {
        self.series.into_iter().try_for_each(|mut series| emit(&series.labels, &mut series.values, sink))
    }
}

/// Streams one series whose labels may carry the mark for a dropped name.
pub(super) fn emit(labels: &LabelSet, values: &mut [Option<Value>], sink: Sink<'_>) -> Result<()> {
    sink(Row { labels: &labels::borrow(labels), drops_name: labels::is_name_dropped(labels), values })
}

pub(super) fn series_bytes(series: &DenseSeries<Value>) -> usize {
    label_bytes(&series.labels) + series.values.len() * SAMPLE_BYTES + histogram_bytes(series.values.iter().flatten())
}

pub(super) fn label_bytes(labels: &LabelSet) -> usize {
    labels.iter().map(|(name, value)| 2 * size_of::<String>() + name.len() + value.len()).sum()
}

pub(super) fn histogram_bytes<'a>(values: impl Iterator<Item = &'a Value>) -> usize {
    values.filter_map(Value::histogram).map(Histogram::bytes).sum()
}
