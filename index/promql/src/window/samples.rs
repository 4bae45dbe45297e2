//! The samples of one series in a window of time, and the window as it slides over the steps.

use std::ops::Range;
use std::sync::Arc;

use super::rate::has_reset;
use crate::annotation::{Notice, Notices};
use crate::ast::Edges;
use crate::{Column, Histogram, Provenance, Run, Value};

/// The samples of one series after `start` and up to `end`, without stale markers.
///
/// Unless its edges are plain, it also has the nearest sample at or before `start`, and if they are smoothed, the
/// nearest at or after `end`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Window<'a> {
    pub(crate) start: i64,
    pub(crate) end: i64,
    pub(crate) edges: Edges,
    pub(crate) floats: Column<'a, f64>,
    pub(crate) histograms: Column<'a, Arc<Histogram>>,
    /// Whether the whole series is known to have no reset, which saves looking for one in each window.
    pub(super) is_never_reset: bool,
}

/// A sample of either type.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sample<'a> {
    pub(crate) time: i64,
    /// Since when it has been counting; 0 if that is unknown.
    pub(crate) start_time: i64,
    pub(crate) value: SampleValue<'a>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum SampleValue<'a> {
    Float(f64),
    Histogram(&'a Arc<Histogram>),
}

impl SampleValue<'_> {
    pub(crate) fn to_value(self) -> Value {
        match self {
            SampleValue::Float(float) => Value::Float(float),
            SampleValue::Histogram(histogram) => Value::Histogram(Arc::clone(histogram)),
        }
    }
}

impl<'a> Window<'a> {
    pub(crate) fn len(&self) -> usize {
        self.floats.len() + self.histograms.len()
    }

    /// Returns all samples in the order of time.
    pub(crate) fn samples(&self) -> impl Iterator<Item = Sample<'a>> {
        let mut floats = (0..self.floats.len()).map(|index| self.float(index)).peekable();
        let mut histograms = (0..self.histograms.len()).map(|index| self.histogram(index)).peekable();
        std::iter::from_fn(move || {
            let next_histogram_time = histograms.peek().map_or(i64::MAX, |sample| sample.time);
            floats.next_if(|sample| sample.time <= next_histogram_time).or_else(|| histograms.next())
        })
    }

    #[inline]
    pub(crate) fn last(&self) -> Option<Sample<'a>> {
        if self.histograms.times.last() > self.floats.times.last() {
            Some(self.histogram(self.histograms.len() - 1))
        } else {
            self.floats.len().checked_sub(1).map(|index| self.float(index))
        }
    }

    /// Returns the part from `start` to `end`, both inclusive.
    pub(crate) fn between(&self, start: i64, end: i64) -> Window<'a> {
        Window { floats: self.floats.between(start, end), histograms: self.histograms.between(start, end), ..*self }
    }

    /// Returns a part of a whole series, whose edges look for a sample up to `reach` beyond its ends.
    pub(super) fn with_edges(&self, start: i64, end: i64, reach: i64) -> Option<Window<'a>> {
        let before = self.between(start - reach + 1, start).last();
        let after = match self.edges {
            Edges::Smoothed => self.between(end, end + reach).samples().next(),
            Edges::Plain | Edges::Anchored => None,
        };
        let first = before.map_or(start, |sample| sample.time);
        let window = Window { start, end, ..self.between(first, after.map_or(end, |sample| sample.time)) };
        // Samples on only one side of the range say nothing about it.
        let reaches_range = window.samples().next()?.time <= end && window.last()?.time > start;
        reaches_range.then_some(window)
    }

    /// Returns the floats if there are any, and notes if there are histograms among them.
    pub(super) fn only_floats(&self, notices: &mut Notices) -> Option<Column<'a, f64>> {
        if self.floats.is_empty() {
            return None;
        }
        if !self.histograms.is_empty() {
            notices.add(Notice::HistogramsIgnored);
        }
        Some(self.floats)
    }

    fn float(&self, index: usize) -> Sample<'a> {
        let value = SampleValue::Float(self.floats.values[index]);
        Sample { time: self.floats.times[index], start_time: self.floats.start_time(index), value }
    }

    fn histogram(&self, index: usize) -> Sample<'a> {
        let value = SampleValue::Histogram(&self.histograms.values[index]);
        Sample { time: self.histograms.times[index], start_time: self.histograms.start_time(index), value }
    }
}

/// Slides a window forward over a series. Each sample is passed twice, however many steps there are.
pub(crate) struct Windows<'a> {
    /// All samples of the series.
    pub(super) whole: Window<'a>,
    pub(super) provenance: Provenance<'a>,
    pub(super) length: i64,
    /// How far beyond the ends of a window its edges look for a sample.
    pub(super) lookback: i64,
    floats: Range<usize>,
    histograms: Range<usize>,
}

impl<'a> Windows<'a> {
    pub(crate) fn new(run: &Run<'a>, length: i64, edges: Edges, lookback: i64) -> Windows<'a> {
        let mut whole =
            Window { start: 0, end: 0, edges, floats: run.floats, histograms: run.histograms, is_never_reset: false };
        if edges != Edges::Plain {
            // These edges are defined by the values of samples alone.
            whole.floats.start_times = &[];
            whole.histograms.start_times = &[];
        }
        Windows { whole, provenance: run.provenance, length, lookback, floats: 0..0, histograms: 0..0 }
    }

    /// Looks for resets once in the whole series.
    pub(crate) fn scan_for_resets(&mut self) {
        self.whole.is_never_reset = !has_reset(self.whole.floats) && !has_reset(self.whole.histograms);
    }

    /// Returns the window that ends at `end`, which must not be before the previous one. Returns `None` if it is empty.
    #[inline]
    pub(crate) fn ending_at(&mut self, end: i64) -> Option<Window<'a>> {
        let start = end - self.length;
        if self.whole.edges != Edges::Plain {
            return self.whole.with_edges(start, end, self.lookback);
        }
        slide(&mut self.floats, self.whole.floats.times, start, end);
        slide(&mut self.histograms, self.whole.histograms.times, start, end);
        if self.floats.is_empty() && self.histograms.is_empty() {
            return None;
        }
        let floats = self.whole.floats.slice(self.floats.clone());
        let histograms = self.whole.histograms.slice(self.histograms.clone());
        Some(Window { start, end, floats, histograms, ..self.whole })
    }
}

/// Moves `indexes` forward to the times after `start` and up to `end`.
#[inline]
fn slide(indexes: &mut Range<usize>, times: &[i64], start: i64, end: i64) {
    while indexes.end < times.len() && times[indexes.end] <= end {
        indexes.end += 1;
    }
    while indexes.start < indexes.end && times[indexes.start] <= start {
        indexes.start += 1;
    }
}
