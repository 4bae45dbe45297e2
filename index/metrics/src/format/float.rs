//! Floats in one to nine bytes. Most samples were decimal texts with few digits, and are stored as such.
//!
//! The first byte is a *code*: decimal places in the upper four bits, then the sign, then the number of bytes of the
//! digits that follow. Codes from `0xf0` on are special.

use vigil_model::Reader;
use vigil_promql::{STALE, is_stale};

/// Eight bytes of IEEE 754 follow.
const BITS: u8 = 0xf0;
const STALE_MARKER: u8 = 0xf1;
const NEGATIVE: u8 = 0x08;
const LENGTH: u8 = 0x07;

/// The powers of ten, by number of decimal places. All are exact.
pub(crate) const POWERS: [f64; 15] = [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14];
/// Every integer below this is a float.
const DIGITS_LIMIT: f64 = (1_u64 << 53) as f64;

/// Returns the integer that gives exactly `value` when it is divided by ten to the power of `places`.
#[inline]
pub(crate) fn digits_at(value: f64, places: usize) -> Option<i64> {
    let scaled = value * POWERS[places];
    // Rounds without a call into the C library. NaN becomes 0, and fails the comparison of bits, as -0 does.
    let digits = (scaled + 0.5_f64.copysign(scaled)) as i64;
    let is_exact = scaled.abs() < DIGITS_LIMIT && from_digits(digits, places).to_bits() == value.to_bits();
    is_exact.then_some(digits)
}

#[inline]
pub(crate) fn from_digits(digits: i64, places: usize) -> f64 {
    if places == 0 { digits as f64 } else { digits as f64 / POWERS[places] }
}

#[inline]
pub(crate) fn put(out: &mut Vec<u8>, value: f64) {
    for places in 0..POWERS.len() {
        let Some(digits) = digits_at(value, places) else { continue };
        let magnitude = digits.unsigned_abs();
        let length = (u64::BITS - magnitude.leading_zeros()).div_ceil(8) as usize;
        let sign = if digits < 0 { NEGATIVE } else { 0 };
        out.push((places as u8) << 4 | sign | length as u8);
        out.extend_from_slice(&magnitude.to_le_bytes()[..length]);
        return;
    }
    if is_stale(value) {
        out.push(STALE_MARKER);
    } else {
        out.push(BITS);
        out.extend_from_slice(&value.to_bits().to_le_bytes());
    }
}

#[inline]
pub(crate) fn read(reader: &mut Reader<'_>) -> Option<f64> {
    let code = reader.u8()?;
    read_after_code(code, reader)
}

#[inline]
pub(crate) fn read_after_code(code: u8, reader: &mut Reader<'_>) -> Option<f64> {
    match code {
        ..BITS => {
            let bytes = reader.take(usize::from(code & LENGTH))?;
            let magnitude = bytes.iter().rev().fold(0_i64, |sum, byte| sum << 8 | i64::from(*byte));
            let digits = if code & NEGATIVE == 0 { magnitude } else { -magnitude };
            Some(from_digits(digits, usize::from(code >> 4)))
        }
        BITS => reader.u64().map(f64::from_bits),
        STALE_MARKER => Some(STALE),
        _ => None,
    }
}
