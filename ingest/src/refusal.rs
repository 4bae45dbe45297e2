//! The reasons for rejecting a piece of input.

use vigil_model::RecordError;
use vigil_model::limits::NESTING_MAX;

use crate::limits::LINE_BYTES_MAX;

/// Why a piece of input was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The line or array element is longer than [`LINE_BYTES_MAX`].
    #[error("longer than {LINE_BYTES_MAX} bytes; split the event or shorten it")]
    TooLong,
    /// JSON with invalid UTF-8.
    #[error("invalid utf-8 at byte {0}; send the text as utf-8")]
    InvalidUtf8(usize),
    /// Not JSON, or not an object.
    #[error("not a JSON object: {what} at line {line} column {column}")]
    NotJson {
        /// The parser's error message.
        what: String,
        /// Line within the event, from 1.
        line: usize,
        /// Column within that line, from 1.
        column: usize,
    },
    /// A protocol message cannot be decoded.
    #[error("the {what} cannot be read: {why}")]
    Malformed {
        /// The kind of message.
        what: &'static str,
        /// What is wrong with it.
        why: String,
    },
    /// Objects and lists are nested deeper than [`NESTING_MAX`].
    #[error("objects and lists nest deeper than {NESTING_MAX}")]
    TooDeep,
    /// The fields do not form a valid record.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// The event does not match the filter of the sender's token.
    #[error("the token may write only events that match its filter `{0}`")]
    OutsideFilter(String),
    /// Unexpected input between array elements or objects.
    #[error("expected {expected} at byte {at} of the body; nothing after it was read")]
    Broken {
        /// What was expected.
        expected: &'static str,
        /// Offset in the body, from 0.
        at: u64,
    },
    /// A protocol message, or an item in it, violates the protocol.
    #[error("{0}")]
    Item(String),
    /// The body ended inside an array or object.
    #[error("the body ends at byte {at} before {missing}; it may have been cut off")]
    Unclosed {
        /// What was expected.
        missing: &'static str,
        /// Length of the body.
        at: u64,
    },
    /// Unexpected input inside an entry. Parsing resumes after the entry.
    #[error("expected {expected} at byte {at} of the body; the entry is lost, reading continues after it")]
    Torn {
        /// What was expected.
        expected: &'static str,
        /// Offset in the body, from 0.
        at: u64,
    },
}
