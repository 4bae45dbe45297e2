//! Sorts the errors of RocksDB and of the file system into those of the store.
//!
//! RocksDB's bindings give a broad kind and a message, but no error number. This is the only place that reads the words
//! of such a message to tell what happened.

use std::io;
use std::path::Path;

use rocksdb::ErrorKind;
use vigil_crdt::{CommitError, StoreError};

use crate::{files, manifest};

const DISK_FULL: &str = "No space left";
const QUOTA_EXCEEDED: &str = "Disk quota exceeded";
/// How the message starts when another process, or this one, has the database open.
const LOCKED: [&str; 2] = ["IO error: While lock file", "IO error: lock hold by current process"];

/// Converts a failed operation on a file or directory.
pub(crate) fn file_failed(path: &Path, error: &io::Error) -> StoreError {
    of_io_kind(error.kind(), format!("{}: {error}", path.display()))
}

/// Like [`file_failed`], with a message of the caller's.
pub(crate) fn of_io_kind(kind: io::ErrorKind, message: String) -> StoreError {
    if kind == io::ErrorKind::StorageFull { StoreError::Full(message) } else { StoreError::Io(message) }
}

/// Converts an error that is neither damage nor a lock, and that may quote RocksDB.
pub(crate) fn engine_failed(error: &dyn std::error::Error) -> StoreError {
    let text = error.to_string();
    if text.contains(DISK_FULL) { StoreError::Full(text) } else { StoreError::Io(text) }
}

pub(crate) fn cannot_open(dir: &Path, error: &rocksdb::Error) -> StoreError {
    let text = error.to_string();
    if LOCKED.iter().any(|start| text.starts_with(start)) {
        return StoreError::InUse(dir.display().to_string());
    }
    let has_manifest = manifest::current(dir).is_ok_and(|path| path.is_file());
    let has_lost_manifest = !has_manifest && !files::names(dir, ".sst").is_empty();
    if error.kind() == ErrorKind::Corruption || has_lost_manifest {
        return StoreError::Damaged(text);
    }
    engine_failed(error)
}

pub(crate) fn cannot_write(error: &dyn std::fmt::Display) -> CommitError {
    let text = error.to_string();
    let is_full = text.contains(DISK_FULL) || text.contains(QUOTA_EXCEEDED);
    if is_full { CommitError::Full(text) } else { CommitError::Io(text) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_is_told_from_other_failures() {
        let full = io::Error::from(rustix::io::Errno::NOSPC);
        assert!(matches!(file_failed(Path::new("log"), &full), StoreError::Full(_)));
        assert!(matches!(engine_failed(&full), StoreError::Full(_)));
        let broken = io::Error::from(rustix::io::Errno::IO);
        assert!(matches!(file_failed(Path::new("No space left on device"), &broken), StoreError::Io(_)));
        assert!(matches!(engine_failed(&broken), StoreError::Io(_)));
    }
}
