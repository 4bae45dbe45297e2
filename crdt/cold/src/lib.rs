//! The objects of cold storage and their indexes: packing, naming, verifying, erasing from and searching them.
//!
//! Nothing here talks to a bucket. The runtime moves the bytes, and `vigil-fate` decides when.

pub mod index;
mod limits;
pub mod object;
pub mod pack;

use vigil_crdt::archive::ArchiveError;
use vigil_crdt::{BlockError, StoreError};

/// The reason why the bytes of an object are rejected.
#[derive(Debug, thiserror::Error)]
pub enum InvalidObject {
    #[error("its contents do not match its listing")]
    DiffersFromListing,
    #[error("its contents do not match its name")]
    DiffersFromName,
    #[error("it is empty")]
    Empty,
    #[error("no events are in it")]
    NoEvents,
    #[error("a header is missing in it")]
    MissingHeader,
    #[error("bodies are missing in it")]
    MissingBodies,
    #[error("block {seq} is not the one that is held here")]
    ForeignBlock { seq: u64 },
    #[error("it has other blocks than its name says")]
    OtherBlocks,
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    #[error(transparent)]
    Block(#[from] BlockError),
    /// The local headers to compare it with are unreadable.
    #[error(transparent)]
    Store(#[from] StoreError),
}
