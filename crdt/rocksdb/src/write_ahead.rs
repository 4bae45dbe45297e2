//! Finds damage in RocksDB's write-ahead logs, which RocksDB drops silently together with everything after it.
//!
//! A log consists of blocks of 32 KiB. Each holds whole records: a checksum (4 bytes), a length (2), a type (1) and the
//! payload.

use std::fs::{self, File};
use std::io;
use std::ops::RangeInclusive;
use std::os::unix::fs::FileExt;
use std::path::Path;

use crate::files;

pub(crate) const BLOCK_BYTES: usize = 32 << 10;
pub(crate) const HEADER_BYTES: usize = 7;
const TYPE_AT: usize = 6;
/// The types that are written with this store's options: a whole batch, and its first, middle and last fragment.
const TYPES: RangeInclusive<u8> = 1..=4;
/// A type that has no meaning to RocksDB.
const UNKNOWN_TYPE: u8 = 0x7f;
/// Size of a log with one empty batch, which recovery creates before it deletes the older logs.
const EMPTY_LOG_BYTES: usize = 19;

/// A damaged record.
struct Damage {
    file: String,
    offset: usize,
    record_type: u8,
    /// Only zeros follow, and no later file has rows. A power failure leaves that, and so does a disk that loses writes.
    is_zeroed_end: bool,
}

impl Damage {
    fn describe(&self, dir: &Path) -> String {
        format!("the write-ahead log {} is damaged at byte {}", dir.join(&self.file).display(), self.offset)
    }
}

/// Describes the first damage in the write-ahead logs of a store that no process has open.
pub fn write_ahead_damage(dir: &Path) -> Option<String> {
    find(dir).first().map(|damage| damage.describe(dir))
}

/// Like [`write_ahead_damage`], and turns damaged record types into plain checksum errors. RocksDB 11.8 takes some types
/// for those of a recycled log, and then reads the same record for ever. It skips zeroed records, which would leave a
/// gap.
pub(crate) fn prepare_recovery(dir: &Path) -> io::Result<Option<String>> {
    let found = find(dir);
    let misleads = |damage: &&Damage| !TYPES.contains(&damage.record_type) && !damage.is_zeroed_end;
    for Damage { file, offset, .. } in found.iter().filter(misleads) {
        File::options().write(true).open(dir.join(file))?.write_all_at(&[UNKNOWN_TYPE], (offset + TYPE_AT) as u64)?;
    }
    Ok(found.first().map(|damage| damage.describe(dir)))
}

/// Returns the first damaged record of each block, in order. RocksDB reports files that cannot be read.
fn find(dir: &Path) -> Vec<Damage> {
    let mut found = Vec::new();
    let mut may_be_unfinished = true;
    for file in files::names(dir, ".log").into_iter().rev() {
        let bytes = fs::read(dir.join(&file)).unwrap_or_default();
        let written = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        for (number, block) in bytes.chunks(BLOCK_BYTES).enumerate().rev() {
            let start = number * BLOCK_BYTES;
            found.extend(first_damaged(block, may_be_unfinished).map(|at| Damage {
                file: file.clone(),
                offset: start + at,
                record_type: block[at + TYPE_AT],
                is_zeroed_end: may_be_unfinished && start + at >= written,
            }));
        }
        may_be_unfinished &= written <= EMPTY_LOG_BYTES;
    }
    found.reverse();
    found
}

/// Returns the offset of a block's first damaged record. An unfinished last record may be left by a crash.
fn first_damaged(block: &[u8], may_be_unfinished: bool) -> Option<usize> {
    let mut at = 0;
    while let Some(&[c0, c1, c2, c3, low, high, record_type]) = block[at..].first_chunk() {
        let end = at + HEADER_BYTES + usize::from(u16::from_le_bytes([low, high]));
        let expected = u32::from_le_bytes([c0, c1, c2, c3]);
        let Some(covered) = block.get(at + TYPE_AT..end) else {
            let is_unfinished = may_be_unfinished && end <= BLOCK_BYTES && TYPES.contains(&record_type);
            let has_wrong_length = is_unfinished && starts_with_record(&block[at + TYPE_AT..], expected);
            return (!is_unfinished || has_wrong_length).then_some(at);
        };
        if checksum(covered) != expected {
            return Some(at);
        }
        at = end;
    }
    None
}

/// Whether some prefix of the bytes has this checksum. The record is then whole, although its length says otherwise.
fn starts_with_record(bytes: &[u8], expected: u32) -> bool {
    let mut crc = 0;
    bytes.iter().any(|byte| {
        crc = crc32c::crc32c_append(crc, &[*byte]);
        masked(crc) == expected
    })
}

/// RocksDB's masked CRC-32C.
pub(crate) fn checksum(bytes: &[u8]) -> u32 {
    masked(crc32c::crc32c(bytes))
}

fn masked(crc: u32) -> u32 {
    crc.rotate_right(15).wrapping_add(0xa282_ead8)
}
