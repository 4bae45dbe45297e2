//! Evaluates one metrics function, span by span.

use std::collections::BTreeMap;

use super::cell::Cell;
use super::compare::Census;
use super::{Exemplar, Intervals, Labels, MetricsError, NAME_LABEL, Series, check_size};
use crate::ast::{Aggregate, Function};
use crate::value::NANOS_PER_SECOND;
use crate::{Attribute, Measurement, Plan, Subject, Value};

const BUCKET_LABEL: &str = "__bucket";
const QUANTILE_LABEL: &str = "p";

/// The cells of one group, by interval.
type Cells = BTreeMap<usize, Cell>;

/// The state of a measurement. It holds no spans.
#[derive(Debug)]
pub struct Recorder {
    measurement: Measurement,
    intervals: Intervals,
    /// By the values of `by (…)`, and then the bucket of a histogram.
    groups: BTreeMap<Vec<Value<'static>>, Cells>,
    census: Census,
    size: usize,
}

impl Measurement {
    /// Returns what has to be read.
    pub fn plan(&self) -> Plan {
        let mut plan = self.pipeline.plan();
        self.by.iter().chain(&self.value).for_each(|attribute| plan.include(attribute));
        if let Function::Compare(selection) = &self.function {
            selection.condition.attributes().into_iter().for_each(|attribute| plan.include(attribute));
            plan.fields = None;
        }
        plan
    }
}

impl Recorder {
    /// Starts a measurement.
    pub fn new(measurement: Measurement, intervals: Intervals) -> Recorder {
        let mut groups = BTreeMap::new();
        // A plain count is zero without spans, not absent.
        if measurement.by.is_empty() && measurement.value.is_none() {
            groups.insert(Vec::new(), Cells::new());
        }
        Recorder { measurement, intervals, groups, census: Census::default(), size: 0 }
    }

    /// Estimates the bytes that it holds.
    pub fn size(&self) -> usize {
        self.size + self.census.size
    }

    /// Adds a span that the pipeline has selected.
    pub fn add(&mut self, subject: Subject<'_>) -> Result<(), MetricsError> {
        let span = subject.span;
        let Measurement { function, value, by, .. } = &self.measurement;
        let Some(interval) = self.intervals.index(span.start) else { return Ok(()) };
        if let Function::Compare(selection) = function {
            self.census.add(selection, subject, interval);
            return Ok(());
        }
        // Functions that only count take the slowest span as their exemplar.
        let value = value.as_ref().map_or(Value::Duration(span.duration_ns), |attribute| subject.get(attribute));
        let Some(measured) = value.measured() else { return Ok(()) };
        let mut key: Vec<_> = by.iter().map(|attribute| subject.get(attribute).into_owned()).collect();
        if matches!(function, Function::Histogram) {
            key.push(histogram_bucket(&value));
        }
        let cells = self.groups.entry(key).or_insert_with_key(|key| {
            self.size += key.iter().map(Value::size).sum::<usize>();
            Cells::new()
        });
        let size_before = cells.get(&interval).map_or(0, Cell::size);
        let exemplar = Exemplar { trace_id: span.trace_id, time: span.start, value: measured };
        let cell = cells.entry(interval).or_insert_with(|| Cell::new(exemplar));
        cell.add(exemplar);
        let mut series_per_group = 1;
        if let Function::Quantiles(quantiles) = function {
            cell.add_to_distribution(measured);
            series_per_group = quantiles.len();
        }
        self.size += cell.size() - size_before;
        check_size(self.groups.len() * series_per_group, self.intervals)
    }

    /// Returns the series, sorted by the values of their labels.
    pub fn finish(self) -> Result<Vec<Series>, MetricsError> {
        if let Function::Compare(selection) = &self.measurement.function {
            return self.census.finish(selection.top, self.intervals);
        }
        Ok(self.groups.iter().flat_map(|(key, cells)| self.series_of_group(self.labels(key), cells)).collect())
    }

    /// As in Tempo, missing attributes make no label, unless that would leave none.
    fn labels(&self, key: &[Value<'static>]) -> Labels {
        let names = self.measurement.by.iter().map(Attribute::to_string).chain([BUCKET_LABEL.to_owned()]);
        let mut labels: Labels = names.zip(key.iter().cloned()).collect();
        if key.iter().all(|value| *value == Value::Nil) {
            labels.truncate(1);
        } else {
            labels.retain(|(_, value)| *value != Value::Nil);
        }
        labels
    }

    fn series_of_group(&self, labels: Labels, cells: &Cells) -> Vec<Series> {
        let seconds = self.intervals.step as f64 / NANOS_PER_SECOND;
        match &self.measurement.function {
            Function::Rate => vec![self.series(labels, cells, |cell| cell.count as f64 / seconds)],
            Function::OverTime(function) => vec![self.series(labels, cells, |cell| cell.aggregate(*function))],
            Function::Histogram | Function::Compare(_) => vec![self.series(labels, cells, |cell| cell.count as f64)],
            Function::Quantiles(quantiles) => {
                let of_quantile = |quantile: &f64| {
                    let mut labels = labels.clone();
                    labels.push((QUANTILE_LABEL.to_owned(), Value::Float(*quantile)));
                    self.series(labels, cells, |cell| cell.quantile(*quantile))
                };
                quantiles.iter().map(of_quantile).collect()
            }
        }
    }

    fn series(&self, mut labels: Labels, cells: &Cells, value_of: impl Fn(&Cell) -> f64) -> Series {
        let Measurement { name, function, value: measured, .. } = &self.measurement;
        if labels.is_empty() {
            labels.push((NAME_LABEL.to_owned(), Value::from(name.clone())));
        }
        let is_count = matches!(function, Function::Rate | Function::Histogram | Function::OverTime(Aggregate::Count));
        let mut values = vec![is_count.then_some(0.0); self.intervals.count];
        let mut exemplars = Vec::new();
        for (interval, cell) in cells {
            let value = value_of(cell);
            values[*interval] = value.is_finite().then_some(value);
            // A count has no value for a single span, so its exemplars are drawn on the line.
            exemplars.push(if measured.is_some() { cell.largest } else { Exemplar { value, ..cell.largest } });
        }
        Series { labels, values, exemplars }
    }
}

/// Returns the next power of two. Durations are rounded in nanoseconds, and then given in seconds.
fn histogram_bucket(value: &Value<'_>) -> Value<'static> {
    let whole = value.number().unwrap_or_default().ceil() as u64;
    let bound = u128::from(whole).next_power_of_two() as f64;
    Value::Float(if matches!(value, Value::Duration(_)) { bound / NANOS_PER_SECOND } else { bound })
}
