//! Dispatches the functions that return an instant vector, and evaluates those of single samples.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;
use vigil_query::series::Steps;

use super::select::Reading;
use super::{Evaluator, Result, Sink};
use crate::Value;
use crate::ast::{Call, Expr};
use crate::function::Function;
use crate::statistics::{max, min};
use crate::value::seconds;

impl Evaluator<'_> {
    pub(super) fn call(&self, expr: &Expr, call: &Call, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let arguments = &call.arguments[..];
        match call.signature.function {
            Function::OfFloat(compute) => self.map_floats(&arguments[0], steps, sink, |_, value| Some(compute(value))),
            Function::OfDate(field) => self.date(field, arguments.first(), steps, sink),
            Function::OfHistogram(compute) => {
                self.map_samples(&arguments[0], steps, sink, |_, value| Some(compute(value.histogram()?).into()))
            }
            Function::OfWindow(function) => self.window_call(function, call, steps, sink),
            Function::Absent => self.absent(&arguments[0], steps, sink),
            Function::Clamp => self.clamp(&arguments[0], arguments.get(1), arguments.get(2), steps, sink),
            Function::ClampMax => self.clamp(&arguments[0], None, arguments.get(1), steps, sink),
            Function::ClampMin => self.clamp(&arguments[0], arguments.get(1), None, steps, sink),
            Function::HistogramFraction => self.histogram_fraction(arguments, steps, sink),
            Function::HistogramQuantile => self.histogram_quantile(arguments, steps, sink),
            Function::HistogramQuantiles => self.histogram_quantiles(arguments, steps, sink),
            Function::Info => self.info(&arguments[0], arguments.get(1), steps, sink),
            Function::LabelJoin => self.label_join(arguments, steps, sink),
            Function::LabelReplace => self.label_replace(arguments, steps, sink),
            Function::Round => self.round(&arguments[0], arguments.get(1), steps, sink),
            Function::Sort(direction) => self.sort(expr, &arguments[0], direction, steps, sink),
            Function::SortByLabel(direction) => self.sort_by_label(expr, arguments, direction, steps, sink),
            Function::StartTimestamp => self.timestamp(&arguments[0], Reading::StartTime, steps, sink),
            Function::Timestamp => self.timestamp(&arguments[0], Reading::Time, steps, sink),
            Function::Vector => self.scalar_as_vector(&arguments[0], steps, sink),
            Function::Scalar(_) => unreachable!("the parser has checked that this function returns a vector"),
        }
    }

    /// Replaces each float with `compute(step, float)`, and removes histograms.
    fn map_floats(
        &self,
        expr: &Expr,
        steps: &Steps,
        sink: Sink<'_>,
        compute: impl Fn(usize, f64) -> Option<f64>,
    ) -> Result<()> {
        self.map_samples(expr, steps, sink, |step, value| compute(step, value.float()?).map(Value::Float))
    }

    /// Evaluates a part of a date: that of each sample of `times`, or else that of each step.
    fn date(&self, field: fn(DateTime) -> i16, times: Option<&Expr>, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let compute = |seconds: f64| date_of(seconds).map_or(f64::NAN, |date| field(date).into());
        match times {
            Some(times) => self.map_floats(times, steps, sink, |_, value| Some(compute(value))),
            None => self.emit_unlabelled(steps, sink, |step| compute(seconds(steps.time(step)))),
        }
    }

    fn clamp(
        &self,
        expr: &Expr,
        lower: Option<&Expr>,
        upper: Option<&Expr>,
        steps: &Steps,
        sink: Sink<'_>,
    ) -> Result<()> {
        let lower = lower.map_or_else(|| self.constant(f64::NEG_INFINITY, steps), |lower| self.scalar(lower, steps))?;
        let upper = upper.map_or_else(|| self.constant(f64::INFINITY, steps), |upper| self.scalar(upper, steps))?;
        self.map_floats(expr, steps, sink, |step, value| {
            if lower[step] > upper[step] { None } else { Some(max(lower[step], min(upper[step], value))) }
        })
    }

    fn round(&self, expr: &Expr, unit: Option<&Expr>, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let unit = unit.map_or_else(|| self.constant(1.0, steps), |unit| self.scalar(unit, steps))?;
        self.map_floats(expr, steps, sink, |step, value| {
            // The inverse of a unit such as 0.1 is exact, so the result is the float nearest to the decimal.
            let per_unit = 1.0 / unit[step];
            Some((value * per_unit + 0.5).floor() / per_unit)
        })
    }

    /// Only stored samples have a time of their own and a start time. Computed ones have the time of their step.
    fn timestamp(&self, expr: &Expr, reading: Reading, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        match expr.selector() {
            Some(selector) => self.instant_selector(expr, selector, reading, steps, sink),
            None if reading == Reading::StartTime => Ok(()),
            None => self.map_samples(expr, steps, sink, |step, _| Some(seconds(steps.time(step)).into())),
        }
    }
}

/// Returns the date in UTC, if the year has at most four digits.
fn date_of(seconds: f64) -> Option<DateTime> {
    if seconds.is_nan() {
        return None;
    }
    Timestamp::from_second(seconds as i64).ok().map(|time| Offset::UTC.to_datetime(time))
}
