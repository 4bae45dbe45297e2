//! Reads and writes the files of a Delta table: Parquet files of rows, commits and checkpoints.
//!
//! `vigil export --fixed-schema` uses only the [`FileWriter`]. A node uses a [`Table`] on a [`Store`].

mod checkpoint;
mod data;
mod error;
mod log;
mod reader;
mod store;
mod table;

pub use data::{COLUMNS, FileWriter};
pub use error::TableError;
pub use reader::open_reader;
pub use store::{Store, StoreError};
pub use table::{Outcome, Sweep, Table};

#[cfg(test)]
mod tests;
