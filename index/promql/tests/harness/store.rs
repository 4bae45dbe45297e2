//! A storage that keeps its series in memory.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use vigil_promql::{
    Bucket, Column, Histogram, Label, LabelSet, Layout, METRIC_NAME, ResetHint, Run, Selection, Storage, StorageError,
    Value,
};

use super::script::Load;
use super::{Result, invalid};

#[derive(Default)]
pub(crate) struct MemoryStore {
    series: BTreeMap<LabelSet, BTreeMap<i64, Value>>,
    start_times: BTreeMap<LabelSet, BTreeMap<i64, i64>>,
}

/// The parts of a classic histogram at one time.
#[derive(Default)]
struct Classic {
    /// Upper bounds with their cumulative counts.
    buckets: Vec<(f64, f64)>,
    count: Option<f64>,
    sum: f64,
}

impl MemoryStore {
    pub(crate) fn insert(&mut self, labels: &LabelSet, time: i64, value: Value) {
        self.series.entry(labels.clone()).or_default().insert(time, value);
    }

    pub(super) fn load(&mut self, load: &Load) -> Result<()> {
        let mut classics: BTreeMap<(LabelSet, i64), Classic> = BTreeMap::new();
        for series in &load.series {
            for (index, point) in series.points.iter().enumerate() {
                let Some(point) = point else { continue };
                let time = index as i64 * load.interval;
                self.insert(&series.labels, time, point.value.clone());
                if load.converts_classic
                    && let Value::Float(value) = point.value
                {
                    add_classic_part(&mut classics, &series.labels, time, value);
                }
            }
        }
        for line in &load.start_times {
            let times = (0..).map(|index| index * load.interval);
            let known = times.zip(&line.offsets).filter_map(|(time, offset)| Some((time, time + (*offset)?)));
            self.start_times.entry(line.labels.clone()).or_default().extend(known);
        }
        for ((labels, time), classic) in classics {
            if !classic.buckets.is_empty() {
                self.insert(&labels, time, classic.into_native()?.into());
            }
        }
        Ok(())
    }
}

fn add_classic_part(classics: &mut BTreeMap<(LabelSet, i64), Classic>, labels: &LabelSet, time: i64, value: f64) {
    let Some((name, suffix)) = labels.get(METRIC_NAME).and_then(|name| name.rsplit_once('_')) else { return };
    let mut labels = labels.clone();
    labels.insert(METRIC_NAME.to_owned(), name.to_owned());
    let upper = labels.remove("le").and_then(|bound| bound.parse().ok());
    let classic = classics.entry((labels, time)).or_default();
    match (suffix, upper) {
        ("bucket", Some(upper)) => classic.buckets.push((upper, value)),
        ("count", _) => classic.count = Some(value),
        ("sum", _) => classic.sum = value,
        _ => {}
    }
}

impl Classic {
    fn into_native(mut self) -> Result<Histogram> {
        self.buckets.sort_by(|a, b| a.0.total_cmp(&b.0));
        self.buckets.dedup_by_key(|(upper, _)| *upper);
        let &(highest, highest_count) = self.buckets.last().ok_or_else(|| invalid("histogram", "no buckets"))?;
        let count = self.count.unwrap_or(highest_count);
        if highest != f64::INFINITY {
            self.buckets.push((f64::INFINITY, count));
        }
        let mut positive = Vec::new();
        let mut below = 0.0;
        for (index, (_, cumulative)) in (0..).zip(&self.buckets) {
            positive.push(Bucket { index, count: cumulative - below });
            below = *cumulative;
        }
        let bounds = self.buckets.iter().map(|(upper, _)| *upper).filter(|upper| *upper != f64::INFINITY).collect();
        Ok(Histogram { layout: Layout::Custom(bounds), count, sum: self.sum, positive, ..Histogram::default() })
    }
}

impl Storage for MemoryStore {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> std::result::Result<Vec<String>, StorageError> {
        for (labels, samples) in &self.series {
            let value_of = |name: &String| labels.get(name).map_or("", String::as_str);
            if !selection.matchers.iter().all(|matcher| matcher.test.holds(value_of(&matcher.label))) {
                continue;
            }
            let mut floats: Decoded<f64> = Decoded::default();
            let mut histograms: Decoded<Arc<Histogram>> = Decoded::default();
            // Only the selected times are given, so that a selection that is too narrow changes the result.
            for (time, value) in samples.range(selection.start..=selection.end) {
                let previous = samples.range(..time).next_back().map(|(_, previous)| previous);
                let start_time = self.start_times.get(labels).map(|known| known.get(time).copied().unwrap_or(0));
                match value {
                    Value::Float(float) => floats.push(*time, start_time, *float),
                    Value::Histogram(histogram) => histograms.push(*time, start_time, with_hint(histogram, previous)),
                }
            }
            let labels: Vec<Label<'_>> = labels.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
            if visit(Run::new(&labels, floats.column(), histograms.column())).is_break() {
                break;
            }
        }
        Ok(Vec::new())
    }
}

/// Like Prometheus's storage, this one tells if a counter histogram was not reset, but never that it was.
fn with_hint(histogram: &Histogram, previous: Option<&Value>) -> Arc<Histogram> {
    let continues = |previous: &Histogram| previous.hint != ResetHint::Gauge && !histogram.was_reset(previous);
    let hint = match previous {
        _ if histogram.hint == ResetHint::Gauge => ResetHint::Gauge,
        Some(Value::Histogram(previous)) if continues(previous) => ResetHint::NotReset,
        _ => ResetHint::Unknown,
    };
    Arc::new(Histogram { hint, ..histogram.clone() })
}

#[derive(Default)]
struct Decoded<T> {
    times: Vec<i64>,
    values: Vec<T>,
    start_times: Vec<i64>,
}

impl<T> Decoded<T> {
    fn push(&mut self, time: i64, start_time: Option<i64>, value: T) {
        self.start_times.extend(start_time);
        self.times.push(time);
        self.values.push(value);
    }

    fn column(&self) -> Column<'_, T> {
        Column { times: &self.times, values: &self.values, start_times: &self.start_times }
    }
}
