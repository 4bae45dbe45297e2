//! Encodes log messages as templates and variables.
//!
//! A *variable* is a maximal run of ASCII letters, digits and underscores that contains a digit. The *template* is the
//! text with `0` in place of each variable of digits only, and `1` in place of each other one:
//! `took 12 ms on web3` becomes `took 0 ms on 1`. No other digit remains, so nothing needs escaping, and all word
//! boundaries stay as they were. A search for a word without digits therefore reads only the few distinct templates.
//!
//! In packs, UUIDs and hexadecimal words of 16 to 64 digits are *ids* instead, if they are in lower case and begin with a variable
//! (`ids.rs`). Each is stored once. Their placeholders are further digits: `2` for a word, and `3-4-4-4-4` for a UUID.
//!
//! ```text
//! with a filter: its bits (`grams.rs`): part │ with ids: `ids.rs`
//! │ count of templates │ templates: strings │ template of each text: numbers
//! │ with a summary: least length for each template: numbers │ further length of each text: numbers
//! │ numeric variables: part │ others: part
//! ```
//! Templates are sorted, so that similar ones are adjacent. Variables are ordered by template, and then as their
//! [`Layout`] says.

mod builder;
mod grams;
pub(crate) mod ids;
mod landmark;
mod placeholders;

use std::cell::OnceCell;

use self::ids::{HEX_WORD, StoredIds, UUID};
use self::placeholders::{IDS, Placeholders};
use crate::blocks::{Blocks, Content, Parser, Part, Writer};
use crate::intern::Interner;
use crate::numbers::{self, Numbers};
use crate::split::{Splitter, Splitting, template_of};
use crate::strings::{self, StoredStrings, Strings, Texts};
use crate::variables::{Layout, Stretch, Variables, count_byte, put_by_placeholder};
use crate::{ColumnError, Result, cached, put_count};
pub use builder::TextBuilder;
pub use grams::folds_to_ascii;
pub use landmark::Landmark;

/// Shorter texts, or fewer bytes in all, are as small and as quick to search without templates.
const AVERAGE_BYTES_MIN: usize = 24;
const TOTAL_BYTES_MIN: usize = 4 * 1024;

/// Whether this encoding is worthwhile for `texts`.
pub(crate) fn suits(texts: &[&[u8]]) -> bool {
    texts.iter().map(|text| text.len()).sum::<usize>() >= TOTAL_BYTES_MIN.max(AVERAGE_BYTES_MIN * texts.len())
}

/// Writes `texts`. The reader must know their count. [`Layout::ByPlaceholder`] comes with a filter and ids.
pub(crate) fn put(writer: &mut Writer, texts: &[&[u8]], layout: Layout) {
    let mut interner = Interner::new(texts.len());
    let mut splitter = Splitter::new(if layout == Layout::ByText { Splitting::Variables } else { Splitting::WithIds });
    let mut codes = Vec::with_capacity(texts.len());
    let mut first_ids = Vec::with_capacity(texts.len());
    for text in texts {
        first_ids.push(splitter.ids.len());
        codes.push(interner.intern(splitter.split(text)));
    }
    let templates = sort_templates(&interner.strings, &mut codes);
    let order = by_template(&codes, templates.len());
    let texts_of_templates = || order.chunk_by(|a, b| codes[*a as usize] == codes[*b as usize]).zip(&templates);
    if layout == Layout::ByPlaceholder {
        writer.put_part(Content::Numbers, &grams::filter_of(&interner.strings.bytes));
        let mut references = Vec::with_capacity(splitter.ids.len());
        for (texts, template) in texts_of_templates() {
            for place in 0..count_byte(template, HEX_WORD[0]) + count_byte(template, UUID[0]) {
                references.extend(texts.iter().map(|n| first_ids[*n as usize] + place));
            }
        }
        ids::put(writer, &splitter.ids, &references);
    }
    put_count(&mut writer.directory, templates.len());
    strings::put(writer, &templates);
    numbers::put_small(writer, codes.iter().copied());
    if layout == Layout::ByPlaceholder {
        put_lengths(writer, texts, &codes, templates.len());
    }
    for (of_texts, placeholder) in splitter.variables.iter().zip(b"01") {
        let mut ordered = Vec::with_capacity(of_texts.bytes.len());
        if layout == Layout::ByText {
            order.iter().for_each(|n| ordered.extend_from_slice(of_texts.get(*n as usize)));
        } else {
            for (texts, template) in texts_of_templates() {
                let mut starts: Vec<usize> = texts.iter().map(|n| of_texts.span(*n as usize).start).collect();
                let placeholders = count_byte(template, *placeholder);
                put_by_placeholder(&of_texts.bytes, &mut starts, placeholders, &mut ordered);
            }
        }
        writer.put_part(Content::Text, &ordered);
    }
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
    /// `None` if the texts have none, or if they are stored as variables.
    ids: Option<StoredIds>,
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
    id_digits: OnceCell<Strings>,
    id_references: OnceCell<Vec<u32>>,
}

impl StoredTemplates {
    /// `texts` is the number of texts.
    pub(crate) fn parse(
        parser: &mut Parser<'_>,
        texts: usize,
        layout: Layout,
        filter: Part,
        ids: Option<StoredIds>,
    ) -> Option<StoredTemplates> {
        Some(StoredTemplates {
            filter,
            ids,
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
            id_digits: OnceCell::new(),
            id_references: OnceCell::new(),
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

    /// Whether some texts have ids, which are then not among their variables.
    pub fn has_ids(&self) -> bool {
        self.stored.ids.is_some()
    }

    /// Returns the template that `text` has if it is one of these texts.
    pub fn template_of(&self, text: &str) -> Vec<u8> {
        template_of(text.as_bytes(), if self.has_ids() { Splitting::WithIds } else { Splitting::Variables })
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
        self.in_order_of_texts(&found)
    }

    /// Whether `find` may find something among the variables and ids. This decodes no template.
    pub fn may_have_variable(&self, find: impl Fn(&[u8]) -> Option<usize>) -> Result<bool> {
        let [numeric, mixed] = self.stored.variables;
        // Only a filter shows that no colour, and no letter that folds to ASCII, divides a word into several variables.
        Ok(self.blocks.part(self.stored.filter)?.is_empty()
            || self.has_ids() && find(&self.id_digits()?.bytes).is_some()
            || find(self.blocks.part(mixed)?).is_some()
            || find(self.blocks.part(numeric)?).is_some())
    }

    /// Like [`Templates::with_variable`], for the texts with an id that may contain `run` in any case.
    pub fn with_id(&self, wanted: impl Fn(usize) -> bool, run: &[u8]) -> Result<Vec<usize>> {
        if !self.has_ids() || !run.iter().all(u8::is_ascii_hexdigit) {
            return Ok(Vec::new());
        }
        let Some(has_run) = ids::containing(self.id_digits()?, run) else { return Ok(Vec::new()) };
        let references = self.id_references()?;
        let firsts = &self.placeholders()?.firsts;
        let before = self.texts_before()?;
        let mut found = vec![false; self.texts];
        for code in (0..self.stored.count).filter(|code| wanted(*code) && before[*code] < before[code + 1]) {
            let texts = &mut found[before[code]..before[code + 1]];
            let own = &references[firsts[code][IDS] as usize..firsts[code + 1][IDS] as usize];
            for of_placeholder in own.chunks(texts.len()) {
                texts.iter_mut().zip(of_placeholder).for_each(|(text, id)| *text |= has_run[*id as usize]);
            }
        }
        self.in_order_of_texts(&found)
    }

    /// Returns the indexes of the texts that are marked in `found`, which is in the order of the templates.
    fn in_order_of_texts(&self, found: &[bool]) -> Result<Vec<usize>> {
        let mut next = self.texts_before()?.to_vec();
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

    fn placeholders(&self) -> Result<&'a Placeholders> {
        cached(&self.stored.placeholders, || {
            let placeholders = Placeholders::of(self.distinct()?, self.texts_of_each()?, self.stored.layout);
            placeholders.ok_or(ColumnError::Malformed("a template has a wrong placeholder"))
        })
    }

    fn id_digits(&self) -> Result<&'a Strings> {
        let stored = self.stored.ids.as_ref().ok_or(ids::MISSING)?;
        cached(&self.stored.id_digits, || stored.read_digits(self.blocks))
    }

    fn id_references(&self) -> Result<&'a [u32]> {
        let stored = self.stored.ids.as_ref().ok_or(ids::MISSING)?;
        let expected = self.placeholders()?.totals()[IDS] as usize;
        Ok(cached(&self.stored.id_references, || stored.read_references(self.blocks, expected))?)
    }

    /// Returns the number of texts of each template.
    fn texts_of_each(&self) -> Result<impl Iterator<Item = usize>> {
        Ok(self.texts_before()?.array_windows().map(|[before, after]| after - before))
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
            let placeholders = self.placeholders()?.counts.iter().map(|counts| counts[list]);
            let stretches = Stretch::all(variables, self.stored.layout, self.texts_of_each()?.zip(placeholders));
            stretches.ok_or(ColumnError::Malformed("a template lacks a variable"))
        };
        Ok(cached(&self.stored.stretches[list], divide)?)
    }
}
