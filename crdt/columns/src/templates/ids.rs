//! Stores the ids within texts: UUIDs, and hexadecimal words such as hashes.
//!
//! ```text
//! count of references │ unless that is 0: count of distinct ids │ their digits, two to a byte: strings │ references: numbers
//! ```
//! Ids are numbered in order of first appearance. The references are ordered by template, then by placeholder, then by text.
//! Each is stored as the zigzag distance from the one before it, because neighbouring texts mostly have the same or the next id.

use std::ops::{Range, RangeInclusive};

use memchr::memmem::Finder;
use vigil_model::bytes::{MASK_BYTES, is_word_byte, mask};
use vigil_model::{unzigzag, zigzag};

use crate::blocks::{Blocks, Parser, Writer};
use crate::intern::Numbering;
use crate::numbers::{self, Numbers, WRONG_CODE};
use crate::strings::{self, StoredStrings, Strings};
use crate::variables::append;
use crate::{ColumnError, Result, hex, put_count};

/// Stands for a hexadecimal word in a template.
pub(crate) const HEX_WORD: &[u8] = b"2";
/// Stands for a UUID. It has a word for each group of digits, so that a text and its template have the same word boundaries.
pub(crate) const UUID: &[u8; 9] = b"3-4-4-4-4";

const HEX_WORD_DIGITS: RangeInclusive<usize> = 16..=MASK_BYTES;
const UUID_BYTES: usize = 36;
const UUID_DIGITS: usize = 32;
const UUID_HYPHENS: [usize; 4] = [8, 13, 18, 23];

/// Returns the length and the placeholder of the id that `text` begins with, if any. `word_len` is the length of its first word.
#[inline]
pub(crate) fn id_at(text: &[u8; MASK_BYTES], word_len: usize) -> Option<(usize, &'static [u8])> {
    let digits = || mask(text, |byte| byte.is_ascii_digit() | (byte.wrapping_sub(b'a') < 6));
    if word_len == UUID_HYPHENS[0] {
        let has_shape = UUID_HYPHENS.iter().all(|at| text[*at] == b'-') && !is_word_byte(text[UUID_BYTES]);
        let is_uuid = has_shape && (digits() & ((1 << UUID_BYTES) - 1)).count_ones() as usize == UUID_DIGITS;
        return is_uuid.then_some((UUID_BYTES, UUID));
    }
    let has_length = HEX_WORD_DIGITS.contains(&word_len) && word_len.is_multiple_of(2);
    // Long numbers are mostly times, which stay with the other numbers.
    let is_number = || text[..word_len].iter().all(u8::is_ascii_digit);
    (has_length && digits().trailing_ones() as usize == word_len && !is_number()).then_some((word_len, HEX_WORD))
}

/// Whether a whole word may be an id or a group of a UUID, in which case its placeholder depends on where it is stored.
pub fn may_be_word_of_id(word: &[u8]) -> bool {
    let has_length = matches!(word.len(), 4 | 8 | 12) || HEX_WORD_DIGITS.contains(&word.len());
    has_length && word.iter().all(u8::is_ascii_hexdigit)
}

/// Writes the ids of all texts, which are in order of appearance. `order` has their indexes in the order of the references.
pub(super) fn put(writer: &mut Writer, ids: &Strings, order: &[usize]) {
    put_count(&mut writer.directory, order.len());
    if order.is_empty() {
        return;
    }
    let mut numbering = Numbering::new(ids.len());
    let mut distinct: Vec<&[u8]> = Vec::new();
    let mut packed = Strings::default();
    let mut numbers = Vec::with_capacity(ids.len());
    for id in (0..ids.len()).map(|n| ids.get(n)) {
        let number = numbering.number(id, |known| distinct[known]);
        if number as usize == distinct.len() {
            distinct.push(id);
            id.split(|byte| *byte == b'-').for_each(|digits| hex::pack(digits, &mut packed.bytes));
            packed.end_string();
        }
        numbers.push(i64::from(number));
    }
    put_count(&mut writer.directory, packed.len());
    strings::put(writer, &packed.to_vec());
    let mut previous = 0;
    let distances = order.iter().map(|n| numbers[*n] - std::mem::replace(&mut previous, numbers[*n]));
    numbers::put_small(writer, distances.map(|distance| zigzag(distance) as u32));
}

/// The description of encoded ids.
pub(crate) struct StoredIds {
    count: usize,
    digits: StoredStrings,
    reference_count: usize,
    references: Numbers,
}

impl StoredIds {
    /// Returns `Some(None)` if the texts have no ids.
    pub(crate) fn parse(parser: &mut Parser<'_>) -> Option<Option<StoredIds>> {
        let reference_count = parser.count()?;
        // A few bytes could otherwise ask for gigabytes of references.
        parser.id_bytes_left = parser.id_bytes_left.checked_sub(reference_count * HEX_WORD_DIGITS.start())?;
        if reference_count == 0 {
            return Some(None);
        }
        let count = parser.count().filter(|count| *count <= reference_count)?;
        let digits = StoredStrings::parse(parser)?;
        Some(Some(StoredIds { count, digits, reference_count, references: Numbers::parse(parser)? }))
    }

    /// Returns the digits of the distinct ids, without hyphens.
    pub(super) fn read_digits(&self, blocks: &Blocks) -> Result<Strings> {
        let packed = self.digits.read(blocks, self.count)?;
        let digits =
            Strings { bytes: hex::unpack(&packed.bytes), ends: packed.ends.iter().map(|end| 2 * end).collect() };
        let are_ids = (0..digits.len()).all(|n| HEX_WORD_DIGITS.contains(&digits.span(n).len()));
        if are_ids { Ok(digits) } else { Err(ColumnError::Malformed("an id has a wrong length")) }
    }

    /// Returns the number of the id for each reference. The templates have `expected` of them.
    pub(super) fn read_references(&self, blocks: &Blocks, expected: usize) -> Result<Vec<u32>> {
        if expected != self.reference_count {
            return Err(MISSING);
        }
        let mut number = 0_u32;
        let add = |distance: i64| {
            number = number.wrapping_add(unzigzag(distance as u64) as u32);
            number
        };
        let references: Vec<u32> = self.references.read(blocks, expected)?.into_iter().map(add).collect();
        let most = references.iter().fold(0, |most, number| most.max(*number));
        if (most as usize) < self.count { Ok(references) } else { Err(WRONG_CODE) }
    }
}

pub(super) const MISSING: ColumnError = ColumnError::Malformed("the ids do not match the templates");

/// Decoded ids.
#[derive(Clone, Copy)]
pub(super) struct Ids<'a> {
    pub(super) digits: &'a Strings,
    pub(super) references: &'a [u32],
}

impl Ids<'_> {
    /// Appends the id of a reference, and returns the length of its placeholder, which begins with `digit`.
    #[inline]
    pub(super) fn append(&self, reference: usize, digit: u8, out: &mut Vec<u8>) -> usize {
        let Range { start, end } = self.digits.span(self.references[reference] as usize);
        let digits = &self.digits.bytes[start..];
        if digit == HEX_WORD[0] {
            append(out, digits, end - start);
            return HEX_WORD.len();
        }
        // Only damaged columns have too few digits.
        let digits = digits.first_chunk::<UUID_DIGITS>().unwrap_or(&[b'0'; UUID_DIGITS]);
        let mut uuid = [b'-'; UUID_BYTES];
        for (hyphens, group) in [0..8, 8..12, 12..16, 16..20, 20..32].into_iter().enumerate() {
            uuid[group.start + hyphens..group.end + hyphens].copy_from_slice(&digits[group]);
        }
        out.extend_from_slice(&uuid);
        UUID.len()
    }
}

/// Returns for each of the distinct ids whether it may contain `run` in any case, or `None` if none does.
pub(super) fn containing(digits: &Strings, run: &[u8]) -> Option<Vec<bool>> {
    let run = run.to_ascii_lowercase();
    let finder = Finder::new(&run);
    let mut found = None;
    let mut from = 0;
    while let Some(at) = finder.find(&digits.bytes[from..]) {
        let id = digits.ends.partition_point(|end| *end as usize <= from + at);
        found.get_or_insert_with(|| vec![false; digits.len()])[id] = true;
        from = digits.span(id).end;
    }
    found
}
