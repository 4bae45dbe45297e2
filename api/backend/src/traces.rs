//! A trace and the service map, as the API returns them.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_query::PermittedQuery;

use crate::{Boxed, Missing, QueryFailure};

/// Computes statistics of spans. Single spans are read through [`crate::SearchBackend`].
pub trait TraceBackend: Send + Sync {
    /// Returns the map for the time range and the permission of a query. Dropping the future cancels the work.
    fn service_map(&self, spans: PermittedQuery) -> Boxed<'static, Result<ServiceMap, QueryFailure>>;
}

/// The spans of a node, and the cache of their statistics.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct TraceStatus {
    /// Stored spans, including copies.
    pub spans: u64,
    pub cache_bytes: u64,
    pub cache_limit_bytes: u64,
    /// An estimate of the limit at which a metric rule reads only new spans.
    pub cache_needed_bytes: u64,
}

/// Attribute values by name.
pub type SpanAttributes = BTreeMap<String, serde_json::Value>;

/// One page of a trace. Everything but `spans` and `cursor` describes the whole trace.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct TraceResponse {
    pub trace_id: String,
    /// The earliest start of a span, RFC 3339.
    pub start: String,
    pub duration_ns: i64,
    pub span_count: usize,
    pub error_count: usize,
    pub services: Vec<String>,
    /// The number of spans whose parent is not in the trace.
    pub missing_parents: usize,
    /// False if this node could not read all of its spans, or the members in `missing` may hold more.
    pub complete: bool,
    pub missing: Vec<Missing>,
    pub warnings: Vec<String>,
    /// Each span is followed by its descendants, also across pages.
    pub spans: Vec<TraceSpan>,
    /// Fetches the next page. Null on the last.
    pub cursor: Option<String>,
}

/// One operation within a trace.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct TraceSpan {
    pub span_id: String,
    pub parent_span_id: Option<String>,
    /// The number of its ancestors in the trace.
    pub depth: usize,
    pub parent_missing: bool,
    pub service: String,
    pub name: String,
    /// `unspecified`, `internal`, `server`, `client`, `producer` or `consumer`.
    pub kind: String,
    /// `unset`, `ok` or `error`.
    pub status: String,
    pub status_message: String,
    /// RFC 3339.
    pub start: String,
    /// The time since the start of the trace.
    pub offset_ns: i64,
    pub duration_ns: i64,
    pub attributes: SpanAttributes,
    pub resource: SpanAttributes,
    pub scope: SpanScope,
    pub events: Vec<SpanEvent>,
    pub links: Vec<SpanLink>,
}

/// The library that recorded a span.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct SpanScope {
    pub name: String,
    pub version: String,
    pub attributes: SpanAttributes,
}

/// Something that happened during a span.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SpanEvent {
    /// RFC 3339.
    pub time: String,
    /// The time since the start of the trace.
    pub offset_ns: i64,
    pub name: String,
    pub attributes: SpanAttributes,
}

/// A reference to a span other than the parent.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct SpanLink {
    pub trace_id: String,
    pub span_id: String,
    pub attributes: SpanAttributes,
}

/// Services, their operations and the calls between them, for the spans that started in a time range.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct ServiceMap {
    /// The start of the range, rounded down to 15 seconds. RFC 3339.
    pub from: String,
    /// The end of the range, rounded up to 15 seconds. RFC 3339.
    pub to: String,
    /// False if this node could not read all of its spans, or the members in `missing` may hold more.
    pub complete: bool,
    pub missing: Vec<Missing>,
    pub warnings: Vec<String>,
    pub services: Vec<ServiceStatistics>,
    pub operations: Vec<OperationStatistics>,
    pub edges: Vec<ServiceEdge>,
}

/// A service. Its calls are its spans of kind server or consumer, and those that have no parent within the service.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ServiceStatistics {
    pub service: String,
    pub spans: u64,
    #[serde(flatten)]
    pub statistics: CallStatistics,
}

/// The spans of a service with one name and kind.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct OperationStatistics {
    pub service: String,
    pub name: String,
    pub kind: String,
    /// The service has too many names, and this one stands for several.
    #[serde(default)]
    pub merged: bool,
    #[serde(flatten)]
    pub statistics: CallStatistics,
}

/// The calls of one service to another, with the durations that the server measured, or else the client.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct ServiceEdge {
    pub client: String,
    pub server: String,
    /// Empty, `messaging_system` or `database`.
    pub connection_type: String,
    #[serde(flatten)]
    pub statistics: CallStatistics,
}

/// Rate, errors and duration. A sampled span counts for all that it stands for, and percentiles are within 2 %.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct CallStatistics {
    pub calls: u64,
    pub errors: u64,
    /// Calls per second.
    pub rate: f64,
    pub mean_ns: u64,
    pub p50_ns: u64,
    pub p95_ns: u64,
    pub p99_ns: u64,
}
