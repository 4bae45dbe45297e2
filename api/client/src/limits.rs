//! Limits of what a client sends and reads.

use vigil_index::limits::ANSWER_BYTES_MAX;

/// Bytes of one response that the CLI reads: a result has up to [`ANSWER_BYTES_MAX`] of rows, and JSON escaping can
/// turn one byte into six.
pub const CLIENT_ANSWER_BYTES_MAX: usize = 8 * ANSWER_BYTES_MAX;
