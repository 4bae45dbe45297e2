//! Errors of creating, listing and restoring backups.

use std::path::{Path, PathBuf};

/// Why a backup operation failed.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// An operation on a file or directory failed.
    #[error("cannot {verb} {path}: {source}")]
    File {
        /// The operation that failed.
        verb: &'static str,
        path: PathBuf,
        source: std::io::Error,
    },
    /// A bucket cannot be used. That says nothing about the backups in it.
    #[error("{path}: {why}")]
    Bucket { path: PathBuf, why: String },
    /// A copy differs from its source.
    #[error("{0} does not read back as it was written; is the disk healthy?")]
    Torn(PathBuf),
    /// The manifest is invalid.
    #[error("{path} is not a valid backup manifest: {why}")]
    Manifest { path: PathBuf, why: String },
    /// The directory contains no backup.
    #[error("there is no backup in {0}")]
    Nothing(PathBuf),
    /// The target directory is not empty; a restore never overwrites.
    #[error("{path} is not empty{more}; name an empty or new directory")]
    NotEmpty {
        path: PathBuf,
        /// Extra detail for the message, such as that a node is running on it.
        more: &'static str,
    },
    /// Files of the backup do not match its manifest.
    #[error("the backup is damaged, and nothing was restored: {0}")]
    Damaged(String),
    /// The given key belongs to another node.
    #[error("found no backup of node {node}, whose key is in {path}")]
    ForeignKey {
        /// The key file.
        path: PathBuf,
        /// The node that the key belongs to.
        node: String,
    },
}

impl BackupError {
    /// Wraps the error of a reader, which may be one of a bucket.
    pub(crate) fn unreadable(path: &Path, error: std::io::Error) -> BackupError {
        error.downcast().unwrap_or_else(|error| BackupError::file("read", path, error))
    }

    /// Wraps an I/O error on a file.
    pub(crate) fn file(verb: &'static str, path: &Path, source: std::io::Error) -> BackupError {
        BackupError::File { verb, path: path.to_owned(), source }
    }
}
