//! Splits a query into tokens.

use std::ops::Range;

use vigil_query::template::unquote_start;
use vigil_query::{ParseError, logql};

use super::Result;
use crate::attribute::is_plain;
use crate::{Attribute, Intrinsic, Scope, Value};

/// Longer symbols come before their prefixes.
const SYMBOLS: [&str; 35] = [
    "!>>", "!<<", "&>>", "&<<", "&&", "||", ">>", "<<", ">=", "<=", "!=", "=~", "!~", "!>", "!<", "&>", "&<", "&~",
    "{", "}", "(", ")", ",", "|", "=", ">", "<", "~", "!", "+", "-", "*", "/", "%", "^",
];

#[derive(Clone, Debug)]
pub(super) struct Token {
    pub(super) kind: TokenKind,
    pub(super) span: Range<usize>,
}

#[derive(Clone, Debug)]
pub(super) enum TokenKind {
    Symbol,
    Word,
    Attribute(Attribute),
    Literal(Value<'static>),
    End,
}

/// Returns the tokens of a query, the last of which is [`TokenKind::End`].
pub(super) fn tokens(query: &str) -> Result<Vec<Token>> {
    let mut tokens = Vec::new();
    let mut rest = skip_blank(query);
    while !rest.is_empty() {
        let start = query.len() - rest.len();
        let (kind, len) = token(rest, start)?;
        tokens.push(Token { kind, span: start..start + len });
        rest = skip_blank(&rest[len..]);
    }
    tokens.push(Token { kind: TokenKind::End, span: query.len()..query.len() });
    Ok(tokens)
}

/// Skips white space and comments.
fn skip_blank(mut text: &str) -> &str {
    loop {
        text = text.trim_start();
        if text.starts_with("//") {
            text = text.split_once('\n').map_or("", |(_, rest)| rest);
        } else if let Some((_, rest)) = text.strip_prefix("/*").and_then(|comment| comment.split_once("*/")) {
            text = rest;
        } else {
            return text;
        }
    }
}

/// Reads the token at the beginning of `text`, which is at `start` in the query. Also returns its length.
fn token(text: &str, start: usize) -> Result<(TokenKind, usize)> {
    if text.starts_with("==") {
        return Err(ParseError::new(start..start + 2, "there is no operator `==`").hint("write `=`"));
    }
    if text.starts_with("/*") {
        return Err(ParseError::new(start..start + 2, "this comment is never closed"));
    }
    if let Some(symbol) = SYMBOLS.iter().find(|symbol| text.starts_with(**symbol)) {
        return Ok((TokenKind::Symbol, symbol.len()));
    }
    if text.starts_with(['"', '`']) {
        let (value, len) = quoted(text, start)?;
        return Ok((TokenKind::Literal(Value::from(value)), len));
    }
    if text.strip_prefix('.').unwrap_or(text).starts_with(|c: char| c.is_ascii_digit()) {
        return number(text, start);
    }
    let word = prefix(text, |c| c.is_alphanumeric() || matches!(c, '_' | ':' | '.'));
    if let Some(scope) = word.split_once('.').and_then(|(scope, _)| Scope::named(scope)) {
        return attribute(scope, text, start);
    }
    if word.is_empty() {
        let len = text.chars().next().map_or(0, char::len_utf8);
        let error = ParseError::new(start..start + len, "unexpected character");
        return Err(error.hint(r#"a query looks like { resource.service.name = "api" && duration > 1s }"#));
    }
    let kind = match Intrinsic::named(word) {
        Some(intrinsic) => TokenKind::Attribute(intrinsic.into()),
        None => Value::keyword(word).map_or(TokenKind::Word, TokenKind::Literal),
    };
    Ok((kind, word.len()))
}

fn prefix(text: &str, belongs: impl Fn(char) -> bool) -> &str {
    &text[..text.find(|c| !belongs(c)).unwrap_or(text.len())]
}

fn quoted(text: &str, start: usize) -> Result<(String, usize)> {
    let (value, rest) = unquote_start(text).ok_or_else(|| {
        ParseError::new(start..start + 1, "this string is never closed, or has an invalid escape sequence")
            .hint(r"write \\ for a backslash, or put the text between backticks")
    })?;
    Ok((value.into_owned(), text.len() - rest.len()))
}

fn number(text: &str, start: usize) -> Result<(TokenKind, usize)> {
    let mut len = prefix(text, |c| c.is_alphanumeric() || c == '.').len();
    if text[..len].ends_with(['e', 'E']) && text[len..].starts_with(['+', '-']) {
        len += 1 + prefix(&text[len + 1..], |c| c.is_ascii_digit()).len();
    }
    let written = &text[..len];
    let value = if written.bytes().all(|byte| byte.is_ascii_digit()) {
        written.parse().ok().map(Value::Int)
    } else {
        let float = written.parse().ok().filter(|number: &f64| number.is_finite());
        float.map(Value::Float).or_else(|| logql::duration(written).map(Value::Duration))
    };
    let value = value.ok_or_else(|| {
        ParseError::new(start..start + len, "this is neither a 64-bit number nor a duration")
            .hint("durations look like 250ms or 1m30s; ids and other text need quotes")
    })?;
    Ok((TokenKind::Literal(value), len))
}

/// Reads a name, any part of which may be quoted.
fn attribute(scope: Scope, text: &str, start: usize) -> Result<(TokenKind, usize)> {
    let mut len = scope.name().len() + 1;
    let mut name = String::new();
    loop {
        let plain = prefix(&text[len..], is_plain);
        name.push_str(plain);
        len += plain.len();
        if !text[len..].starts_with('"') {
            break;
        }
        let (part, part_len) = quoted(&text[len..], start + len)?;
        name.push_str(&part);
        len += part_len;
    }
    if name.is_empty() {
        return Err(ParseError::new(start..start + len, "expected the name of an attribute after the dot"));
    }
    Ok((TokenKind::Attribute(Attribute::Named(scope, name)), len))
}
