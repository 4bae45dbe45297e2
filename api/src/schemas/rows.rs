//! Describes the responses that hold rows. They are streamed piece by piece, so no type of the product has their shape.
#![expect(dead_code, reason = "only the schemas of these types are used")]

use schemars::JsonSchema;
use serde_json::{Map, Value};

use crate::routes::query::envelope::Envelope;
use crate::routes::query::render::Meta;

/// The result of a query.
#[derive(JsonSchema)]
pub(super) struct QueryAnswer {
    rows: Vec<Row>,
    #[serde(flatten)]
    meta: Meta,
}

/// The events around an event.
#[derive(JsonSchema)]
pub(super) struct EventContext {
    rows: Vec<Row>,
    #[serde(flatten)]
    envelope: Envelope,
}

/// Values by column name; events have `_time` and `_id`.
#[derive(JsonSchema)]
pub(super) struct Row(Map<String, Value>);
