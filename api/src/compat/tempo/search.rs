//! `/api/search`: finds traces by TraceQL, or by the tags and durations of Tempo's older form.

use std::collections::BTreeMap;

use prost::Message;
use serde::Serialize;
use vigil_query::template::unquote_start;
use vigil_traceql::{Comparison, Expression, Intrinsic, ListedSet, ListedSpan, Summary, Value};

use super::tags::attribute_named;
use super::{Call, Progress, handler, message_response, range_parameters};
use crate::auth::need::Need;
use crate::compat::gaps::WARNING_ATTRIBUTE;
use crate::compat::otlp_messages::{KeyValue, as_text, unix_nanos};
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::common::{plain_error, traceql_parameter};
use crate::trace_search::{LISTED_SPANS_DEFAULT, TRACES_DEFAULT, parse_search, read_duration, read_limit};

/// Grafana recognizes this text.
const NO_ROOT: &str = "<root span not yet received>";

pub(super) fn routes(api: &mut Routes) {
    api.get("/api/search", Need::Read, handler(search), |op| {
        op.id("tempoSearch").summary("Tempo: find traces");
        op.with(traceql_parameter).with(range_parameters);
        op.query("limit").about("Maximum number of traces, up to 10,000; defaults to 20");
        op.query("spss").about("Spans to list for each set; defaults to 3, and 0 lists all");
        op.query("tags").about("Attributes of one span, as logfmt; a text matches by any part, in any case");
        op.query("minDuration").about("Least duration of the trace");
        op.query("maxDuration").about("Greatest duration of the trace");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
}

#[derive(Clone, Message, Serialize)]
pub(super) struct SearchResponse {
    #[prost(message, repeated, tag = "1")]
    traces: Vec<FoundTrace>,
    #[prost(message, required, tag = "2")]
    metrics: Progress,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct FoundTrace {
    #[prost(string, tag = "1")]
    #[serde(rename = "traceID")]
    trace_id: String,
    #[prost(string, tag = "2")]
    root_service_name: String,
    #[prost(string, tag = "3")]
    root_trace_name: String,
    #[prost(uint64, tag = "4")]
    #[serde(serialize_with = "as_text")]
    start_time_unix_nano: u64,
    #[prost(uint32, tag = "5")]
    duration_ms: u32,
    #[prost(message, required, tag = "6")]
    span_set: SpanSet,
    #[prost(message, repeated, tag = "7")]
    span_sets: Vec<SpanSet>,
    #[prost(btree_map = "string, message", tag = "8")]
    service_stats: BTreeMap<String, ServiceStats>,
}

#[derive(Clone, PartialEq, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct ServiceStats {
    #[prost(uint32, tag = "1")]
    span_count: u32,
    #[prost(uint32, tag = "2")]
    error_count: u32,
}

#[derive(Clone, Message, Serialize)]
struct SpanSet {
    #[prost(message, repeated, tag = "1")]
    spans: Vec<Span>,
    #[prost(uint32, tag = "2")]
    matched: u32,
    #[prost(message, repeated, tag = "3")]
    attributes: Vec<KeyValue>,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Span {
    #[prost(string, tag = "1")]
    #[serde(rename = "spanID")]
    span_id: String,
    #[prost(string, tag = "2")]
    name: String,
    #[prost(uint64, tag = "3")]
    #[serde(serialize_with = "as_text")]
    start_time_unix_nano: u64,
    #[prost(uint64, tag = "4")]
    #[serde(serialize_with = "as_text")]
    duration_nanos: u64,
    #[prost(message, repeated, tag = "5")]
    attributes: Vec<KeyValue>,
}

pub(super) async fn search(mut call: Call) -> Result<SearchResponse, Failure> {
    let time = call.time_range()?;
    let params = &mut call.params;
    let mut pipeline = parse_search(params.take("q")?)?;
    pipeline.narrow(tag_conditions(&params.take("tags")?.unwrap_or_default())?);
    for (name, comparison) in [("minDuration", Comparison::GreaterOrEqual), ("maxDuration", Comparison::LessOrEqual)] {
        if let Some(duration) = read_duration(params, name)? {
            pipeline.narrow(Expression::compare(Intrinsic::TraceDuration, comparison, duration));
        }
    }
    let limit = read_limit(params, "limit", TRACES_DEFAULT)?;
    let spans_per_set = match params.read("spss")?.unwrap_or(LISTED_SPANS_DEFAULT) {
        0 => usize::MAX,
        count => count,
    };
    let mut found = call.reader.search(&pipeline, time, limit, spans_per_set).await?;
    call.reader.gaps.refuse_doubtful_empty(&found.traces)?;
    if call.is_partial() {
        // Grafana makes a column of it.
        let warning = (WARNING_ATTRIBUTE.to_owned(), Value::from(call.warning()));
        for set in found.traces.iter_mut().flat_map(|trace| &mut trace.sets) {
            set.attributes.push(warning.clone());
        }
    }
    Ok(SearchResponse { traces: found.traces.into_iter().map(found_trace).collect(), metrics: call.progress() })
}

/// Reads `service.name=api name="GET /"`.
fn tag_conditions(text: &str) -> Result<Expression, Failure> {
    let invalid = || Failure::parameter("tags", r#"must be pairs such as service.name=api name="GET /""#);
    let mut conditions = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (name, after_name) = rest.split_once('=').ok_or_else(invalid)?;
        let (value, after_value) = if after_name.starts_with('"') {
            unquote_start(after_name).ok_or_else(invalid)?
        } else {
            let (word, after_word) = after_name.split_once(' ').unwrap_or((after_name, ""));
            (word.into(), after_word)
        };
        conditions.push(has_tag(name, &value)?);
        rest = after_value.trim_start();
    }
    Ok(Expression::And(conditions))
}

/// As in Tempo, a text matches by any part. Numbers and keywords must be equal.
fn has_tag(name: &str, value: &str) -> Result<Expression, Failure> {
    let attribute = attribute_named(name);
    let contains = Expression::contains(attribute.clone(), value).map_err(|error| Failure::parameter("tags", error))?;
    Ok(Expression::Or(vec![contains, Expression::reads_as(attribute, value)]))
}

fn found_trace(summary: Summary) -> FoundTrace {
    let span_sets: Vec<SpanSet> = summary.sets.into_iter().map(span_set).collect();
    let services = summary.services.into_iter().map(|(name, counts)| {
        (name, ServiceStats { span_count: saturated(counts.spans), error_count: saturated(counts.errors) })
    });
    FoundTrace {
        trace_id: summary.trace_id.to_string(),
        root_service_name: summary.root_service.unwrap_or_else(|| NO_ROOT.to_owned()),
        root_trace_name: summary.root_name.unwrap_or_default(),
        start_time_unix_nano: unix_nanos(summary.start),
        duration_ms: saturated(summary.duration_ns / 1_000_000),
        // Older clients read only this one.
        span_set: span_sets.first().cloned().unwrap_or_default(),
        span_sets,
        service_stats: services.collect(),
    }
}

fn span_set(set: ListedSet) -> SpanSet {
    let span = |span: ListedSpan| Span {
        span_id: span.span_id.to_string(),
        name: span.name,
        start_time_unix_nano: unix_nanos(span.start),
        duration_nanos: span.duration_ns.unsigned_abs(),
        attributes: span.attributes.iter().map(|(attribute, value)| KeyValue::new(attribute.name(), value)).collect(),
    };
    SpanSet {
        spans: set.spans.into_iter().map(span).collect(),
        matched: saturated(set.matched),
        attributes: KeyValue::list(&set.attributes),
    }
}

fn saturated(number: impl TryInto<u32>) -> u32 {
    number.try_into().unwrap_or(u32::MAX)
}
