//! Encodes a sequence of integers in as few bytes per value as their range needs.
//!
//! ```text
//! deltas: 0 or 1 │ start, with deltas │ least │ scale │ width │ width × part
//! ```
//! A value is `least + scale · n`; with deltas, that is added to the previous value, and for the first to `start`. Part
//! `k` holds byte `k` of every `n`, so that bytes of like magnitude are compressed together. Arithmetic wraps.

use std::ops::Range;

use vigil_model::{put_varint, unzigzag, zigzag};

use crate::blocks::{Blocks, Content, Parser, Writer};
use crate::{ColumnError, Result};

pub(crate) const WRONG_CODE: ColumnError = ColumnError::Malformed("a code is out of range");

/// Writes `values`. The reader must know their count.
pub(crate) fn put(writer: &mut Writer, values: &[i64]) {
    let deltas = || values.windows(2).map(|pair| pair[1].wrapping_sub(pair[0]));
    let (least, range) = extent(values.iter().copied());
    let (least_delta, delta_range) = extent(deltas());
    if values.len() > 2 && delta_range < range / 2 {
        writer.directory.push(1);
        put_varint(&mut writer.directory, zigzag(values[0].wrapping_sub(least_delta)));
        let offsets = std::iter::once(0).chain(deltas().map(|delta| delta.wrapping_sub(least_delta) as u64));
        put_offsets(writer, least_delta, delta_range, offsets.collect());
    } else {
        writer.directory.push(0);
        put_offsets(writer, least, range, values.iter().map(|value| value.wrapping_sub(least) as u64).collect());
    }
}

/// Like [`put`], for codes and lengths.
pub(crate) fn put_small(writer: &mut Writer, values: impl Iterator<Item = u32>) {
    put(writer, &values.map(i64::from).collect::<Vec<_>>());
}

/// Returns the least value and its distance to the greatest.
fn extent(mut values: impl Iterator<Item = i64>) -> (i64, u64) {
    let first = values.next().unwrap_or(0);
    let (least, most) = values.fold((first, first), |(least, most), value| (least.min(value), most.max(value)));
    (least, most.abs_diff(least))
}

fn put_offsets(writer: &mut Writer, least: i64, range: u64, mut offsets: Vec<u64>) {
    // Scaling can save a byte only if there is more than one.
    let scale = if range > 0xff { common_divisor(&offsets) } else { 1 };
    if scale > 1 {
        offsets.iter_mut().for_each(|offset| *offset /= scale);
    }
    let width = (u64::BITS - (range / scale).leading_zeros()).div_ceil(8);
    put_varint(&mut writer.directory, zigzag(least));
    put_varint(&mut writer.directory, scale);
    writer.directory.push(width as u8);
    for byte in 0..width {
        let plane: Vec<u8> = offsets.iter().map(|offset| (offset >> (8 * byte)) as u8).collect();
        writer.put_part(Content::Numbers, &plane);
    }
}

/// Returns the greatest common divisor of values that are not all 0.
fn common_divisor(values: &[u64]) -> u64 {
    let mut divisor = 0;
    for value in values {
        let mut other = *value;
        while divisor != 0 {
            (other, divisor) = (divisor, other % divisor);
        }
        divisor = other;
        if divisor == 1 {
            break;
        }
    }
    divisor
}

/// The description of encoded numbers.
pub(crate) struct Numbers {
    /// The value that precedes the first, if the numbers are deltas.
    start: Option<i64>,
    least: i64,
    scale: i64,
    /// Positions in [`Blocks::planes`].
    planes: Range<u32>,
}

impl Numbers {
    pub(crate) fn parse(parser: &mut Parser<'_>) -> Option<Numbers> {
        let start = match parser.reader.u8()? {
            0 => None,
            1 => Some(unzigzag(parser.reader.varint()?)),
            _ => return None,
        };
        let least = unzigzag(parser.reader.varint()?);
        let scale = parser.reader.varint()? as i64;
        let width = parser.reader.u8().filter(|width| *width <= 8)?;
        let first = parser.planes.len() as u32;
        for _ in 0..width {
            let plane = parser.part()?;
            parser.planes.push(plane);
        }
        let planes = first..first + u32::from(width);
        Some(Numbers { start, least, scale, planes })
    }

    /// Decodes `count` numbers.
    pub(crate) fn read(&self, blocks: &Blocks, count: usize) -> Result<Vec<i64>> {
        let mut values = vec![0_i64; count];
        for byte in 0..self.planes.len() {
            let plane = self.plane(blocks, byte, count)?;
            values.iter_mut().zip(plane).for_each(|(value, bits)| *value |= i64::from(*bits) << (8 * byte));
        }
        if self.scale != 1 {
            values.iter_mut().for_each(|value| *value = value.wrapping_mul(self.scale));
        }
        values.iter_mut().for_each(|value| *value = value.wrapping_add(self.least));
        if let Some(mut sum) = self.start {
            for value in &mut values {
                sum = sum.wrapping_add(*value);
                *value = sum;
            }
        }
        Ok(values)
    }

    /// Decodes only those of the `count` numbers that have these ascending indexes.
    pub(crate) fn read_at(&self, blocks: &Blocks, count: usize, indexes: &[usize]) -> Result<Vec<i64>> {
        // With deltas, each is the sum of all offsets up to its index.
        let mut offsets = vec![0_i64; indexes.len()];
        for byte in 0..self.planes.len() {
            let plane = self.plane(blocks, byte, count)?;
            let mut summed = 0;
            let mut bits = 0;
            for (offset, &index) in offsets.iter_mut().zip(indexes) {
                bits = match self.start {
                    Some(_) => plane[summed..=index].iter().copied().map(u32::from).fold(bits, u32::wrapping_add),
                    None => u32::from(plane[index]),
                };
                summed = index + 1;
                *offset = offset.wrapping_add(i64::from(bits) << (8 * byte));
            }
        }
        let base = |index: usize| match self.start {
            Some(start) => start.wrapping_add(self.least.wrapping_mul(index as i64 + 1)),
            None => self.least,
        };
        let value = |(offset, index): (i64, &usize)| base(*index).wrapping_add(offset.wrapping_mul(self.scale));
        Ok(offsets.into_iter().zip(indexes).map(value).collect())
    }

    /// Decodes `count` indexes into a list of `len` items.
    pub(crate) fn read_codes(&self, blocks: &Blocks, count: usize, len: usize) -> Result<Vec<u16>> {
        // Only the low 16 bits of wrapping arithmetic matter, and four times as many of them fit a vector register.
        let mut codes = vec![0_u16; count];
        for byte in 0..self.planes.len().min(2) {
            let plane = self.plane(blocks, byte, count)?;
            codes.iter_mut().zip(plane).for_each(|(code, bits)| *code |= u16::from(*bits) << (8 * byte));
        }
        codes.iter_mut().for_each(|code| *code = code.wrapping_mul(self.scale as u16).wrapping_add(self.least as u16));
        if let Some(start) = self.start {
            codes.iter_mut().fold(start as u16, |sum, code| {
                *code = code.wrapping_add(sum);
                *code
            });
        }
        let in_range = count == 0 || usize::from(codes.iter().fold(0, |most, code| most.max(*code))) < len;
        if in_range { Ok(codes) } else { Err(WRONG_CODE) }
    }

    fn plane<'a>(&self, blocks: &'a Blocks, byte: usize, count: usize) -> Result<&'a [u8]> {
        let plane = blocks.part(blocks.planes[self.planes.start as usize + byte])?;
        if plane.len() == count { Ok(plane) } else { Err(ColumnError::Malformed("the count of numbers is wrong")) }
    }
}
