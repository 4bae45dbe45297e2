//! Presents the statistics of spans as series, which are never stored.
//!
//! A series has a sample at the end of every step, which counts the spans that ended since midnight UTC. Its value
//! thus depends neither on the query nor on how far back a node's spans go, and a query reads little more than its days.

mod exemplars;
mod families;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{ControlFlow, Range};

use vigil_promql::{Column, LabelMatcher, LabelSet, Run, Selection, Storage, StorageError};
use vigil_traces::statistics::{STEP_MS, STEPS_PER_DAY, Subject, Summary};

use self::families::Counter;
use crate::{Cardinality, Listing, Metadata, SeriesExemplars, SeriesReader};

/// An estimate of the memory of a series' labels.
const LABELS_BYTES: usize = 1_024;

/// Takes the first step of a period and its summary, and returns how many more bytes it holds afterwards.
pub type VisitSummary<'a> = &'a mut dyn FnMut(i64, &Summary) -> usize;

/// The statistics of the spans that a caller may see.
pub trait SpanStatistics: Send + Sync {
    /// Visits the periods of `steps` that have spans, in order, and returns warnings about missing data. From
    /// `detailed_from` on, each period is one step.
    fn read(&self, steps: Range<i64>, detailed_from: i64, visit: VisitSummary<'_>)
    -> Result<Vec<String>, StorageError>;

    /// Returns the last of these steps that may have a span.
    fn latest(&self, steps: Range<i64>) -> Result<Option<i64>, StorageError>;
}

/// Whether a selector can select series of spans.
pub fn is_selected_by(matchers: &[LabelMatcher]) -> bool {
    !Counter::selectable(matchers).is_empty()
}

pub struct SpanSeries<'a> {
    pub statistics: &'a dyn SpanStatistics,
    /// No sample is later.
    pub now: i64,
}

/// A selected series.
struct Increases {
    counter: &'static Counter,
    labels: LabelSet,
    /// By ascending step.
    amounts: Vec<(i64, f64)>,
}

fn midnight_before(step: i64) -> i64 {
    step - step.rem_euclid(STEPS_PER_DAY)
}

impl SpanSeries<'_> {
    /// Returns the steps that end within the selected times.
    fn steps(&self, selection: &Selection<'_>) -> Range<i64> {
        (selection.start - 1).div_euclid(STEP_MS)..selection.end.min(self.now).div_euclid(STEP_MS)
    }

    /// Listings often have no time range, and must not read all spans, so they cover the last day with spans and the
    /// one before. Returns `None` if there is nothing to list.
    fn listed_steps(&self, selection: &Selection<'_>) -> Result<Option<Range<i64>>, StorageError> {
        if !is_selected_by(selection.matchers) {
            return Ok(None);
        }
        let steps = self.steps(selection);
        let steps = midnight_before(steps.start)..steps.end + 1;
        let latest = self.statistics.latest(steps.clone())?;
        Ok(latest.map(|latest| steps.start.max(midnight_before(latest) - STEPS_PER_DAY)..steps.end))
    }

    /// Lists what `items_of` makes of each selected series.
    fn list<T: Ord, I: IntoIterator<Item = T>>(
        &self,
        selection: &Selection<'_>,
        items_of: impl Fn(&Counter, LabelSet) -> I,
    ) -> Result<Listing<T>, StorageError> {
        let counters = Counter::selectable(selection.matchers);
        let Some(steps) = self.listed_steps(selection)? else {
            return Ok(Listing { items: Vec::new(), warnings: Vec::new() });
        };
        let mut subjects = BTreeSet::new();
        let mut items = BTreeSet::new();
        let warnings = self.statistics.read(steps.clone(), steps.end, &mut |_, summary| {
            let known = items.len();
            for (subject, _) in summary.iter().filter(|(subject, _)| subjects.insert(Subject::clone(subject))) {
                for counter in &counters {
                    if let Some(labels) = counter.series(subject, selection.matchers) {
                        items.extend(items_of(counter, labels));
                    }
                }
            }
            (items.len() - known) * LABELS_BYTES
        })?;
        Ok(Listing { items: items.into_iter().collect(), warnings })
    }
}

impl Storage for SpanSeries<'_> {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        let counters = Counter::selectable(selection.matchers);
        let steps = self.steps(selection);
        if counters.is_empty() || steps.is_empty() {
            return Ok(Vec::new());
        }
        let mut selected: BTreeMap<Subject, Vec<Increases>> = BTreeMap::new();
        let mut collect = |step, summary: &Summary| {
            let mut bytes = 0;
            for (subject, calls) in summary.iter() {
                let select = || Increases::of(subject, &counters, selection.matchers);
                for series in selected.entry(subject.clone()).or_insert_with(select) {
                    bytes += if series.amounts.is_empty() { LABELS_BYTES } else { size_of::<(i64, f64)>() };
                    series.amounts.push((step, series.counter.increase(calls)));
                }
            }
            bytes
        };
        let warnings = self.statistics.read(midnight_before(steps.start)..steps.end, steps.start, &mut collect)?;
        for series in selected.values().flatten() {
            let labels: Vec<_> = series.labels.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
            let (times, values): (Vec<i64>, Vec<f64>) = series.samples(&steps).into_iter().unzip();
            let floats = Column { times: &times, values: &values, start_times: &[] };
            if visit(Run::new(&labels, floats, Column::default())).is_break() {
                break;
            }
        }
        Ok(warnings)
    }
}

impl Increases {
    fn of(subject: &Subject, counters: &[&'static Counter], matchers: &[LabelMatcher]) -> Vec<Increases> {
        let series = |counter: &'static Counter| {
            Some(Increases { counter, labels: counter.series(subject, matchers)?, amounts: Vec::new() })
        };
        counters.iter().copied().filter_map(series).collect()
    }

    /// Returns the samples at the ends of `steps`, on the days that have spans.
    fn samples(&self, steps: &Range<i64>) -> Vec<(i64, f64)> {
        let mut samples = Vec::new();
        for day in self.amounts.chunk_by(|a, b| midnight_before(a.0) == midnight_before(b.0)) {
            let midnight = midnight_before(day[0].0);
            // Without this zero, `rate` would miss the reset if a day's first step had more spans than the day before.
            samples.push((midnight * STEP_MS + 1, 0.0));
            let mut amounts = day.iter().peekable();
            let mut total = 0.0;
            for step in steps.start.max(midnight)..steps.end.min(midnight + STEPS_PER_DAY) {
                while let Some((_, amount)) = amounts.next_if(|(of, _)| *of <= step) {
                    total += amount;
                }
                samples.push(((step + 1) * STEP_MS, total));
            }
        }
        samples
    }
}

impl SeriesReader for SpanSeries<'_> {
    fn series(&self, selection: &Selection<'_>, limit: usize) -> Result<Listing<LabelSet>, StorageError> {
        let mut listing = self.list(selection, |_, labels| [labels])?;
        listing.items.truncate(limit);
        Ok(listing)
    }

    fn label_names(&self, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        self.list(selection, |_, labels| labels.into_keys())
    }

    fn label_values(&self, name: &str, selection: &Selection<'_>) -> Result<Listing<String>, StorageError> {
        self.list(selection, |_, mut labels| labels.remove(name))
    }

    fn metadata(&self, selection: &Selection<'_>) -> Result<Listing<Metadata>, StorageError> {
        self.list(selection, |counter, _| [counter.metadata()])
    }

    fn exemplars(&self, selection: &Selection<'_>) -> Result<Listing<SeriesExemplars>, StorageError> {
        self.slowest_calls(selection)
    }

    /// These series count against no limit of stored series.
    fn cardinality(&self, _: &Selection<'_>, _: usize) -> Result<Cardinality, StorageError> {
        Ok(Cardinality::default())
    }
}
