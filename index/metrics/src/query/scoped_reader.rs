//! Adds a caller's scope to every read, and remembers which times were read.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use vigil_model::Timestamp;
use vigil_promql::{LabelMatcher, LabelSet, METRIC_NAME, Run, Selection, Storage, StorageError};

use super::SeriesScope;
use crate::span_series::{self, SpanSeries};
use crate::{Cardinality, Listing, Metadata, SeriesExemplars, SeriesReader};

/// The times from `start` to `end`, both inclusive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeSpan {
    pub start: i64,
    pub end: i64,
}

impl TimeSpan {
    /// All times that a record can have.
    pub const ALL: TimeSpan = TimeSpan { start: Timestamp::MIN.0 / 1_000_000, end: Timestamp::MAX.0 / 1_000_000 };

    /// Returns the part that lies within [`TimeSpan::ALL`], if any.
    fn possible(self) -> Option<TimeSpan> {
        let start = self.start.max(TimeSpan::ALL.start);
        let end = self.end.min(TimeSpan::ALL.end);
        (start <= end).then_some(TimeSpan { start, end })
    }
}

/// The series that pass any of some selectors and have samples in a span of time.
#[derive(Clone, Debug)]
pub struct SeriesSearch {
    /// The matchers of each selector. A selector without matchers selects every series.
    pub selectors: Vec<Vec<LabelMatcher>>,
    pub times: TimeSpan,
}

/// The only way in which a request reads series. No method returns anything about a series outside of the scope.
pub struct ScopedReader<'a> {
    reader: &'a dyn SeriesReader,
    scope: &'a SeriesScope,
    /// The series of [`SeriesScope::spans`]. The scope has selected their spans, so it does not apply to their labels.
    of_spans: Option<SpanSeries<'a>>,
    times_read: Cell<Option<TimeSpan>>,
}

impl<'a> ScopedReader<'a> {
    pub fn new(
        reader: &'a dyn SeriesReader,
        scope: &'a SeriesScope,
        of_spans: Option<SpanSeries<'a>>,
    ) -> ScopedReader<'a> {
        ScopedReader { reader, scope, of_spans, times_read: Cell::new(None) }
    }

    /// Returns the span that covers all reads so far, if there were any.
    pub fn times_read(&self) -> Option<TimeSpan> {
        self.times_read.get()
    }

    /// Returns the first `limit` series.
    pub fn series(&self, search: &SeriesSearch, limit: usize) -> Result<Listing<LabelSet>, StorageError> {
        let mut listing = self.union(search, |reader, selection| reader.series(selection, limit))?;
        listing.items.truncate(limit);
        Ok(listing)
    }

    pub fn label_names(&self, search: &SeriesSearch) -> Result<Listing<String>, StorageError> {
        self.union(search, |reader, selection| reader.label_names(selection))
    }

    pub fn label_values(&self, name: &str, search: &SeriesSearch) -> Result<Listing<String>, StorageError> {
        self.union(search, |reader, selection| reader.label_values(name, selection))
    }

    pub fn metadata(&self, search: &SeriesSearch) -> Result<Listing<Metadata>, StorageError> {
        self.union(search, |reader, selection| reader.metadata(selection))
    }

    pub fn exemplars(&self, search: &SeriesSearch) -> Result<Listing<SeriesExemplars>, StorageError> {
        let mut by_series = BTreeMap::new();
        let warnings = self.each_listing(
            search,
            |reader, selection| reader.exemplars(selection),
            |found| {
                by_series.insert(found.series, found.exemplars);
            },
        )?;
        let items = by_series.into_iter().map(|(series, exemplars)| SeriesExemplars { series, exemplars }).collect();
        Ok(Listing { items, warnings })
    }

    /// Counts the series that have samples in a span of time, with the `top` largest entries of each list.
    pub fn cardinality(&self, times: TimeSpan, top: usize) -> Result<Cardinality, StorageError> {
        let counted = self.read(&[], times, |selection| self.reader.cardinality(selection, top))?;
        Ok(counted.unwrap_or_default())
    }

    fn union<T: Ord>(
        &self,
        search: &SeriesSearch,
        list: impl Fn(&dyn SeriesReader, &Selection<'_>) -> Result<Listing<T>, StorageError>,
    ) -> Result<Listing<T>, StorageError> {
        let mut items = BTreeSet::new();
        let warnings = self.each_listing(search, list, |item| {
            items.insert(item);
        })?;
        Ok(Listing { items: items.into_iter().collect(), warnings })
    }

    /// Passes the items of each selector to `add`, and returns the distinct warnings.
    fn each_listing<T>(
        &self,
        search: &SeriesSearch,
        list: impl Fn(&dyn SeriesReader, &Selection<'_>) -> Result<Listing<T>, StorageError>,
        mut add: impl FnMut(T),
    ) -> Result<Vec<String>, StorageError> {
        let mut warnings = BTreeSet::new();
        for matchers in &search.selectors {
            let stored = self.read(matchers, search.times, |selection| list(self.reader, selection))?;
            let computed =
                self.span_selection(matchers, search.times).map(|(spans, selection)| list(spans, &selection));
            for listing in stored.into_iter().chain(computed.transpose()?) {
                listing.items.into_iter().for_each(&mut add);
                warnings.extend(listing.warnings);
            }
        }
        Ok(warnings.into_iter().collect())
    }

    /// Returns what to ask of the series of spans, if the matchers can select any.
    fn span_selection<'m>(
        &self,
        matchers: &'m [LabelMatcher],
        times: TimeSpan,
    ) -> Option<(&SpanSeries<'a>, Selection<'m>)> {
        let spans = self.of_spans.as_ref().filter(|_| span_series::is_selected_by(matchers))?;
        let TimeSpan { start, end } = times.possible()?;
        Some((spans, Selection::new(matchers, start, end)))
    }

    /// Reads with the scope added to `matchers`. Returns `None` if no sample can have one of these times.
    fn read<T>(
        &self,
        matchers: &[LabelMatcher],
        times: TimeSpan,
        read: impl FnOnce(&Selection<'_>) -> Result<T, StorageError>,
    ) -> Result<Option<T>, StorageError> {
        let Some(TimeSpan { start, end }) = times.possible() else { return Ok(None) };
        let earlier = self.times_read.get().unwrap_or(TimeSpan { start, end });
        self.times_read.set(Some(TimeSpan { start: earlier.start.min(start), end: earlier.end.max(end) }));
        if self.scope.is_unlimited() {
            return read(&Selection::new(matchers, start, end)).map(Some);
        }
        read(&Selection::new(&[matchers, self.scope.matchers()].concat(), start, end)).map(Some)
    }
}

impl Storage for ScopedReader<'_> {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        let times = TimeSpan { start: selection.start, end: selection.end };
        let select = |scoped: &Selection<'_>, visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>| {
            self.reader.select(&Selection { demand: selection.demand, ..*scoped }, visit)
        };
        let Some((spans, of_spans)) = self.span_selection(selection.matchers, times) else {
            let warnings = self.read(selection.matchers, times, |scoped| select(scoped, visit))?;
            return Ok(warnings.unwrap_or_default());
        };
        // If Tempo or a collector writes a metric of the same name, the computed one would count every call again.
        let mut stored_names = BTreeSet::new();
        let mut flow = ControlFlow::Continue(());
        let mut visit_stored = |run: Run<'_>| {
            stored_names.insert(metric_name(&run).to_owned());
            flow = visit(run);
            flow
        };
        let warnings = self.read(selection.matchers, times, |scoped| select(scoped, &mut visit_stored))?;
        let mut warnings = warnings.unwrap_or_default();
        if flow.is_continue() {
            warnings.extend(spans.select(&of_spans, &mut |run| {
                if stored_names.contains(metric_name(&run)) { ControlFlow::Continue(()) } else { visit(run) }
            })?);
        }
        Ok(warnings)
    }
}

fn metric_name<'a>(run: &Run<'a>) -> &'a str {
    run.labels.iter().find(|(name, _)| *name == METRIC_NAME).map_or("", |(_, value)| value)
}
