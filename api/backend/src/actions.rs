//! Interface and types for response actions: requests, approvals, reverts and the stop.

use std::collections::BTreeMap;
use std::net::IpAddr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_actions::{Approval, Plan};

use crate::open_enum::open_enum;
use crate::{Boxed, ClusterFailure, TimelineEntryStatus};

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

/// The operations of a node on the actions of all members. A change resolves once it is in this node's log.
pub trait ActionBackend: Send + Sync {
    /// Resolves once the node has read the actions from its log after a start.
    fn loaded(&self) -> Answer<()>;

    /// Says what an action would do, and changes no host.
    fn plan(&self, order: ActionOrder) -> Answer<ActionPreview>;

    /// Queues actions. If one of them is invalid, none is queued.
    fn request_all(&self, orders: Vec<ActionOrder>) -> Answer<Vec<ActionView>>;

    /// Queues one action.
    fn request(&self, order: ActionOrder) -> Answer<ActionView> {
        let queued = self.request_all(vec![order]);
        Box::pin(async { Ok(queued.await?.remove(0)) })
    }

    /// Finds an action by its id or a prefix of it.
    fn action(&self, id: &str) -> Result<ActionView, ClusterFailure>;

    /// Lists actions, the newest first.
    fn actions(&self, filter: &ActionFilter) -> ActionList;

    /// Whether a recent action has this login name as its requester or among its approvers.
    fn names_person(&self, name: String) -> Answer<bool>;

    /// Records a decision, and waits briefly for its effect.
    fn decide(&self, id: String, decision: ActionDecision, by: ActionCaller) -> Answer<ActionView>;

    /// Reverts an action and the others of its group, the last applied first, and cancels those that wait.
    fn roll_back(&self, id: String, reason: String) -> Answer<()>;

    /// Stops all actions, and waits briefly for the connected members to confirm that.
    fn stop_all(&self) -> Answer<ActionStop>;

    /// Ends every stop that this node knows of.
    fn resume(&self) -> Answer<ActionStop>;

    /// Protects an address from which an administrator uses this node.
    fn note_administrator(&self, address: IpAddr);
}

/// An action to plan or to queue.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ActionRequest {
    /// `block`, `block_domain`, `quarantine`, `disable_user`, `restart`, `kill`, `run` or `isolate`.
    pub verb: String,
    /// The address, domain, path, user, service, process or program.
    pub target: String,
    /// The arguments of the program, for `run`.
    pub arguments: Vec<String>,
    /// How long the effect lasts, such as `1h`; by default, what the executor's file says.
    pub duration: Option<String>,
    /// The member on whose host it runs; this node by default.
    pub node: Option<String>,
    /// `observe`, `simulate`, `approve` or `automatic` (the default). The host's level applies if it is lower.
    pub level: Option<String>,
    /// Actions with a higher priority start first.
    pub priority: i32,
    /// How often a failed attempt is repeated.
    pub retries: u32,
    /// The ids of actions that must succeed first.
    pub after: Vec<String>,
    /// If one action of a group fails, the others are reverted. By default, the group of the first action in `after`.
    pub group: String,
    /// The id of the incident in whose timeline it appears.
    pub incident: String,
    pub reason: String,
    /// The name of the person, unless a user is signed in.
    pub by: Option<String>,
}

/// A request with its author.
#[derive(Clone, Debug, PartialEq)]
pub struct ActionOrder {
    pub request: ActionRequest,
    pub by: Requester,
    /// Orders with the same key and node are one action.
    pub key: Option<String>,
}

/// Who asks for an action.
#[derive(Clone, Debug, PartialEq)]
pub enum Requester {
    Person(ActionCaller),
    /// A policy, with the person who has started its run, if any.
    Policy {
        name: String,
        started_by: Option<String>,
    },
}

/// The person behind an HTTP request.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ActionCaller {
    /// As recorded: `user:ID`, or a token's name.
    pub actor: String,
    /// The name that is compared with those of the approvers.
    pub name: String,
    pub address: Option<IpAddr>,
}

/// What a person decides about an action. The texts are reasons.
#[derive(Clone, Debug, PartialEq)]
pub enum ActionDecision {
    Approve(Approval),
    Deny(String),
    Revert(String),
}

open_enum! {
    /// How far an action has come.
    pub enum ActionState {
        Queued = "queued",
        AwaitingApproval = "awaiting_approval",
        Running = "running",
        /// In force, and verified.
        Active = "active",
        /// An irreversible action has succeeded.
        Done = "done",
        Observed = "observed",
        Simulated = "simulated",
        /// The effect may still be there.
        Reverting = "reverting",
        Reverted = "reverted",
        /// Lifted at the end of its duration.
        Expired = "expired",
        Denied = "denied",
        /// The executor's file or a guard rail forbids it.
        Refused = "refused",
        /// Another policy asked for something less intrusive.
        Superseded = "superseded",
        Failed = "failed",
        Cancelled = "cancelled",
        /// It was not approved or started in time.
        TimedOut = "timed_out",
        /// The executor cannot say whether it took effect.
        Unknown = "unknown",
    }
}

impl ActionState {
    /// Whether the steps after this action may go on; `None` while that is open.
    pub fn succeeded(&self) -> Option<bool> {
        match self {
            Self::Queued | Self::AwaitingApproval | Self::Running | Self::Other(_) => None,
            Self::Active | Self::Done | Self::Observed | Self::Simulated | Self::Expired | Self::Superseded => {
                Some(true)
            }
            Self::Reverting
            | Self::Reverted
            | Self::Denied
            | Self::Refused
            | Self::Failed
            | Self::Cancelled
            | Self::TimedOut
            | Self::Unknown => Some(false),
        }
    }
}

/// An action, as its node has last reported it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ActionView {
    pub id: String,
    /// Such as `block 203.0.113.9 for 1h`.
    pub summary: String,
    /// The name of the member on whose host it runs.
    pub node: String,
    /// If false, the state may be out of date.
    pub reachable: bool,
    pub state: ActionState,
    /// Why it has this state, or a program's output.
    pub detail: String,
    /// Whether its node has yet to answer the request or the latest decision.
    pub unanswered: bool,
    /// The person or policy that asked for it.
    pub by: String,
    pub reason: String,
    /// The id of its incident; may be empty.
    pub incident: String,
    /// When it was requested.
    pub requested: String,
    /// When an active action ends, or the time for approvals does.
    pub until: Option<String>,
    /// An `ActionPlan` as JSON text. An approval signs the SHA-256 hash of exactly this text.
    pub plan: Option<String>,
    /// While it awaits approval: the public keys of each approver.
    pub keys: BTreeMap<String, Vec<String>>,
    /// The people whose signatures the executor has verified.
    pub approved_by: Vec<String>,
    /// Every decision and change of state, in order.
    pub history: Vec<TimelineEntryStatus>,
}

/// Which actions to list. An empty list admits all.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ActionFilter {
    pub states: Vec<ActionState>,
    pub incidents: Vec<String>,
    pub limit: usize,
}

/// Response of `GET /v1/actions`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ActionList {
    pub actions: Vec<ActionView>,
    /// Whether more actions match than the limit allowed.
    pub more: bool,
    pub stop: ActionStop,
}

/// Whether all actions are stopped.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct ActionStop {
    /// When they were stopped; null if they are not.
    pub since: Option<String>,
    /// The members that have confirmed the stop.
    pub confirmed: Vec<String>,
    /// The members that have not, and may still act.
    pub not_reached: Vec<String>,
}

/// What an action would do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ActionPreview {
    pub plan: Plan,
    /// What could not be checked because the host has no executor; otherwise empty.
    pub caveat: String,
}
