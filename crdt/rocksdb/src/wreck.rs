//! Reads what is left of a store that may be too damaged to open, without changing it.
//!
//! There are two scratch copies, made of hard links. One has all table files. The other lacks the damaged ones, because
//! a damaged file also hides the rows of older files in its range. Those may be superseded values: the caller checks
//! bodies against their headers, and an erasure whose old values are still in files is not finished, and is repeated.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use rustix::fs::{FlockOperation, fcntl_lock};
use vigil_crdt::engine::{Engine, EngineError, Op, Row, Table};
use vigil_crdt::{CommitError, StoreError};

use crate::damaged_files::named_file;
use crate::database::Setup;
use crate::error::{engine_failed, file_failed};
use crate::{Options, RocksEngine, checksums, files, format, manifest};

/// A read-only engine over the remains of a store.
pub struct Wreck {
    all: RocksEngine,
    rest: RocksEngine,
    /// The damaged files, and the tables to which they belong.
    damaged: BTreeSet<String>,
    damaged_tables: BTreeSet<Table>,
    _scratch: Scratch,
}

/// A directory that is removed on drop.
struct Scratch(PathBuf);

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.0) {
            tracing::warn!(%error, dir = %self.0.display(), "cannot remove a temporary directory");
        }
    }
}

impl Wreck {
    /// Keeps other processes from opening the store in `dir` until the file is closed.
    pub fn lock(dir: &Path) -> Result<File, StoreError> {
        let file = File::options()
            .create(true)
            .append(true)
            .open(dir.join("LOCK"))
            .map_err(|error| file_failed(dir, &error))?;
        match fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive) {
            Err(rustix::io::Errno::ACCESS | rustix::io::Errno::AGAIN) => {
                Err(StoreError::InUse(dir.display().to_string()))
            }
            // Any other error means a file system without locks.
            _ => Ok(file),
        }
    }

    /// Opens the store in `dir`, which must not be in use, and reads all its files. `scratch` must be on the same file
    /// system, and is replaced.
    pub fn open(dir: &Path, scratch: &Path, options: &Options) -> Result<Wreck, StoreError> {
        format::check_readable(dir, options.cipher.is_some())?;
        let _ = fs::remove_dir_all(scratch);
        fs::create_dir(scratch).map_err(|error| file_failed(scratch, &error))?;
        let scratch = Scratch(scratch.to_owned());
        let open = |dir: &Path| RocksEngine::open_with(dir, options, Setup::lenient(options));
        let all_dir = scratch.0.join("all");
        let rest_dir = scratch.0.join("rest");
        link_copy(dir, &all_dir).map_err(|error| file_failed(dir, &error))?;
        let mut damaged_tables = BTreeSet::new();
        let all = match open(&all_dir) {
            Err(StoreError::Damaged(why)) => {
                tracing::warn!(why, "the store does not open; listing its files anew");
                Setup::lenient(options).reconstruct_manifest(&all_dir).map_err(|error| engine_failed(&error))?;
                // RocksDB sets aside the files that it cannot read, without telling their tables.
                if !files::names(&all_dir.join("lost"), ".sst").is_empty() {
                    damaged_tables.extend(Table::ALL);
                }
                open(&all_dir)?
            }
            opened => opened?,
        };
        link_copy(&all_dir, &rest_dir).map_err(|error| file_failed(&all_dir, &error))?;
        let mut wreck =
            Wreck { all, rest: open(&rest_dir)?, damaged: BTreeSet::new(), damaged_tables, _scratch: scratch };
        wreck.leave_out_damaged()?;
        Ok(wreck)
    }

    /// Whether a file of this table is damaged or gone.
    pub fn is_damaged(&self, table: Table) -> bool {
        self.damaged_tables.contains(&table)
    }

    /// See [`RocksEngine::write_ahead_damage`].
    pub fn has_write_ahead_damage(&self) -> bool {
        self.all.write_ahead_damage().is_some()
    }

    fn leave_out_damaged(&mut self) -> Result<(), StoreError> {
        for table in Table::ALL {
            while let Err(error) = self.rest.reading(|database| checksums::read_table(database, table)) {
                let name = named_file(&error.why).filter(|name| error.damaged || is_lost(&self.rest.dir.join(name)));
                let Some(name) = name.map(str::to_owned).filter(|name| !self.damaged.contains(name)) else {
                    return Err(error.into());
                };
                tracing::warn!(file = name, why = error.why, "a file of the store is damaged");
                self.rest.remove_files(std::slice::from_ref(&name)).map_err(|error| engine_failed(&error))?;
                self.damaged.insert(name);
                self.damaged_tables.insert(table);
            }
        }
        Ok(())
    }

    fn is_from_damage(&self, error: &EngineError) -> bool {
        error.damaged || named_file(&error.why).is_some_and(|name| self.damaged.contains(name))
    }

    /// Lists rows from all files if possible, and otherwise from the intact ones.
    fn listing<T>(&self, list: impl Fn(&RocksEngine) -> Result<T, EngineError>) -> Result<T, EngineError> {
        list(&self.all).or_else(|error| if self.is_from_damage(&error) { list(&self.rest) } else { Err(error) })
    }
}

/// Whether a file is gone or has unreadable sectors, as opposed to being out of reach for now.
fn is_lost(path: &Path) -> bool {
    let read = File::open(path).and_then(|mut file| io::copy(&mut file, &mut io::sink()));
    read.is_err_and(|error| {
        error.kind() == io::ErrorKind::NotFound
            || rustix::io::Errno::from_io_error(&error) == Some(rustix::io::Errno::IO)
    })
}

/// Links the table files, which never change, and copies the few others that RocksDB needs.
fn link_copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    for name in files::names(from, ".sst") {
        fs::hard_link(from.join(&name), to.join(&name))
            .or_else(|_| fs::copy(from.join(&name), to.join(&name)).map(drop))?;
    }
    for name in files::names(from, ".log") {
        fs::copy(from.join(&name), to.join(&name))?;
    }
    let manifest = manifest::current(from).ok().filter(|path| path.is_file());
    for path in manifest.into_iter().flat_map(|manifest| [manifest, from.join("CURRENT")]) {
        fs::copy(&path, to.join(path.file_name().unwrap_or_default()))?;
    }
    Ok(())
}

fn read_only() -> CommitError {
    CommitError::Io("a damaged store is only read".to_owned())
}

impl Engine for Wreck {
    fn read<T>(&self, table: Table, key: &[u8], read: impl FnOnce(&[u8]) -> T) -> Result<Option<T>, EngineError> {
        let value = match self.all.read(table, key, <[u8]>::to_vec) {
            Err(error) if self.is_from_damage(&error) => {
                let older = self.rest.read(table, key, <[u8]>::to_vec)?;
                Some(older.ok_or(EngineError { damaged: true, ..error })?)
            }
            value => value?,
        };
        Ok(value.map(|value| read(&value)))
    }

    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, EngineError> {
        self.listing(|engine| engine.scan(table, from, limit))
    }

    fn last(&self, table: Table, bound: Option<&[u8]>) -> Result<Option<Row>, EngineError> {
        self.listing(|engine| engine.last(table, bound))
    }

    fn write(&self, _ops: &[Op<'_>], _sync: bool) -> Result<(), CommitError> {
        Err(read_only())
    }

    fn sync(&self) -> Result<(), CommitError> {
        Err(read_only())
    }

    fn heal(&self) -> Result<bool, CommitError> {
        Ok(false)
    }

    fn disk_bytes(&self) -> u64 {
        self.all.disk_bytes()
    }
}
