//! The routes that Jaeger's own interface has used since version 1, and that Grafana calls by default.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};
use vigil_backend::run_blocking;
use vigil_model::Timestamp;
use vigil_query::TimeRange;

use super::model::Trace;
use super::search::{Operation, Search};
use super::{Call, handler, jaeger_error};
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::routes::traces::service_map;
use crate::trace_search::ordered;

const LOOKBACK_DEFAULT_MS: i64 = 24 * 3_600_000;

pub(super) fn routes(api: &mut Routes) {
    api.get("/jaeger/api/services", Need::Read, handler(services, error), |op| {
        op.id("jaegerServices").summary("Jaeger: list services");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/services/{service}/operations", Need::Read, handler(operation_names, error), |op| {
        op.id("jaegerOperationNames").summary("Jaeger: list the operations of a service");
        op.path("service").about("Service name");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/operations", Need::Read, handler(operations, error), |op| {
        op.id("jaegerOperations").summary("Jaeger: list operations with their kinds");
        op.query("service").about("Required: service name");
        op.query("spanKind").about("Only this kind");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/traces", Need::Read, handler(traces, error), |op| {
        op.id("jaegerSearch").summary("Jaeger: find traces");
        op.query("service").about("Service of the span");
        op.query("operation").about("Name of the span");
        op.query("tags").about("Tags of the span, as a JSON object");
        op.query("minDuration").about("Least duration of the span");
        op.query("maxDuration").about("Greatest duration of the span");
        op.query("start").about("Earliest start: microseconds or RFC 3339");
        op.query("end").about("Latest start");
        op.query("limit").about("Maximum number of traces; defaults to 100");
        op.query("traceID").about("Trace to get instead of a search; repeatable");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/traces/{id}", Need::Read, handler(trace, error), |op| {
        op.id("jaegerTrace").summary("Jaeger: get a trace");
        op.path("id").about("Trace id, in hexadecimal");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/dependencies", Need::Read, handler(dependencies, error), |op| {
        op.id("jaegerDependencies").summary("Jaeger: count the calls between services");
        op.query("endTs").about("Unix milliseconds; defaults to now");
        op.query("lookback").about("Milliseconds; defaults to a day");
        op.query("service").about("Only calls from or to this service");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
}

/// The body of every response.
#[derive(Serialize)]
pub(super) struct Envelope<T> {
    data: Vec<T>,
    total: usize,
    limit: usize,
    offset: usize,
    errors: Option<Vec<Value>>,
}

impl<T> From<Vec<T>> for Envelope<T> {
    fn from(data: Vec<T>) -> Envelope<T> {
        Envelope { total: data.len(), data, limit: 0, offset: 0, errors: None }
    }
}

pub(super) fn error(failure: &Failure) -> Value {
    let error = json!({ "code": failure.status().as_u16(), "msg": failure.message() });
    json!({ "data": null, "total": 0, "limit": 0, "offset": 0, "errors": [error] })
}

async fn services(call: Call) -> Result<Envelope<String>, Failure> {
    Ok(call.services().await?.into())
}

async fn operation_names(call: Call) -> Result<Envelope<String>, Failure> {
    Ok(call.operation_names(&call.subject).await?.into())
}

async fn operations(mut call: Call) -> Result<Envelope<Operation>, Failure> {
    Ok(call.operations().await?.into())
}

async fn trace(call: Call) -> Result<Envelope<Trace>, Failure> {
    let loaded = call.reader.existing_trace(&call.subject).await?;
    converted(&call, vec![loaded.trace]).await
}

async fn traces(mut call: Call) -> Result<Envelope<Trace>, Failure> {
    let ids = call.params.take_all("traceID");
    if !ids.is_empty() {
        return traces_by_id(&call, ids).await;
    }
    let search = Search::read(&mut call.params)?;
    let found = call.reader.whole_traces(&search.pipeline, search.time, search.limit).await?;
    call.reader.gaps.refuse_doubtful_empty(&found)?;
    converted(&call, found).await
}

/// Loads the traces that the interface compares.
async fn traces_by_id(call: &Call, ids: Vec<String>) -> Result<Envelope<Trace>, Failure> {
    let mut found = Vec::new();
    let mut errors = Vec::new();
    for id in ids {
        let loaded = call.reader.trace(&id).await?;
        match loaded.trace.spans() {
            [] => errors.push(json!({ "msg": "trace not found", "traceID": id })),
            _ => found.push(loaded),
        }
    }
    let envelope = converted(call, found.into_iter().map(|loaded| loaded.trace).collect()).await?;
    Ok(Envelope { errors: (!errors.is_empty()).then_some(errors), ..envelope })
}

async fn converted(call: &Call, traces: Vec<vigil_traces::Trace>) -> Result<Envelope<Trace>, Failure> {
    let warnings = call.reader.gaps.warnings();
    let convert = move || traces.into_iter().map(|trace| Trace::new(&trace, &warnings)).collect::<Vec<_>>();
    Ok(run_blocking(convert).await?.into())
}

async fn dependencies(mut call: Call) -> Result<Envelope<Value>, Failure> {
    let reader = &call.reader;
    let to = call.params.read("endTs")?.map_or(reader.now, Timestamp::from_millis);
    let lookback: i64 = call.params.read("lookback")?.unwrap_or(LOOKBACK_DEFAULT_MS);
    let service: Option<String> = call.params.read("service")?;
    let time = ordered(TimeRange { from: to.plus_millis(lookback.saturating_neg()), to })?;
    let map = service_map(&reader.app, &reader.permission, time).await?;
    reader.gaps.note_missing(&map.missing);
    if !map.complete {
        reader.gaps.warn(map.warnings);
    }
    // Jaeger does not distinguish the types of connection.
    let mut calls: BTreeMap<[String; 2], u64> = BTreeMap::new();
    for edge in map.edges {
        *calls.entry([edge.client, edge.server]).or_default() += edge.statistics.calls;
    }
    calls.retain(|ends, _| service.as_ref().is_none_or(|service| ends.contains(service)));
    let links =
        calls.iter().map(|([parent, child], count)| json!({ "parent": parent, "child": child, "callCount": count }));
    let links: Vec<Value> = links.collect();
    reader.gaps.refuse_doubtful_empty(&links)?;
    Ok(links.into())
}
