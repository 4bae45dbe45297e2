//! Locates literal text in templates, and rebuilds only a part of each text.

use std::ops::Range;

use super::Templates;
use crate::split::Splitter;
use crate::variables::{Layout, append, skip_variables, variable_len};
use crate::{Result, is_word_byte};

/// A literal text, prepared for finding where it may occur in the texts of a template.
#[derive(Clone, Debug)]
pub struct Landmark {
    /// The word bytes at its start, which may be the end of a variable.
    lead: String,
    /// The template of what lies between the word bytes at its ends. It is the same within any text.
    core: String,
    /// Whether it ends with word bytes.
    has_tail: bool,
}

impl Landmark {
    /// Returns `None` for a literal that fits within a variable.
    pub fn of(literal: &str) -> Option<Landmark> {
        let start = literal.bytes().position(|byte| !is_word_byte(byte))?;
        let end = literal.bytes().rposition(|byte| !is_word_byte(byte))? + 1;
        let core = Splitter::default().split(&literal.as_bytes()[start..end]).to_vec();
        let core = String::from_utf8(core).expect("only ASCII was replaced");
        Some(Landmark { lead: literal[..start].to_owned(), core, has_tail: end < literal.len() })
    }

    /// Returns the first part of the template, from `from` on, whose text may contain the literal.
    pub fn find(&self, template: &str, mut from: usize) -> Option<Range<usize>> {
        loop {
            let at = from + template[from..].find(&self.core)?;
            let before = &template[..at];
            let lead = match before.ends_with(['0', '1']) {
                true => Some(self.lead.len().min(1)),
                false => before.ends_with(&self.lead).then_some(self.lead.len()),
            };
            if let Some(lead) = lead {
                let end = at + self.core.len();
                let tail = template[end..].bytes().take_while(|byte| self.has_tail && is_word_byte(*byte)).count();
                return Some(at - lead..end + tail);
            }
            from = at + self.core.chars().next()?.len_utf8();
        }
    }
}

/// Rebuilds one part of each text, in ascending order of the texts.
pub struct ExcerptBuilder<'a> {
    joined: &'a [u8],
    codes: &'a [u16],
    /// One for each template.
    excerpts: Vec<Excerpt>,
    /// One for each stretch of each list of variables. A list that no excerpt needs is not loaded.
    readers: [Vec<Reader<'a>>; 2],
    next_text: usize,
}

/// The part of one template.
struct Excerpt {
    /// Position in the joined templates.
    span: Range<usize>,
    slots: Vec<Slot>,
    /// Number of the template's texts before the next one.
    texts_passed: usize,
}

/// A placeholder, and where its variables are.
struct Slot {
    /// Position in the joined templates.
    at: usize,
    list: usize,
    stretch: usize,
    /// Its place among the variables that a text has in the stretch.
    place: usize,
}

/// The progress through one stretch of variables.
struct Reader<'a> {
    rest: &'a [u8],
    passed: usize,
    per_text: usize,
}

impl<'a> Templates<'a> {
    /// Returns a builder for `parts`, which are a range of bytes within each distinct template.
    pub fn excerpts(&self, parts: impl Iterator<Item = Range<usize>>) -> Result<ExcerptBuilder<'a>> {
        let excerpts = parts.enumerate().map(|(code, part)| self.excerpt(code, part)).collect::<Result<Vec<_>>>()?;
        let is_needed = |list| excerpts.iter().flat_map(|excerpt| &excerpt.slots).any(|slot| slot.list == list);
        let readers = |list| if is_needed(list) { self.readers(list) } else { Ok(Vec::new()) };
        let readers = [readers(0)?, readers(1)?];
        let joined = self.distinct()?.joined().as_bytes();
        Ok(ExcerptBuilder { joined, codes: self.codes()?, excerpts, readers, next_text: 0 })
    }

    fn excerpt(&self, code: usize, part: Range<usize>) -> Result<Excerpt> {
        let templates = self.distinct()?;
        let start = templates.span(code).start;
        let span = start + part.start..start + part.end;
        let mut slots = Vec::new();
        let mut before = [0; 2];
        for at in self.placeholders()?.of_template(code).iter().map(|at| *at as usize) {
            let list = usize::from(templates.joined().as_bytes()[at] & 1);
            if span.contains(&at) {
                let first = self.stretches(list)?.partition_point(|stretch| usize::from(stretch.template) < code);
                slots.push(match self.stored.layout {
                    Layout::ByText => Slot { at, list, stretch: first, place: before[list] },
                    Layout::ByPlaceholder => Slot { at, list, stretch: first + before[list], place: 0 },
                });
            }
            before[list] += 1;
        }
        Ok(Excerpt { span, slots, texts_passed: 0 })
    }

    fn readers(&self, list: usize) -> Result<Vec<Reader<'a>>> {
        let variables = self.blocks.part(self.stored.variables[list])?;
        let readers = self.stretches(list)?.iter().map(|stretch| Reader {
            rest: &variables[stretch.bytes.start as usize..],
            passed: 0,
            per_text: stretch.per_text as usize,
        });
        Ok(readers.collect())
    }
}

impl ExcerptBuilder<'_> {
    /// Appends the excerpt of text `n`, which must come after all texts appended before.
    pub fn append(&mut self, n: usize, out: &mut Vec<u8>) {
        self.codes[self.next_text..n].iter().for_each(|code| self.excerpts[usize::from(*code)].texts_passed += 1);
        self.next_text = n + 1;
        let excerpt = &mut self.excerpts[usize::from(self.codes[n])];
        let mut at = excerpt.span.start;
        for slot in &excerpt.slots {
            append(out, &self.joined[at..], slot.at - at);
            self.readers[slot.list][slot.stretch].append(excerpt.texts_passed, slot.place, out);
            at = slot.at + 1;
        }
        append(out, &self.joined[at..], excerpt.span.end - at);
        excerpt.texts_passed += 1;
    }
}

impl Reader<'_> {
    /// Appends a variable of one of the template's texts. It must come after all variables appended before.
    #[inline]
    fn append(&mut self, text: usize, place: usize, out: &mut Vec<u8>) {
        if self.per_text == 0 {
            let shared = &self.rest[1..];
            return append(out, shared, variable_len(shared));
        }
        let wanted = text * self.per_text + place;
        if wanted > self.passed {
            let start = skip_variables(self.rest, 0, wanted - self.passed).expect("the variables were counted");
            self.rest = &self.rest[start..];
        }
        let len = variable_len(self.rest);
        append(out, self.rest, len);
        self.rest = &self.rest[len + 1..];
        self.passed = wanted + 1;
    }
}
