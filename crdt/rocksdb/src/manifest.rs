//! Removes table files from a store that no process has open, without reading them.
//!
//! RocksDB offers that only in its `ldb` tool: a compaction fails on a damaged file, and deleting the files of a range
//! skips the first level. So this appends the same record to the manifest as that tool. The manifest has the format of a
//! write-ahead log, and each of its records is a list of tagged varints.

use std::fs::{self};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use rocksdb::{DB, WriteBatch};
use vigil_os::Durability;

use crate::engine::family;
use crate::files::TableFile;
use crate::write_ahead::{BLOCK_BYTES, HEADER_BYTES, checksum};

const TAG_DELETED_FILE: u64 = 6;
const TAG_COLUMN_FAMILY: u64 = 200;
/// Types of the fragments of a record.
const WHOLE: u8 = 1;
const FIRST: u8 = 2;
const LAST: u8 = 4;
/// In a write batch, a sequence number, a count and the type of the first entry precede its column family.
const BATCH_FAMILY_AT: usize = 13;

/// The record that removes one file.
pub(crate) struct Removal(Vec<u8>);

impl Removal {
    /// `file` must not move to another level before the record is appended.
    pub(crate) fn of(database: &DB, file: &TableFile) -> Removal {
        // The binding reveals the id of a column family only in a batch, as a varint of one byte.
        let mut batch = WriteBatch::default();
        batch.delete_cf(family(database, file.table), []);
        let family_id = u64::from(batch.data()[BATCH_FAMILY_AT]);
        let number = file.name.trim_end_matches(".sst").parse().expect("table files are numbered");
        let mut record = Vec::new();
        for field in [TAG_COLUMN_FAMILY, family_id, TAG_DELETED_FILE, file.level.unsigned_abs().into(), number] {
            put_varint(&mut record, field);
        }
        Removal(record)
    }
}

/// Returns the path of the manifest in use.
pub(crate) fn current(dir: &Path) -> io::Result<PathBuf> {
    Ok(dir.join(fs::read_to_string(dir.join("CURRENT"))?.trim_end()))
}

/// Appends the records, all or none; durable on return. RocksDB deletes the files when it next opens the store.
pub(crate) fn remove_files(dir: &Path, removals: &[Removal]) -> io::Result<()> {
    let path = current(dir)?;
    let mut bytes = fs::read(&path)?;
    // RocksDB ignores an unfinished last record, which a full disk can leave, but refuses a manifest that goes on after
    // it. It writes a new manifest at every opening, so a later attempt succeeds.
    if !ends_whole(&bytes) {
        return Err(io::Error::other(format!("{} ends in an unfinished record", path.display())));
    }
    removals.iter().for_each(|Removal(record)| append(&mut bytes, record));
    let draft = dir.join("manifest.new");
    vigil_os::replace_through(&path, &draft, vigil_os::ORDINARY, Durability::Durable, |file| file.write_all(&bytes))?;
    Ok(())
}

/// Whether the last record of a log is complete, and nothing follows it.
fn ends_whole(log: &[u8]) -> bool {
    let mut rest = log.chunks(BLOCK_BYTES).next_back().unwrap_or_default();
    let mut last_kind = None;
    while let Some((&[_, _, _, _, low, high, kind], payload)) = rest.split_first_chunk() {
        let Some(next) = payload.get(usize::from(u16::from_le_bytes([low, high]))..) else { return false };
        rest = next;
        last_kind = Some(kind);
    }
    rest.is_empty() && matches!(last_kind, Some(WHOLE | LAST))
}

/// Appends a record that is much shorter than a block.
fn append(log: &mut Vec<u8>, record: &[u8]) {
    let left = BLOCK_BYTES - log.len() % BLOCK_BYTES;
    match left.checked_sub(HEADER_BYTES) {
        None => {
            log.resize(log.len() + left, 0);
            put_fragment(log, WHOLE, record);
        }
        Some(room) if room < record.len() => {
            put_fragment(log, FIRST, &record[..room]);
            put_fragment(log, LAST, &record[room..]);
        }
        Some(_) => put_fragment(log, WHOLE, record),
    }
}

fn put_fragment(log: &mut Vec<u8>, kind: u8, payload: &[u8]) {
    let covered = [&[kind], payload].concat();
    log.extend_from_slice(&checksum(&covered).to_le_bytes());
    log.extend_from_slice(&(payload.len() as u16).to_le_bytes());
    log.extend_from_slice(&covered);
}

fn put_varint(out: &mut Vec<u8>, mut number: u64) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_appended_to_a_manifest_whose_last_record_is_unfinished() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let path = dir.path().join("MANIFEST-000005");
        fs::write(dir.path().join("CURRENT"), "MANIFEST-000005\n").expect("writable");
        let mut log = Vec::new();
        put_fragment(&mut log, WHOLE, &vec![1; BLOCK_BYTES - 20]);
        let first_end = log.len();
        append(&mut log, &[9; 12]);
        for length in first_end..=log.len() {
            fs::write(&path, &log[..length]).expect("writable");
            let removed = remove_files(dir.path(), &[Removal(vec![7; 5])]);
            assert_eq!(removed.is_ok(), [first_end, log.len()].contains(&length), "{length}");
            assert_eq!(removed.is_err(), fs::read(&path).expect("readable") == log[..length], "{length}");
        }
    }

    #[test]
    fn no_fragment_crosses_the_end_of_a_block() {
        let appended = |left: usize| {
            let mut log = vec![1; BLOCK_BYTES - left];
            append(&mut log, &[9; 5]);
            (log.len() - BLOCK_BYTES, log.get(BLOCK_BYTES + HEADER_BYTES - 1).copied())
        };
        assert_eq!([12, 9, 7, 6].map(appended), [(0, None), (10, Some(LAST)), (12, Some(LAST)), (12, Some(WHOLE))]);
    }
}
