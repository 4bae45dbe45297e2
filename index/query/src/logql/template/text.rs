//! String functions for templates. Positions count characters; results that can grow are size-checked before they are
//! built.

use std::collections::BTreeSet;

use super::value::Value;
use super::{Result, TemplateError, fits};

/// Capitalizes the first letter of every word.
pub(super) fn title(text: &str) -> String {
    let mut in_word = false;
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if in_word {
            out.push(c)
        } else {
            out.extend(c.to_uppercase())
        }
        in_word = c.is_alphanumeric() || c == '_';
    }
    out
}

/// Trims the characters of `set` from the start, the end or both.
pub(super) fn trim(text: &str, set: &str, start: bool, end: bool) -> String {
    let set: BTreeSet<char> = set.chars().collect();
    text.trim_start_matches(|c| start && set.contains(&c)).trim_end_matches(|c| end && set.contains(&c)).to_owned()
}

pub(super) fn without_prefix(text: &str, prefix: &str) -> String {
    text.strip_prefix(prefix).unwrap_or(text).to_owned()
}

pub(super) fn without_suffix(text: &str, suffix: &str) -> String {
    text.strip_suffix(suffix).unwrap_or(text).to_owned()
}

/// Returns the first `count` characters, or the last ones if `count` is negative.
pub(super) fn truncate(text: &str, count: i64) -> String {
    if count < 0 { substring(text, text.chars().count() as i64 + count, -1) } else { substring(text, 0, count) }
}

/// Returns the characters from `start` up to `end`. A negative `end` means the end of the text.
pub(super) fn substring(text: &str, start: i64, end: i64) -> String {
    let start = start.max(0) as usize;
    let count = usize::try_from(end).map_or(usize::MAX, |end| end.saturating_sub(start));
    text.chars().skip(start).take(count).collect()
}

/// `slice value start end`: slices the bytes of a string or the items of a list.
pub(super) fn slice<'a>(arguments: &[Value<'a>]) -> Result<Value<'a>> {
    let bound =
        |n: usize, otherwise| arguments.get(n).map_or(otherwise, |at| usize::try_from(at.int()).unwrap_or(usize::MAX));
    let range = bound(1, 0)..bound(2, arguments[0].len()?);
    let part = match &arguments[0] {
        Value::Text(text) => text.as_bytes().get(range).map(|bytes| String::from_utf8_lossy(bytes).into_owned().into()),
        Value::List(items) => items.get(range).map(|items| Value::List(items.into())),
        _ => None,
    };
    part.ok_or(TemplateError::BoundsOutOfRange)
}

/// Replaces the first `count` occurrences; all for a negative count.
pub(super) fn replace(text: &str, old: &str, new: &str, count: i64) -> Result<String> {
    let count = text.matches(old).take(usize::try_from(count).unwrap_or(usize::MAX)).count();
    fits(count.saturating_mul(new.len()))?;
    Ok(text.replacen(old, new, count))
}

/// Replaces every match. With `expand`, `$1` and `${name}` refer to its groups.
pub(super) fn replace_regex(text: &str, regex: &regex::Regex, new: &str, expand: bool) -> Result<String> {
    let references = if expand { new.matches('$').count() } else { 0 };
    let mut out = String::new();
    let mut done = 0;
    let mut work = 0_usize;
    for groups in regex.captures_iter(text) {
        let found = groups.get_match();
        work = work.saturating_add(new.len()).saturating_add(references.saturating_mul(found.len()));
        fits(work)?;
        out.push_str(&text[done..found.start()]);
        if expand {
            groups.expand(new, &mut out)
        } else {
            out.push_str(new)
        }
        done = found.end();
    }
    Ok(out + &text[done..])
}

pub(super) fn repeat(text: &str, count: i64) -> Result<String> {
    let count = usize::try_from(count).map_err(|_| TemplateError::NegativeCount)?;
    fits(count.saturating_mul(text.len().max(1)))?;
    Ok(text.repeat(count))
}

/// Indents every line.
pub(super) fn indent(text: &str, spaces: i64) -> Result<String> {
    let pad = repeat(" ", spaces)?;
    Ok(format!("{pad}{}", replace(text, "\n", &format!("\n{pad}"), -1)?))
}

/// Pads or truncates to `width` characters.
pub(super) fn align(text: &str, width: i64, left: bool) -> Result<String> {
    let missing = width.saturating_sub(text.chars().count() as i64);
    Ok(match (missing > 0, left) {
        _ if width < 0 => text.to_owned(),
        (true, true) => format!("{text}{}", repeat(" ", missing)?),
        (true, false) => repeat(" ", missing)? + text,
        (false, true) => substring(text, 0, width),
        (false, false) => substring(text, -missing, -1),
    })
}

pub(super) fn base64_decode(text: &str) -> Result<String> {
    let bytes = data_encoding::BASE64_NOPAD.decode(text.trim_end_matches('=').as_bytes());
    bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).map_err(TemplateError::Base64)
}

/// Encodes a text as a URL query value.
pub(super) fn url_encode(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b' ' => out.push('+'),
            _ if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) => out.push(char::from(byte)),
            _ => out.push_str(&format!("%{byte:02X}")),
        }
    }
    out
}

pub(super) fn url_decode(text: &str) -> Result<String> {
    let spaced = text.replace('+', " ");
    let mut pieces = spaced.as_bytes().split(|byte| *byte == b'%');
    let mut out = pieces.next().unwrap_or_default().to_vec();
    for piece in pieces {
        let byte = piece.get(..2).and_then(|digits| data_encoding::HEXLOWER_PERMISSIVE.decode(digits).ok());
        out.extend(byte.ok_or(TemplateError::InvalidPercentEscape)?);
        out.extend_from_slice(&piece[2..]);
    }
    Ok(String::from_utf8_lossy(&out).into_owned())
}
