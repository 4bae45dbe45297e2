//! Prefilter index that finds the witnesses present in an event.

use std::collections::BTreeMap;
use std::fmt::Write;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};
use vigil_model::Value;
use vigil_model::limits::NESTING_MAX;
use vigil_query::escapes::decoded_object;
use vigil_query::words::fold;
use vigil_query::{Fields, decolorize};

use super::event::Event;
use super::grams::{GRAM_BYTES, Grams};
use super::witness::{Where, Witness, WitnessTest};

/// Witnesses, each with the numbers to report when an event contains it.
#[derive(Default)]
pub(super) struct Index {
    fields: Vec<OfField>,
    anywhere: Option<Texts>,
}

struct OfField {
    number: u32,
    /// Numbers to report when the field is present.
    present: Box<[u32]>,
    texts: Option<Texts>,
}

/// Patterns that are searched for together, case-insensitively.
struct Texts {
    /// Patterns long enough for gram search. They come first in `patterns`.
    long: Grams,
    /// The remaining, shorter patterns, if any.
    short: Option<AhoCorasick>,
    patterns: Box<[Pattern]>,
    /// The numbers to report for all patterns, concatenated.
    witnessed: Box<[u32]>,
    /// Maximum length in bytes of a value that can match. Bounded only if all patterns match whole values.
    longest: usize,
}

struct Pattern {
    text: Box<str>,
    begins: bool,
    ends: bool,
    /// End of this pattern's range in `witnessed`. The range starts at the previous pattern's end.
    end: u32,
}

/// The numbers to report for each witness.
pub(super) type WitnessRules<'w> = BTreeMap<&'w Witness, Vec<u32>>;

impl Index {
    pub(super) fn new(witnessed: &WitnessRules<'_>) -> Index {
        let mut index = Index::default();
        let mut rest: Vec<(&Witness, &[u32])> =
            witnessed.iter().map(|(witness, witnessed)| (*witness, witnessed.as_slice())).collect();
        while let Some((first, _)) = rest.first() {
            let field = first.field;
            let later = rest.split_off(rest.partition_point(|(witness, _)| witness.field == field));
            let present = rest.iter().filter(|(witness, _)| witness.test == WitnessTest::Present);
            let present = present.flat_map(|(_, witnessed)| witnessed.iter().copied()).collect();
            let texts = Texts::new(&rest);
            match field {
                Where::Field(number) => index.fields.push(OfField { number, present, texts }),
                Where::Anywhere => index.anywhere = texts,
            }
            rest = later;
        }
        index
    }

    /// Calls `emit` with the numbers of every witness in the event, possibly more than once. `folded` is a scratch
    /// buffer.
    pub(super) fn search(&self, event: &Event<'_, '_>, folded: &mut String, emit: &mut impl FnMut(u32)) {
        for field in &self.fields {
            let Some(value) = event.get(field.number) else { continue };
            field.present.iter().for_each(|number| emit(*number));
            if let Some(texts) = &field.texts {
                texts.search(&value, 0, folded, emit);
            }
        }
        if let Some(texts) = &self.anywhere {
            event.some(&mut |value| {
                texts.search(value, 0, folded, emit);
                false
            });
        }
    }
}

impl Texts {
    fn new(witnesses: &[(&Witness, &[u32])]) -> Option<Texts> {
        let is_short = |text: &str| text.len() < GRAM_BYTES;
        let mut patterns = Vec::new();
        let mut witnessed = Vec::new();
        let mut longest = 0;
        for short in [false, true] {
            for (witness, numbers) in witnesses {
                let WitnessTest::Text { text, begins, ends } = &witness.test else { continue };
                if is_short(text) != short {
                    continue;
                }
                witnessed.extend_from_slice(numbers);
                let text: Box<str> = text.as_str().into();
                let begins = *begins;
                let ends = *ends;
                // Case folding can change a character's length, which is at most four bytes.
                longest = longest.max(if begins && ends { 4 * text.len() } else { usize::MAX });
                patterns.push(Pattern { text, begins, ends, end: witnessed.len() as u32 });
            }
        }
        let texts: Vec<&str> = patterns.iter().map(|pattern: &Pattern| &*pattern.text).collect();
        let (long, short) = texts.split_at(texts.partition_point(|text| !is_short(text)));
        let long = Grams::new(long);
        let short = (!short.is_empty()).then(|| automaton(short));
        let patterns = Box::<[Pattern]>::from(patterns);
        let witnessed = witnessed.into();
        (!patterns.is_empty()).then_some(Texts { long, short, patterns, witnessed, longest })
    }

    /// Searches the value, or each item of a list.
    fn search(&self, value: &Value<'_>, depth: usize, folded: &mut String, emit: &mut impl FnMut(u32)) {
        self.search_as_stored(value, depth, folded, emit);
        // Filters also match a text without its terminal colours.
        if let Some(shown) = value.as_str().and_then(decolorize) {
            self.search_as_stored(&Value::Str(&shown), depth, folded, emit);
        }
    }

    fn search_as_stored(&self, value: &Value<'_>, depth: usize, folded: &mut String, emit: &mut impl FnMut(u32)) {
        match value {
            Value::Null => {}
            Value::List(list) if depth < NESTING_MAX => {
                for item in list.iter() {
                    self.search(&item, depth + 1, folded, emit);
                    if let Some(decoded) = decoded_object(&item) {
                        self.search(&Value::Str(&decoded), depth + 1, folded, emit);
                    }
                }
            }
            Value::List(_) => {}
            Value::Str(text) if text.len() > self.longest => {}
            Value::Str(text) if text.is_ascii() => self.search_text(text, emit),
            Value::Str(text) => {
                folded.clear();
                folded.extend(text.chars().map(fold));
                self.search_text(folded, emit);
            }
            other => {
                folded.clear();
                write!(folded, "{other}").expect("writing to a string does not fail");
                self.search_text(folded, emit);
            }
        }
    }

    #[inline]
    fn search_text(&self, text: &str, emit: &mut impl FnMut(u32)) {
        let bytes = text.as_bytes();
        self.long.search(bytes, |pattern, start| self.compare(pattern as usize, bytes, start, emit));
        if let Some(short) = &self.short {
            let first = self.patterns.len() - short.patterns_len();
            for found in short.find_overlapping_iter(text) {
                self.compare(first + found.pattern().as_usize(), bytes, found.start(), emit);
            }
        }
    }

    /// Reports the pattern's numbers if it occurs at `start` and its anchors are satisfied.
    #[inline]
    fn compare(&self, at: usize, bytes: &[u8], start: usize, emit: &mut impl FnMut(u32)) {
        let pattern = &self.patterns[at];
        let end = start + pattern.text.len();
        let misplaced = (pattern.begins && start > 0) || (pattern.ends && end < bytes.len());
        let there = || bytes.get(start..end).is_some_and(|part| part.eq_ignore_ascii_case(pattern.text.as_bytes()));
        if !misplaced && there() {
            let first = at.checked_sub(1).map_or(0, |before| self.patterns[before].end);
            self.witnessed[first as usize..pattern.end as usize].iter().for_each(|number| emit(*number));
        }
    }
}

/// Builds a DFA for patterns of any length. Its state table grows with the patterns, so use it only for a few short
/// ones.
fn automaton(texts: &[&str]) -> AhoCorasick {
    let mut builder = AhoCorasick::builder();
    builder.kind(Some(AhoCorasickKind::DFA)).match_kind(MatchKind::Standard).ascii_case_insensitive(true);
    builder.build(texts).expect("short texts have few states")
}
