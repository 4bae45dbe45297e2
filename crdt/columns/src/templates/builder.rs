//! Rebuilds texts, or a part of each, from templates and variables.

use std::ops::Range;

use super::Templates;
use super::ids::{Ids, UUID};
use super::placeholders::{IDS, LISTS, list_of};
use crate::strings::{Strings, Texts};
use crate::variables::{Layout, SEPARATOR, Variables, append, skip_variables, variable_len};
use crate::{ColumnError, Result};

const MIXED: usize = Variables::Mixed as usize;

/// Rebuilds texts or their excerpts, in ascending order of the texts.
pub struct TextBuilder<'a> {
    joined: &'a [u8],
    codes: &'a [u16],
    /// Where the placeholders are in the joined templates.
    positions: &'a [u32],
    layout: Layout,
    /// One for each template.
    excerpts: Vec<Excerpt>,
    /// One for each stretch of each list of variables. A list that no excerpt needs is not loaded.
    readers: [Vec<Reader<'a>>; 2],
    ids: Option<Ids<'a>>,
    next_text: usize,
}

/// The part of one template that is rebuilt.
#[derive(Default)]
struct Excerpt {
    /// Position in the joined templates.
    span: Range<u32>,
    /// Indexes of its placeholders.
    placeholders: Range<u32>,
    /// The template's first stretch of each list of variables, and its first reference to an id.
    firsts: [u32; LISTS],
    /// How many of the template's placeholders for each list precede the part.
    skipped: [u32; LISTS],
    /// Number of the template's texts.
    texts: u32,
    /// Number of the template's texts before the next one.
    texts_passed: u32,
}

/// The progress through one stretch of variables.
#[derive(Clone)]
struct Reader<'a> {
    rest: &'a [u8],
    passed: u32,
    /// 0 if all texts share one variable.
    per_text: u32,
}

impl<'a> Templates<'a> {
    /// Returns a builder for all texts.
    pub fn builder(&self) -> Result<TextBuilder<'a>> {
        self.excerpts(self.distinct()?.bytes().map(|template| 0..template.len()))
    }

    /// Returns a builder for only these texts, which decodes no more than they need.
    pub fn builder_for(&self, texts: impl Iterator<Item = usize>) -> Result<TextBuilder<'a>> {
        self.excerpts(self.parts_for(texts)?.into_iter())
    }

    /// Like [`Templates::builder_for`], but the mixed variables are left undecoded, and replaced with another mixed one.
    pub fn builder_of_numbers(&self, texts: impl Iterator<Item = usize>) -> Result<TextBuilder<'a>> {
        let (mut builder, mut is_needed) = self.empty_builder(self.parts_for(texts)?.into_iter())?;
        is_needed[MIXED] = false;
        let stand_in = Reader { rest: &[b'x', b'1', SEPARATOR], passed: 0, per_text: 0 };
        let most = builder.excerpts.iter().map(|excerpt| excerpt.placeholders.len()).max();
        builder.readers[MIXED] = vec![stand_in; most.unwrap_or(0)];
        builder.excerpts.iter_mut().for_each(|excerpt| excerpt.firsts[MIXED] = 0);
        self.load(builder, is_needed)
    }

    /// Returns a builder for `parts`, which are a range of bytes within each distinct template. A part that has some of a UUID
    /// gets all of it.
    pub fn excerpts(&self, parts: impl Iterator<Item = Range<usize>>) -> Result<TextBuilder<'a>> {
        let (builder, is_needed) = self.empty_builder(parts)?;
        self.load(builder, is_needed)
    }

    /// Rebuilds the texts with these ascending indexes.
    pub(crate) fn chosen_texts(&self, chosen: &[u16], bytes_max: usize) -> Result<Texts> {
        let mut builder = self.builder_for(chosen.iter().map(|n| usize::from(*n)))?;
        let mut texts = Strings::default();
        for n in chosen {
            builder.append(usize::from(*n), &mut texts.bytes);
            texts.end_string();
            if texts.bytes.len() > bytes_max {
                return Err(ColumnError::Malformed("the texts are too long"));
            }
        }
        texts.into_texts()
    }

    /// Returns all of the templates of these texts, and nothing of the others.
    fn parts_for(&self, texts: impl Iterator<Item = usize>) -> Result<Vec<Range<usize>>> {
        let templates = self.distinct()?;
        let codes = self.codes()?;
        let mut parts = vec![0..0; templates.len()];
        texts.map(|n| usize::from(codes[n])).for_each(|code| parts[code].end = templates.span(code).len());
        Ok(parts)
    }

    /// Returns a builder without variables, and which lists it needs.
    fn empty_builder(&self, parts: impl Iterator<Item = Range<usize>>) -> Result<(TextBuilder<'a>, [bool; LISTS])> {
        let templates = self.distinct()?;
        let joined = templates.joined().as_bytes();
        let placeholders = self.placeholders()?;
        let texts_before = self.texts_before()?;
        let mut is_needed = [false; LISTS];
        let mut excerpts = Vec::with_capacity(templates.len());
        for (code, part) in parts.enumerate() {
            let template = templates.span(code);
            let mut excerpt = Excerpt {
                span: (template.start + part.start) as u32..(template.start + part.end) as u32,
                placeholders: placeholders.of_template(code),
                firsts: placeholders.firsts[code],
                texts: (texts_before[code + 1] - texts_before[code]) as u32,
                ..Excerpt::default()
            };
            let counts = if part.len() == template.len() {
                placeholders.counts[code]
            } else {
                excerpt.narrow(joined, &placeholders.positions)
            };
            is_needed.iter_mut().zip(counts).for_each(|(is_needed, count)| *is_needed |= count > 0);
            excerpts.push(excerpt);
        }
        let builder = TextBuilder {
            joined,
            codes: self.codes()?,
            positions: &placeholders.positions,
            layout: self.stored.layout,
            excerpts,
            readers: Default::default(),
            ids: None,
            next_text: 0,
        };
        Ok((builder, is_needed))
    }

    fn load(&self, mut builder: TextBuilder<'a>, is_needed: [bool; LISTS]) -> Result<TextBuilder<'a>> {
        for list in (0..IDS).filter(|list| is_needed[*list]) {
            let variables = self.blocks.part(self.stored.variables[list])?;
            let readers = self.stretches(list)?.iter().map(|stretch| Reader {
                rest: &variables[stretch.first_variable()..],
                passed: 0,
                per_text: stretch.per_text,
            });
            builder.readers[list] = readers.collect();
        }
        if is_needed[IDS] {
            builder.ids = Some(Ids { digits: self.id_digits()?, references: self.id_references()? });
        }
        Ok(builder)
    }
}

impl Excerpt {
    /// Drops the placeholders outside the span, and widens that to whole UUIDs. Returns how many are left for each list.
    fn narrow(&mut self, joined: &[u8], positions: &[u32]) -> [u32; LISTS] {
        let mut counts = [0; LISTS];
        for n in self.placeholders.clone() {
            let start = positions[n as usize];
            let digit = joined[start as usize];
            let end = start + if digit == UUID[0] { UUID.len() as u32 } else { 1 };
            if self.span.is_empty() || start >= self.span.end {
                self.placeholders.end = n;
                break;
            } else if end <= self.span.start {
                self.skipped[list_of(digit)] += 1;
                self.placeholders.start = n + 1;
            } else {
                counts[list_of(digit)] += 1;
                self.span = self.span.start.min(start)..self.span.end.max(end);
            }
        }
        counts
    }
}

impl TextBuilder<'_> {
    /// Appends text `n`, which must come after all texts appended before.
    #[inline]
    pub fn append(&mut self, n: usize, out: &mut Vec<u8>) {
        self.codes[self.next_text..n].iter().for_each(|code| self.excerpts[usize::from(*code)].texts_passed += 1);
        self.next_text = n + 1;
        let excerpt = &mut self.excerpts[usize::from(self.codes[n])];
        let text = excerpt.texts_passed;
        excerpt.texts_passed += 1;
        let mut places = excerpt.skipped;
        let mut at = excerpt.span.start as usize;
        for position in &self.positions[excerpt.placeholders.start as usize..excerpt.placeholders.end as usize] {
            let position = *position as usize;
            append(out, &self.joined[at..], position - at);
            let digit = self.joined[position];
            let list = list_of(digit);
            let first = excerpt.firsts[list];
            let place = places[list];
            places[list] += 1;
            at = position + 1;
            if list == IDS {
                let ids = self.ids.as_ref().expect("the lists that an excerpt needs are loaded");
                at = position + ids.append((first + place * excerpt.texts + text) as usize, digit, out);
            } else if self.layout == Layout::ByText {
                self.readers[list][first as usize].append(text, place, out);
            } else {
                self.readers[list][(first + place) as usize].append(text, 0, out);
            }
        }
        append(out, &self.joined[at..], excerpt.span.end as usize - at);
    }
}

impl Reader<'_> {
    /// Appends a variable of one of the template's texts. It must come after all variables appended before.
    #[inline(always)]
    fn append(&mut self, text: u32, place: u32, out: &mut Vec<u8>) {
        if self.per_text == 0 {
            return append(out, self.rest, variable_len(self.rest));
        }
        let wanted = text * self.per_text + place;
        if wanted > self.passed {
            let start = skip_variables(self.rest, 0, (wanted - self.passed) as usize);
            self.rest = &self.rest[start.expect("the variables were counted")..];
        }
        let len = variable_len(self.rest);
        append(out, self.rest, len);
        self.rest = &self.rest[len + 1..];
        self.passed = wanted + 1;
    }
}
