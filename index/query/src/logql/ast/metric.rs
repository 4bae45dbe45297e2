//! The syntax tree of metric queries.

use serde::{Deserialize, Serialize};

use super::{LabelFilter, LogQuery, Span, Whole};
use crate::series::{BinaryOperator, Grouping, Matching};

/// An expression that returns numbers.
#[derive(Clone, Debug, PartialEq)]
pub enum Metric {
    /// `rate({app="api"}[5m])`
    Range(Box<RangeAggregation>),
    /// `sum by (app) (…)`
    Vector(Box<VectorAggregation>),
    /// `a / b`
    Binary(Box<Binary>),
    /// `label_replace(v, "to", "$1", "from", "(.*)")`
    LabelReplace(Box<LabelReplace>),
    /// `vector(1)`: one series without labels.
    Constant(f64),
    /// `1`: a scalar, not a series.
    Literal(f64),
}

/// A function of the lines in a window of time.
#[derive(Clone, Debug, PartialEq)]
pub struct RangeAggregation {
    pub function: RangeFunction,
    /// The quantile of `quantile_over_time`.
    pub share: Option<f64>,
    /// The input lines and the window.
    pub range: LogRange,
    /// Labels that distinguish series; `None` for all of them.
    pub grouping: Option<Grouping>,
    /// Position in the query text.
    pub span: Span,
}

/// A range aggregation function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RangeFunction {
    /// `count_over_time`
    Count,
    /// `rate`: lines per second or, with `unwrap`, the sum of values per second.
    Rate,
    /// `rate_counter`
    RateCounter,
    /// `bytes_rate`
    BytesRate,
    /// `bytes_over_time`
    Bytes,
    /// `avg_over_time`
    Avg,
    /// `sum_over_time`
    Sum,
    /// `min_over_time`
    Min,
    /// `max_over_time`
    Max,
    /// `stdvar_over_time`
    Stdvar,
    /// `stddev_over_time`
    Stddev,
    /// `quantile_over_time`
    Quantile,
    /// `first_over_time`
    First,
    /// `last_over_time`
    Last,
    /// `absent_over_time`
    Absent,
}

/// A log query with a time window.
#[derive(Clone, Debug, PartialEq)]
pub struct LogRange {
    /// Selects the lines.
    pub query: LogQuery,
    /// Extracts a sample value from each line.
    pub unwrap: Option<Unwrap>,
    /// Window length in nanoseconds. Greater than 0.
    pub length: i64,
    /// How far back the window is moved, in nanoseconds.
    pub offset: i64,
}

/// `| unwrap duration(took) | took != "0s"`
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Unwrap {
    /// The label that holds the number.
    pub label: String,
    /// How the label's text is parsed.
    pub conversion: Conversion,
    /// Label filters after `unwrap`.
    pub filters: Vec<LabelFilter>,
}

/// How the text of an unwrapped label is parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Conversion {
    /// A plain number.
    None,
    /// `bytes(label)`: a size, in bytes.
    Bytes,
    /// `duration(label)`: a duration, in seconds.
    Duration,
    /// `duration_seconds(label)`: same as `Duration`.
    DurationSeconds,
}

/// A function of series.
#[derive(Clone, Debug, PartialEq)]
pub struct VectorAggregation {
    pub function: VectorFunction,
    /// The `k` of `topk`, `bottomk` and `approx_topk`.
    pub count: Option<u64>,
    /// The input series.
    pub inner: Metric,
    /// Labels to group by; `None` forms a single group.
    pub grouping: Option<Grouping>,
}

/// A vector aggregation function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VectorFunction {
    /// `sum`
    Sum,
    /// `avg`
    Avg,
    /// `min`
    Min,
    /// `max`
    Max,
    /// `count`
    Count,
    /// `stddev`
    Stddev,
    /// `stdvar`
    Stdvar,
    /// `topk`
    Topk,
    /// `bottomk`
    Bottomk,
    /// `approx_topk`; exact here.
    ApproxTopk,
    /// `sort`
    Sort,
    /// `sort_desc`
    SortDesc,
}

/// An operator between two expressions.
#[derive(Clone, Debug, PartialEq)]
pub struct Binary {
    pub left: Metric,
    pub operator: BinaryOperator,
    /// Whether a comparison returns 0 or 1 instead of dropping samples.
    pub bool_modifier: bool,
    /// Vector matching rules, if specified.
    pub matching: Option<Matching>,
    pub right: Metric,
}

/// Arguments of `label_replace`, which derives one label from another.
#[derive(Clone, Debug, PartialEq)]
pub struct LabelReplace {
    /// The input series.
    pub inner: Metric,
    /// The label that is written.
    pub to: String,
    /// Its value; `$1` and `${name}` are groups.
    pub replacement: String,
    /// The label that is read.
    pub from: String,
    /// Must match the whole value; otherwise the series is unchanged.
    pub regex: Whole,
}

impl RangeFunction {
    /// Every function with its name.
    pub const ALL: [(&'static str, RangeFunction); 15] = [
        ("count_over_time", RangeFunction::Count),
        ("rate", RangeFunction::Rate),
        ("rate_counter", RangeFunction::RateCounter),
        ("bytes_rate", RangeFunction::BytesRate),
        ("bytes_over_time", RangeFunction::Bytes),
        ("avg_over_time", RangeFunction::Avg),
        ("sum_over_time", RangeFunction::Sum),
        ("min_over_time", RangeFunction::Min),
        ("max_over_time", RangeFunction::Max),
        ("stdvar_over_time", RangeFunction::Stdvar),
        ("stddev_over_time", RangeFunction::Stddev),
        ("quantile_over_time", RangeFunction::Quantile),
        ("first_over_time", RangeFunction::First),
        ("last_over_time", RangeFunction::Last),
        ("absent_over_time", RangeFunction::Absent),
    ];

    /// Returns the function's name in LogQL.
    pub fn name(self) -> &'static str {
        let known = RangeFunction::ALL.iter().find(|(_, function)| *function == self);
        known.expect("every function is in the list").0
    }
}

impl VectorFunction {
    /// Every function with its name.
    pub const ALL: [(&'static str, VectorFunction); 12] = [
        ("sum", VectorFunction::Sum),
        ("avg", VectorFunction::Avg),
        ("min", VectorFunction::Min),
        ("max", VectorFunction::Max),
        ("count", VectorFunction::Count),
        ("stddev", VectorFunction::Stddev),
        ("stdvar", VectorFunction::Stdvar),
        ("topk", VectorFunction::Topk),
        ("bottomk", VectorFunction::Bottomk),
        ("approx_topk", VectorFunction::ApproxTopk),
        ("sort", VectorFunction::Sort),
        ("sort_desc", VectorFunction::SortDesc),
    ];

    /// Returns the function's name in LogQL.
    pub fn name(self) -> &'static str {
        let known = VectorFunction::ALL.iter().find(|(_, function)| *function == self);
        known.expect("every function is in the list").0
    }

    /// Whether it takes a number of series.
    pub fn counts(self) -> bool {
        matches!(self, VectorFunction::Topk | VectorFunction::Bottomk | VectorFunction::ApproxTopk)
    }
}
