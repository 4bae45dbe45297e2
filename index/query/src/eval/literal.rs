//! Case-sensitive phrase search using `memmem`.

use memchr::memmem::Finder;
use vigil_model::Value;

use super::needle::{InNumber, may_be_in_other_text, occurrences};
use super::text::with_text;
use crate::words::{ends_word, fold, goes_on, starts_word};

/// A text to search for verbatim.
#[derive(Clone, Debug)]
pub(super) struct Literal {
    finder: Box<Finder<'static>>,
    /// Whether the text must start (or end) at a word boundary.
    starts_word: bool,
    ends_word: bool,
    /// Whether it can occur in the text form of a non-string value.
    beyond_text: bool,
    in_number: InNumber,
}

impl Literal {
    /// Matches the non-empty `phrase` as whole words. If `prefix`, the last word may continue.
    pub(super) fn phrase(phrase: &str, prefix: bool) -> Literal {
        Literal {
            starts_word: starts_word(phrase),
            ends_word: !prefix && ends_word(phrase),
            in_number: InNumber::of_phrase(prefix),
            ..Literal::anywhere(phrase)
        }
    }

    /// Matches the non-empty `text` anywhere.
    pub(super) fn anywhere(text: &str) -> Literal {
        assert!(!text.is_empty(), "an empty text asks whether a field exists");
        let folded: String = text.chars().map(fold).collect();
        Literal {
            finder: Box::new(Finder::new(text.as_bytes()).into_owned()),
            starts_word: false,
            ends_word: false,
            beyond_text: may_be_in_other_text(&folded),
            in_number: InNumber::Anywhere,
        }
    }

    /// Whether it occurs in the text of a non-list `value`.
    #[inline]
    pub(super) fn is_in(&self, value: &Value<'_>) -> bool {
        match value {
            Value::Str(text) => self.is_in_text(text),
            Value::Int(_) | Value::Float(_) => self.beyond_text && with_text(value, |text| self.is_in_number(text)),
            _ => self.beyond_text && with_text(value, |text| self.is_in_text(text)),
        }
    }

    fn is_in_number(&self, text: &str) -> bool {
        match self.in_number {
            InNumber::Whole => text.as_bytes() == self.finder.needle(),
            InNumber::AtStart => text.as_bytes().starts_with(self.finder.needle()),
            InNumber::Anywhere => self.is_in_text(text),
        }
    }

    /// Whether it may occur in a text within `bytes`. No false negatives.
    #[inline]
    pub(super) fn may_be_among(&self, bytes: &[u8]) -> bool {
        self.beyond_text || self.first_candidate(bytes).is_some()
    }

    /// Returns the position of its first occurrence, whatever surrounds that.
    #[inline]
    pub(super) fn first_candidate(&self, bytes: &[u8]) -> Option<usize> {
        self.finder.find(bytes)
    }

    pub(super) fn text(&self) -> &str {
        str::from_utf8(self.finder.needle()).expect("it was made from text")
    }

    /// Whether it must start, and whether it must end, at a word boundary.
    pub(super) fn word_boundaries(&self) -> (bool, bool) {
        (self.starts_word, self.ends_word)
    }

    /// Whether it can occur in the text form of a non-string value.
    pub(super) fn is_beyond_text(&self) -> bool {
        self.beyond_text
    }

    #[inline]
    fn is_in_text(&self, text: &str) -> bool {
        let bytes = text.as_bytes();
        if self.in_number == InNumber::Anywhere {
            return self.finder.find(bytes).is_some();
        }
        let len = self.finder.needle().len();
        occurrences(&self.finder, bytes).any(|at| {
            if self.beyond_text
                && let Some(admits) = self.in_number.admits(text, at..at + len)
            {
                return admits;
            }
            let cut_at_start = self.starts_word && text[..at].chars().next_back().is_some_and(goes_on);
            let cut_at_end = self.ends_word && text[at + len..].chars().next().is_some_and(goes_on);
            !(cut_at_start || cut_at_end)
        })
    }
}
