//! The rows of one series in a segment.
//!
//! ```text
//! times:  integers
//! values: start time │ decimal places u8 │ integers │ other rows
//! ```
//! The floats that share the first start time are packed as [integers](super::integers): their digits at a common
//! number of decimal places, or else their bits. Stale markers, histograms and the like follow as a
//! [list of rows](super::row_list). The times are apart, because the series of one target have the same.

use vigil_model::{Reader, put_varint, unzigzag, zigzag};
use vigil_promql::is_stale;

use super::buffer::SeriesBuffer;
use super::integers;
use super::row_list::{self, RowList};
use crate::format::{RowValue, float};

/// In place of the decimal places: the integers are the bits of the floats.
const BITS: u8 = 0xff;

/// Encodes chunks, reusing its buffers.
#[derive(Default)]
pub(super) struct ChunkEncoder {
    pub(super) times: Vec<u8>,
    pub(super) values: Vec<u8>,
    floats: Vec<(i64, f64)>,
    integers: Vec<i64>,
}

impl ChunkEncoder {
    /// Replaces `times` and `values`.
    pub(super) fn encode(&mut self, rows: &RowList) {
        let mut start_time = None;
        let mut others = RowList::default();
        self.floats.clear();
        let read = row_list::read(rows.bytes(), |row| match row.value {
            RowValue::Float(value)
                if !is_stale(value) && *start_time.get_or_insert(row.start_time) == row.start_time =>
            {
                self.floats.push((row.time, value));
            }
            _ => others.push(&row),
        });
        read.expect("a list in memory is whole");
        self.floats.sort_by_key(|(time, _)| *time);

        self.integers.clear();
        self.integers.extend(self.floats.iter().map(|(time, _)| *time));
        self.times.clear();
        integers::put(&mut self.times, &self.integers);

        self.values.clear();
        put_varint(&mut self.values, zigzag(start_time.unwrap_or(0)));
        let places = self.convert_to_digits().unwrap_or_else(|| self.convert_to_bits());
        self.values.push(places);
        integers::put(&mut self.values, &self.integers);
        self.values.extend_from_slice(others.bytes());
    }

    /// Fills `integers` and returns the decimal places; `None` if no number of places fits all floats.
    fn convert_to_digits(&mut self) -> Option<u8> {
        let mut places = 0;
        for (_, value) in &self.floats {
            places = (places..float::POWERS.len()).find(|places| float::digits_at(*value, *places).is_some())?;
        }
        self.integers.clear();
        for (_, value) in &self.floats {
            self.integers.push(float::digits_at(*value, places)?);
        }
        Some(places as u8)
    }

    fn convert_to_bits(&mut self) -> u8 {
        self.integers.clear();
        self.integers.extend(self.floats.iter().map(|(_, value)| value.to_bits().cast_signed()));
        BITS
    }
}

/// Appends the rows of a chunk to `out`.
pub(super) fn read(times: &[u8], values: &[u8], out: &mut SeriesBuffer) -> Option<()> {
    let mut reader = Reader(values);
    let start_time = unzigzag(reader.varint()?);
    let places = reader.u8()?;
    out.scratch.clear();
    integers::read(&mut reader, &mut out.scratch)?;
    let before = out.times.len();
    integers::read(&mut Reader(times), &mut out.times)?;
    if out.times.len() - before != out.scratch.len() {
        return None;
    }
    if places == BITS {
        out.values.extend(out.scratch.iter().map(|bits| f64::from_bits(bits.cast_unsigned())));
    } else if usize::from(places) < float::POWERS.len() {
        out.values.extend(out.scratch.iter().map(|digits| float::from_digits(*digits, usize::from(places))));
    } else {
        return None;
    }
    out.set_start_times(before, start_time);
    row_list::read(reader.0, |row| out.push(row))
}
