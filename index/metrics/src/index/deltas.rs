//! Adds up the deltas of a series, whichever nodes have received them.
//!
//! A total of all times would need every delta ever sent. So it begins anew each day, as a counter may. Rates need no
//! particular beginning, and see no such reset.

use vigil_promql::{Aggregate, Histogram, Selection};

use super::join::{Sample, SampleValue};
use crate::format::chunk::Rollup;
use crate::limits::{DAY_MS, HOUR_MS};

/// How far the engine may move a window back, to the end of the last delta.
const WINDOW_SHIFT_MS_MAX: i64 = 300_000;

/// Returns the selection that has all deltas which the totals of this one need.
pub(super) fn needed<'a>(selection: &Selection<'a>) -> Selection<'a> {
    let Selection { start, end, .. } = *selection;
    if selection.demand.aggregate == Aggregate::Change {
        // A delta has the time of its end, and may have begun within the selection.
        return Selection {
            start: start.saturating_sub(WINDOW_SHIFT_MS_MAX),
            end: end.saturating_add(HOUR_MS),
            ..*selection
        };
    }
    let since_midnight = start.saturating_sub(1).rem_euclid(DAY_MS);
    Selection { start: start.saturating_sub(since_midnight), ..*selection }
}

pub(super) fn running_total(mut deltas: Vec<Sample>, aggregate: Aggregate) -> Vec<Sample> {
    // A stale marker ends one sender's deltas, and NaN would spoil all later totals.
    deltas.retain(|delta| !delta.float().is_some_and(f64::is_nan));
    deltas.sort_by_key(|delta| delta.time);
    let is_for_changes = aggregate == Aggregate::Change;
    let mut totals: Vec<Sample> = Vec::with_capacity(deltas.len());
    for delta in deltas {
        if is_for_changes {
            totals.extend(total_at_start(totals.last(), &delta));
        }
        let goes_on = |last: &&Sample| is_for_changes || last.interval_number(DAY_MS) == delta.interval_number(DAY_MS);
        let sum = totals.last().filter(goes_on).and_then(|last| last.value.plus(&delta.value));
        let mut total = Sample::raw(delta.time, 0, sum.unwrap_or(delta.value));
        let value = total.float().unwrap_or(0.0);
        total.rollup = delta.rollup.map(|rollup| Box::new(Rollup::constant(rollup.interval, rollup.count, value)));
        totals.pop_if(|last| last.time == total.time);
        totals.push(total);
    }
    totals
}

/// Returns the total when a delta began, unless the previous one lasted until then. Senders leave out idle intervals.
fn total_at_start(last: Option<&Sample>, delta: &Sample) -> Option<Sample> {
    let start = Some(delta.start_time).filter(|start| *start != 0 && *start < delta.time);
    let start = start.map(|start| start.max(delta.time - DAY_MS));
    let Some(last) = last else {
        return Some(Sample::raw(start.unwrap_or(delta.time - 1), 0, zero_like(&delta.value)));
    };
    // The clocks of SDKs leave a moment between two intervals.
    let follows_pause = |start: &i64| 10 * (start - last.time) > delta.time - start;
    Some(Sample::raw(start.filter(follows_pause)?, 0, last.value.clone()))
}

fn zero_like(value: &SampleValue) -> SampleValue {
    match value.histogram() {
        None => SampleValue::Float(0.0),
        Some(Histogram { layout, .. }) => SampleValue::of_histogram(&Histogram { layout, ..Histogram::default() }),
    }
}
