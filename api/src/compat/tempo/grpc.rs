//! `tempopb.StreamingQuerier`, which Grafana calls if streaming is switched on.
//!
//! A request is turned into the parameters of its HTTP route. Each stream has one message, the final result.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use prost::Message;
use vigil_model::Timestamp;

use super::{Call, metrics, search, tags};
use crate::audit::searches::SearchAudit;
use crate::auth::need::Need;
use crate::grpc::framing;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::{Erased, Routes};
use crate::routes::query::FORM_BYTES_MAX;
use crate::schemas::Operation;
use crate::trace_search::SpanReader;

/// Parameters by name. As in protobuf, zero and empty text mean absent.
type Pairs = Vec<(&'static str, String)>;

#[derive(Message)]
struct SearchRequest {
    #[prost(btree_map = "string, string", tag = "1")]
    tags: BTreeMap<String, String>,
    #[prost(uint32, tag = "2")]
    min_duration_ms: u32,
    #[prost(uint32, tag = "3")]
    max_duration_ms: u32,
    #[prost(uint32, tag = "4")]
    limit: u32,
    #[prost(uint32, tag = "5")]
    start: u32,
    #[prost(uint32, tag = "6")]
    end: u32,
    #[prost(string, tag = "8")]
    query: String,
    #[prost(uint32, tag = "9")]
    spans_per_set: u32,
}

#[derive(Message)]
struct NamesRequest {
    #[prost(string, tag = "1")]
    scope: String,
    #[prost(string, tag = "2")]
    query: String,
    #[prost(uint32, tag = "3")]
    start: u32,
    #[prost(uint32, tag = "4")]
    end: u32,
    #[prost(uint32, tag = "5")]
    limit: u32,
}

#[derive(Message)]
struct ValuesRequest {
    #[prost(string, tag = "1")]
    tag: String,
    #[prost(string, tag = "2")]
    query: String,
    #[prost(uint32, tag = "4")]
    start: u32,
    #[prost(uint32, tag = "5")]
    end: u32,
    #[prost(uint32, tag = "6")]
    limit: u32,
}

/// An instant query has only the first three fields.
#[derive(Message)]
struct MetricsRequest {
    #[prost(string, tag = "1")]
    query: String,
    #[prost(int64, tag = "2")]
    start_ns: i64,
    #[prost(int64, tag = "3")]
    end_ns: i64,
    #[prost(int64, tag = "4")]
    step_ns: i64,
    #[prost(uint32, tag = "16")]
    exemplars: u32,
}

pub(super) fn routes(api: &mut Routes) {
    api.post("/tempopb.StreamingQuerier/Search", Need::Read, handler(of_search, search::search), |op| {
        op.id("tempoGrpcSearch").summary("Tempo gRPC: Search");
        op.required_body().media("application/grpc");
        op.with(final_message);
        op.default_error();
    });
    api.post("/tempopb.StreamingQuerier/SearchTags", Need::Read, handler(of_names, tags::names), |op| {
        op.id("tempoGrpcSearchTags").summary("Tempo gRPC: SearchTags");
        op.required_body().media("application/grpc");
        op.with(final_message);
        op.default_error();
    });
    api.post("/tempopb.StreamingQuerier/SearchTagsV2", Need::Read, handler(of_names, tags::scoped_names), |op| {
        op.id("tempoGrpcSearchTagsV2").summary("Tempo gRPC: SearchTagsV2");
        op.required_body().media("application/grpc");
        op.with(final_message);
        op.default_error();
    });
    api.post("/tempopb.StreamingQuerier/SearchTagValues", Need::Read, handler(of_values, tags::values), |op| {
        op.id("tempoGrpcSearchTagValues").summary("Tempo gRPC: SearchTagValues");
        op.required_body().media("application/grpc");
        op.with(final_message);
        op.default_error();
    });
    api.post("/tempopb.StreamingQuerier/SearchTagValuesV2", Need::Read, handler(of_values, tags::typed_values), |op| {
        op.id("tempoGrpcSearchTagValuesV2").summary("Tempo gRPC: SearchTagValuesV2");
        op.required_body().media("application/grpc");
        op.with(final_message);
        op.default_error();
    });
    api.post("/tempopb.StreamingQuerier/MetricsQueryRange", Need::Read, handler(of_metrics, metrics::range), |op| {
        op.id("tempoGrpcMetricsQueryRange").summary("Tempo gRPC: MetricsQueryRange");
        op.required_body().media("application/grpc");
        op.with(final_message);
        op.default_error();
    });
    api.post(
        "/tempopb.StreamingQuerier/MetricsQueryInstant",
        Need::Read,
        handler(of_metrics, metrics::instant),
        |op| {
            op.id("tempoGrpcMetricsQueryInstant").summary("Tempo gRPC: MetricsQueryInstant");
            op.required_body().media("application/grpc");
            op.with(final_message);
            op.default_error();
        },
    );
}

fn final_message(op: &mut Operation) {
    op.response(200)
        .about("One message with the final result; the outcome is in `grpc-status`")
        .media("application/grpc");
}

/// Makes the handler of a gRPC method from the function that answers the same call over HTTP.
fn handler<R, M, F>(parameters: fn(R) -> Pairs, answer: fn(Call) -> F) -> Erased
where
    R: Message + Default + 'static,
    M: Message + 'static,
    F: Future<Output = Result<M, Failure>> + Send + 'static,
{
    let handler = move |reader: SpanReader, request: Request| async move {
        if !framing::is_grpc(request.headers()) {
            let (parts, body) = request.into_parts();
            return framing::not_grpc(&parts, body).await;
        }
        let message = async { answer(read_call(reader, request, parameters).await?).await };
        respond(message.await)
    };
    Erased::new(handler)
}

fn respond(result: Result<impl Message, Failure>) -> Response {
    match result {
        Ok(message) => framing::response(&message.encode_to_vec()),
        // The position and the hint have no other place than the message.
        Err(failure @ Failure::QueryParse { .. }) => framing::refusal(&Failure::Query(failure.plain())),
        Err(failure) => framing::refusal(&failure),
    }
}

async fn read_call<R: Message + Default>(
    reader: SpanReader,
    request: Request,
    parameters: fn(R) -> Pairs,
) -> Result<Call, Failure> {
    let (parts, body) = request.into_parts();
    let (bytes, _room) = framing::message(&reader.app, &parts.headers, body, FORM_BYTES_MAX).await?;
    let message = R::decode(bytes.as_slice()).map_err(|error| Failure::Body(error.to_string()))?;
    let given = parameters(message).into_iter().filter(|(_, value)| !matches!(value.as_str(), "" | "0" | "0ns"));
    let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(given).finish();
    let mut params = Params::of_form(form.as_bytes());
    if let Some(audit) = parts.extensions.get::<Arc<SearchAudit>>() {
        audit.note(&params);
    }
    Ok(Call { reader, subject: params.take("tag")?.unwrap_or_default(), params })
}

fn of_search(request: SearchRequest) -> Pairs {
    let tags = request.tags.into_iter().map(|(name, value)| format!("{name}={}", serde_json::Value::from(value)));
    vec![
        ("q", request.query),
        ("tags", tags.collect::<Vec<_>>().join(" ")),
        ("minDuration", format!("{}ms", request.min_duration_ms)),
        ("maxDuration", format!("{}ms", request.max_duration_ms)),
        ("start", request.start.to_string()),
        ("end", request.end.to_string()),
        ("limit", request.limit.to_string()),
        ("spss", request.spans_per_set.to_string()),
    ]
}

fn of_names(request: NamesRequest) -> Pairs {
    vec![
        ("scope", request.scope),
        ("q", request.query),
        ("start", request.start.to_string()),
        ("end", request.end.to_string()),
        ("limit", request.limit.to_string()),
    ]
}

fn of_values(request: ValuesRequest) -> Pairs {
    vec![
        ("tag", request.tag),
        ("q", request.query),
        ("start", request.start.to_string()),
        ("end", request.end.to_string()),
        ("limit", request.limit.to_string()),
    ]
}

fn of_metrics(request: MetricsRequest) -> Pairs {
    let time = |nanos| if nanos == 0 { String::new() } else { Timestamp(nanos).to_string() };
    vec![
        ("q", request.query),
        ("start", time(request.start_ns)),
        ("end", time(request.end_ns)),
        ("step", format!("{}ns", request.step_ns)),
        ("exemplars", request.exemplars.to_string()),
    ]
}
