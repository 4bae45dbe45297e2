//! `/api/metrics/query_range` and `/api/metrics/query`: series that TraceQL computes from spans.

use prost::Message;
use serde::Serialize;
use vigil_traceql::{Intervals, MetricsQuery, Query, Series, Value};

use super::{Call, Progress, as_status, handler, message_response, range_parameters};
use crate::auth::need::Need;
use crate::compat::gaps::WARNING_ATTRIBUTE;
use crate::compat::loki::time;
use crate::compat::otlp_messages::{KeyValue, as_text};
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::routes::query::fault;
use crate::schemas::Operation;
use crate::schemas::common::plain_error;
use crate::trace_search::ordered;

const EXEMPLARS_DEFAULT: usize = 100;

pub(super) fn routes(api: &mut Routes) {
    api.get("/api/metrics/query_range", Need::Read, handler(range), |op| {
        op.id("tempoMetricsRange").summary("Tempo: compute series from spans");
        op.with(metrics_parameters).with(range_parameters);
        op.query("step").about("Distance between samples");
        op.query("exemplars").about("Maximum number of exemplars; defaults to 100");
        op.with(message_response);
        op.default_response().with(plain_error);
    });
    api.get("/api/metrics/query", Need::Read, handler(instant), |op| {
        op.id("tempoMetricsInstant").summary("Tempo: compute one value for each series");
        op.with(metrics_parameters).with(range_parameters).with(message_response);
        op.default_response().with(plain_error);
    });
}

fn metrics_parameters(op: &mut Operation) {
    op.query("q").about("TraceQL with a metrics function");
    op.query("since").about("Length of the range without `start`; defaults to 1h");
}

#[derive(Clone, Message, Serialize)]
pub(super) struct RangeResponse {
    #[prost(message, repeated, tag = "1")]
    series: Vec<RangeSeries>,
    #[prost(message, required, tag = "2")]
    metrics: Progress,
    #[prost(bool, tag = "3")]
    #[serde(rename = "status", serialize_with = "as_status", skip_serializing_if = "std::ops::Not::not")]
    is_partial: bool,
    #[prost(string, tag = "4")]
    #[serde(skip_serializing_if = "String::is_empty")]
    message: String,
}

#[derive(Clone, Message, Serialize)]
struct RangeSeries {
    #[prost(message, repeated, tag = "1")]
    labels: Vec<KeyValue>,
    #[prost(message, repeated, tag = "2")]
    samples: Vec<Sample>,
    #[prost(message, repeated, tag = "4")]
    exemplars: Vec<Exemplar>,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Sample {
    #[prost(double, tag = "1")]
    value: f64,
    #[prost(int64, tag = "2")]
    #[serde(serialize_with = "as_text")]
    timestamp_ms: i64,
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Exemplar {
    #[prost(message, repeated, tag = "1")]
    labels: Vec<KeyValue>,
    #[prost(double, tag = "2")]
    value: f64,
    #[prost(int64, tag = "3")]
    #[serde(serialize_with = "as_text")]
    timestamp_ms: i64,
}

#[derive(Clone, Message, Serialize)]
pub(super) struct InstantResponse {
    #[prost(message, repeated, tag = "1")]
    series: Vec<InstantSeries>,
    #[prost(message, required, tag = "2")]
    metrics: Progress,
    #[prost(bool, tag = "3")]
    #[serde(rename = "status", serialize_with = "as_status", skip_serializing_if = "std::ops::Not::not")]
    is_partial: bool,
    #[prost(string, tag = "4")]
    #[serde(skip_serializing_if = "String::is_empty")]
    message: String,
}

#[derive(Clone, Message, Serialize)]
struct InstantSeries {
    #[prost(message, repeated, tag = "1")]
    labels: Vec<KeyValue>,
    #[prost(double, tag = "2")]
    value: f64,
}

pub(super) async fn range(mut call: Call) -> Result<RangeResponse, Failure> {
    let query = metrics_query(&mut call)?;
    let range = ordered(time::range(&mut call.params, call.reader.now)?)?;
    let intervals = Intervals::aligned(range, time::step(&mut call.params, &range)?)?;
    let exemplars = call.params.read("exemplars")?.unwrap_or(EXEMPLARS_DEFAULT);
    let is_drawn_as_lines = query.is_drawn_as_lines();
    let mut all = call.reader.series(query, intervals).await?;
    call.reader.gaps.refuse_doubtful_empty(&all)?;
    thin_exemplars(&mut all, exemplars);
    // Grafana ignores the status of series, but its legend shows the label of one that has no samples.
    if call.reader.gaps.must_warn_grafana() && is_drawn_as_lines {
        let labels = vec![(WARNING_ATTRIBUTE.to_owned(), Value::from(call.warning()))];
        all.push(Series { labels, ..Series::default() });
    }
    let series = all.into_iter().map(|series| range_series(series, intervals)).collect();
    Ok(RangeResponse { series, metrics: call.progress(), is_partial: call.is_partial(), message: call.warning() })
}

pub(super) async fn instant(mut call: Call) -> Result<InstantResponse, Failure> {
    let query = metrics_query(&mut call)?;
    let range = ordered(time::range(&mut call.params, call.reader.now)?)?;
    let all = call.reader.series(query, Intervals::whole(range)).await?;
    call.reader.gaps.refuse_doubtful_empty(&all)?;
    let instant = |series: &Series| InstantSeries {
        labels: KeyValue::list(&series.labels),
        value: series.values.first().copied().flatten().unwrap_or_default(),
    };
    let series = all.iter().map(instant).collect();
    Ok(InstantResponse { series, metrics: call.progress(), is_partial: call.is_partial(), message: call.warning() })
}

fn metrics_query(call: &mut Call) -> Result<MetricsQuery, Failure> {
    let text = call.params.take("q")?.or(call.params.take("query")?);
    let text = text.ok_or_else(|| Failure::parameter("q", "is missing"))?;
    match vigil_traceql::parse(&text).map_err(|error| fault(error, &text))? {
        Query::Metrics(query) => Ok(query),
        Query::Search(_) => Err(Failure::parameter("q", "needs a metrics function, such as `| rate()`")),
    }
}

/// Keeps up to `wanted` exemplars, spread evenly over series and time.
fn thin_exemplars(all: &mut [Series], wanted: usize) {
    let total: usize = all.iter().map(|series| series.exemplars.len()).sum();
    let stride = if wanted == 0 { usize::MAX } else { total.div_ceil(wanted) };
    let mut number = 0_usize;
    for series in all {
        series.exemplars.retain(|_| {
            number += 1;
            number.is_multiple_of(stride)
        });
    }
}

fn range_series(series: Series, intervals: Intervals) -> RangeSeries {
    let labels = KeyValue::list(&series.labels);
    let timed = intervals.times().zip(series.values);
    let samples = timed.filter_map(|(time, value)| Some(Sample { value: value?, timestamp_ms: time.millis() }));
    let exemplars = series.exemplars.iter().map(|exemplar| {
        let mut labels = labels.clone();
        labels.push(KeyValue::new("trace:id", &Value::from(exemplar.trace_id.to_string())));
        Exemplar { labels, value: exemplar.value, timestamp_ms: exemplar.time.millis() }
    });
    RangeSeries { samples: samples.collect(), exemplars: exemplars.collect(), labels }
}
