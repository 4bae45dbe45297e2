//! Makes a decoded copy of a text, without percent-encoding, HTML entities, `\u` escapes, full-width letters and
//! terminal colours.
//!
//! Secrets are found in the copy and masked in the original, so the rest of the text keeps its encoding.

use super::bytes::{ByteSet, ahead, byte_at, has_at, run_end};
use super::finding::Cut;

/// Maximum number of additional encoding layers, as in `%253D` and `&amp;quot;`.
const LAYERS_MAX: usize = 3;
const ENTITIES: [(&str, u8); 6] =
    [("quot;", b'"'), ("apos;", b'\''), ("lt;", b'<'), ("gt;", b'>'), ("equals;", b'='), ("colon;", b':')];
/// The start of a terminal control sequence: raw, and as JSON, C and rsyslog write it.
const CONTROL_STARTS: [&str; 6] = ["\x1b[", "\\u001b[", "\\x1b[", "\\033[", "\\e[", "#033["];
static FIRST_BYTES: ByteSet = ByteSet::of(b"%&\\#\x1b\xe2\xef");

/// Trigger patterns; a match starts where the escape does.
pub(crate) fn patterns() -> impl Iterator<Item = Vec<u8>> {
    let escapes =
        ["%00", "%0A", "%0D", "%0F", "&quot;", "&apos;", "&lt;", "&amp;", "&equals;", "&colon;", "&#00", "&#x"];
    let others = ["\\u000", "\\x00", "\\x0d", "\x1b", "\\x1b[", "\\e[0", "\\033[0m", "\\033[00m", "#033["];
    escapes
        .into_iter()
        .chain(others)
        .map(str::as_bytes)
        .chain([&b"\xef\xbc"[..], b"\xef\xbd", "“".as_bytes(), "‘".as_bytes(), "\u{200b}".as_bytes()])
        .map(<[u8]>::to_vec)
}

pub(crate) fn is_escape(text: &[u8], at: usize) -> bool {
    escape(text, at).is_some()
}

pub(crate) struct Decoded {
    text: Vec<u8>,
    /// For each escape, the offset after it in the copy and in the original, and whether it decoded to a byte.
    escapes: Vec<(usize, usize, bool)>,
}

impl Decoded {
    pub(crate) fn of(original: &[u8]) -> Decoded {
        let mut text = Vec::with_capacity(original.len());
        let mut escapes = Vec::new();
        let mut at = 0;
        while at < original.len() {
            if let Some((byte, end)) = escape(original, at) {
                text.extend(byte);
                escapes.push((text.len(), end, byte.is_some()));
                at = end;
            } else {
                let end = run_end(original, at + 1, usize::MAX, |byte| !FIRST_BYTES.has(byte));
                text.extend_from_slice(&original[at..end]);
                at = end;
            }
        }
        Decoded { text, escapes }
    }

    pub(crate) fn text(&self) -> &[u8] {
        &self.text
    }

    /// Maps a cut in the copy to the original. Colour codes around the secret stay outside it.
    pub(crate) fn to_original(&self, cut: Cut) -> Cut {
        let map = |at: usize, passed: usize| {
            self.escapes[..passed].last().map_or(at, |(copy, original, _)| original + at - copy)
        };
        let before_start = self.escapes.partition_point(|(at, ..)| *at <= cut.start);
        let before_end = self.escapes.partition_point(|(at, _, byte)| *at < cut.end || (*at == cut.end && *byte));
        Cut { start: map(cut.start, before_start), end: map(cut.end, before_end), ..cut }
    }
}

/// Decodes the escape at `at`. Returns the byte that it represents, if any, and its end.
fn escape(text: &[u8], at: usize) -> Option<(Option<u8>, usize)> {
    let (byte, end) = match &text[at..] {
        [b'%', ..] => number(text, skip_layers(text, at + 1, "25"), 2, 16)?,
        [b'&', ..] => entity(text, at + 1)?,
        [0xef, 0xbc, last @ (0x9a | 0x9d | 0xa1..=0xba), ..] => (last - 0x60, at + 3),
        // Typographic quotes and the zero-width space.
        [0xe2, 0x80, 0x98 | 0x99, ..] => (b'\'', at + 3),
        [0xe2, 0x80, 0x9c | 0x9d, ..] => (b'"', at + 3),
        [0xe2, 0x80, 0x8b, ..] => return Some((None, at + 3)),
        [0xef, 0xbd, last @ 0x81..=0x9a, ..] => (last - 0x20, at + 3),
        [b'\\', b'u', ..] if !has_at(text, at + 2, "001b") => number(text, at + 2, 4, 16)?,
        [b'\\', b'x', ..] if !has_at(text, at + 2, "1b") => number(text, at + 2, 2, 16)?,
        [b'\\' | b'#' | 0x1b, ..] => return Some((None, control_end(text, at)?)),
        _ => return None,
    };
    // Windows message ids such as `%%1833` are not escapes.
    (!byte.is_ascii_control() || byte.is_ascii_whitespace() || byte == 0).then_some((Some(byte), end))
}

fn skip_layers(text: &[u8], from: usize, layer: &str) -> usize {
    from + layer.len() * (0..LAYERS_MAX).take_while(|n| has_at(text, from + n * layer.len(), layer)).count()
}

fn number(text: &[u8], from: usize, len: usize, radix: u32) -> Option<(u8, usize)> {
    let mut digits = text.get(from..from + len)?.iter();
    let value = digits.try_fold(0, |value, digit| Some(value * radix + char::from(*digit).to_digit(radix)?))?;
    Some((u8::try_from(value).ok()?, from + len))
}

fn entity(text: &[u8], from: usize) -> Option<(u8, usize)> {
    let name = skip_layers(text, from, "amp;");
    if byte_at(text, name) == b'#' {
        let (digits, radix) = if has_at(text, name, "#x") { (name + 2, 16) } else { (name + 1, 10) };
        let len = ahead(text, digits, 5).iter().position(|byte| *byte == b';')?;
        return number(text, digits, len, radix).map(|(byte, end)| (byte, end + 1));
    }
    let known = ENTITIES.iter().find(|(entity, _)| has_at(text, name, entity));
    known.map(|(entity, byte)| (*byte, name + entity.len())).or((name > from).then_some((b'&', name)))
}

fn control_end(text: &[u8], at: usize) -> Option<usize> {
    // `tput sgr0` selects the character set before it resets the colour.
    let start = CONTROL_STARTS.iter().chain(&["\x1b("]).find(|start| has_at(text, at, start))?;
    let last = run_end(text, at + start.len(), 64, |byte| (0x30..=0x3f).contains(&byte));
    byte_at(text, last).is_ascii_alphabetic().then_some(last + 1)
}
