//! The reasons why a store is not rebuilt.

use std::path::PathBuf;

use vigil_crdt::{CommitError, StoreError};

use crate::base::error::RunError;

/// Why a rebuild, or accepting its loss, changed nothing.
#[derive(Debug, thiserror::Error)]
pub enum RebuildError {
    #[error("{0} holds no store")]
    NoStore(PathBuf),
    #[error("the last rebuild still waits for peers; start the node, or run `vigil rebuild --accept-loss` first")]
    Unfinished,
    /// The damaged store or the new one does not open.
    #[error(transparent)]
    Open(#[from] StoreError),
    #[error(transparent)]
    Copy(#[from] CommitError),
    #[error("{0} has no rebuild whose loss could be accepted")]
    NothingToAccept(PathBuf),
    #[error("the damaged store may have readable events; stop the node and add --data-dir to save them")]
    UnsavedEvents,
    /// One of the others, as a running node has reported it in its status.
    #[error("{0}")]
    Reported(String),
}

impl From<RebuildError> for RunError {
    fn from(error: RebuildError) -> RunError {
        RunError::Rebuild(error.into())
    }
}
