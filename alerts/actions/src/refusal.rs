//! Why an executor does not do something. A refusal means that nothing on the host has changed.

use serde::{Deserialize, Serialize};

use crate::InvalidAction;

/// A kind for programs, and a sentence for people.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Refusal {
    pub kind: RefusalKind,
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RefusalKind {
    /// The call or the request is malformed.
    Invalid,
    /// The executor's file does not allow it.
    NotAllowed,
    /// A guard rail protects the target.
    Protected,
    /// The target, or the action to revert, does not exist.
    NotFound,
    /// The target or the plan is no longer what was approved. A new plan needs new approvals.
    Changed,
    /// The plan is too old.
    Expired,
    /// All actions are stopped.
    Stopped,
    /// The action cannot be reverted.
    Irreversible,
    /// The host cannot do it now. A later attempt may succeed.
    Unavailable,
    /// A kind of a later release.
    #[serde(other)]
    Other,
}

impl RefusalKind {
    pub fn because(self, message: impl ToString) -> Refusal {
        Refusal { kind: self, message: message.to_string() }
    }
}

impl From<InvalidAction> for Refusal {
    fn from(error: InvalidAction) -> Refusal {
        RefusalKind::Invalid.because(error)
    }
}
