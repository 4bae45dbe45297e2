//! Why the value of a flag is invalid.

use vigil_ingest::Format;
use vigil_model::units::size_round;

/// Why the value of a flag is invalid. clap adds the flag and the value to the message.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ValueError {
    #[error("there is no such format; there are: {}", Format::names().collect::<Vec<_>>().join(", "))]
    UnknownFormat,
    #[error("patterns are defined in a node's settings: configure the source there")]
    CustomFormat,
    #[error("`{text}` is not one of: {known}")]
    UnknownClass { text: String, known: String },
    #[error("`{0}` is not a time such as 2026-01-31T12:00:00Z")]
    InvalidTime(String),
    #[error("the batch size must be between 1 byte and {}", size_round(*max))]
    BatchSize { max: u64 },
    #[error("a key has 1 to 100 letters and digits")]
    InvalidResumeKey,
    #[error("it is empty; leave --filter out to allow everything")]
    EmptyFilter,
    /// The error of another crate's parser.
    #[error(transparent)]
    Unparsable(Box<dyn std::error::Error + Send + Sync>),
}
