//! Compares and classifies short byte strings, for code that runs on every field of every event.

/// Number of bytes that one [`mask`] covers.
pub const MASK_BYTES: usize = 64;

/// Whether two strings are equal. For most names and values, this is several times faster than a call of `memcmp`.
#[inline(always)]
pub fn equal(a: &[u8], b: &[u8]) -> bool {
    if a.len() != b.len() {
        return false;
    }
    match a.len() {
        0 => true,
        len @ 1..4 => ends_equal::<1>(a, b) && a[len / 2] == b[len / 2],
        4..8 => ends_equal::<4>(a, b),
        8..=16 => ends_equal::<8>(a, b),
        17..=32 => ends_equal::<16>(a, b),
        _ => a == b,
    }
}

#[inline(always)]
fn ends_equal<const N: usize>(a: &[u8], b: &[u8]) -> bool {
    a.first_chunk::<N>() == b.first_chunk() && a.last_chunk::<N>() == b.last_chunk()
}

/// Appends `from[..len]`. Most pieces are short, and a copy of `N` bytes is several times faster than `memcpy`.
#[inline(always)]
pub fn append<const N: usize>(out: &mut Vec<u8>, from: &[u8], len: usize) {
    match from.first_chunk::<N>() {
        Some(chunk) if len <= N => {
            let end = out.len() + len;
            out.extend_from_slice(chunk);
            out.truncate(end);
        }
        _ => out.extend_from_slice(&from[..len]),
    }
}

/// Returns a bit for each byte that passes `test`, the lowest for the first. A test without branches and tables is
/// compiled to vector instructions.
#[inline(always)]
pub fn mask(bytes: &[u8; MASK_BYTES], test: impl Fn(u8) -> bool) -> u64 {
    /// Multiplying by this moves the low bits of eight bytes into the top byte.
    const GATHER: u64 = 0x0102_0408_1020_4080;
    let mut flags = [0; MASK_BYTES];
    for (flag, byte) in flags.iter_mut().zip(bytes) {
        *flag = u8::from(test(*byte));
    }
    // Otherwise the optimiser merges the two loops, and vectorises neither.
    let (groups, _) = std::hint::black_box(&flags).as_chunks::<8>();
    groups.iter().rev().fold(0, |mask, group| mask << 8 | u64::from_le_bytes(*group).wrapping_mul(GATHER) >> 56)
}

/// Whether a byte is an ASCII letter, digit or underscore. Suits [`mask`].
#[inline(always)]
pub const fn is_word_byte(byte: u8) -> bool {
    ((byte | 0x20).wrapping_sub(b'a') < 26) | byte.is_ascii_digit() | (byte == b'_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_is_found_at_every_position() {
        for len in 0..40 {
            let zeros = vec![0; len];
            assert!(equal(&zeros, &zeros) && !equal(&zeros, &vec![0; len + 1]));
            for at in 0..len {
                let mut other = zeros.clone();
                other[at] = 1;
                assert!(!equal(&zeros, &other), "{at} of {len}");
            }
        }
    }

    #[test]
    fn every_byte_is_classified_at_every_position() {
        for (byte, at) in (0..=u8::MAX).flat_map(|byte| (0..MASK_BYTES).map(move |at| (byte, at))) {
            let mut bytes = [b'a'; MASK_BYTES];
            bytes[at] = byte;
            let is_word = byte.is_ascii_alphanumeric() || byte == b'_';
            assert_eq!(!mask(&bytes, is_word_byte), u64::from(!is_word) << at);
        }
    }
}
