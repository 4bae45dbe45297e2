//! Builds a canonical record from fields in any order.

use super::order::{Entry, Sorter, first_bytes};
use super::{PREFIX, RawField, Record, RecordError};
use crate::bytes;
use crate::codec::{Reader, put_varint};
use crate::limits::{FIELD_NAME_BYTES_MAX, RECORD_BYTES_MAX, RECORD_FIELDS_MAX};
use crate::time::Timestamp;
use crate::value::{Value, tag};

/// Collects fields in any order and writes the canonical record. When reused across events, it allocates only to grow.
#[derive(Default)]
pub struct RecordBuilder {
    /// Names and encoded values, concatenated.
    arena: Vec<u8>,
    /// The fields in insertion order.
    fields: Vec<Entry>,
    sorter: Sorter,
}

impl RecordBuilder {
    /// Creates an empty builder.
    pub fn new() -> RecordBuilder {
        RecordBuilder::default()
    }

    /// Removes all fields but keeps the allocations.
    pub fn clear(&mut self) {
        self.arena.clear();
        self.fields.clear();
    }

    /// Returns the number of fields pushed.
    pub fn len(&self) -> usize {
        self.fields.len()
    }

    /// Whether no field was pushed.
    pub fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Adds a field. Of duplicate names, the last one wins.
    #[inline]
    pub fn push(&mut self, name: &str, value: Value<'_>) {
        let start = self.arena.len() as u32;
        self.arena.extend_from_slice(name.as_bytes());
        let name_end = self.arena.len() as u32;
        match value {
            // Most values are short texts, and this is their encoding without a call.
            Value::Str(text) if text.len() < 0x80 => {
                self.arena.extend_from_slice(&[tag::STR, text.len() as u8]);
                self.arena.extend_from_slice(text.as_bytes());
            }
            _ => value.encode(&mut self.arena),
        }
        self.fields.push(Entry { first: first_bytes(name.as_bytes()), start, name_end, end: self.arena.len() as u32 });
    }

    /// Whether a field of this name was pushed.
    #[inline]
    pub fn contains(&self, name: &str) -> bool {
        self.find(name).is_some()
    }

    /// Returns the last value pushed under a name.
    #[inline]
    pub fn get(&self, name: &str) -> Option<Value<'_>> {
        self.value(self.find(name)?)
    }

    /// Iterates over names and values as pushed, including duplicates.
    pub fn iter(&self) -> impl Iterator<Item = (&str, Value<'_>)> {
        self.fields.iter().filter_map(|field| Some((std::str::from_utf8(self.name(field)).ok()?, self.value(field)?)))
    }

    /// Returns `false` only if all names differ. It is much cheaper than sorting them.
    pub fn may_have_duplicates(&self) -> bool {
        const SEARCHES_MAX: usize = 16;
        let mut seen = [0_u64; 64];
        let mut searches = 0;
        self.fields.iter().enumerate().any(|(n, field)| {
            let name = self.name(field);
            let last = name.last_chunk().map_or(0, |last| u64::from_le_bytes(*last));
            let mixed = field.first.swap_bytes() ^ last.rotate_left(29) ^ name.len() as u64;
            let hash = mixed.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 52;
            let (word, bit) = (&mut seen[hash as usize / 64], 1 << (hash % 64));
            let collides = *word & bit != 0;
            *word |= bit;
            searches += usize::from(collides);
            collides && (searches > SEARCHES_MAX || self.fields[..n].iter().any(|other| self.name(other) == name))
        })
    }

    /// Sorts the fields by name and keeps the last of each duplicate. Afterwards, each index refers to a unique field.
    pub fn settle(&mut self) {
        self.sorter.settle(&mut self.fields, &self.arena);
    }

    /// Removes every field with this name. Returns whether there was one.
    pub fn remove(&mut self, name: &str) -> bool {
        let before = self.fields.len();
        let arena = &self.arena;
        let first = first_bytes(name.as_bytes());
        self.fields.retain(|field| field.first != first || field.name(arena) != name.as_bytes());
        self.fields.len() < before
    }

    /// Keeps only the fields whose name passes `keeps`.
    pub fn retain(&mut self, mut keeps: impl FnMut(&str) -> bool) {
        let arena = &self.arena;
        self.fields.retain(|field| std::str::from_utf8(field.name(arena)).is_ok_and(&mut keeps));
    }

    /// Replaces all values of a name, or adds the field.
    pub fn set(&mut self, name: &str, value: Value<'_>) {
        self.remove(name);
        self.push(name, value);
    }

    /// Iterates over the names as bytes, in the order of [`RecordBuilder::iter`]. Useful for searching several names at
    /// once.
    #[inline]
    pub fn names(&self) -> impl Iterator<Item = &[u8]> {
        self.fields.iter().map(|field| self.name(field))
    }

    /// Iterates over the fields in their encoded form, in the order of [`RecordBuilder::iter`].
    #[inline]
    pub fn raw_fields(&self) -> impl Iterator<Item = RawField<'_>> {
        self.fields.iter().map(|field| field.raw(&self.arena))
    }

    /// Returns the `n`th of [`RecordBuilder::raw_fields`].
    #[inline]
    pub fn nth_raw(&self, n: usize) -> Option<RawField<'_>> {
        Some(self.fields.get(n)?.raw(&self.arena))
    }

    /// Returns the value of the `n`th field in [`RecordBuilder::iter`] order, or `None` if out of range.
    #[inline]
    pub fn nth(&self, n: usize) -> Option<Value<'_>> {
        self.value(self.fields.get(n)?)
    }

    /// The bytes of the `n`th field if it is text. Unlike [`RecordBuilder::nth`], this does not check UTF-8 again.
    #[inline]
    pub fn nth_text(&self, n: usize) -> Option<&[u8]> {
        let field = self.fields.get(n)?;
        let mut reader = Reader(&self.arena[field.name_end as usize..field.end as usize]);
        if reader.u8()? == tag::STR { reader.sized() } else { None }
    }

    /// Copies the last value of `from` to `to`, and returns whether there was one. An existing `to` becomes an earlier
    /// duplicate.
    pub fn copy(&mut self, from: &str, to: &str) -> bool {
        let Some(&Entry { name_end, end: value_end, .. }) = self.find(from) else { return false };
        let start = self.arena.len() as u32;
        self.arena.extend_from_slice(to.as_bytes());
        let to_end = self.arena.len() as u32;
        self.arena.extend_from_within(name_end as usize..value_end as usize);
        self.fields.push(Entry {
            first: first_bytes(to.as_bytes()),
            start,
            name_end: to_end,
            end: self.arena.len() as u32,
        });
        true
    }

    /// Removes every field whose name matches `goes`.
    pub fn remove_where(&mut self, goes: impl Fn(&[u8]) -> bool) {
        let arena = &self.arena;
        self.fields.retain(|field| !goes(field.name(arena)));
    }

    /// Returns an upper bound on the record's size. Replaced and removed values count too.
    pub fn bytes_bound(&self) -> usize {
        const COUNT_VARINT_MAX: usize = 10;
        const NAME_VARINT_MAX: usize = 3;
        PREFIX + COUNT_VARINT_MAX + self.arena.len() + NAME_VARINT_MAX * self.fields.len()
    }

    /// Replaces the value of the `n`th field in [`RecordBuilder::iter`] order, keeping its name and index. Among
    /// duplicates it then counts as the last, so call [`RecordBuilder::settle`] first.
    pub fn replace(&mut self, n: usize, value: Value<'_>) {
        let Entry { first, start, name_end, .. } = self.fields[n];
        let moved = self.arena.len() as u32;
        self.arena.extend_from_within(start as usize..name_end as usize);
        let moved_end = self.arena.len() as u32;
        value.encode(&mut self.arena);
        self.fields[n] = Entry { first, start: moved, name_end: moved_end, end: self.arena.len() as u32 };
    }

    /// Appends the canonical record to `out`; nothing is appended on error. The fields stay until
    /// [`RecordBuilder::clear`].
    pub fn finish(&mut self, time: Timestamp, time_assumed: bool, out: &mut Vec<u8>) -> Result<(), RecordError> {
        self.settle();
        if self.fields.len() > RECORD_FIELDS_MAX {
            return Err(RecordError::TooManyFields(self.fields.len()));
        }
        let start = out.len();
        Record::put_prefix(out, time, time_assumed, self.fields.len());
        match self.write_fields(out) {
            Ok(()) if out.len() - start <= RECORD_BYTES_MAX => Ok(()),
            Ok(()) => {
                let len = out.len() - start;
                out.truncate(start);
                Err(RecordError::TooLarge(len))
            }
            Err(error) => {
                out.truncate(start);
                Err(error)
            }
        }
    }

    fn write_fields(&self, out: &mut Vec<u8>) -> Result<(), RecordError> {
        for field in &self.fields {
            let name = self.name(field);
            if name.len() > FIELD_NAME_BYTES_MAX {
                return Err(RecordError::NameTooLong(name.len()));
            }
            put_varint(out, name.len() as u64);
            bytes::append::<64>(out, &self.arena[field.start as usize..], (field.end - field.start) as usize);
        }
        Ok(())
    }

    #[inline]
    fn name(&self, field: &Entry) -> &[u8] {
        field.name(&self.arena)
    }

    #[inline]
    fn value(&self, field: &Entry) -> Option<Value<'_>> {
        Value::decode(&mut Reader(&self.arena[field.name_end as usize..field.end as usize]))
    }

    /// Returns the last field with this name.
    #[inline]
    fn find(&self, name: &str) -> Option<&Entry> {
        let first = first_bytes(name.as_bytes());
        self.fields.iter().rfind(|field| field.first == first && bytes::equal(self.name(field), name.as_bytes()))
    }
}
