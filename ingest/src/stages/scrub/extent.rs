//! Decides how far a mask reaches beyond the first word of a value.
//!
//! Part of a line is often written by a stranger, as a user name is. The stranger can open a quote, a bracket or a key
//! there, and close it in a later field. So a delimiter is trusted only if it is closed, and encloses neither an address
//! nor other fields. Any other value ends where the line's own text seems to resume, and what may be secret
//! beyond that point gets masks of its own.

use std::net::IpAddr;
use std::ops::Range;

use memchr::{memchr, memrchr};

use super::bytes::{ahead, byte_at, byte_before, contains, has_at, is_one_of, run_end, run_start, word_at};
use super::finding::{Cut, Kind};
use super::heuristics::{is_opaque, like_a_password, of_all_kinds};
use super::values::{Quote, is_name_byte, is_next_part};
use super::words::{is_common, is_outcome};

/// How much of a word is examined. An IPv6 address fits, with a name and a port.
const WORD_BYTES_MAX: usize = 96;
/// A run of base64 of this length is key material.
const KEY_RUN_MIN: usize = 40;
/// Room for the label and the comments before the material of a key.
const KEY_HEAD_MAX: usize = 512;
/// How far after a space the next part of a header is looked for.
const HEADER_PART_MAX: usize = 64;
/// The same for the next cookie, since a value may be a whole user agent.
const COOKIE_BYTES_MAX: usize = 256;
/// Parameters of `Authorization`, which some clients separate only by spaces.
const PARAMETERS: &[&str] = &["nonce", "realm", "response", "signature", "signedheaders", "uri"];
/// What separates the columns of a line, apart from spaces.
const SEPARATORS: &[u8] = b",;|&";

/// What a value starts with.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Opening {
    Quote,
    Bracket,
    Element,
    Key,
}

/// Shortens a cut, possibly to nothing, so that it does not hide the surrounding line. Returns cuts for what may still be
/// secret in the part that it gave up.
pub(super) fn confine(text: &[u8], cut: &mut Cut) -> Vec<Cut> {
    let rest = confined_end(text, cut)..cut.end;
    if rest.is_empty() {
        return Vec::new();
    }
    let spans = if is_ordinary_string(text, cut) {
        around_addresses(text, cut.span())
    } else if rest.start == cut.start {
        Vec::new()
    } else {
        pieces(text, rest.clone()).filter(|piece| looks_secret(&text[piece.clone()])).collect()
    };
    cut.end = rest.start;
    spans.into_iter().map(|span| Cut::new(span, cut.kind.clone(), cut.rule)).collect()
}

fn confined_end(text: &[u8], cut: &Cut) -> usize {
    if cut.start >= cut.end || !matches!(cut.kind, Kind::Named | Kind::Command | Kind::PrivateKey) {
        return cut.end;
    }
    if follows_empty_value(text, cut) {
        return cut.start;
    }
    let Some(opening) = opening(text, cut) else { return bare_end(text, cut.span()) };
    // The strings of an object may well have addresses, with more secrets after them.
    let is_object = opening == Opening::Bracket && text[cut.span()].iter().any(|byte| b"\"'".contains(byte));
    if is_closed(text, cut.span(), opening)
        && (is_object
            || is_json_string(text, cut.span())
            || !(crosses_fields(text, cut.span()) || crosses_columns(text, cut)))
    {
        return cut.end;
    }
    let from = if opening == Opening::Key { key_material(text, cut.span()) } else { cut.start };
    let end = gaps(text, from..cut.end).find(|gap| !value_goes_on(text, gap, opening)).map_or(cut.end, |gap| gap.start);
    let own_separator = before_name(text, cut);
    let starts_column = |at: usize| {
        let is_next_field = text[at] != b';' && is_field(text, at + 1);
        at == cut.start || text[at] == own_separator || is_next_field || is_address_column(text, at + 1)
    };
    (from..end).find(|at| SEPARATORS.contains(&text[*at]) && starts_column(*at)).unwrap_or(end)
}

/// Ends a value without delimiters before a word or a column with an address: `password=x,203.0.113.7,22`.
fn bare_end(text: &[u8], span: Range<usize>) -> usize {
    // The earlier lines of a block are the secret's own.
    let last_line = memrchr(b'\n', &text[span.clone()]).map_or(span.start, |at| span.start + at);
    let is_cookie = |gap: &Range<usize>| byte_before(text, gap.start) == b';' && is_field(text, gap.end);
    let address = gaps(text, last_line..span.end).find(|gap| is_address(text, gap.end) && !is_cookie(gap));
    let end = address.map_or(span.end, |gap| gap.start);
    // A list of cookies or parameters has separators of its own.
    let value = &text[last_line..end];
    let is_list = value.contains(&b';') || contains(value, ", ");
    let mut columns = (last_line..end).take_while(|at| !is_list || text[*at] != b'=');
    columns.find(|at| SEPARATORS.contains(&text[*at]) && is_address_column(text, at + 1)).unwrap_or(end)
}

/// Whether the cut is the next word of the line: `invalid user password= 203.0.113.7`, `user password= from …`.
fn follows_empty_value(text: &[u8], cut: &Cut) -> bool {
    let (before, value) = (&text[..cut.start], &text[cut.span()]);
    let is_next_word = before.ends_with(b"= ") && is_common(value) && byte_at(text, cut.end) == b' ';
    let after_name = value.splitn(2, |byte| *byte == b'=').last().unwrap_or_default();
    let has_nothing_else = after_name.iter().all(|byte| byte.is_ascii_hexdigit() || b".:[]".contains(byte));
    // In `password: 10.20.30.40`, the space is usual and the address is the password.
    let is_space_unusual = before.ends_with(b"= ") && !before.ends_with(b" = ");
    let is_peer = is_space_unusual || is_field(text, cut.start) || has_at(text, cut.end, " port ");
    is_next_word || (before.ends_with(b" ") && is_peer && has_nothing_else && is_address(text, cut.start))
}

/// Returns the byte before the `name="` that leads to a cut.
fn before_name(text: &[u8], cut: &Cut) -> u8 {
    let name_end = run_start(text, cut.start, 4, |byte| b"=\\\"'`".contains(&byte));
    byte_before(text, run_start(text, name_end, WORD_BYTES_MAX, is_name_byte))
}

/// Whether the cut starts in a column of the line, and reaches over another with an address.
fn crosses_columns(text: &[u8], cut: &Cut) -> bool {
    let before = before_name(text, cut);
    let is_separator = |byte: u8| SEPARATORS.contains(&byte) && (before == b'=' || before == byte);
    cut.span().any(|at| is_separator(text[at]) && is_address_column(text, at + 1))
}

/// Whether the cut is a closed string with no sign of a stranger, such as `user=password="` or `from 203.0.113.7`.
fn is_ordinary_string(text: &[u8], cut: &Cut) -> bool {
    let names_peer = |gap: Range<usize>| text[..gap.start].ends_with(b" from") && is_address(text, gap.end);
    let is_string =
        |opening| matches!(opening, Opening::Quote | Opening::Element) && is_closed(text, cut.span(), opening);
    opening(text, cut).is_some_and(is_string)
        && text[cut.start] != b' '
        && before_name(text, cut) != b'='
        && !gaps(text, cut.span()).any(names_peer)
}

/// Returns all of a span but the addresses after its first word, each with the byte on either side.
fn around_addresses(text: &[u8], span: Range<usize>) -> Vec<Range<usize>> {
    let mut parts = Vec::new();
    let mut start = span.start;
    for piece in pieces(text, span.clone()).skip(1).filter(|piece| is_address(&text[piece.clone()], 0)) {
        parts.push(start..piece.start - 1);
        start = piece.end + 1;
    }
    parts.push(start..span.end);
    parts.retain(|part| !part.is_empty());
    parts
}

/// Yields the words, names and values in a span.
fn pieces(text: &[u8], span: Range<usize>) -> impl Iterator<Item = Range<usize>> {
    let mut start = span.start;
    text[span].split(|byte| byte.is_ascii_whitespace() || b",;|&=@\\\"'<>".contains(byte)).filter_map(move |piece| {
        let range = start..start + piece.len();
        start = range.end + 1;
        (!piece.is_empty()).then_some(range)
    })
}

/// Names of hosts and programs have digits too, so a password must also have both cases.
fn looks_secret(piece: &[u8]) -> bool {
    is_opaque(piece) || (like_a_password(piece) && of_all_kinds(piece))
}

fn opening(text: &[u8], cut: &Cut) -> Option<Opening> {
    let follows_quote = |at: usize| b"\"'`".contains(&byte_before(text, at));
    // A scheme or a user may stand between the quote and the secret: `"Bearer …`, `'ann:…`.
    let prefix = run_start(text, cut.start.saturating_sub(1), WORD_BYTES_MAX, is_name_byte);
    if cut.kind == Kind::PrivateKey {
        Some(Opening::Key)
    } else if follows_quote(cut.start) {
        Some(Opening::Quote)
    } else if cut.rule == "xml" {
        Some(Opening::Element)
    } else if b"[{".contains(&text[cut.start]) {
        Some(Opening::Bracket)
    } else if follows_quote(prefix) && b"\r\n\"'".contains(&byte_at(text, cut.end)) {
        Some(Opening::Quote)
    } else {
        None
    }
}

fn is_closed(text: &[u8], span: Range<usize>, opening: Opening) -> bool {
    let value = &text[span.clone()];
    match opening {
        Opening::Quote => {
            let quote = Quote::at(text, span.end);
            let after = span.end + quote.len();
            let is_delimited = b" \t\r\n,;)]}>&'\\".contains(&byte_at(text, after)) || has_at(text, after, "/>");
            let opens_next_string = b" =".contains(&byte_before(text, span.end)) && !is_delimited;
            quote.is_some() && !opens_next_string
        }
        Opening::Bracket => {
            let count = |brackets: &[u8]| value.iter().filter(|byte| brackets.contains(byte)).count();
            span.end < text.len() || count(b"[{") <= count(b"]}")
        }
        Opening::Element => {
            let rest = text[span.end..].trim_ascii_start();
            rest.starts_with(b"</") || rest.starts_with(b"<\\/") || rest.starts_with(b"]]>")
        }
        Opening::Key => {
            span.end < text.len() || contains(&value[value.len().saturating_sub(WORD_BYTES_MAX)..], "--END")
        }
    }
}

/// Whether the span is the value of a member in JSON, where a stranger's quotes are escaped. JSON within a line may be
/// forged, so there it must not have an address.
fn is_json_string(text: &[u8], span: Range<usize>) -> bool {
    let before = &text[..span.start];
    let is_member =
        (before.ends_with(b"\":\"") || before.ends_with(b"\": \"")) && b",}\n".contains(&byte_at(text, span.end + 1));
    is_member && (text.starts_with(b"{") || !gaps(text, span).any(|gap| is_address(text, gap.end)))
}

/// Whether the span has an address, or a whole `name=value` between two others.
fn crosses_fields(text: &[u8], span: Range<usize>) -> bool {
    let mut fields = 0;
    gaps(text, span).any(|gap| {
        let is_part_of_value = b";,".contains(&byte_before(text, gap.start)) || text[gap.clone()].contains(&b'\n');
        fields += usize::from(!is_part_of_value && is_field(text, gap.end));
        fields >= 2 || is_address(text, gap.end)
    })
}

/// Skips the head of a key if material follows it, since a comment there can have any words.
fn key_material(text: &[u8], span: Range<usize>) -> usize {
    let material = span.clone().take(KEY_HEAD_MAX).find(|at| is_key_run(text, *at));
    material.filter(|at| !crosses_fields(text, span.start..*at)).unwrap_or(span.start)
}

fn is_key_run(text: &[u8], at: usize) -> bool {
    run_end(text, at, KEY_RUN_MIN, |byte| byte.is_ascii_alphanumeric() || b"+/".contains(&byte)) == at + KEY_RUN_MIN
}

/// Whether the word after the gap still belongs to a value that has no reliable end.
fn value_goes_on(text: &[u8], gap: &Range<usize>, opening: Opening) -> bool {
    let word = word(text, gap.end);
    if is_address(text, gap.end) || resumes_sentence(word) {
        return false;
    }
    let before = byte_before(text, gap.start);
    let is_layout = match opening {
        Opening::Quote => b";,".contains(&before),
        Opening::Element | Opening::Key => before == b':' || text[gap.clone()].contains(&b'\n'),
        Opening::Bracket if b"[{".contains(&before) => !is_field(text, gap.end),
        Opening::Bracket => b":,".contains(&before) || text[gap.clone()].contains(&b'\n') || word == b":",
    };
    if is_layout || is_key_run(text, gap.end) {
        return true;
    }
    // No value starts with a space, so the delimiter itself was the end of what the stranger wrote.
    let is_empty = opening == Opening::Quote && b"\"'`".contains(&before);
    let starts_with_letter = word.first().is_some_and(|first| first.is_ascii_alphabetic() || !first.is_ascii());
    !is_empty && starts_with_letter && !is_field(text, gap.end)
}

/// Whether a header such as `Cookie` goes on after the space at `at`.
pub(super) fn header_goes_on(text: &[u8], at: usize) -> bool {
    let next = word(text, at + 1);
    let is_after_separator = b";,".contains(&byte_before(text, run_start(text, at, 8, |byte| byte == b' ')));
    if next.is_empty() || is_parameter(next) || (is_after_separator && !resumes_sentence(next)) {
        return true;
    }
    let semicolon = memchr(b';', ahead(text, at, COOKIE_BYTES_MAX)).map(|offset| at + offset);
    if semicolon.is_some_and(|semicolon| byte_before(text, semicolon) != b' ' && is_next_part(text, semicolon)) {
        return true;
    }
    let is_credential = |piece: Range<usize>| {
        is_parameter(word(text, piece.start)) || (byte_before(text, piece.start) == b'=' && looks_secret(&text[piece]))
    };
    // A field that is no credential belongs to the line.
    let reach = if is_field(next, 0) { 1 + next.len() } else { HEADER_PART_MAX };
    if !resumes_sentence(next) && pieces(text, at..text.len().min(at + reach)).any(is_credential) {
        return true;
    }
    // Dates and quoted parameters have spaces of their own.
    let mut near = (at..text.len()).take(HEADER_PART_MAX);
    near.any(|at| has_at(text, at, " GMT") || (b";,".contains(&text[at]) && is_next_part(text, at)))
}

fn is_parameter(word: &[u8]) -> bool {
    is_field(word, 0) && is_one_of(word_at(word, 0), PARAMETERS)
}

/// Whether a word is more likely part of the message than of a passphrase.
pub(super) fn resumes_sentence(word: &[u8]) -> bool {
    let is_past_tense = word.len() > 4 && word.ends_with(b"ed") && word_at(word, 0) == word;
    is_common(word)
        || is_outcome(word)
        || is_past_tense
        || is_one_of(word, &["after", "before", "host", "login", "logout", "port", "ran"])
}

/// Yields the runs of whitespace in a span.
fn gaps(text: &[u8], span: Range<usize>) -> impl Iterator<Item = Range<usize>> {
    let mut at = span.start;
    std::iter::from_fn(move || {
        let start = at + text[at..span.end].iter().position(u8::is_ascii_whitespace)?;
        at = run_end(text, start, span.end - start, |byte| byte.is_ascii_whitespace());
        Some(start..at)
    })
}

fn word(text: &[u8], at: usize) -> &[u8] {
    ahead(text, at, run_end(text, at, WORD_BYTES_MAX, |byte| !byte.is_ascii_whitespace()) - at)
}

/// Whether `name=` starts at `at`.
fn is_field(text: &[u8], at: usize) -> bool {
    let end = run_end(text, at, 32, is_name_byte);
    end > at && byte_at(text, end) == b'=' && byte_at(text, end + 1) != b'='
}

/// Whether the word at `at` is an IP address, also as in `rhost=…` or `[…]:22`. A cookie that others follow is none.
fn is_address(text: &[u8], at: usize) -> bool {
    let word = word(text, at);
    let is_cookie = word.contains(&b'=') && word.contains(&b';');
    let has_label = || word.splitn(2, |byte| *byte == b':').nth(1).is_some_and(starts_with_address);
    !is_cookie
        && !is_parameter(word)
        && (word.split(|byte| b"=[(<".contains(byte)).any(starts_with_address) || has_label())
}

/// Whether the column at `at` is an IP address, with or without a name.
fn is_address_column(text: &[u8], at: usize) -> bool {
    let column = word(text, at).split(|byte| SEPARATORS.contains(byte)).next();
    column.is_some_and(|column| is_address(column, 0))
}

fn starts_with_address(text: &[u8]) -> bool {
    let alphabets: [fn(u8) -> bool; 2] =
        [|byte| byte.is_ascii_digit() || byte == b'.', |byte| byte.is_ascii_hexdigit() || b":.".contains(&byte)];
    alphabets.into_iter().any(|inside| {
        let end = run_end(text, 0, WORD_BYTES_MAX, inside);
        let candidate = std::str::from_utf8(&text[..end]).unwrap_or_default().trim_end_matches(['.', ':']);
        b" \t\r\n,;:|&>])\"'".contains(&byte_at(text, end)) && candidate.parse::<IpAddr>().is_ok()
    })
}
