//! Case-insensitive phrase search using `memchr`.
//!
//! One part of the phrase, the *anchor*, is searched for bytewise, and the rest is compared around each hit. The
//! anchor's characters have no other case forms than those searched for, so no match is missed.

use std::ops::Range;

use memchr::memmem::Finder;
use memchr::{memchr_iter, memchr2_iter};
use vigil_model::Value;

use super::text::with_text;
use crate::words::{ends_word, fold, goes_on, is_decimal, splits_number, starts_word};

/// Letters ordered from rare to common in logs. `i` and `k` are excluded: `İ` and the Kelvin sign fold to them, so
/// searching for their two ASCII forms would miss matches.
const ANCHOR_LETTERS: &str = "qzjxvywbghfpmucdlnrsoate";
/// Minimum length at which a run of caseless characters is preferred as the anchor.
const GOOD_RUN: usize = 3;

/// Minimum length of a prefilter literal. Shorter ones occur too often to help.
const PREFILTER_BYTES_MIN: usize = 3;

/// A compiled phrase.
#[derive(Clone, Debug)]
pub(super) struct Needle {
    folded: String,
    anchor: Anchor,
    /// Byte offset of the anchor in `folded`.
    anchor_at: usize,
    /// Whether the phrase must start (or end) at a word boundary.
    starts_word: bool,
    ends_word: bool,
    /// Whether the phrase can occur in the text form of a non-string value.
    beyond_text: bool,
    /// Where the phrase may match within a number.
    in_number: InNumber,
}

/// Where a phrase may match within a number. A number is a single word, so `5` matches neither `-5` nor `0.5`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum InNumber {
    Whole,
    AtStart,
    Anywhere,
}

impl InNumber {
    pub(super) fn of_phrase(prefix: bool) -> InNumber {
        if prefix { InNumber::AtStart } else { InNumber::Whole }
    }

    /// Whether the phrase may match at `span`, if `text` is a number stored as a string, as from logfmt or CSV.
    pub(super) fn admits(self, text: &str, span: Range<usize>) -> Option<bool> {
        (self != InNumber::Anywhere && is_decimal(text)).then(|| !splits_number(text, span, self == InNumber::AtStart))
    }
}

#[derive(Clone, Debug)]
enum Anchor {
    /// A letter in both cases.
    Letter(u8, u8),
    /// A single caseless byte.
    Byte(u8),
    /// A run of caseless bytes.
    Run(Box<Finder<'static>>),
    /// No usable anchor: every position is tried.
    None,
}

impl Needle {
    /// Compiles the non-empty `phrase`. If `prefix`, its last word may continue.
    pub(super) fn new(phrase: &str, prefix: bool) -> Needle {
        let needle = Needle::anywhere(phrase);
        let starts_word = starts_word(&needle.folded);
        let ends_word = !prefix && ends_word(&needle.folded);
        Needle { starts_word, ends_word, in_number: InNumber::of_phrase(prefix), ..needle }
    }

    /// Compiles the non-empty `text` to match anywhere, even inside words.
    pub(super) fn anywhere(text: &str) -> Needle {
        assert!(!text.is_empty(), "an empty text asks whether a field exists");
        let folded: String = text.chars().map(fold).collect();
        let (anchor, anchor_at) = choose_anchor(&folded);
        let beyond_text = may_be_in_other_text(&folded);
        let in_number = InNumber::Anywhere;
        Needle { folded, anchor, anchor_at, starts_word: false, ends_word: false, beyond_text, in_number }
    }

    /// Whether the phrase can occur in the text form of a non-string value.
    pub(super) fn is_beyond_text(&self) -> bool {
        self.beyond_text
    }

    /// Returns the case-folded phrase.
    pub(super) fn folded(&self) -> &str {
        &self.folded
    }

    /// Returns a part of the phrase whose bytes occur, ignoring ASCII case, in every matching text. `None` if all such
    /// parts are too short.
    pub(super) fn part(&self) -> Option<&str> {
        let may_be_part = |c: char| is_caseless(c) || ANCHOR_LETTERS.contains(c);
        let longest = self.folded.split(|c| !may_be_part(c)).max_by_key(|part| part.len());
        longest.filter(|part| part.len() >= PREFILTER_BYTES_MIN)
    }

    /// Like `part`, but for the bytes of a whole record. Also `None` if a non-string value can match.
    pub(super) fn prefilter(&self) -> Option<&str> {
        if self.beyond_text { None } else { self.part() }
    }

    /// Whether the phrase occurs in the text of a non-list `value`.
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
            InNumber::Whole => text.eq_ignore_ascii_case(&self.folded),
            InNumber::AtStart => {
                text.get(..self.folded.len()).is_some_and(|start| start.eq_ignore_ascii_case(&self.folded))
            }
            InNumber::Anywhere => self.is_in_text(text),
        }
    }

    /// Whether the phrase may occur in a text within `bytes`, such as a whole record. No false negatives.
    #[inline]
    pub(super) fn may_be_among(&self, bytes: &[u8]) -> bool {
        self.beyond_text || !self.folded.is_ascii() || self.first_candidate(bytes).is_some()
    }

    /// Returns the position of the first anchor around which the phrase may be.
    #[inline]
    pub(super) fn first_candidate(&self, bytes: &[u8]) -> Option<usize> {
        let is_ascii = self.folded.is_ascii();
        let near = |at: &usize| {
            let start = at.checked_sub(self.anchor_at);
            let window = start.and_then(|start| bytes.get(start..start + self.folded.len()));
            !is_ascii
                || window
                    .is_some_and(|window| window.eq_ignore_ascii_case(self.folded.as_bytes()) || !window.is_ascii())
        };
        match &self.anchor {
            Anchor::Letter(lower, upper) => memchr2_iter(*lower, *upper, bytes).find(near),
            Anchor::Byte(byte) => memchr_iter(*byte, bytes).find(near),
            Anchor::Run(finder) => occurrences(finder, bytes).find(near),
            Anchor::None => (!bytes.is_empty()).then_some(0),
        }
    }

    /// Whether the phrase must start, and whether it must end, at a word boundary.
    pub(super) fn word_boundaries(&self) -> (bool, bool) {
        (self.starts_word, self.ends_word)
    }

    #[inline]
    pub(super) fn is_in_text(&self, text: &str) -> bool {
        self.end_after(text, 0).is_some()
    }

    /// Returns the end of the first occurrence that starts at or after `from`.
    #[inline]
    pub(super) fn end_after(&self, text: &str, from: usize) -> Option<usize> {
        let bytes = &text.as_bytes()[from..];
        // The anchor is inside the phrase, so it cannot start before `from` either.
        let around = |at: usize| self.around(text, from + at).filter(|(start, _)| *start >= from).map(|(_, end)| end);
        match &self.anchor {
            Anchor::Letter(lower, upper) => memchr2_iter(*lower, *upper, bytes).find_map(around),
            Anchor::Byte(byte) => memchr_iter(*byte, bytes).find_map(around),
            Anchor::Run(finder) => occurrences(finder, bytes).find_map(around),
            Anchor::None => text[from..].char_indices().find_map(|(at, _)| around(at)),
        }
    }

    /// Returns the span of the phrase if it matches with its anchor at `at`.
    #[inline]
    fn around(&self, text: &str, at: usize) -> Option<(usize, usize)> {
        if !self.folded.is_ascii() {
            return self.around_slowly(text, at);
        }
        // Every character takes at least one byte, so a match of an ASCII phrase is never shorter than the phrase.
        let start = at.checked_sub(self.anchor_at)?;
        let end = start + self.folded.len();
        let window = text.as_bytes().get(start..end)?;
        if window.eq_ignore_ascii_case(self.folded.as_bytes()) {
            self.is_uncut(text, start, end).then_some((start, end))
        } else if window.is_ascii() {
            None
        } else {
            self.around_slowly(text, at)
        }
    }

    /// Compares character by character, to the left and to the right of the anchor's start.
    fn around_slowly(&self, text: &str, at: usize) -> Option<(usize, usize)> {
        let (left, right) = self.folded.split_at(self.anchor_at);
        let (text_left, text_right) = text.split_at(at);
        let start = at - equal_len(left.chars().rev(), text_left.chars().rev())?;
        let end = at + equal_len(right.chars(), text_right.chars())?;
        self.is_uncut(text, start, end).then_some((start, end))
    }

    /// Whether `start..end` has word boundaries where they are required.
    #[inline]
    fn is_uncut(&self, text: &str, start: usize, end: usize) -> bool {
        if self.beyond_text
            && let Some(admits) = self.in_number.admits(text, start..end)
        {
            return admits;
        }
        let cut_at_start = self.starts_word && text[..start].chars().next_back().is_some_and(goes_on);
        let cut_at_end = self.ends_word && text[end..].chars().next().is_some_and(goes_on);
        !(cut_at_start || cut_at_end)
    }
}

/// Returns the number of bytes at the start of `text` that fold to `folded`, or `None` if they differ.
pub(super) fn equal_len(folded: impl Iterator<Item = char>, mut text: impl Iterator<Item = char>) -> Option<usize> {
    let mut len = 0;
    for wanted in folded {
        let c = text.next().filter(|c| fold(*c) == wanted)?;
        len += c.len_utf8();
    }
    Some(len)
}

/// Iterates over all occurrences, including overlapping ones.
pub(super) fn occurrences<'a>(finder: &'a Finder<'static>, bytes: &'a [u8]) -> impl Iterator<Item = usize> + 'a {
    let mut from = 0;
    std::iter::from_fn(move || {
        let at = from + finder.find(bytes.get(from..)?)?;
        from = at + 1;
        Some(at)
    })
}

fn choose_anchor(folded: &str) -> (Anchor, usize) {
    let (run_at, run) = longest_run(folded);
    if run.len() >= GOOD_RUN {
        return (Anchor::Run(Box::new(Finder::new(run.as_bytes()).into_owned())), run_at);
    }
    let rarest = ANCHOR_LETTERS.chars().find_map(|letter| Some((letter as u8, folded.find(letter)?)));
    match (rarest, run.as_bytes()) {
        (Some((letter, at)), _) => (Anchor::Letter(letter, letter.to_ascii_uppercase()), at),
        (None, []) => (Anchor::None, 0),
        (None, [byte]) => (Anchor::Byte(*byte), run_at),
        (None, run) => (Anchor::Run(Box::new(Finder::new(run).into_owned())), run_at),
    }
}

/// Returns the offset and text of the longest run of caseless characters.
fn longest_run(folded: &str) -> (usize, &str) {
    let mut longest = (0, "");
    let mut start = 0;
    for run in folded.split(|c| !is_caseless(c)) {
        if run.len() > longest.1.len() {
            longest = (start, run);
        }
        let separator = folded[start + run.len()..].chars().next().map_or(0, char::len_utf8);
        start += run.len() + separator;
    }
    longest
}

/// Whether no other character folds to `c`.
fn is_caseless(c: char) -> bool {
    c.to_uppercase().eq([c]) && c.to_lowercase().eq([c])
}

/// Whether the text form of a number, boolean, time or byte string can contain the phrase.
pub(super) fn may_be_in_other_text(folded: &str) -> bool {
    let only = |chars: &str| folded.chars().all(|c| chars.contains(c));
    only("0123456789.-:tz")
        || only("0123456789abcdef")
        || ["true", "false", "-inf", "nan"].iter().any(|word| word.contains(folded))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_else_folds_to_a_caseless_character_or_an_anchor_letter() {
        for c in '\0'..=char::MAX {
            let folded = fold(c);
            assert!(folded == c || !is_caseless(folded), "{c:?}");
            assert!(folded == c || c.is_ascii() || !ANCHOR_LETTERS.contains(folded), "{c:?}");
        }
    }

    #[test]
    fn anchors_are_rare() {
        let anchor = |phrase: &str| {
            let needle = Needle::new(phrase, false);
            let kind = match needle.anchor {
                Anchor::Letter(lower, _) => format!("letter {}", lower as char),
                Anchor::Byte(byte) => format!("byte {}", byte as char),
                Anchor::Run(finder) => format!("run {}", String::from_utf8_lossy(finder.needle())),
                Anchor::None => "none".to_owned(),
            };
            format!("{kind} at {}", needle.anchor_at)
        };
        assert_eq!(anchor("ERROR"), "letter r at 1");
        assert_eq!(anchor("blk_-3860"), "run _-3860 at 3");
        assert_eq!(anchor("größe"), "letter g at 0");
        assert_eq!(anchor("数据库"), "run 数据库 at 0");
        assert_eq!(anchor("7"), "byte 7 at 0");
        assert_eq!(anchor("ki"), "none at 0");
    }

    #[test]
    fn words_are_found_whole_and_in_any_case() {
        let found = |phrase: &str, text: &str| Needle::new(phrase, false).is_in(&Value::Str(text));
        assert!(found("error", "an ERROR, said Bob"));
        assert!(!found("error", "terror errors"));
        assert!(found("connection refused", "x: Connection Refused"));
        assert!(found("kernel", "the \u{212a}ernel"));
        assert!(found("ÄÖ", "äö"));
        assert!(found("istanbul", "İSTANBUL"));
        assert!(Needle::new("err", true).is_in(&Value::Str("no errors")));
        assert!(!Needle::new("rr", true).is_in(&Value::Str("no errors")));
        assert!(found("日本", "東日本語") && !found("error日", "terror日"));
        assert!(found("404", "404") && Needle::new("404", false).is_in(&Value::Int(404)));
    }

    #[test]
    fn a_run_that_overlaps_itself_is_found() {
        assert!(Needle::new("111", false).is_in(&Value::Str("1111 111")));
        assert!(Needle::new("-1-1-", false).is_in(&Value::Str("x-1-1-1-")));
        let needle = Needle::new("---x", false);
        assert!(needle.may_be_among(b"a----x") && needle.is_in(&Value::Str("a----x")));
    }

    #[test]
    fn the_text_of_other_values_is_searched_too() {
        let found = |phrase: &str, value: Value<'_>| Needle::new(phrase, false).is_in(&value);
        assert!(found("ABCD", Value::Bytes(&[0xab, 0xcd])));
        assert!(found("TRUE", Value::Bool(true)) && found("nan", Value::Float(f64::NAN)));
        assert!(!found("5", Value::Int(-5)) && !found("5", Value::Float(0.5)) && found("-5", Value::Int(-5)));
        assert!(Needle::new("-", true).is_in(&Value::Int(-5)) && !Needle::new("5", true).is_in(&Value::Int(-5)));
        assert!(found("-0.5", Value::Float(-0.5)) && found("inf", Value::Float(f64::INFINITY)));
        assert!(found("1970-01-01t00", Value::Time(vigil_model::Timestamp(0))));
    }
}
