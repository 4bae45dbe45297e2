//! Interface and types for the routes of the web interface.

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
    fn backtest(&self, order: BacktestOrder) -> Answer<Vec<Value>>;

    /// What the node's scrubbing rules make of a text.
    fn scrub_test(&self, request: ScrubRequest) -> Answer<Value>;

    /// Who signed an event and who holds it; `None` when it is not held here.
    fn provenance(&self, id: EventId) -> Answer<Option<Provenance>>;
}

/// What a page may have to fetch again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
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

/// `POST /v1/scrub/test`
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct ScrubRequest {
    /// What is scrubbed.
    pub text: String,
    /// The text is one JSON event, so that the rules for fields apply.
    pub event: bool,
    /// Whose rules apply; without it those of `/v1/ingest`.
    pub source: Option<String>,
    /// The preset `strict` applies in the place of the settings.
    pub strict: bool,
}

/// `GET /v1/events/{id}/provenance`
#[derive(Clone, Debug, Default, Serialize)]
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
#[derive(Clone, Debug, Serialize)]
pub struct ReplicaStatus {
    /// Its name.
    pub name: String,
    /// It is the node that answers.
    pub this_node: bool,
    /// What it has reported.
    pub state: ReplicaState,
}

/// See [`ReplicaStatus`].
#[derive(Clone, Copy, Debug, Serialize)]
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
