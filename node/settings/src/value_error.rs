//! Why the text of a setting is not a valid value.

use super::address::AddressError;
use super::substitute::SubstitutionError;

/// Why the text of a setting is not a valid value. A [`crate::Problem`] adds the setting and its position.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ValueError {
    #[error("`{text}` is not {expected}")]
    Mismatch { text: String, expected: String },
    /// Like `Mismatch`, for a setting that takes one of a few words.
    #[error("{}", crate::problem::with_hint(format!("`{text}` is not {expected}"), text, words))]
    UnknownWord { text: String, expected: String, words: &'static [&'static str] },
    #[error("expected a text")]
    NotText,
    #[error("control characters are not allowed here")]
    ControlCharacters,
    #[error("a text of {bytes} bytes is longer than {max}")]
    TooLong { bytes: usize, max: usize },
    #[error("a path is missing")]
    NoPath,
    #[error("{value} is below the minimum, {min}")]
    BelowMinimum { value: String, min: String },
    #[error("{value} is above the maximum, {max}")]
    AboveMaximum { value: String, max: String },
    #[error("an item is empty; write {keyword}")]
    EmptyItem { keyword: String },
    #[error("`{0}` is listed twice")]
    DuplicateItem(String),
    #[error("{count} items exceed the maximum, {max}")]
    TooManyItems { count: usize, max: usize },
    #[error("an address here has no user name or password")]
    CredentialsInUrl,
    #[error("{}", .0.message)]
    Url(vigil_client::Failure),
    #[error("a name has at most 64 bytes and no control characters")]
    InvalidName,
    #[error("this looks like a secret, and names are public")]
    SecretAsName,
    #[error("expected a filter of 1 to {max} bytes")]
    FilterSize { max: usize },
    /// The parser's error, drawn below the filter.
    #[error("not a filter\n{0}")]
    InvalidFilter(String),
    #[error("relative times are not allowed here; use `age`")]
    RelativeTime,
    #[error(transparent)]
    Address(#[from] AddressError),
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Substitution(Vec<SubstitutionError>),
    /// The error of a type that parses itself: a size, a duration, a URL or a network.
    #[error(transparent)]
    Unparsable(Box<dyn std::error::Error + Send + Sync>),
}

impl ValueError {
    pub(crate) fn mismatch(text: &str, expected: impl Into<String>) -> ValueError {
        ValueError::Mismatch { text: text.to_owned(), expected: expected.into() }
    }

    pub(crate) fn unparsable(cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> ValueError {
        ValueError::Unparsable(cause.into())
    }
}
