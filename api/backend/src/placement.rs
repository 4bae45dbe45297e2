//! Interface and types for placement: how many members keep each event, and which.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_crdt::control::PlacementRule;
use vigil_crdt::limits::COPIES_MAX;
use vigil_model::Class;

use crate::open_enum::open_enum;
use crate::{Boxed, ClusterFailure, FailureKind, fail};

const RESTORE_AFTER_DEFAULT_S: u32 = 60 * 60;
/// Peers talk once a second, so a shorter silence means nothing.
const RESTORE_AFTER_MIN_S: u32 = 5;
const RESTORE_AFTER_MAX_S: u32 = 30 * 24 * 60 * 60;

/// A node's view of placement.
pub trait PlacementBackend: Send + Sync + 'static {
    /// Returns the rules, and who holds what.
    fn show(&self) -> Boxed<'static, Result<PlacementStatus, ClusterFailure>>;

    /// Gives a class a rule, or with `None` keeps it everywhere. Resolves once that is durable on this node.
    fn set(&self, class: Class, rule: Option<PlacementRule>) -> Boxed<'static, Result<(), ClusterFailure>>;

    /// Finds the events that no member holds and, unless it is a dry run, records their loss as accepted.
    fn accept_loss(&self, request: LossRequest) -> Boxed<'static, Result<LossReport, ClusterFailure>>;
}

open_enum! {
    /// What the copies of an event must not share.
    pub enum Spread {
        Site = "site",
        Node = "node",
    }
}

open_enum! {
    /// The state of one member's copy of another's events.
    pub enum CopyState {
        /// It holds them all, except perhaps those of the last seconds.
        Complete = "complete",
        /// It is connected and lacks some.
        Copying = "copying",
        /// It lacks some that no other member holds either.
        Lost = "lost",
        /// It is not connected.
        Offline = "offline",
        /// It has been silent for so long that its copy no longer counts.
        Silent = "silent",
    }
}

/// `PUT /v1/placement/{class}`
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PlacementRequest {
    /// The number of members that keep each event, from 2 to 16.
    pub copies: u32,
    /// `site` (the default) or `node`.
    #[serde(default)]
    pub across: Option<Spread>,
    /// Seconds of silence after which another member stands in for a holder. The default is an hour.
    #[serde(default)]
    pub restore_after_s: Option<u32>,
}

impl PlacementRequest {
    /// Checks the request and applies the defaults.
    pub fn rule(&self) -> Result<PlacementRule, ClusterFailure> {
        let invalid = |message: &str| fail(FailureKind::Invalid, "placement", message, "nothing was changed");
        let copies = u8::try_from(self.copies).ok().filter(|copies| (2..=COPIES_MAX).contains(copies));
        let copies = copies.ok_or_else(|| invalid(&format!("the number of copies must be from 2 to {COPIES_MAX}")))?;
        let across_sites = match &self.across {
            None | Some(Spread::Site) => true,
            Some(Spread::Node) => false,
            Some(Spread::Other(_)) => return Err(invalid("copies are spread across `site` or `node`")),
        };
        let restore_after_s = self.restore_after_s.unwrap_or(RESTORE_AFTER_DEFAULT_S);
        if !(RESTORE_AFTER_MIN_S..=RESTORE_AFTER_MAX_S).contains(&restore_after_s) {
            return Err(invalid("copies are restored after a silence of 5 seconds to 30 days"));
        }
        Ok(PlacementRule { copies, across_sites, restore_after_ms: restore_after_s * 1_000 })
    }
}

/// Response of `GET /v1/placement`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct PlacementStatus {
    /// Logs, metrics and traces. The other classes are always kept everywhere.
    pub classes: Vec<ClassPlacement>,
}

/// The placement of one class.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ClassPlacement {
    pub class: String,
    /// The number of members that keep each event. Null if all do; the following fields are then null or empty.
    pub copies: Option<u32>,
    pub across: Option<Spread>,
    /// Seconds of silence after which another member stands in for a holder.
    pub restore_after_s: Option<u32>,
    /// Who keeps the events of each current or former member, by name.
    pub authors: Vec<AuthorPlacement>,
    /// The current members, by name.
    pub members: Vec<MemberPlacement>,
    /// The records of this class that the answering node holds.
    pub records_here: u64,
}

/// The holders of the events that one member took in.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct AuthorPlacement {
    pub name: String,
    /// Whether it is no longer a member.
    pub removed: bool,
    pub holders: Vec<HolderStatus>,
    /// Why its events have fewer copies than the rule asks for, other than that they are still being copied.
    pub shortfall: Option<String>,
    /// When the loss of some of its events was last accepted, RFC 3339. The holders' states leave those out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss_accepted_at: Option<String>,
}

/// One member's copy of the events of an author.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct HolderStatus {
    pub name: String,
    pub state: CopyState,
    /// The seal time of the oldest block whose events it is not known to hold, RFC 3339.
    pub lacks_since: Option<String>,
}

/// A member's part in the placement of a class.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct MemberPlacement {
    pub name: String,
    /// Null if it is a site of its own.
    pub site: Option<String>,
    /// Why it is assigned no events of other members; null if it can be.
    pub excluded: Option<String>,
}

/// `POST /v1/placement/losses`
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LossRequest {
    /// Only list what is lost.
    #[serde(default)]
    pub dry_run: bool,
}

/// Response of `POST /v1/placement/losses`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct LossReport {
    /// Whether a loss was recorded.
    pub accepted: bool,
    /// What no member holds, apart from the losses that were accepted earlier.
    pub lost: Vec<LostEvents>,
}

/// The lost events of one class that one member took in.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct LostEvents {
    /// The member's name.
    pub author: String,
    pub class: String,
    pub events: u64,
    /// The time of the oldest, RFC 3339.
    pub oldest: String,
    /// The time of the newest, RFC 3339.
    pub newest: String,
}
