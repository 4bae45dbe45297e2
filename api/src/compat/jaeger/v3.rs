//! Version 3 of Jaeger's API, which returns spans as OTLP.

use serde::Serialize;
use serde_json::{Value, json};
use vigil_backend::{FailureKind, run_blocking};
use vigil_traceql::Summary;
use vigil_traces::{AttributeValue, Trace};

use super::search::Search;
use super::{Call, handler, jaeger_error};
use crate::auth::need::Need;
use crate::compat::gaps::WARNING_ATTRIBUTE;
use crate::compat::otlp_messages::TracesData;
use crate::http::failure::{Failure, refusal};
use crate::http::routes::Routes;
use crate::schemas::Operation;

pub(super) fn routes(api: &mut Routes) {
    api.get("/jaeger/api/v3/services", Need::Read, handler(services, error), |op| {
        op.id("jaegerServicesV3").summary("Jaeger v3: list services");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/v3/operations", Need::Read, handler(operations, error), |op| {
        op.id("jaegerOperationsV3").summary("Jaeger v3: list operations with their kinds");
        op.query("service").about("Required: service name");
        op.query("spanKind").about("Only this kind");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/v3/traces", Need::Read, handler(traces, error), |op| {
        op.id("jaegerSearchV3").summary("Jaeger v3: find traces");
        op.with(search_parameters);
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/v3/traces/{id}", Need::Read, handler(trace, error), |op| {
        op.id("jaegerTraceV3").summary("Jaeger v3: get a trace");
        op.path("id").about("Trace id, in hexadecimal");
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
    api.get("/jaeger/api/v3/trace-summaries", Need::Read, handler(summaries, error), |op| {
        op.id("jaegerSummariesV3").summary("Jaeger v3: find traces, without their spans");
        op.with(search_parameters);
        op.response(200).any_json().about("The result");
        op.default_response().with(jaeger_error);
    });
}

fn search_parameters(op: &mut Operation) {
    op.query("query.serviceName").about("Service of the span");
    op.query("query.operationName").about("Name of the span");
    op.query("query.attributes").about("Tags of the span, as a JSON object");
    op.query("query.durationMin").about("Least duration of the span");
    op.query("query.durationMax").about("Greatest duration of the span");
    op.query("query.startTimeMin").about("Earliest start: microseconds or RFC 3339");
    op.query("query.startTimeMax").about("Latest start");
    op.query("query.searchDepth").about("Maximum number of traces; defaults to 100");
}

#[derive(Serialize)]
pub(super) struct Spans {
    result: TracesData,
}

pub(super) fn error(failure: &Failure) -> Value {
    json!({ "error": { "httpCode": failure.status().as_u16(), "message": failure.message() } })
}

async fn services(call: Call) -> Result<Value, Failure> {
    let services = call.services().await?;
    Ok(json!({ "services": services }))
}

async fn operations(mut call: Call) -> Result<Value, Failure> {
    let operations = call.operations().await?;
    Ok(json!({ "operations": operations }))
}

async fn trace(call: Call) -> Result<Spans, Failure> {
    let loaded = call.reader.existing_trace(&call.subject).await?;
    let warnings = call.reader.gaps.warnings();
    Ok(run_blocking(move || with_warnings(&loaded.trace, &warnings)).await?)
}

/// OTLP has no place for warnings but the attributes of a span.
fn with_warnings(trace: &Trace, warnings: &[String]) -> Spans {
    let mut spans = trace.spans().iter();
    let mut first = spans.next().cloned();
    if let Some(first) = &mut first
        && !warnings.is_empty()
    {
        first.attributes.insert(WARNING_ATTRIBUTE.to_owned(), AttributeValue::Str(warnings.join("; ")));
    }
    Spans { result: TracesData::new(first.iter().chain(spans)) }
}

async fn traces(mut call: Call) -> Result<Spans, Failure> {
    let search = Search::read(&mut call.params)?;
    let traces = call.reader.whole_traces(&search.pipeline, search.time, search.limit).await?;
    call.reader.gaps.refuse_doubtful_empty(&traces)?;
    if traces.is_empty() {
        let message = [vec!["No traces found".to_owned()], call.reader.gaps.warnings()].concat().join("; ");
        // Jaeger's clients expect this status for an empty result.
        return Err(refusal(FailureKind::NotFound, "no_such_trace", &message, ""));
    }
    Ok(run_blocking(move || Spans { result: TracesData::new(traces.iter().flat_map(Trace::spans)) }).await?)
}

async fn summaries(mut call: Call) -> Result<Value, Failure> {
    let search = Search::read(&mut call.params)?;
    let found = call.reader.search(&search.pipeline, search.time, search.limit, 0).await?;
    Ok(json!({ "summaries": found.traces.into_iter().map(summary).collect::<Value>() }))
}

fn summary(trace: Summary) -> Value {
    let services = trace
        .services
        .iter()
        .map(|(name, counts)| json!({ "name": name, "spanCount": counts.spans, "errorSpanCount": counts.errors }));
    json!({
        "traceId": trace.trace_id.to_string(),
        "rootServiceName": trace.root_service.unwrap_or_default(),
        "rootOperationName": trace.root_name.unwrap_or_default(),
        "minStartTimeUnixNano": trace.start.0.to_string(),
        "maxEndTimeUnixNano": trace.start.0.saturating_add(trace.duration_ns).to_string(),
        "spanCount": trace.counts.spans,
        "errorSpanCount": trace.counts.errors,
        "orphanSpanCount": trace.orphans,
        "services": services.collect::<Value>(),
    })
}
