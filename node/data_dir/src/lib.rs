//! The data directory of a node: what it contains, who may read it, and what a restore must know about it.

mod disk_usage;
pub mod file_modes;
pub mod incarnations;
mod parts;
mod position_times;

use std::fs::{DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use rustix::fs::{FlockOperation, fcntl_lock};
use vigil_os::{Durability, PRIVATE};

pub use disk_usage::DiskUsage;
pub use parts::*;
pub use position_times::PositionTimes;

/// A failed operation on a file or directory.
#[derive(Debug, thiserror::Error)]
#[error("cannot {verb} {path}: {source}")]
pub struct FileError {
    pub verb: &'static str,
    pub path: PathBuf,
    pub source: io::Error,
}

impl FileError {
    pub fn new(verb: &'static str, path: &Path, source: io::Error) -> FileError {
        FileError { verb, path: path.to_owned(), source }
    }
}

/// `storage.encryption.*`: files with the master keys of the data directory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyFiles {
    /// `storage.encryption.key_file`
    pub key: Option<PathBuf>,
    /// `storage.encryption.old_key_file`: the previous key, during a rotation.
    pub old: Option<PathBuf>,
}

/// Whether another process holds the lock of the store in `log`.
pub fn is_in_use(log: &Path) -> bool {
    let Ok(file) = File::options().read(true).write(true).open(log.join("LOCK")) else { return false };
    fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive).is_err()
}

/// Creates a directory that only its owner can read, or takes the rights of others from an existing one.
pub fn make_private_dir(dir: &Path) -> Result<(), FileError> {
    DirBuilder::new().recursive(true).mode(0o700).create(dir).map_err(|error| FileError::new("create", dir, error))?;
    file_modes::tighten_data(dir);
    Ok(())
}

/// Writes a file that only its owner can read, syncing it before renaming it into place.
pub fn write_private(path: &Path, text: &str) -> Result<(), FileError> {
    vigil_os::replace(path, text.as_bytes(), PRIVATE, Durability::Durable)
        .map_err(|error| FileError::new("write", path, error))
}
