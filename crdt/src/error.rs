//! Errors for invalid blocks, bodies, proofs, stored containers and rows.

use vigil_columns::ColumnError;
use vigil_model::{Cause, Class, HeaderError, LogId};

use crate::engine::EngineError;

/// An error in a block or one of its parts, with its location.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BlockError {
    /// The header does not continue the locally known chain.
    #[error("log {log} seq {seq}: {why}")]
    Chain {
        /// The expected log.
        log: LogId,
        /// The seq that the header claims.
        seq: u64,
        /// The check that failed.
        why: &'static str,
    },
    /// The header was not signed by its author.
    #[error("log {log} seq {seq}: {source}")]
    Header {
        log: LogId,
        seq: u64,
        /// The verification error.
        source: HeaderError,
    },
    /// The records are not the ones that the header commits to.
    #[error("body {class}: {why}")]
    Body {
        /// The class of the body.
        class: Class,
        /// What does not match.
        why: String,
    },
    /// Stored bytes do not match their checksum, or have an invalid layout.
    #[error("{0}")]
    Damaged(String),
    /// One part of a stored body is unreadable.
    #[error("part {number}: {source}")]
    Part { number: usize, source: PartError },
    /// The columns of a stored body are unreadable.
    #[error(transparent)]
    Columns(#[from] ColumnError),
    /// The two headers do not prove a fork.
    #[error("no fork: {0}")]
    NoFork(&'static str),
}

/// Why a part of a stored body is unreadable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PartError {
    #[error("the checksum does not match")]
    Checksum,
    #[error("codec {0} is not known here")]
    UnknownCodec(u8),
    /// The codec refused its bytes.
    #[error(transparent)]
    Codec(Cause),
    #[error("its length is wrong")]
    Length,
    #[error("the record lengths do not fit")]
    RecordLengths,
}

/// Why the row of a header is unreadable.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum HeaderRowError {
    #[error("it is missing")]
    Missing,
    /// The engine found its own file damaged there.
    #[error(transparent)]
    Engine(EngineError),
    #[error("the checksum does not match")]
    Checksum,
    #[error("it is cut off")]
    CutOff,
    #[error("layout {0} is not known here")]
    UnknownLayout(u64),
    #[error(transparent)]
    Header(#[from] HeaderError),
}

impl BlockError {
    pub(crate) fn damaged(why: impl Into<String>) -> BlockError {
        BlockError::Damaged(why.into())
    }
}
