//! Request and response types for erasure and for reports on a subject.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::{Class, EventId, RequestId, Timestamp};
use vigil_query::PermittedQuery;

use crate::open_enum::open_enum;
use crate::{Access, AccountReport, Boxed, ClassName, ClusterFailure, FoundAssets, Missing, QueryFailure};

/// What the answer to an erasure and its status say of copies that stay.
pub const OUT_OF_REACH: &str = "no erasure reaches backups, exports, what was sent to other systems, the disks of removed \
    members, trained models, other users' private searches, the history of rules and dashboards, or the hashes in findings \
    and assets, which can confirm a guessed name; the index can keep words of events that retention has deleted";

/// `POST /v1/privacy/erase`: selects events by id or by filter, or series by a selector.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ErasureRequest {
    /// Select events by `_id`.
    pub ids: Vec<String>,
    /// A VQL filter. It leaves this node only encrypted, if other members must search too.
    #[serde(rename = "where")]
    pub filter: String,
    /// A PromQL selector, such as `logins_total{user="anna"}`. It is kept as secret as `where`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub series: String,
    /// Only events from this time on; same syntax as a query's `from`.
    pub from: String,
    /// Only events before this time.
    pub to: String,
    /// Only events of these classes. Defaults to all erasable classes, which is all but control.
    #[schemars(with = "Vec<ClassName>")]
    pub classes: Vec<String>,
    /// Stored with the request on every node permanently, so do not name anyone in it.
    #[schemars(length(max = 1024))]
    pub reason: String,
    /// Only count the events.
    pub dry_run: bool,
    /// Do not keep the filter; matching events that arrive later are not erased.
    pub no_late: bool,
}

/// Response of `POST /v1/privacy/erase`: what the request matched and what was started.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ErasureStarted {
    /// Request id; null for a dry run or if there was nothing to erase.
    pub request: Option<String>,
    /// Number of control records that list the events.
    pub records: u64,
    /// Until when late events are searched for, RFC 3339; null if they are not.
    #[schemars(extend("format" = "date-time"))]
    pub late_until: Option<String>,
    /// The requests that erase the data of user accounts, assets and subscriptions.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub account_requests: Vec<String>,
    /// This node may lack matching events, so every member searches for more.
    #[serde(default)]
    pub members_search: bool,
    /// What the erasure leaves, and what to do about it.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub warnings: Vec<String>,
    /// The matching events.
    #[serde(flatten)]
    pub found: Found,
}

/// Summary of the events that match an erasure request or a report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Found {
    /// Number of events.
    pub events: u64,
    /// Counts by class.
    pub classes: BTreeMap<String, FoundClass>,
    /// Event counts by the node that wrote them.
    pub nodes: BTreeMap<String, u64>,
    /// Time of the oldest event, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub oldest: Option<String>,
    /// Time of the newest event, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub newest: Option<String>,
    /// A sample of the event ids.
    pub samples: Vec<String>,
    /// Number of matching events under a legal hold.
    pub held: u64,
    /// Number of events in `ids` that this node does not hold.
    pub unknown: u64,
    /// Data that this node may lack, so there may be more events.
    pub missing: Vec<Missing>,
    /// Why the count is incomplete.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub partial_reason: Option<String>,
    /// The series that an erasure matches. The other counts have their records as events of class `metrics`.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub series: Option<FoundSeries>,
    /// User accounts that the filter names; for admins only.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub accounts: Vec<AccountReport>,
    /// What the inventory of assets holds on the person that the filter names; for admins only.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub assets: Option<FoundAssets>,
    /// Subscriptions to status pages whose address the filter names as `user.email`; for admins only.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub subscriptions: Vec<crate::status_pages::Subscriber>,
}

/// What an erasure takes of metrics.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FoundSeries {
    /// Number of series.
    pub series: u64,
    /// Number of samples that no query finds afterwards.
    pub samples: u64,
    /// How many of them lie outside the requested times, but arrived in the same hour as one within.
    pub samples_of_other_times: u64,
    /// How many of their values stay in the log without labels, because they share a record with other series.
    pub unlabelled_values: u64,
}

/// The series on this node that match the filter of an erasure.
#[derive(Clone, Debug, Default)]
pub struct SeriesMatches {
    /// The records to erase, ascending.
    pub ids: Vec<EventId>,
    /// How many of them are exemplars or descriptions that match by their own texts.
    pub texts: u64,
    pub counts: FoundSeries,
    /// The times of the first and last sample.
    pub times: Option<(Timestamp, Timestamp)>,
    /// Data that this node may lack.
    pub missing: Vec<Missing>,
    /// Why some of its own data could not be searched.
    pub partial_reason: Option<String>,
}

/// Counts for one class.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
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
    /// What stays, for the receipt. It is stored forever, so it must not identify anyone.
    pub mentions: Vec<String>,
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
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ErasureStatus {
    /// The request id.
    pub request: String,
    /// The node that made the request.
    pub by: String,
    /// Time of the request, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub at: String,
    /// Free-text reason.
    pub reason: String,
    /// Number of events that it lists.
    pub events: u64,
    /// The time by which every member should be done, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub deadline: String,
    pub state: ErasureState,
    /// Until when this node searches for late events, RFC 3339; null if it does not.
    #[schemars(extend("format" = "date-time"))]
    pub late_until: Option<String>,
    /// Progress of each member.
    pub members: Vec<MemberErasure>,
    /// The places that may still have the data although the request is done, such as backups and documents.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub remains: Vec<String>,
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
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MemberErasure {
    /// The node name.
    pub node: String,
    pub state: MemberErasureState,
    /// When the member finished, or when the wait for it started.
    #[schemars(extend("format" = "date-time"))]
    pub since: String,
    /// Number of events that it destroyed.
    pub destroyed: u64,
    /// Number of events that it did not hold.
    pub absent: u64,
    /// Number of events that a legal hold retains there.
    pub held: u64,
    /// The member was removed, and the row describes its objects in cold storage.
    #[serde(default)]
    pub removed: bool,
    /// The id of the lake's table that the row describes instead of a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub table: Option<String>,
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

    /// Finds the records that must go to erase the series that a query of class `metrics` matches.
    fn find_series(&self, permitted: PermittedQuery) -> Boxed<'static, Result<SeriesMatches, QueryFailure>>;

    /// Requests a cluster-wide erasure. Resolves when the request is durable here and local queries no longer find the
    /// events. [`Self::erasures`] reports the progress of each member.
    fn erase(&self, order: ErasureOrder, by: Access) -> Boxed<'static, Result<ErasureStarted, ClusterFailure>>;

    /// Adds [`ErasureOrder::mentions`] to the receipt of a request that has erased an account.
    fn note_mentions(&self, _request: RequestId, _mentions: Vec<String>) -> Boxed<'static, Result<(), ClusterFailure>> {
        Box::pin(async { Ok(()) })
    }

    /// Whether this node has deleted events that the query covers, and that other members may not have deleted yet.
    fn has_deleted(&self, query: &LateOrder) -> bool;

    /// Refuses a query that the members cannot apply to all their events. Call it before anything is erased.
    fn check_searchable(&self, _query: &LateOrder) -> Result<(), ClusterFailure> {
        Ok(())
    }

    /// Returns the erasure requests whose id starts with `prefix`, newest last.
    fn erasures(&self, prefix: &str) -> Vec<ErasureStatus>;
}
