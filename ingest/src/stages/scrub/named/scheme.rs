//! Finds the credentials that follow an HTTP authentication scheme such as `Bearer`.

use std::ops::Range;

use crate::stages::scrub::bytes::{byte_at, is_one_of, run_end, spaces};
use crate::stages::scrub::heuristics::is_random;
use crate::stages::scrub::judge::{ValueContext, is_secret};
use crate::stages::scrub::names::NameClass;
use crate::stages::scrub::values::{header_end, literal};
use crate::stages::scrub::words::is_common;

/// Schemes followed by one word.
const SIMPLE: &[&str] = &["bearer", "basic", "token", "negotiate", "ntlm", "apikey", "api-key", "key"];
/// Schemes followed by a parameter list.
const PARAMETERISED: &[&str] = &["digest", "aws4-hmac-sha256", "hawk", "oauth", "mutual", "signature"];

/// The offset after a known scheme at `from`.
pub(super) fn skip(text: &[u8], from: usize) -> Option<usize> {
    let end = run_end(text, from, 17, |byte| byte.is_ascii_alphanumeric() || byte == b'-');
    let word = text.get(from..end)?;
    if byte_at(text, end) != b' ' {
        return None;
    }
    (is_one_of(word, SIMPLE) || is_one_of(word, PARAMETERISED)).then(|| spaces(text, end))
}

/// The credentials after a known scheme at `from`.
pub(super) fn credentials(text: &[u8], from: usize, name_class: NameClass) -> Option<Range<usize>> {
    let start = skip(text, from)?;
    let scheme = text[from..start].trim_ascii_end();
    match name_class {
        NameClass::Authorization if is_one_of(scheme, PARAMETERISED) => Some(start..header_end(text, start)),
        NameClass::Authorization => literal(text, start, is_credential),
        NameClass::Token if is_one_of(scheme, &["bearer"]) => literal(text, start, |value| !is_common(value)),
        _ => literal(text, start, is_random),
    }
}

/// Whether it is neither a placeholder nor a variable.
pub(super) fn is_credential(value: &[u8]) -> bool {
    is_secret(NameClass::Password, value, ValueContext::Assignment) && !value.starts_with(b"<")
}

/// The end of the credentials if `first` is an unknown scheme, or else its own end.
pub(super) fn unknown_end(text: &[u8], first: Range<usize>) -> usize {
    let next = spaces(text, first.end);
    let scheme = next > first.end && text[first.clone()].iter().all(|byte| byte.is_ascii_alphabetic() || *byte == b'-');
    let accepts = |value: &[u8]| scheme && (value.iter().any(u8::is_ascii_digit) || is_random(value));
    literal(text, next, accepts).map_or(first.end, |span| span.end)
}
