//! Shortens templated texts to the part that the first step can use.
//!
//! The pattern is located once for each template. An excerpt is quicker to rebuild than its text and repeats far more
//! often, so the steps run once for many rows.

use std::ops::Range;

use bumpalo::Bump;
use vigil_columns::{ColumnError, Landmark, Templates, folds_to_ascii};
use vigil_model::Value;
use vigil_query::template::ExtractPattern;
use vigil_query::{Pattern, required_literals};

use super::field::Field;
use super::projection::{fill_texts, text_in};
use crate::groups::lookup::{Lookup, hash_of};

/// What a step looks for in a text, in a form that can be located in templates.
#[derive(Clone, Debug)]
pub(super) enum Excerpts {
    /// The pattern of `extract`.
    Pattern {
        pattern: Box<ExtractPattern>,
        /// `None` if the pattern begins with a field, or its first literal cannot be located.
        start: Option<Landmark>,
        /// The literal after each field; `None` for one that cannot be located.
        ends: Vec<Option<Landmark>>,
    },
    /// Lower-case ASCII literals, one of which a text must have in any case.
    Literals(Vec<Landmark>),
    /// Whole words without digits, one of which a text must have.
    Words(Vec<String>),
}

impl Excerpts {
    pub(super) fn of_pattern(pattern: &str) -> Option<Excerpts> {
        let pattern = ExtractPattern::parse(pattern).ok()?;
        let mut ends: Vec<_> = pattern.literals().map(Landmark::of).collect();
        Some(Excerpts::Pattern { start: ends.remove(0), ends, pattern: Box::new(pattern) })
    }

    pub(super) fn of_regex(pattern: &Pattern) -> Option<Excerpts> {
        let landmark = |literal: &String| Landmark::longest_within(literal).filter(|_| literal.is_ascii());
        let mut conditions = required_literals(pattern);
        conditions.sort_by_key(|literals| literals.iter().map(String::len).min());
        conditions.iter().rev().find_map(|literals| literals.iter().map(landmark).collect()).map(Excerpts::Literals)
    }

    /// `names` are the only fields that `unpack_logfmt` keeps, if there are any.
    pub(super) fn of_logfmt(names: &[String]) -> Option<Excerpts> {
        let is_word = |name: &String| name.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
        (!names.is_empty() && names.iter().all(is_word)).then(|| Excerpts::Words(names.to_vec()))
    }

    /// Gives each of `rows`, pairs of a text's number and its row, a value from which the step extracts the same as
    /// from that text, and which is empty only if the text is.
    pub(super) fn fill<'a>(
        &self,
        field: &mut Field<'a>,
        templates: Templates<'a>,
        rows: impl Iterator<Item = (usize, usize)>,
        arena: &'a Bump,
    ) -> Result<(), ColumnError> {
        let distinct = templates.distinct()?;
        let template_of = templates.codes()?;
        let rows: Vec<(usize, usize)> = rows.collect();
        let mut parts = vec![None; distinct.len()];
        for code in rows.iter().map(|(entry, _)| usize::from(template_of[*entry])) {
            parts[code].get_or_insert_with(|| self.part_of(distinct.get(code)));
        }
        let parts: Vec<Part> = parts.into_iter().map(Option::unwrap_or_default).collect();
        let mut builder = templates.excerpts(parts.iter().map(|part| part.range.clone()))?;
        let mut seen = Seen::default();
        let mut bytes = Vec::new();
        let mut undecided = Vec::new();
        for (entry, row) in rows {
            bytes.clear();
            builder.append(entry, &mut bytes);
            let excerpt = seen.intern(&bytes, self, arena)?;
            if excerpt.is_decisive || parts[usize::from(template_of[entry])].is_sufficient {
                field.codes[row] = *excerpt.code.get_or_insert_with(|| field.add(Value::Str(excerpt.text)));
            } else {
                undecided.push((entry, row));
            }
        }
        if undecided.is_empty() { Ok(()) } else { fill_texts(field, templates, undecided.into_iter(), arena) }
    }

    fn part_of(&self, template: &str) -> Part {
        match self.range_in(template) {
            Some(range) => Part { is_sufficient: range.end == template.len(), range },
            // No text of this template matches, so neither does its beginning.
            None => Part { range: 0..template.chars().next().map_or(0, char::len_utf8), is_sufficient: true },
        }
    }

    /// Returns `None` if the step finds nothing in any text of the template.
    fn range_in(&self, template: &str) -> Option<Range<usize>> {
        let whole = 0..template.len();
        match self {
            Excerpts::Pattern { start, ends, .. } => {
                let start = start.as_ref().map_or(Some(0..0), |start| start.find(template.as_bytes(), 0))?;
                let end = ends
                    .iter()
                    .try_fold(start.end, |from, end| Some(end.as_ref()?.find(template.as_bytes(), from)?.end));
                Some(start.start..end.unwrap_or(template.len()))
            }
            Excerpts::Literals(literals) => {
                let lower = template.to_ascii_lowercase();
                let has_one = literals.iter().any(|literal| literal.find(lower.as_bytes(), 0).is_some());
                (has_one || folds_to_ascii(template.as_bytes())).then_some(whole)
            }
            Excerpts::Words(words) => words.iter().any(|word| template.contains(word)).then_some(whole),
        }
    }

    fn is_decided_by(&self, excerpt: &str) -> bool {
        matches!(self, Excerpts::Pattern { pattern, .. } if pattern.is_decided_by(excerpt))
    }
}

/// The part of a template to rebuild. No match begins before it.
#[derive(Clone, Default)]
struct Part {
    range: Range<usize>,
    /// Whether the rest of a text cannot matter, whatever its variables are.
    is_sufficient: bool,
}

/// The distinct excerpts of a column.
#[derive(Default)]
struct Seen<'a> {
    lookup: Lookup,
    excerpts: Vec<Excerpt<'a>>,
}

struct Excerpt<'a> {
    text: &'a str,
    /// See [`ExtractPattern::is_decided_by`].
    is_decisive: bool,
    /// Its code in the field, once a row has it.
    code: Option<u16>,
}

impl<'a> Seen<'a> {
    #[inline]
    fn intern(&mut self, bytes: &[u8], step: &Excerpts, arena: &'a Bump) -> Result<&mut Excerpt<'a>, ColumnError> {
        let hash = hash_of(bytes);
        let number = match self.lookup.find(hash, bytes, |n| self.excerpts[n as usize].text.as_bytes() == bytes) {
            Some(number) => number,
            None => {
                let text = text_in(arena, bytes)?;
                self.excerpts.push(Excerpt { text, is_decisive: step.is_decided_by(text), code: None });
                self.lookup.push(hash, |n| self.excerpts[n as usize].text)
            }
        };
        Ok(&mut self.excerpts[number as usize])
    }
}
