//! Errors of metric queries.

use crate::limits::{LOGQL_SAMPLES_MAX, LOGQL_SERIES_MAX, LOGQL_STEPS_MAX, LOGQL_WINDOWS_MAX};

/// Reason why a metric query cannot be evaluated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MetricError {
    /// A stage failed on a line, and the query does not handle such lines.
    #[error("pipeline error {0}; add | __error__=\"\" after the stage to skip such lines")]
    Pipeline(String),
    /// The caller asked to stop.
    #[error("the query was cancelled")]
    Stopped,
    /// The requested time range or step is invalid.
    #[error("the end is before the start, or the step is not positive; use start <= end and a step such as 15s")]
    Times,
    /// More steps than allowed.
    #[error(
        "{steps} steps between start and end; the limit is {LOGQL_STEPS_MAX}: use a larger step or a shorter time range"
    )]
    Steps {
        /// The requested number of steps.
        steps: u64,
    },
    /// Each event would be counted in too many windows.
    #[error(
        "every event would be in {windows} windows; the limit is {LOGQL_WINDOWS_MAX}: use a larger step or a shorter range"
    )]
    Windows {
        /// Number of windows per event.
        windows: u64,
    },
    /// More series than allowed.
    #[error("more than {LOGQL_SERIES_MAX} series: group by fewer labels, or select fewer streams")]
    Series,
    /// More samples than allowed.
    #[error("more than {LOGQL_SAMPLES_MAX} samples: use a larger step, a shorter time range or fewer labels")]
    Samples,
    /// Several series on one side match the same series on the other.
    #[error(
        "several series of the {side} side have the labels {labels}: \
         match on more labels, or write group_left or group_right"
    )]
    Matching {
        /// `left` or `right`.
        side: &'static str,
        /// The labels that they share.
        labels: String,
    },
    /// Two series would get the same labels.
    #[error("two series would have the same labels {labels}: keep a label that tells them apart")]
    Duplicate {
        /// The duplicated labels.
        labels: String,
    },
    /// A set operator has a scalar operand.
    #[error("`{operator}` combines series, and one side is a number: write vector(1) for a number as a series")]
    Set {
        /// The operator's symbol.
        operator: &'static str,
    },
    /// A vector function was given a scalar.
    #[error("`{function}` needs series, and this is a number: write vector(1) for a number as a series")]
    Number {
        /// The function's name.
        function: &'static str,
    },
}
