//! Requests, the plans that an executor makes of them, and the digest that people sign.

use std::fmt;
use std::str::FromStr;

use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::action::{check_text, require};
use crate::limits::{NAME_BYTES_MAX, TEXT_BYTES_MAX};
use crate::{Action, InvalidAction};

/// How far an action may go. The lower of the request's level and the host's applies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "ActionLevel")]
pub enum Level {
    #[default]
    Off,
    Observe,
    Simulate,
    Approve,
    Automatic,
}

/// How much harm an action does if it is a mistake.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "ActionRisk")]
pub enum Risk {
    Low,
    Medium,
    High,
}

/// An action that a person or a policy asks for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "PlannedRequest")]
pub struct Request {
    /// An executor applies each id once.
    pub id: String,
    pub action: Action,
    /// How long the effect lasts. The plan fills in the host's default; without one, it lasts until it is reverted.
    pub seconds: Option<u64>,
    /// The highest level that the requester allows.
    pub level: Level,
    /// The name of the person who asks, whose approval does not count, or of the workflow.
    pub requester: String,
    /// The policy and its version, or the empty text.
    pub policy: String,
    pub reason: String,
}

/// What one executor would do for a request. An approval covers every field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "ActionPlan")]
pub struct Plan {
    /// The request, with its duration and the identity of its target filled in.
    pub request: Request,
    /// The name of the host.
    pub host: String,
    /// The random id of the executor's journal, which makes an approval worthless anywhere else.
    pub executor: String,
    /// The level that applies.
    pub level: Level,
    /// The changes to the host, as sentences.
    pub effects: Vec<String>,
    pub risk: Risk,
    /// What can go wrong, as a sentence.
    pub warning: String,
    /// How many people must approve, unless the action runs automatically.
    pub approvals_required: u32,
    /// The people whose approval counts.
    pub approvers: Vec<String>,
    /// When the plan and its approvals expire, in milliseconds since 1970.
    pub expires_ms: i64,
    /// The same moment on the executor's own clock, which cannot be set back.
    pub expires_tick: u64,
}

/// The SHA-256 hash of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Digest(pub [u8; 32]);

impl Request {
    pub fn validate(&self) -> Result<(), InvalidAction> {
        require(!self.id.is_empty(), &self.id, "an id")?;
        require(self.seconds != Some(0), "0s", "a duration of at least one second")?;
        check_text("id", &self.id, NAME_BYTES_MAX)?;
        check_text("requester", &self.requester, NAME_BYTES_MAX)?;
        check_text("policy", &self.policy, TEXT_BYTES_MAX)?;
        check_text("reason", &self.reason, TEXT_BYTES_MAX)?;
        self.action.validate()
    }

    /// Whether this person is the requester. The bearer of a token is written as `BEARER (TOKEN)`, and both names count.
    pub fn is_from(&self, person: &str) -> bool {
        let requester = self.requester.trim().to_lowercase();
        let person = person.to_lowercase();
        let is_bearer = requester.strip_prefix(&person).is_some_and(|rest| rest.starts_with(" ("));
        requester == person || is_bearer || requester.ends_with(&format!(" ({person})"))
    }
}

impl Plan {
    /// The JSON text that is hashed.
    pub fn text(&self) -> String {
        serde_json::to_string(self).expect("a plan has only texts and integers")
    }

    /// Whoever signs computes this from the plan that the person sees, and never takes it from a node.
    pub fn digest(&self) -> Digest {
        Digest(Sha256::digest(self.text()).into())
    }
}

impl Digest {
    /// The WebAuthn challenge with which a passkey approves the plan, in base64url.
    pub fn challenge(&self) -> String {
        BASE64URL_NOPAD.encode(&self.0)
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&HEXLOWER.encode(&self.0))
    }
}

impl Level {
    pub const ALL: [Level; 5] = [Level::Off, Level::Observe, Level::Simulate, Level::Approve, Level::Automatic];

    pub fn name(self) -> &'static str {
        match self {
            Level::Off => "off",
            Level::Observe => "observe",
            Level::Simulate => "simulate",
            Level::Approve => "approve",
            Level::Automatic => "automatic",
        }
    }
}

impl FromStr for Level {
    type Err = InvalidAction;

    fn from_str(text: &str) -> Result<Level, InvalidAction> {
        let level = Level::ALL.into_iter().find(|level| level.name() == text);
        level.ok_or_else(|| InvalidAction::malformed(text, "a mode: off, observe, simulate, approve or automatic"))
    }
}

impl fmt::Display for Level {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(self.name())
    }
}

impl fmt::Display for Risk {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(match self {
            Risk::Low => "low",
            Risk::Medium => "medium",
            Risk::High => "high",
        })
    }
}
