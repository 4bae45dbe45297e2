//! Request and response types for erasure and for reports on a subject.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use vigil_model::{Class, EventId};

use crate::open_enum::open_enum;
use crate::{Access, AccountReport, Boxed, ClusterFailure, Missing, QueryFailure};

/// `POST /v1/privacy/erase`: selects events by id or by filter.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ErasureRequest {
    /// Event ids.
    pub ids: Vec<String>,
    /// A VQL filter. It leaves this node only encrypted, if other members must search too.
    #[serde(rename = "where")]
    pub filter: String,
    /// Only events from this time on; same syntax as a query's `from`.
    pub from: String,
    /// Only events before this time.
    pub to: String,
    /// Only events of these classes. Defaults to all erasable classes, which is all but control.
    pub classes: Vec<String>,
    /// Free text, stored permanently in the control record on every node.
    pub reason: String,
    /// Only count the events.
    pub dry_run: bool,
    /// Do not keep the filter: matching events that arrive later are not erased.
    pub no_late: bool,
}

/// Response of `POST /v1/privacy/erase`: what the request matched and what was started.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ErasureStarted {
    /// The request id; null for a dry run or if there was nothing to erase.
    pub request: Option<String>,
    /// Number of control records that list the events.
    pub records: u64,
    /// Until when late events are searched for, RFC 3339; null if they are not.
    pub late_until: Option<String>,
    /// The requests that erase the data of user accounts.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub account_requests: Vec<String>,
    /// Whether this node may lack matching events, so that every member searches for more.
    #[serde(default)]
    pub members_search: bool,
    /// The matching events.
    #[serde(flatten)]
    pub found: Found,
}

/// Summary of the events that match an erasure request or a report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Found {
    /// Number of events.
    pub events: u64,
    /// Counts by class.
    pub classes: BTreeMap<String, FoundClass>,
    /// Counts by the node that wrote the events.
    pub nodes: BTreeMap<String, u64>,
    /// Time of the oldest event, RFC 3339.
    pub oldest: Option<String>,
    /// Time of the newest event, RFC 3339.
    pub newest: Option<String>,
    /// A sample of the event ids.
    pub samples: Vec<String>,
    /// Number of events that a legal hold currently retains.
    pub held: u64,
    /// Number of requested event ids that this node does not hold.
    pub unknown: u64,
    /// Data that this node may lack, so there may be more events.
    pub missing: Vec<Missing>,
    /// Why the count is incomplete.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub partial_reason: Option<String>,
    /// The user accounts that the filter names.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub accounts: Vec<AccountReport>,
}

/// Counts for one class.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FoundClass {
    /// Number of events.
    pub events: u64,
    /// Counts by source (reports only).
    #[serde(skip_serializing_if = "BTreeMap::is_empty", default)]
    pub sources: BTreeMap<String, u64>,
    /// Counts by the field that contains the subject (reports only).
    #[serde(skip_serializing_if = "BTreeMap::is_empty", default)]
    pub fields: BTreeMap<String, u64>,
}

/// An instruction to the node to erase events.
#[derive(Clone, Debug, PartialEq)]
pub struct ErasureOrder {
    /// Event ids, ascending and without duplicates.
    pub ids: Vec<EventId>,
    /// Free-text reason.
    pub reason: String,
    /// How to find matching events that arrive later.
    pub late: Option<LateOrder>,
    /// What every member must search for, if `ids` may be incomplete.
    pub search: Option<LateOrder>,
}

/// A query that is repeated on other members, or while events may still arrive late.
#[derive(Clone, Debug, PartialEq)]
pub struct LateOrder {
    /// VQL, including the time range and the caller's scope.
    pub filter: String,
    /// The classes to search.
    pub classes: Vec<Class>,
}

/// One erasure request in `GET /v1/privacy/erasures`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ErasureStatus {
    /// The request id.
    pub request: String,
    /// The name of the requesting node.
    pub by: String,
    /// Time of the request, RFC 3339.
    pub at: String,
    /// Free-text reason.
    pub reason: String,
    /// Number of events that it lists.
    pub events: u64,
    /// The time by which every member should be done, RFC 3339.
    pub deadline: String,
    pub state: ErasureState,
    /// Until when this node searches for late events, RFC 3339; null if it does not.
    pub late_until: Option<String>,
    /// Progress of each member.
    pub members: Vec<MemberErasure>,
}

open_enum! {
    /// The progress of an erasure on all members.
    pub enum ErasureState {
        Done = "done",
        /// It is done except for events under a legal hold.
        Held = "held",
        UnderWay = "under way",
        /// It is past its deadline.
        Late = "late",
    }
}

/// Erasure progress of one member.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MemberErasure {
    /// The node name.
    pub node: String,
    pub state: MemberErasureState,
    /// When it finished, or when the wait for it started, RFC 3339.
    pub since: String,
    /// Number of events that it destroyed.
    pub destroyed: u64,
    /// Number of events that it did not hold.
    pub absent: u64,
    /// Number of events that a legal hold retains there.
    pub held: u64,
    /// Whether the member was removed. The row then describes its objects in cold storage.
    #[serde(default)]
    pub removed: bool,
    /// Whether it has erased the events named so far, but has not searched for further ones.
    #[serde(default)]
    pub searching: bool,
    /// What the erasure has not reached there, such as unreadable objects.
    #[serde(default)]
    pub unreached: Vec<String>,
}

open_enum! {
    /// The progress of an erasure on one member.
    pub enum MemberErasureState {
        Done = "done",
        /// It is done except for events under a legal hold.
        Held = "held",
        Waiting = "waiting",
    }
}

/// Erases events on all members.
pub trait ErasureBackend: Send + Sync {
    /// Counts how many of these events are under a legal hold.
    fn held(&self, ids: Vec<EventId>) -> Boxed<'static, Result<u64, QueryFailure>>;

    /// Requests a cluster-wide erasure. Resolves when the request is durable here and local queries no longer find the
    /// events. [`Self::erasures`] reports the progress of each member.
    fn erase(&self, order: ErasureOrder, by: Access) -> Boxed<'static, Result<ErasureStarted, ClusterFailure>>;

    /// Whether this node has deleted events that the query covers, and that other members may not have deleted yet.
    fn has_deleted(&self, query: &LateOrder) -> bool;

    /// Returns the erasure requests whose id starts with `prefix`, newest last.
    fn erasures(&self, prefix: &str) -> Vec<ErasureStatus>;
}
