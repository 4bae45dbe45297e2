//! Bounds-checked reads of numbers, strings and names from a chunk, in which any offset may be corrupt.

use crate::Refusal;

/// A read position and limit within a chunk.
#[derive(Clone, Copy)]
pub(super) struct Cursor<'c> {
    chunk: &'c [u8],
    at: usize,
    end: usize,
}

impl<'c> Cursor<'c> {
    /// Creates a cursor over `at..end`, clamped to the chunk.
    pub(super) fn new(chunk: &'c [u8], at: usize, end: usize) -> Cursor<'c> {
        let end = end.min(chunk.len());
        Cursor { chunk, at: at.min(end), end }
    }

    /// Returns the offset in the chunk.
    pub(super) fn at(&self) -> usize {
        self.at
    }

    /// Whether nothing is left.
    pub(super) fn is_empty(&self) -> bool {
        self.at == self.end
    }

    /// Reads the next `length` bytes.
    pub(super) fn take(&mut self, length: usize) -> Result<&'c [u8], Refusal> {
        let end = self.at.checked_add(length).filter(|end| *end <= self.end).ok_or_else(|| damaged("it ends early"))?;
        let taken = &self.chunk[self.at..end];
        self.at = end;
        Ok(taken)
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], Refusal> {
        Ok(*self.take(N)?.first_chunk().expect("as many bytes as were asked for"))
    }

    pub(super) fn u8(&mut self) -> Result<u8, Refusal> {
        Ok(self.array::<1>()?[0])
    }

    /// Reads a `u16`. All numbers are little-endian.
    pub(super) fn u16(&mut self) -> Result<u16, Refusal> {
        self.array().map(u16::from_le_bytes)
    }

    pub(super) fn u32(&mut self) -> Result<u32, Refusal> {
        self.array().map(u32::from_le_bytes)
    }

    pub(super) fn u64(&mut self) -> Result<u64, Refusal> {
        self.array().map(u64::from_le_bytes)
    }

    /// Reads a UTF-16 string prefixed with its length in code units.
    pub(super) fn text(&mut self) -> Result<String, Refusal> {
        let letters = usize::from(self.u16()?);
        Ok(utf16(self.take(2 * letters)?))
    }

    /// Reads a name, given as the offset of its first use in the chunk, where it is stored inline.
    pub(super) fn name(&mut self) -> Result<String, Refusal> {
        let offset = self.u32()? as usize;
        let mut there = Cursor::new(self.chunk, offset, self.chunk.len());
        there.take(6)?;
        let name = there.text()?;
        if offset == self.at {
            // Skip the NUL terminator.
            there.take(2)?;
            let used = there.at - self.at;
            self.take(used)?;
        }
        Ok(name)
    }
}

/// Decodes UTF-16 up to the first NUL, if any.
pub(super) fn utf16(bytes: &[u8]) -> String {
    let units = bytes.as_chunks::<2>().0.iter().map(|pair| u16::from_le_bytes(*pair));
    char::decode_utf16(units.take_while(|unit| *unit != 0)).map(|letter| letter.unwrap_or('\u{fffd}')).collect()
}

/// Returns the reject reason for a corrupt record.
pub(super) fn damaged(why: &str) -> Refusal {
    Refusal::Malformed { what: "record", why: why.to_owned() }
}
