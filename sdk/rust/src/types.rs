//! The types of the HTTP API. Generated from api/openapi.json by `python3 sdk/generate`; do not edit.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The fields from which a node takes the time of an event.
pub(crate) const TIME_FIELDS: &[&str] = &[
    "_time",
    "time",
    "timestamp",
    "@timestamp",
    "ts",
    "eventTime",
    "EventTime",
    "datetime",
    "date",
    "Timestamp",
    "TimeCreated",
    "__REALTIME_TIMESTAMP"
];

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Span {
    pub end: u64,
    pub start: u64,
}

/// The body of every error response: `{"error": …}`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct ErrorBody {
    pub code: String,
    pub hint: Option<String>,
    pub message: String,
    /// The query with the error underlined, for a terminal.
    pub rendered: Option<String>,
    /// Byte range of the error in `q`.
    pub span: Option<Span>,
}

/// A class of records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub enum EventClass {
    #[serde(rename = "control")]
    Control,
    #[serde(rename = "audit")]
    Audit,
    #[serde(rename = "findings")]
    Findings,
    #[serde(rename = "logs")]
    Logs,
    #[serde(rename = "metrics")]
    Metrics,
    #[serde(rename = "traces")]
    Traces,
    /// A value of a later release.
    #[serde(other)]
    Unrecognised,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct ReceiptBlock {
    pub class: EventClass,
    pub count: u64,
    /// Offset of the first record.
    pub first: u64,
    /// Hash of the block header.
    pub hash: String,
    pub seq: u64,
}

/// Whether the records are on this node's disk (`reached` is 1 of 1) and, if requested, how many peers hold them.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Durable {
    pub asked: u64,
    pub peers_asked: Option<u64>,
    pub peers_reached: Option<u64>,
    pub reached: u64,
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Receipt {
    pub blocks: Vec<ReceiptBlock>,
    /// `reached` is 1 if the events are on this node's disk, and 0 if `storage.sync: interval` has not synced them yet.
    /// Peers are counted only if `replicas` was given. For a retry at another member, any holder stands for this node.
    pub durable: Durable,
    pub log: String,
}

/// One rejected line, or a run of events that the node refused.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct RejectedLine {
    /// Line number in the body, or element number if the body is an array, from 1. If the node refused a run of events,
    /// the position of its first among the valid events.
    pub line: u64,
    pub reason: String,
}

/// The response body.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct IngestAnswer {
    /// Number of events that are durable.
    pub accepted: u64,
    pub error: Option<ErrorBody>,
    /// The blocks of the node's signed log that hold the events.
    pub receipt: Option<Receipt>,
    /// The first 100 rejected lines; `rejected_total` counts all of them.
    pub rejected: Vec<RejectedLine>,
    pub rejected_total: u64,
    /// Present and true if an earlier request had already stored all events.
    pub replayed: Option<bool>,
    /// Number of events that had no time and got their arrival time.
    pub time_assumed: u64,
}

/// The state of the log that was queried.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct AsOf {
    pub arrival: u64,
    pub frontier: String,
    /// A complete result holds every event sealed up to this time.
    pub time: String,
}

/// The query plan, without the token's scope. Filters and pipes are written in VQL.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Explanation {
    /// Subqueries in pipes, which run first. Subqueries in filters appear in `filter`.
    pub asks_first: Vec<String>,
    /// The filter applied to each event, including every directly following `where`.
    pub filter: String,
    /// Start of the time range, inclusive; null if unbounded.
    pub from: Option<String>,
    /// Operation that collects the rows of `steps`.
    pub head: String,
    /// Human-readable plan, one step per line.
    pub lines: Vec<String>,
    /// The condition that a body's terms must meet for it to be read.
    pub prune: String,
    /// Pipes that run in memory on the output of the head.
    pub rest: Vec<String>,
    /// Pipes that run on each matching event as it is read.
    pub steps: Vec<String>,
    /// Whether rows are streamed newest first, so that reading stops when the page is full.
    pub streams: bool,
    /// End of the time range, exclusive; null if unbounded.
    pub to: Option<String>,
}

/// The reasons for missing data that callers treat specially.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub enum MissingKind {
    #[serde(rename = "offline")]
    Offline,
    #[serde(rename = "archived")]
    Archived,
    #[serde(rename = "deleted")]
    Deleted,
    #[serde(rename = "no_holder")]
    NoHolder,
    #[serde(rename = "lost")]
    Lost,
    #[serde(rename = "other")]
    Other,
    /// A value of a later release.
    #[serde(other)]
    Unrecognised,
}

/// A member that may hold events which this node lacks; `behind_events` is null if their number is unknown.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Missing {
    /// Events known to exist but not held here. Null if unknown.
    pub behind_events: Option<u64>,
    /// What `reason` says, for programs; absent for other reasons.
    pub kind: Option<MissingKind>,
    /// When the member was last seen, RFC 3339.
    pub last_heard: Option<String>,
    /// The member's name.
    pub node: String,
    /// Seal time of the oldest missing block, RFC 3339.
    pub oldest_missing: Option<String>,
    /// Why the data may be missing.
    pub reason: String,
}

/// Values by column name; events have `_time` and `_id`.
pub type Row = Map<String, Value>;

/// The cost of a query.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct QueryStats {
    pub bytes_read: u64,
    pub candidates: u64,
    /// CPU time across all threads, in microseconds.
    pub cpu_us: u64,
    pub elapsed_ms: f64,
    /// Number of block bodies read.
    pub frames_read: u64,
    /// Number of rows aggregated from columns, without rebuilding them.
    pub rows_by_columns: u64,
    pub rows_matched: u64,
    pub rows_read: u64,
    /// Number of index partitions.
    pub shelves: u64,
    /// Number of index partitions that were skipped.
    pub shelves_pruned: u64,
}

/// The result of a query.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct QueryAnswer {
    /// This node, and the members that it asked for events which it does not hold; absent if it answered alone.
    pub answered_by: Option<Vec<String>>,
    /// The queried state. Two nodes with the same `frontier` hold the same events; `arrival` is the local sequence
    /// number. A complete answer holds every event that a member had sealed by `time`, which is less than five seconds
    /// before the query.
    pub as_of: AsOf,
    /// False if this node did not read something that it holds (`partial_reason` and `problems` say why), or if the
    /// members in `missing` may hold more. Entries of the kind `lost` name a recorded gap, and leave it true.
    pub complete: bool,
    pub cursor: Option<String>,
    pub explain: Option<Explanation>,
    /// Probable mistakes in the query; absent if there are none.
    pub hints: Option<Vec<String>>,
    pub missing: Vec<Missing>,
    pub partial_reason: Option<String>,
    pub problem_count: Option<u64>,
    pub problems: Option<Vec<String>>,
    pub rows: Vec<Row>,
    pub stats: Option<QueryStats>,
}

/// Why a subscription cannot deliver some events. `deleted`: Retention or a size limit has deleted them. `archived`:
/// They are in cold storage, which this node can neither read nor ask other members for. `elsewhere`: Only other
/// members hold them, and `query.remote` is off. For an incident, its labels cannot be reached. `malformed`: They are
/// samples that cannot be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[non_exhaustive]
pub enum GapReason {
    #[serde(rename = "deleted")]
    Deleted,
    #[serde(rename = "archived")]
    Archived,
    #[serde(rename = "elsewhere")]
    Elsewhere,
    #[serde(rename = "malformed")]
    Malformed,
    /// A value of a later release.
    #[serde(other)]
    Unrecognised,
}

/// Events that a subscription will never deliver.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct SubscriptionGap {
    /// The name of the node that ingested them.
    pub author: String,
    /// At most this many are missing; null if that is unknown, or the reader's scope has a filter.
    pub events: Option<u64>,
    /// What happened, as a sentence.
    pub message: String,
    pub reason: GapReason,
}

/// Events that a reader of a subscription must acknowledge. There may be none if there are gaps.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Delivery {
    /// Its id, for the acknowledgement.
    pub batch: String,
    pub events: Vec<Row>,
    pub gaps: Vec<SubscriptionGap>,
}
