//! The states of an action.

use serde::{Deserialize, Serialize};

/// How far an action has come. The guide to actions explains each state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    #[default]
    Queued,
    AwaitingApproval,
    Running,
    Active,
    Done,
    Observed,
    Simulated,
    Reverting,
    Reverted,
    Expired,
    Denied,
    Refused,
    Superseded,
    Failed,
    Cancelled,
    TimedOut,
    /// Also a state of a later release.
    #[serde(other)]
    Unknown,
}

impl State {
    pub fn name(self) -> &'static str {
        match self {
            State::Queued => "queued",
            State::AwaitingApproval => "awaiting_approval",
            State::Running => "running",
            State::Active => "active",
            State::Done => "done",
            State::Observed => "observed",
            State::Simulated => "simulated",
            State::Reverting => "reverting",
            State::Reverted => "reverted",
            State::Expired => "expired",
            State::Denied => "denied",
            State::Refused => "refused",
            State::Superseded => "superseded",
            State::Failed => "failed",
            State::Cancelled => "cancelled",
            State::TimedOut => "timed_out",
            State::Unknown => "unknown",
        }
    }

    /// Whether it has not started, and still may.
    pub fn is_waiting(self) -> bool {
        matches!(self, State::Queued | State::AwaitingApproval)
    }

    /// Whether the executor has started it and is not finished with it.
    pub fn is_in_force(self) -> bool {
        matches!(self, State::Running | State::Active | State::Reverting)
    }

    pub fn is_open(self) -> bool {
        self.is_waiting() || self.is_in_force()
    }

    /// Whether its group is rolled back.
    pub fn is_failure(self) -> bool {
        matches!(self, State::Denied | State::Refused | State::Failed | State::TimedOut | State::Unknown)
    }
}

impl std::fmt::Display for State {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.pad(&self.name().replace('_', " "))
    }
}
