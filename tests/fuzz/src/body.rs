//! Stored bodies. A fuzzer cannot compute their checksums but a member can, so they are corrected first.

use vigil_crdt::stored::{self, Layout, RawCodec};
use vigil_crdt::testing::{self, Author};
use vigil_model::{Class, Reader};

const COUNT_BYTES: usize = 2;
const CHECKSUM_BYTES: usize = 8;
/// A row of the table has the stored length of its part at `LENGTH_OFFSET`, and ends with the part's checksum.
const ROW_BYTES: usize = 19;
const LENGTH_OFFSET: usize = 6;

pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let encode = |count| {
        let block = Author::new(1, 1).seal(Class::Logs, &testing::records(0..count));
        let (class, records, salts) = &block.bodies[0];
        stored::encode(*class, records, salts, Layout::Any, &RawCodec).0
    };
    vec![encode(1), encode(3), encode(33)]
}

/// A node stores its own encoding of a body that it has accepted, which must give the same records.
pub(crate) fn check(input: &[u8]) {
    let body = corrected(input).unwrap_or_else(|| input.to_vec());
    let Ok((salts, records)) = stored::decode(Class::Logs, &body, &RawCodec) else { return };
    let own = stored::encode(Class::Logs, &records, &salts, Layout::Any, &RawCodec);
    let (_, again) = stored::decode(Class::Logs, &own.0, &RawCodec).expect("it was just encoded");
    assert_eq!(again, records);
}

fn corrected(input: &[u8]) -> Option<Vec<u8>> {
    let (table, lengths) = (0..input.len()).find_map(|at| Some((at, part_lengths(&input[at..])?)))?;
    let mut body = input.to_vec();
    let mut row_end = table + COUNT_BYTES;
    let mut parts = &input[row_end + lengths.len() * ROW_BYTES + CHECKSUM_BYTES..];
    for (number, length) in (0_u16..).zip(lengths) {
        let part = parts.split_off(..length)?;
        row_end += ROW_BYTES;
        body[row_end - CHECKSUM_BYTES..row_end].copy_from_slice(&checksum(&[&number.to_le_bytes(), part].concat()));
    }
    let of_head = checksum(&body[..row_end]);
    body[row_end..row_end + CHECKSUM_BYTES].copy_from_slice(&of_head);
    Some(body)
}

/// Returns `None` unless the bytes are a table, followed by exactly its parts.
fn part_lengths(bytes: &[u8]) -> Option<Vec<usize>> {
    let count = usize::from(Reader(bytes).u16()?);
    let (rows, rest) = bytes[COUNT_BYTES..].split_at_checked(count * ROW_BYTES)?;
    let length_of = |row: &[u8]| Some(Reader(&row[LENGTH_OFFSET..]).u32()? as usize);
    let lengths: Vec<usize> = rows.chunks(ROW_BYTES).map(length_of).collect::<Option<_>>()?;
    (CHECKSUM_BYTES + lengths.iter().sum::<usize>() == rest.len()).then_some(lengths)
}

fn checksum(bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    *blake3::hash(bytes).as_bytes().first_chunk().expect("a hash is longer")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksums_are_those_of_the_encoder() {
        for seed in seeds() {
            assert_eq!(corrected(&seed), Some(seed));
        }
    }
}
