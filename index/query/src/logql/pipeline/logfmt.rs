//! Splits a logfmt line into pairs. A malformed pair is skipped up to the next space, so the others still count.
//!
//! Unlike the parser in `ingest`, it must reject the same pairs as Loki, at the same positions.

use std::borrow::Cow;

use vigil_model::quoted;

use crate::template::unquote_start;

/// Iterates over the pairs of a line. An error is the one-based byte position of a syntax error.
pub(super) fn pairs(line: &str) -> impl Iterator<Item = Result<(&str, Cow<'_, str>), usize>> {
    let mut rest = line;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches(is_space);
        if rest.is_empty() {
            return None;
        }
        Some(match pair(rest) {
            Ok((key, value, after)) => {
                rest = after;
                Ok((key, value))
            }
            Err((at, after)) => {
                rest = after;
                Err(line.len() - at.len() + 1)
            }
        })
    })
}

fn is_space(c: char) -> bool {
    c <= ' '
}

/// Splits off a word that ends at a space, `=` or `"`.
fn word(text: &str) -> (&str, &str) {
    text.split_at(text.bytes().position(|byte| byte <= b' ' || byte == b'=' || byte == b'"').unwrap_or(text.len()))
}

/// Returns the key, the value and the remaining text. On error, returns the text from the error on and the text at
/// which to resume.
fn pair(text: &str) -> Result<(&str, Cow<'_, str>, &str), (&str, &str)> {
    let skip = |at| Err((at, str::trim_start_matches(at, |c| !is_space(c))));
    let (key, rest) = word(text);
    if key.is_empty() || rest.starts_with('"') {
        return skip(rest);
    }
    let Some(rest) = rest.strip_prefix('=') else { return Ok((key, Cow::Borrowed(""), rest)) };
    if rest.starts_with('"') {
        let invalid = || (rest, quoted::split(rest).map_or("", |(_, after)| after));
        return unquote_start(rest).map(|(value, after)| (key, value, after)).ok_or_else(invalid);
    }
    match word(rest) {
        (_, after) if after.starts_with(['=', '"']) => skip(after),
        (value, after) => Ok((key, Cow::Borrowed(value), after)),
    }
}
