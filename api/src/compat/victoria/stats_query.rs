//! `/select/logsql/stats_query`: the result of a `stats` pipe as a Prometheus vector.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_index::Row;
use vigil_query::{Pipe, Query, Stats};

use super::args::Args;
use super::refused::Refused;
use super::{query_parameters, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/stats_query", Need::Read, stats_query, |op| {
        op.id("logsqlStatsQuery").summary("VictoriaLogs: run a `stats` query");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.query("time").about("Evaluation time; defaults to now");
        op.response(200).json::<AnyObject>().about("A Prometheus vector").example(json_text!({
            "status": "success",
            "data": {
                "resultType": "vector",
                "result": [{ "metric": { "__name__": "n", "host": "web-1" }, "value": [1769860800.0, "12"] }]
            }
        }));
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// The Prometheus response envelope.
#[derive(Serialize)]
pub(super) struct Answer<T> {
    status: &'static str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    data: Data<T>,
}

#[derive(Serialize)]
struct Data<T> {
    #[serde(rename = "resultType")]
    kind: &'static str,
    result: Vec<T>,
}

impl<T> Answer<T> {
    pub(super) fn of(kind: &'static str, result: Vec<T>, args: &Args) -> Answer<T> {
        Answer { status: "success", warnings: args.gaps.warnings(), data: Data { kind, result } }
    }
}

/// Labels, including `__name__`.
pub(super) type Metric = BTreeMap<String, String>;

#[derive(Serialize)]
struct Sample {
    metric: Metric,
    /// Unix time in seconds and the value as a string.
    value: (f64, String),
}

/// Returns one sample per group and aggregate.
async fn stats_query(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let args = Args::read(app, request).await?;
    let by = group_names(last_stats(&mut args.parsed.query.clone())?);
    let answer = args.answer([]).await?;
    let at = seconds(args.parsed.reference_time.0);
    let samples = answer.answer.rows.iter().flat_map(|row| metrics(row, &by));
    let result = samples.map(|(metric, value)| Sample { metric, value: (at, value) }).collect();
    Ok(reply::json(StatusCode::OK, &Answer::of("vector", result, &args)))
}

/// Returns the query's last `stats` pipe, which is required.
pub(super) fn last_stats(query: &mut Query) -> Result<&mut Stats, Failure> {
    let stats =
        query.pipes.iter_mut().rev().find_map(|pipe| if let Pipe::Stats(stats) = pipe { Some(stats) } else { None });
    stats.ok_or_else(|| {
        Failure::parameter("query", "must have a `stats` pipe, such as `| stats count() as n by (level)`")
    })
}

/// Returns the fields that it groups by.
pub(super) fn group_names(stats: &Stats) -> Vec<String> {
    stats.by.iter().map(|key| key.field.clone()).collect()
}

/// Turns each column that is not in `by` into a metric, with the `by` columns as labels.
pub(super) fn metrics(row: &Row, by: &[String]) -> Vec<(Metric, String)> {
    let is_label = |name: &str| by.iter().any(|label| label == name);
    let columns = || row.columns().map(|(name, value)| (name.to_owned(), value.to_flat_text()));
    let labels: Metric = columns().filter(|(name, value)| is_label(name) && !value.is_empty()).collect();
    let values = columns().filter(|(name, _)| !is_label(name));
    let named = |name| labels.iter().map(|(a, b)| (a.clone(), b.clone())).chain([("__name__".to_owned(), name)]);
    values.map(|(name, value)| (named(name).collect(), value)).collect()
}

/// Converts nanoseconds to a Prometheus timestamp.
pub(super) fn seconds(nanos: i64) -> f64 {
    nanos.div_euclid(1_000_000) as f64 / 1_000.0
}
