//! The ways in which reading or writing a table fails. No message quotes a row.

use parquet::errors::ParquetError;
use vigil_lake::LogError;

use crate::StoreError;

/// An error in accessing a table. After one, the table must be opened again.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Log(#[from] LogError),
    #[error(transparent)]
    Parquet(#[from] ParquetError),
    #[error("{0} is missing")]
    Missing(String),
    #[error("{0} is damaged")]
    Damaged(String),
    #[error("{name} is not a part of a Delta log: {source}")]
    Malformed { name: String, source: serde_json::Error },
    #[error("the store overwrites objects despite `If-None-Match`, so concurrent commits would lose events")]
    Unconditional,
    #[error("another member has recorded in the table that this node was removed from the cluster")]
    Barred,
    #[error("other nodes kept changing the table first")]
    Contended,
}
