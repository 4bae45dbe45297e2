//! Lists of byte strings and texts, concatenated in memory and on disk.
//!
//! ```text
//! lengths: numbers │ bytes: part
//! ```

use std::ops::Range;

use crate::blocks::{Blocks, Content, Parser, Part, Writer};
use crate::numbers::{self, Numbers};
use crate::{ColumnError, Result};

/// Writes a list of byte strings. The reader must know their count.
pub(crate) fn put(writer: &mut Writer, strings: &[&[u8]]) {
    numbers::put_small(writer, strings.iter().map(|string| string.len() as u32));
    writer.put_part(Content::Text, &strings.concat());
}

/// The description of an encoded list.
pub(crate) struct StoredStrings {
    pub(crate) lengths: Numbers,
    bytes: Part,
}

impl StoredStrings {
    pub(crate) fn parse(parser: &mut Parser<'_>) -> Option<StoredStrings> {
        Some(StoredStrings { lengths: Numbers::parse(parser)?, bytes: parser.part()? })
    }

    pub(crate) fn read(&self, blocks: &Blocks, count: usize) -> Result<Strings> {
        let bytes = blocks.part(self.bytes)?;
        let mut end = 0_u64;
        let add = |length: &i64| {
            end = end.saturating_add(*length as u64);
            end as u32
        };
        let ends = self.lengths.read(blocks, count)?.iter().map(add).collect();
        if end != bytes.len() as u64 {
            return Err(ColumnError::Malformed("the lengths of strings do not add up"));
        }
        Ok(Strings { bytes: bytes.to_vec(), ends })
    }
}

/// Concatenated byte strings.
#[derive(Default)]
pub struct Strings {
    pub(crate) bytes: Vec<u8>,
    pub(crate) ends: Vec<u32>,
}

impl Strings {
    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }

    #[inline]
    pub(crate) fn get(&self, n: usize) -> &[u8] {
        &self.bytes[span(&self.ends, n)]
    }

    /// Returns the position of string `n` in the bytes.
    #[inline]
    pub(crate) fn span(&self, n: usize) -> Range<usize> {
        span(&self.ends, n)
    }

    #[inline]
    pub(crate) fn push(&mut self, string: &[u8]) {
        self.bytes.extend_from_slice(string);
        self.end_string();
    }

    /// Ends the string that consists of the bytes appended since the last one.
    #[inline]
    pub(crate) fn end_string(&mut self) {
        self.ends.push(self.bytes.len() as u32);
    }

    pub(crate) fn to_vec(&self) -> Vec<&[u8]> {
        (0..self.len()).map(|n| self.get(n)).collect()
    }

    /// Checks that every string is UTF-8.
    pub(crate) fn into_texts(self) -> Result<Texts> {
        // Beyond ASCII, the standard library validates so slowly that a copy pays.
        let text = if self.bytes.is_ascii() {
            String::from_utf8(self.bytes).ok()
        } else {
            let is_divisible = |text: &&str| self.ends.iter().all(|end| text.is_char_boundary(*end as usize));
            simdutf8::basic::from_utf8(&self.bytes).ok().filter(is_divisible).map(str::to_owned)
        };
        Ok(Texts { text: text.ok_or(ColumnError::Malformed("a text is not UTF-8"))?, ends: self.ends })
    }
}

/// Concatenated texts, which can be searched in one pass.
pub struct Texts {
    text: String,
    ends: Vec<u32>,
}

impl Texts {
    /// Returns the number of texts.
    pub fn len(&self) -> usize {
        self.ends.len()
    }

    pub fn is_empty(&self) -> bool {
        self.ends.is_empty()
    }

    /// Returns text `n`.
    #[inline]
    pub fn get(&self, n: usize) -> &str {
        &self.text[self.span(n)]
    }

    /// Iterates over the bytes of each text.
    pub fn bytes(&self) -> impl ExactSizeIterator<Item = &[u8]> {
        let mut start = 0;
        self.ends
            .iter()
            .map(move |end| &self.text.as_bytes()[std::mem::replace(&mut start, *end) as usize..*end as usize])
    }

    /// Returns all texts, without separators.
    pub fn joined(&self) -> &str {
        &self.text
    }

    /// Returns the position of text `n` in [`Texts::joined`].
    #[inline]
    pub fn span(&self, n: usize) -> Range<usize> {
        span(&self.ends, n)
    }

    /// Returns the index of the text that contains this byte of [`Texts::joined`].
    pub fn index_at(&self, byte: usize) -> usize {
        self.ends.partition_point(|end| *end as usize <= byte)
    }
}

#[inline]
fn span(ends: &[u32], n: usize) -> Range<usize> {
    n.checked_sub(1).map_or(0, |before| ends[before] as usize)..ends[n] as usize
}
