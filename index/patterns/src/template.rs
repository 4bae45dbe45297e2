//! Writes the template of a group of lines.

use crate::PLACEHOLDER;
use crate::line::{Kind, Line, Token};

/// What a template shows of a value that is the same in all lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EqualValues {
    Shown,
    /// For a template that must also fit lines which were not seen.
    Hidden,
}

/// Returns the line with a placeholder for each value.
pub(crate) fn masked(line: &Line<'_>) -> String {
    common(&[line], EqualValues::Hidden)
}

/// Returns what lines with the same terms have in common.
pub(crate) fn common(lines: &[&Line<'_>], equal_values: EqualValues) -> String {
    let mut writer = Writer { text: String::new(), equal_values };
    let mut words = lines[0].tokens.iter().filter(|token| token.is_constant());
    let mut gaps_of_lines: Vec<_> = lines.iter().map(|line| line.tokens.split(Token::is_constant)).collect();
    while let Some(gaps) = gaps_of_lines.iter_mut().map(Iterator::next).collect::<Option<Vec<_>>>() {
        writer.gap(&gaps);
        writer.text.extend(words.next().map(|word| word.text));
    }
    writer.text
}

struct Writer {
    text: String,
    equal_values: EqualValues,
}

impl Writer {
    /// Writes what the lines have between two constant words.
    fn gap(&mut self, gaps: &[&[Token<'_>]]) {
        let first = gaps[0];
        let shortest = gaps.iter().map(|gap| gap.len()).min().unwrap_or(0);
        let aligns = |a: &Token<'_>, b: &Token<'_>| a.text == b.text || is_value(a) && is_value(b);
        let aligns_from_start = |at: &usize| gaps.iter().all(|gap| aligns(&gap[*at], &first[*at]));
        let aligns_from_end =
            |back: &usize| gaps.iter().all(|gap| aligns(&gap[gap.len() - back], &first[first.len() - back]));
        let prefix = (0..shortest).take_while(aligns_from_start).count();
        let suffix = (1..=shortest - prefix).take_while(aligns_from_end).count();

        for at in 0..prefix {
            self.column(gaps.iter().map(|gap| &gap[at]));
        }
        if gaps.iter().any(|gap| gap.len() > prefix + suffix) {
            self.push(PLACEHOLDER);
        }
        for back in (1..=suffix).rev() {
            self.column(gaps.iter().map(|gap| &gap[gap.len() - back]));
        }
    }

    /// Writes the token that each line has in one place.
    fn column<'a>(&mut self, mut tokens: impl Iterator<Item = &'a Token<'a>> + Clone) {
        let is_hidden =
            self.equal_values == EqualValues::Hidden && tokens.clone().any(|token| token.kind == Kind::Value);
        let Some(first) = tokens.next() else { return };
        let is_shown = !is_hidden && tokens.all(|token| token.text == first.text);
        self.push(if is_shown { first.text } else { PLACEHOLDER });
    }

    fn push(&mut self, text: &str) {
        let repeated = text.strip_prefix(PLACEHOLDER).filter(|_| self.text.ends_with(PLACEHOLDER));
        self.text.push_str(repeated.unwrap_or(text));
    }
}

/// Whether the token is a value, apart from the spaces and punctuation that a quoted value contains.
fn is_value(token: &Token<'_>) -> bool {
    token.text.is_empty() || token.text.contains(|sign: char| sign.is_alphanumeric() || matches!(sign, '_' | '/'))
}
