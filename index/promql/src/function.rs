//! The table of functions, with their parameters.

use jiff::civil::DateTime;
use vigil_query::series::Direction;

use self::Parameter::{LabelName, Matchers, Range, Regex, Scalar, Text, Vector};
use crate::limits::ARGUMENTS_MAX;
use crate::window::WindowFunction;
use crate::{Histogram, ValueType};

/// A function as queries call it.
#[derive(Debug)]
pub(crate) struct Signature {
    pub(crate) name: &'static str,
    /// If there may be more arguments than parameters, the last one is repeated.
    pub(crate) parameters: &'static [Parameter],
    pub(crate) arguments_min: usize,
    pub(crate) arguments_max: usize,
    pub(crate) function: Function,
}

/// What an argument must be.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Parameter {
    Scalar,
    Vector,
    Range,
    Text,
    /// A string that is not empty.
    LabelName,
    /// A string that is a regular expression.
    Regex,
    /// Label matchers in braces, which may all match the empty string.
    Matchers,
}

/// What a function computes.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Function {
    /// A float from each float.
    OfFloat(fn(f64) -> f64),
    /// A float from each float, taken as a time in UTC.
    OfDate(fn(DateTime) -> i16),
    /// A float from each native histogram.
    OfHistogram(fn(&Histogram) -> f64),
    /// A sample from each window of a range vector.
    OfWindow(WindowFunction),
    /// A scalar.
    Scalar(ScalarFunction),
    Absent,
    Clamp,
    ClampMax,
    ClampMin,
    HistogramFraction,
    HistogramQuantile,
    HistogramQuantiles,
    Info,
    LabelJoin,
    LabelReplace,
    Round,
    Sort(Direction),
    SortByLabel(Direction),
    StartTimestamp,
    Timestamp,
    Vector,
}

/// The functions that return a scalar.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ScalarFunction {
    End,
    MaxOf,
    MinOf,
    Pi,
    Range,
    Scalar,
    Start,
    Step,
    Time,
}

impl Signature {
    pub(crate) fn named(name: &str) -> Option<&'static Signature> {
        FUNCTIONS.iter().find(|signature| signature.name == name)
    }

    const fn new(name: &'static str, parameters: &'static [Parameter], function: Function) -> Signature {
        Signature { name, parameters, arguments_min: parameters.len(), arguments_max: parameters.len(), function }
    }

    const fn with_arguments(self, arguments_min: usize, arguments_max: usize) -> Signature {
        Signature { arguments_min, arguments_max, ..self }
    }
}

impl Parameter {
    pub(crate) fn value_type(self) -> ValueType {
        match self {
            Scalar => ValueType::Scalar,
            Vector | Matchers => ValueType::InstantVector,
            Range => ValueType::RangeVector,
            Text | LabelName | Regex => ValueType::String,
        }
    }
}

impl Function {
    pub(crate) fn result(self) -> ValueType {
        if matches!(self, Function::Scalar(_)) { ValueType::Scalar } else { ValueType::InstantVector }
    }
}

const fn of_float(name: &'static str, compute: fn(f64) -> f64) -> Signature {
    Signature::new(name, &[Vector], Function::OfFloat(compute))
}

const fn of_date(name: &'static str, compute: fn(DateTime) -> i16) -> Signature {
    Signature::new(name, &[Vector], Function::OfDate(compute)).with_arguments(0, 1)
}

const fn of_histogram(name: &'static str, compute: fn(&Histogram) -> f64) -> Signature {
    Signature::new(name, &[Vector], Function::OfHistogram(compute))
}

const fn of_window(name: &'static str, function: WindowFunction) -> Signature {
    Signature::new(name, &[Range], Function::OfWindow(function))
}

const fn scalar(name: &'static str, parameters: &'static [Parameter], function: ScalarFunction) -> Signature {
    Signature::new(name, parameters, Function::Scalar(function))
}

static FUNCTIONS: &[Signature] = &[
    of_float("abs", f64::abs),
    of_float("acos", f64::acos),
    of_float("acosh", f64::acosh),
    of_float("asin", f64::asin),
    of_float("asinh", f64::asinh),
    of_float("atan", f64::atan),
    of_float("atanh", f64::atanh),
    of_float("ceil", f64::ceil),
    of_float("cos", f64::cos),
    of_float("cosh", f64::cosh),
    of_float("deg", f64::to_degrees),
    of_float("exp", f64::exp),
    of_float("floor", f64::floor),
    of_float("ln", f64::ln),
    of_float("log10", f64::log10),
    of_float("log2", f64::log2),
    of_float("rad", f64::to_radians),
    of_float("sgn", |value| if value == 0.0 { value } else { value.signum() }),
    of_float("sin", f64::sin),
    of_float("sinh", f64::sinh),
    of_float("sqrt", f64::sqrt),
    of_float("tan", f64::tan),
    of_float("tanh", f64::tanh),
    of_date("day_of_month", |time| time.day().into()),
    of_date("day_of_week", |time| time.weekday().to_sunday_zero_offset().into()),
    of_date("day_of_year", DateTime::day_of_year),
    of_date("days_in_month", |time| time.days_in_month().into()),
    of_date("hour", |time| time.hour().into()),
    of_date("minute", |time| time.minute().into()),
    of_date("month", |time| time.month().into()),
    of_date("year", DateTime::year),
    of_histogram("histogram_avg", |histogram| histogram.sum / histogram.count),
    of_histogram("histogram_count", |histogram| histogram.count),
    of_histogram("histogram_stddev", |histogram| histogram.variance().sqrt()),
    of_histogram("histogram_stdvar", Histogram::variance),
    of_histogram("histogram_sum", |histogram| histogram.sum),
    of_window("anomaly_expected", WindowFunction::AnomalyExpected),
    of_window("anomaly_score", WindowFunction::AnomalyScore),
    of_window("avg_over_time", WindowFunction::Avg),
    of_window("changes", WindowFunction::Changes),
    of_window("count_over_time", WindowFunction::Count),
    of_window("delta", WindowFunction::Delta),
    of_window("deriv", WindowFunction::Deriv),
    of_window("first_over_time", WindowFunction::First),
    of_window("idelta", WindowFunction::Idelta),
    of_window("increase", WindowFunction::Increase),
    of_window("irate", WindowFunction::Irate),
    of_window("last_over_time", WindowFunction::Last),
    of_window("mad_over_time", WindowFunction::Mad),
    of_window("max_over_time", WindowFunction::Max),
    of_window("min_over_time", WindowFunction::Min),
    of_window("present_over_time", WindowFunction::Present),
    of_window("rate", WindowFunction::Rate),
    of_window("resets", WindowFunction::Resets),
    of_window("stddev_over_time", WindowFunction::Stddev),
    of_window("stdvar_over_time", WindowFunction::Stdvar),
    of_window("sum_over_time", WindowFunction::Sum),
    of_window("ts_of_first_over_time", WindowFunction::TimeOfFirst),
    of_window("ts_of_last_over_time", WindowFunction::TimeOfLast),
    of_window("ts_of_max_over_time", WindowFunction::TimeOfMax),
    of_window("ts_of_min_over_time", WindowFunction::TimeOfMin),
    Signature::new(
        "double_exponential_smoothing",
        &[Range, Scalar, Scalar],
        Function::OfWindow(WindowFunction::Smooth),
    ),
    Signature::new("predict_linear", &[Range, Scalar], Function::OfWindow(WindowFunction::Predict)),
    Signature::new("quantile_over_time", &[Scalar, Range], Function::OfWindow(WindowFunction::Quantile)),
    scalar("end", &[], ScalarFunction::End),
    scalar("max_of", &[Scalar, Scalar], ScalarFunction::MaxOf),
    scalar("min_of", &[Scalar, Scalar], ScalarFunction::MinOf),
    scalar("pi", &[], ScalarFunction::Pi),
    scalar("range", &[], ScalarFunction::Range),
    scalar("scalar", &[Vector], ScalarFunction::Scalar),
    scalar("start", &[], ScalarFunction::Start),
    scalar("step", &[], ScalarFunction::Step),
    scalar("time", &[], ScalarFunction::Time),
    Signature::new("absent", &[Vector], Function::Absent),
    Signature::new("absent_over_time", &[Range], Function::Absent),
    Signature::new("clamp", &[Vector, Scalar, Scalar], Function::Clamp),
    Signature::new("clamp_max", &[Vector, Scalar], Function::ClampMax),
    Signature::new("clamp_min", &[Vector, Scalar], Function::ClampMin),
    Signature::new("histogram_fraction", &[Scalar, Scalar, Vector], Function::HistogramFraction),
    Signature::new("histogram_quantile", &[Scalar, Vector], Function::HistogramQuantile),
    Signature::new("histogram_quantiles", &[Vector, LabelName, Scalar], Function::HistogramQuantiles)
        .with_arguments(3, 12),
    Signature::new("info", &[Vector, Matchers], Function::Info).with_arguments(1, 2),
    Signature::new("label_join", &[Vector, LabelName, Text, LabelName], Function::LabelJoin)
        .with_arguments(3, ARGUMENTS_MAX),
    Signature::new("label_replace", &[Vector, LabelName, Text, Text, Regex], Function::LabelReplace),
    Signature::new("round", &[Vector, Scalar], Function::Round).with_arguments(1, 2),
    Signature::new("sort", &[Vector], Function::Sort(Direction::Ascending)),
    Signature::new("sort_by_label", &[Vector, Text], Function::SortByLabel(Direction::Ascending))
        .with_arguments(1, ARGUMENTS_MAX),
    Signature::new("sort_by_label_desc", &[Vector, Text], Function::SortByLabel(Direction::Descending))
        .with_arguments(1, ARGUMENTS_MAX),
    Signature::new("sort_desc", &[Vector], Function::Sort(Direction::Descending)),
    Signature::new("start_timestamp", &[Vector], Function::StartTimestamp),
    Signature::new("timestamp", &[Vector], Function::Timestamp),
    Signature::new("vector", &[Scalar], Function::Vector),
];
