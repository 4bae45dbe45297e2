//! Encodes texts of one length that differ only in lower-case hexadecimal digits, such as trace ids and UUIDs, in four
//! bits per digit.
//!
//! ```text
//! pattern length │ pattern │ digits: part
//! ```
//! The pattern is the common ASCII text, with byte 0xff wherever texts differ. Each text's digits fill whole bytes,
//! high half first.

use crate::blocks::{Blocks, Content, Parser, Part, Writer};
use crate::strings::Strings;
use crate::{ColumnError, Result, put_count};

const DIGITS: &[u8; 16] = b"0123456789abcdef";
/// Marks a position of the pattern where texts differ.
const VARIES: u8 = 0xff;
const PATTERN_BYTES_MAX: usize = 128;
/// With fewer varying digits or texts, compression does as well.
const VARYING_MIN: usize = 8;
const TEXTS_MIN: usize = 8;

/// The value of each digit; above 15 for other bytes.
const VALUES: [u8; 256] = {
    let mut values = [0xff; 256];
    let mut n = 0;
    while n < 16 {
        values[DIGITS[n] as usize] = n as u8;
        n += 1;
    }
    values
};

/// Texts in this encoding, ready to be written.
pub(crate) struct Encoded {
    pattern: Vec<u8>,
    digits: Vec<u8>,
}

impl Encoded {
    /// Returns `None` if the encoding does not suit these texts.
    pub(crate) fn of(texts: &[&[u8]]) -> Option<Encoded> {
        let first = texts.first().filter(|first| first.len() <= PATTERN_BYTES_MAX && first.is_ascii())?;
        if texts.len() < TEXTS_MIN || texts.iter().any(|text| text.len() != first.len()) {
            return None;
        }
        let mut pattern = first.to_vec();
        for text in texts {
            pattern
                .iter_mut()
                .zip(*text)
                .for_each(|(common, byte)| *common = if common == byte { *byte } else { VARIES });
        }
        let varying = varying(&pattern);
        if varying.len() < VARYING_MIN {
            return None;
        }
        let mut digits = Vec::with_capacity(texts.len() * varying.len().div_ceil(2));
        let mut seen = 0;
        for text in texts {
            digits.extend(varying.chunks(2).map(|pair| {
                let value = |at: &usize| VALUES[usize::from(text[*at])];
                let high = value(&pair[0]);
                let low = pair.get(1).map_or(0, value);
                seen |= high | low;
                high << 4 | low
            }));
        }
        (seen < 16).then_some(Encoded { pattern, digits })
    }

    pub(crate) fn put(&self, writer: &mut Writer) {
        put_count(&mut writer.directory, self.pattern.len());
        writer.directory.extend_from_slice(&self.pattern);
        writer.put_part(Content::Numbers, &self.digits);
    }
}

fn varying(pattern: &[u8]) -> Vec<usize> {
    (0..pattern.len()).filter(|at| pattern[*at] == VARIES).collect()
}

/// The description of encoded texts.
pub(crate) struct StoredHex {
    pattern: Vec<u8>,
    digits: Part,
}

impl StoredHex {
    pub(crate) fn parse(parser: &mut Parser<'_>) -> Option<StoredHex> {
        let pattern = parser.reader.sized().filter(|pattern| pattern.len() <= PATTERN_BYTES_MAX)?;
        Some(StoredHex { pattern: pattern.to_vec(), digits: parser.part()? })
    }

    /// Whether `byte` can occur in one of the texts, ignoring ASCII case.
    pub(crate) fn may_contain(&self, byte: u8) -> bool {
        byte.is_ascii_hexdigit() || self.pattern.iter().any(|common| common.eq_ignore_ascii_case(&byte))
    }

    pub(crate) fn read(&self, blocks: &Blocks, count: usize) -> Result<Strings> {
        let digits = blocks.part(self.digits)?;
        let varying = varying(&self.pattern);
        let width = varying.len().div_ceil(2);
        if width == 0 || digits.len() != count * width {
            return Err(ColumnError::Malformed("the count of hexadecimal digits is wrong"));
        }
        blocks.charge_text(self.pattern.len() * count)?;
        let mut bytes = self.pattern.repeat(count);
        for (text, digits) in bytes.chunks_exact_mut(self.pattern.len()).zip(digits.chunks_exact(width)) {
            for (pair, digits) in varying.chunks(2).zip(digits) {
                text[pair[0]] = DIGITS[usize::from(digits >> 4)];
                if let Some(low) = pair.get(1) {
                    text[*low] = DIGITS[usize::from(digits & 15)];
                }
            }
        }
        Ok(Strings { bytes, ends: (1..=count).map(|n| (n * self.pattern.len()) as u32).collect() })
    }
}
