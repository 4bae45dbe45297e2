//! Errors of operations on series.

use std::fmt;

use super::LabelSet;
use super::labels::shown;
use crate::limits::{SAMPLES_MAX, SERIES_MAX, STEPS_MAX};

/// Reason why series cannot be computed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SeriesError {
    /// The requested time range or step is invalid.
    #[error("the end is before the start, or the step is not positive; use start <= end and a step such as 15s")]
    InvalidTimes,
    /// More steps than allowed.
    #[error("{steps} steps between start and end; the limit is {STEPS_MAX}: use a larger step or a shorter time range")]
    TooManySteps {
        /// The requested number of steps.
        steps: u64,
    },
    /// More series than allowed.
    #[error("more than {SERIES_MAX} series: group by fewer labels, or select fewer streams")]
    TooManySeries,
    /// More samples than allowed.
    #[error("more than {SAMPLES_MAX} samples: use a larger step, a shorter time range or fewer labels")]
    TooManySamples,
    /// Several series on one side match the same series on the other.
    #[error(
        "several series of the {side} side have the labels {labels}: \
         match on more labels, or write group_left or group_right"
    )]
    AmbiguousMatch {
        /// The side that has several series.
        side: Side,
        /// The labels that they share.
        labels: String,
    },
    /// Two series would get the same labels.
    #[error("two series would have the same labels {labels}: keep a label that tells them apart")]
    DuplicateLabels {
        /// The duplicated labels.
        labels: String,
    },
    /// A set operator has a scalar operand.
    #[error("`{operator}` combines series, and one side is a number: write vector(1) for a number as a series")]
    ScalarOperand {
        /// The operator's symbol.
        operator: &'static str,
    },
    /// A function of series was given a scalar.
    #[error("`{function}` needs series, and this is a number: write vector(1) for a number as a series")]
    ScalarArgument {
        /// The function's name.
        function: &'static str,
    },
}

impl SeriesError {
    /// Returns the error for two series that both have these labels.
    pub fn duplicate(labels: &LabelSet) -> SeriesError {
        SeriesError::DuplicateLabels { labels: shown(labels) }
    }
}

/// A side of a binary operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Side {
    /// The operand before the operator.
    Left,
    /// The operand after the operator.
    Right,
}

impl fmt::Display for Side {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Side::Left => "left",
            Side::Right => "right",
        })
    }
}
