//! Encodes a sequence of integers in as few bytes per value as their range needs.
//!
//! ```text
//! deltas: 0 or 1 │ start, with deltas │ least │ scale │ width │ width × part
//! ```
//! A value is `least + scale · n`; with deltas, that is added to the previous value, and for the first to `start`. Part
//! `k` holds byte `k` of every `n`, so that bytes of like magnitude are compressed together. Arithmetic wraps.
//!
//! In columns with a summary, the last part may have only 1, 2 or 4 bits for each value; the high half of `width` then
//! has that number. The first values fill the lowest bits of all its bytes, the next ones the bits above, and so on.

use std::borrow::Cow;
use std::ops::Range;

use vigil_model::{put_varint, unzigzag, zigzag};

use crate::blocks::{Blocks, Content, Parser, Writer};
use crate::{ColumnError, Result};

pub(crate) const WRONG_CODE: ColumnError = ColumnError::Malformed("a code is out of range");

/// Fewer values keep whole bytes.
const PACKED_VALUES_MIN: usize = 32;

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
    let bits = u64::BITS - (range / scale).leading_zeros();
    let width = bits.div_ceil(8);
    let is_packed = writer.summary.is_some() && offsets.len() >= PACKED_VALUES_MIN && (1..=4).contains(&(bits % 8));
    let packed_bits = if is_packed { (bits % 8).next_power_of_two() as u8 } else { 0 };
    put_varint(&mut writer.directory, zigzag(least));
    put_varint(&mut writer.directory, scale);
    writer.directory.push(packed_bits << 4 | width as u8);
    for byte in 0..width {
        let mut plane: Vec<u8> = offsets.iter().map(|offset| (offset >> (8 * byte)) as u8).collect();
        if is_packed && byte + 1 == width {
            plane = pack(&plane, packed_bits);
        }
        writer.put_part(Content::Numbers, &plane);
    }
}

/// Among bytes of few distinct values, a compressor finds many chance repetitions, which are slow to decode.
fn pack(values: &[u8], bits: u8) -> Vec<u8> {
    let mut packed = vec![0; packed_len(values.len(), bits)];
    for (values, shift) in values.chunks(packed.len()).zip(shifts(bits)) {
        packed.iter_mut().zip(values).for_each(|(byte, value)| *byte |= value.wrapping_shl(shift));
    }
    packed
}

fn unpack(packed: &[u8], bits: u8, count: usize) -> Vec<u8> {
    let mask = (1 << bits) - 1;
    let mut values = Vec::with_capacity(count.next_multiple_of(8));
    for shift in shifts(bits) {
        values.extend(packed.iter().map(|byte| byte.wrapping_shr(shift) & mask));
    }
    values.truncate(count);
    values
}

fn packed_len(count: usize, bits: u8) -> usize {
    (count * usize::from(bits)).div_ceil(8)
}

fn shifts(bits: u8) -> impl Iterator<Item = u32> {
    (0..u8::BITS).step_by(usize::from(bits))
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
    /// The bits of each value in the last plane, or 0 for whole bytes.
    packed_bits: u8,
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
        let widths = parser.reader.u8()?;
        let (packed_bits @ (0 | 1 | 2 | 4), width @ 0..=8) = (widths >> 4, widths & 15) else { return None };
        let first = parser.planes.len() as u32;
        for _ in 0..width {
            let plane = parser.part()?;
            parser.planes.push(plane);
        }
        let planes = first..first + u32::from(width);
        Some(Numbers { start, least, scale, planes, packed_bits })
    }

    /// Decodes `count` numbers.
    pub(crate) fn read(&self, blocks: &Blocks, count: usize) -> Result<Vec<i64>> {
        let low = self.four_planes(blocks, 0, count)?;
        if self.planes.len() <= 4 {
            return Ok(self.values_of(low.iter().map(|low| i64::from(*low))));
        }
        let high = self.four_planes(blocks, 4, count)?;
        Ok(self.values_of(low.iter().zip(&high).map(|(low, high)| i64::from(*high) << 32 | i64::from(*low))))
    }

    /// Joins up to four planes. Twice as many of these numbers as of whole ones fit a vector register.
    fn four_planes(&self, blocks: &Blocks, first: usize, count: usize) -> Result<Vec<u32>> {
        let mut joined = vec![0_u32; count];
        for byte in (first..self.planes.len().min(first + 4)).rev() {
            let plane = self.plane(blocks, byte, count)?;
            joined.iter_mut().zip(&*plane).for_each(|(value, bits)| *value = *value << 8 | u32::from(*bits));
        }
        Ok(joined)
    }

    fn values_of(&self, offsets: impl Iterator<Item = i64>) -> Vec<i64> {
        let Numbers { start, least, scale, .. } = *self;
        let value = move |offset: i64| offset.wrapping_mul(scale).wrapping_add(least);
        match start {
            None if scale == 1 => offsets.map(|offset| offset.wrapping_add(least)).collect(),
            None => offsets.map(value).collect(),
            Some(mut sum) => {
                let add = move |offset| {
                    sum = sum.wrapping_add(value(offset));
                    sum
                };
                offsets.map(add).collect()
            }
        }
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
        for byte in (0..self.planes.len().min(2)).rev() {
            let plane = self.plane(blocks, byte, count)?;
            codes.iter_mut().zip(&*plane).for_each(|(code, bits)| *code = *code << 8 | u16::from(*bits));
        }
        if (self.least, self.scale) != (0, 1) {
            codes
                .iter_mut()
                .for_each(|code| *code = code.wrapping_mul(self.scale as u16).wrapping_add(self.least as u16));
        }
        if let Some(start) = self.start {
            codes.iter_mut().fold(start as u16, |sum, code| {
                *code = code.wrapping_add(sum);
                *code
            });
        }
        let in_range = count == 0 || usize::from(codes.iter().fold(0, |most, code| most.max(*code))) < len;
        if in_range { Ok(codes) } else { Err(WRONG_CODE) }
    }

    fn plane<'a>(&self, blocks: &'a Blocks, byte: usize, count: usize) -> Result<Cow<'a, [u8]>> {
        let plane = blocks.part(blocks.planes[self.planes.start as usize + byte])?;
        let packed_bits = if byte + 1 == self.planes.len() { self.packed_bits } else { 0 };
        match packed_bits {
            0 if plane.len() == count => Ok(plane.into()),
            1.. if plane.len() == packed_len(count, packed_bits) => Ok(unpack(plane, packed_bits, count).into()),
            _ => Err(ColumnError::Malformed("the count of numbers is wrong")),
        }
    }
}
