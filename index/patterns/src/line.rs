//! Divides a shape into words, values and punctuation.

use crate::{PLACEHOLDER, values};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Part of the template, unless comparing lines shows that it varies.
    Word,
    /// The name of a value, as in `port=22`. Always part of the template.
    Key,
    Value,
    /// White space or punctuation, which does not distinguish templates.
    Separator,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Token<'a> {
    pub(crate) text: &'a str,
    pub(crate) kind: Kind,
}

impl Token<'_> {
    pub(crate) fn is_constant(&self) -> bool {
        matches!(self.kind, Kind::Word | Kind::Key)
    }
}

/// The tokens of a shape.
#[derive(Clone, Debug)]
pub(crate) struct Line<'a> {
    pub(crate) tokens: Vec<Token<'a>>,
}

impl<'a> Line<'a> {
    pub(crate) fn parse(shape: &'a str) -> Line<'a> {
        let mut tokens = Vec::new();
        let mut rest = shape;
        while let Some((token, after)) = next_token(rest) {
            tokens.push(token);
            rest = after;
            let lacks_value = token.text == "=" && (rest.is_empty() || rest.starts_with([' ', ',', ';']));
            if lacks_value {
                tokens.push(Token { text: "", kind: Kind::Value });
            }
        }
        values::mark(&mut tokens);
        Line { tokens }
    }

    /// Returns what identifies the template: its constant words, and a placeholder for each run of values.
    pub(crate) fn terms(&self) -> Vec<&'a str> {
        let term = |at: usize| if self.tokens[at].is_constant() { self.tokens[at].text } else { PLACEHOLDER };
        self.term_positions().into_iter().map(term).collect()
    }

    /// Returns the position of the first token of each term.
    pub(crate) fn term_positions(&self) -> Vec<usize> {
        let kind = |at: usize| self.tokens[at].kind;
        let mut positions: Vec<usize> = (0..self.tokens.len()).filter(|at| kind(*at) != Kind::Separator).collect();
        positions.dedup_by(|next, first| kind(*next) == Kind::Value && kind(*first) == Kind::Value);
        positions
    }
}

fn next_token(text: &str) -> Option<(Token<'_>, &str)> {
    let first = text.chars().next()?;
    if first.is_whitespace() {
        return Some((Token { text: " ", kind: Kind::Separator }, text.trim_start()));
    }
    if text.starts_with("...") {
        let (dots, after) = text.split_at(text.bytes().take_while(|byte| *byte == b'.').count());
        return Some((Token { text: dots, kind: Kind::Separator }, after));
    }
    let (word, after) = text.split_at(word_len(text).max(first.len_utf8()));
    let has_content = word == "/" || word.contains(PLACEHOLDER) || word.chars().any(char::is_alphanumeric);
    Some((Token { text: word, kind: if has_content { Kind::Word } else { Kind::Separator } }, after))
}

/// Returns the length of the word that starts the text. A URL or a path with a query is one word.
fn word_len(text: &str) -> usize {
    let is_ascii = text.as_bytes()[0].is_ascii();
    let mut in_url = false;
    let mut rest = text;
    while let Some(sign) = rest.chars().next() {
        if let Some(after) = rest.strip_prefix(PLACEHOLDER).filter(|_| is_ascii) {
            rest = after;
            continue;
        }
        in_url |= rest.starts_with("://") || rest.starts_with(":\\") || sign == '?' && text.starts_with('/');
        let ends = match sign {
            '"' | '\'' | '`' | '(' | ')' | '[' | ']' | '{' | '}' | '<' | '>' | '|' => true,
            '=' | ':' | ',' | ';' | '#' => !in_url,
            '.' => rest.starts_with("..."),
            '\\' => rest.starts_with("\\\""),
            _ => sign.is_whitespace() || is_ascii && is_written_without_spaces(sign),
        };
        if ends {
            break;
        }
        rest = &rest[sign.len_utf8()..];
    }
    let word = &text[..text.len() - rest.len()];
    match word.trim_end_matches(['.', '!', '?', ',', ':']) {
        "" => word.len(),
        trimmed => trimmed.len(),
    }
}

/// Whether the character is Thai, or of the Chinese, Japanese or Korean blocks.
fn is_written_without_spaces(sign: char) -> bool {
    matches!(sign, '\u{0e00}'..='\u{0e7f}' | '\u{2e80}'..)
}
