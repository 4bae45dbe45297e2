//! Marks the tokens of a line that are values by their form or by their neighbours.

use crate::line::{Kind, Token};
use crate::{PLACEHOLDER, vocabulary};

/// Letters from which a word of hexadecimal digits is taken for a number.
const HEX_LETTERS_MIN: usize = 8;

pub(crate) fn mark(tokens: &mut [Token<'_>]) {
    for at in 0..tokens.len() {
        if tokens[at].kind == Kind::Word && (looks_like_value(tokens[at].text) || is_in_address(tokens, at)) {
            tokens[at].kind = Kind::Value;
        }
    }
    for at in 0..tokens.len() {
        mark_collection(tokens, at);
        mark_pair(tokens, at);
    }
    for at in 0..tokens.len() {
        if tokens[at].kind == Kind::Word && is_value_in_context(tokens, at) {
            tokens[at].kind = Kind::Value;
        }
    }
}

fn looks_like_value(word: &str) -> bool {
    let has_number = word.contains(PLACEHOLDER) || word.bytes().any(|byte| byte.is_ascii_digit());
    let is_hex = word.len() >= HEX_LETTERS_MIN && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let is_path = word.starts_with('/') || word.contains('\\') || word.contains('/') && separators(word) > 1;
    let is_literal = vocabulary::is_literal(word);
    (has_number || is_hex || is_path || is_literal || word.contains('@') || is_host(word))
        && !vocabulary::is_error(word)
}

fn separators(word: &str) -> usize {
    word.matches(['/', '.']).count()
}

fn is_host(word: &str) -> bool {
    word.rsplit_once('.').is_some_and(|(name, last)| {
        let is_country = last.len() == 2 && name.contains('.') && last.bytes().all(|byte| byte.is_ascii_lowercase());
        is_country || vocabulary::is_domain(last)
    })
}

/// Whether the token is the host of `cache.shop:6379`, or a group of a MAC or IPv6 address that has no digit.
fn is_in_address(tokens: &[Token<'_>], at: usize) -> bool {
    let word = tokens[at].text;
    let has_colon_after = text(tokens, at + 1) == ":" && !matches!(text(tokens, at + 2), " " | "");
    let has_colon_before = at > 1 && tokens[at - 1].text == ":" && !tokens[at - 2].is_constant();
    let is_group = matches!(word.len(), 2 | 4) && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let has_port = has_colon_after && text(tokens, at + 2) == PLACEHOLDER;
    is_group && (has_colon_before || has_colon_after) || has_port && (word.contains('.') || word == "localhost")
}

/// Marks a list or map that is printed within a message, such as `['a', 'b']` or `ids=[x, y]`, as one value.
fn mark_collection(tokens: &mut [Token<'_>], start: usize) {
    if start == 0 || tokens[start].kind == Kind::Value || !matches!(tokens[start].text, "[" | "{") {
        return;
    }
    // Python may write a letter before a quote.
    let first = text(tokens, start + 1 + usize::from(matches!(text(tokens, start + 1), "u" | "b")));
    if !(is_quote(first) || matches!(first, "]" | "}") || tokens[start - 1].text == "=") {
        return;
    }
    let mut depth = 0;
    let end = tokens[start..].iter().position(|token| {
        depth += i32::from(matches!(token.text, "[" | "{")) - i32::from(matches!(token.text, "]" | "}"));
        depth == 0
    });
    let end = end.map_or(tokens.len(), |last| start + last + 1);
    if !tokens[start..end].iter().any(|token| vocabulary::names_message(token.text)) {
        tokens[start..end].iter_mut().for_each(|token| token.kind = Kind::Value);
    }
}

/// Marks `key=value`, `key="some value"`, `"key": "some value"` and `key: 5`.
fn mark_pair(tokens: &mut [Token<'_>], key: usize) {
    if tokens[key].kind != Kind::Word {
        return;
    }
    let is_quoted = is_quote(text(tokens, key + 1));
    let sign = skip_space(tokens, key + 1 + usize::from(is_quoted));
    let is_spaced = text(tokens, sign - 1) == " ";
    let value = match text(tokens, sign) {
        "=" if !is_spaced => sign + 1,
        "=" | ":" => skip_space(tokens, sign + 1),
        _ => return,
    };
    let Some(first) = tokens.get(value).copied() else { return };
    let is_member = is_quoted && matches!(first.text, "\"" | "'" | "{" | "[");
    if tokens[sign].text == ":" && !is_member && first.kind != Kind::Value {
        return;
    }
    tokens[key].kind = Kind::Key;
    let end = if is_quote(first.text) { closing_quote(tokens, value) } else { value };
    if !vocabulary::names_message(tokens[key].text) {
        tokens[value..=end].iter_mut().for_each(|token| token.kind = Kind::Value);
    } else if end <= value + 2 {
        // A single word in quotes would be taken for a name.
        tokens[value..=end].iter_mut().filter(|token| token.is_constant()).for_each(|token| token.kind = Kind::Key);
    }
}

fn closing_quote(tokens: &[Token<'_>], opening: usize) -> usize {
    let closes = |at: &usize| tokens[*at].text == tokens[opening].text && tokens[at - 1].text != "\\";
    (opening + 1..tokens.len()).find(closes).unwrap_or(opening)
}

fn is_value_in_context(tokens: &[Token<'_>], at: usize) -> bool {
    let word = tokens[at].text;
    let previous = tokens[..at].iter().rfind(|token| token.kind != Kind::Separator);
    let next = tokens[at + 1..].iter().find(|token| token.kind != Kind::Separator);
    let follows_value = previous.is_some_and(|token| token.kind == Kind::Value);
    let starts_date = next.is_some_and(|token| token.kind == Kind::Value || vocabulary::is_in_date(token.text));
    if follows_value && vocabulary::is_unit(word) || (follows_value || starts_date) && vocabulary::is_in_date(word) {
        return true;
    }
    let is_quoted = at > 0 && is_quote(tokens[at - 1].text) && text(tokens, at + 1) == tokens[at - 1].text;
    let next_word = if text(tokens, at + 1) == " " { text(tokens, at + 2) } else { "" };
    let is_name = at > 1 && tokens[at - 2].is_constant() && vocabulary::surround_name(tokens[at - 2].text, next_word);
    (is_quoted || is_name) && !vocabulary::is_outcome(word) && !vocabulary::is_participle(word)
}

fn text<'a>(tokens: &[Token<'a>], at: usize) -> &'a str {
    tokens.get(at).map_or("", |token| token.text)
}

fn skip_space(tokens: &[Token<'_>], at: usize) -> usize {
    at + tokens.iter().skip(at).take_while(|token| matches!(token.text, " " | "")).count()
}

fn is_quote(text: &str) -> bool {
    matches!(text, "\"" | "'" | "`")
}
