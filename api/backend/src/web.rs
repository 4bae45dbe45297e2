//! Interface and types for the routes of the web interface.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use vigil_model::{EventId, Timestamp};
use vigil_query::Permission;

use crate::{Boxed, ClusterFailure};

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

/// Each call returns the topics that changed since the call before. It is cheap and does not block.
pub type Watcher = Box<dyn FnMut() -> Vec<Topic> + Send>;

/// The node operations that the web interface needs.
pub trait WebBackend: Send + Sync {
    /// Watches every topic but [`Topic::Peers`] from now on.
    fn watch(&self) -> Watcher;

    /// What each rule of a text would have found. Dropping the future cancels it.
    fn backtest(&self, order: BacktestOrder) -> Answer<Vec<BacktestResult>>;

    /// What the node's scrubbing rules make of a text.
    fn scrub_test(&self, request: ScrubRequest) -> Answer<ScrubTest>;

    /// Who signed an event and who holds it; `None` when it is not held here.
    fn provenance(&self, id: EventId) -> Answer<Option<Provenance>>;
}

/// What a page may have to fetch again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Topic {
    /// Incidents, their timelines, and risk.
    Incidents,
    /// Silences.
    Silences,
    /// Detection rules.
    Rules,
    /// Dashboards.
    Dashboards,
    /// Members, their lag, and join requests.
    Peers,
    /// Users, groups and tokens.
    Accounts,
    /// Erasures and legal holds.
    Privacy,
    /// Documents of any kind.
    Documents,
}

/// A backtest to run.
#[derive(Clone, Debug)]
pub struct BacktestOrder {
    /// The YAML of one or several rules.
    pub text: String,
    /// Events from this time on are searched.
    pub from: Timestamp,
    /// How many of the matching events are returned.
    pub limit: usize,
    /// What the caller may see.
    pub permission: Permission,
}

/// What one rule would have found.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BacktestResult {
    /// The id of the rule.
    pub rule: String,
    /// The start of the time range.
    pub from: String,
    /// VQL that searches for the events of the rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub query: Option<String>,
    /// Number of matching events.
    pub events: u64,
    /// False if there may be more.
    pub complete: bool,
    /// The newest matching events.
    pub rows: Vec<Value>,
    /// The incidents that it would have opened, oldest first; only for a window rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incidents: Option<Vec<BacktestIncident>>,
}

/// An incident that a window rule would have opened.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct BacktestIncident {
    /// The values of the fields by which the rule groups.
    pub group: BTreeMap<String, String>,
    /// Its start, RFC 3339.
    pub from: String,
    /// Its end, RFC 3339.
    pub to: String,
    /// What the rule counted.
    pub count: u64,
}

/// A text after scrubbing.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ScrubbedText {
    /// The text with its secrets masked.
    pub text: String,
    /// What was masked.
    pub findings: Vec<ScrubFinding>,
}

/// A part of a text that a scrubbing rule masks.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ScrubFinding {
    /// The switch that turns the rule on, such as `tokens`.
    pub kind: String,
    /// The switch and the rule within it, such as `tokens/github`.
    pub rule: String,
    /// The field; null unless the text is an event.
    pub field: Option<String>,
    /// Offset of the first masked byte.
    pub from: usize,
    /// Offset after the last masked byte.
    pub to: usize,
    /// The replacement.
    pub with: String,
}

/// What the scrubbing rules of a source make of a text.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ScrubTest {
    #[serde(flatten)]
    pub scrubbed: ScrubbedText,
    /// False if the source does not scrub.
    pub enabled: bool,
}

/// A text on which to try the scrubbing rules.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["text"]))]
pub struct ScrubRequest {
    /// What is scrubbed.
    pub text: String,
    /// The text is one JSON event, so that the rules for fields apply.
    pub event: bool,
    /// Source whose rules apply; defaults to the rules of /v1/ingest.
    pub source: Option<String>,
    /// Use the `strict` preset instead of the node's settings.
    pub strict: bool,
}

/// Who signed an event, and who holds it.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct Provenance {
    /// The name of the node that signed the event.
    pub author: String,
    /// Its key.
    pub author_key: String,
    /// The number of the block in its log.
    pub block: u64,
    /// The place of the event in the block.
    pub offset: u32,
    /// The hash of the block's header, hexadecimal.
    pub block_hash: String,
    /// The signature of the header, hexadecimal.
    pub signature: String,
    /// Signature and Merkle path were checked just now.
    pub verified: bool,
    /// Why they do not hold; empty when they do.
    pub problem: String,
    /// The time of a checkpoint that covers the event, RFC 3339.
    pub checkpoint: Option<String>,
    /// The members that confirmed this checkpoint.
    pub witnesses: Vec<String>,
    /// Every member, this node first.
    pub replicas: Vec<ReplicaStatus>,
}

/// Whether one member has an event.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ReplicaStatus {
    /// Its name.
    pub name: String,
    /// It is the node that answers.
    pub this_node: bool,
    /// What it has reported.
    pub state: ReplicaState,
}

/// What a member has reported of an event.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReplicaState {
    /// It has reported the event as durable.
    Held,
    /// It is connected and does not have the event.
    Pending,
    /// It is offline and has not reported the event since this node started.
    Unknown,
    /// It does not replicate such events.
    NotKept,
}
