//! Errors in the values of a window rule.

use vigil_model::units::UnitError;
use vigil_query::ParseError;

use super::baseline::RECENT_MIN;
use crate::limits::WINDOW_LOOK_BACK_MAX;

const FIGURES: &str = "count, rate, sum of FIELD, avg of FIELD, min of FIELD, max of FIELD, median of FIELD, p99 of FIELD, \
                       different FIELD, share of 'FILTER', deviation of or anomaly of one of these, new FIELD, \
                       rarest FIELD, outlier by mix of FIELD";

/// Why the value of a rule's key is invalid.
#[derive(Debug, thiserror::Error)]
pub(super) enum KeyError {
    #[error(transparent)]
    Duration(#[from] UnitError),
    #[error("`{0}` is too long; choose a shorter time")]
    DurationTooLong(String),
    #[error("`{0}` must be between 10s and 7d")]
    WindowOutOfRange(String),
    #[error("`{0}` is not between 15s and 1d; nodes need time to report their counts")]
    GraceOutOfRange(String),
    #[error("`{text}` is {windows} windows; the look-back must be 1 to {WINDOW_LOOK_BACK_MAX}: choose another window")]
    LookBackOutOfRange { text: String, windows: i64 },
    #[error("{0}, nor `daily`, `weekly` or `weighted 6h`: these are the baselines that there are")]
    UnknownBaseline(#[source] Box<KeyError>),
    #[error("`{text}` compares with {windows} windows; at least {RECENT_MIN} are needed")]
    BaselineTooShort { text: String, windows: i64 },
    #[error(transparent)]
    Filter(#[from] ParseError),
    #[error("a rule's filter cannot contain pipes; remove what follows `|` and use `when`")]
    FilterWithPipes,
    #[error("a rule is evaluated for every window; remove the `_time` filter")]
    FilterWithTime,
    #[error("a rule cannot contain subqueries; write the values out")]
    FilterWithSubquery,
    #[error("the filter of the share: {0}")]
    ShareFilter(#[source] Box<KeyError>),
    #[error("`new` is not compared; write `when: new {operand}`")]
    NewWithThreshold { operand: String },
    #[error("`outlier` is not compared; remove the threshold")]
    OutlierWithThreshold,
    #[error("the score of an anomaly is between 0.5 and 1; write for example `> 0.7`, or no threshold")]
    NotAScore,
    #[error("`{text}` has no threshold; write for example `{subject} > 10`")]
    NoThreshold { text: String, subject: String },
    #[error("`{text}` takes no parentheses here; write `{name}`")]
    EmptyCall { text: String, name: String },
    #[error("`{text}` is not valid syntax here; write `{instead}`")]
    CallSyntax { text: String, instead: String },
    #[error("`{0}` is not a known aggregate; there are {FIGURES}")]
    UnknownAggregate(String),
    #[error("`{0}` is not the name of a field; quote a name with special characters")]
    NotAField(String),
    #[error("`{0}` is not a comparison; write for example `> 10`")]
    NotAComparison(String),
    #[error("`{text}` is not a number here; write for example {example}")]
    NotANumber { text: String, example: &'static str },
}
