//! Lists of integers that change slowly or steadily, such as times and counters.
//!
//! ```text
//! count │ first │ step │ scale │ for each 16 differences: change of their minimum │ width u8 │ their excess in `width` bits
//! ```
//! The step is the first difference, and is subtracted from all. The scale divides what remains, as the page size does
//! for memory gauges. It is 0 for a list with even steps, which ends there. All arithmetic wraps.

use vigil_model::{Reader, put_varint, unzigzag, zigzag};

use crate::limits::CHUNK_ROWS_MAX;

const GROUP: usize = 16;

pub(super) fn put(out: &mut Vec<u8>, values: &[i64]) {
    put_varint(out, values.len() as u64);
    let Some(first) = values.first() else { return };
    put_varint(out, zigzag(*first));
    let mut differences: Vec<i64> = values.windows(2).map(|pair| pair[1].wrapping_sub(pair[0])).collect();
    let step = differences.first().copied().unwrap_or(0);
    put_varint(out, zigzag(step));
    differences.iter_mut().for_each(|difference| *difference = difference.wrapping_sub(step));
    let scale = common_divisor(&differences);
    put_varint(out, scale);
    if scale == 0 {
        return;
    }
    if scale > 1 {
        differences.iter_mut().for_each(|difference| *difference = difference.wrapping_div(scale.cast_signed()));
    }
    let mut previous_minimum = 0_i64;
    for group in differences.chunks(GROUP) {
        let minimum = group.iter().copied().min().unwrap_or(0);
        put_varint(out, zigzag(minimum.wrapping_sub(previous_minimum)));
        put_bits(out, group.iter().map(|difference| difference.abs_diff(minimum)));
        previous_minimum = minimum;
    }
}

fn common_divisor(differences: &[i64]) -> u64 {
    let mut divisor = 0;
    for difference in differences {
        let mut other = difference.unsigned_abs();
        while other != 0 {
            let remainder = divisor % other;
            divisor = other;
            other = remainder;
        }
        if divisor == 1 {
            break;
        }
    }
    divisor
}

fn put_bits(out: &mut Vec<u8>, numbers: impl Iterator<Item = u64> + Clone) {
    let width = u64::BITS - numbers.clone().fold(0, |all, number| all | number).leading_zeros();
    out.push(width as u8);
    let mut pending = 0_u128;
    let mut pending_bits = 0;
    for number in numbers {
        pending |= u128::from(number) << pending_bits;
        pending_bits += width;
        while pending_bits >= 8 {
            out.push(pending as u8);
            pending >>= 8;
            pending_bits -= 8;
        }
    }
    if pending_bits > 0 {
        out.push(pending as u8);
    }
}

/// Appends a list to `out`.
pub(super) fn read(reader: &mut Reader<'_>, out: &mut Vec<i64>) -> Option<()> {
    let count = usize::try_from(reader.varint()?).ok().filter(|count| *count <= CHUNK_ROWS_MAX)?;
    if count == 0 {
        return Some(());
    }
    let mut value = unzigzag(reader.varint()?);
    let step = unzigzag(reader.varint()?);
    let scale = reader.varint()?.cast_signed();
    if scale == 0 {
        out.extend((0..count as i64).map(|position| value.wrapping_add(step.wrapping_mul(position))));
        return Some(());
    }
    let start = out.len();
    out.resize(start + count, value);
    let mut minimum = 0_i64;
    // A copy with room after its end lets every number be loaded with one read of 16 bytes.
    let mut padded = [0; GROUP * 8 + 16];
    for group in out[start + 1..].chunks_mut(GROUP) {
        minimum = minimum.wrapping_add(unzigzag(reader.varint()?));
        let width = usize::from(reader.u8()?);
        let mask = u64::MAX.checked_shr(64_u32.checked_sub(width as u32)?).unwrap_or(0);
        let bytes = reader.take((group.len() * width).div_ceil(8))?;
        padded[..bytes.len()].copy_from_slice(bytes);
        for (position, slot) in group.iter_mut().enumerate() {
            let bit = position * width;
            let word = u128::from_le_bytes(*padded[bit / 8..].first_chunk()?);
            let excess = (word >> (bit % 8)) as u64 & mask;
            value = value.wrapping_add(step).wrapping_add(minimum.wrapping_add_unsigned(excess).wrapping_mul(scale));
            *slot = value;
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn every_list_is_read_back(
            values in prop::collection::vec(prop_oneof![any::<i64>(), Just(i64::MIN), Just(0)], 0..40),
            shift in 0..64_u32,
            scale in prop_oneof![Just(1_i64), Just(4096)],
        ) {
            let values: Vec<i64> = values.iter().map(|value| (value >> shift).wrapping_mul(scale)).collect();
            let mut bytes = Vec::new();
            put(&mut bytes, &values);
            let mut reader = Reader(&bytes);
            let mut read_back = vec![7];
            prop_assert_eq!(read(&mut reader, &mut read_back), Some(()));
            prop_assert_eq!(&read_back[1..], values);
            prop_assert!(reader.is_empty());
        }
    }
}
