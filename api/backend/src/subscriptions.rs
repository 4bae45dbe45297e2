//! Interface, requests and responses of subscriptions: named consumers with an acknowledged position.

use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;
use vigil_query::Permission;

use crate::open_enum::open_enum;
use crate::{Access, Boxed, ClusterFailure};

/// The result of an operation on a subscription.
pub type Outcome<T> = Boxed<'static, Result<T, ClusterFailure>>;

/// The subscriptions of the cluster, as one node has them. Each belongs to the scope under which it was created.
pub trait SubscriptionBackend: Send + Sync {
    /// Creates a subscription durably, or checks that the existing one fits the request.
    fn ensure(&self, name: String, request: SubscriptionRequest, consumer: Consumer) -> Outcome<Ensured>;

    /// Returns those that the caller may know of, by name.
    fn list(&self, consumer: Consumer) -> Outcome<SubscriptionList>;

    fn show(&self, name: String, consumer: Consumer) -> Outcome<Subscription>;

    /// Deletes a subscription, which ends its readers.
    fn delete(&self, name: String, consumer: Consumer) -> Outcome<Subscription>;

    /// Sets the position anew, durably. The batches that readers hold are void.
    fn seek(&self, name: String, to: SeekTarget, consumer: Consumer) -> Outcome<Subscription>;

    /// Adds a reader, which loses its batches if it acknowledges none for `lease`.
    fn join(&self, name: String, lease: Duration, consumer: Consumer) -> Outcome<Box<dyn SubscriptionReader>>;

    /// Resolves once the new position is durable.
    fn acknowledge(&self, name: String, request: AcknowledgeRequest, consumer: Consumer) -> Outcome<Acknowledged>;
}

/// One reader of a subscription. Dropping it frees its batches.
pub trait SubscriptionReader: Send {
    /// Returns the next batch, or `None` after a fraction of a second without one. With `events_max` 0 it only waits.
    fn next(&mut self, events_max: usize) -> Boxed<'_, Result<Option<Delivery>, ClusterFailure>>;

    /// Whether it has batches that are not acknowledged.
    fn holds_batches(&self) -> bool;
}

/// The caller of a [`SubscriptionBackend`].
#[derive(Clone)]
pub struct Consumer {
    pub access: Access,
    /// Returns what it may see at a time, since a scope such as `_time:7d` moves; `None` for nothing.
    pub permission: Arc<dyn Fn(Timestamp) -> Option<Permission> + Send + Sync>,
}

/// The result of [`SubscriptionBackend::ensure`].
pub struct Ensured {
    pub subscription: Subscription,
    pub is_new: bool,
}

/// A batch that is lent to a reader.
pub struct Delivery {
    /// See [`AcknowledgeRequest::batch`].
    pub batch: String,
    pub events: Vec<vigil_index::Row>,
    pub gaps: Vec<Gap>,
}

/// `PUT /v1/subscriptions/{name}`
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SubscriptionRequest {
    /// VQL, with pipes that process one event at a time. Defaults to the stored query, or to `*` for a new name.
    pub query: Option<String>,
    /// A class of events, or `incidents`. Defaults to the stored class, or to `logs` for a new name.
    pub class: Option<String>,
    /// Whether a new subscription starts with the oldest event, and not at the present.
    pub from_start: bool,
    /// Sets an event aside once readers have failed on it this many times; 0 for never. Defaults to the stored number,
    /// or to never for a new name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub set_aside_after: Option<u32>,
}

/// `POST /v1/subscriptions/{name}/seek`
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeekRequest {
    /// `start`, `now`, a time such as `2h` or a timestamp, or `set-aside` to deliver the events again that were set aside.
    pub to: String,
}

/// Where a subscription goes on after a seek.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeekTarget {
    Start,
    /// With the events that the cluster accepted at this time.
    Time(Timestamp),
    Present,
    /// Where it is, and with the events that were set aside.
    SetAside,
}

/// A named consumer and its progress.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Subscription {
    pub name: String,
    pub query: String,
    /// A class of events, or `incidents`.
    pub class: String,
    pub created_at: String,
    pub created_by: String,
    /// Number of readers that are connected to this node.
    pub readers: u64,
    /// Number of events that readers hold and have not acknowledged.
    pub in_flight: u64,
    /// Number of acknowledged events.
    pub acknowledged: u64,
    /// The time of the last acknowledgement.
    pub acknowledged_at: Option<String>,
    /// Number of blocks that it has yet to pass, whether or not they match; for incidents, the number of changes.
    pub lag_blocks: u64,
    /// The age of the oldest of them.
    pub lag_seconds: u64,
    /// Number of gaps that its readers have acknowledged.
    pub gaps: u64,
    /// After how many failures an event is set aside; null for never.
    pub set_aside_after: Option<u32>,
    /// The ids of the events that were set aside.
    pub set_aside: Vec<String>,
    /// Why some events cannot be delivered at present.
    pub problem: Option<String>,
}

/// `GET /v1/subscriptions`
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct SubscriptionList {
    /// The name of the node that has answered.
    pub node: String,
    pub subscriptions: Vec<Subscription>,
}

/// `POST /v1/subscriptions/{name}/ack`
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AcknowledgeRequest {
    /// The id that came with the batch.
    pub batch: String,
    /// Acknowledges only this many of its first events. The others are delivered again.
    #[serde(default)]
    pub count: Option<u64>,
}

/// A durable acknowledgement.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Acknowledged {
    /// Number of events.
    pub acknowledged: u64,
}

/// Events that a subscription will never deliver.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(rename = "SubscriptionGap")]
pub struct Gap {
    pub reason: GapReason,
    /// The name of the node that ingested them.
    pub author: String,
    /// At most this many are missing; null if that is unknown, or the reader's scope has a filter.
    pub events: Option<u64>,
    /// What happened, as a sentence.
    pub message: String,
}

open_enum! {
    /// Why a subscription cannot deliver some events.
    pub enum GapReason {
        /// Retention or a size limit has deleted them.
        Deleted = "deleted",
        /// They are in cold storage, which this node can neither read nor ask other members for.
        Archived = "archived",
        /// Only other members hold them, and `query.remote` is off. For an incident, its labels cannot be reached.
        Elsewhere = "elsewhere",
        /// They are samples that cannot be decoded.
        Malformed = "malformed",
    }
}
