//! The table of the aggregate functions of `stats`: their meaning, names and arguments.

use serde::{Deserialize, Serialize};

use super::{Fields, Syntax};

/// The functions of `stats`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Function {
    /// Number of events; with fields, of events in which at least one of them exists.
    Count,
    /// Number of events in which all of the fields are missing or empty.
    CountEmpty,
    /// Number of distinct combinations of values. Large counts are estimated to within about 1%.
    CountUniq,
    /// Sum of the numbers in the fields.
    Sum,
    /// Sum of the text lengths in bytes; without a field, of the whole message.
    SumLen,
    /// Mean of the numbers in the fields.
    Avg,
    /// Least value; numbers before text.
    Min,
    /// Greatest value.
    Max,
    /// `quantile(0.5)`.
    Median,
    /// The value below which a given share of the numbers lie. For many numbers, estimated to within 0.4%.
    /// Of n sorted numbers, it takes the one at index q × (n − 1), counted from 0 and rounded half up.
    Quantile,
    /// Like `Quantile`, but interpolates between the two nearest numbers, as in Loki.
    QuantileCont,
    /// Like `Quantile`, but returns the least number whose cumulative share exceeds the given one: that at index q × n,
    /// as in VictoriaLogs.
    QuantileHigh,
    /// The value of the second field in the row in which the first is least.
    MinBy,
    /// Like `MinBy`, for the greatest value.
    MaxBy,
    /// Counts per numeric range, as JSON text: `[{"range":"1.000e+00...1.136e+00","hits":3}]`. Ranges exclude their
    /// lower bound.
    Histogram,
    /// Events per second over the time bucket or the query's time range. For an open range, the span from the first to
    /// the last event of all groups is used. The span is at least one second. Fields are treated as in `Count`.
    Rate,
    /// Like `Rate`, for the sum of the numbers.
    RateSum,
    /// A list of the distinct values as text, numbers first.
    UniqValues,
    /// A list of all values as text, numbers first. Sorted, because unsorted rows have no defined order.
    Values,
    /// The value in the earliest event that has the field.
    First,
    /// The value in the latest event that has the field.
    Last,
    /// Population standard deviation.
    Stddev,
    /// Population variance.
    Variance,
}

pub(super) static FUNCTIONS: &[Syntax] = &[
    Syntax::new(&["count"], Function::Count, Fields::Any),
    Syntax::new(&["count_empty"], Function::CountEmpty, Fields::Some),
    Syntax::new(&["count_uniq", "count_distinct"], Function::CountUniq, Fields::Some).with_limit(),
    Syntax::new(&["sum"], Function::Sum, Fields::Some),
    Syntax::new(&["sum_len"], Function::SumLen, Fields::Any),
    Syntax::new(&["avg"], Function::Avg, Fields::Some),
    Syntax::new(&["min"], Function::Min, Fields::Some),
    Syntax::new(&["max"], Function::Max, Fields::Some),
    Syntax::new(&["min_by"], Function::MinBy, Fields::Two),
    Syntax::new(&["max_by"], Function::MaxBy, Fields::Two),
    Syntax::new(&["median"], Function::Median, Fields::Some),
    Syntax::new(&["quantile"], Function::Quantile, Fields::Some),
    Syntax::new(&["quantile_cont"], Function::QuantileCont, Fields::Some),
    Syntax::new(&["quantile_high"], Function::QuantileHigh, Fields::Some),
    Syntax::new(&["histogram"], Function::Histogram, Fields::One),
    Syntax::new(&["rate"], Function::Rate, Fields::Zero),
    Syntax::new(&["rate_sum"], Function::RateSum, Fields::Some),
    Syntax::new(&["uniq_values"], Function::UniqValues, Fields::Some).with_limit(),
    Syntax::new(&["values"], Function::Values, Fields::Some).with_limit(),
    Syntax::new(&["first", "earliest"], Function::First, Fields::One),
    Syntax::new(&["last", "latest"], Function::Last, Fields::One),
    Syntax::new(&["stddev", "stdev"], Function::Stddev, Fields::Some),
    Syntax::new(&["variance"], Function::Variance, Fields::Some),
];

/// Functions that only LogsQL has. They take any number of fields after the key.
pub(super) static LOGSQL_FUNCTIONS: &[Syntax] = &[
    Syntax::new(&["row_min"], Function::MinBy, Fields::Some),
    Syntax::new(&["row_max"], Function::MaxBy, Fields::Some),
];

/// Named percentiles.
const SHARES: [(&str, f64); 9] = [
    ("p1", 0.01),
    ("p5", 0.05),
    ("p10", 0.1),
    ("p25", 0.25),
    ("p50", 0.5),
    ("p75", 0.75),
    ("p90", 0.9),
    ("p95", 0.95),
    ("p99", 0.99),
];

/// Returns the quantile for a name such as `p95`.
pub(super) fn share_named(name: &str) -> Option<f64> {
    SHARES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, share)| *share)
}

impl Function {
    /// Whether a trailing `*` matches fields by prefix. True for functions that process each value independently.
    pub fn takes_wildcards(self) -> bool {
        use Function::{Count, CountEmpty, CountUniq, First, Last, MaxBy, MinBy, Rate};
        !matches!(self, Count | CountEmpty | CountUniq | First | Last | MaxBy | MinBy | Rate)
    }
}
