//! Indexes bodies in Tantivy, with one index partition per UTC day of event time.
//!
//! [`Partitions`] indexes and commits the durable blocks of the log; [`PartitionSnapshot`] is a snapshot that any thread can
//! query for postings. The log is the source of truth: a missing, foreign or damaged partition is dropped and rebuilt
//! by replaying the log. [`Reach`] reports what is unavailable in the meantime.

pub mod bench;
mod directory;
mod error;
mod indexers;
mod input;
pub mod limits;
mod lookup;
mod opening;
mod paged;
mod partition;
mod partitions;
mod progress;
mod reach;
mod readers;
mod replace;
mod schema;
mod segment;
mod snapshot;
mod words;
mod writer;

pub use error::IndexError;
pub use input::{Body, PartitionOptions, PurgeSource, Verify};
pub use partition::PartitionName;
pub use partitions::{PartitionReader, Partitions, Retired};
pub use reach::{BodySpan, Reach};
pub use snapshot::PartitionSnapshot;
