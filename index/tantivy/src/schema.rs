//! The Tantivy schema: each document holds the terms and the location of one body.

use std::ops::Range;
use std::sync::Arc;

use parking_lot::{Condvar, Mutex};
use tantivy::schema::document::{Document, ReferenceValue, ReferenceValueLeaf, Value};
use tantivy::schema::{BytesOptions, Field, NumericOptions, Schema};
use vigil_index::{BodyTerms, Posting};
use vigil_model::{BlockRef, BodyRef, Class, LogNumber, Timestamp};
use vigil_query::TimeRange;

/// Version of the schema and the term rules. An index with another version is rebuilt.
pub(crate) const SCHEMA_VERSION: u32 = 8;

/// Names of the columns.
pub(crate) mod column {
    pub(crate) const TERMS: &str = "terms";
    pub(crate) const FILTER: &str = "filter";
    pub(crate) const ALL: [&str; 6] = ["log", "seq", "rows", "first", "last", "arrival"];
}

pub(crate) fn schema() -> Schema {
    let mut builder = Schema::builder();
    builder.add_bytes_field(column::TERMS, BytesOptions::default().set_indexed());
    builder.add_bytes_field(column::FILTER, BytesOptions::default().set_stored());
    let fast = NumericOptions::default().set_fast();
    column::ALL.iter().for_each(|name| {
        builder.add_u64_field(name, fast.clone());
    });
    builder.build()
}

/// The terms are field 0 and the filter field 1. The columns follow in their order.
pub(crate) const TERMS: Field = Field::from_field_id(0);
pub(crate) const FILTER: Field = Field::from_field_id(1);

/// The document for a body, or for those of its records that belong to one partition.
#[derive(Debug)]
pub(crate) struct BodyDocument {
    pub(crate) at: BodyRef,
    columns: [u64; column::ALL.len()],
    terms: BodyTerms,
    /// The filter, followed by its length; see [`stored_filter`].
    filter: Option<Vec<u8>>,
    _held: Held,
}

impl BodyDocument {
    pub(crate) fn new(posting: &Posting, terms: BodyTerms, gauge: &Arc<Gauge>) -> BodyDocument {
        let at = posting.at;
        let columns = [
            u64::from(at.block.log.0),
            at.block.seq,
            pack(at.class, posting.rows),
            ordered(posting.first),
            ordered(posting.last),
            posting.local_seq,
        ];
        let held = gauge.hold(terms.bytes_len());
        let filter = terms.filter().map(|filter| [filter, &(filter.len() as u32).to_le_bytes()].concat());
        BodyDocument { at, columns, terms, filter, _held: held }
    }
}

/// Locates the filter in a serialised document, where it is the only value and so comes last. Tantivy's deserialiser
/// would copy it byte by byte, which takes thirty times as long as a lookup.
pub(crate) fn stored_filter(document: &[u8]) -> Option<Range<usize>> {
    let (rest, len) = document.split_last_chunk()?;
    Some(rest.len().checked_sub(u32::from_le_bytes(*len) as usize)?..rest.len())
}

/// Decodes the columns of a document. Returns `None` if they are invalid.
#[inline]
pub(crate) fn posting(columns: [u64; column::ALL.len()]) -> Option<Posting> {
    let [log, seq, packed, first, last, local_seq] = columns;
    let (class, rows) = unpack(packed)?;
    let block = BlockRef { log: LogNumber(u32::try_from(log).ok()?), seq };
    let first = time(first);
    let last = time(last);
    // Partitions are time ranges, so a document covers all rows of the body between its first and last time.
    let clip = TimeRange { from: first, to: Timestamp(last.0.saturating_add(1)) };
    Some(Posting { at: BodyRef { block, class }, clip, first, last, rows, local_seq })
}

fn pack(class: Class, rows: u32) -> u64 {
    u64::from(rows) << 8 | u64::from(class.number())
}

fn unpack(packed: u64) -> Option<(Class, u32)> {
    Some((Class::from_number(packed as u8)?, u32::try_from(packed >> 8).ok()?))
}

/// Maps a timestamp to an unsigned integer, preserving order.
pub(crate) fn ordered(time: Timestamp) -> u64 {
    (time.0 as u64) ^ (1 << 63)
}

fn time(ordered: u64) -> Timestamp {
    Timestamp((ordered ^ (1 << 63)) as i64)
}

/// Counts the bytes of documents queued for Tantivy's thread, which itself queues 10,000 documents regardless of size.
#[derive(Debug, Default)]
pub(crate) struct Gauge {
    bytes: Mutex<usize>,
    less: Condvar,
}

/// Counts towards a gauge until dropped.
#[derive(Debug)]
struct Held {
    gauge: Arc<Gauge>,
    bytes: usize,
}

impl Gauge {
    fn hold(self: &Arc<Gauge>, bytes: usize) -> Held {
        *self.bytes.lock() += bytes;
        Held { gauge: self.clone(), bytes }
    }

    pub(crate) fn bytes(&self) -> usize {
        *self.bytes.lock()
    }

    /// Waits until fewer than `bytes` are queued, for at most one second: a dead thread frees nothing, and the next
    /// call to it reports the error.
    pub(crate) fn wait_below(&self, bytes: usize) {
        let mut held = self.bytes.lock();
        if *held >= bytes {
            self.less.wait_for(&mut held, std::time::Duration::from_secs(1));
        }
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        *self.gauge.bytes.lock() -= self.bytes;
        self.gauge.less.notify_all();
    }
}

/// One value of a document.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BodyValue<'a> {
    Bytes(&'a [u8]),
    Number(u64),
}

impl<'a> Value<'a> for BodyValue<'a> {
    type ArrayIter = std::iter::Empty<Self>;
    type ObjectIter = std::iter::Empty<(&'a str, Self)>;

    #[inline]
    fn as_value(&self) -> ReferenceValue<'a, Self> {
        ReferenceValue::Leaf(match *self {
            BodyValue::Bytes(bytes) => ReferenceValueLeaf::Bytes(bytes),
            BodyValue::Number(number) => ReferenceValueLeaf::U64(number),
        })
    }
}

/// Boxed, because Tantivy allocates a queue with room for 40,000 documents at each commit.
impl Document for Box<BodyDocument> {
    type Value<'a> = BodyValue<'a>;
    type FieldsValuesIter<'a> = Box<dyn Iterator<Item = (Field, BodyValue<'a>)> + 'a>;

    fn iter_fields_and_values(&self) -> Self::FieldsValuesIter<'_> {
        let terms = self.terms.iter().map(|term| (TERMS, BodyValue::Bytes(term)));
        let filter = self.filter.as_deref().map(|filter| (FILTER, BodyValue::Bytes(filter)));
        let columns = (2..).zip(self.columns).map(|(id, number)| (Field::from_field_id(id), BodyValue::Number(number)));
        Box::new(terms.chain(filter).chain(columns))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_read_as_written() {
        let block = BlockRef { log: LogNumber(u32::MAX), seq: u64::MAX };
        let at = BodyRef { block, class: Class::Traces };
        for (first, last) in [(i64::MIN, i64::MAX), (-1, 0), (5, 5)] {
            let first = Timestamp(first);
            let last = Timestamp(last);
            let clip = TimeRange { from: first, to: Timestamp(last.0.saturating_add(1)) };
            let written = Posting { at, clip, first, last, rows: 64, local_seq: 7 };
            let document = BodyDocument::new(&written, BodyTerms::default(), &Arc::default());
            assert_eq!(posting(document.columns), Some(written));
            assert!(ordered(first) <= ordered(last));
        }
        assert_eq!(posting([0, 0, 0xff, 0, 0, 0]), None);
    }
}
