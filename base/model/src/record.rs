//! The canonical, self-describing binary encoding of an event, with allocation-free field lookup.
//!
//! ```text
//! version u8 = 1 │ flags u8 │ event time i64 │ field count varint │ fields
//! field: name length varint │ name UTF-8 │ tag u8 │ value
//! ```
//! Fields are sorted bytewise by name, and names are unique. These exact bytes are hashed into the leaf, transferred
//! and stored; they are never re-serialised.

mod builder;
mod order;

pub use builder::RecordBuilder;

use crate::codec::{Reader, put_varint};
use crate::limits::{FIELD_NAME_BYTES_MAX, RECORD_BYTES_MAX, RECORD_FIELDS_MAX};
use crate::time::Timestamp;
use crate::value::Value;

const VERSION: u8 = 1;
/// The event had no timestamp, so its arrival time is used.
const FLAG_TIME_ASSUMED: u8 = 1;
const FLAGS_KNOWN: u8 = FLAG_TIME_ASSUMED;
/// Size of version, flags and time.
const PREFIX: usize = 10;

/// An error in decoding or building a record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// A newer format.
    #[error("record version {0} is not known here; a newer node wrote it")]
    Version(u8),
    /// Truncated, or not in canonical form.
    #[error("malformed record: {0}")]
    Malformed(&'static str),
    /// The record exceeds the size limit.
    #[error("event of {0} bytes; the limit is {RECORD_BYTES_MAX}")]
    TooLarge(usize),
    /// The record has too many fields.
    #[error("event with {0} fields; the limit is {RECORD_FIELDS_MAX}")]
    TooManyFields(usize),
    /// A field name exceeds the length limit.
    #[error("field name of {0} bytes; the limit is {FIELD_NAME_BYTES_MAX}")]
    NameTooLong(usize),
}

/// A borrowed view of one encoded event.
#[derive(Clone, Copy)]
pub struct Record<'a> {
    bytes: &'a [u8],
}

impl<'a> Record<'a> {
    /// Validates every byte. All external data passes through this once.
    pub fn validate(bytes: &'a [u8]) -> Result<Record<'a>, RecordError> {
        let malformed = RecordError::Malformed;
        if bytes.len() > RECORD_BYTES_MAX {
            return Err(RecordError::TooLarge(bytes.len()));
        }
        let mut reader = Reader(bytes);
        let version = reader.u8().ok_or(malformed("empty"))?;
        if version != VERSION {
            return Err(RecordError::Version(version));
        }
        let flags = reader.u8().ok_or(malformed("no flags"))?;
        if flags & !FLAGS_KNOWN != 0 {
            return Err(malformed("unknown flags"));
        }
        reader.i64().ok_or(malformed("no time"))?;
        validate_fields(&mut reader)?;
        Ok(Record { bytes })
    }

    /// Wraps bytes that were validated before they were stored. Reading is safe on any bytes. Returns `None` if even
    /// the fixed prefix is missing.
    #[inline]
    pub fn view(bytes: &'a [u8]) -> Option<Record<'a>> {
        (bytes.len() > PREFIX && bytes[0] == VERSION).then_some(Record { bytes })
    }

    /// Appends the part of a record that precedes its fields.
    #[inline]
    pub fn put_prefix(out: &mut Vec<u8>, time: Timestamp, time_assumed: bool, fields: usize) {
        out.extend_from_slice(&[VERSION, if time_assumed { FLAG_TIME_ASSUMED } else { 0 }]);
        out.extend_from_slice(&time.0.to_le_bytes());
        put_varint(out, fields as u64);
    }

    /// The canonical bytes.
    #[inline]
    pub fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns the event time, or the arrival time if the event had none.
    #[inline]
    pub fn time(&self) -> Timestamp {
        let time = self.bytes[2..PREFIX].try_into().expect("the prefix was checked on construction");
        Timestamp(i64::from_le_bytes(time))
    }

    /// Whether the arrival time is used because the event had no timestamp.
    #[inline]
    pub fn time_assumed(&self) -> bool {
        self.bytes[1] & FLAG_TIME_ASSUMED != 0
    }

    /// Returns the value of a field by scanning the sorted names.
    #[inline]
    pub fn get(&self, name: &str) -> Option<Value<'a>> {
        let mut reader = self.fields_reader()?;
        while !reader.is_empty() {
            match reader.sized()?.cmp(name.as_bytes()) {
                std::cmp::Ordering::Less => Value::skip(&mut reader)?,
                std::cmp::Ordering::Equal => return Value::decode(&mut reader),
                std::cmp::Ordering::Greater => return None,
            }
        }
        None
    }

    /// Iterates over the fields, sorted by name.
    #[inline]
    pub fn fields(&self) -> Fields<'a> {
        Fields { reader: self.fields_reader().unwrap_or(Reader(&[])) }
    }

    /// Iterates over the fields, sorted by name, without decoding the values. Useful for comparisons.
    #[inline]
    pub fn raw_fields(&self) -> RawFields<'a> {
        RawFields { reader: self.fields_reader().unwrap_or(Reader(&[])) }
    }

    fn fields_reader(&self) -> Option<Reader<'a>> {
        let mut reader = Reader(&self.bytes[PREFIX..]);
        reader.varint()?;
        Some(reader)
    }
}

impl std::fmt::Debug for Record<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} ", self.time())?;
        f.debug_map().entries(self.fields()).finish()
    }
}

fn validate_fields(reader: &mut Reader<'_>) -> Result<(), RecordError> {
    let malformed = RecordError::Malformed;
    let count = reader.varint().ok_or(malformed("no field count"))?;
    if count > RECORD_FIELDS_MAX as u64 {
        return Err(RecordError::TooManyFields(count as usize));
    }
    let mut last: Option<&[u8]> = None;
    for _ in 0..count {
        let name = reader.sized().ok_or(malformed("field name cut off"))?;
        if name.len() > FIELD_NAME_BYTES_MAX {
            return Err(RecordError::NameTooLong(name.len()));
        }
        if std::str::from_utf8(name).is_err() {
            return Err(malformed("field name is not UTF-8"));
        }
        if last.is_some_and(|last| last >= name) {
            return Err(malformed("field names are not sorted"));
        }
        let value = Value::decode(reader).ok_or(malformed("field value cut off"))?;
        if !value.is_sound(0) {
            return Err(malformed("list item cut off or nested too deeply"));
        }
        last = Some(name);
    }
    if reader.is_empty() { Ok(()) } else { Err(malformed("bytes after the last field")) }
}

/// An iterator over a record's fields. Stops early at malformed bytes.
pub struct Fields<'a> {
    reader: Reader<'a>,
}

impl<'a> Iterator for Fields<'a> {
    type Item = (&'a str, Value<'a>);

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        let name = std::str::from_utf8(self.reader.sized()?).ok()?;
        Some((name, Value::decode(&mut self.reader)?))
    }
}

/// One field in its encoded form.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RawField<'a> {
    /// Name, tag and value, concatenated.
    pub bytes: &'a [u8],
    /// Length of the name in bytes.
    pub name_len: usize,
}

impl<'a> RawField<'a> {
    /// The name's bytes.
    #[inline]
    pub fn name(&self) -> &'a [u8] {
        &self.bytes[..self.name_len]
    }

    /// The value's tag, followed by its bytes.
    #[inline]
    pub fn tagged(&self) -> &'a [u8] {
        &self.bytes[self.name_len..]
    }

    /// Decodes the value; `None` if it is malformed.
    #[inline]
    pub fn value(&self) -> Option<Value<'a>> {
        Value::decode(&mut Reader(self.tagged()))
    }
}

/// An iterator over a record's encoded fields. Stops early at malformed bytes.
pub struct RawFields<'a> {
    reader: Reader<'a>,
}

impl RawFields<'_> {
    /// Whether every byte of the record has been read.
    pub fn is_at_end(&self) -> bool {
        self.reader.is_empty()
    }

    /// Skips the next field if it repeats this field of another record, which is cheaper than reading it. A field with
    /// a long name is never skipped.
    #[inline(always)]
    pub fn skip_repeated(&mut self, field: &RawField<'_>) -> bool {
        let [name_len @ ..0x80, rest @ ..] = self.reader.0 else { return false };
        let Some((next, rest)) = rest.split_at_checked(field.bytes.len()) else { return false };
        let is_repeated = usize::from(*name_len) == field.name_len && crate::bytes::equal(next, field.bytes);
        if is_repeated {
            self.reader = Reader(rest);
        }
        is_repeated
    }
}

impl<'a> Iterator for RawFields<'a> {
    type Item = RawField<'a>;

    #[inline]
    fn next(&mut self) -> Option<RawField<'a>> {
        let mut reader = self.reader;
        let name_len = usize::try_from(reader.varint()?).ok()?;
        let field = reader.0;
        reader.take(name_len)?;
        Value::skip(&mut reader)?;
        self.reader = reader;
        Some(RawField { bytes: &field[..field.len() - reader.0.len()], name_len })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::List;

    fn sample() -> Vec<u8> {
        let mut items = Vec::new();
        Value::Int(1).encode(&mut items);
        Value::Str("two").encode(&mut items);
        let mut builder = RecordBuilder::new();
        builder.push("zone", Value::Bool(true));
        builder.push("message", Value::Str("first"));
        builder.push("count", Value::Int(-5));
        builder.push("ratio", Value::Float(0.25));
        builder.push("none", Value::Null);
        builder.push("list", Value::List(List::from_encoded(&items)));
        builder.push("at", Value::Time(Timestamp(7)));
        builder.push("raw", Value::Bytes(&[1, 2]));
        builder.push("message", Value::Str("second"));
        let mut bytes = Vec::new();
        builder.finish(Timestamp(99), true, &mut bytes).expect("small");
        bytes
    }

    #[test]
    fn fields_are_sorted_and_the_last_duplicate_wins() {
        let bytes = sample();
        let record = Record::validate(&bytes).expect("canonical");
        let names: Vec<_> = record.fields().map(|(name, _)| name).collect();
        assert_eq!(names, ["at", "count", "list", "message", "none", "ratio", "raw", "zone"]);
        assert_eq!(record.get("message"), Some(Value::Str("second")));
        assert_eq!(record.get("count"), Some(Value::Int(-5)));
        assert_eq!(record.get("missing"), None);
        assert_eq!(record.get("list").expect("there").to_string(), "1, two");
        assert_eq!((record.time(), record.time_assumed()), (Timestamp(99), true));
        let raw: Vec<_> = record.raw_fields().map(|field| (field.name(), field.value())).collect();
        let read: Vec<_> = record.fields().map(|(name, value)| (name.as_bytes(), Some(value))).collect();
        assert_eq!(raw, read);
    }

    #[test]
    fn fields_are_copied_and_removed_by_name() {
        let mut builder = RecordBuilder::new();
        builder.push("a", Value::Str("text"));
        builder.push("b", Value::Int(1));
        assert!(builder.copy("a", "b") && builder.copy("a", "c") && !builder.copy("missing", "d"));
        builder.settle();
        assert_eq!(builder.names().collect::<Vec<_>>(), [b"a", b"b", b"c"]);
        assert_eq!(builder.get("b"), Some(Value::Str("text")));
        builder.remove_where(|name| name > b"a");
        assert_eq!(builder.iter().collect::<Vec<_>>(), [("a", Value::Str("text"))]);
        let mut out = Vec::new();
        builder.finish(Timestamp(0), false, &mut out).expect("small");
        assert!(builder.bytes_bound() >= out.len());
    }

    #[test]
    fn names_are_sorted_by_their_bytes_whatever_they_begin_with() {
        let words = [
            "",
            "a",
            "a\0",
            "a\0\0",
            "ab",
            "abcdefg",
            "abcdefgh",
            "abcdefgh\0",
            "abcdefghi",
            "abcdefgi",
            "é",
            "\u{ffff}",
        ];
        let mut builder = RecordBuilder::new();
        // Each name twice, in an order that is neither sorted nor reversed.
        for n in 0..2 * words.len() {
            builder.push(words[n * 7 % words.len()], Value::Int(n as i64));
        }
        builder.settle();
        let names: Vec<&str> = builder.iter().map(|(name, _)| name).collect();
        assert_eq!(names, words);
        assert!(builder.iter().all(|(_, value)| matches!(value, Value::Int(n) if n >= words.len() as i64)));
    }

    #[test]
    fn every_truncation_is_refused_and_read_without_panic() {
        let bytes = sample();
        for end in 0..bytes.len() {
            assert!(Record::validate(&bytes[..end]).is_err(), "cut at {end}");
            if let Some(record) = Record::view(&bytes[..end]) {
                record.fields().for_each(drop);
            }
        }
    }

    #[test]
    fn every_flipped_byte_is_refused_or_still_a_record() {
        let bytes = sample();
        for at in 0..bytes.len() {
            for flip in [0x01, 0x80, 0xff] {
                let mut damaged = bytes.clone();
                damaged[at] ^= flip;
                let sound = Record::validate(&damaged).is_ok();
                if let Some(record) = Record::view(&damaged) {
                    let read = record.fields().count();
                    assert!(!sound || read > 0);
                }
            }
        }
    }

    #[test]
    fn limits_are_named_and_leave_the_output_alone() {
        let mut builder = RecordBuilder::new();
        builder.push("big", Value::Str(&"x".repeat(RECORD_BYTES_MAX)));
        let mut out = vec![1, 2, 3];
        assert!(matches!(builder.finish(Timestamp(0), false, &mut out), Err(RecordError::TooLarge(_))));
        builder.clear();
        builder.push(&"n".repeat(FIELD_NAME_BYTES_MAX + 1), Value::Null);
        assert!(matches!(builder.finish(Timestamp(0), false, &mut out), Err(RecordError::NameTooLong(_))));
        assert_eq!(out, [1, 2, 3]);
    }
}
