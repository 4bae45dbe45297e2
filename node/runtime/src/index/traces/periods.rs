//! Arranges the summaries of spans by the period in which they count, and limits their names.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_traces::statistics::{NameLimit, STEPS_PER_DAY, Steps, Summary};

/// In which step a span counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Counted {
    AtStart,
    /// A span arrives only after its end. Counted at its start, a slow one would lie before the range of an alert.
    AtEnd,
}

pub(super) struct Periods {
    steps: Range<i64>,
    counted: Counted,
    /// By their first steps, the periods in which spans that start later may still count.
    unfinished: BTreeMap<i64, Summary>,
    names: NameLimit,
    /// The day of the last finished period.
    day: Option<i64>,
}

impl Periods {
    pub(super) fn new(steps: Range<i64>, counted: Counted) -> Periods {
        Periods { steps, counted, unfinished: BTreeMap::new(), names: NameLimit::default(), day: None }
    }

    pub(super) fn add(&mut self, started: &Steps) {
        for (extent, summary) in started {
            let step = if self.counted == Counted::AtEnd { extent.end } else { extent.start };
            if self.steps.contains(&step) {
                self.unfinished.entry(step).or_default().merge(summary);
            }
        }
    }

    /// Makes one period of an hour. The spans that reach into it would otherwise claim their names after all of its own.
    pub(super) fn join(&mut self, hour: Range<i64>) {
        let mut within = self.unfinished.split_off(&(hour.start + 1));
        let mut later = within.split_off(&hour.end);
        self.unfinished.append(&mut later);
        for summary in within.values() {
            self.unfinished.entry(hour.start).or_default().merge(summary);
        }
    }

    /// Visits the periods before a step, in order.
    pub(super) fn finish_before(&mut self, end: i64, visit: &mut impl FnMut(i64, &Summary)) {
        let later = self.unfinished.split_off(&end);
        for (step, summary) in std::mem::replace(&mut self.unfinished, later) {
            let day = Some(step.div_euclid(STEPS_PER_DAY));
            // Series count from midnight, and must have the same names in every query.
            if self.counted == Counted::AtEnd && day != self.day {
                self.names = NameLimit::default();
            }
            self.day = day;
            visit(step, &self.names.apply(summary));
        }
    }
}
