//! The error that node operations return to the HTTP API.

use serde::{Deserialize, Serialize};

/// What kind of thing went wrong. `vigil-api` chooses the HTTP status from it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FailureKind {
    /// The request is wrong, whatever the state of the node.
    Invalid,
    /// The caller has not proved who they are.
    Unauthenticated,
    /// The caller may not do this.
    Forbidden,
    /// The request names something that does not exist.
    NotFound,
    /// The request does not fit the current state.
    Conflict,
    /// The request exceeds a size limit.
    TooLarge,
    /// The caller asked for a complete result, and there is only a partial one.
    Incomplete,
    /// The node is doing as much of this work as it may.
    Busy,
    /// A fault of the node itself.
    #[default]
    Internal,
    /// Another node or service gave an unusable answer.
    Upstream,
    /// The node cannot do this now, but may later.
    Unavailable,
    /// Something did not happen in time. It may still happen.
    Timeout,
    /// A disk is full.
    NoSpace,
}

/// An error of a cluster operation: a machine-readable code, a message and a hint.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, thiserror::Error)]
#[error("{message}")]
pub struct ClusterFailure {
    /// Error code, such as `ticket_used`, `ticket_expired`, `wrong_cluster`, `unreachable`.
    pub code: String,
    /// Decides the status of the response, and is not part of its body.
    #[serde(skip)]
    pub kind: FailureKind,
    /// What went wrong.
    pub message: String,
    /// Suggested fix.
    pub hint: String,
}

/// Builds a failure.
pub fn fail(kind: FailureKind, code: &str, message: &str, hint: &str) -> ClusterFailure {
    ClusterFailure { code: code.to_owned(), kind, message: message.to_owned(), hint: hint.to_owned() }
}
