//! The *lake*: events as [Delta tables](https://github.com/delta-io/delta/blob/master/PROTOCOL.md) of Parquet files,
//! for engines such as Spark, Trino, DuckDB and ClickHouse.
//!
//! This crate defines the [`Row`], the [`Action`]s of the table's log, and when a [`Change`] may be committed on top of
//! a [`Snapshot`]. `vigil-lake-parquet` reads and writes the files.

mod action;
mod change;
mod file;
pub mod limits;
mod merge;
mod row;
mod snapshot;

pub use action::{Action, Metadata, first_commit, parse_commit, uuid, write_commit};
pub use change::{Change, Conflict};
pub use file::{Contents, DataFile, READER_GRACE, STAGING_DIRECTORY, is_data_file};
pub use merge::next_merge;
pub use row::{Row, RowError};
pub use snapshot::{LogError, Snapshot};
