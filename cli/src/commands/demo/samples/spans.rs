//! Turns chains of calls into spans, and writes them as an OTLP request in JSON.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_traces::{Kind, SpanId, Status, fields};

use super::otlp::attributes;
use crate::commands::demo::world::{Dice, Site};

/// How long a caller works before its call, and after it.
const BEFORE_CALL_NS: i64 = 3_200_000;
const AFTER_CALL_NS: i64 = 900_000;

pub(super) struct Call {
    pub(super) service: &'static str,
    pub(super) kind: Kind,
    pub(super) name: &'static str,
    pub(super) attributes: &'static [(&'static str, &'static str)],
}

impl Call {
    pub(super) const fn new(service: &'static str, kind: Kind, name: &'static str) -> Call {
        Call { service, kind, name, attributes: &[] }
    }
}

/// A request in which each call makes the next.
pub(super) struct Chain {
    pub(super) trace_id: String,
    pub(super) end: Timestamp,
    pub(super) took_ms: u64,
    pub(super) calls: &'static [Call],
    /// The services that failed, each with its message.
    pub(super) failures: Vec<(String, String)>,
}

pub(super) fn span_id(trace_id: &str, service: &str, kind: Kind) -> String {
    SpanId(Dice::new((trace_id, service, kind)).number()).to_string()
}

impl Chain {
    fn span(&self, depth: usize) -> Value {
        let call = &self.calls[depth];
        let id = |call: &Call| span_id(&self.trace_id, call.service, call.kind);
        let start = self.end.plus_millis(-(self.took_ms as i64));
        let failure = self.failures.iter().find(|(service, _)| service == call.service);
        json!({
            "traceId": self.trace_id,
            "spanId": id(call),
            "parentSpanId": self.calls[..depth].last().map(id),
            "name": call.name,
            "kind": call.kind as u8,
            "startTimeUnixNano": start.0 + depth as i64 * BEFORE_CALL_NS,
            "endTimeUnixNano": self.end.0 - depth as i64 * AFTER_CALL_NS,
            "attributes": attributes(call.attributes),
            "status": failure.map(|(_, message)| json!({"code": Status::Error as u8, "message": message})),
        })
    }
}

/// Returns the body of the request, or nothing if there are no spans.
pub(super) fn into_body(site: &Site, chains: impl Iterator<Item = Chain>) -> Vec<u8> {
    let mut by_service: BTreeMap<&str, Vec<Value>> = BTreeMap::new();
    for chain in chains {
        for (depth, call) in chain.calls.iter().enumerate() {
            by_service.entry(call.service).or_default().push(chain.span(depth));
        }
    }
    if by_service.is_empty() {
        return Vec::new();
    }
    let resources = by_service.into_iter().map(|(service, spans)| {
        let resource = json!({"attributes": attributes(&[(fields::SERVICE, service), ("site", site.name)])});
        json!({"resource": resource, "scopeSpans": [{"spans": spans}]})
    });
    json!({"resourceSpans": resources.collect::<Value>()}).to_string().into_bytes()
}
