//! Shortens templated texts to the part that an `extract` pattern can match.
//!
//! The pattern is located once for each template. An excerpt is quicker to rebuild than its text and repeats far more
//! often, so the steps run once for many rows.

use std::ops::Range;

use bumpalo::Bump;
use vigil_columns::{ColumnError, Landmark, Templates};
use vigil_model::Value;
use vigil_query::template::ExtractPattern;

use super::field::Field;
use super::projection::{fill_texts, text_in};
use crate::groups::lookup::{Lookup, hash_of};

/// An `extract` pattern whose literals can be located in templates.
#[derive(Clone, Debug)]
pub(super) struct Excerpts {
    pattern: ExtractPattern,
    /// `None` if the pattern begins with a field, or its first literal cannot be located.
    start: Option<Landmark>,
    /// The literal after each field; `None` for one that cannot be located.
    ends: Vec<Option<Landmark>>,
}

impl Excerpts {
    pub(super) fn of(pattern: &str) -> Option<Excerpts> {
        let pattern = ExtractPattern::parse(pattern).ok()?;
        let mut ends: Vec<_> = pattern.literals().map(Landmark::of).collect();
        Some(Excerpts { start: ends.remove(0), ends, pattern })
    }

    /// Gives each of `rows`, pairs of a text's number and its row, a value from which the pattern extracts the same as
    /// from that text, and which is empty only if the text is.
    pub(super) fn fill<'a>(
        &self,
        field: &mut Field<'a>,
        templates: Templates<'a>,
        rows: impl Iterator<Item = (usize, usize)>,
        arena: &'a Bump,
    ) -> Result<(), ColumnError> {
        let distinct = templates.distinct()?;
        let parts: Vec<Part> = (0..distinct.len()).map(|code| self.part_of(distinct.get(code))).collect();
        let mut builder = templates.excerpts(parts.iter().map(|part| part.range.clone()))?;
        let template_of = templates.codes()?;
        let mut seen = Seen::default();
        let mut bytes = Vec::new();
        let mut undecided = Vec::new();
        for (entry, row) in rows {
            bytes.clear();
            builder.append(entry, &mut bytes);
            let excerpt = seen.intern(&bytes, &self.pattern, arena)?;
            if excerpt.is_decisive || parts[usize::from(template_of[entry])].is_sufficient {
                field.codes[row] = *excerpt.code.get_or_insert_with(|| field.add(Value::Str(excerpt.text)));
            } else {
                undecided.push((entry, row));
            }
        }
        if undecided.is_empty() { Ok(()) } else { fill_texts(field, templates, undecided.into_iter(), arena) }
    }

    fn part_of(&self, template: &str) -> Part {
        let Some(start) = self.start.as_ref().map_or(Some(0..0), |start| start.find(template, 0)) else {
            // No text of this template matches, so neither does its beginning.
            return Part { range: 0..template.chars().next().map_or(0, char::len_utf8), is_sufficient: true };
        };
        let end = self.ends.iter().try_fold(start.end, |from, end| Some(end.as_ref()?.find(template, from)?.end));
        let end = end.unwrap_or(template.len());
        Part { range: start.start..end, is_sufficient: end == template.len() }
    }
}

/// The part of a template to rebuild. No match begins before it.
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
    fn intern(
        &mut self,
        bytes: &[u8],
        pattern: &ExtractPattern,
        arena: &'a Bump,
    ) -> Result<&mut Excerpt<'a>, ColumnError> {
        let hash = hash_of(bytes);
        let number = match self.lookup.find(hash, bytes, |n| self.excerpts[n as usize].text.as_bytes() == bytes) {
            Some(number) => number,
            None => {
                let text = text_in(arena, bytes)?;
                self.excerpts.push(Excerpt { text, is_decisive: pattern.is_decided_by(text), code: None });
                self.lookup.push(hash, |n| self.excerpts[n as usize].text)
            }
        };
        Ok(&mut self.excerpts[number as usize])
    }
}
