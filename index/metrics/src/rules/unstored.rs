//! Series that exist only in memory, and a view of them on top of a store.
//!
//! They are the input of tests, and the results of recording rules that lack a member's samples. Stored, those would
//! be wrong for good, but the alerts that read them must go on.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use vigil_promql::{Column, Label, LabelSet, Run, STALE, Selection, Series, Storage, StorageError, Value, is_stale};

use super::doubt::label_set;

type Timeline = BTreeMap<i64, Value>;

#[derive(Clone, Debug, Default)]
pub struct UnstoredSeries(BTreeMap<LabelSet, Timeline>);

impl UnstoredSeries {
    pub fn add(&mut self, series: Series<Value>) {
        self.0.entry(series.labels).or_default().extend(series.samples);
    }

    /// Adds the results of a rule at `time`, and ends the series that are not among them.
    pub fn record(&mut self, results: Vec<Series<Value>>, time: i64) {
        for samples in self.0.values_mut() {
            if !matches!(samples.values().next_back(), Some(Value::Float(last)) if is_stale(*last)) {
                samples.insert(time, Value::Float(STALE));
            }
        }
        results.into_iter().for_each(|series| self.add(series));
    }

    pub fn forget_before(&mut self, time: i64) {
        self.0.retain(|_, samples| {
            *samples = samples.split_off(&time);
            !samples.is_empty()
        });
    }
}

/// A store with further samples. At the same time, a stored one wins.
pub struct Overlay<'a> {
    pub stored: Option<&'a dyn Storage>,
    pub unstored: &'a [Arc<UnstoredSeries>],
}

impl Overlay<'_> {
    fn selected(&self, selection: &Selection<'_>) -> BTreeMap<&LabelSet, Timeline> {
        let mut selected: BTreeMap<&LabelSet, Timeline> = BTreeMap::new();
        for (labels, samples) in self.unstored.iter().flat_map(|series| &series.0) {
            let value_of = |name: &String| labels.get(name).map_or("", String::as_str);
            if selection.matchers.iter().all(|matcher| matcher.test.holds(value_of(&matcher.label))) {
                let within = samples.range(selection.start..).take_while(|(time, _)| **time <= selection.end);
                selected.entry(labels).or_default().extend(within.map(|(time, value)| (*time, value.clone())));
            }
        }
        selected
    }
}

impl Storage for Overlay<'_> {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        let mut selected = self.selected(selection);
        let mut flow = ControlFlow::Continue(());
        let warnings = match self.stored {
            None => Vec::new(),
            Some(stored) if selected.is_empty() => return stored.select(selection, visit),
            Some(stored) => {
                // A timeline holds plain samples, whatever the selector demands of the other series.
                stored.select(&Selection::new(selection.matchers, selection.start, selection.end), &mut |run| {
                    if let Some(samples) = selected.get_mut(&label_set(&run)) {
                        add_run(&run, samples);
                    }
                    ControlFlow::Continue(())
                })?;
                stored.select(selection, &mut |run| {
                    if !selected.contains_key(&label_set(&run)) {
                        flow = visit(run);
                    }
                    flow
                })?
            }
        };
        for (labels, samples) in selected {
            if flow.is_break() {
                break;
            }
            flow = visit_timeline(labels, samples, visit);
        }
        Ok(warnings)
    }
}

fn add_run(Run { floats, histograms, .. }: &Run<'_>, samples: &mut Timeline) {
    samples.extend(floats.times.iter().copied().zip(floats.values.iter().copied().map(Value::Float)));
    samples.extend(histograms.times.iter().copied().zip(histograms.values.iter().cloned().map(Value::Histogram)));
}

fn visit_timeline(
    labels: &LabelSet,
    samples: Timeline,
    visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
) -> ControlFlow<()> {
    let labels: Vec<Label<'_>> = labels.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    let mut floats = (Vec::new(), Vec::new());
    let mut histograms = (Vec::new(), Vec::new());
    for (time, value) in samples {
        match value {
            Value::Float(float) => floats.extend([(time, float)]),
            Value::Histogram(histogram) => histograms.extend([(time, histogram)]),
        }
    }
    visit(Run {
        labels: &labels,
        floats: Column { times: &floats.0, values: &floats.1, start_times: &[] },
        histograms: Column { times: &histograms.0, values: &histograms.1, start_times: &[] },
        provenance: Default::default(),
    })
}
