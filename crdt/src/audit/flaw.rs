//! Tells what is wrong with a single stored item apart from a failure of the whole store.

use crate::error::BlockError;
use crate::store::StoreError;

/// What is wrong with a header, a body or a row of the local sequence.
#[derive(Debug, thiserror::Error)]
pub(super) enum Flaw {
    /// The store refuses to return it, for the reason in its [`StoreError::Corrupt`].
    #[error("{0}")]
    Corrupt(String),
    #[error("it is missing")]
    Missing,
    #[error("it belongs to another cluster")]
    OtherCluster,
    #[error("it belongs to another position")]
    OtherPosition,
    #[error("it does not link to the previous header")]
    Unlinked,
    /// It is readable, but not what its author signed.
    #[error(transparent)]
    Invalid(#[from] BlockError),
}

/// The outer error is a failure of the store, which ends the audit. The inner one concerns only this item.
pub(super) type Examined<T> = Result<Result<T, Flaw>, StoreError>;

/// Moves the corruption of a single row to the inner error.
pub(super) fn examined<T>(read: Result<T, StoreError>) -> Examined<T> {
    match read {
        Ok(read) => Ok(Ok(read)),
        Err(StoreError::Corrupt { why, .. }) => Ok(Err(Flaw::Corrupt(why))),
        Err(error) => Err(error),
    }
}

/// Retries a read once before reporting a flaw, because a body may be dropped or replaced between two reads.
pub(super) fn twice<T>(mut read: impl FnMut() -> Examined<T>) -> Examined<T> {
    match read()? {
        Ok(sound) => Ok(Ok(sound)),
        Err(_) => read(),
    }
}
