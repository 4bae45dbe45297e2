//! Errors in the value of a Sigma field.

use std::num::ParseIntError;

use vigil_query::BadPattern;

use super::encode::TEXTS_MAX;
use crate::limits::EXPANDED_BYTES_MAX;

/// Why a value cannot become a filter under its modifiers.
#[derive(Debug, thiserror::Error)]
pub(super) enum ValueError {
    #[error("Vigil has no values for placeholders such as `%{0}%`: write the values out")]
    Placeholder(String),
    #[error("UTF-16 modifiers cannot be used alone: add `base64` or `base64offset`")]
    Utf16Alone,
    #[error("this is in UTF-16 already")]
    Utf16Twice,
    #[error("this value expands to more than {TEXTS_MAX} texts")]
    TooManyTexts,
    #[error("this value expands to more than {EXPANDED_BYTES_MAX} bytes")]
    TooManyBytes,
    #[error("`windash` must come before encoding modifiers")]
    WindashAfterEncoding,
    #[error("too short for `base64offset`: no part of its encoding is the same at every offset")]
    TooShortForOffset,
    #[error("wildcards cannot be encoded: escape them with a backslash, or remove them")]
    EncodedWildcard,
    #[error("`{text}` is not an integer")]
    NotAnInteger { text: String, source: ParseIntError },
    #[error("this date part is out of range: `{0}`")]
    DatePartOutOfRange(String),
    #[error("unsupported regular expression: {0}")]
    Regex(#[from] BadPattern),
    #[error("`{0}` is not a CIDR block: write 10.0.0.0/8 or fe80::/10")]
    NotACidrBlock(String),
}
