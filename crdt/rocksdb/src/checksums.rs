//! Verifies the checksums of a store's files, at once or in steps. Nothing is written, and no key is needed.

use std::path::Path;

use rocksdb::{DB, DBRecoveryMode, Error, ReadOptions};
use vigil_crdt::engine::Table;

use crate::engine::family;
use crate::write_ahead_damage;

/// Why a store's files do not verify.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChecksumError {
    /// See [`write_ahead_damage`].
    #[error("{0}")]
    WriteAheadLog(String),
    #[error(transparent)]
    Unreadable(#[from] Error),
}

/// Reads every row of a store that no process has open; the error names the first damaged file.
pub fn verify_checksums(dir: &Path) -> Result<(), ChecksumError> {
    if let Some(damage) = write_ahead_damage(dir) {
        return Err(ChecksumError::WriteAheadLog(damage));
    }
    Ok(read_all(&open(dir)?)?)
}

/// Reads every row, superseded ones too. RocksDB skips deleted ranges.
pub(crate) fn read_all(database: &DB) -> Result<(), Error> {
    Table::ALL.into_iter().try_for_each(|table| read_table(database, table))
}

/// Like [`read_all`], for one table.
pub(crate) fn read_table(database: &DB, table: Table) -> Result<(), Error> {
    let mut rows = database.raw_iterator_cf(family(database, table));
    rows.seek_to_first();
    while rows.valid() {
        rows.next();
    }
    rows.status()
}

/// Where a scan of all tables continues.
#[derive(Clone, Debug, Default)]
pub struct ScanPosition {
    /// Index into [`Table::ALL`].
    table: usize,
    key: Vec<u8>,
}

impl ScanPosition {
    /// Returns the start of the next table, or `None` after the last.
    pub(crate) fn next_table(&self) -> Option<ScanPosition> {
        (self.table + 1 < Table::ALL.len()).then(|| ScanPosition { table: self.table + 1, key: Vec::new() })
    }

    /// Reads about `bytes` of rows from here on, and returns where to continue.
    pub(crate) fn read(&self, database: &DB, bytes: usize) -> Result<Option<ScanPosition>, Error> {
        let mut options = ReadOptions::default();
        // A cached block is not read from disk again, which would hide damage from the next scan.
        options.fill_cache(false);
        let mut rows = database.raw_iterator_cf_opt(family(database, Table::ALL[self.table]), options);
        rows.seek(&self.key);
        let mut read = 0;
        while let Some((key, value)) = rows.item() {
            if read >= bytes {
                return Ok(Some(ScanPosition { table: self.table, key: key.to_vec() }));
            }
            read += key.len() + value.len();
            rows.next();
        }
        rows.status().map(|()| self.next_table())
    }
}

fn open(dir: &Path) -> Result<DB, Error> {
    let mut options = rocksdb::Options::default();
    options.set_wal_recovery_mode(DBRecoveryMode::TolerateCorruptedTailRecords);
    // Same as the store's setting. Without it, RocksDB tries to edit a manifest that tracks a write-ahead log, and
    // crashes when read-only.
    options.set_track_and_verify_wals_in_manifest(true);
    options.set_max_open_files(20);
    options.set_table_cache_num_shard_bits(0);
    DB::open_cf_for_read_only(&options, dir, Table::ALL.map(Table::name), false)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This happens in a checkpoint taken during a flush, and after a crash during one.
    #[test]
    fn checksums_are_verified_while_the_manifest_tracks_a_write_ahead_log() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let names = Table::ALL.map(Table::name);
        let mut options = rocksdb::Options::default();
        options.create_if_missing(true);
        options.create_missing_column_families(true);
        options.set_track_and_verify_wals_in_manifest(true);
        let database = DB::open_cf(&options, dir.path(), names).expect("an empty directory");
        let [flushed, waiting] = [0, 1].map(|n| database.cf_handle(names[n]).expect("it was made"));
        for table in [flushed, waiting] {
            database.put_cf(table, "key", "value").expect("there is room");
        }
        database.flush_cf(flushed).expect("there is room");
        drop(database);
        assert_eq!(verify_checksums(dir.path()), Ok(()));
    }
}
