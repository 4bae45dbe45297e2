//! Finds secret arguments in function calls, as stack traces print them: `login('ann', '…')`.

use std::ops::Range;

use super::{Name, cut};
use crate::stages::scrub::bytes::{byte_at, contains, is_one_of, run_end, whitespace};
use crate::stages::scrub::finding::Cut;
use crate::stages::scrub::judge::{ValueContext, is_evident, is_secret};
use crate::stages::scrub::names::NameClass;
use crate::stages::scrub::values::Quote;

/// Functions that take a password after a first argument.
pub(crate) const PATTERNS: &[&str] = &[
    "login(",
    "logon(",
    "signin(",
    "authenticate(",
    "connect(",
    "getConnection(",
    "_construct(",
    "ldap_bind(",
    ".auth(",
    "BasicAuth(",
    "encrypt(",
    "decrypt(",
];

/// Calls `each` with the index of the argument and the content of each string in the parentheses at `open`. Returns the
/// offset after them.
pub(super) fn strings(text: &[u8], open: usize, mut each: impl FnMut(usize, Range<usize>)) -> usize {
    let mut at = open + 1;
    let mut depth = 1;
    let mut argument = 0;
    while at < text.len() && depth > 0 {
        let quote = Quote::at(text, at);
        match text[at] {
            _ if quote.is_some() => {
                let end = quote.end(text, at + quote.len());
                each(argument, at + quote.len()..end);
                at = end + quote.len() - 1;
            }
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth -= 1,
            b',' if depth == 1 => argument += 1,
            _ => {}
        }
        at += 1;
    }
    at
}

/// Scans the call of a login function, if `open` starts one. Returns the offset reached.
pub(crate) fn find(text: &[u8], open: usize, cuts: &mut Vec<Cut>) -> usize {
    let open = open + usize::from(byte_at(text, open) == b'=');
    arguments(text, open, cuts, |argument, value| argument > 0 && is_evident(NameClass::Password, value))
}

/// Like [`find`], for a JSON-RPC request whose method ends with `login` at `at`: `"auth.login","params":["ann","…"]`.
pub(crate) fn remote(text: &[u8], at: usize, cuts: &mut Vec<Cut>) -> usize {
    let open = run_end(text, at, 64, |byte| !matches!(byte, b'[' | b'{' | b'}'));
    if byte_at(text, open) != b'[' || !contains(&text[at..open], "params") {
        return at;
    }
    strings(text, open, |argument, span| {
        if argument > 0 && is_evident(NameClass::Password, &text[span.clone()]) {
            cuts.push(cut(span, "argument"));
        }
    })
}

/// Like [`find`], for a function or type with a secret name: `setPassword("…")`.
pub(super) fn after_name(text: &[u8], name: Name, cuts: &mut Vec<Cut>) -> usize {
    arguments(text, name.end, cuts, |argument, value| {
        if argument > 0 && name.name_class == NameClass::Credentials {
            return is_evident(NameClass::Password, value);
        }
        let function = text[name.start..name.end].rsplit(|byte| *byte == b'.').next().unwrap_or_default();
        let setter = is_one_of(function, &["password", "setPassword", "set_password"]);
        if setter {
            is_secret(name.name_class, value, ValueContext::Assignment)
        } else {
            is_evident(name.name_class, value)
        }
    })
}

fn arguments(text: &[u8], open: usize, cuts: &mut Vec<Cut>, accepts: impl Fn(usize, &[u8]) -> bool) -> usize {
    if byte_at(text, open) != b'(' || !Quote::at(text, whitespace(text, open + 1)).is_some() {
        return open;
    }
    strings(text, open, |argument, span| {
        if accepts(argument, &text[span.clone()]) {
            cuts.push(cut(span, "argument"));
        }
    })
}
