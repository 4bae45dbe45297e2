//! The summary of a whole pack: an index of its streams, and the totals of its fields.
//!
//! ```text
//! fields:  length │ joined names │ count × { name length │ filled rows │ has empty others: 0 or 1 }
//! streams: count │ count × piece u8 │ count × rows u16 │ size of their records │ their columns, in one block
//! ```
//! A *stream* here is a combination of label values within one piece. It is stored as a record of only these labels, so
//! a query tests and groups streams with the code that it uses for events.

mod build;

use std::ops::Range;

use vigil_model::Reader;

use crate::{ColumnError, Columns, Result, read_count};
pub(crate) use build::summarize;

const MALFORMED: ColumnError = ColumnError::Malformed("the summary of the pack is not valid");

/// What all rows of a pack have in one field.
#[derive(Clone, Copy, Debug, Default)]
pub struct FieldTotal {
    /// The rows in which it is not empty.
    pub filled: usize,
    /// Whether it has an empty value that is no text, such as an empty list.
    pub has_empty_others: bool,
}

/// See the module.
pub struct PackSummary {
    /// A row for each stream.
    pub streams: Columns,
    /// The piece of each stream.
    pub pieces: Vec<u8>,
    /// The number of rows of each stream.
    pub rows: Vec<u16>,
    names: String,
    /// Sorted by name.
    fields: Vec<(Range<usize>, FieldTotal)>,
}

impl PackSummary {
    /// Reads what [`Division::summarize`](crate::Division::summarize) returned.
    pub fn open(bytes: &[u8]) -> Result<PackSummary> {
        PackSummary::parse(Reader(bytes)).ok_or(MALFORMED)
    }

    fn parse(mut reader: Reader<'_>) -> Option<PackSummary> {
        let names = str::from_utf8(reader.sized()?).ok()?.to_owned();
        let mut fields = Vec::new();
        let mut start = 0;
        for _ in 0..read_count(&mut reader)? {
            let name = start..start + read_count(&mut reader)?;
            start += names.get(name.clone())?.len();
            fields.push((name, FieldTotal { filled: read_count(&mut reader)?, has_empty_others: reader.u8()? != 0 }));
        }
        let pieces = reader.sized()?.to_vec();
        let (rows, _) = reader.take(2 * pieces.len())?.as_chunks();
        let rows = rows.iter().copied().map(u16::from_le_bytes).collect();
        let bytes_max = read_count(&mut reader)?;
        let streams = Columns::open(Box::new(vec![reader.0.to_vec()]), bytes_max).ok()?;
        (streams.rows() == pieces.len()).then_some(PackSummary { streams, pieces, rows, names, fields })
    }

    /// Returns the number of rows of the pack.
    pub fn total_rows(&self) -> usize {
        self.rows.iter().map(|rows| usize::from(*rows)).sum()
    }

    /// Iterates over all fields of the pack.
    pub fn fields(&self) -> impl Iterator<Item = (&str, FieldTotal)> {
        self.fields.iter().map(|(name, total)| (&self.names[name.clone()], *total))
    }

    /// Returns `None` if no row has the field.
    pub fn field(&self, name: &str) -> Option<FieldTotal> {
        let found = self.fields.binary_search_by(|(own, _)| self.names[own.clone()].cmp(name));
        found.ok().map(|n| self.fields[n].1)
    }

    /// Whether a field is the same in each stream as in its rows: it is a label, or no row has it.
    pub fn knows(&self, name: &str) -> bool {
        self.field(name).is_none() || self.streams.named(name).next().is_some()
    }
}
