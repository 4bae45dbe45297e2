//! Jaeger's JSON form of a trace, by OpenTelemetry's rules for the conversion. Times are in microseconds.

use std::collections::BTreeMap;

use data_encoding::BASE64;
use serde::Serialize;
use serde_json::Value;
use vigil_traces::{AttributeValue, Attributes, Event, Kind, SpanId, Status, TraceId, fields};

use crate::compat::otlp_messages::by_resource;

const NANOS_PER_MICRO: i64 = 1_000;

#[derive(Serialize)]
pub(super) struct Trace {
    #[serde(rename = "traceID")]
    trace_id: String,
    spans: Vec<Span>,
    processes: BTreeMap<String, Process>,
    warnings: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Span {
    #[serde(rename = "traceID")]
    trace_id: String,
    #[serde(rename = "spanID")]
    span_id: String,
    operation_name: String,
    references: Vec<Reference>,
    start_time: i64,
    duration: i64,
    tags: Vec<Tag>,
    logs: Vec<Log>,
    #[serde(rename = "processID")]
    process_id: String,
    warnings: Vec<String>,
}

#[derive(Serialize)]
struct Reference {
    #[serde(rename = "refType")]
    kind: &'static str,
    #[serde(rename = "traceID")]
    trace_id: String,
    #[serde(rename = "spanID")]
    span_id: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Process {
    service_name: String,
    tags: Vec<Tag>,
}

#[derive(Serialize)]
struct Log {
    timestamp: i64,
    fields: Vec<Tag>,
}

#[derive(PartialEq, Serialize)]
struct Tag {
    key: String,
    #[serde(rename = "type")]
    type_name: &'static str,
    value: Value,
}

impl Trace {
    pub(super) fn new(trace: &vigil_traces::Trace, warnings: &[String]) -> Trace {
        let mut spans = Vec::new();
        let mut processes = BTreeMap::new();
        for group in by_resource(trace.spans()) {
            let process_id = format!("p{}", processes.len() + 1);
            spans.extend(group.iter().map(|span| Span::new(span, &process_id)));
            let tags = tags_of(&group[0].resource).filter(|tag| tag.key != fields::SERVICE).collect();
            processes.insert(process_id, Process { service_name: group[0].service().to_owned(), tags });
        }
        spans.sort_by_key(|span| span.start_time);
        // The interface shows only the warnings of spans.
        if let Some(first) = spans.first_mut() {
            first.warnings = warnings.to_vec();
        }
        let trace_id = spans.first().map(|span| span.trace_id.clone()).unwrap_or_default();
        Trace { trace_id, spans, processes, warnings: warnings.to_vec() }
    }
}

impl Span {
    fn new(span: &vigil_traces::Span, process_id: &str) -> Span {
        let parent = span.parent_span_id.map(|parent| reference("CHILD_OF", span.trace_id, parent));
        let links = span.links.iter().map(|link| reference("FOLLOWS_FROM", link.trace_id, link.span_id));
        Span {
            trace_id: span.trace_id.to_string(),
            span_id: span.span_id.to_string(),
            operation_name: span.name.clone(),
            references: parent.into_iter().chain(links).collect(),
            start_time: span.start.0 / NANOS_PER_MICRO,
            duration: span.duration_ns / NANOS_PER_MICRO,
            tags: span_tags(span),
            logs: span.events.iter().map(log).collect(),
            process_id: process_id.to_owned(),
            warnings: Vec::new(),
        }
    }
}

fn reference(kind: &'static str, trace_id: TraceId, span_id: SpanId) -> Reference {
    Reference { kind, trace_id: trace_id.to_string(), span_id: span_id.to_string() }
}

/// Some libraries also send a span's kind and status as attributes, which are shown once.
fn span_tags(span: &vigil_traces::Span) -> Vec<Tag> {
    let properties = properties(span);
    let attributes = tags_of(&span.attributes).chain(tags_of(&span.scope_attributes));
    let mut tags: Vec<Tag> = attributes.filter(|tag| !properties.contains(tag)).collect();
    tags.extend(properties);
    tags
}

/// Returns tags for what Jaeger's spans have no field for.
fn properties(span: &vigil_traces::Span) -> Vec<Tag> {
    let status = if span.status == Status::Unset { "" } else { span.status.name() };
    let tags = [
        text_tag("span.kind", if span.kind == Kind::Unspecified { "" } else { span.kind.name() }),
        text_tag("otel.scope.name", &span.scope_name),
        text_tag("otel.scope.version", &span.scope_version),
        text_tag("otel.status_code", &status.to_ascii_uppercase()),
        text_tag("otel.status_description", &span.status_message),
        text_tag("w3c.tracestate", &span.trace_state),
        (span.status == Status::Error).then(|| tag("error", &AttributeValue::Bool(true))),
    ];
    tags.into_iter().flatten().collect()
}

fn log(event: &Event) -> Log {
    let fields = text_tag("event", &event.name).into_iter().chain(tags_of(&event.attributes)).collect();
    Log { timestamp: event.time.0 / NANOS_PER_MICRO, fields }
}

fn tags_of(attributes: &Attributes) -> impl Iterator<Item = Tag> {
    attributes.iter().map(|(key, value)| tag(key, value))
}

fn text_tag(key: &str, text: &str) -> Option<Tag> {
    (!text.is_empty()).then(|| Tag { key: key.to_owned(), type_name: "string", value: text.into() })
}

fn tag(key: &str, value: &AttributeValue) -> Tag {
    let (type_name, value) = match value {
        AttributeValue::Bool(_) => ("bool", json(value)),
        AttributeValue::Int(_) => ("int64", json(value)),
        AttributeValue::Float(_) => ("float64", json(value)),
        AttributeValue::Str(_) => ("string", json(value)),
        AttributeValue::Bytes(_) => ("binary", json(value)),
        AttributeValue::Null | AttributeValue::List(_) => ("string", json(value).to_string().into()),
    };
    Tag { key: key.to_owned(), type_name, value }
}

/// Numbers that JavaScript cannot read exactly become text.
fn json(value: &AttributeValue) -> Value {
    match value {
        AttributeValue::Null => Value::Null,
        AttributeValue::Bool(value) => (*value).into(),
        AttributeValue::Int(number) if number.unsigned_abs() < 1 << f64::MANTISSA_DIGITS => (*number).into(),
        AttributeValue::Int(number) => number.to_string().into(),
        AttributeValue::Float(number) if number.is_finite() => (*number).into(),
        AttributeValue::Float(number) => number.to_string().into(),
        AttributeValue::Str(text) => text.as_str().into(),
        AttributeValue::Bytes(bytes) => BASE64.encode(bytes).into(),
        AttributeValue::List(items) => items.iter().map(json).collect(),
    }
}
