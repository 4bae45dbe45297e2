//! The storage engine interface of a store: ordered tables and atomic writes.

use std::borrow::Cow;

use vigil_model::Class;

use crate::store::{CommitError, StoreError};

/// The tables of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Table {
    /// Headers of blocks.
    Headers,
    /// Bodies of one class.
    Body(Class),
    /// The local sequence: blocks and backfills in the order in which they were stored.
    LocalSeq,
    /// A second copy of the local sequence rows of backfills. The other rows can be rebuilt from headers.
    Backfills,
    /// The head of each log.
    Frontier,
    /// Idempotency records of requests.
    Idempotency,
    /// Store-wide metadata.
    Meta,
}

impl Table {
    /// Every table.
    pub const ALL: [Table; 12] = [
        Table::Headers,
        Table::Body(Class::Control),
        Table::Body(Class::Audit),
        Table::Body(Class::Findings),
        Table::Body(Class::Logs),
        Table::Body(Class::Metrics),
        Table::Body(Class::Traces),
        Table::LocalSeq,
        Table::Backfills,
        Table::Frontier,
        Table::Idempotency,
        Table::Meta,
    ];

    /// Returns the table's on-disk name, which must never change.
    pub fn name(self) -> &'static str {
        match self {
            Table::Headers => "headers",
            Table::Body(Class::Control) => "body_control",
            Table::Body(Class::Audit) => "body_audit",
            Table::Body(Class::Findings) => "body_findings",
            Table::Body(Class::Logs) => "body_logs",
            Table::Body(Class::Metrics) => "body_metrics",
            Table::Body(Class::Traces) => "body_traces",
            Table::LocalSeq => "arrival",
            Table::Backfills => "fills",
            Table::Frontier => "frontier",
            Table::Idempotency => "idempotency",
            Table::Meta => "meta",
        }
    }
}

/// A write operation on one row or key range.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Op<'a> {
    pub table: Table,
    /// The row key, or the start of the range.
    pub key: Vec<u8>,
    /// Its new value; `None` removes it.
    pub value: Option<Cow<'a, [u8]>>,
    /// Exclusive end of a range deletion. Applies only to rows that existed before the write.
    pub until: Option<Vec<u8>>,
    /// The row already exists and shrinks or barely grows, so it is written even if there is no space for new data.
    pub rewrites: bool,
}

impl<'a> Op<'a> {
    /// Sets a row.
    pub fn put(table: Table, key: impl Into<Vec<u8>>, value: impl Into<Cow<'a, [u8]>>) -> Op<'a> {
        Op { table, key: key.into(), value: Some(value.into()), until: None, rewrites: false }
    }

    /// Overwrites an existing row with a value that is at most slightly longer.
    pub fn rewrite(table: Table, key: impl Into<Vec<u8>>, value: impl Into<Cow<'a, [u8]>>) -> Op<'a> {
        Op { rewrites: true, ..Op::put(table, key, value) }
    }

    /// Removes a row.
    pub fn delete(table: Table, key: impl Into<Vec<u8>>) -> Op<'a> {
        Op { table, key: key.into(), value: None, until: None, rewrites: false }
    }

    /// Removes every row in `from..until`.
    pub fn delete_range(table: Table, from: impl Into<Vec<u8>>, until: impl Into<Vec<u8>>) -> Op<'a> {
        Op { table, key: from.into(), value: None, until: Some(until.into()), rewrites: false }
    }

    /// Whether it writes a new body, as opposed to repairing existing data.
    pub fn is_data(&self) -> bool {
        matches!(self.table, Table::Body(_)) && self.value.is_some() && !self.rewrites
    }
}

/// A read error of an engine.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{why}")]
pub struct EngineError {
    /// True if the engine detected corruption; false if it failed as a whole.
    pub damaged: bool,
    /// The engine's error message.
    pub why: String,
}

impl From<EngineError> for StoreError {
    fn from(error: EngineError) -> StoreError {
        if error.damaged { StoreError::Damaged(error.why) } else { StoreError::Io(error.why) }
    }
}

/// A row: key and value.
pub type Row = (Vec<u8>, Vec<u8>);

/// The ordered tables underlying a store. All calls block.
pub trait Engine: Send + Sync + 'static {
    /// Reads one row in place.
    fn read<T>(&self, table: Table, key: &[u8], read: impl FnOnce(&[u8]) -> T) -> Result<Option<T>, EngineError>;

    /// Like [`Engine::read`], for a row that is not worth a place in the cache.
    fn read_uncached<T>(
        &self,
        table: Table,
        key: &[u8],
        read: impl FnOnce(&[u8]) -> T,
    ) -> Result<Option<T>, EngineError> {
        self.read(table, key, read)
    }

    /// Returns up to `limit` rows in ascending order, starting at the first key not below `from`.
    fn scan(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Row>, EngineError>;

    /// The keys of [`Engine::scan`].
    fn keys(&self, table: Table, from: &[u8], limit: usize) -> Result<Vec<Vec<u8>>, EngineError> {
        Ok(self.scan(table, from, limit)?.into_iter().map(|(key, _)| key).collect())
    }

    /// Returns the row with the highest key below `bound`, or the last row if there is no bound.
    fn last(&self, table: Table, bound: Option<&[u8]>) -> Result<Option<Row>, EngineError>;

    /// Applies the operations atomically and in order. When out of space, rejects new data but not repairs.
    fn write(&self, ops: &[Op<'_>], sync: bool) -> Result<(), CommitError>;

    /// Makes all earlier writes survive a machine crash.
    fn sync(&self) -> Result<(), CommitError>;

    /// Prepares for writing after a failed write. Returns true if the engine had to reopen, in which case a write that
    /// returned an error may have been applied after all.
    fn heal(&self) -> Result<bool, CommitError>;

    /// Reclaims the space of removed rows between two keys, if the engine needs a separate step for that.
    fn reclaim(&self, _table: Table, _from: &[u8], _until: &[u8]) -> Result<(), CommitError> {
        Ok(())
    }

    /// Frees the space of old values in these key ranges, `replaced_bytes` in all, if that is worth its cost. Returns
    /// whether they are gone.
    fn compact(
        &self,
        _table: Table,
        _keys: &[std::ops::Range<Vec<u8>>],
        _replaced_bytes: u64,
        _more_follows: bool,
    ) -> Result<bool, CommitError> {
        Ok(true)
    }

    /// See [`crate::LogStore::merge_small_files`].
    fn merge_small_files(&self) -> Result<(), CommitError> {
        Ok(())
    }

    /// Purges the superseded values of rows in these key ranges from all files. Some row of any table must have been
    /// written since the last flush. A no-op for engines whose writes leave no old values behind.
    fn purge(&self, _table: Table, _keys: Vec<std::ops::Range<Vec<u8>>>) -> Result<(), CommitError> {
        Ok(())
    }

    /// Returns the stored size in bytes.
    fn disk_bytes(&self) -> u64;
}
