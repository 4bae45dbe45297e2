//! Batches: the samples of many series within one minute, as columns of times, numbers, values and start times.

use vigil_model::{Reader, Record, RecordBuilder, Timestamp, Value, put_varint, unzigzag, zigzag};
use vigil_promql::Histogram;

use super::{FormatError, exemplar, float, histogram, put_numbering, put_sized};
use crate::Exemplar;
use crate::limits::{BATCH_BYTES, BATCH_ROWS_MAX, BATCH_SPAN_MS};

const TIMES: &str = "__times__";
const NUMBERS: &str = "__numbers__";
pub(super) const VALUES: &str = "__values__";
const STARTS: &str = "__starts__";

/// The codes of values that are not floats. A length and the bytes follow.
const HISTOGRAM: u8 = 0xf2;
const EXEMPLAR: u8 = 0xf3;

/// The samples of one record.
#[derive(Clone, Debug, PartialEq)]
pub struct Batch<'a> {
    pub numbering: u64,
    /// Those of each series ascend by time.
    pub rows: Vec<Row<'a>>,
}

/// One sample or exemplar.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Row<'a> {
    /// The number of its series.
    pub number: u32,
    pub time: i64,
    /// Since when the sample has been counting, or 0 if that is unknown.
    pub start_time: i64,
    pub value: RowValue<'a>,
}

/// The value of a [`Row`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum RowValue<'a> {
    /// Also a stale marker.
    Float(f64),
    /// See [`Row::histogram`].
    Histogram(&'a [u8]),
    /// See [`Row::exemplar`].
    Exemplar(&'a [u8]),
}

impl Row<'_> {
    /// Decodes its histogram, if it is one.
    pub fn histogram(&self) -> Option<Histogram> {
        let RowValue::Histogram(bytes) = self.value else { return None };
        histogram::decode(bytes)
    }

    /// Decodes its exemplar, if it is one.
    pub fn exemplar(&self) -> Option<Exemplar> {
        let RowValue::Exemplar(bytes) = self.value else { return None };
        exemplar::decode(bytes, self.time)
    }

    pub(crate) fn is_valid(&self) -> bool {
        match self.value {
            RowValue::Float(_) => true,
            RowValue::Histogram(_) => self.histogram().is_some(),
            RowValue::Exemplar(_) => self.exemplar().is_some(),
        }
    }
}

impl<'a> RowValue<'a> {
    #[inline]
    pub(crate) fn put(self, out: &mut Vec<u8>) {
        let (code, bytes) = match self {
            RowValue::Float(value) => return float::put(out, value),
            RowValue::Histogram(bytes) => (HISTOGRAM, bytes),
            RowValue::Exemplar(bytes) => (EXEMPLAR, bytes),
        };
        out.push(code);
        put_sized(out, bytes);
    }

    #[inline]
    pub(crate) fn read(reader: &mut Reader<'a>) -> Option<RowValue<'a>> {
        match reader.u8()? {
            HISTOGRAM => reader.sized().map(RowValue::Histogram),
            EXEMPLAR => reader.sized().map(RowValue::Exemplar),
            code => float::read_after_code(code, reader).map(RowValue::Float),
        }
    }
}

/// Adds the fields of a batch with as many of the first rows as fit, and returns their number. The rows ascend by time,
/// and the record's time must be that of the first.
pub(crate) fn put(fields: &mut RecordBuilder, numbering: u64, rows: &[Row<'_>]) -> usize {
    let within_span = rows.iter().take(BATCH_ROWS_MAX).take_while(|row| row.time - rows[0].time <= BATCH_SPAN_MS);
    let has_starts = within_span.clone().any(|row| row.start_time != 0);
    let mut values = Vec::new();
    let mut starts = Vec::new();
    let mut previous_start = 0_i64;
    let mut count = 0;
    for row in within_span {
        if values.len() + starts.len() >= BATCH_BYTES {
            break;
        }
        row.value.put(&mut values);
        if has_starts {
            put_varint(&mut starts, zigzag(row.start_time.wrapping_sub(previous_start)));
            previous_start = row.start_time;
        }
        count += 1;
    }
    put_numbering(fields, numbering);
    fields.push(TIMES, Value::Bytes(&times_column(&rows[..count])));
    fields.push(NUMBERS, Value::Bytes(&numbers_column(&rows[..count])));
    fields.push(VALUES, Value::Bytes(&values));
    if has_starts {
        fields.push(STARTS, Value::Bytes(&starts));
    }
    count
}

/// For each distinct time: its distance from the previous one, and its number of rows.
fn times_column(rows: &[Row<'_>]) -> Vec<u8> {
    let mut column = Vec::new();
    let mut previous = rows.first().map_or(0, |row| row.time);
    for group in rows.chunk_by(|a, b| a.time == b.time) {
        put_varint(&mut column, group[0].time.abs_diff(previous));
        put_varint(&mut column, group.len() as u64);
        previous = group[0].time;
    }
    column
}

/// For each run of consecutive numbers: its distance from the previous number, and its length unless that is 1.
fn numbers_column(rows: &[Row<'_>]) -> Vec<u8> {
    let mut column = Vec::new();
    let mut previous = 0;
    for run in rows.chunk_by(|a, b| a.number.checked_add(1) == Some(b.number)) {
        let distance = zigzag(i64::from(run[0].number) - previous);
        put_varint(&mut column, distance << 1 | u64::from(run.len() > 1));
        if run.len() > 1 {
            put_varint(&mut column, run.len() as u64);
        }
        previous = i64::from(run[run.len() - 1].number);
    }
    column
}

pub(super) fn decode<'a>(record: &Record<'a>, numbering: u64) -> Result<Batch<'a>, FormatError> {
    let column = |name| match record.get(name) {
        Some(Value::Bytes(bytes)) => Ok(Reader(bytes)),
        _ => Err(FormatError::Field(name)),
    };
    // The values come first: each takes at least a byte, which bounds the number of rows.
    let mut rows = read_values(column(VALUES)?).ok_or(FormatError::Field(VALUES))?;
    read_times(column(TIMES)?, record.time(), &mut rows).ok_or(FormatError::Field(TIMES))?;
    read_numbers(column(NUMBERS)?, &mut rows).ok_or(FormatError::Field(NUMBERS))?;
    if record.get(STARTS).is_some() {
        read_starts(column(STARTS)?, &mut rows).ok_or(FormatError::Field(STARTS))?;
    }
    Ok(Batch { numbering, rows })
}

fn read_values(mut column: Reader<'_>) -> Option<Vec<Row<'_>>> {
    let mut rows = Vec::with_capacity(column.0.len() / 2);
    while !column.is_empty() {
        let row = Row { number: 0, time: 0, start_time: 0, value: RowValue::read(&mut column)? };
        if !row.is_valid() {
            return None;
        }
        rows.push(row);
    }
    Some(rows)
}

fn read_times(mut column: Reader<'_>, first: Timestamp, mut rows: &mut [Row<'_>]) -> Option<()> {
    let mut offset = 0_i64;
    while !column.is_empty() {
        offset = offset.checked_add_unsigned(column.varint()?)?;
        if offset > BATCH_SPAN_MS {
            return None;
        }
        let count = usize::try_from(column.varint()?).ok()?;
        for row in rows.split_off_mut(..count)? {
            row.time = first.millis() + offset;
        }
    }
    rows.is_empty().then_some(())
}

fn read_numbers(mut column: Reader<'_>, mut rows: &mut [Row<'_>]) -> Option<()> {
    let mut previous = 0_i64;
    while !column.is_empty() {
        let head = column.varint()?;
        let first = previous.checked_add(unzigzag(head >> 1))?;
        let length = if head & 1 == 0 { 1 } else { usize::try_from(column.varint()?).ok()? };
        for (row, offset) in rows.split_off_mut(..length)?.iter_mut().zip(0..) {
            previous = first.checked_add(offset)?;
            row.number = u32::try_from(previous).ok()?;
        }
    }
    rows.is_empty().then_some(())
}

fn read_starts(mut column: Reader<'_>, rows: &mut [Row<'_>]) -> Option<()> {
    let mut start_time = 0_i64;
    for row in rows {
        start_time = start_time.wrapping_add(unzigzag(column.varint()?));
        row.start_time = start_time;
    }
    column.is_empty().then_some(())
}
