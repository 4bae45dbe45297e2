//! Chunks: consecutive samples of one series as columns. The log and the series index both store them.
//!
//! ```text
//! times:  integers
//! values: interval │ sized start times │ sized column │ if downsampled: sized counts, minima, maxima and sums
//! column: decimal places u8 │ integers,  or  0xfe │ values as in a batch
//! ```
//! The times are apart, because the series of one target have the same.

use vigil_model::{Reader, put_varint};
use vigil_promql::{Aggregate, is_stale};

use super::{Row, RowValue, float, integers, put_sized};
use crate::limits::{BATCH_BYTES, CHUNK_ROWS_MAX, HOUR_MS, TIMES};

/// In place of the decimal places: the integers are the bits of the floats.
const BITS: u8 = 0xff;
/// In place of the decimal places: the values are stale markers, histograms or exemplars.
const LISTED: u8 = 0xfe;

/// What a downsampled sample keeps of the raw ones, besides the last.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Rollup {
    pub(crate) interval: i64,
    pub(crate) count: u32,
    pub(crate) min: f64,
    pub(crate) max: f64,
    pub(crate) sum: f64,
}

impl Rollup {
    /// Returns the rollup of samples that all have one value.
    pub(crate) fn constant(interval: i64, count: u32, value: f64) -> Rollup {
        Rollup { interval, count, min: value, max: value, sum: value * f64::from(count) }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Chunk<'a> {
    pub(crate) times: &'a [u8],
    pub(crate) values: &'a [u8],
}

/// What a chunk holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Outline {
    pub(crate) first: i64,
    pub(crate) last: i64,
    pub(crate) rows: usize,
    /// 0 for raw samples.
    pub(crate) interval: i64,
}

/// Encodes rows that ascend by time. If they are downsampled, `rollups` has one for each, all of the same interval.
pub(crate) fn encode(rows: &[Row<'_>], rollups: &[Rollup], emit: &mut dyn FnMut(Outline, Chunk<'_>)) {
    let mut position = 0;
    for alike in rows.chunk_by(|a, b| number_of(a).is_some() == number_of(b).is_some()) {
        for rows in alike.chunks(rows_per_chunk(alike)) {
            let rollups = rollups.get(position..position + rows.len()).unwrap_or_default();
            position += rows.len();
            let interval = rollups.first().map_or(0, |rollup| rollup.interval);
            let outline = Outline { first: rows[0].time, last: rows[rows.len() - 1].time, rows: rows.len(), interval };
            let times = integer_column(rows.iter().map(|row| row.time));
            emit(outline, Chunk { times: &times, values: &encode_values(rows, rollups, interval) });
        }
    }
}

fn number_of(row: &Row<'_>) -> Option<f64> {
    match row.value {
        RowValue::Float(value) if !is_stale(value) => Some(value),
        _ => None,
    }
}

/// Divides rows evenly, so that no chunk is tiny.
fn rows_per_chunk(rows: &[Row<'_>]) -> usize {
    let size = |row: &Row<'_>| match row.value {
        RowValue::Float(_) => size_of::<f64>(),
        RowValue::Histogram(bytes) | RowValue::Exemplar(bytes) => bytes.len(),
    };
    let largest = rows.iter().map(size).fold(1, usize::max);
    let most = (BATCH_BYTES / largest).clamp(1, CHUNK_ROWS_MAX);
    rows.len().div_ceil(rows.len().div_ceil(most))
}

fn encode_values(rows: &[Row<'_>], rollups: &[Rollup], interval: i64) -> Vec<u8> {
    let mut out = Vec::new();
    put_varint(&mut out, interval.unsigned_abs());
    let has_starts = rows.iter().any(|row| row.start_time != 0);
    let starts = if has_starts { integer_column(rows.iter().map(|row| row.start_time)) } else { Vec::new() };
    put_sized(&mut out, &starts);

    let numbers: Vec<f64> = rows.iter().map_while(number_of).collect();
    if numbers.is_empty() {
        let mut column = vec![LISTED];
        rows.iter().for_each(|row| row.value.put(&mut column));
        put_sized(&mut out, &column);
    } else {
        put_sized(&mut out, &float_column(&numbers));
    }
    if !rollups.is_empty() {
        put_rollups(&mut out, rollups, &numbers);
    }
    out
}

/// A column is empty if it follows from the last values.
fn put_rollups(out: &mut Vec<u8>, rollups: &[Rollup], last_values: &[f64]) {
    put_sized(out, &integer_column(rollups.iter().map(|rollup| i64::from(rollup.count))));
    let all = |of: fn(&Rollup) -> f64| rollups.iter().map(of).collect::<Vec<f64>>();
    let differs = |values: &[f64]| values.iter().zip(last_values).any(|(a, b)| a.to_bits() != b.to_bits());
    let minima = all(|rollup| rollup.min);
    let maxima = all(|rollup| rollup.max);
    let sums = all(|rollup| rollup.sum);
    let needs_sums = differs(&minima) || differs(&maxima) || sums.iter().any(|sum| sum.is_nan());
    for (values, is_needed) in [(&minima, differs(&minima)), (&maxima, differs(&maxima)), (&sums, needs_sums)] {
        put_sized(out, &if is_needed { float_column(values) } else { Vec::new() });
    }
}

fn integer_column(values: impl Iterator<Item = i64>) -> Vec<u8> {
    let mut column = Vec::new();
    integers::put(&mut column, &values.collect::<Vec<i64>>());
    column
}

fn float_column(values: &[f64]) -> Vec<u8> {
    let as_bits = || (BITS, values.iter().map(|value| value.to_bits().cast_signed()).collect());
    let (places, digits) = as_digits(values).unwrap_or_else(as_bits);
    let mut column = vec![places];
    integers::put(&mut column, &digits);
    column
}

/// Returns a number of decimal places that fits all values, and their digits.
fn as_digits(values: &[f64]) -> Option<(u8, Vec<i64>)> {
    let mut places = 0;
    for value in values {
        places = (places..float::POWERS.len()).find(|places| float::digits_at(*value, *places).is_some())?;
    }
    let mut digits = Vec::with_capacity(values.len());
    for value in values {
        digits.push(float::digits_at(*value, places)?);
    }
    Some((places as u8, digits))
}

/// The columns of a chunk. Each method that reads one appends to `out`.
#[derive(Default)]
pub(crate) struct Columns<'a> {
    pub(crate) interval: i64,
    times: &'a [u8],
    starts: &'a [u8],
    values: &'a [u8],
    counts: &'a [u8],
    minima: &'a [u8],
    maxima: &'a [u8],
    sums: &'a [u8],
}

impl<'a> Chunk<'a> {
    pub(crate) fn columns(self) -> Option<Columns<'a>> {
        let mut reader = Reader(self.values);
        let interval = i64::try_from(reader.varint()?).ok().filter(|interval| *interval <= HOUR_MS)?;
        let mut next = || reader.sized();
        let raw = Columns { interval, times: self.times, starts: next()?, values: next()?, ..Columns::default() };
        if interval == 0 {
            return Some(raw);
        }
        Some(Columns { counts: next()?, minima: next()?, maxima: next()?, sums: next()?, ..raw })
    }

    /// Decodes everything, and returns `None` unless the chunk is valid.
    pub(crate) fn check(self) -> Option<Outline> {
        let columns = self.columns()?;
        let rows = columns.rows(0)?;
        let outline = Outline {
            first: rows.first()?.time,
            last: rows.last()?.time,
            rows: rows.len(),
            interval: columns.interval,
        };
        let is_valid = rows.is_sorted_by_key(|row| row.time)
            && TIMES.contains(&outline.first)
            && TIMES.contains(&outline.last)
            && rows.iter().all(Row::is_valid)
            && (columns.interval == 0 || columns.rollups()?.len() == rows.len());
        is_valid.then_some(outline)
    }
}

impl<'a> Columns<'a> {
    /// Whether its values are floats other than stale markers.
    pub(crate) fn has_numbers(&self) -> bool {
        self.values.first() != Some(&LISTED)
    }

    pub(crate) fn has_starts(&self) -> bool {
        !self.starts.is_empty()
    }

    pub(crate) fn read_times(&self, out: &mut Vec<i64>) -> Option<()> {
        integers::read(&mut Reader(self.times), out)
    }

    pub(crate) fn read_starts(&self, out: &mut Vec<i64>) -> Option<()> {
        integers::read(&mut Reader(self.starts), out)
    }

    pub(crate) fn counts(&self) -> Option<Vec<i64>> {
        let mut counts = Vec::new();
        integers::read(&mut Reader(self.counts), &mut counts)?;
        Some(counts)
    }

    pub(crate) fn read_numbers(&self, aggregate: Aggregate, out: &mut Vec<f64>) -> Option<()> {
        let column = match aggregate {
            Aggregate::Last | Aggregate::Change => self.values,
            Aggregate::Min => self.minima,
            Aggregate::Max => self.maxima,
            Aggregate::Total => self.sums,
        };
        if !column.is_empty() {
            return read_floats(column, out);
        }
        let before = out.len();
        read_floats(self.values, out)?;
        if aggregate == Aggregate::Total && self.interval > 0 {
            out[before..].iter_mut().zip(self.counts()?).for_each(|(value, count)| *value *= count as f64);
        }
        Some(())
    }

    fn numbers(&self, aggregate: Aggregate, count: usize) -> Option<Vec<f64>> {
        let mut numbers = Vec::new();
        self.read_numbers(aggregate, &mut numbers)?;
        (numbers.len() == count).then_some(numbers)
    }

    /// Returns its samples. A downsampled one has its last value.
    pub(crate) fn rows(&self, number: u32) -> Option<Vec<Row<'a>>> {
        let mut times = Vec::new();
        self.read_times(&mut times)?;
        let row = |time: &i64, value| Row { number, time: *time, start_time: 0, value };
        let mut rows: Vec<Row<'a>> = if self.has_numbers() {
            let numbers = self.numbers(Aggregate::Last, times.len())?;
            times.iter().zip(numbers).map(|(time, value)| row(time, RowValue::Float(value))).collect()
        } else {
            let mut reader = Reader(&self.values[1..]);
            times.iter().map(|time| Some(row(time, RowValue::read(&mut reader)?))).collect::<Option<_>>()?
        };
        if self.has_starts() {
            let mut starts = Vec::new();
            self.read_starts(&mut starts)?;
            if starts.len() != rows.len() {
                return None;
            }
            rows.iter_mut().zip(starts).for_each(|(row, start_time)| row.start_time = start_time);
        }
        Some(rows)
    }

    pub(crate) fn rollups(&self) -> Option<Vec<Rollup>> {
        let counts = self.counts()?;
        let all = |aggregate| match self.has_numbers() {
            true => self.numbers(aggregate, counts.len()),
            false => Some(vec![0.0; counts.len()]),
        };
        let minima = all(Aggregate::Min)?;
        let maxima = all(Aggregate::Max)?;
        let sums = all(Aggregate::Total)?;
        let rollup = |row: usize| {
            let count = u32::try_from(counts[row]).ok()?;
            Some(Rollup { interval: self.interval, count, min: minima[row], max: maxima[row], sum: sums[row] })
        };
        (0..counts.len()).map(rollup).collect()
    }
}

fn read_floats(column: &[u8], out: &mut Vec<f64>) -> Option<()> {
    let mut reader = Reader(column);
    let places = reader.u8()?;
    let mut digits = Vec::new();
    integers::read(&mut reader, &mut digits)?;
    if places == BITS {
        out.extend(digits.iter().map(|bits| f64::from_bits(bits.cast_unsigned())));
    } else if usize::from(places) < float::POWERS.len() {
        out.extend(digits.iter().map(|digits| float::from_digits(*digits, usize::from(places))));
    } else {
        return None;
    }
    Some(())
}
