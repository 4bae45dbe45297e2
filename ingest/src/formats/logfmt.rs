//! Parses logfmt (`key=value key="a value" flag`), as written by Go's loggers, logrus and Heroku.
//!
//! - Names are kept as sent: `msg`, `level` and `ts` are recognized under those names anyway.
//! - Values stay strings: queries compare numeric strings as numbers, and the string distinguishes `1.0` from `1`.
//! - Quoted values use Go's escapes (`\"`, `\n`, `\u00e9`, `\xc3\xa9`). An unclosed quote is part of the value.
//! - An unquoted message or error runs up to the next pair: `msg=disk is full`.
//! - Any other word without `=` is true. Searches look only at values, so `flags` repeats these words.
//! - A line without any `key=value` is not logfmt.
//! - The first value of a repeated key wins; later ones become `key_2`, `key_3` ….
//! - Lines that were joined to a line of pairs become `error.stack_trace`.
//! - Pairs may also have [another delimiter](delimited) than a space.

use vigil_model::{Value, quoted};

use super::mixed::{STACK_TRACE, is_object};
use super::names::Names;
use super::{LineParser, delimited};
use crate::draft::{Draft, Mismatch};

const FLAGS: &str = "flags";

/// Parser for logfmt lines.
#[derive(Default)]
pub(crate) struct Logfmt {
    names: Names,
    scratch: String,
}

/// One piece of a line.
struct Piece<'t> {
    key: &'t str,
    value: Written<'t>,
}

enum Written<'t> {
    /// No `=`.
    Flag,
    /// An unquoted value.
    Plain(&'t str),
    /// The text between the quotes, still escaped.
    Quoted(&'t str),
}

impl LineParser for Logfmt {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        if is_object(line) {
            return Err("an object of JSON".into());
        }
        if let Some((first, below)) = split_trace(line) {
            self.parse(first, draft)?;
            let put = self.names.put(draft, STACK_TRACE, Value::Str(below));
            return put.map(|_| ()).map_err(|refusal| Mismatch::Form(refusal.to_string()));
        }
        self.names.clear();
        if let Some(pairs) = delimited::pairs(line) {
            let put = |(key, value): (&str, &str)| self.names.put(draft, key, Value::Str(value)).map(|_| ());
            return pairs.into_iter().try_for_each(put).map_err(|refusal| Mismatch::Form(refusal.to_string()));
        }
        if !has_pair(line) {
            return Err("no `key=value`".into());
        }
        let mut rest = line;
        let mut flags = Vec::new();
        while let Some((piece, after)) = next_with_prose(rest) {
            let value = match piece.value {
                Written::Flag => {
                    flags.push(piece.key);
                    Value::Bool(true)
                }
                Written::Plain(text) => Value::Str(text),
                Written::Quoted(text) => Value::Str(unescape(text, &mut self.scratch)),
            };
            // If the fields do not fit in a record, fall back to the plain line.
            let put = self.names.put(draft, piece.key, value);
            put.map_err(|refusal| Mismatch::Form(refusal.to_string()))?;
            rest = after;
        }
        if !flags.is_empty() {
            let put = self.names.put(draft, FLAGS, Value::Str(&flags.join(" ")));
            put.map_err(|refusal| Mismatch::Form(refusal.to_string()))?;
        }
        Ok(())
    }
}

/// Splits a joined event into its line of pairs and the text below, whose words are no flags.
fn split_trace(text: &str) -> Option<(&str, &str)> {
    let (first, below) = text.split_once('\n')?;
    let quotes = first.matches('"').count() - first.matches("\\\"").count();
    let is_prose = next(below).is_some_and(|(piece, _)| matches!(piece.value, Written::Flag));
    (quotes.is_multiple_of(2) && is_prose && is_spaced(first)).then_some((first, below))
}

/// Whether a line is unmistakably logfmt: it starts with a pair, has at least two, and at least half of its pieces are
/// pairs.
pub(crate) fn is_certain(line: &str) -> bool {
    is_spaced(line) || delimited::pairs(line).is_some()
}

/// Whether a line is a whole event, with its own time and level.
pub(crate) fn is_event(line: &str) -> bool {
    let has = |names: &[&str]| pairs(line).any(|(key, _)| names.contains(&key));
    !line.starts_with([' ', '\t'])
        && is_spaced(line)
        && has(&["time", "ts", "t", "timestamp"])
        && has(&["level", "lvl"])
}

fn is_spaced(line: &str) -> bool {
    let mut rest = line;
    let mut pieces = 0_usize;
    let mut pairs = 0_usize;
    while let Some((piece, after)) = next_with_prose(rest) {
        let is_pair = !matches!(piece.value, Written::Flag) && is_name(piece.key);
        if pieces == 0 && !is_pair {
            return false;
        }
        pieces += 1;
        pairs += usize::from(is_pair);
        rest = after;
    }
    pairs >= 2 && 2 * pairs >= pieces
}

/// Whether a message consists almost entirely of pairs, unlike a sentence that contains some.
pub(super) fn is_throughout(message: &str) -> bool {
    if delimited::pairs(message).is_some() {
        return true;
    }
    if !is_spaced(message) {
        return false;
    }
    let mut pairs = 0_usize;
    let mut flags = 0_usize;
    let mut rest = message;
    while let Some((piece, after)) = next(rest) {
        let is_flag = matches!(piece.value, Written::Flag);
        pairs += usize::from(!is_flag);
        flags += usize::from(is_flag);
        rest = after;
    }
    flags * 8 <= pairs
}

/// Whether the key looks like an identifier.
pub(super) fn is_name(key: &str) -> bool {
    let mut bytes = key.bytes();
    let first = bytes.next().is_some_and(|byte| byte.is_ascii_alphabetic() || matches!(byte, b'_' | b'@'));
    first && bytes.all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'@' | b'.' | b'-' | b'/' | b'#'))
}

/// Returns every `key=value` of a text, unquoted. Single-quoted values, as auditd writes them, may contain pairs
/// themselves.
pub(super) fn pairs(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let mut rest = text;
    std::iter::from_fn(move || {
        loop {
            let (piece, after) = next(rest)?;
            rest = after;
            match piece.value {
                Written::Quoted(value) => return Some((piece.key, value)),
                Written::Plain(value) => {
                    let inner = value.strip_prefix('\'').and_then(|inner| inner.split_once('='));
                    let (key, value) = inner.unwrap_or((piece.key, value));
                    return Some((key, without_closing(value.trim_matches(['\'', ',', ';']))));
                }
                Written::Flag => {}
            }
        }
    })
}

/// Strips a closing bracket that belongs to the surrounding text, as in `(wait=1s)`.
fn without_closing(value: &str) -> &str {
    let opens = |close| match close {
        ')' => '(',
        ']' => '[',
        _ => '{',
    };
    let close =
        value.chars().next_back().filter(|last| matches!(last, ')' | ']' | '}') && !value.contains(opens(*last)));
    close.map_or(value, |close| value.trim_end_matches(close))
}

/// Returns the pairs at the end of a line, which may follow other words.
pub(super) fn trailing_pairs(line: &str) -> impl Iterator<Item = (&str, &str)> {
    let last = line.trim_end().rsplit(' ').next().unwrap_or_default();
    let may = last.contains('=') || last.ends_with('"');
    let starts = memchr::memchr_iter(b'=', if may { line.as_bytes() } else { b"" }).take(PAIRS_TRIED_MAX);
    let starts = starts.map(|equals| line[..equals].rfind(' ').map_or(0, |space| space + 1));
    pairs(starts.into_iter().map(|start| &line[start..]).find(|rest| are_pairs(rest)).unwrap_or_default())
}

/// Maximum number of start positions tried for trailing pairs.
const PAIRS_TRIED_MAX: usize = 16;

fn are_pairs(text: &str) -> bool {
    let mut rest = text;
    while let Some((piece, after)) = next(rest) {
        if matches!(piece.value, Written::Flag) || !is_name(piece.key) {
            return false;
        }
        rest = after;
    }
    true
}

fn is_space(byte: u8) -> bool {
    byte <= b' '
}

/// Whether some key has a value.
fn has_pair(line: &str) -> bool {
    let bytes = line.as_bytes();
    memchr::memchr_iter(b'=', bytes).any(|at| at > 0 && !is_space(bytes[at - 1]) && bytes[at - 1] != b'"')
}

/// Splits off the first piece of a text.
fn next(text: &str) -> Option<(Piece<'_>, &str)> {
    let start = text.bytes().position(|byte| !is_space(byte))?;
    let text = &text[start..];
    if let Some((words, after)) = flag_in_quotes(text) {
        return Some((Piece { key: words, value: Written::Flag }, after));
    }
    let ends_key = |byte: u8| byte == b'=' || is_space(byte);
    // A piece that starts with `=` has no key, so all of it is a flag.
    let end = text.bytes().skip(1).position(ends_key).map_or(text.len(), |at| at + 1);
    let (key, after) = text.split_at(end);
    match after.strip_prefix('=') {
        Some(after) if !key.starts_with('=') => {
            let (value, after) = value(after);
            Some((Piece { key, value }, after))
        }
        Some(_) => {
            let (key, after) = word(text);
            Some((Piece { key, value: Written::Flag }, after))
        }
        None => Some((Piece { key, value: Written::Flag }, after)),
    }
}

/// Like [`next`], but an unquoted message or error includes the words that follow it.
fn next_with_prose(text: &str) -> Option<(Piece<'_>, &str)> {
    let (mut piece, mut rest) = next(text)?;
    // The `msg` of an audit record is its time and number.
    if let Written::Plain(first) = piece.value
        && matches!(piece.key, "msg" | "message" | "err" | "error" | "reason")
        && !first.starts_with("audit(")
    {
        let start = text.len() - rest.len() - first.len();
        while let Some((Piece { value: Written::Flag, .. }, after)) = next(rest) {
            rest = after;
        }
        piece.value = Written::Plain(text[start..text.len() - rest.len()].trim_ascii_start());
    }
    Some((piece, rest))
}

/// Splits off `"some words"` without a key.
fn flag_in_quotes(text: &str) -> Option<(&str, &str)> {
    let (inner, after) = quoted::split(text)?;
    let alone = after.is_empty() || after.bytes().next().is_some_and(is_space);
    (alone && !inner.is_empty()).then_some((inner, after))
}

fn value(text: &str) -> (Written<'_>, &str) {
    match quoted::split(text) {
        Some((inner, after)) if after.bytes().next().is_none_or(is_space) => (Written::Quoted(inner), after),
        // `a="1",b="2"`
        Some((inner, after)) if after.starts_with([',', ';']) => (Written::Quoted(inner), &after[1..]),
        None if text.starts_with('"') => (Written::Plain(text), ""),
        _ => {
            let (plain, after) = word(text);
            (Written::Plain(plain), after)
        }
    }
}

/// Splits at the next whitespace.
fn word(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().position(is_space).unwrap_or(text.len()))
}

/// Decodes Go escapes, leaving invalid ones as they are.
fn unescape<'a>(text: &'a str, scratch: &'a mut String) -> &'a str {
    if memchr::memchr(b'\\', text.as_bytes()).is_none() {
        return text;
    }
    scratch.clear();
    let mut rest = text;
    while let Some(at) = memchr::memchr(b'\\', rest.as_bytes()) {
        scratch.push_str(&rest[..at]);
        rest = &rest[at..];
        let used = escape(rest, scratch).unwrap_or_else(|| {
            scratch.push('\\');
            1
        });
        rest = &rest[used..];
    }
    scratch.push_str(rest);
    scratch
}

/// Decodes the escape at the start of `text` into `out`, and returns its length.
fn escape(text: &str, out: &mut String) -> Option<usize> {
    let plain = match text.as_bytes().get(1)? {
        b'n' => '\n',
        b't' => '\t',
        b'r' => '\r',
        b'"' => '"',
        b'\\' => '\\',
        b'/' => '/',
        b'u' => return code(text, 2, 6, out),
        b'U' => return code(text, 2, 10, out),
        b'x' => return bytes(text, out),
        _ => return None,
    };
    out.push(plain);
    Some(2)
}

fn code(text: &str, start: usize, end: usize, out: &mut String) -> Option<usize> {
    let number = u32::from_str_radix(text.get(start..end)?, 16).ok()?;
    out.push(char::from_u32(number)?);
    Some(end)
}

/// Decodes one character from its byte escapes: `\xc3\xa9`.
fn bytes(text: &str, out: &mut String) -> Option<usize> {
    let mut letter = [0; 4];
    for n in 0..4 {
        let digits = text.get(4 * n..4 * n + 4)?.strip_prefix("\\x")?;
        letter[n] = u8::from_str_radix(digits, 16).ok()?;
        if let Ok(letter) = std::str::from_utf8(&letter[..=n]) {
            out.push_str(letter);
            return Some(4 * n + 4);
        }
    }
    None
}
