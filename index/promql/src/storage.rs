//! What the engine needs from a store of samples.

use std::ops::{ControlFlow, Range};
use std::sync::Arc;

use crate::{Demand, Histogram, Label, LabelMatcher, Provenance};

/// The float that marks the end of a series, also of a series of histograms.
pub const STALE: f64 = f64::from_bits(0x7ff0_0000_0000_0002);

/// Whether this is [`STALE`], and not any other NaN.
pub fn is_stale(value: f64) -> bool {
    value.to_bits() == STALE.to_bits()
}

/// The cause of a failed read.
pub type StorageError = Box<dyn std::error::Error + Send + Sync>;

/// A store of series.
pub trait Storage {
    /// Calls `visit` once for each selected series, until it breaks, and returns warnings about missing data.
    ///
    /// The engine keeps nothing of a [`Run`], so the store can decode every series into the same buffers. It never
    /// calls the store from inside `visit`. The order of series decides how sums are rounded, so stores that must give
    /// identical results need the same order.
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError>;
}

/// The series and times that a selector needs.
#[derive(Clone, Copy, Debug)]
pub struct Selection<'a> {
    /// Tests that a series must all pass. A missing label counts as empty.
    pub matchers: &'a [LabelMatcher],
    /// The earliest time, inclusive.
    pub start: i64,
    /// The latest time, inclusive.
    pub end: i64,
    pub demand: Demand,
}

impl<'a> Selection<'a> {
    /// Selects the samples themselves.
    pub const fn new(matchers: &'a [LabelMatcher], start: i64, end: i64) -> Selection<'a> {
        Selection { matchers, start, end, demand: Demand::SAMPLES }
    }
}

/// The samples of one series. It may include samples outside the selected times, so chunks need no trimming.
#[derive(Clone, Copy, Debug)]
pub struct Run<'a> {
    /// Sorted by name. No name or value is empty.
    pub labels: &'a [Label<'a>],
    /// Floats and stale markers.
    pub floats: Column<'a, f64>,
    /// Native histograms. None has the time of a float.
    pub histograms: Column<'a, Arc<Histogram>>,
    pub provenance: Provenance<'a>,
}

impl<'a> Run<'a> {
    /// Returns a run of samples as they were written.
    pub fn new(labels: &'a [Label<'a>], floats: Column<'a, f64>, histograms: Column<'a, Arc<Histogram>>) -> Run<'a> {
        Run { labels, floats, histograms, provenance: Provenance::default() }
    }

    /// Returns the samples that a selection needs, if there are any.
    pub fn selected(self, selection: &Selection<'_>) -> Option<Run<'a>> {
        let margin = self.provenance.margin(selection.demand);
        let start = selection.start.saturating_sub(margin);
        let end = selection.end.saturating_add(margin);
        let floats = self.floats.between(start, end);
        let histograms = self.histograms.between(start, end);
        (!floats.is_empty() || !histograms.is_empty()).then_some(Run { floats, histograms, ..self })
    }
}

/// Samples of one type, in strictly ascending order of time.
#[derive(Debug)]
pub struct Column<'a, T> {
    pub times: &'a [i64],
    /// One value for each time.
    pub values: &'a [T],
    /// For each time, since when the sample has been counting, or 0 if that is unknown. Empty if none is known.
    pub start_times: &'a [i64],
}

impl<'a, T> Column<'a, T> {
    pub(crate) fn len(&self) -> usize {
        self.times.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.times.is_empty()
    }

    pub(crate) fn start_time(&self, index: usize) -> i64 {
        self.start_times.get(index).copied().unwrap_or(0)
    }

    pub(crate) fn slice(&self, indexes: Range<usize>) -> Column<'a, T> {
        Column {
            times: &self.times[indexes.clone()],
            values: &self.values[indexes.clone()],
            start_times: self.start_times.get(indexes).unwrap_or_default(),
        }
    }

    /// Returns the samples from `start` to `end`, both inclusive.
    pub fn between(&self, start: i64, end: i64) -> Column<'a, T> {
        let first = self.times.partition_point(|time| *time < start);
        self.slice(first..self.times.partition_point(|time| *time <= end).max(first))
    }
}

// Deriving these would require the same traits of `T`.
impl<T> Copy for Column<'_, T> {}

impl<T> Clone for Column<'_, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Default for Column<'_, T> {
    fn default() -> Self {
        Column { times: &[], values: &[], start_times: &[] }
    }
}
