//! Transcodes bodies to UTF-8: from UTF-16, as Windows programs write it, or from the encoding that a source names.
//!
//! UTF-16 is detected by a byte order mark, or by a zero in every other one of the first bytes.

use std::borrow::Cow;

use encoding_rs::Encoding;

/// Number of bytes needed to detect the encoding.
const SNIFF_BYTES: usize = 4;

/// No supported encoding has this name.
#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not an encoding such as windows-1251, shift_jis or gbk; UTF-16 is detected without this option")]
pub struct UnknownEncoding(String);

/// Looks up an encoding by one of the names that browsers know. Its line feeds must be those of ASCII.
pub fn read_encoding(name: &str) -> Result<&'static Encoding, UnknownEncoding> {
    let found = Encoding::for_label(name.as_bytes()).filter(|encoding| encoding.is_ascii_compatible());
    found.ok_or_else(|| UnknownEncoding(name.to_owned()))
}

/// Guesses the encoding of a text that is neither UTF-8 nor UTF-16. It may end within a character.
pub(crate) fn suspected_encoding(head: &[u8]) -> Option<&'static Encoding> {
    let is_invalid = std::str::from_utf8(head).is_err_and(|error| error.error_len().is_some());
    if !is_invalid || head.contains(&0) || is_utf16(head).is_some() {
        return None;
    }
    let mut detector = chardetng::EncodingDetector::new(chardetng::Iso2022JpDetection::Deny);
    detector.feed(head, false);
    Some(detector.guess(None, chardetng::Utf8Detection::Deny))
}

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
    Start(Vec<u8>, Option<&'static Encoding>),
    /// No transcoding is needed.
    Same,
    /// Transcoding from UTF-16. An odd byte or half a surrogate pair may wait for the next chunk.
    Utf16 { big_endian: bool, rest: Vec<u8> },
    /// Transcoding from the encoding that a source names.
    Named(Box<encoding_rs::Decoder>),
}

impl Recoder {
    pub(crate) fn new(encoding: Option<&'static Encoding>) -> Recoder {
        Recoder::Start(Vec::new(), encoding)
    }

    fn of_named(encoding: Option<&'static Encoding>) -> Recoder {
        encoding.map_or(Recoder::Same, |encoding| Recoder::Named(Box::new(encoding.new_decoder())))
    }

    /// Returns the next bytes as UTF-8.
    pub(crate) fn feed<'b>(&mut self, bytes: &'b [u8]) -> Cow<'b, [u8]> {
        match self {
            Recoder::Same => Cow::Borrowed(bytes),
            Recoder::Start(start, _) if start.len() + bytes.len() < SNIFF_BYTES => {
                start.extend_from_slice(bytes);
                Cow::Borrowed(&[])
            }
            Recoder::Start(start, encoding) => {
                let whole = if start.is_empty() { Cow::Borrowed(bytes) } else { Cow::Owned([start, bytes].concat()) };
                *self = match is_utf16(&whole) {
                    Some(big_endian) => Recoder::Utf16 { big_endian, rest: Vec::new() },
                    None => Recoder::of_named(*encoding),
                };
                if self.recodes() { Cow::Owned(self.feed(&whole).into_owned()) } else { whole }
            }
            Recoder::Named(decoder) => {
                let room = decoder.max_utf8_buffer_length(bytes.len()).expect("a chunk is far from filling the memory");
                let mut text = String::with_capacity(room);
                let (_all_read, _, _) = decoder.decode_to_string(bytes, &mut text, false);
                Cow::Owned(text.into_bytes())
            }
            Recoder::Utf16 { big_endian, rest } => {
                rest.extend_from_slice(bytes);
                let (text, used) = utf8(rest, *big_endian);
                rest.drain(..used);
                Cow::Owned(text.into_bytes())
            }
        }
    }

    /// Returns the bytes that wait for detection. If there are any, the input is not UTF-16.
    pub(crate) fn flush(&mut self) -> Vec<u8> {
        match self {
            Recoder::Start(start, encoding) if !start.is_empty() => {
                let start = std::mem::take(start);
                *self = Recoder::of_named(*encoding);
                self.feed(&start).into_owned()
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
        matches!(self, Recoder::Utf16 { .. } | Recoder::Named(_))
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
    let unit = |pair: &[u8; 2]| if big_endian { u16::from_be_bytes(*pair) } else { u16::from_le_bytes(*pair) };
    let mut units: Vec<u16> = bytes.as_chunks::<2>().0.iter().map(unit).collect();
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
        let mut recoder = Recoder::new(None);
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
