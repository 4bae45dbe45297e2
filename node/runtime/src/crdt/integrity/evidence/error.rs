//! The reasons why a proof or the root of a log cannot be computed.

use vigil_backend::Absence;
use vigil_crdt::{BlockError, StoreError};
use vigil_model::LogId;
use vigil_verify::Fault;

use crate::base::task::TaskError;

#[derive(Debug, thiserror::Error)]
pub(super) enum ProofError {
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("the event cannot be read, because {0}")]
    Absent(Absence),
    #[error("the body of the event is malformed: {0}")]
    Malformed(#[from] BlockError),
    #[error("log {0} is not here")]
    UnknownLog(LogId),
    #[error("the header of block {seq} of log {log} is not here")]
    MissingHeader { log: LogId, seq: u64 },
    /// The caller chose a checkpoint by its number of blocks, and there is none.
    #[error("no checkpoint states {blocks} blocks of the event's log")]
    NoCheckpoint { blocks: u64 },
    #[error("the local data does not prove it: {0}")]
    Unproved(#[source] Fault),
    /// The proof is sound, but has no text form.
    #[error(transparent)]
    Unwritable(Fault),
    #[error(transparent)]
    Interrupted(#[from] TaskError),
}
