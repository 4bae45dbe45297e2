//! Finds passwords in URLs and database addresses: `scheme://user:password@host`, `user:password@tcp(host)`.

use std::ops::Range;

use memchr::{memchr, memchr_iter, memchr2, memchr3, memrchr, memrchr3};

use super::bytes::{ByteSet, ahead, byte_at, byte_before, contains, has_at, run_end, run_start};
use super::finding::{Cut, Kind};
use super::heuristics::{is_opaque, is_random, like_a_key, like_a_password};
use super::judge::is_reference;
use super::values::is_name_byte;

/// Longest user name or password outside a well-formed authority.
const PART_MAX: usize = 128;
static ENDS_AUTHORITY: ByteSet = ByteSet::of(b"/?#\"'<>`\\").with(0, b' ');

/// Scans the word around the `@` at `at` and returns its end.
pub(crate) fn find(text: &[u8], at: usize, cuts: &mut Vec<Cut>) -> usize {
    let start = memrchr3(b' ', b'\t', b'\n', &text[..at]).map_or(0, |space| space + 1);
    let end = memchr3(b' ', b'\t', b'\n', &text[at..]).map_or(text.len(), |space| at + space);
    let word = &text[start..end];
    if memchr2(b'/', b':', word).is_none() {
        return end;
    }
    let authorities = memchr_iter(b'/', word).filter(|slash| matches!(word[..*slash], [.., b'/'] | [.., b'/', b'\\']));
    let in_urls = authorities.filter_map(|slash| in_url(word, slash + 1));
    let found = in_urls.chain(without_scheme(word, at - start)).filter(|span| !is_reference(&word[span.clone()]));
    cuts.extend(found.map(|span| Cut::new(start + span.start..start + span.end, Kind::Url, "")));
    end
}

fn in_url(word: &[u8], from: usize) -> Option<Range<usize>> {
    let end = run_end(word, from, usize::MAX, |byte| !ENDS_AUTHORITY.has(byte));
    let user_end = memrchr(b'@', &word[from..end]).map(|at| from + at);
    let user = &word[from..user_end.unwrap_or(end)];
    let is_key = |user: &[u8]| like_a_key(user) || (user.len() >= 32 && is_opaque(user));
    let Some(colon) = memchr(b':', user) else {
        let end = user_end?;
        return is_key(user).then_some(from..end);
    };
    let start = from + colon + 1;
    // People paste passwords without encoding them, so the authority may end inside one.
    let last = &word[user_end.map_or(start, |at| at + 1)..end];
    let is_address = match user_end {
        Some(_) => last.iter().any(|byte| b".:".contains(byte)),
        None => user.starts_with(b"[") || (is_port(last) && byte_at(word, end) != b'#') || matches!(user, [_, b':']),
    };
    let later = if is_address { None } else { later_at(word, end) };
    // `docker://shop:1.2@sha256:…` is an image with its tag and digest.
    let end = later.or(user_end).filter(|at| !has_at(word, *at, "@sha256:"))?;
    // GitHub takes a token as the user name, with this constant as the password.
    if &word[start..end] == b"x-oauth-basic" {
        return Some(from..end);
    }
    Some(if start == end && is_key(&user[..colon]) { from..start - 1 } else { start..end })
}

fn is_port(text: &[u8]) -> bool {
    let digits = run_end(text, 0, 5, |byte| byte.is_ascii_digit());
    digits > 1 && b"\n,;)]}|".contains(&byte_at(text, digits))
}

/// Finds an `@` after `from` that still belongs to the same URL.
fn later_at(word: &[u8], from: usize) -> Option<usize> {
    let between = ahead(word, from, memchr(b'@', ahead(word, from, PART_MAX))?);
    let query = between.contains(&b'?') && between.contains(&b'=') && between.starts_with(b"/");
    let other = ["://", "\",", "',"].iter().any(|end| contains(between, end));
    (!query && !other && !between.ends_with(b"/")).then_some(from + between.len())
}

/// Finds the password in Go MySQL driver addresses, Oracle addresses and `user:password@host`.
fn without_scheme(word: &[u8], first_at: usize) -> Option<Range<usize>> {
    // Loggers write `Class@line` and `Object@hash`.
    if matches!(byte_at(word, run_end(word, first_at + 1, 8, |byte| byte.is_ascii_hexdigit())), b']' | b'{') {
        return None;
    }
    let mut ats = memchr_iter(b'@', ahead(word, first_at, PART_MAX)).map(|at| first_at + at);
    let driver = ats.find(|at| ["@tcp(", "@unix(", "@(", "@//"].iter().any(|host| has_at(word, *at, host)));
    let at = driver.unwrap_or(first_at);
    let start = run_start(word, at, PART_MAX, |byte| !matches!(byte, b'"' | b'\''));
    let user_info = &word[start..at];
    let slash = memchr(b'/', user_info);
    let oracle = slash.is_some() && (has_at(word, at, "@//") || contains(user_info, "jdbc:oracle:"));
    let from = start + if oracle { slash? } else { memchr(b':', user_info)? } + 1;
    let password = &word[from..at];
    // Without a port it is more often a label and an e-mail address, or an image with its digest.
    let port = word
        .get(run_end(word, at + 1, PART_MAX, is_name_byte)..)
        .is_some_and(|rest| matches!(rest, [b':', b'0'..=b'9', ..]));
    let evident = slash.is_none()
        && !has_at(word, at, "@sha")
        && if port {
            like_a_password(password)
        } else {
            is_random(password) && password.iter().all(u8::is_ascii_alphanumeric)
        };
    let user = is_name_byte(byte_before(word, from - 1)) && !password.starts_with(b"//");
    (user && (driver.is_some() || oracle || evident)).then_some(from..at)
}
