//! Errors of parsing and evaluation, with their position in the query.

use std::fmt;

use vigil_query::ParseError;
use vigil_query::series::SeriesError;

use crate::limits::LABEL_BYTES_MAX;
use crate::{DurationError, StorageError, ValueType};

/// A place in the text of a query. Both numbers start at 1, and columns count characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    pub line: usize,
    pub column: usize,
}

impl Position {
    /// Returns the position of the byte `offset` in `text`.
    pub(crate) fn of(text: &str, offset: usize) -> Position {
        let before = text.get(..offset).unwrap_or(text);
        let line_start = before.rfind('\n').map_or(0, |at| at + 1);
        Position { line: before.matches('\n').count() + 1, column: before[line_start..].chars().count() + 1 }
    }
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.line, self.column)
    }
}

/// Reason why a text is not a valid query.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct SyntaxError {
    pub position: Position,
    /// The message, hint and byte range, which [`ParseError::render`] draws below the query.
    pub detail: ParseError,
}

impl fmt::Display for SyntaxError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.position, self.detail.message)?;
        self.detail.hint.iter().try_for_each(|hint| write!(f, "; {hint}"))
    }
}

/// A failed evaluation.
#[derive(Debug, thiserror::Error)]
pub struct EvalError {
    pub kind: EvalErrorKind,
    /// The innermost expression that was being evaluated, if the error belongs to one.
    pub position: Option<Position>,
}

/// Reason why a valid query has no result.
#[derive(Debug, thiserror::Error)]
pub enum EvalErrorKind {
    /// The steps are invalid, or series cannot be matched or told apart.
    #[error(transparent)]
    Series(#[from] SeriesError),
    /// The storage failed.
    #[error("cannot read samples: {0}")]
    Storage(#[source] StorageError),
    /// A range, an offset or a step is invalid.
    #[error(transparent)]
    Duration(#[from] DurationError),
    /// The caller asked to stop.
    #[error("the query was cancelled")]
    Cancelled,
    /// The query needs more memory than allowed.
    #[error("the query holds more than {limit} samples at once: use a larger step, a shorter range or fewer series")]
    TooManySamples { limit: usize },
    /// A label value would be too long.
    #[error("the new label value could be longer than {LABEL_BYTES_MAX} bytes")]
    LabelTooLong,
    /// The time of the query is too far from 1970.
    #[error("the time of the query is out of range")]
    TimeOutOfRange,
    /// A range query has a result that cannot be given for each step.
    #[error("a range query must return a scalar or an instant vector, and this is {0}")]
    NotSteppable(ValueType),
    /// A number that a function or an aggregation was given is invalid.
    #[error("{parameter} must be {expected}, and is {value}")]
    InvalidParameter { parameter: &'static str, expected: &'static str, value: f64 },
    /// Two series of an info metric describe the same target, and neither is newer.
    #[error("several series of `{metric}` have the same `job` and `instance`, and samples of the same time")]
    AmbiguousInfo { metric: String },
    /// Two info series give different values for one label.
    #[error("several info series give different values for the label `{label}`")]
    ConflictingInfo { label: String },
}

impl<Kind: Into<EvalErrorKind>> From<Kind> for EvalError {
    fn from(kind: Kind) -> EvalError {
        EvalError { kind: kind.into(), position: None }
    }
}

impl fmt::Display for EvalError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.position.iter().try_for_each(|position| write!(f, "{position}: "))?;
        write!(f, "{}", self.kind)
    }
}
