//! Converts between texts that are IPv4 addresses and their numbers.

use crate::strings::Strings;

/// The text of each octet with a dot after it, and the length of that.
const OCTETS: [([u8; 4], usize); 256] = {
    let mut octets = [([0; 4], 0); 256];
    let mut octet = 0;
    while octet < 256 {
        let [hundreds, tens, ones] = [digit(octet / 100), digit(octet / 10), digit(octet)];
        octets[octet] = match octet {
            0..10 => ([ones, b'.', 0, 0], 2),
            10..100 => ([tens, ones, b'.', 0], 3),
            _ => ([hundreds, tens, ones, b'.'], 4),
        };
        octet += 1;
    }
    octets
};
/// The room for four [`OCTETS`].
const ADDRESS_BYTES: usize = 16;

const fn digit(number: usize) -> u8 {
    b'0' + (number % 10) as u8
}

/// Returns `None` unless all texts are addresses. The standard parser takes only one spelling of each.
pub(crate) fn numbers_of(texts: &[&[u8]]) -> Option<Vec<i64>> {
    let number = |text: &&[u8]| {
        let address: std::net::Ipv4Addr = str::from_utf8(text).ok()?.parse().ok()?;
        Some(i64::from(address.to_bits()))
    };
    texts.iter().map(number).collect()
}

/// The inverse of [`numbers_of`]. The standard formatter takes ten times as long.
pub(crate) fn texts_of(numbers: &[i64]) -> Strings {
    let mut bytes = vec![0; ADDRESS_BYTES * numbers.len()];
    let mut end = 0;
    let write = |number: &i64| {
        for octet in (*number as u32).to_be_bytes() {
            let (text, len) = OCTETS[usize::from(octet)];
            bytes[end..end + text.len()].copy_from_slice(&text);
            end += len;
        }
        end -= ".".len();
        end as u32
    };
    let ends = numbers.iter().map(write).collect();
    bytes.truncate(end);
    Strings { bytes, ends }
}

/// Whether `part` can occur in an address.
pub(crate) fn may_contain(part: &str) -> bool {
    part.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}
