//! Links the series of spans to the traces of their slowest calls.

use std::collections::BTreeMap;

use vigil_promql::{LabelSet, Selection, StorageError};
use vigil_traces::statistics::{Call, STEP_MS, Subject, Summary};

use super::families::Counter;
use super::{LABELS_BYTES, SpanSeries, midnight_before};
use crate::{Exemplar, Listing, SeriesExemplars};

/// Grafana's settings for Tempo expect this name.
const TRACE_LABEL: &str = "traceID";
/// A time range is divided into about this many intervals, each with one exemplar for an operation or edge.
const INTERVALS: i64 = 60;

/// The slowest call by the number of its interval.
type SlowestCalls = BTreeMap<i64, Call>;

impl SpanSeries<'_> {
    pub(super) fn slowest_calls(&self, selection: &Selection<'_>) -> Result<Listing<SeriesExemplars>, StorageError> {
        let counters = Counter::selectable(selection.matchers);
        let Some(listed) = self.listed_steps(selection)? else {
            return Ok(Listing { items: Vec::new(), warnings: Vec::new() });
        };
        let has_start = selection.start > 0;
        let first = if has_start { selection.start / STEP_MS } else { listed.start };
        let steps_per_interval = (listed.end - first).max(0) / INTERVALS + 1;

        // A subject without a selected series has `None`.
        let mut by_subject: BTreeMap<Subject, Option<SlowestCalls>> = BTreeMap::new();
        let select = |subject: &Subject| {
            let is_selected = counters.iter().any(|counter| counter.series(subject, selection.matchers).is_some());
            is_selected.then(SlowestCalls::new)
        };
        let is_in_range = |call: &Call| (selection.start..=selection.end).contains(&call.end.millis());
        let mut collect = |step: i64, summary: &Summary| {
            let mut added = 0;
            for (subject, calls) in summary.iter() {
                let Some(call) = calls.slowest().filter(is_in_range) else { continue };
                let Some(slowest) = by_subject.entry(subject.clone()).or_insert_with_key(select) else { continue };
                let before = slowest.len();
                let known = slowest.entry(step / steps_per_interval).or_insert(call);
                *known = call.max(*known);
                added += slowest.len() - before;
            }
            added * LABELS_BYTES
        };
        // Which names have their own series depends on the spans since midnight.
        let warnings = self.statistics.read(midnight_before(first)..listed.end, first, &mut collect)?;

        let mut items = Vec::new();
        for (subject, slowest) in by_subject {
            let Some(slowest) = slowest else { continue };
            for counter in &counters {
                let Some(series) = counter.series(&subject, selection.matchers) else { continue };
                let exemplars = slowest.values().filter(|call| counter.has_exemplar(call)).map(exemplar).collect();
                items.push(SeriesExemplars { series, exemplars });
            }
        }
        items.retain(|item| !item.exemplars.is_empty());
        Ok(Listing { items, warnings })
    }
}

fn exemplar(call: &Call) -> Exemplar {
    let labels = LabelSet::from([(TRACE_LABEL.to_owned(), call.trace_id.to_string())]);
    Exemplar { labels, time: call.end.millis(), value: call.duration_ns as f64 / 1e9 }
}
