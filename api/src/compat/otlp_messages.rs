//! Writes spans as OTLP, in protobuf and in JSON, for the clients of Tempo and Jaeger.

use std::fmt::Display;

use data_encoding::{BASE64, HEXLOWER};
use prost::{Message, Oneof};
use serde::{Serialize, Serializer};
use vigil_model::Timestamp;
use vigil_traceql::Value;
use vigil_traces::{AttributeValue, Attributes};

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct TracesData {
    #[prost(message, repeated, tag = "1")]
    pub(super) resource_spans: Vec<ResourceSpans>,
}

/// Grafana does not expect the resource, the scope or the status to be absent.
#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ResourceSpans {
    #[prost(message, required, tag = "1")]
    resource: Resource,
    #[prost(message, repeated, tag = "2")]
    scope_spans: Vec<ScopeSpans>,
}

#[derive(Clone, Message, Serialize)]
struct Resource {
    #[prost(message, repeated, tag = "1")]
    attributes: Vec<KeyValue>,
}

#[derive(Clone, Message, Serialize)]
struct ScopeSpans {
    #[prost(message, required, tag = "1")]
    scope: Scope,
    #[prost(message, repeated, tag = "2")]
    spans: Vec<Span>,
}

#[derive(Clone, Message, Serialize)]
struct Scope {
    #[prost(string, tag = "1")]
    name: String,
    #[prost(string, tag = "2")]
    version: String,
    #[prost(message, repeated, tag = "3")]
    attributes: Vec<KeyValue>,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Span {
    #[prost(bytes, tag = "1")]
    #[serde(serialize_with = "as_hex")]
    trace_id: Vec<u8>,
    #[prost(bytes, tag = "2")]
    #[serde(serialize_with = "as_hex")]
    span_id: Vec<u8>,
    #[prost(string, tag = "3")]
    trace_state: String,
    #[prost(bytes, tag = "4")]
    #[serde(serialize_with = "as_hex", skip_serializing_if = "Vec::is_empty")]
    parent_span_id: Vec<u8>,
    #[prost(string, tag = "5")]
    name: String,
    #[prost(int32, tag = "6")]
    kind: i32,
    #[prost(fixed64, tag = "7")]
    #[serde(serialize_with = "as_text")]
    start_time_unix_nano: u64,
    #[prost(fixed64, tag = "8")]
    #[serde(serialize_with = "as_text")]
    end_time_unix_nano: u64,
    #[prost(message, repeated, tag = "9")]
    attributes: Vec<KeyValue>,
    #[prost(uint32, tag = "10")]
    dropped_attributes_count: u32,
    #[prost(message, repeated, tag = "11")]
    events: Vec<Event>,
    #[prost(uint32, tag = "12")]
    dropped_events_count: u32,
    #[prost(message, repeated, tag = "13")]
    links: Vec<Link>,
    #[prost(uint32, tag = "14")]
    dropped_links_count: u32,
    #[prost(message, required, tag = "15")]
    status: Status,
    #[prost(fixed32, tag = "16")]
    flags: u32,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Event {
    #[prost(fixed64, tag = "1")]
    #[serde(serialize_with = "as_text")]
    time_unix_nano: u64,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(message, repeated, tag = "3")]
    attributes: Vec<KeyValue>,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Link {
    #[prost(bytes, tag = "1")]
    #[serde(serialize_with = "as_hex")]
    trace_id: Vec<u8>,
    #[prost(bytes, tag = "2")]
    #[serde(serialize_with = "as_hex")]
    span_id: Vec<u8>,
    #[prost(string, tag = "3")]
    trace_state: String,
    #[prost(message, repeated, tag = "4")]
    attributes: Vec<KeyValue>,
}

#[derive(Clone, Message, Serialize)]
struct Status {
    #[prost(string, tag = "2")]
    message: String,
    #[prost(int32, tag = "3")]
    code: i32,
}

#[derive(Clone, Message, Serialize)]
pub(super) struct KeyValue {
    #[prost(string, tag = "1")]
    key: String,
    #[prost(message, required, tag = "2")]
    value: AnyValue,
}

#[derive(Clone, Message, Serialize)]
struct ArrayValue {
    #[prost(message, repeated, tag = "1")]
    values: Vec<AnyValue>,
}

#[derive(Clone, Message, Serialize)]
struct AnyValue {
    #[prost(oneof = "Typed", tags = "1, 2, 3, 4, 5, 7")]
    #[serde(flatten)]
    value: Option<Typed>,
}

#[derive(Clone, Oneof, Serialize)]
enum Typed {
    #[prost(string, tag = "1")]
    #[serde(rename = "stringValue")]
    Text(String),
    #[prost(bool, tag = "2")]
    #[serde(rename = "boolValue")]
    Bool(bool),
    #[prost(int64, tag = "3")]
    #[serde(rename = "intValue", serialize_with = "as_text")]
    Int(i64),
    #[prost(double, tag = "4")]
    #[serde(rename = "doubleValue", serialize_with = "as_double")]
    Double(f64),
    #[prost(message, tag = "5")]
    #[serde(rename = "arrayValue")]
    Array(ArrayValue),
    #[prost(bytes, tag = "7")]
    #[serde(rename = "bytesValue", serialize_with = "as_base64")]
    Bytes(Vec<u8>),
}

impl TracesData {
    /// Groups spans by their resource, and then by their scope.
    pub(super) fn new<'a>(spans: impl IntoIterator<Item = &'a vigil_traces::Span>) -> TracesData {
        let of_resource = |spans: Vec<&'a vigil_traces::Span>| ResourceSpans {
            resource: Resource::of(spans[0]),
            scope_spans: grouped(spans, Scope::of).map(|spans| ScopeSpans::new(&spans)).collect(),
        };
        TracesData { resource_spans: by_resource(spans).map(of_resource).collect() }
    }
}

/// Returns groups of spans that have the same resource. None is empty.
pub(super) fn by_resource<'a>(
    spans: impl IntoIterator<Item = &'a vigil_traces::Span>,
) -> impl Iterator<Item = Vec<&'a vigil_traces::Span>> {
    grouped(spans, Resource::of)
}

/// Attributes can hold floats and so have no order, but their encoding has one.
fn grouped<'a, K: Message>(
    spans: impl IntoIterator<Item = &'a vigil_traces::Span>,
    key: fn(&vigil_traces::Span) -> K,
) -> impl Iterator<Item = Vec<&'a vigil_traces::Span>> {
    let mut groups = std::collections::BTreeMap::<Vec<u8>, Vec<_>>::new();
    for span in spans {
        groups.entry(key(span).encode_to_vec()).or_default().push(span);
    }
    groups.into_values()
}

impl Resource {
    fn of(span: &vigil_traces::Span) -> Resource {
        Resource { attributes: key_values(&span.resource) }
    }
}

impl Scope {
    fn of(span: &vigil_traces::Span) -> Scope {
        let attributes = key_values(&span.scope_attributes);
        Scope { name: span.scope_name.clone(), version: span.scope_version.clone(), attributes }
    }
}

impl ScopeSpans {
    fn new(spans: &[&vigil_traces::Span]) -> ScopeSpans {
        ScopeSpans { scope: Scope::of(spans[0]), spans: spans.iter().copied().map(Span::new).collect() }
    }
}

impl Span {
    fn new(span: &vigil_traces::Span) -> Span {
        let event = |event: &vigil_traces::Event| Event {
            time_unix_nano: unix_nanos(event.time),
            name: event.name.clone(),
            attributes: key_values(&event.attributes),
        };
        let link = |link: &vigil_traces::Link| Link {
            trace_id: link.trace_id.0.to_be_bytes().to_vec(),
            span_id: link.span_id.0.to_be_bytes().to_vec(),
            trace_state: link.trace_state.clone(),
            attributes: key_values(&link.attributes),
        };
        Span {
            trace_id: span.trace_id.0.to_be_bytes().to_vec(),
            span_id: span.span_id.0.to_be_bytes().to_vec(),
            trace_state: span.trace_state.clone(),
            parent_span_id: span.parent_span_id.map(|id| id.0.to_be_bytes().to_vec()).unwrap_or_default(),
            name: span.name.clone(),
            kind: span.kind as i32,
            start_time_unix_nano: unix_nanos(span.start),
            end_time_unix_nano: unix_nanos(span.end()),
            attributes: key_values(&span.attributes),
            dropped_attributes_count: span.dropped_attributes,
            events: span.events.iter().map(event).collect(),
            dropped_events_count: span.dropped_events,
            links: span.links.iter().map(link).collect(),
            dropped_links_count: span.dropped_links,
            status: Status { message: span.status_message.clone(), code: span.status as i32 },
            flags: span.flags,
        }
    }
}

impl KeyValue {
    /// Converts a value of TraceQL. Grafana's tables and legends show only numbers, booleans and text.
    pub(super) fn new(key: &str, value: &Value<'_>) -> KeyValue {
        let value = match value {
            Value::Bool(value) => Typed::Bool(*value),
            Value::Int(number) => Typed::Int(*number),
            Value::Float(number) => Typed::Double(*number),
            other => Typed::Text(other.to_string()),
        };
        KeyValue { key: key.to_owned(), value: AnyValue { value: Some(value) } }
    }

    pub(super) fn list(pairs: &[(String, Value<'_>)]) -> Vec<KeyValue> {
        pairs.iter().map(|(key, value)| KeyValue::new(key, value)).collect()
    }
}

/// Encodes a row of class `traces` as an export request. Returns `None` if it lacks its time or its ids.
pub fn span_as_otlp(row: &vigil_index::Row) -> Option<Vec<u8>> {
    Some(TracesData::new([&crate::routes::traces::span_of(row)?]).encode_to_vec())
}

fn key_values(attributes: &Attributes) -> Vec<KeyValue> {
    attributes.iter().map(|(key, value)| KeyValue { key: key.clone(), value: any_value(value) }).collect()
}

fn any_value(value: &AttributeValue) -> AnyValue {
    let value = match value {
        AttributeValue::Null => return AnyValue { value: None },
        AttributeValue::Bool(value) => Typed::Bool(*value),
        AttributeValue::Int(number) => Typed::Int(*number),
        AttributeValue::Float(number) => Typed::Double(*number),
        AttributeValue::Str(text) => Typed::Text(text.clone()),
        AttributeValue::Bytes(bytes) => Typed::Bytes(bytes.clone()),
        AttributeValue::List(items) => Typed::Array(ArrayValue { values: items.iter().map(any_value).collect() }),
    };
    AnyValue { value: Some(value) }
}

pub(super) fn unix_nanos(time: Timestamp) -> u64 {
    time.0.max(0).unsigned_abs()
}

/// Protobuf's JSON form writes 64-bit integers as strings.
pub(super) fn as_text<S: Serializer>(number: &impl Display, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(number)
}

fn as_double<S: Serializer>(number: &f64, serializer: S) -> Result<S::Ok, S::Error> {
    match number.is_finite() {
        true => serializer.serialize_f64(*number),
        false => serializer.serialize_str(&number.to_string().replace("inf", "Infinity")),
    }
}

fn as_hex<S: Serializer>(id: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&HEXLOWER.encode(id))
}

fn as_base64<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&BASE64.encode(bytes))
}
