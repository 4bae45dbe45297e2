//! Finds the end of the value that follows a name.
//!
//! A secret may contain any character, so a comma, bracket or quote ends a value only if followed by the end of the
//! text, a space, another delimiter or the next `name=`.

use std::ops::Range;

use super::bytes::{ByteSet, ahead, byte_at, has_at, run_end, run_start, spaces};
use super::extent::header_goes_on;

/// Maximum number of bytes examined when a value is classified by its appearance. No key is longer, and the limit keeps
/// the work linear.
pub(crate) const SCAN_BYTES_MAX: usize = 256;
/// Maximum lookahead for the next `name=`.
const NEXT_NAME_MAX: usize = 64;
/// Backslashes before a quote in JSON that is nested five levels deep.
const BACKSLASHES_MAX: usize = 31;
static NAME: ByteSet = ByteSet::alphanumeric(b"_-.");
static MAY_END: ByteSet = ByteSet::of(b"\"'`,;&)]}><|\\\x7f").with(0, b' ');

/// A quotation mark, with the backslashes that escape it inside nested strings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Quote {
    mark: Option<u8>,
    backslashes: usize,
}

impl Quote {
    pub(crate) const NONE: Quote = Quote { mark: None, backslashes: 0 };

    const fn plain(mark: u8) -> Quote {
        Quote { mark: Some(mark), backslashes: 0 }
    }

    #[inline]
    pub(crate) fn at(text: &[u8], at: usize) -> Quote {
        let end =
            if byte_at(text, at) == b'\\' { run_end(text, at, BACKSLASHES_MAX, |byte| byte == b'\\') } else { at };
        match byte_at(text, end) {
            mark @ (b'"' | b'\'' | b'`') => Quote { mark: Some(mark), backslashes: end - at },
            _ => Quote::NONE,
        }
    }

    pub(crate) fn is_some(self) -> bool {
        self.mark.is_some()
    }

    pub(crate) fn len(self) -> usize {
        self.backslashes + usize::from(self.is_some())
    }

    pub(crate) fn text(self) -> String {
        std::iter::repeat_n('\\', self.backslashes).chain(self.mark.map(char::from)).collect()
    }

    /// The end of the value that starts at `from`, after this quote. An unclosed value ends with its line.
    pub(crate) fn end(self, text: &[u8], from: usize) -> usize {
        let Some(mark) = self.mark else { return open_end(text, from, usize::MAX) };
        let mut next = from;
        while let Some(at) = memchr::memchr(mark, &text[next..]).map(|at| next + at) {
            let backslashes = at - run_start(text, at, at - from, |byte| byte == b'\\');
            next = at + 1;
            // SQL escapes a quote by doubling it.
            if self == Quote::plain(b'\'')
                && backslashes == 0
                && byte_at(text, next) == mark
                && text[at - 1].is_ascii_alphanumeric()
                && byte_at(text, next + 1).is_ascii_alphanumeric()
                && at - from < SCAN_BYTES_MAX
            {
                next += 1;
            } else if !(self.backslashes + 1..=BACKSLASHES_MAX).contains(&backslashes)
                || backslashes % (2 * self.backslashes + 2) == self.backslashes
            {
                // Each level of nesting doubles the backslashes; fewer than at the start close an outer string.
                return at - backslashes.min(self.backslashes);
            }
        }
        line_end(text, from)
    }
}

/// Returns the value at `from` without its quotes, if `accepts` returns true for its start. Only then is the rest of an
/// unquoted value read, so rejected values cost constant time.
#[inline]
pub(crate) fn literal(text: &[u8], from: usize, accepts: impl FnOnce(&[u8]) -> bool) -> Option<Range<usize>> {
    let quote = Quote::at(text, from);
    let start = Some(from + quote.len()).filter(|start| *start < text.len())?;
    let end = if quote.is_some() { quote.end(text, start) } else { open_end(text, start, SCAN_BYTES_MAX) };
    let complete = quote.is_some() || end - start < SCAN_BYTES_MAX;
    accepts(ahead(&text[..end], start, SCAN_BYTES_MAX))
        .then(|| start..if complete { end } else { quote.end(text, end) })
}

/// Skips what wraps the value at `from`: a bracket, further quotes, `Some(`, Python's `b`, YAML's `!!str`, PHP's `string(5)`.
pub(crate) fn unwrapped(text: &[u8], from: usize) -> usize {
    if has_at(text, from, "!!str ") || has_at(text, from, "!!binary ") || has_at(text, from, "string(") {
        return spaces(text, run_end(text, from, 16, |byte| byte.is_ascii_graphic() && byte != b'"'));
    }
    match ahead(text, from, 7) {
        [b'"', b'"', b'"', ..] | [b'\'', b'\'', b'\'', ..] | [b'<', b'<', b'"', ..] => return from + 2,
        [b'\'', b'\'', first, ..] if first.is_ascii_alphanumeric() => return from + 1,
        [b's', b't', b'r', b' ', b'=', b' ', _] => return from + 6,
        _ => {}
    }
    let inside = from + usize::from(matches!(byte_at(text, from), b'[' | b'(' | b'{' | b'<'));
    let mut at = inside;
    for _ in 0..3 {
        let end = run_end(text, at, 24, |byte| is_name_byte(byte) || byte == b'@');
        if Quote::at(text, end).is_some() {
            let prefix = end - at <= 2 && text[at..end].iter().all(|byte| b"bBfFrRuUNE@".contains(byte));
            return if prefix { end } else { inside };
        }
        if byte_at(text, end) != b'(' && (end > at || at == from || byte_at(text, end) != b' ') {
            break;
        }
        at = end + 1;
    }
    inside
}

/// The end of the line that `from` is in.
pub(crate) fn line_end(text: &[u8], from: usize) -> usize {
    memchr::memchr2(b'\n', b'\r', &text[from..]).map_or(text.len(), |at| from + at)
}

/// Returns the end of a header: that of its line, the quote that encloses it, or the space after its last part.
pub(crate) fn header_end(text: &[u8], from: usize) -> usize {
    let mut at = from;
    while at < text.len() && !matches!(text[at], b'\n' | b'\r') {
        let quote = Quote::at(text, at);
        let after = at + quote.len();
        let mark = quote.is_some() && quote != Quote::plain(b'\'');
        if mark && goes_no_further(text, after) && !is_next_part(text, after) {
            return at;
        }
        if text[at] == b' ' && !header_goes_on(text, at) {
            return at;
        }
        at += 1;
    }
    at
}

/// Whether a header continues at `at`, as in `, response=`.
pub(crate) fn is_next_part(text: &[u8], at: usize) -> bool {
    let rest = text[at..].iter().skip(1).take(NEXT_NAME_MAX);
    let spaces = rest.take_while(|byte| **byte == b' ').count();
    matches!(byte_at(text, at), b',' | b';') && is_name_with_value(text, at + 1 + spaces)
}

/// The end of an unquoted value of at most `max` bytes.
fn open_end(text: &[u8], from: usize, max: usize) -> usize {
    let limit = text.len().min(from.saturating_add(max));
    let mut at = from;
    loop {
        at = run_end(text, at, limit - at, |byte| !MAY_END.has(byte));
        if at == limit || ends_at(text, at) {
            return at;
        }
        at += 1;
    }
}

fn ends_at(text: &[u8], at: usize) -> bool {
    match text[at] {
        byte if byte.is_ascii_whitespace() || byte.is_ascii_control() => true,
        // A line break in XML.
        b'&' if has_at(text, at, "&#10;") || has_at(text, at, "&#13;") => true,
        b'<' if text.get(at + 1) == Some(&b'/') => true,
        b'"' | b'\'' | b'`' | b',' | b';' | b'&' | b')' | b']' | b'}' | b'>' | b'<' | b'|' => {
            goes_no_further(text, at + 1)
        }
        b'\\' => match Quote::at(text, at) {
            Quote::NONE => is_escape(text, at) && goes_no_further(text, at + 2),
            quote => goes_no_further(text, at + quote.len()),
        },
        _ => false,
    }
}

/// Whether the text at `at` cannot be part of the preceding value.
fn goes_no_further(text: &[u8], at: usize) -> bool {
    let Some(byte) = text.get(at) else { return true };
    if byte.is_ascii_whitespace() || byte.is_ascii_control() {
        return true;
    }
    match byte {
        b'"' | b'\'' | b'`' | b',' | b';' | b'&' | b')' | b']' | b'}' | b'>' | b'<' | b'|' => true,
        b'\\' => Quote::at(text, at).is_some() || is_escape(text, at),
        _ => is_name_with_value(text, at),
    }
}

/// Whether there is an escaped line break or tab at `at`, such as `\n`.
pub(crate) fn is_escape(text: &[u8], at: usize) -> bool {
    text[at] == b'\\' && matches!(text.get(at + 1), Some(b'n' | b'r' | b't'))
}

/// Whether a quote that ends before `at` closes a string rather than opens one: it is followed by closing brackets or
/// the next string.
pub(crate) fn closes(text: &[u8], at: usize) -> bool {
    let rest = &text[at..];
    let brackets = rest.iter().take(8).take_while(|byte| matches!(byte, b'}' | b']')).count();
    match &rest[brackets..] {
        [] => true,
        [b',', next, ..] => matches!(next, b'"' | b'\\' | b'{' | b' '),
        _ => false,
    }
}

/// Whether the next `name=` starts at `at`.
fn is_name_with_value(text: &[u8], at: usize) -> bool {
    let name = text[at..].iter().take(NEXT_NAME_MAX).take_while(|byte| is_name_byte(**byte)).count();
    name > 0 && matches!(text.get(at + name), Some(b'=' | b':'))
}

/// Whether a byte may be in a name.
#[inline]
pub(crate) fn is_name_byte(byte: u8) -> bool {
    NAME.has(byte)
}

/// Returns the end of the list or object that opens at `from`, or of the text if it is unclosed.
pub(crate) fn bracket_end(text: &[u8], from: usize, quote: Quote) -> usize {
    if quote == Quote::plain(b'"') {
        let whole = crate::scan::Scanner::default().advance(&text[from..]);
        return whole.map_or(text.len(), |bytes| from + bytes);
    }
    let mut depth = 0usize;
    for (at, byte) in text.iter().enumerate().skip(from) {
        match byte {
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth = depth.saturating_sub(1),
            _ => continue,
        }
        if depth == 0 {
            return at + 1;
        }
    }
    text.len()
}
