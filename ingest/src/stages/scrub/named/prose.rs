//! Finds secrets that follow their name without an assignment: `the password is …`, `PASSWORD '…'`, `["--token", "…"]`.
//!
//! Ordinary words follow a name in the same way, so the value must be quoted or look like a secret.

use super::{Name, cut, scheme};
use crate::stages::scrub::bytes::{
    byte_at, byte_before, has_at, is_one_of, run_end, run_start, spaces, whitespace, word_at, word_before,
};
use crate::stages::scrub::finding::{Cut, REDACTED};
use crate::stages::scrub::heuristics::is_random;
use crate::stages::scrub::judge::{ValueContext, is_evident, is_secret};
use crate::stages::scrub::names::NameClass;
use crate::stages::scrub::values::{Quote, SCAN_BYTES_MAX, literal, unwrapped};
use crate::stages::scrub::words::{is_common, is_outcome};

/// Words between a name and its value.
const FILLERS: &[&str] = &[
    "is",
    "was",
    "to",
    "set",
    "reset",
    "changed",
    "now",
    "provided",
    "value",
    "header",
    "plain",
    "login",
    "xoauth2",
    "challenge",
    "response",
    "like",
    "enc",
    "ist",
    "lautet",
    "est",
    "es",
];
const FILLERS_MAX: usize = 3;

pub(super) fn find(text: &[u8], name: Name) -> Option<Cut> {
    let quote = Quote::at(text, name.end);
    let from = match byte_at(text, name.end) {
        _ if byte_before(text, name.end) == b'.' => return None,
        _ if quote.is_some() => return next_item(text, name, name.end + quote.len()),
        b' ' if is_one_of(word_before(text, name.end), &["bearer"]) => return bearer(text, name.end + 1),
        b' ' if is_one_of(&text[name.start..name.end], &["sshpass"]) => return None,
        b' ' if is_outcome_with_id(text, name.end + 1) => return None,
        b' ' | b'\t' => return value(text, name, after_fillers(text, name)).or_else(|| after_user(text, name)),
        b'/' if byte_before(text, name.start) == b'/' => return next_segment(text, name.end + 1),
        // An Erlang tuple.
        b',' if byte_before(text, name.start) == b'{' => unwrapped(text, spaces(text, name.end + 1)),
        b',' | b'|' | b';' if name.name_class == NameClass::Password => name.end + 1,
        _ => return None,
    };
    value(text, name, from)
}

/// Whether the text at `at` is like `expired/…`, where an id follows and not a password.
fn is_outcome_with_id(text: &[u8], at: usize) -> bool {
    // A secret may well begin with `Done/` or, by chance, with `ok/`.
    let end = run_end(text, at, 16, |byte| byte.is_ascii_lowercase());
    byte_at(text, end) == b'/' && end - at > "ok".len() && is_outcome(&text[at..end])
}

/// Whether the name is just a word in a sentence, which is the common case.
pub(super) fn continues(text: &[u8], name: Name) -> bool {
    let end = run_end(text, name.end + 1, 16, |byte| byte.is_ascii_lowercase());
    let between_words =
        byte_at(text, name.end) == b' ' && end > name.end + 1 && byte_at(text, end).is_ascii_whitespace();
    between_words
        && byte_before(text, name.start).is_ascii_whitespace()
        && byte_before(text, name.end).is_ascii_lowercase()
        && match &text[name.end + 1..end] {
            b"for" | b"of" => after_owner(text, name, name.end + 1).is_none(),
            next => !is_one_of(next, FILLERS),
        }
}

/// Finds a code that precedes its name: `402918 is your login code`.
pub(super) fn code_before(text: &[u8], name: Name) -> Option<Cut> {
    let end = run_start(text, name.start, 48, |byte| byte.is_ascii_alphabetic() || byte == b' ');
    let start = run_start(text, end, 12, |byte| byte.is_ascii_digit());
    (end - start >= 4 && has_at(text, end, " is your ")).then(|| cut(start..end, "sentence"))
}

/// The path segment after a secret name: `/set-password/…`.
fn next_segment(text: &[u8], from: usize) -> Option<Cut> {
    let end = run_end(text, from, SCAN_BYTES_MAX, |byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    (end - from >= 20 && is_random(&text[from..end])).then(|| cut(from..end, "path"))
}

/// Recognises IMAP's `LOGIN ann …` and `login ann/…`, where the word ends at `at`.
pub(crate) fn login(text: &[u8], at: usize) -> Option<Cut> {
    let imap = text[..at].ends_with(b"LOGIN ");
    let user = spaces(text, at);
    let end = run_end(text, user, 64, |byte| byte.is_ascii_alphanumeric() || b"@.\"".contains(&byte));
    let separators: &[u8] = if imap { b" " } else { b":/" };
    if end == user || !b" =:".contains(&byte_before(text, at)) || !separators.contains(&byte_at(text, end)) {
        return None;
    }
    if is_outcome(&text[user..end]) {
        return None;
    }
    let accepts = |value: &[u8]| {
        if imap { is_evident(NameClass::Pass, value) && !is_common(&text[user..end]) } else { is_random(value) }
    };
    literal(text, end + 1, accepts).map(|span| cut(span, "login"))
}

/// Recognises `credentials ann:…` and Redis's `AUTH ann …`.
fn after_user(text: &[u8], name: Name) -> Option<Cut> {
    let separators: &[u8] = match name.name_class {
        NameClass::Credentials => b":/",
        NameClass::Ambiguous if &text[name.start..name.end] == b"AUTH" => b" ",
        _ => return None,
    };
    let end = run_end(text, name.end + 1, 32, |byte| byte.is_ascii_alphanumeric());
    let span =
        literal(text, end + 1, |value| separators.contains(&text[end]) && is_evident(NameClass::Password, value))?;
    Some(cut(span, "sentence"))
}

fn value(text: &[u8], name: Name, from: usize) -> Option<Cut> {
    let from =
        from + usize::from(matches!(text.get(from..), Some([b'N' | b'E', b'\'', ..] | [b'[' | b'<' | b'(', ..])));
    let from = if has_at(text, from, "''") { unwrapped(text, from) } else { from };
    // In mail and Redis protocols a password follows `AUTH`.
    let name =
        if &text[name.start..name.end] == b"AUTH" { Name { name_class: NameClass::Secret, ..name } } else { name };
    let quoted = Quote::at(text, from).is_some() && byte_at(text, name.end) == b' ';
    let span = literal(text, from, |value| {
        // A quote before a space or comma closes the text that the name is in.
        let opens = quoted && value.first().is_some_and(|first| !b" ,;)]}+\r\n".contains(first));
        match name.name_class {
            NameClass::Password if opens => is_secret(name.name_class, value, ValueContext::Sentence),
            // After the encryption type: `secret 0 …`.
            NameClass::Secret if matches!(text[name.end..from], [b' ', b'0'..=b'9', b' ']) => {
                is_evident(NameClass::Password, value)
            }
            name_class => is_evident(name_class, value.strip_suffix(b".").unwrap_or(value)),
        }
    })?;
    Some(cut(span, "sentence"))
}

fn bearer(text: &[u8], from: usize) -> Option<Cut> {
    let end = run_end(text, from, usize::MAX, |byte| byte.is_ascii_alphanumeric() || b"._~+/=-".contains(&byte));
    let token = &text[from..end];
    let secret = (token.len() >= 16 && token.iter().any(u8::is_ascii_digit)) || is_evident(NameClass::Token, token);
    secret.then(|| cut(from..end, "bearer"))
}

fn after_fillers(text: &[u8], name: Name) -> usize {
    // MySQL announces its first root password this way.
    const GENERATED: &str = "is generated ";
    let mut at = spaces(text, name.end);
    if has_at(text, at, GENERATED) {
        at += GENERATED.len();
    }
    at = after_owner(text, name, at).unwrap_or(at);
    for _ in 0..FILLERS_MAX {
        let end = run_end(text, at, 9, |byte| byte.is_ascii_alphanumeric());
        // Network devices put the encryption type first: `password 7 …`.
        let filler = |word: &[u8]| matches!(word, [b'0'..=b'9']) || is_one_of(word, FILLERS);
        if !matches!(byte_at(text, end), b' ' | b':') || !filler(&text[at..end]) {
            break;
        }
        // `password changed to …` has a secret, `password changed ann` a user.
        if is_one_of(&text[at..end], &["changed", "reset"]) && !has_at(text, end, " to") {
            break;
        }
        at = spaces(text, end + 1);
    }
    if has_at(text, at, "- ") { at + 2 } else { at }
}

/// Skips `for ann`, which leads to a secret only through `:`, `=`, `is` or `to`.
fn after_owner(text: &[u8], name: Name, at: usize) -> Option<usize> {
    let word = ["for ", "of "].into_iter().find(|word| has_at(text, at, word))?;
    let user = at + word.len() + if has_at(text, at + word.len(), "user ") { "user ".len() } else { 0 };
    let end = run_end(text, user, 64, |byte| byte.is_ascii_graphic());
    let next = spaces(text, end);
    match byte_at(text, next) {
        _ if !name.name_class.is_certain() && name.name_class != NameClass::Code => None,
        b'=' => Some(spaces(text, next + 1)),
        _ => (byte_before(text, end) == b':' || is_one_of(word_at(text, next), FILLERS)).then_some(next),
    }
}

/// The password in Redis's `"AUTH" "ann" "…"`, where the name's quote ends at `closed`.
fn after_quoted_user(text: &[u8], closed: usize) -> Option<Cut> {
    let quoted_after = |at: usize| byte_at(text, at) == b' ' && Quote::at(text, at + 1).is_some();
    quoted_after(closed).then_some(())?;
    let user = literal(text, closed + 1, |_| true)?;
    let end = Some(user.end + Quote::at(text, user.end).len()).filter(|end| quoted_after(*end))?;
    let span = literal(text, end + 1, |value| {
        let certain = &text[user] == b"default" || value == REDACTED.as_bytes();
        if certain {
            is_secret(NameClass::Password, value, ValueContext::Assignment)
        } else {
            is_evident(NameClass::Password, value)
        }
    })?;
    Some(cut(span, "list"))
}

/// The item after a quoted name in a list, an argument vector or PHP's `serialize` format.
fn next_item(text: &[u8], name: Name, closed: usize) -> Option<Cut> {
    // Redis's `MONITOR` quotes every word.
    let redis = &text[name.start..name.end] == b"AUTH";
    if redis && let Some(cut) = after_quoted_user(text, closed) {
        return Some(cut);
    }
    let name = if redis { Name { name_class: NameClass::Password, ..name } } else { name };
    let option = text[name.start] == b'-';
    let php = has_at(text, closed, ";s:");
    let from = match byte_at(text, closed) {
        b';' if php => run_end(text, closed + 3, 8, |byte| byte.is_ascii_digit() || byte == b':'),
        b',' => unwrapped(text, whitespace(text, closed + 1)),
        b' ' if option => run_end(text, closed + 1, 12, |byte| byte.is_ascii_alphanumeric() || b"[]=".contains(&byte)),
        b' ' => after_fillers(text, Name { end: closed, ..name }),
        _ => return None,
    };
    let quote = Quote::at(text, from);
    if !quote.is_some() {
        return literal(text, closed + 1, |value| {
            option && byte_at(text, closed) == b' ' && is_evident(name.name_class, value)
        })
        .map(|span| cut(span, "option"));
    }
    let credentials =
        if name.name_class == NameClass::Authorization { scheme::skip(text, from + quote.len()) } else { None };
    let span = literal(text, from, |value| {
        let is_key = byte_at(text, from + value.len() + 2 * quote.len()) == b':';
        let cookie = name.name_class == NameClass::Cookie && value.contains(&b'=');
        let certain = php || cookie || credentials.is_some() || (option && !value.starts_with(b"-"));
        !is_key
            && if certain {
                is_secret(name.name_class, value, ValueContext::Assignment)
            } else {
                is_evident(name.name_class, value)
            }
    })?;
    Some(cut(credentials.unwrap_or(span.start).min(span.end)..span.end, "list"))
}
