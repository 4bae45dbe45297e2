//! Takes the windows of one group through the lifecycle of an alert. Each window is one observation, at its end.

use vigil_lifecycle::{Condition, Lifecycle, Occurrence, Timing};
use vigil_model::Timestamp;

use super::plan::Plan;
use super::series::Series;

/// The windows of one episode.
pub(super) struct Run {
    pub(super) first: i64,
    /// The last one in which the rule holds.
    pub(super) last: i64,
    /// Several runs share one if it is very long.
    pub(super) occurrence: Occurrence,
}

struct Fold<'p> {
    plan: &'p Plan,
    timing: Timing,
    lifecycle: Lifecycle,
    last_held: Option<i64>,
    runs: Vec<Run>,
}

impl Series {
    /// Returns the runs, if the rule is clear in all other windows up to `clear_until`. A very long run is split at
    /// fixed windows, so that it can be reported without its whole history. The first run may begin before the window
    /// `kept`, where a reported one did.
    pub(super) fn runs(&self, plan: &Plan, kept: i64, clear_until: i64) -> Vec<Run> {
        let timing = plan.window.timing.unwrap_or_default();
        let mut fold = Fold { plan, timing, lifecycle: Lifecycle::default(), last_held: None, runs: Vec::new() };
        if let Some(first) = self.first_of_evicted(kept) {
            let occurrence = Occurrence::beginning(fold.end_of(first));
            fold.lifecycle.adopt(Some(occurrence));
            fold.last_held = Some(kept - 1);
            fold.runs.push(Run { first, last: kept - 1, occurrence });
        }
        for (&number, _) in self.held.range(kept..) {
            fold.clear_until(number - 1);
            fold.hold(number);
        }
        fold.clear_until(clear_until);
        fold.runs
    }
}

impl Fold<'_> {
    fn end_of(&self, number: i64) -> Timestamp {
        self.plan.start(number + 1)
    }

    /// Returns the first window that ends at or after `time`.
    fn ending_at(&self, time: Timestamp) -> i64 {
        (time.0 - 1).div_euclid(self.plan.window.span)
    }

    fn observe(&mut self, condition: Condition, number: i64) {
        self.lifecycle.observe(condition, self.end_of(number), &self.timing);
        let Some(occurrence) = self.lifecycle.occurrence else { return };
        for run in self.runs.iter_mut().rev().take_while(|run| run.occurrence.since == occurrence.since) {
            run.occurrence = occurrence;
        }
    }

    /// Only the first of the clear windows, and the one that confirms the recovery, change anything.
    fn clear_until(&mut self, last: i64) {
        let Some(held) = self.last_held.filter(|held| *held < last) else { return };
        self.observe(Condition::Clear, held + 1);
        if let Some(due) = self.lifecycle.open().and_then(|open| open.resolves_at(&self.timing)) {
            self.observe(Condition::Clear, self.ending_at(due).min(last));
        }
    }

    fn hold(&mut self, number: i64) {
        self.last_held = Some(number);
        self.observe(Condition::Holds, number);
        let Some(occurrence) = self.lifecycle.open() else { return };
        let began = self.ending_at(occurrence.since);
        let cut = number - number.rem_euclid(self.plan.lasts);
        match self.runs.last_mut().filter(|run| run.occurrence.since == occurrence.since) {
            Some(run) if run.last >= cut || cut - began < self.plan.lasts => run.last = number,
            Some(_) => self.runs.push(Run { first: number, last: number, occurrence }),
            None => self.runs.push(Run { first: began, last: number, occurrence }),
        }
    }
}
