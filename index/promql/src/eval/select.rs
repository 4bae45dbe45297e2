//! Reads series from the storage, and evaluates instant selectors.

use std::ops::ControlFlow;

use vigil_query::series::Steps;

use super::demand::note_provenance;
use super::{Evaluator, Result, Row, Sink};
use crate::annotation::Notices;
use crate::ast::{At, Edges, Expr, Selector, Shift};
use crate::limits::STORAGE_WARNINGS_MAX;
use crate::value::seconds;
use crate::window::{Sample, SampleValue, Windows, interpolate};
use crate::{Demand, EvalErrorKind, LabelMatcher, Run, Selection, Value, is_stale};

/// The modifiers `@` and `offset` in milliseconds.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Timing {
    at: Option<i64>,
    offset: i64,
}

impl Timing {
    /// Returns the time at which samples are looked up for the step at `time`.
    pub(super) fn reference(&self, time: i64) -> i64 {
        self.at.unwrap_or(time) - self.offset
    }

    /// Returns the timing of a selector with the modifiers `inner`, inside a subquery with these.
    pub(super) fn around(self, inner: Timing) -> Timing {
        if inner.is_fixed() { inner } else { Timing { at: self.at, offset: self.offset + inner.offset } }
    }

    /// Whether all steps see the same samples.
    pub(super) fn is_fixed(&self) -> bool {
        self.at.is_some()
    }
}

/// What an instant selector takes from the sample that it finds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reading {
    Value,
    Time,
    StartTime,
}

/// An instant selector, ready to run.
pub(super) struct Lookup<'a> {
    pub(super) matchers: &'a [LabelMatcher],
    pub(super) timing: Timing,
    pub(super) reading: Reading,
    pub(super) is_smoothed: bool,
}

impl Reading {
    /// Returns `None` for a stale marker.
    #[inline]
    fn of(self, sample: Sample<'_>) -> Option<Value> {
        if matches!(sample.value, SampleValue::Float(float) if is_stale(float)) {
            return None;
        }
        Some(match self {
            Reading::Value => sample.value.to_value(),
            Reading::Time => Value::Float(seconds(sample.time)),
            Reading::StartTime => Value::Float(seconds(sample.start_time)),
        })
    }
}

impl Evaluator<'_> {
    pub(super) fn timing(&self, shift: &Shift) -> Result<Timing> {
        let at = shift.at.map(|at| match at {
            At::Milliseconds(time) => time,
            At::Start => self.times.start,
            At::End => self.times.end,
        });
        let offset = shift.offset.as_ref().map_or(Ok(0), |offset| offset.as_offset(&self.times))?;
        Ok(Timing { at, offset })
    }

    /// Passes the selected samples of each series to `visit`.
    pub(super) fn select(&self, selection: &Selection<'_>, visit: &mut dyn FnMut(Run<'_>) -> Result<()>) -> Result<()> {
        let mut outcome = Ok(());
        let warnings = self.storage.select(selection, &mut |run| {
            if outcome.is_ok() {
                outcome = self.visit_selected(run, selection, visit);
            }
            if outcome.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        outcome?;
        let mut all_warnings = self.storage_warnings.borrow_mut();
        for warning in warnings.map_err(EvalErrorKind::Storage)? {
            if all_warnings.len() < STORAGE_WARNINGS_MAX {
                all_warnings.insert(warning);
            }
        }
        Ok(())
    }

    fn visit_selected(
        &self,
        run: Run<'_>,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> Result<()>,
    ) -> Result<()> {
        self.budget.spend(run.labels.len())?;
        let Some(run) = run.selected(selection) else { return Ok(()) };
        self.budget.spend(run.floats.len() + run.histograms.len())?;
        visit(run)
    }

    pub(super) fn instant_selector(
        &self,
        expr: &Expr,
        selector: &Selector,
        reading: Reading,
        steps: &Steps,
        sink: Sink<'_>,
    ) -> Result<()> {
        let timing = self.timing(&selector.shift)?;
        let is_smoothed = selector.edges == Edges::Smoothed && reading == Reading::Value;
        self.look_up(expr, Lookup { matchers: &selector.matchers, timing, reading, is_smoothed }, steps, sink)
    }

    /// Streams, for each step, the latest sample within the lookback, unless that is a stale marker.
    pub(super) fn look_up(&self, expr: &Expr, lookup: Lookup<'_>, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let Lookup { matchers, timing, reading, is_smoothed } = lookup;
        let lookback = self.options.lookback;
        let selection = Selection {
            matchers,
            start: timing.reference(steps.start) - lookback + 1,
            end: timing.reference(steps.last()) + if is_smoothed { lookback } else { 0 },
            demand: if is_smoothed { Demand::SAMPLES } else { self.instant_demand(timing, steps) },
        };
        let _reservation = self.budget.reserve::<Option<Value>>(steps.count())?;
        let mut values = vec![None; steps.count()];
        let mut notices = Notices::default();
        self.select(&selection, &mut |run| {
            self.budget.spend(values.len())?;
            let mut past = Windows::new(&run, lookback, Edges::Plain, lookback);
            let mut future = Windows::new(&run, lookback, Edges::Plain, lookback);
            for (slot, time) in values.iter_mut().zip(steps.times()) {
                let time = timing.reference(time);
                let latest = past.looking_back_from(time).and_then(|window| window.last());
                *slot = latest.and_then(|sample| reading.of(sample));
                if is_smoothed
                    && let Some(before) = latest.filter(|sample| sample.time < time && slot.is_some())
                    && let Some(after) = future.ending_at(time + lookback).and_then(|window| window.samples().next())
                    && reading.of(after).is_some()
                {
                    *slot = interpolate(before, after, time, &mut notices);
                }
            }
            note_provenance(&run, selection.demand, &mut notices);
            let row = Row { labels: run.labels, drops_name: reading != Reading::Value, values: &mut values };
            self.annotate_all(&mut notices, expr, row.metric());
            sink(row)
        })
    }
}
