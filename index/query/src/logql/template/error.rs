//! Errors of running a template.

use vigil_model::limits::RECORD_BYTES_MAX;

use crate::BadPattern;
use crate::logql::ConversionError;

/// Why a template failed on a line. The message becomes the line's `__error_details__`.
#[derive(Debug, thiserror::Error)]
pub(crate) enum TemplateError {
    #[error("the template does too much work on one line")]
    TooMuchWork,
    #[error("the template makes more than {RECORD_BYTES_MAX} bytes")]
    OutputTooLarge,
    #[error("only a function takes arguments")]
    NotAFunction,
    #[error("`{function}` does not take {count} arguments")]
    ArgumentCount { function: &'static str, count: usize },
    #[error("{function}: {source}")]
    InFunction { function: &'static str, source: Box<TemplateError> },
    #[error("division by zero")]
    DivisionByZero,
    #[error("the bounds are out of range")]
    BoundsOutOfRange,
    #[error("the count is negative")]
    NegativeCount,
    #[error("`%` is not followed by two hexadecimal digits")]
    InvalidPercentEscape,
    #[error("invalid time; read a label with `toDate` or `unixToTime`")]
    NotATime,
    #[error("a time since 1970 has 5, 10, 13, 16 or 19 digits")]
    EpochDigits,
    #[error("a time has no method `{0}` with these arguments")]
    UnknownTimeMethod(String),
    #[error("`{0}` has no length")]
    NoLength(String),
    #[error("values of different types are compared; convert a label with `int` or `float64`")]
    DifferentTypes,
    #[error("`range` takes a list or a map")]
    NotIterable,
    #[error("index {0} is out of range")]
    IndexOutOfRange(i64),
    #[error("only lists and maps have a member such as `{0}`")]
    NotIndexable(String),
    #[error("`{0}` is not a member of this value, or takes no arguments")]
    UnknownMember(String),
    #[error(transparent)]
    Base64(#[from] data_encoding::DecodeError),
    #[error(transparent)]
    Time(#[from] jiff::Error),
    #[error(transparent)]
    Regex(#[from] BadPattern),
    #[error(transparent)]
    Conversion(#[from] ConversionError),
}
