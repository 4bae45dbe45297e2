//! Encodes log messages as templates and variables.
//!
//! A *variable* is a maximal run of ASCII letters, digits and underscores that contains a digit. The *template* is the
//! text with `0` in place of each variable of digits only, and `1` in place of each other one:
//! `took 12 ms on web3` becomes `took 0 ms on 1`. No other digit remains, so nothing needs escaping, and all word
//! boundaries stay as they were. A search for a word without digits therefore reads only the few distinct templates.
//!
//! ```text
//! with a filter: its bits (`grams.rs`): part
//! │ count of templates │ templates: strings │ template of each text: numbers
//! │ with a summary: least length for each template: numbers │ further length of each text: numbers
//! │ numeric variables: part │ others: part
//! ```
//! Templates are sorted, so that similar ones are adjacent. Variables are ordered by template, and then as their
//! [`Layout`] says.

mod excerpts;
mod grams;

use std::cell::OnceCell;

use crate::blocks::{Blocks, Content, Parser, Part, Writer};
use crate::intern::Interner;
use crate::numbers::{self, Numbers};
use crate::split::Splitter;
use crate::strings::{self, StoredStrings, Strings, Texts};
use crate::variables::{
    Layout, ONES, SEPARATOR, SHARED, Stretch, append, count_byte, put_by_placeholder, skip_variables, variable_len,
};
use crate::{ColumnError, Result, cached, put_count};
pub use excerpts::{ExcerptBuilder, Landmark};
pub use grams::folds_to_ascii;

/// Shorter texts, or fewer bytes in all, are as small and as quick to search without templates.
const AVERAGE_BYTES_MIN: usize = 24;
const TOTAL_BYTES_MIN: usize = 4 * 1024;

/// Whether this encoding is worthwhile for `texts`.
pub(crate) fn suits(texts: &[&[u8]]) -> bool {
    texts.iter().map(|text| text.len()).sum::<usize>() >= TOTAL_BYTES_MIN.max(AVERAGE_BYTES_MIN * texts.len())
}

/// Writes `texts`. The reader must know their count.
pub(crate) fn put(writer: &mut Writer, texts: &[&[u8]], layout: Layout) {
    let mut interner = Interner::new(texts.len());
    let mut splitter = Splitter::default();
    let mut codes = Vec::with_capacity(texts.len());
    for text in texts {
        codes.push(interner.intern(splitter.split(text)));
    }
    let templates = sort_templates(&interner.strings, &mut codes);
    if layout == Layout::ByPlaceholder {
        writer.put_part(Content::Numbers, &grams::filter_of(&interner.strings.bytes));
    }
    put_count(&mut writer.directory, templates.len());
    strings::put(writer, &templates);
    numbers::put_small(writer, codes.iter().copied());
    if layout == Layout::ByPlaceholder {
        put_lengths(writer, texts, &codes, templates.len());
    }
    let order = by_template(&codes, templates.len());
    for (of_texts, placeholder) in splitter.variables.iter().zip(b"01") {
        let mut ordered = Vec::with_capacity(of_texts.bytes.len());
        if layout == Layout::ByText {
            order.iter().for_each(|n| ordered.extend_from_slice(of_texts.get(*n as usize)));
        } else {
            for (texts, template) in order.chunk_by(|a, b| codes[*a as usize] == codes[*b as usize]).zip(&templates) {
                let mut starts: Vec<usize> = texts.iter().map(|n| of_texts.start(*n as usize)).collect();
                let placeholders = count_byte(template, *placeholder);
                put_by_placeholder(&of_texts.bytes, &mut starts, placeholders, &mut ordered);
            }
        }
        writer.put_part(Content::Text, &ordered);
    }
}

/// Returns the position of the first ASCII digit, testing eight bytes at a time.
#[inline]
fn first_digit(bytes: &[u8]) -> Option<usize> {
    let (words, rest) = bytes.as_chunks::<8>();
    for (n, word) in words.iter().enumerate() {
        // Digits become 0 to 9. Adding 0x76 sets the high bit of every larger byte.
        let offsets = u64::from_le_bytes(*word) ^ (ONES * 0x30);
        let digits = !(((offsets & (ONES * 0x7f)) + ONES * 0x76) | offsets) & (ONES * 0x80);
        if digits != 0 {
            return Some(8 * n + digits.trailing_zeros() as usize / 8);
        }
    }
    rest.iter().position(u8::is_ascii_digit).map(|at| 8 * words.len() + at)
}

/// Writes the lengths of the texts, which vary little within a template.
fn put_lengths(writer: &mut Writer, texts: &[&[u8]], codes: &[u32], templates: usize) {
    let lengths = || texts.iter().zip(codes).map(|(text, code)| (text.len() as u32, *code as usize));
    let mut least = vec![u32::MAX; templates];
    lengths().for_each(|(length, code)| least[code] = least[code].min(length));
    numbers::put_small(writer, least.iter().copied());
    numbers::put_small(writer, lengths().map(|(length, code)| length - least[code]));
}

/// Returns the templates in sorted order, and renumbers the codes.
fn sort_templates<'a>(templates: &'a Strings, codes: &mut [u32]) -> Vec<&'a [u8]> {
    let mut sorted: Vec<(&[u8], usize)> = templates.to_vec().into_iter().zip(0..).collect();
    sorted.sort_unstable();
    let mut renumbered = vec![0; sorted.len()];
    sorted.iter().zip(0..).for_each(|((_, old), new)| renumbered[*old] = new);
    codes.iter_mut().for_each(|code| *code = renumbered[*code as usize]);
    sorted.into_iter().map(|(template, _)| template).collect()
}

/// Returns the indexes of the texts, ordered by template and then by index.
fn by_template(codes: &[u32], templates: usize) -> Vec<u32> {
    let mut next = vec![0; templates + 1];
    codes.iter().for_each(|code| next[*code as usize + 1] += 1);
    (1..templates).for_each(|code| next[code] += next[code - 1]);
    let mut order = vec![0; codes.len()];
    for (code, n) in codes.iter().zip(0..) {
        order[next[*code as usize]] = n;
        next[*code as usize] += 1;
    }
    order
}

/// The description of encoded texts, and what has been decoded of them.
pub(crate) struct StoredTemplates {
    filter: Part,
    count: usize,
    stored_templates: StoredStrings,
    stored_codes: Numbers,
    /// What [`put_lengths`] wrote.
    lengths: Option<[Numbers; 2]>,
    variables: [Part; 2],
    templates: OnceCell<Texts>,
    codes: OnceCell<Vec<u16>>,
    placeholders: OnceCell<Placeholders>,
    layout: Layout,
    /// For each template, how many texts have an earlier one; then the total.
    texts_before: OnceCell<Vec<usize>>,
    /// The division of each list of variables.
    stretches: [OnceCell<Vec<Stretch>>; 2],
}

impl StoredTemplates {
    /// `texts` is the number of texts.
    pub(crate) fn parse(
        parser: &mut Parser<'_>,
        texts: usize,
        layout: Layout,
        filter: Part,
    ) -> Option<StoredTemplates> {
        Some(StoredTemplates {
            filter,
            count: parser.count().filter(|count| *count <= texts)?,
            stored_templates: StoredStrings::parse(parser)?,
            stored_codes: Numbers::parse(parser)?,
            lengths: match layout {
                Layout::ByText => None,
                Layout::ByPlaceholder => Some([Numbers::parse(parser)?, Numbers::parse(parser)?]),
            },
            variables: [parser.part()?, parser.part()?],
            templates: OnceCell::new(),
            codes: OnceCell::new(),
            placeholders: OnceCell::new(),
            layout,
            texts_before: OnceCell::new(),
            stretches: Default::default(),
        })
    }
}

/// The texts of a column as templates and variables. Each part is decoded on first use.
#[derive(Clone, Copy)]
pub struct Templates<'a> {
    pub(crate) stored: &'a StoredTemplates,
    pub(crate) blocks: &'a Blocks,
    /// Number of texts.
    pub(crate) texts: usize,
}

impl<'a> Templates<'a> {
    /// Whether `text` may occur in a template, ignoring colours and the case of ASCII letters. Decodes none of them.
    pub fn may_contain(&self, text: &str) -> Result<bool> {
        Ok(grams::may_contain(self.blocks.part(self.stored.filter)?, text))
    }

    /// Returns the distinct templates.
    pub fn distinct(&self) -> Result<&'a Texts> {
        let stored = self.stored;
        cached(&stored.templates, || stored.stored_templates.read(self.blocks, stored.count)?.into_texts())
    }

    /// Returns the index of each text's template.
    pub fn codes(&self) -> Result<&'a [u16]> {
        let stored = self.stored;
        Ok(cached(&stored.codes, || stored.stored_codes.read_codes(self.blocks, self.texts, stored.count))?)
    }

    /// Returns the length of each text, if that is stored.
    pub(crate) fn lengths(&self) -> Result<Option<Vec<u32>>> {
        let Some([least, further]) = &self.stored.lengths else { return Ok(None) };
        let least = least.read(self.blocks, self.stored.count)?;
        let texts = self.codes()?.iter().zip(further.read(self.blocks, self.texts)?);
        Ok(Some(texts.map(|(code, further)| least[usize::from(*code)].wrapping_add(further) as u32).collect()))
    }

    /// Returns the indexes of the empty texts.
    pub(crate) fn empty_texts(&self) -> Result<Vec<usize>> {
        let lengths = self.stored.stored_templates.lengths.read(self.blocks, self.stored.count)?;
        if !lengths.contains(&0) {
            return Ok(Vec::new());
        }
        let codes = self.codes()?;
        Ok((0..self.texts).filter(|n| lengths[usize::from(codes[*n])] == 0).collect())
    }

    /// Returns the texts that have one of the `wanted` templates, and a variable of this kind in which `find` finds
    /// something. It gets variables separated by other bytes, and returns the position of its first match.
    pub fn with_variable(
        &self,
        kind: Variables,
        wanted: impl Fn(usize) -> bool,
        find: impl Fn(&[u8]) -> Option<usize>,
    ) -> Result<Vec<usize>> {
        let variables = self.blocks.part(self.stored.variables[kind as usize])?;
        let Some(first) = find(variables) else { return Ok(Vec::new()) };
        let before = self.texts_before()?;
        // In the order of the templates.
        let mut found = vec![false; self.texts];
        for stretch in self.stretches(kind as usize)? {
            let code = usize::from(stretch.template);
            if stretch.bytes.end as usize > first && wanted(code) {
                stretch.mark(variables, &find, &mut found[before[code]..before[code + 1]]);
            }
        }
        let mut next = before.to_vec();
        let mut texts = Vec::new();
        for (n, code) in self.codes()?.iter().enumerate() {
            let place = &mut next[usize::from(*code)];
            if found[*place] {
                texts.push(n);
            }
            *place += 1;
        }
        Ok(texts)
    }

    /// Decodes all parts, for rebuilding texts.
    pub fn builder(&self) -> Result<TextBuilder<'a>> {
        self.builder_with([true; 2])
    }

    /// Like [`Templates::builder`], but the mixed variables may be left undecoded, and replaced with another mixed one.
    pub fn builder_of_numbers(&self) -> Result<TextBuilder<'a>> {
        const MIXED: usize = Variables::Mixed as usize;
        const STAND_IN: &[u8] = &[SHARED, b'x', b'1', SEPARATOR];
        if self.stored.layout == Layout::ByText {
            return self.builder();
        }
        let mut builder = self.builder_with([true, false])?;
        let most = builder.placeholders.counts.iter().map(|counts| counts[MIXED]).max();
        builder.variables[MIXED] = STAND_IN;
        builder.next[MIXED] = vec![0; most.unwrap_or(0) as usize];
        Ok(builder)
    }

    /// Rebuilds the texts with these ascending indexes. A list of variables is decoded only if they need it.
    pub(crate) fn chosen_texts(&self, chosen: &[u16], bytes_max: usize) -> Result<Texts> {
        let codes = self.codes()?;
        let counts = &self.placeholders()?.counts;
        let is_needed = |list: usize| chosen.iter().any(|n| counts[usize::from(codes[usize::from(*n)])][list] > 0);
        let mut builder = self.builder_with([0, 1].map(is_needed))?;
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

    /// Returns a builder for the texts that have variables only in these lists.
    fn builder_with(&self, lists: [bool; 2]) -> Result<TextBuilder<'a>> {
        let templates = self.distinct()?;
        let mut stretches: [&[Stretch]; 2] = [&[], &[]];
        let mut variables: [&[u8]; 2] = [&[], &[]];
        for list in (0..2).filter(|list| lists[*list]) {
            stretches[list] = self.stretches(list)?;
            variables[list] = self.blocks.part(self.stored.variables[list])?;
        }
        let cursor = |code: usize| Cursor {
            stretches: stretches.map(|all| all.partition_point(|stretch| usize::from(stretch.template) < code)),
            skipped: 0,
        };
        Ok(TextBuilder {
            templates,
            codes: self.codes()?,
            placeholders: self.placeholders()?,
            variables,
            layout: self.stored.layout,
            stretches,
            next: stretches.map(|all| all.iter().map(|stretch| stretch.bytes.start).collect()),
            cursors: (0..templates.len()).map(cursor).collect(),
            next_text: 0,
        })
    }

    fn placeholders(&self) -> Result<&'a Placeholders> {
        cached(&self.stored.placeholders, || self.distinct().map(Placeholders::of))
    }

    fn texts_before(&self) -> Result<&'a [usize]> {
        let count = || {
            let mut before = vec![0; self.stored.count + 1];
            self.codes()?.iter().for_each(|code| before[usize::from(*code) + 1] += 1);
            (0..self.stored.count).for_each(|code| before[code + 1] += before[code]);
            Ok(before)
        };
        Ok(cached(&self.stored.texts_before, count)?)
    }

    fn stretches(&self, list: usize) -> Result<&'a [Stretch]> {
        let divide = || {
            let variables = self.blocks.part(self.stored.variables[list])?;
            let texts = self.texts_before()?.windows(2).map(|pair| pair[1] - pair[0]);
            let placeholders = self.placeholders()?.counts.iter().map(|counts| counts[list]);
            let stretches = Stretch::all(variables, self.stored.layout, texts.zip(placeholders));
            stretches.ok_or(ColumnError::Malformed("a template lacks a variable"))
        };
        Ok(cached(&self.stored.stretches[list], divide)?)
    }
}

/// The two lists of variables. The number is also the digit that stands for such a variable in a template.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variables {
    /// Those that consist of digits.
    Numeric = 0,
    Mixed = 1,
}

/// Rebuilds texts in ascending order.
pub struct TextBuilder<'a> {
    templates: &'a Texts,
    codes: &'a [u16],
    placeholders: &'a Placeholders,
    variables: [&'a [u8]; 2],
    layout: Layout,
    stretches: [&'a [Stretch]; 2],
    /// The position of the next variable in each stretch.
    next: [Vec<u32>; 2],
    /// One for each template.
    cursors: Vec<Cursor>,
    next_text: usize,
}

/// The progress through the variables of one template.
struct Cursor {
    /// Its first stretch in each list.
    stretches: [usize; 2],
    /// Texts whose variables come next, but which were not asked for.
    skipped: u32,
}

impl TextBuilder<'_> {
    /// Appends text `n`, which must come after all texts appended before.
    #[inline]
    pub fn append(&mut self, n: usize, out: &mut Vec<u8>) {
        self.codes[self.next_text..n].iter().for_each(|code| self.cursors[usize::from(*code)].skipped += 1);
        self.next_text = n + 1;
        let code = usize::from(self.codes[n]);
        if self.cursors[code].skipped > 0 {
            self.catch_up(code);
        }
        let mut stretches = self.cursors[code].stretches;
        let is_by_placeholder = self.layout == Layout::ByPlaceholder;
        let joined = self.templates.joined().as_bytes();
        let span = self.templates.span(code);
        let mut at = span.start;
        for placeholder in self.placeholders.of_template(code).iter().map(|at| *at as usize) {
            append(out, &joined[at..], placeholder - at);
            let list = usize::from(joined[placeholder] & 1);
            let next = &mut self.next[list][stretches[list]];
            let is_shared = is_by_placeholder && self.variables[list][*next as usize] == SHARED;
            let variable = &self.variables[list][*next as usize + usize::from(is_shared)..];
            let len = variable_len(variable);
            append(out, variable, len);
            *next += if is_shared { 0 } else { len as u32 + 1 };
            stretches[list] += usize::from(is_by_placeholder);
            at = placeholder + 1;
        }
        append(out, &joined[at..], span.end - at);
    }

    /// Passes the variables of the skipped texts of a template.
    fn catch_up(&mut self, code: usize) {
        let skipped = std::mem::take(&mut self.cursors[code].skipped) as usize;
        for (list, first) in self.cursors[code].stretches.into_iter().enumerate() {
            let own = self.stretches[list][first..].iter().take_while(|stretch| usize::from(stretch.template) == code);
            for (stretch, next) in own.zip(&mut self.next[list][first..]) {
                let end = skip_variables(self.variables[list], *next as usize, skipped * stretch.per_text as usize);
                *next = end.expect("the variables were counted") as u32;
            }
        }
    }
}

/// Where the placeholders of each template are.
struct Placeholders {
    /// Positions in the joined templates.
    positions: Vec<u32>,
    /// For each template, the index of its first placeholder; then their total.
    bounds: Vec<u32>,
    /// For each template, how many refer to each list.
    counts: Vec<[u32; 2]>,
}

impl Placeholders {
    fn of(templates: &Texts) -> Placeholders {
        let joined = templates.joined().as_bytes();
        let mut all = Placeholders { positions: Vec::new(), bounds: vec![0], counts: Vec::new() };
        for span in (0..templates.len()).map(|code| templates.span(code)) {
            let mut at = span.start;
            let mut counts = [0; 2];
            while let Some(offset) = first_digit(&joined[at..span.end]) {
                all.positions.push((at + offset) as u32);
                counts[usize::from(joined[at + offset] & 1)] += 1;
                at += offset + 1;
            }
            all.bounds.push(all.positions.len() as u32);
            all.counts.push(counts);
        }
        all
    }

    #[inline]
    fn of_template(&self, code: usize) -> &[u32] {
        &self.positions[self.bounds[code] as usize..self.bounds[code + 1] as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_is_classified_at_every_position() {
        for (byte, at) in (0..=255).flat_map(|byte: u8| (0..10).map(move |at| (byte, at))) {
            let mut bytes = [0xff; 10];
            bytes[at] = byte;
            assert_eq!(first_digit(&bytes), byte.is_ascii_digit().then_some(at));
            assert_eq!(skip_variables(&bytes, 0, 1), (byte == SEPARATOR).then_some(at + 1));
        }
    }
}
