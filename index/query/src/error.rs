//! Parse errors, with position and hint.

use std::fmt;
use std::ops::Range;

/// An error in a query's text.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ParseError {
    /// Byte range of the error in the query; empty if something is missing.
    pub span: Range<usize>,
    /// A one-line description of the error.
    pub message: String,
    /// A one-line suggestion for fixing it.
    pub hint: Option<String>,
}

/// Maximum characters of a source line to display. A longer line is cropped around the error.
const LINE_CHARS_MAX: usize = 100;
/// Maximum characters of the query to quote in a message.
const QUOTE_CHARS_MAX: usize = 40;

impl ParseError {
    /// Creates an error without a hint.
    pub fn new(span: Range<usize>, message: impl Into<String>) -> ParseError {
        ParseError { span, message: message.into(), hint: None }
    }

    /// Adds a suggestion for fixing the error.
    #[must_use]
    pub fn hint(mut self, hint: impl Into<String>) -> ParseError {
        self.hint = Some(hint.into());
        self
    }

    /// Renders the offending line of `source` with a marker below it, followed by the hint.
    pub fn render(&self, source: &str) -> String {
        let start = boundary_before(source, self.span.start);
        let end = boundary_before(source, self.span.end).max(start);
        let line_start = source[..start].rfind('\n').map_or(0, |at| at + 1);
        let line_end = source[start..].find('\n').map_or(source.len(), |at| start + at);
        let number = source[..start].matches('\n').count() + 1;
        let drawn = Drawn::new(&source[line_start..line_end], start - line_start, end.min(line_end) - line_start);
        let gutter = " ".repeat(number.to_string().len());
        let mut out = format!("error: {}\n{number} | {}\n{gutter} | {}", self.message, drawn.line, drawn.mark);
        if let Some(hint) = &self.hint {
            out.push_str(&format!("\n{gutter} = hint: {hint}"));
        }
        out
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (at byte {})", self.message, self.span.start)?;
        match &self.hint {
            Some(hint) => write!(f, "; {hint}"),
            None => Ok(()),
        }
    }
}

/// Shortens `text` to one short line for use in a message.
pub(crate) fn shown(text: &str) -> String {
    let mut out: String = text.chars().take(QUOTE_CHARS_MAX).map(visible).collect();
    if text.chars().nth(QUOTE_CHARS_MAX).is_some() {
        out.push('…');
    }
    out
}

/// A source line and its marker line, one column per character.
struct Drawn {
    line: String,
    mark: String,
}

impl Drawn {
    fn new(line: &str, start: usize, end: usize) -> Drawn {
        let column = line[..start].chars().count();
        let marked = line[start..end].chars().count().max(1);
        let skipped = column.saturating_sub(LINE_CHARS_MAX / 2);
        let marked = marked.min(LINE_CHARS_MAX - (column - skipped));
        // Keep the first word whole, because token secrets are later masked by their prefix.
        let before: String = line.chars().take(skipped).collect();
        let cut = before.chars().rev().take_while(|c| c.is_ascii_alphanumeric() || *c == '_').count();
        let kept = if cut < LINE_CHARS_MAX { cut } else { 0 };
        let skipped = skipped - kept;
        let line: String = line.chars().skip(skipped).take(LINE_CHARS_MAX + kept).map(visible).collect();
        let mark = format!("{}{}", " ".repeat(column - skipped), "^".repeat(marked));
        Drawn { line, mark }
    }
}

fn visible(c: char) -> char {
    if c.is_control() || c == '\u{2028}' || c == '\u{2029}' { ' ' } else { c }
}

fn boundary_before(source: &str, at: usize) -> usize {
    let mut at = at.min(source.len());
    while !source.is_char_boundary(at) {
        at -= 1;
    }
    at
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_line_is_not_cut_inside_of_a_secret() {
        let line = format!("x vigil_token_{})", "a".repeat(52));
        assert_eq!(Drawn::new(&line, line.len() - 1, line.len()).line, line[2..]);
    }
}
