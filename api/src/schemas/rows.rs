//! Describes the responses that hold rows. They are streamed piece by piece, so no type of the product has their shape.
#![expect(dead_code, reason = "only the schemas of these types are used")]

use schemars::JsonSchema;
use serde_json::{Map, Value};

use crate::routes::query::envelope::Envelope;
use crate::routes::query::render::Meta;

/// The result of a query.
#[derive(JsonSchema)]
pub(crate) struct QueryAnswer {
    rows: Vec<Row>,
    #[serde(flatten)]
    meta: Meta,
}

/// The events around an event.
#[derive(JsonSchema)]
pub(crate) struct EventContext {
    rows: Vec<Row>,
    #[serde(flatten)]
    envelope: Envelope,
}

/// Events that a reader of a subscription must acknowledge. There may be none if there are gaps.
#[derive(JsonSchema)]
pub(crate) struct SubscriptionBatch {
    /// Its id, for the acknowledgement.
    batch: String,
    events: Vec<Row>,
    gaps: Vec<vigil_backend::subscriptions::Gap>,
}

/// Values by column name; events have `_time` and `_id`.
#[derive(JsonSchema)]
pub(crate) struct Row(Map<String, Value>);
