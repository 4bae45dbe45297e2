//! The messages of `opentelemetry.proto.trace.v1`, in protobuf and JSON.

use prost::Message;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use vigil_traces::{Kind, Status};

use crate::protocols::otlp::json;
use crate::protocols::otlp::messages::KeyValue;

#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Span {
    #[prost(bytes = "vec", tag = "1")]
    #[serde(deserialize_with = "json::hexadecimal")]
    pub(super) trace_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    #[serde(deserialize_with = "json::hexadecimal")]
    pub(super) span_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    #[serde(deserialize_with = "json::text")]
    pub(super) trace_state: Vec<u8>,
    #[prost(bytes = "vec", tag = "4")]
    #[serde(deserialize_with = "json::hexadecimal")]
    pub(super) parent_span_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "5")]
    #[serde(deserialize_with = "json::text")]
    pub(super) name: Vec<u8>,
    #[prost(int32, tag = "6")]
    #[serde(deserialize_with = "kind")]
    pub(super) kind: i32,
    #[prost(fixed64, tag = "7")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) start_time_unix_nano: u64,
    #[prost(fixed64, tag = "8")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) end_time_unix_nano: u64,
    #[prost(message, repeated, tag = "9")]
    #[serde(deserialize_with = "json::list")]
    pub(super) attributes: Vec<KeyValue>,
    #[prost(uint32, tag = "10")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) dropped_attributes_count: u32,
    #[prost(message, repeated, tag = "11")]
    #[serde(deserialize_with = "json::list")]
    pub(super) events: Vec<Event>,
    #[prost(uint32, tag = "12")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) dropped_events_count: u32,
    #[prost(message, repeated, tag = "13")]
    #[serde(deserialize_with = "json::list")]
    pub(super) links: Vec<Link>,
    #[prost(uint32, tag = "14")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) dropped_links_count: u32,
    #[prost(message, optional, tag = "15")]
    pub(super) status: Option<SpanStatus>,
    #[prost(fixed32, tag = "16")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) flags: u32,
}

#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Event {
    #[prost(fixed64, tag = "1")]
    #[serde(deserialize_with = "json::whole")]
    pub(super) time_unix_nano: u64,
    #[prost(bytes = "vec", tag = "2")]
    #[serde(deserialize_with = "json::text")]
    pub(super) name: Vec<u8>,
    #[prost(message, repeated, tag = "3")]
    #[serde(deserialize_with = "json::list")]
    pub(super) attributes: Vec<KeyValue>,
}

#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct Link {
    #[prost(bytes = "vec", tag = "1")]
    #[serde(deserialize_with = "json::hexadecimal")]
    pub(super) trace_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    #[serde(deserialize_with = "json::hexadecimal")]
    pub(super) span_id: Vec<u8>,
    #[prost(bytes = "vec", tag = "3")]
    #[serde(deserialize_with = "json::text")]
    pub(super) trace_state: Vec<u8>,
    #[prost(message, repeated, tag = "4")]
    #[serde(deserialize_with = "json::list")]
    pub(super) attributes: Vec<KeyValue>,
}

#[derive(Clone, PartialEq, Message, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct SpanStatus {
    #[prost(bytes = "vec", tag = "2")]
    #[serde(deserialize_with = "json::text")]
    pub(super) message: Vec<u8>,
    #[prost(int32, tag = "3")]
    #[serde(deserialize_with = "status_code")]
    pub(super) code: i32,
}

/// OTLP requires the number of an enum's value, but general encoders of protobuf's JSON write its name.
#[derive(Deserialize)]
#[serde(untagged, expecting = "expected the number of a span kind or status code")]
enum EnumValue {
    Number(i32),
    Name(String),
}

fn enum_value<'de, D: Deserializer<'de>>(json: D, names: impl Iterator<Item = String>) -> Result<i32, D::Error> {
    match Option::<EnumValue>::deserialize(json)? {
        None => Ok(0),
        Some(EnumValue::Number(number)) => Ok(number),
        Some(EnumValue::Name(given)) => {
            let number = names.zip(0..).find_map(|(name, number)| (name == given).then_some(number));
            number.ok_or_else(|| D::Error::custom(format!("`{given}` is no span kind or status code")))
        }
    }
}

fn kind<'de, D: Deserializer<'de>>(json: D) -> Result<i32, D::Error> {
    enum_value(json, Kind::ALL.into_iter().map(Kind::otlp_name))
}

fn status_code<'de, D: Deserializer<'de>>(json: D) -> Result<i32, D::Error> {
    enum_value(json, Status::ALL.into_iter().map(Status::otlp_name))
}
