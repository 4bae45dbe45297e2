//! Errors in operator-defined patterns.

use vigil_model::limits::FIELD_NAME_BYTES_MAX;

use crate::limits::{PATTERN_BYTES_MAX, PATTERN_DEPTH_MAX, PATTERN_NAMES_MAX};
use crate::regex_error::RegexError;

/// One of the patterns of a format is invalid.
#[derive(Debug, thiserror::Error)]
#[error("{source}")]
pub struct InvalidPattern {
    /// Its position among the patterns, from 0.
    pub index: usize,
    pub(super) source: PatternError,
}

/// Why a pattern is invalid.
#[derive(Debug, thiserror::Error)]
pub(super) enum PatternError {
    #[error("a `%{{` is not closed by `}}`")]
    Unclosed,
    #[error("the expanded pattern has more than {PATTERN_BYTES_MAX} bytes")]
    TooLong,
    #[error("`%{{{0}}}` refers to itself, or more than {PATTERN_DEPTH_MAX} deep")]
    TooDeep(String),
    #[error("it names more than {PATTERN_NAMES_MAX} fields")]
    TooManyFields,
    #[error("`{0}` is not a known type; there are int, float and text")]
    UnknownType(String),
    #[error("a `%{{NAME:}}` names no field")]
    EmptyFieldName,
    #[error("a name of a field has at most {FIELD_NAME_BYTES_MAX} bytes")]
    FieldNameTooLong,
    #[error("there is no pattern `{name}`; did you mean `{nearest}`?")]
    Misspelled { name: String, nearest: String },
    #[error("there is no pattern `{0}`; define it under `definitions`")]
    Undefined(String),
    #[error(transparent)]
    Regex(#[from] RegexError),
}
