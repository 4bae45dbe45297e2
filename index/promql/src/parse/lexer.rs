//! Splits a query into tokens.

use std::ops::Range;

use vigil_query::ParseError;

use super::{Result, number, string};

#[derive(Clone, Debug, PartialEq)]
pub(super) enum TokenKind {
    /// A name or a keyword.
    Word,
    /// A number, or a duration in seconds.
    Number(f64),
    /// A quoted string, with its escapes resolved.
    String(String),
    Symbol,
    /// The end of the query.
    End,
}

#[derive(Clone, Debug)]
pub(super) struct Token<'a> {
    pub(super) kind: TokenKind,
    /// The token as written.
    pub(super) text: &'a str,
    pub(super) span: Range<usize>,
}

/// Longer symbols come before their prefixes.
const SYMBOLS: [&str; 26] = [
    "==", "!=", "=~", "!~", "<=", ">=", "</", ">/", "=", "<", ">", "+", "-", "*", "/", "%", "^", "(", ")", "{", "}",
    "[", "]", ",", ":", "@",
];

/// Returns all tokens. The last one is [`TokenKind::End`].
pub(super) fn tokens(query: &str) -> Result<Vec<Token<'_>>> {
    let mut tokens = Vec::new();
    let mut in_brackets = false;
    let mut start = skip_blanks(query, 0);
    while start < query.len() {
        let token = token_at(query, start, in_brackets)?;
        match token.text {
            "[" => in_brackets = true,
            "]" => in_brackets = false,
            _ => {}
        }
        start = skip_blanks(query, token.span.end);
        tokens.push(token);
    }
    tokens.push(Token { kind: TokenKind::End, text: "", span: start..start });
    Ok(tokens)
}

/// Returns the offset of the next token, after white space and comments.
fn skip_blanks(query: &str, start: usize) -> usize {
    let mut rest = query[start..].trim_start();
    while rest.starts_with('#') {
        rest = rest.trim_start_matches(|c| c != '\n' && c != '\r').trim_start();
    }
    query.len() - rest.len()
}

fn token_at(query: &str, start: usize, in_brackets: bool) -> Result<Token<'_>> {
    let rest = &query[start..];
    let token = |kind, len: usize| Token { kind, text: &rest[..len], span: start..start + len };
    // A colon is part of a metric's name, but in brackets it comes before the step of a subquery.
    let is_in_word = |c: char| c.is_ascii_alphanumeric() || c == '_' || (c == ':' && !in_brackets);

    if rest.strip_prefix('.').unwrap_or(rest).starts_with(|c: char| c.is_ascii_digit()) {
        let len = number::length(rest);
        let value = number::parse(&rest[..len]).ok_or_else(|| {
            ParseError::new(start..start + len, "invalid number or duration")
                .hint("write a duration in whole units from the largest to the smallest, such as 1h30m")
        })?;
        return Ok(token(TokenKind::Number(value), len));
    }
    if rest.starts_with(is_in_word) {
        return Ok(token(TokenKind::Word, rest.find(|c| !is_in_word(c)).unwrap_or(rest.len())));
    }
    if rest.starts_with(['"', '\'', '`']) {
        let quoted = string::parse(query, start)?;
        return Ok(token(TokenKind::String(quoted.text), quoted.end - start));
    }
    if let Some(symbol) = SYMBOLS.iter().find(|symbol| rest.starts_with(**symbol)) {
        return Ok(token(TokenKind::Symbol, symbol.len()));
    }
    let character = rest.chars().next().unwrap_or_default();
    Err(ParseError::new(start..start + character.len_utf8(), format!("unexpected character {character:?}"))
        .hint(r#"quote names with special characters, as in {"http.requests", "k8s.pod"="a"}"#))
}
