//! Builds one page of a trace.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use serde_json::Value;
use vigil_backend::{SpanAttributes, SpanEvent, SpanLink, SpanScope, TraceResponse, TraceSpan};
use vigil_model::Timestamp;
use vigil_traces::{AttributeValue, Attributes, Event, Link, Parent, Place, Span, Status, Trace, TraceId};

use super::LoadedTrace;
use super::cursor::TraceCursor;

/// Returns up to `limit` spans, from the index `first` on.
pub(super) fn page(id: TraceId, loaded: LoadedTrace, first: usize, limit: usize) -> TraceResponse {
    let LoadedTrace { trace, missing, partial_reason, last_records, .. } = loaded;
    let spans = trace.spans();
    let start = trace.start();
    let services: BTreeSet<&str> = spans.iter().map(Span::service).collect();
    let on_page = spans.iter().zip(trace.places()).skip(first).take(limit);
    let next = TraceCursor { passed: first + limit, span_count: spans.len(), last_records };
    TraceResponse {
        trace_id: id.to_string(),
        start: start.to_string(),
        duration_ns: trace.duration_ns(),
        span_count: spans.len(),
        error_count: spans.iter().filter(|span| span.status == Status::Error).count(),
        services: services.into_iter().map(str::to_owned).collect(),
        missing_parents: count(&trace, Parent::Missing),
        complete: missing.iter().all(|missing| missing.is_accepted_loss()) && partial_reason.is_none(),
        missing,
        warnings: partial_reason.into_iter().chain(warnings(&trace)).collect(),
        spans: on_page.map(|(span, place)| shown_span(span, *place, start)).collect(),
        cursor: (next.passed < next.span_count).then(|| next.to_string()),
    }
}

fn count(trace: &Trace, parent: Parent) -> usize {
    trace.places().iter().filter(|place| place.parent == parent).count()
}

fn warnings(trace: &Trace) -> Vec<String> {
    let mut warnings = Vec::new();
    let causes = "may still be running, or be lost, deleted or outside of your scope";
    match count(trace, Parent::Missing) {
        0 => {}
        1 => warnings.push(format!("the parent of 1 span is missing; it {causes}")),
        orphans => warnings.push(format!("the parents of {orphans} spans are missing; they {causes}")),
    }
    if count(trace, Parent::Cycle) > 0 {
        warnings.push("parent ids form a cycle, so one of its spans is shown as a root".to_owned());
    }
    warnings
}

fn shown_span(span: &Span, place: Place, trace_start: Timestamp) -> TraceSpan {
    let event = |event: &Event| SpanEvent {
        time: event.time.to_string(),
        offset_ns: event.time.0.saturating_sub(trace_start.0),
        name: event.name.clone(),
        attributes: shown_attributes(&event.attributes),
    };
    let link = |link: &Link| SpanLink {
        trace_id: link.trace_id.to_string(),
        span_id: link.span_id.to_string(),
        attributes: shown_attributes(&link.attributes),
    };
    TraceSpan {
        span_id: span.span_id.to_string(),
        parent_span_id: span.parent_span_id.map(|id| id.to_string()),
        depth: place.depth,
        parent_missing: place.parent == Parent::Missing,
        service: span.service().to_owned(),
        name: span.name.clone(),
        kind: span.kind.name().to_owned(),
        status: span.status.name().to_owned(),
        status_message: span.status_message.clone(),
        start: span.start.to_string(),
        offset_ns: span.start.0.saturating_sub(trace_start.0),
        duration_ns: span.duration_ns,
        attributes: shown_attributes(&span.attributes),
        resource: shown_attributes(&span.resource),
        scope: SpanScope {
            name: span.scope_name.clone(),
            version: span.scope_version.clone(),
            attributes: shown_attributes(&span.scope_attributes),
        },
        events: span.events.iter().map(event).collect(),
        links: span.links.iter().map(link).collect(),
    }
}

fn shown_attributes(attributes: &Attributes) -> SpanAttributes {
    attributes.iter().map(|(key, value)| (key.clone(), json(value))).collect()
}

/// Bytes and numbers that JSON lacks become text, as in the rows of a query.
fn json(value: &AttributeValue) -> Value {
    match value {
        AttributeValue::Null => Value::Null,
        AttributeValue::Bool(value) => (*value).into(),
        AttributeValue::Int(number) => (*number).into(),
        AttributeValue::Float(number) if number.is_finite() => (*number).into(),
        AttributeValue::Float(number) => number.to_string().into(),
        AttributeValue::Str(text) => text.as_str().into(),
        AttributeValue::Bytes(bytes) => HEXLOWER.encode(bytes).into(),
        AttributeValue::List(items) => items.iter().map(json).collect(),
    }
}
