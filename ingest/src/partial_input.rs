//! Buffers an unfinished line or element until its end arrives.

use crate::limits::LINE_BYTES_MAX;

/// Capacity that an empty buffer retains.
pub(crate) const KEPT_BYTES: usize = 64 * 1024;

/// Clears a buffer and releases the memory of a long line, since the next one may not come soon.
pub(crate) fn empty(buffer: &mut Vec<u8>) {
    buffer.clear();
    buffer.shrink_to(KEPT_BYTES);
}

/// The start of an unfinished piece; at most [`LINE_BYTES_MAX`] bytes.
#[derive(Default)]
pub(crate) struct Carry {
    bytes: Vec<u8>,
    /// Bytes of the piece discarded beyond the limit.
    left_out: u64,
}

/// A piece longer than [`LINE_BYTES_MAX`]: its start, and the number of bytes discarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Overlong<'a> {
    pub(crate) start: &'a [u8],
    pub(crate) left_out: u64,
}

/// Strips an incomplete UTF-8 character from the end of truncated bytes.
pub(crate) fn whole_characters(bytes: &[u8]) -> &[u8] {
    match std::str::from_utf8(bytes) {
        Err(error) if error.error_len().is_none() => &bytes[..error.valid_up_to()],
        _ => bytes,
    }
}

impl Carry {
    /// Whether no piece has started.
    pub(crate) fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }

    /// Returns the buffered bytes.
    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Appends to the piece, up to the limit.
    pub(crate) fn keep(&mut self, more: &[u8]) {
        let room = LINE_BYTES_MAX - self.bytes.len();
        let (kept, rest) = more.split_at(more.len().min(room));
        self.bytes.extend_from_slice(kept);
        self.left_out += rest.len() as u64;
        assert!(self.bytes.len() <= LINE_BYTES_MAX, "an unfinished piece keeps its limit");
    }

    /// Returns the whole piece that ends with `tail`, copying only if part of it is buffered. Call [`Carry::clear`]
    /// afterwards.
    pub(crate) fn complete<'a>(&'a mut self, tail: &'a [u8]) -> Result<&'a [u8], Overlong<'a>> {
        if self.is_empty() && tail.len() <= LINE_BYTES_MAX {
            return Ok(tail);
        }
        self.keep(tail);
        match self.left_out {
            0 => Ok(&self.bytes),
            left_out => Err(Overlong { start: &self.bytes, left_out }),
        }
    }

    /// Resets for the next piece.
    pub(crate) fn clear(&mut self) {
        empty(&mut self.bytes);
        self.left_out = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_piece_holds_no_memory_once_it_ended() {
        let mut carry = Carry::default();
        carry.keep(&vec![b'x'; LINE_BYTES_MAX + 1]);
        assert_eq!(carry.complete(b"").map(<[u8]>::len).map_err(|overlong| overlong.left_out), Err(1));
        carry.clear();
        assert!(carry.bytes.capacity() <= KEPT_BYTES);
    }
}
