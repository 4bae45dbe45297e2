//! The ordered-table engine on RocksDB, including recovery from failed writes.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use rocksdb::checkpoint::Checkpoint;
use rocksdb::{
    ColumnFamily, DB, Direction, ErrorKind, FlushOptions, IteratorMode, ReadOptions, WriteBatch, WriteOptions,
};
use vigil_crdt::engine::{Engine, EngineError, Op, Row, Table};
use vigil_crdt::{CommitError, StoreError};

use crate::checksums::ScanPosition;
use crate::damaged_files::DamagedFiles;
use crate::database::Setup;
use crate::disk_space::{DiskSpace, disk_bytes};
use crate::encryption::ValueCipher;
use crate::error::{cannot_open, cannot_write, file_failed};
use crate::manifest::{self, Removal};
use crate::read_only::ShadowDir;
use crate::reclaim::{self, Reclaimer};
use crate::{Options, checksums, files, format, purge, write_ahead};

/// Bytes of bodies that [`RocksEngine::encrypt_some`] rewrites per call, while other writes are blocked.
const ENCRYPT_BATCH_BYTES: usize = 2 << 20;
/// Blocks that it examines per call.
const ENCRYPT_BATCH_ROWS: u64 = 1_000;

/// How long the removal of a file waits for a compaction. Reads wait with it.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The result of encrypting one batch of existing bodies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EncryptionBatch {
    /// Number of blocks examined.
    pub passed: u64,
    /// Number of unreadable bodies, which are left as they are.
    pub damaged: u64,
    /// The key to resume from; `None` at the end.
    pub next: Option<Vec<u8>>,
}

/// RocksDB, with one column family for each table.
pub struct RocksEngine {
    pub(crate) dir: PathBuf,
    guard: ValueCipher,
    setup: Setup,
    disk_space: DiskSpace,
    max_disk: Option<u64>,
    reclaimer: Reclaimer,
    /// `None` only if reopening failed even read-only.
    database: RwLock<Option<DB>>,
    /// A write failed, so RocksDB refuses writes until it is reopened.
    broken: AtomicBool,
    write_ahead_damage: Option<String>,
    /// The damage that has disabled compaction until its file is replaced.
    compaction_damage: Mutex<Option<String>>,
    pub(crate) damaged_files: DamagedFiles,
    /// Whether damage has failed a write since the store was last reopened.
    is_broken_by_damage: AtomicBool,
    /// Set for a read-only store. Last, so that it is removed after the database is closed.
    shadow: Option<ShadowDir>,
}

impl RocksEngine {
    /// Opens or creates the store in `dir`. A store written by a newer version is not touched.
    pub fn open(dir: &Path, options: &Options) -> Result<RocksEngine, StoreError> {
        let encrypted = options.cipher.is_some();
        format::check(dir, encrypted)?;
        let engine = RocksEngine::open_with(dir, options, Setup::new(options))?;
        format::raise(dir, encrypted)?;
        Ok(engine)
    }

    /// Opens the database, whatever its format file says.
    pub(crate) fn open_with(dir: &Path, options: &Options, setup: Setup) -> Result<RocksEngine, StoreError> {
        let write_ahead_damage = write_ahead::prepare_recovery(dir).map_err(|error| file_failed(dir, &error))?;
        let database = setup.open(dir).map_err(|error| cannot_open(dir, &error))?;
        Ok(RocksEngine {
            guard: ValueCipher::new(options.cipher.clone()),
            disk_space: DiskSpace::new(dir, options.max_disk, options.min_free),
            max_disk: options.max_disk,
            reclaimer: Reclaimer::default(),
            dir: dir.to_owned(),
            setup,
            database: RwLock::new(Some(database)),
            broken: AtomicBool::new(false),
            write_ahead_damage,
            compaction_damage: Mutex::default(),
            damaged_files: DamagedFiles::default(),
            is_broken_by_damage: AtomicBool::new(false),
            shadow: None,
        })
    }

    /// Opens a temporary mirror of the store in `dir`.
    pub(crate) fn open_apart(dir: &Path, options: &Options) -> Result<RocksEngine, StoreError> {
        let shadow = ShadowDir::of(dir)?;
        let mut engine = RocksEngine::open(shadow.dir(), options).map_err(|error| match error {
            StoreError::Io(why) => StoreError::Io(shadow.with_original_paths(&why)),
            StoreError::Full(why) => StoreError::Full(shadow.with_original_paths(&why)),
            StoreError::Damaged(why) => StoreError::Damaged(shadow.with_original_paths(&why)),
            error => error,
        })?;
        engine.write_ahead_damage = engine.write_ahead_damage().map(|damage| shadow.with_original_paths(damage));
        engine.shadow = Some(shadow);
        Ok(engine)
    }

    /// Describes the damage that opening found in the write-ahead logs. What followed it cannot be read.
    pub fn write_ahead_damage(&self) -> Option<&str> {
        self.write_ahead_damage.as_deref()
    }

    /// Describes the damage that keeps the store from merging its files.
    pub fn compaction_damage(&self) -> Option<String> {
        self.compaction_damage.lock().clone()
    }

    /// Returns the table files that reads or compactions found damaged, by name, each with the first error.
    pub fn damaged_files(&self) -> BTreeMap<String, String> {
        self.damaged_files.among(|name| self.dir.join(name).is_file())
    }

    /// Reads about `bytes` of rows, superseded ones too, to find damaged files. Returns where to continue, or `None` at
    /// the end. What follows damage in a table is skipped.
    pub fn scan_files(&self, from: &ScanPosition, bytes: usize) -> Option<ScanPosition> {
        self.reading(|database| from.read(database, bytes)).unwrap_or_else(|_| from.next_table())
    }

    /// Removes table files without reading them, which takes closing the database. Nothing else may write meanwhile.
    pub(crate) fn remove_files(&self, names: &[String]) -> Result<(), CommitError> {
        self.flush()?;
        let busy = || CommitError::Io("a compaction is running".to_owned());
        let mut slot = self.database.try_write_for(CLOSE_TIMEOUT).ok_or_else(busy)?;
        *slot = None;
        let removed = self.remove_from_closed(names);
        if removed.is_ok() && self.damaged_files().keys().all(|name| names.contains(name)) {
            self.compaction_damage.lock().take().inspect(|_| self.setup.resume_compacting());
        }
        self.open_into(&mut slot).inspect_err(|_| self.broken.store(true, Ordering::Relaxed))?;
        removed
    }

    /// Only a closed database moves no files between levels.
    fn remove_from_closed(&self, names: &[String]) -> Result<(), CommitError> {
        let database = self.setup.open_to_read(&self.dir).map_err(|error| cannot_write(&error))?;
        let live = files::live(&database).map_err(|error| cannot_write(&error))?;
        let chosen = live.iter().filter(|file| names.contains(&file.name));
        let removals: Vec<Removal> = chosen.map(|file| Removal::of(&database, file)).collect();
        drop(database);
        manifest::remove_files(&self.dir, &removals).map_err(|error| cannot_write(&error))
    }

    /// Reads every row as compaction would, except in deleted ranges; the error names the first damaged file.
    pub fn verify_checksums(&self) -> Result<(), EngineError> {
        self.reading(checksums::read_all)
    }

    /// Flushes all memtables to SST files.
    pub fn flush(&self) -> Result<(), CommitError> {
        self.writing(flush)
    }

    /// Creates a standalone copy of the current state in `dir`, which must not exist yet. SST files are hard-linked on
    /// the same file system and copied otherwise. Reads and writes continue.
    pub fn checkpoint(&self, dir: &Path) -> Result<(), CommitError> {
        let io = |why: &dyn std::fmt::Display| CommitError::Io(format!("{}: {why}", dir.display()));
        let database = self.database.read();
        let database = database.as_ref().ok_or_else(|| io(&"the store could not be opened again"))?;
        // A failure here does not mark the store itself as broken.
        let made = Checkpoint::new(database).and_then(|checkpoint| checkpoint.create_checkpoint(dir));
        made.map_err(|error| cannot_write(&error))?;
        format::copy(&self.dir, dir).map_err(|error| io(&error))
    }

    /// Encrypts a table's bodies that were written before there was a cipher, starting at key `from`. Nothing else may
    /// write meanwhile. An unreadable body is left as it is and does not affect others, because the row keys come from
    /// the header table.
    pub(crate) fn encrypt_some(&self, table: Table, from: &[u8]) -> Result<EncryptionBatch, CommitError> {
        self.disk_space.check_free(ENCRYPT_BATCH_BYTES as u64)?;
        let mut progress = EncryptionBatch::default();
        let mut batch = WriteBatch::default();
        let read = self.reading(|database| {
            let bodies = family(database, table);
            let mut headers = database.raw_iterator_cf(family(database, Table::Headers));
            headers.seek(from);
            for examined in 0.. {
                let Some(key) = headers.key() else { break };
                if batch.size_in_bytes() > ENCRYPT_BATCH_BYTES || examined == ENCRYPT_BATCH_ROWS {
                    progress.next = Some(key.to_vec());
                    break;
                }
                match database.get_pinned_cf(bodies, key) {
                    Ok(Some(body)) if self.guard.is_left_plain(&body) => {
                        batch.put_cf(bodies, key, self.guard.stored_form(table, key, &body));
                    }
                    Ok(_) => {}
                    Err(error) => {
                        tracing::warn!(%error, "cannot read an existing body; it stays unencrypted");
                        progress.damaged += 1;
                    }
                }
                progress.passed += 1;
                headers.next();
            }
            headers.status()
        });
        read.map_err(|error| CommitError::Io(error.why))?;
        if !batch.is_empty() {
            self.writing(|database| database.write(batch))?;
        }
        Ok(progress)
    }

    /// Decrypts a row.
    fn plain(&self, table: Table, (key, value): (Box<[u8]>, Box<[u8]>)) -> Row {
        let plain = match self.guard.plain(table, &key, &value) {
            Cow::Owned(plain) => plain,
            Cow::Borrowed(_) => value.into_vec(),
        };
        (key.into_vec(), plain)
    }

    pub(crate) fn reading<T>(&self, read: impl FnOnce(&DB) -> Result<T, rocksdb::Error>) -> Result<T, EngineError> {
        let database = self.database.read();
        let closed = || EngineError { damaged: false, why: "it could not be opened again".to_owned() };
        read(database.as_ref().ok_or_else(closed)?).map_err(|error| {
            let why =
                self.shadow.as_ref().map_or_else(|| error.to_string(), |it| it.with_original_paths(error.as_ref()));
            let damaged = error.kind() == ErrorKind::Corruption;
            if damaged {
                self.damaged_files.note(&why);
            }
            EngineError { damaged, why }
        })
    }

    fn writing(&self, write: impl FnOnce(&DB) -> Result<(), rocksdb::Error>) -> Result<(), CommitError> {
        let database = self.database.read();
        let closed = || CommitError::Io("it could not be opened again".to_owned());
        write(database.as_ref().ok_or_else(closed)?).map_err(|error| {
            self.note_damage(&error);
            self.broken.store(true, Ordering::Relaxed);
            cannot_write(&error)
        })
    }

    /// Disables compaction after it hit corrupt data, which makes RocksDB refuse writes. Without compaction the store
    /// keeps working until the file is replaced.
    fn note_damage(&self, error: &rocksdb::Error) {
        if error.kind() == ErrorKind::Corruption {
            tracing::error!(%error, "a file of the log is damaged: files are not merged until it is replaced");
            self.setup.stop_compacting();
            self.compaction_damage.lock().get_or_insert_with(|| error.to_string());
            self.damaged_files.note(error.as_ref());
            self.is_broken_by_damage.store(true, Ordering::Relaxed);
        }
    }

    fn reopen(&self) -> Result<(), CommitError> {
        let mut slot = self.database.write();
        // Before closing, so that reads continue if the files cannot be written.
        let damage = write_ahead::prepare_recovery(&self.dir)
            .map_err(|error| cannot_write(&format_args!("{}: {error}", self.dir.display())))?;
        // Close first, because RocksDB locks its directory.
        *slot = None;
        self.open_into(&mut slot)?;
        log_dropped(damage.as_deref());
        Ok(())
    }

    /// Opens the closed database, for reading only if it cannot be written.
    fn open_into(&self, slot: &mut Option<DB>) -> Result<(), CommitError> {
        match self.setup.open(&self.dir) {
            Ok(database) => *slot = Some(database),
            Err(error) => {
                *slot = self.setup.open_to_read(&self.dir).ok();
                return Err(cannot_write(&error));
            }
        }
        Ok(())
    }
}

/// Logs the damage of a write-ahead log. Opening removes that file, so nothing would report it later.
pub(crate) fn log_dropped(damage: Option<&str>) {
    if let Some(damage) = damage {
        tracing::error!("{damage}; what followed the damage is dropped");
    }
}

pub(crate) fn family(database: &DB, table: Table) -> &ColumnFamily {
    database.cf_handle(table.name()).expect("every table was opened with the database")
}

/// Flushes all tables in one atomic step.
fn flush(database: &DB) -> Result<(), rocksdb::Error> {
    let families = Table::ALL.map(|table| family(database, table));
    database.flush_cfs_opt(&families.each_ref(), &FlushOptions::default())
}

impl Engine for RocksEngine {
    fn read<T>(&self, table: Table, key: &[u8], read: impl FnOnce(&[u8]) -> T) -> Result<Option<T>, EngineError> {
        self.reading(|database| {
            let value = database.get_pinned_cf(family(database, table), key)?;
            Ok(value.map(|value| read(&self.guard.plain(table, key, &value))))
        })
    }

    fn read_uncached<T>(
        &self,
        table: Table,
        key: &[u8],
        read: impl FnOnce(&[u8]) -> T,
    ) -> Result<Option<T>, EngineError> {
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        self.reading(|database| {
            let value = database.get_pinned_cf_opt(family(database, table), key, &options)?;
            Ok(value.map(|value| read(&self.guard.plain(table, key, &value))))
        })
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, EngineError> {
        self.reading(|database| {
            let rows = database.iterator_cf(family(database, table), IteratorMode::From(from, Direction::Forward));
            rows.take(limit).map(|row| row.map(|row| self.plain(table, row))).collect()
        })
    }

    fn keys(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Vec<u8>>, EngineError> {
        self.reading(|database| {
            let mut rows = database.raw_iterator_cf(family(database, table));
            rows.seek(from);
            let mut keys = Vec::new();
            while keys.len() < limit
                && let Some(key) = rows.key()
            {
                keys.push(key.to_vec());
                rows.next();
            }
            rows.status().map(|()| keys)
        })
    }

    fn last(&self, table: Table, bound: Option<&[u8]>) -> Result<Option<Row>, EngineError> {
        self.reading(|database| {
            let mut options = ReadOptions::default();
            bound.into_iter().for_each(|bound| options.set_iterate_upper_bound(bound));
            let mut rows = database.iterator_cf_opt(family(database, table), options, IteratorMode::End);
            rows.next().transpose().map(|row| row.map(|row| self.plain(table, row)))
        })
    }

    fn write(&self, ops: &[Op<'_>], sync: bool) -> Result<(), CommitError> {
        self.disk_space.check_write(ops)?;
        let mut options = WriteOptions::default();
        options.set_sync(sync);
        self.writing(|database| {
            let removes_range = ops.iter().any(|op| op.until.is_some());
            let alone = || if removes_range { flush(database) } else { Ok(()) };
            alone()?;
            let mut batch = WriteBatch::default();
            for op in ops {
                match (&op.value, &op.until) {
                    (Some(value), _) => {
                        let at_rest = self.guard.stored_form(op.table, &op.key, value);
                        batch.put_cf(family(database, op.table), &op.key, at_rest);
                    }
                    (None, Some(until)) => batch.delete_range_cf(family(database, op.table), &op.key, until),
                    (None, None) => batch.delete_cf(family(database, op.table), &op.key),
                }
            }
            database.write_opt(batch, &options)?;
            // An SST file with both a deleted range and newer rows would span everything in between, and the next
            // compaction would rewrite the whole table.
            alone()
        })
    }

    fn sync(&self) -> Result<(), CommitError> {
        self.writing(|database| database.flush_wal(true))
    }

    fn heal(&self) -> Result<bool, CommitError> {
        if !self.broken.load(Ordering::Relaxed) {
            return Ok(false);
        }
        // After a full disk, reopening waits for space. Damage is another cause, and a node must start without space.
        if !self.is_broken_by_damage.swap(false, Ordering::Relaxed) {
            self.disk_space.check(0)?;
        }
        self.reopen()?;
        self.broken.store(false, Ordering::Relaxed);
        tracing::warn!(dir = %self.dir.display(), "the log was reopened after a failed write");
        Ok(true)
    }

    fn reclaim(&self, table: Table, from: &[u8], until: &[u8]) -> Result<(), CommitError> {
        self.writing(|database| {
            self.reclaimer.reclaim(database, table, from..until, self.max_disk.is_some())?;
            // Only the next write reports a failed compaction. If that were a real one, it would fail in every pass of
            // retention, instead of reopening the store first.
            database.write(WriteBatch::default())
        })
    }

    fn compact(
        &self,
        table: Table,
        keys: &[Range<Vec<u8>>],
        replaced_bytes: u64,
        more_follows: bool,
    ) -> Result<bool, CommitError> {
        let mut is_due = false;
        self.writing(|database| {
            is_due = self.setup.is_compacting()
                && reclaim::is_worth_compacting(database, table, replaced_bytes, more_follows, self.max_disk)?;
            if is_due {
                flush(database)?;
                for keys in keys {
                    database.compact_range_cf(family(database, table), Some(&keys.start), Some(&keys.end));
                }
            }
            Ok(())
        })?;
        Ok(is_due)
    }

    /// A row was written just before, so flushing starts a new write-ahead log.
    fn purge(&self, table: Table, keys: Vec<Range<Vec<u8>>>) -> Result<(), CommitError> {
        let older_logs = files::names(&self.dir, ".log").into_iter().collect();
        self.flush()?;
        let mut left = Ok(());
        self.writing(|database| {
            left = purge::purge(database, &self.dir, table, keys, &older_logs)?;
            Ok(())
        })?;
        left.map_err(|unpurged| CommitError::Io(unpurged.to_string()))
    }

    fn merge_small_files(&self) -> Result<(), CommitError> {
        if !self.setup.is_compacting() {
            return Ok(());
        }
        self.writing(|database| {
            self.reclaimer.reclaim_overdue(database);
            Table::ALL.into_iter().try_for_each(|table| files::merge_small(database, table, self.max_disk))
        })
    }

    fn disk_bytes(&self) -> u64 {
        disk_bytes(&self.dir)
    }
}
