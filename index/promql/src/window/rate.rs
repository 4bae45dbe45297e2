//! `rate`, `increase` and `delta`, and `irate` and `idelta`.

use std::sync::Arc;

use super::Window;
use super::amount::Amount;
use super::start_times::{Counted, has_overlap};
use crate::annotation::{Notice, Notices};
use crate::ast::Edges;
use crate::value::seconds;
use crate::{Column, Histogram, Value};

/// A series is taken to go on beyond an end of the range if the gap there is below this multiple of its usual interval.
pub(super) const GAP_FACTOR: f64 = 1.1;

/// The change that a function measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Gauge,
    Counter,
    CounterPerSecond,
}

/// Returns the change over the whole range of the window.
#[inline]
pub(super) fn over_range(window: &Window<'_>, change: Change, notices: &mut Notices) -> Option<Value> {
    if window.histograms.is_empty() {
        return column_over_range(window.floats, window, change, notices);
    }
    if !window.floats.is_empty() {
        notices.add(Notice::FloatsAndHistograms);
        return None;
    }
    let result = column_over_range(window.histograms, window, change, notices)?;
    check_flavour(window.histograms.values, change, notices);
    Some(result)
}

/// Returns the change between the last two samples of the window.
pub(super) fn of_last_two(window: &Window<'_>, change: Change, notices: &mut Notices) -> Option<Value> {
    let last = window.last()?;
    let previous = window.between(i64::MIN, last.time - 1).last()?;
    let pair = window.between(previous.time, last.time);
    let factor = if change == Change::CounterPerSecond { 1.0 / seconds(last.time - previous.time) } else { 1.0 };
    let has_resets = change != Change::Gauge;
    if pair.histograms.is_empty() {
        return Some(difference(pair.floats, has_resets, notices)?.scaled_gauge(factor));
    }
    if !pair.floats.is_empty() {
        notices.add(Notice::FloatsAndHistograms);
        return None;
    }
    check_flavour(pair.histograms.values, change, notices);
    Some(difference(pair.histograms, has_resets, notices)?.scaled_gauge(factor))
}

fn check_flavour(histograms: &[Arc<Histogram>], change: Change, notices: &mut Notices) {
    let expects_gauges = change == Change::Gauge;
    if histograms.iter().any(|histogram| histogram.is_gauge() != expects_gauges) {
        notices.add(if expects_gauges { Notice::NotGaugeHistogram } else { Notice::NotCounterHistogram });
    }
}

#[inline]
fn column_over_range<T: Amount>(
    column: Column<'_, T>,
    window: &Window<'_>,
    change: Change,
    notices: &mut Notices,
) -> Option<Value> {
    let zero_time = if change == Change::Gauge { None } else { start_in_window(&column, window) };
    if window.edges == Edges::Plain && column.len() < 2 && zero_time.is_none() {
        return None;
    }
    if change != Change::Gauge && has_overlap(&column) {
        notices.add(Notice::OverlappingStartTimes);
    }
    let has_resets = change != Change::Gauge && !window.is_never_reset;
    let mut amount = difference(column, has_resets, notices)?;
    let mut factor = 1.0;
    match window.edges {
        Edges::Plain => {
            if zero_time.is_some() {
                amount = amount.plus(&column.values[0], notices)?;
            }
            factor = extrapolation(column, window, &amount, change, zero_time);
        }
        Edges::Anchored => {}
        Edges::Smoothed => amount = without_overhang(amount, column, window, has_resets, notices)?,
    }
    if change == Change::CounterPerSecond {
        factor /= seconds(window.end - window.start);
    }
    Some(amount.scaled_gauge(factor))
}

/// Whether the counter was reset between the sample at `index` and the one before.
fn is_reset_at<T: Amount>(column: &Column<'_, T>, index: usize) -> bool {
    let has_restarted = || Counted::at(column, index).restarted_after(Counted::at(column, index - 1));
    column.values[index].was_reset(&column.values[index - 1]) || (!column.start_times.is_empty() && has_restarted())
}

/// Returns the time at which the counter was 0, if its first sample says that this is inside the window.
#[inline]
fn start_in_window<T>(column: &Column<'_, T>, window: &Window<'_>) -> Option<i64> {
    if column.start_times.is_empty() {
        return None;
    }
    Counted::at(column, 0).valid_start().filter(|start| *start > window.start)
}

pub(super) fn has_reset<T: Amount>(column: Column<'_, T>) -> bool {
    (1..column.len()).any(|index| is_reset_at(&column, index))
}

/// Returns the change from the first sample to the last. If it `has_resets`, the counter went on from 0 after each.
#[inline]
fn difference<T: Amount>(column: Column<'_, T>, has_resets: bool, notices: &mut Notices) -> Option<T> {
    let first = column.values.first()?;
    let last = column.values.last()?;
    if !has_resets || column.len() < 2 {
        return last.minus(first, notices);
    }
    // A first sample that is followed by a reset would cancel out, and its buckets need not fit the others.
    let mut amount = if is_reset_at(&column, 1) { last.clone() } else { last.minus(first, notices)? };
    for index in (2..column.len()).filter(|index| is_reset_at(&column, *index)) {
        amount = amount.plus(&column.values[index - 1], notices)?;
    }
    Some(amount)
}

/// Returns the factor that extends `amount` towards the ends of the window. It is the change up to the last sample,
/// from `zero_time` if that is known, and otherwise from the first sample.
#[inline]
fn extrapolation<T: Amount>(
    column: Column<'_, T>,
    window: &Window<'_>,
    amount: &T,
    change: Change,
    zero_time: Option<i64>,
) -> f64 {
    let first_time = column.times[0];
    let last_time = column.times[column.len() - 1];
    let sampled = (last_time - first_time) as f64;
    let interval = sampled / (column.len() - 1).max(1) as f64;
    // After a long gap, the series has begun or ended inside the range: on average, half an interval from its sample.
    let extension = |gap: i64| if (gap as f64) < interval * GAP_FACTOR { gap as f64 } else { interval / 2.0 };
    let after = extension(window.end - last_time);
    if let Some(zero_time) = zero_time {
        let counted = (last_time - zero_time) as f64;
        return (counted + after) / counted;
    }
    let mut before = extension(first_time - window.start);
    let first = column.values[0].size();
    if change != Change::Gauge && amount.size() > 0.0 && first >= 0.0 {
        // A counter was never below 0.
        before = before.min(sampled * (first / amount.size()));
    }
    (before + sampled + after) / sampled
}

/// Subtracts from `amount` what the first and the last interval between samples contribute outside of the window.
fn without_overhang<T: Amount>(
    mut amount: T,
    column: Column<'_, T>,
    window: &Window<'_>,
    has_resets: bool,
    notices: &mut Notices,
) -> Option<T> {
    let Some(last_pair) = column.len().checked_sub(2) else { return Some(amount) };
    let before_start = window.start - column.times[0];
    let after_end = column.times[last_pair + 1] - window.end;
    for (index, overhang) in [(0, before_start), (last_pair, after_end)] {
        if overhang > 0 {
            let pair = column.slice(index..index + 2);
            let share = overhang as f64 / (pair.times[1] - pair.times[0]) as f64;
            amount = amount.minus(&difference(pair, has_resets, notices)?.times(share), notices)?;
        }
    }
    Some(amount)
}
