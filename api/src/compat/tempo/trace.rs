//! A trace by its id. A time range is ignored, because the index finds an id at any age.

use data_encoding::{BASE64, HEXLOWER};
use prost::Message;
use serde::ser::Error;
use serde::{Serialize, Serializer};
use serde_json::Value;
use vigil_traces::{Kind, Status};

use super::{Call, as_status, handler, message_response};
use crate::auth::need::Need;
use crate::compat::otlp_messages::{ResourceSpans, TracesData};
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;

pub(super) fn routes(api: &mut Routes) {
    api.get("/api/traces/{id}", Need::Read, handler(bare), |op| {
        op.id("tempoTrace").summary("Tempo: get a trace");
        op.path("id").about("Trace id, in hexadecimal");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
    api.get("/api/v2/traces/{id}", Need::Read, handler(with_status), |op| {
        op.id("tempoTraceV2").summary("Tempo: get a trace, and whether it is partial");
        op.path("id").about("Trace id, in hexadecimal");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
}

#[derive(Message, Serialize)]
pub(super) struct BareTrace {
    #[prost(message, repeated, tag = "1")]
    #[serde(serialize_with = "as_plain_protobuf_json")]
    batches: Vec<ResourceSpans>,
}

#[derive(Clone, Message, Serialize)]
pub(super) struct TraceResponse {
    #[prost(message, required, tag = "1")]
    #[serde(serialize_with = "as_plain_protobuf_json")]
    trace: TracesData,
    #[prost(bool, tag = "3")]
    #[serde(rename = "status", serialize_with = "as_status", skip_serializing_if = "std::ops::Not::not")]
    is_partial: bool,
    #[prost(string, tag = "4")]
    #[serde(skip_serializing_if = "String::is_empty")]
    message: String,
}

async fn bare(call: Call) -> Result<BareTrace, Failure> {
    let loaded = call.reader.existing_trace(&call.subject).await?;
    Ok(BareTrace { batches: TracesData::new(loaded.trace.spans()).resource_spans })
}

/// An unknown id gives an empty trace. Grafana would take 404 to mean that this route does not exist.
async fn with_status(call: Call) -> Result<TraceResponse, Failure> {
    let loaded = call.reader.trace(&call.subject).await?;
    let trace = TracesData::new(loaded.trace.spans());
    Ok(TraceResponse { trace, is_partial: call.is_partial(), message: call.warning() })
}

/// Unlike OTLP's JSON, Tempo's has ids in base64 and enums by name.
fn as_plain_protobuf_json<S: Serializer>(otlp: &impl Serialize, serializer: S) -> Result<S::Ok, S::Error> {
    let mut json = serde_json::to_value(otlp).map_err(S::Error::custom)?;
    respell(&mut json);
    json.serialize(serializer)
}

fn respell(json: &mut Value) {
    match json {
        Value::Array(items) => items.iter_mut().for_each(respell),
        Value::Object(members) => {
            for (name, value) in members {
                match respelled(name, value) {
                    Some(text) => *value = text.into(),
                    None => respell(value),
                }
            }
        }
        _ => {}
    }
}

fn respelled(name: &str, value: &Value) -> Option<String> {
    match name {
        "traceId" | "spanId" | "parentSpanId" => {
            Some(BASE64.encode(&HEXLOWER.decode(value.as_str()?.as_bytes()).ok()?))
        }
        "kind" => Some(Kind::ALL.get(value.as_u64()? as usize)?.otlp_name()),
        "code" => Some(Status::ALL.get(value.as_u64()? as usize)?.otlp_name()),
        _ => None,
    }
}
