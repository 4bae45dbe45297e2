//! The replicated data structures, which always merge without conflict.
//!
//! A node's log is a chain of signed blocks ([`chain`]); each body is a salted Merkle tree ([`merkle`], [`body`]). A
//! node's knowledge of all logs is a [`replica`], a join-semilattice. It is stored in a [`LogStore`]; [`memory`] is the
//! reference model that every engine must match.

mod dropped;
mod dropping;
mod erasing;
mod error;
pub mod limits;
mod local_seq;
mod missing;
mod packs;
mod plan;
mod pruning;
mod reading;
mod recovery;
mod reopening;
mod repairing;
mod retiring;
mod rows;
mod shared_map;
mod store;
mod table_store;

pub mod archive;
pub mod audit;
pub mod body;
pub mod chain;
pub mod compaction;
pub mod control;
pub mod engine;
pub mod headers;
pub mod memory;
pub mod merkle;
pub mod replica;
pub mod salvage;
pub mod stored;
pub mod subtrees;
pub mod suite;
pub mod testing;
pub mod transfer;

pub use dropped::{Deletion, Dropped};
pub use error::{BlockError, PartError};
pub use missing::Missing;
pub use pruning::{Prunable, PrunedHeaders, Summary, Waiver};
pub use reopening::Reopened;
pub use store::{
    BlockEntry, Cleared, Commit, CommitBackfill, CommitBlock, CommitError, EncodedBody, IdempotencyKey, IdempotencyRow,
    LogExtent, LogHead, LogStore, PlacedBlock, Recovered, Retired, STORE_FORMAT, StoreError, StoreStats,
};
pub use stored::Layout;
pub use table_store::KeyedStore;
