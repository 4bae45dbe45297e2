//! The responses of trace searches.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::SpanAttributes;

/// The most recent traces that match a TraceQL query, newest first.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct TraceSearchResponse {
    pub traces: Vec<FoundTrace>,
    /// The limit ended the search, so older traces may match too.
    pub more: bool,
    /// False if spans may be missing; `warnings` says why.
    pub complete: bool,
    pub warnings: Vec<String>,
}

/// A trace in the result of a search.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FoundTrace {
    pub trace_id: String,
    /// Null until the root span has arrived.
    pub root_service: Option<String>,
    pub root_name: Option<String>,
    #[schemars(extend("format" = "date-time"))]
    pub start: String,
    pub duration_ns: i64,
    pub span_count: usize,
    pub error_count: usize,
    pub services: Vec<FoundService>,
    /// The number of matching spans.
    pub matched: usize,
    /// The first matching spans; with `by`, those of each group.
    pub spans: Vec<FoundSpan>,
}

/// The part of a service in a trace.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FoundService {
    pub name: String,
    pub spans: usize,
    pub errors: usize,
}

/// A span that matches a search.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct FoundSpan {
    pub span_id: String,
    pub service: String,
    pub name: String,
    #[schemars(extend("format" = "date-time"))]
    pub start: String,
    pub duration_ns: i64,
    /// The attributes that the query names, and the results of its aggregates.
    pub attributes: SpanAttributes,
}
