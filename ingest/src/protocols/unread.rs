//! Splits unparsable input into text pieces that each fit an event.

use crate::limits::JOINED_BYTES_MAX;
use crate::partial_input::whole_characters;

/// Maximum bytes of one piece. Each invalid byte becomes U+FFFD, which takes three.
const TEXT_BYTES_MAX: usize = JOINED_BYTES_MAX / 3;

/// Returns the first piece.
pub(super) fn first(bytes: &[u8]) -> &[u8] {
    if bytes.len() <= TEXT_BYTES_MAX { bytes } else { whole_characters(&bytes[..TEXT_BYTES_MAX]) }
}
