//! Functions that compute one sample from the samples of a series in a window of time.

mod amount;
mod anomaly;
mod changes;
mod estimate;
mod over_time;
mod rate;
mod samples;
mod start_times;
mod trend;

pub(crate) use amount::interpolate;
pub(crate) use samples::{Sample, SampleValue, Window, Windows};

use self::rate::Change;
use crate::annotation::Notices;
use crate::ast::Edges;
use crate::value::seconds;
use crate::{Value, statistics};

/// A function of a range vector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WindowFunction {
    AnomalyExpected,
    AnomalyScore,
    Avg,
    Changes,
    Count,
    Delta,
    Deriv,
    First,
    Idelta,
    Increase,
    Irate,
    Last,
    Mad,
    Max,
    Min,
    Predict,
    Present,
    Quantile,
    Rate,
    Resets,
    Smooth,
    Stddev,
    Stdvar,
    Sum,
    TimeOfFirst,
    TimeOfLast,
    TimeOfMax,
    TimeOfMin,
}

/// What a function gets besides its window.
#[derive(Debug, Default)]
pub(crate) struct Context {
    /// The time of the step, which `offset` and `@` do not move.
    pub(crate) time: i64,
    /// The values of its scalar arguments at this step.
    pub(crate) parameters: [f64; 2],
    pub(crate) notices: Notices,
    /// Room for a copy of the window's floats.
    scratch: Vec<f64>,
}

impl WindowFunction {
    /// Whether it is defined for a range with these edges.
    pub(crate) fn supports(self, edges: Edges) -> bool {
        match self {
            WindowFunction::Rate | WindowFunction::Increase | WindowFunction::Delta => true,
            WindowFunction::Changes | WindowFunction::Resets => edges != Edges::Smoothed,
            _ => edges == Edges::Plain,
        }
    }

    /// Whether its result is a sample of the same metric.
    pub(crate) fn keeps_name(self) -> bool {
        matches!(self, WindowFunction::First | WindowFunction::Last)
    }

    /// Computes the sample of a window that is not empty.
    pub(crate) fn apply(self, window: &Window<'_>, context: &mut Context) -> Option<Value> {
        let notices = &mut context.notices;
        match self {
            WindowFunction::Rate => rate::over_range(window, Change::CounterPerSecond, notices),
            WindowFunction::Increase => rate::over_range(window, Change::Counter, notices),
            WindowFunction::Delta => rate::over_range(window, Change::Gauge, notices),
            WindowFunction::Irate => rate::of_last_two(window, Change::CounterPerSecond, notices),
            WindowFunction::Idelta => rate::of_last_two(window, Change::Gauge, notices),
            WindowFunction::Sum => over_time::total(window, notices).sum(notices),
            WindowFunction::Avg => over_time::total(window, notices).mean(notices),
            WindowFunction::First => Some(window.samples().next()?.value.to_value()),
            WindowFunction::Last => Some(window.last()?.value.to_value()),
            _ => self.float_result(window, context).map(Value::Float),
        }
    }

    fn float_result(self, window: &Window<'_>, context: &mut Context) -> Option<f64> {
        match self {
            WindowFunction::Changes => Some(changes::changes(window) as f64),
            WindowFunction::Resets => Some(changes::resets(window) as f64),
            WindowFunction::Count => Some(window.len() as f64),
            WindowFunction::Present => Some(1.0),
            WindowFunction::TimeOfFirst => Some(seconds(window.samples().next()?.time)),
            WindowFunction::TimeOfLast => Some(seconds(window.last()?.time)),
            _ => self.of_floats(window, context),
        }
    }

    /// Computes the functions that ignore histograms.
    fn of_floats(self, window: &Window<'_>, context: &mut Context) -> Option<f64> {
        let floats = window.only_floats(&mut context.notices)?;
        let [first, second] = context.parameters;
        match self {
            WindowFunction::Min => floats.values.iter().copied().reduce(f64::min),
            WindowFunction::Max => floats.values.iter().copied().reduce(f64::max),
            WindowFunction::TimeOfMin => over_time::time_of_extreme(floats, f64::min),
            WindowFunction::TimeOfMax => over_time::time_of_extreme(floats, f64::max),
            WindowFunction::Stdvar => over_time::variance(floats.values),
            WindowFunction::Stddev => over_time::variance(floats.values).map(f64::sqrt),
            WindowFunction::Quantile => statistics::quantile(first, context.copy_of(floats.values)),
            WindowFunction::Mad => over_time::median_deviation(context.copy_of(floats.values)),
            WindowFunction::AnomalyExpected => Some(anomaly::verdict(floats)?.expected),
            WindowFunction::AnomalyScore => Some(anomaly::verdict(floats)?.score),
            WindowFunction::Deriv => Some(trend::Line::through(floats)?.slope),
            WindowFunction::Predict => Some(trend::Line::through(floats)?.value_at(context.time, first)),
            WindowFunction::Smooth => trend::smoothed(floats.values, first, second),
            _ => unreachable!("{self:?} also accepts histograms"),
        }
    }
}

impl Context {
    fn copy_of(&mut self, values: &[f64]) -> &mut [f64] {
        self.scratch.clear();
        self.scratch.extend_from_slice(values);
        &mut self.scratch
    }
}
