//! Transcodes UTF-16 bodies, as Windows programs write them, to UTF-8.
//!
//! UTF-16 is detected by a byte order mark, or by a zero in every other one of the first bytes.

use std::borrow::Cow;

/// Number of bytes needed to detect the encoding.
const SNIFF_BYTES: usize = 4;

/// The byte order of UTF-16.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Utf16 {
    big_endian: bool,
}

impl Utf16 {
    /// Returns the byte order if a text that starts with these bytes is UTF-16.
    pub fn of(head: &[u8]) -> Option<Utf16> {
        is_utf16(head).map(|big_endian| Utf16 { big_endian })
    }

    /// Decodes a whole text.
    pub fn decode(self, bytes: &[u8]) -> String {
        utf8(bytes, self.big_endian).0
    }

    /// Encodes a code unit.
    pub fn bytes(self, unit: u16) -> [u8; 2] {
        if self.big_endian { unit.to_be_bytes() } else { unit.to_le_bytes() }
    }
}

/// Transcodes the chunks of one body.
pub(crate) enum Recoder {
    /// Too few bytes have arrived to detect the encoding.
    Start(Vec<u8>),
    /// No transcoding is needed.
    Same,
    /// Transcoding from UTF-16. An odd byte or half a surrogate pair may wait for the next chunk.
    Utf16 { big_endian: bool, rest: Vec<u8> },
}

impl Default for Recoder {
    fn default() -> Recoder {
        Recoder::Start(Vec::new())
    }
}

impl Recoder {
    /// Returns the next bytes as UTF-8.
    pub(crate) fn feed<'b>(&mut self, bytes: &'b [u8]) -> Cow<'b, [u8]> {
        match self {
            Recoder::Same => Cow::Borrowed(bytes),
            Recoder::Start(start) if start.len() + bytes.len() < SNIFF_BYTES => {
                start.extend_from_slice(bytes);
                Cow::Borrowed(&[])
            }
            Recoder::Start(start) => {
                let whole = if start.is_empty() { Cow::Borrowed(bytes) } else { Cow::Owned([start, bytes].concat()) };
                let Some(big_endian) = is_utf16(&whole) else {
                    *self = Recoder::Same;
                    return whole;
                };
                *self = Recoder::Utf16 { big_endian, rest: Vec::new() };
                Cow::Owned(self.feed(&whole).into_owned())
            }
            Recoder::Utf16 { big_endian, rest } => {
                rest.extend_from_slice(bytes);
                let (text, used) = utf8(rest, *big_endian);
                rest.drain(..used);
                Cow::Owned(text.into_bytes())
            }
        }
    }

    /// Returns the bytes that wait for detection. If there are any, later input is passed through unchanged.
    pub(crate) fn flush(&mut self) -> Vec<u8> {
        match self {
            Recoder::Start(start) if !start.is_empty() => {
                let start = std::mem::take(start);
                *self = Recoder::Same;
                start
            }
            _ => Vec::new(),
        }
    }

    /// Returns the byte order if the body is UTF-16.
    pub(crate) fn utf16(&self) -> Option<Utf16> {
        if let Recoder::Utf16 { big_endian, .. } = *self { Some(Utf16 { big_endian }) } else { None }
    }

    /// Whether the body is in an encoding other than UTF-8.
    pub(crate) fn recodes(&self) -> bool {
        matches!(self, Recoder::Utf16 { .. })
    }
}

/// Detects UTF-16 from the first bytes, and returns whether it is big-endian.
fn is_utf16(bytes: &[u8]) -> Option<bool> {
    match bytes {
        [0xff, 0xfe, ..] => Some(false),
        [0xfe, 0xff, ..] => Some(true),
        [first, 0, second, 0, ..] if is_text(*first) && is_text(*second) => Some(false),
        [0, first, 0, second, ..] if is_text(*first) && is_text(*second) => Some(true),
        _ => None,
    }
}

fn is_text(byte: u8) -> bool {
    (b' '..=b'~').contains(&byte) || byte.is_ascii_whitespace()
}

/// Decodes all complete characters, without byte order marks. Returns the text and the bytes consumed.
fn utf8(bytes: &[u8], big_endian: bool) -> (String, usize) {
    let unit = |pair: &[u8]| {
        let pair = [pair[0], pair[1]];
        if big_endian { u16::from_be_bytes(pair) } else { u16::from_le_bytes(pair) }
    };
    let mut units: Vec<u16> = bytes.chunks_exact(2).map(unit).collect();
    if units.last().is_some_and(|last| (0xd800..0xdc00).contains(last)) {
        units.pop();
    }
    let letters = char::decode_utf16(units.iter().copied()).map(|letter| letter.unwrap_or(char::REPLACEMENT_CHARACTER));
    (letters.filter(|letter| *letter != '\u{feff}').collect(), 2 * units.len())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn recoded(bytes: &[u8], piece: usize) -> Vec<u8> {
        let mut recoder = Recoder::default();
        let mut out: Vec<u8> = bytes.chunks(piece).flat_map(|piece| recoder.feed(piece).into_owned()).collect();
        out.extend(recoder.flush());
        out
    }

    proptest! {
        #[test]
        fn text_comes_out_as_it_was(text in "[a-z]{2}\\PC{0,20}", piece in 1..9usize, mark: bool) {
            let units = || mark.then_some(0xfeff).into_iter().chain(text.encode_utf16());
            let little: Vec<u8> = units().flat_map(u16::to_le_bytes).collect();
            let big: Vec<u8> = units().flat_map(u16::to_be_bytes).collect();
            for bytes in [little, big, text.clone().into_bytes()] {
                prop_assert_eq!(recoded(&bytes, piece), text.as_bytes());
            }
        }

        #[test]
        fn chunk_boundaries_do_not_matter(bytes in prop::collection::vec(any::<u8>(), 0..40), piece in 1..9usize) {
            prop_assert_eq!(recoded(&bytes, piece), recoded(&bytes, 40));
        }
    }
}
