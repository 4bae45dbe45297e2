//! Splits records into columns and writes them.

use std::collections::BTreeMap;

use vigil_model::limits::PACK_RECORDS_MAX;
use vigil_model::{RawField, Record, Records, bytes};

use crate::blocks::Writer;
use crate::intern::{Numbering, hash};
use crate::summary::{self, Written};
use crate::{Kind, list, numbers, put_count};

/// Several times the number of columns of wide events.
const GUESSES: usize = 1024;
/// So many distinct numbers have codes of one byte.
const FEW_NUMBERS: usize = 256;

/// Encodes the records that are not erased, at most [`PACK_RECORDS_MAX`], and returns the uncompressed blocks.
///
/// Returns `None` if a record is not canonical, because it could not be rebuilt exactly.
pub fn encode(records: &Records) -> Option<Vec<Vec<u8>>> {
    let mut writer = Writer::default();
    split(records)?.put(&mut writer)?;
    Some(writer.finish())
}

/// Like [`encode`], with a summary that speeds up queries. Earlier releases cannot read it, so it is not for peers.
pub fn encode_summarized(records: &Records) -> Option<Vec<Vec<u8>>> {
    let table = split(records)?;
    let mut writer = Writer::default();
    writer.summary = Some(summary::start(&table.times));
    table.put(&mut writer)?;
    Some(writer.finish())
}

/// Like [`encode`], with all parts inside the directory, which is then the only block.
pub(crate) fn encode_inline(records: &Records) -> Option<Vec<u8>> {
    let mut writer = Writer::default();
    writer.is_inline = true;
    split(records)?.put(&mut writer)?;
    Some(writer.directory)
}

fn split(records: &Records) -> Option<Table<'_>> {
    assert!(records.live() <= PACK_RECORDS_MAX, "16 bits number every row");
    let mut table = Table { guesses: vec![0; GUESSES], ..Table::default() };
    for bytes in records.iter_raw().filter(|bytes| !bytes.is_empty()) {
        table.add(Record::view(bytes)?)?;
    }
    Some(table)
}

/// Records, split into columns. Columns and shapes are numbered in order of first appearance.
#[derive(Default)]
struct Table<'a> {
    times: Vec<i64>,
    time_assumed: Vec<i64>,
    shape_of_row: Vec<i64>,
    columns: Vec<OpenColumn<'a>>,
    column_numbers: BTreeMap<(&'a [u8], Kind), usize>,
    /// For each hash of a name, the column that was last looked up. This saves most searches of `column_numbers`.
    guesses: Vec<usize>,
    shape_numbers: BTreeMap<Vec<usize>, i64>,
    /// The columns of the current and of the previous record.
    shape: Vec<usize>,
    previous_shape: Vec<usize>,
    prefix: Vec<u8>,
}

struct OpenColumn<'a> {
    name: &'a [u8],
    kind: Kind,
    values: Vec<&'a [u8]>,
    /// The last field and its value. A field that repeats it gets the very same slice as its value.
    last: (RawField<'a>, &'a [u8]),
    /// The column that last followed this one. It usually does again, which saves a lookup.
    next: usize,
}

impl<'a> Table<'a> {
    fn add(&mut self, record: Record<'a>) -> Option<()> {
        std::mem::swap(&mut self.shape, &mut self.previous_shape);
        self.shape.clear();
        let mut fields = record.raw_fields();
        let mut expected = self.previous_shape.first().copied().unwrap_or(0);
        loop {
            let is_repeated = self.columns.get(expected).is_some_and(|column| fields.skip_repeated(&column.last.0));
            let number = if is_repeated {
                expected
            } else {
                let Some(field) = fields.next() else { break };
                self.read_field(field, expected)?
            };
            let column = &mut self.columns[number];
            column.values.push(column.last.1);
            expected = column.next;
            self.shape.push(number);
        }
        self.prefix.clear();
        Record::put_prefix(&mut self.prefix, record.time(), record.time_assumed(), self.shape.len());
        if !fields.is_at_end() || !record.bytes().starts_with(&self.prefix) {
            return None;
        }
        let shape = self.shape_number()?;
        self.shape_of_row.push(shape);
        self.times.push(record.time().0);
        self.time_assumed.push(i64::from(record.time_assumed()));
        Some(())
    }

    /// Makes the record's next field the last one of its column, and returns the number of that.
    #[inline]
    fn read_field(&mut self, field: RawField<'a>, expected: usize) -> Option<usize> {
        let name = field.name();
        let (kind, value) = Kind::split(field.tagged())?;
        let last = (field, value);
        let mut number = expected;
        let fits = |column: &OpenColumn<'_>| column.kind == kind && bytes::equal(column.name, name);
        if !self.columns.get(expected).is_some_and(fits) {
            let guess = &mut self.guesses[hash(name) % GUESSES];
            if !self.columns.get(*guess).is_some_and(fits) {
                *guess = *self.column_numbers.entry((name, kind)).or_insert_with(|| {
                    self.columns.push(OpenColumn { name, kind, values: Vec::new(), last, next: 0 });
                    self.columns.len() - 1
                });
            }
            number = *guess;
            if let Some(before) = self.shape.last() {
                self.columns[*before].next = number;
            }
        }
        self.columns[number].last = last;
        Some(number)
    }

    /// Returns the number of the current shape, or `None` if its names are not sorted and unique.
    fn shape_number(&mut self) -> Option<i64> {
        let repeated = if self.shape == self.previous_shape { self.shape_of_row.last() } else { None };
        if let Some(known) = repeated.or_else(|| self.shape_numbers.get(&self.shape)) {
            return Some(*known);
        }
        let number = self.shape_numbers.len() as i64;
        self.shape_numbers.insert(self.shape.clone(), number);
        self.shape.is_sorted_by(|a, b| self.columns[*a].name < self.columns[*b].name).then_some(number)
    }

    fn put(&self, writer: &mut Writer) -> Option<()> {
        put_count(&mut writer.directory, self.times.len());
        [&self.times, &self.time_assumed, &self.shape_of_row]
            .into_iter()
            .for_each(|values| numbers::put(writer, values));
        self.put_shapes(&mut writer.directory);
        put_count(&mut writer.directory, self.columns.len());
        self.column_numbers.values().try_for_each(|column| self.columns[*column].put(writer, self.times.len()))
    }

    fn put_shapes(&self, out: &mut Vec<u8>) {
        let mut ranks = vec![0; self.columns.len()];
        self.column_numbers.values().enumerate().for_each(|(rank, column)| ranks[*column] = rank);
        let mut shapes: Vec<_> = self.shape_numbers.iter().collect();
        shapes.sort_unstable_by_key(|(_, number)| **number);
        put_count(out, shapes.len());
        for (shape, _) in shapes {
            put_count(out, shape.len());
            shape.iter().fold(0, |next, column| {
                put_count(out, ranks[*column] - next);
                ranks[*column] + 1
            });
        }
    }
}

impl OpenColumn<'_> {
    /// Returns the size up to which a dictionary pays. A code is hardly shorter than a number.
    fn entries_max(&self) -> usize {
        let count = self.values.len();
        match self.kind {
            Kind::Integer | Kind::Float => (count / 3).max(FEW_NUMBERS).min(3 * count / 4),
            Kind::Text | Kind::Time | Kind::Other => 3 * count / 4,
        }
    }

    fn put(&self, writer: &mut Writer, rows: usize) -> Option<()> {
        str::from_utf8(self.name).ok()?;
        put_count(&mut writer.directory, self.name.len());
        writer.directory.extend_from_slice(self.name);
        writer.directory.push(self.kind as u8);
        put_count(&mut writer.directory, self.values.len());
        let Some((entries, codes)) = dictionary(&self.values, self.entries_max()) else {
            put_count(&mut writer.directory, 0);
            return put_list(writer, &Written { kind: self.kind, rows, entries: &self.values, codes: None });
        };
        put_count(&mut writer.directory, entries.len());
        numbers::put(writer, &codes);
        put_list(writer, &Written { kind: self.kind, rows, entries: &entries, codes: Some(&codes) })
    }
}

fn put_list(writer: &mut Writer, column: &Written<'_>) -> Option<()> {
    let was_inline = writer.is_inline;
    writer.is_inline |= writer.summary.is_some() && column.is_inline();
    list::put(writer, column.kind, column.entries)?;
    writer.is_inline = was_inline;
    writer.summarize(column);
    Some(())
}

/// Returns the distinct values and the code of each value, or `None` if too few values repeat.
fn dictionary<'a>(values: &[&'a [u8]], entries_max: usize) -> Option<(Vec<&'a [u8]>, Vec<i64>)> {
    // At first most values are new even if they repeat later, so they get a head start.
    let head_start = (values.len() / 8).max(64);
    let mut numbering = Numbering::new(entries_max + 1);
    let mut entries: Vec<&[u8]> = Vec::with_capacity(values.len().min(head_start));
    let mut codes = Vec::with_capacity(values.len());
    for run in values.chunk_by(|a, b| std::ptr::eq(*a, *b)) {
        let code = numbering.number(run[0], |known| entries[known]);
        if code as usize == entries.len() {
            entries.push(run[0]);
        }
        codes.extend(std::iter::repeat_n(i64::from(code), run.len()));
        if entries.len() > entries_max.min(head_start + codes.len() / 2) {
            return None;
        }
    }
    Some((entries, codes))
}
