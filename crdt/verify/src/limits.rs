//! Limits of proofs and checkpoint files.

use vigil_model::limits::{HEADER_BYTES_MAX, RECORD_BYTES_MAX};

/// Witnesses in the proof of one event; if there are more, the first by key are used.
pub const PROOF_WITNESSES_MAX: usize = 8;
/// Decoded bytes of the proof of one event: the event, a checkpoint and its witnesses.
pub const PROOF_BYTES_MAX: usize = (2 + PROOF_WITNESSES_MAX) * (RECORD_BYTES_MAX + HEADER_BYTES_MAX + 4 * 1024);
/// Bytes of a proof file: escaping makes JSON text up to six times as long, and base64 adds a third.
pub const PROOF_TEXT_BYTES_MAX: usize = 6 * RECORD_BYTES_MAX + PROOF_BYTES_MAX / 2 * 3;
/// Logs in an externally stored checkpoint; if there are more, those with the most blocks are written.
pub const KEPT_LOGS_MAX: usize = 65_536;
/// Bytes of a file with such a checkpoint.
pub const KEPT_BYTES_MAX: usize = KEPT_LOGS_MAX * 320;
