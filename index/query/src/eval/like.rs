//! Matches a whole text against a glob without copying either.

use std::str::Chars;

use vigil_model::Value;

use super::needle::{Needle, equal_len};
use super::text::with_text;
use crate::words::fold;
use crate::{Case, Glob, GlobPart};

/// A compiled [`Glob`]. Empty globs and a lone `*` are not text tests and are handled elsewhere.
#[derive(Clone, Debug)]
pub(super) enum Like {
    /// A prefix, suffix or exact match.
    End(End, Letters),
    /// Any other glob.
    Parts(Box<Parts>),
}

/// Where the literal is anchored in the text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    Start,
    Stop,
    Both,
}

/// A literal to compare with.
#[derive(Clone, Debug)]
pub(super) struct Letters {
    /// Case-folded if the match is case-insensitive.
    text: Box<str>,
    case: Case,
}

#[derive(Clone, Debug)]
pub(super) struct Parts {
    steps: Vec<Step>,
    case: Case,
    /// The glob's longest literal, which rules out most values.
    needle: Option<Needle>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Letter(char),
    One,
    Many,
}

impl Like {
    pub(super) fn new(glob: &Glob, case: Case) -> Like {
        let letters = |text: &str| Letters { text: cased(text, case).collect(), case };
        match glob.parts() {
            [GlobPart::Text(text)] => Like::End(End::Both, letters(text)),
            [GlobPart::Text(text), GlobPart::Many] => Like::End(End::Start, letters(text)),
            [GlobPart::Many, GlobPart::Text(text)] => Like::End(End::Stop, letters(text)),
            parts => Like::Parts(Box::new(Parts::new(parts, case))),
        }
    }

    /// Whether the text of a non-list `value` matches.
    #[inline]
    pub(super) fn is(&self, value: &Value<'_>) -> bool {
        match value {
            Value::Str(text) => self.is_text(text),
            _ => with_text(value, |text| self.is_text(text)),
        }
    }

    /// Whether any value in a record with these bytes may match. No false negatives.
    pub(super) fn may_be_among(&self, bytes: &[u8]) -> bool {
        self.needle().is_none_or(|needle| needle.may_be_among(bytes))
    }

    /// Returns a literal that every matching text contains, if searching for it pays off.
    pub(super) fn needle(&self) -> Option<&Needle> {
        match self {
            Like::Parts(parts) => parts.needle.as_ref(),
            Like::End(..) => None,
        }
    }

    #[inline]
    fn is_text(&self, text: &str) -> bool {
        match self {
            Like::End(End::Start, letters) => letters.begin(text),
            Like::End(End::Stop, letters) => letters.end(text),
            Like::End(End::Both, letters) => letters.are(text),
            Like::Parts(parts) => !text.is_empty() && parts.describe(text),
        }
    }
}

impl Letters {
    #[inline]
    fn begin(&self, text: &str) -> bool {
        let head = text.as_bytes().get(..self.text.len());
        self.quickly(head).unwrap_or_else(|| equal_len(self.text.chars(), text.chars()).is_some())
    }

    #[inline]
    fn end(&self, text: &str) -> bool {
        let start = text.len().checked_sub(self.text.len());
        let tail = start.map(|start| &text.as_bytes()[start..]);
        self.quickly(tail).unwrap_or_else(|| equal_len(self.text.chars().rev(), text.chars().rev()).is_some())
    }

    #[inline]
    fn are(&self, text: &str) -> bool {
        let whole = (text.len() == self.text.len()).then_some(text.as_bytes());
        self.quickly(whole).unwrap_or_else(|| equal_len(self.text.chars(), text.chars()) == Some(text.len()))
    }

    /// Fast path that compares bytes of equal length. Returns `None` if characters of different byte lengths might
    /// still be equal.
    #[inline]
    fn quickly(&self, bytes: Option<&[u8]>) -> Option<bool> {
        match (bytes, self.case) {
            (Some(bytes), Case::Exact) => Some(bytes == self.text.as_bytes()),
            (None, Case::Exact) => Some(false),
            (Some(bytes), Case::Folded) if bytes.eq_ignore_ascii_case(self.text.as_bytes()) => Some(true),
            (Some(bytes), Case::Folded) => (bytes.is_ascii() && self.text.is_ascii()).then_some(false),
            (None, Case::Folded) => None,
        }
    }
}

impl Parts {
    fn new(parts: &[GlobPart], case: Case) -> Parts {
        let text = |part: &GlobPart| if let GlobPart::Text(text) = part { Some(text.clone()) } else { None };
        let longest = parts.iter().filter_map(text).max_by_key(String::len);
        let mut steps = Vec::new();
        for part in parts {
            match part {
                GlobPart::Text(text) => steps.extend(cased(text, case).map(Step::Letter)),
                GlobPart::One => steps.push(Step::One),
                GlobPart::Many => steps.push(Step::Many),
            }
        }
        Parts { steps, case, needle: longest.map(|text| Needle::anywhere(&text)) }
    }

    fn describe(&self, text: &str) -> bool {
        self.needle.as_ref().is_none_or(|needle| needle.is_in_text(text)) && self.follow(text)
    }

    /// Matches steps against the text. On a mismatch, only the last star backtracks by consuming one more character.
    fn follow(&self, text: &str) -> bool {
        let mut rest = text.chars();
        let mut at = 0;
        let mut star: Option<(usize, Chars<'_>)> = None;
        loop {
            match self.steps.get(at) {
                Some(Step::Many) if at + 1 == self.steps.len() => return true,
                Some(Step::Many) => star = Some((at + 1, rest.clone())),
                None if rest.as_str().is_empty() => return true,
                Some(step) if self.take(*step, &mut rest) => {}
                _ => {
                    let Some((after, from)) = &mut star else { return false };
                    if from.next().is_none() {
                        return false;
                    }
                    at = *after;
                    rest = from.clone();
                    continue;
                }
            }
            at += 1;
        }
    }

    #[inline]
    fn take(&self, step: Step, rest: &mut Chars<'_>) -> bool {
        match (step, rest.next()) {
            (Step::Letter(letter), Some(c)) => letter == if self.case == Case::Folded { fold(c) } else { c },
            (Step::One, Some(_)) => true,
            _ => false,
        }
    }
}

/// Whether the glob matches all of `text`, case-sensitively.
pub(crate) fn describes(glob: &Glob, text: &str) -> bool {
    Parts::new(glob.parts(), Case::Exact).follow(text)
}

fn cased(text: &str, case: Case) -> impl Iterator<Item = char> {
    text.chars().map(move |c| if case == Case::Folded { fold(c) } else { c })
}
