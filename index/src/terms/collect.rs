//! Collects the deduplicated terms of many records, using memory bounded by one body.

use std::fmt::Write;
use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;
use vigil_model::colours::decolorize;
use vigil_model::{RawField, Record, Value};
use vigil_query::escapes::decoded_object;
use vigil_query::words::{without_trailing_zeros, words};

use super::seen::{Recent, Seen};
use super::{
    FEW_WORDS, FILTER_TERM, NumberRun, Shape, ShortTerm, Tokens, WORD_BYTES_MAX, bucket_term, cut, field_hash,
    field_number_hash, filter, has_field_words, id_hash, is_number, is_short_group, shape, term_hash, trigrams,
    word_hash,
};

/// Distinguishes a line from every field; see [`TermCollector::is_new`].
const LINE: u32 = u32::MAX;
/// A shorter text is not searched for repeated lines.
const MULTILINE_BYTES_MIN: usize = 200;
/// A body with more hashed terms gets a filter. Each filter costs a search about a microsecond, so the many small
/// bodies of a quiet node must not have one.
const BUCKETS_MAX: usize = 256;
/// A body with more trigrams gets [`ShortTerm::MANY_TRIGRAMS`] for the rest.
const TRIGRAMS_MAX: usize = 512;
/// A field with more words in one body gets [`ShortTerm::long`] for the rest. Such words are mostly names that occur in no
/// other field, so listing them with their field would double the dictionary and rule out little.
const FIELD_WORDS_MAX: u8 = 16;
/// Fields that share a counter reach [`FIELD_WORDS_MAX`] together, which only makes the index less selective.
const FIELD_COUNTERS: usize = 4_096;

/// The terms of a body.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BodyTerms {
    /// The listed terms, concatenated, and their end offsets.
    bytes: Vec<u8>,
    ends: Vec<u32>,
    filter: Vec<u8>,
}

impl BodyTerms {
    /// Returns the terms of an unreadable body: only [`OPAQUE_TERM`](super::OPAQUE_TERM).
    pub fn opaque() -> BodyTerms {
        let mut terms = BodyTerms::default();
        terms.push(super::OPAQUE_TERM);
        terms
    }

    /// Returns the number of listed terms.
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    /// Whether there are no terms.
    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Returns the size in bytes, including offsets.
    pub fn bytes_len(&self) -> usize {
        self.filter.len() + self.bytes.len() + self.ends.len() * size_of::<u32>()
    }

    /// Returns the term at index `n`.
    #[inline]
    pub fn get(&self, n: usize) -> Option<&[u8]> {
        let end = *self.ends.get(n)? as usize;
        let start = if n == 0 { 0 } else { self.ends[n - 1] as usize };
        Some(&self.bytes[start..end])
    }

    /// Iterates over the terms in order of first occurrence.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &[u8]> {
        (0..self.len()).map(|n| self.get(n).expect("n is below len"))
    }

    /// Returns the filter of the hashed terms, for [`filter_may_contain`](super::filter_may_contain), if they are not
    /// listed by bucket.
    pub fn filter(&self) -> Option<&[u8]> {
        (!self.filter.is_empty()).then_some(&self.filter)
    }

    fn push(&mut self, term: &[u8]) {
        self.bytes.extend_from_slice(term);
        self.ends.push(self.bytes.len() as u32);
    }
}

/// Collects the terms of records, one body at a time.
pub struct TermCollector {
    terms: BodyTerms,
    seen_terms: Seen,
    /// The hashed terms; a few may repeat.
    hashes: Vec<u64>,
    recent_hashes: Recent<u64>,
    recent_words: Recent<u128>,
    /// Fields and lines already seen in this body. A repeat with the same value yields no new terms.
    fields: Vec<u8>,
    seen_fields: Seen,
    /// A bit for each [`Shape`] that occurred.
    shapes: u8,
    trigrams: usize,
    /// The field-word terms listed so far, by the hash of the field.
    field_words: Box<[u8; FIELD_COUNTERS]>,
    text: String,
    tokens: Tokens,
    new_words: Vec<usize>,
}

impl Default for TermCollector {
    fn default() -> TermCollector {
        TermCollector {
            terms: BodyTerms::default(),
            seen_terms: Seen::new(),
            hashes: Vec::new(),
            recent_hashes: Recent::new(),
            recent_words: Recent::new(),
            fields: Vec::new(),
            seen_fields: Seen::new(),
            shapes: 0,
            trigrams: 0,
            field_words: Box::new([0; FIELD_COUNTERS]),
            text: String::new(),
            tokens: Tokens::default(),
            new_words: Vec::new(),
        }
    }
}

impl TermCollector {
    /// Adds the terms of records.
    pub fn add<'a>(&mut self, records: impl IntoIterator<Item = Record<'a>>) {
        // Clearing the tables right before their use brings them into the CPU's cache faster than the lookups would.
        self.recent_hashes.forget();
        self.recent_words.forget();
        let mut previous = Vec::new();
        records.into_iter().for_each(|record| self.add_record(record, &mut previous));
    }

    /// `previous` has the last field at each position, which most fields repeat.
    fn add_record<'a>(&mut self, record: Record<'a>, previous: &mut Vec<RawField<'a>>) {
        let mut fields = record.raw_fields();
        for position in 0.. {
            let before = previous.get_mut(position);
            if before.as_ref().is_some_and(|before| fields.skip_repeated(before)) {
                continue;
            }
            let Some(field) = fields.next() else { return };
            match before {
                Some(before) => *before = field,
                None => previous.push(field),
            }
            if self.is_new(field.name_len as u32, field.bytes) {
                self.add_field(&field);
            }
        }
    }

    /// Returns the terms of all records added since the last call.
    pub fn take(&mut self) -> BodyTerms {
        let shapes = std::mem::take(&mut self.shapes);
        for shape in Shape::ALL.into_iter().filter(|shape| shapes & 1 << *shape as u8 != 0) {
            self.terms.push(ShortTerm::marker(shape).bytes());
        }
        if self.hashes.len() > BUCKETS_MAX {
            self.terms.push(FILTER_TERM);
            self.terms.filter = filter::build(&self.hashes);
        } else {
            self.hashes.iter().for_each(|hash| self.terms.push(&bucket_term(*hash)));
        }
        self.forget();
        let bytes = Vec::with_capacity(self.terms.bytes.len());
        let ends = Vec::with_capacity(self.terms.ends.len());
        std::mem::replace(&mut self.terms, BodyTerms { bytes, ends, filter: Vec::new() })
    }

    /// Like [`TermCollector::take`], but returns the hashed terms themselves instead of their buckets or filter.
    pub fn take_apart(&mut self) -> (BodyTerms, Vec<u64>) {
        let hashed = std::mem::take(&mut self.hashes);
        (self.take(), hashed)
    }

    fn forget(&mut self) {
        self.seen_terms.forget();
        self.seen_fields.forget();
        self.hashes.clear();
        self.fields.clear();
        self.trigrams = 0;
        self.field_words.fill(0);
    }

    /// Whether a field or line is new in this body. `kind` is the length of the field's name, or [`LINE`].
    #[inline]
    fn is_new(&mut self, kind: u32, bytes: &[u8]) -> bool {
        let at = self.fields.len() as u32;
        // The set compares the high half exactly, so equal bytes of different kinds are never confused.
        let hash = FxBuildHasher.hash_one(bytes) ^ u64::from(kind) << 32;
        let is_new = self.seen_fields.is_new(hash, at, bytes, &self.fields);
        if is_new {
            self.fields.extend_from_slice(bytes);
        }
        is_new
    }

    fn add_field(&mut self, field: &RawField<'_>) {
        let name = field_hash(field.name());
        match field.value() {
            None | Some(Value::Null | Value::Str("")) => {}
            Some(Value::Str(text)) => {
                self.add_text(name, text);
                self.add_other_forms(name, Value::Str(text));
            }
            Some(value) => {
                let mut text = std::mem::take(&mut self.text);
                text.clear();
                write!(text, "{value}").expect("a string takes everything");
                self.add_text(name, &text);
                self.text = text;
                self.add_other_forms(name, value);
            }
        }
    }

    /// Filters also match a text without its terminal colours, a fraction without the zeros at its end, and an object
    /// in a list with its escapes decoded.
    fn add_other_forms(&mut self, field: u64, value: Value<'_>) {
        match value {
            Value::Str(text) => {
                let colourless = decolorize(text);
                let shown = colourless.as_deref().unwrap_or(text);
                for form in [colourless.as_deref(), without_trailing_zeros(shown)].into_iter().flatten() {
                    self.add_text(field, form);
                }
            }
            Value::List(items) => {
                for item in items.iter() {
                    self.add_other_forms(field, item);
                    if let Some(decoded) = decoded_object(&item) {
                        self.add_text(field, &decoded);
                        self.add_other_forms(field, Value::Str(&decoded));
                    }
                }
            }
            _ => {}
        }
    }

    fn add_text(&mut self, field: u64, text: &str) {
        self.add_short(ShortTerm::present(field));
        let mut tokens = std::mem::take(&mut self.tokens);
        if is_multiline(text) {
            self.add_short(ShortTerm::long(field));
            self.add_lines(text, &mut tokens);
        } else {
            tokens.cut(text);
            if has_field_words(&tokens) {
                tokens.iter().for_each(|word| self.add_field_word(field, word));
            } else {
                self.add_short(ShortTerm::long(field));
            }
            self.add_words(&tokens);
        }
        self.tokens = tokens;
    }

    /// Stack traces and Windows events differ in a few of their lines.
    fn add_lines(&mut self, text: &str, tokens: &mut Tokens) {
        // A run of numbers may continue on the next line, unless that begins with a letter.
        let is_boundary = |at: &usize| {
            let first = text.as_bytes()[at + 1..].iter().find(|byte| !matches!(byte, b' ' | b'\t'));
            first.is_some_and(u8::is_ascii_alphabetic)
        };
        let mut start = 0;
        for end in memchr::memchr_iter(b'\n', text.as_bytes()).filter(is_boundary).chain([text.len()]) {
            let line = &text[start..end];
            if self.is_new(LINE, line.as_bytes()) {
                tokens.cut(line);
                self.add_words(tokens);
            }
            start = end;
        }
    }

    fn add_words(&mut self, tokens: &Tokens) {
        // Whether a word is new is unpredictable, so the new ones are gathered without a branch.
        let mut new = std::mem::take(&mut self.new_words);
        let mut count = 0;
        if new.len() < tokens.len() {
            new.resize(tokens.len(), 0);
        }
        let mut run = NumberRun::default();
        for (n, key) in tokens.keys().enumerate() {
            new[count] = n;
            count += usize::from(key.is_none_or(|key| self.recent_words.is_new(key)));
            if let Some(hash) = run.next(key.and_then(Tokens::short_number)) {
                self.add_hash(hash);
            }
        }
        for &n in &new[..count] {
            let word = tokens.get(n);
            if tokens.is_between_hyphens(n) && is_short_group(word) {
                self.shapes |= 1 << Shape::Hex as u8;
                self.add_short(ShortTerm::SHORT_GROUPS);
            } else {
                self.add_word(word);
            }
        }
        self.new_words = new;
    }

    fn add_word(&mut self, word: &[u8]) {
        let Some(shape) = shape(word) else {
            self.add_term(cut(word));
            return;
        };
        self.shapes |= 1 << shape as u8;
        self.add_hash(word_hash(word));
        if let Some(hash) = id_hash(word) {
            self.add_hash(hash);
        }
        if shape == Shape::Mixed && self.trigrams < TRIGRAMS_MAX {
            for term in trigrams(word) {
                self.trigrams += usize::from(self.add_term(term.bytes()));
                if self.trigrams == TRIGRAMS_MAX {
                    return self.add_short(ShortTerm::MANY_TRIGRAMS);
                }
            }
        }
    }

    fn add_field_word(&mut self, field: u64, word: &[u8]) {
        let counter = field as usize % FIELD_COUNTERS;
        if is_number(word) {
            self.add_hash(field_number_hash(field, word));
        } else if self.field_words[counter] == FIELD_WORDS_MAX {
            self.add_short(ShortTerm::long(field));
        } else if shape(word).is_none() {
            let listed = self.terms.len();
            self.add_short(ShortTerm::field_word(field, cut(word)));
            self.field_words[counter] += u8::from(self.terms.len() > listed);
        }
    }

    #[inline]
    fn add_hash(&mut self, hash: u64) {
        if self.recent_hashes.is_new(hash) {
            self.hashes.push(hash);
        }
    }

    #[inline]
    fn add_short(&mut self, term: ShortTerm) {
        // No word begins with the byte of a kind, so the keys cannot be confused.
        if self.recent_words.is_new(u128::from(u32::from_le_bytes(term.0))) {
            self.add_term(term.bytes());
        }
    }

    /// Lists a term, and returns whether it was new.
    #[inline]
    fn add_term(&mut self, term: &[u8]) -> bool {
        assert!(term.len() <= WORD_BYTES_MAX, "words are cut");
        let is_new = self.seen_terms.is_new(term_hash(0, term), self.terms.bytes.len() as u32, term, &self.terms.bytes);
        if is_new {
            self.terms.push(term);
        }
        is_new
    }
}

/// Whether a text has several lines, and too many words for field-word terms.
#[inline]
fn is_multiline(text: &str) -> bool {
    text.len() >= MULTILINE_BYTES_MIN
        && memchr::memchr(b'\n', text.as_bytes()).is_some()
        && words(text).nth(FEW_WORDS).is_some()
}
