//! Version 3 of Jaeger's API, which returns spans as OTLP.

use serde::Serialize;
use serde_json::{Value, json};
use vigil_backend::{FailureKind, run_blocking};
use vigil_traceql::Summary;
use vigil_traces::Trace;

use super::Call;
use super::search::Search;
use crate::compat::otlp_messages::TracesData;
use crate::http::failure::{Failure, refusal};

#[derive(Serialize)]
pub(super) struct Spans {
    result: TracesData,
}

pub(super) fn error(failure: &Failure) -> Value {
    json!({ "error": { "httpCode": failure.status().as_u16(), "message": failure.message() } })
}

pub(super) async fn services(call: Call) -> Result<Value, Failure> {
    let services = call.services().await?;
    Ok(json!({ "services": services }))
}

pub(super) async fn operations(mut call: Call) -> Result<Value, Failure> {
    let operations = call.operations().await?;
    Ok(json!({ "operations": operations }))
}

pub(super) async fn trace(call: Call) -> Result<Spans, Failure> {
    let loaded = call.reader.existing_trace(&call.subject).await?;
    Ok(run_blocking(move || Spans { result: TracesData::new(loaded.trace.spans()) }).await?)
}

pub(super) async fn traces(mut call: Call) -> Result<Spans, Failure> {
    let search = Search::read(&mut call.params)?;
    let traces = call.reader.whole_traces(&search.pipeline, search.time, search.limit).await?;
    if traces.is_empty() {
        let message = [vec!["No traces found".to_owned()], call.reader.gaps.warnings()].concat().join("; ");
        // Jaeger's clients expect this status for an empty result.
        return Err(refusal(FailureKind::NotFound, "no_such_trace", &message, ""));
    }
    Ok(run_blocking(move || Spans { result: TracesData::new(traces.iter().flat_map(Trace::spans)) }).await?)
}

pub(super) async fn summaries(mut call: Call) -> Result<Value, Failure> {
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
