//! Turns the rows of a leaf into series.

use super::MetricError;
use super::leaf::{Leaf, Merge};
use crate::logql::pipeline::{FAILED, SERIES, VALUE, decode};
use crate::series::{LabelSet, RangeFold, Series};
use crate::stream::{STREAM_FIELDS, Stream};
use crate::{Fields, Number, Query};

/// Collects rows into series. Rows may come in any order, except that a counter's must be in time order, as the engine
/// returns them.
#[derive(Debug)]
pub struct Gather<'a> {
    leaf: &'a Leaf,
    series: RangeFold,
    /// Whether rows of pushed events were skipped because they lack labels.
    skipped_pushed: bool,
}

impl<'a> Gather<'a> {
    pub(super) fn new(leaf: &'a Leaf) -> Gather<'a> {
        Gather { leaf, series: RangeFold::new(leaf.merge.fold(), leaf.steps), skipped_pushed: false }
    }

    /// Adds one row. Its time is taken from its `_time` column, if any.
    pub fn add(&mut self, row: &impl Fields) -> Result<(), MetricError> {
        let steps = self.leaf.cut.steps_of(row.event_time(), &self.leaf.steps);
        if steps.is_empty() {
            return Ok(());
        }
        let Some(mut value) = row.value(VALUE).as_ref().and_then(Number::of).map(Number::to_f64) else { return Ok(()) };
        let text = |column: &str| row.value(column).and_then(|value| value.as_str());
        let labels: LabelSet = match text(SERIES) {
            // The pipeline ran, and has already converted the value.
            Some(series) => decode(series),
            None if self.leaf.pushed.is_some() && Stream::of(text(STREAM_FIELDS)).is_pushed() => {
                self.skipped_pushed = true;
                return Ok(());
            }
            None => {
                value /= self.leaf.unit;
                self.leaf.keys.iter().filter_map(|key| Some((key.name.clone(), key.value(&text)?.to_owned()))).collect()
            }
        };
        if let Some(why) = labels.get(FAILED) {
            return Err(MetricError::Pipeline(why.clone()));
        }
        // Ungrouped stats return a row even if there was no line.
        if self.leaf.merge == Merge::Lines && value == 0.0 {
            return Ok(());
        }
        let time = row.event_time().map_or(0, |time| time.0);
        Ok(self.series.add(labels, steps, time, value)?)
    }

    /// Returns the size of the samples. It is also enough for them as series and during their evaluation.
    pub fn bytes(&self) -> usize {
        self.series.bytes()
    }

    /// Returns the next query whose rows must be added, if any. Call after adding all rows of the previous one.
    pub fn next_query(&mut self) -> Option<&'a Query> {
        if std::mem::take(&mut self.skipped_pushed) { self.leaf.pushed.as_ref() } else { None }
    }

    /// Returns all series, sorted by labels.
    pub fn finish(self) -> Vec<Series> {
        self.series.finish(self.leaf.per)
    }
}
