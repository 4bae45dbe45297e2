//! The messages on the executor's Unix socket: a [`Call`] as one line of JSON, then a [`Reply`] as one line.
//!
//! A connection may carry many calls. Every call can be repeated safely if its reply is lost.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};
use vigil_net::Network;

use crate::{Approval, Level, Plan, Refusal, Request, Verb};

/// Where the executor listens unless its file says otherwise.
pub const DEFAULT_SOCKET: &str = "/run/vigil-executor/socket";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Call {
    /// Answered with [`Reply::Status`].
    Status,
    /// Changes nothing. Answered with [`Reply::Plans`].
    Plan { requests: Vec<Request>, context: Context },
    /// Decides each submission by itself, and applies those that pass. Answered with [`Reply::Outcomes`], in which
    /// an irreversible action is still [`State::Applying`]; [`Call::List`] has its result later.
    Execute { submissions: Vec<Submission>, context: Context },
    /// Reverts actions, the last applied first, and verifies that. Answered with [`Reply::Outcomes`].
    Revert { ids: Vec<String>, cause: EndCause },
    /// Lists the actions whose revision is above `after`, in that order. Answered with [`Reply::Receipts`].
    List { after: u64 },
    /// Refuses new actions from now on. Active ones still expire. Answered with [`Reply::Status`].
    Stop,
    /// Ends a stop. The node cannot end the operator's. Answered with [`Reply::Status`].
    Resume,
}

/// Plans and outcomes are in the order of the call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    Status(Status),
    Plans(Vec<Result<Plan, Refusal>>),
    Outcomes(Vec<Outcome>),
    Receipts(Vec<Receipt>),
    /// The call as a whole was refused.
    Refused(Refusal),
}

/// What only the node knows. It adds to the executor's own guard rails, and cannot remove any.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Context {
    pub protected: Vec<Protected>,
    /// The ports that the node listens on, which isolation keeps open.
    pub ports: Vec<u16>,
    /// The host names of its peers in lower case, which must go on resolving.
    pub peer_names: Vec<String>,
}

/// Addresses that must not be blocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Protected {
    pub network: Network,
    pub reason: Protection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Protection {
    Loopback,
    /// Unspecified, broadcast and multicast addresses, which DHCP and neighbour discovery need.
    Special,
    OwnAddress,
    Gateway,
    Dns,
    Peer,
    Administrator,
    Allowlist,
}

/// A plan exactly as the executor returned it, with the approvals so far.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    pub plan: Plan,
    pub approvals: Vec<Approval>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The level is `observe`, so nothing was done.
    Observed,
    /// The level is `simulate`. Every check passed, and nothing was done.
    Simulated,
    /// Nothing was done yet. `approved_by` names the people whose signatures are valid and count.
    NeedsApproval {
        cause: ApprovalCause,
        approved_by: Vec<String>,
    },
    Refused(Refusal),
    /// The action is in the journal, through this call or an earlier one. Its state says how it went.
    Recorded(Box<Receipt>),
}

/// Why an action needs approval.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApprovalCause {
    Level,
    RateLimit,
    /// A person has recently reverted the same action.
    RecentlyReverted,
}

/// What the journal says about an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    pub request: Request,
    /// Grows with every change in this executor's journal.
    pub revision: u64,
    pub state: State,
    /// Empty if the action ran automatically.
    pub approved_by: Vec<String>,
    /// When the state last changed, in milliseconds since 1970.
    pub changed_ms: i64,
    /// The time left, if the action is active and has a duration.
    pub remaining_ms: Option<u64>,
    /// The last error, or a program's output.
    pub detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The intent is on disk, and the host may have changed.
    Applying,
    /// Applied and verified. It can be reverted.
    Active,
    /// An irreversible action was applied and verified.
    Done,
    /// The effect may still be there. The executor keeps trying to remove it.
    Reverting(EndCause),
    /// Verified to be gone, unless another active action has the same target.
    Reverted(EndCause),
    /// A reversible action has left nothing behind, and may be submitted again. Any other needs a new id.
    Failed,
    /// The executor ended during an irreversible action. Its result is unknown, and it is not repeated.
    Interrupted,
}

/// Why an action is reverted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndCause {
    Expired,
    /// A person asked. For an hour, the same action does not run automatically.
    Manual,
    /// A later step failed.
    Rollback,
    /// A guard rail has come to protect the target.
    Protected,
    /// The action itself failed.
    Failure,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    pub host: String,
    /// The id of the journal. Revisions start again when it changes.
    pub executor: String,
    pub revision: u64,
    pub levels: BTreeMap<Verb, Level>,
    /// The longest duration of each reversible action. An executor of `375b0c6` does not say.
    #[serde(default)]
    pub max_seconds: BTreeMap<Verb, u64>,
    pub approvals_required: u32,
    /// The public keys of each approver.
    pub approvers: BTreeMap<String, Vec<String>>,
    pub stopped_by_node: bool,
    pub stopped_by_operator: bool,
}

impl State {
    /// Whether the executor has nothing more to do for the action.
    pub fn has_ended(self) -> bool {
        !matches!(self, State::Applying | State::Active | State::Reverting(_))
    }
}

impl fmt::Display for State {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            State::Applying => "applying",
            State::Active => "active",
            State::Done => "done",
            State::Reverting(_) => "reverting",
            State::Reverted(EndCause::Expired) => "expired",
            State::Reverted(_) => "reverted",
            State::Failed => "failed",
            State::Interrupted => "interrupted",
        })
    }
}

impl fmt::Display for Protection {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Protection::Loopback => "a loopback address",
            Protection::Special => "an unspecified, broadcast or multicast address",
            Protection::OwnAddress => "this host's own address",
            Protection::Gateway => "this host's gateway",
            Protection::Dns => "this host's DNS server",
            Protection::Peer => "a peer of this node",
            Protection::Administrator => "an administrator's own address",
            Protection::Allowlist => "on the allowlist",
        })
    }
}
