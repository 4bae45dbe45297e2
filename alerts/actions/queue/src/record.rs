//! The records of an action, which are audit events.
//!
//! State is computed from `action.id` and the JSON in `action.data`. The other fields are for searches. Every record
//! has `action.target`, so erasing an address or a user name removes the whole action.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};
use vigil_actions::{Action, Approval, Plan, Request};
use vigil_model::{Hash, NodeId, Record, RecordBuilder, Timestamp, Value};

use crate::State;

/// How the `event.action` of every record begins.
pub const EVENT_PREFIX: &str = "action.";
/// Characters in each half of an id.
const HALF: usize = 16;

/// Derives an id. Its second half names the owner, so that no other member can report for the action.
pub fn action_id(key: &[u8], owner: NodeId) -> String {
    let hash = Hash::of("vigil action v1", &[&owner.0, key].concat());
    format!("{}{}", &hash.to_hex()[..HALF], owner_tag(owner))
}

pub(crate) fn owner_tag(node: NodeId) -> String {
    node.to_string()[..HALF].to_owned()
}

pub(crate) fn tag_of(id: &str) -> &str {
    id.get(HALF..).unwrap_or_default()
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionRecord {
    pub id: String,
    pub event: Event,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Event {
    Requested(Box<Order>),
    Decided(Decision),
    Planned(Box<Planned>),
    Progressed(Progress),
}

/// Who asked or decided, and when.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Actor {
    pub at_ms: i64,
    /// `user:ID`, a token's name or a policy.
    pub name: String,
    pub address: Option<IpAddr>,
}

/// A request with its place in the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Order {
    pub request: Request,
    pub by: Actor,
    pub priority: i32,
    pub retries: u32,
    pub after: Vec<String>,
    pub group: String,
    pub incident: String,
    /// Whether it ends with its plan.
    pub plan_only: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    pub by: Actor,
    pub choice: Choice,
    pub reason: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Choice {
    Approve(Approval),
    Deny,
    Revert,
    RollBack,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Planned {
    pub plan: Plan,
    /// The approvers' public keys. They let any member refuse a useless signature at once; the executor has its own.
    pub keys: BTreeMap<String, Vec<String>>,
}

/// What the owner knows about an action. The latest report replaces the earlier ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// Later than that of the previous report, whatever the clock does.
    pub at_ms: i64,
    pub state: State,
    pub detail: String,
    /// Positions among the plan's approvers. With names, erasing a person would take the state along.
    pub approved_by: Vec<usize>,
    /// How many signatures the executor has judged.
    pub judged: usize,
    pub failures: u32,
    /// An attempt has failed, and so has undoing it.
    pub is_half_done: bool,
    /// Only the host's rate limit keeps it from starting without approval.
    pub is_rate_limited: bool,
    /// The revision of the executor's last receipt.
    pub revision: u64,
    pub applied_ms: Option<i64>,
    pub ends_ms: Option<i64>,
}

impl ActionRecord {
    /// Returns `None` if the event is of another kind or malformed, or if its author may not write it.
    pub fn read(record: &Record<'_>, author: NodeId) -> Option<ActionRecord> {
        let id = record.get("action.id")?.as_str()?.to_owned();
        let event = serde_json::from_str(record.get("action.data")?.as_str()?).ok()?;
        let is_valid = match &event {
            Event::Requested(order) => order.request.id == id && order.request.validate().is_ok(),
            Event::Decided(_) => true,
            Event::Planned(_) | Event::Progressed(_) => tag_of(&id) == owner_tag(author),
        };
        let is_id = id.len() == 2 * HALF && id.bytes().all(|byte| byte.is_ascii_alphanumeric());
        (is_valid && is_id).then_some(ActionRecord { id, event })
    }

    /// Adds the fields of the audit event. `action` is what was requested.
    pub fn write(&self, action: &Action, fields: &mut RecordBuilder) {
        let mut push = |name: &str, value: &str| fields.push(name, Value::Str(value));
        let has_failed = matches!(&self.event, Event::Progressed(progress) if progress.state.is_failure());
        push("event.action", &format!("{EVENT_PREFIX}{}", self.event.name()));
        push("event.outcome", if has_failed { "failure" } else { "success" });
        push("message", &format!("{action}: {}", self.event.name()));
        push("action.id", &self.id);
        push("action.verb", action.verb().name());
        push("action.target", &action.target());
        push("action.data", &json(&self.event));
        let Some(actor) = self.event.actor() else { return };
        match actor.user_id() {
            Some(id) => push("user.id", id),
            None => push("user.name", &actor.name),
        }
        if let Some(address) = actor.address {
            push("source.ip", &address.to_string());
        }
    }
}

impl Event {
    fn name(&self) -> &'static str {
        match self {
            Event::Requested(_) => "request",
            Event::Planned(_) => "plan",
            Event::Progressed(progress) => progress.state.name(),
            Event::Decided(decision) => match decision.choice {
                Choice::Approve(_) => "approve",
                Choice::Deny => "deny",
                Choice::Revert => "revert",
                Choice::RollBack => "roll_back",
            },
        }
    }

    pub(crate) fn actor(&self) -> Option<&Actor> {
        match self {
            Event::Requested(order) => Some(&order.by),
            Event::Decided(decision) => Some(&decision.by),
            Event::Planned(_) | Event::Progressed(_) => None,
        }
    }
}

impl Actor {
    pub fn at(&self) -> Timestamp {
        Timestamp::from_millis(self.at_ms)
    }

    /// Returns the id of a signed-in user.
    pub fn user_id(&self) -> Option<&str> {
        self.name.strip_prefix("user:")
    }
}

pub(crate) fn json(part: &impl Serialize) -> String {
    serde_json::to_string(part).expect("a record has only texts, integers and lists")
}
