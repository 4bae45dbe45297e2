//! The reasons why a search for the events of an erasure fails.

use vigil_backend::ClusterFailure;
use vigil_encryption::EncryptionError;
use vigil_query::Denied;

use crate::base::task::TaskError;

/// A failed search. Its message goes to the log and into permanent records, so it never quotes the filter.
#[derive(Debug, thiserror::Error)]
pub(super) enum SearchError {
    #[error("the filter cannot be read")]
    UnreadableFilter,
    #[error(transparent)]
    NotPermitted(#[from] Denied),
    /// The cause is left out, because it may quote the filter.
    #[error("the query failed")]
    Query,
    /// The thread that searched cold storage ended early.
    #[error(transparent)]
    Interrupted(TaskError),
    /// No id could be drawn for a new request.
    #[error(transparent)]
    NoRequestId(#[from] EncryptionError),
    /// A control record was not written.
    #[error("{}", .0.message)]
    NotRecorded(ClusterFailure),
}
