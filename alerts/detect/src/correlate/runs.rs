//! Determines when a correlation holds: runs of findings, made of overlapping matching windows.
//!
//! A window is a maximal set of findings within the correlation's span: no earlier or later finding fits in. A burst of
//! a hundred is therefore one window of a hundred, and not also one of five. Matching windows that share findings form
//! one run. The result depends only on the findings, not on their arrival order.

use vigil_model::Timestamp;

use super::occurrence::Occurrence;
use super::plan::Sliding;
use super::tally::Test;

/// The findings in an inclusive time range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Run {
    pub(super) from: Timestamp,
    pub(super) to: Timestamp,
}

impl Run {
    pub(super) fn of<'a>(&self, seen: &'a [Occurrence]) -> &'a [Occurrence] {
        let from = seen.partition_point(|occurrence| occurrence.time < self.from);
        let to = seen.partition_point(|occurrence| occurrence.time <= self.to);
        &seen[from..to]
    }
}

/// Returns the matching windows that start at or after `from`, in order.
pub(super) fn windows(sliding: &Sliding, seen: &[Occurrence], from: Timestamp) -> Vec<Run> {
    let first = seen.partition_point(|occurrence| occurrence.time < from);
    let (before, seen) = seen.split_at(first);
    // End of the previous window. A window that ends no later is contained in it.
    let mut reach = before.last().map(|last| last.time.0.saturating_add(sliding.span));
    let instants: Vec<&[Occurrence]> = seen.chunk_by(|a, b| a.time == b.time).collect();
    let mut test = Test::new(sliding, seen);
    let mut windows = Vec::new();
    let mut entered = 0;
    for instant in &instants {
        let from = instant[0].time;
        let within = |next: &&&[Occurrence]| next[0].time.0.saturating_sub(from.0) <= sliding.span;
        entered += instants[entered..].iter().take_while(within).inspect(|next| test.tally.enter(next)).count();
        let to = instants[entered - 1][0].time;
        if reach.is_none_or(|reach| to.0 > reach) && test.holds(from) {
            windows.push(Run { from, to });
        }
        reach = reach.max(Some(to.0));
        test.tally.leave(instant);
    }
    windows
}

/// Merges windows into runs. Long runs are split at fixed times, so that they can be computed without their whole
/// history.
pub(super) fn runs(sliding: &Sliding, windows: &[Run]) -> Vec<Run> {
    let mut runs = Vec::<Run>::new();
    for window in windows {
        match runs.last_mut() {
            Some(run) if window.from <= run.to => run.to = window.to,
            _ => runs.push(*window),
        }
    }
    runs.iter().flat_map(|run| cut(run, sliding.lasts())).collect()
}

/// Splits a run at each multiple of `lasts` by which it has lasted at least that long.
fn cut(run: &Run, lasts: i64) -> Vec<Run> {
    let mut pieces = Vec::new();
    let mut rest = *run;
    let whole = rest.from.0.div_euclid(lasts) + i64::from(rest.from.0.rem_euclid(lasts) > 0);
    let mut next = whole.saturating_add(1).checked_mul(lasts);
    while let Some(end) = next.filter(|end| *end <= rest.to.0) {
        pieces.push(Run { from: rest.from, to: Timestamp(end - 1) });
        rest.from = Timestamp(end);
        next = end.checked_add(lasts);
    }
    pieces.push(rest);
    pieces
}

/// Returns the times at which the findings of the preceding span satisfy the test. This is what outer correlations see.
pub(super) fn moments(sliding: &Sliding, seen: &[Occurrence]) -> Vec<Timestamp> {
    let instants: Vec<&[Occurrence]> = seen.chunk_by(|a, b| a.time == b.time).collect();
    let mut test = Test::new(sliding, seen);
    let mut moments = Vec::new();
    let mut left = 0;
    for instant in &instants {
        let now = instant[0].time;
        test.tally.enter(instant);
        while now.0.saturating_sub(instants[left][0].time.0) > sliding.span {
            test.tally.leave(instants[left]);
            left += 1;
        }
        if test.holds(instants[left][0].time) {
            moments.push(now);
        }
    }
    moments
}
