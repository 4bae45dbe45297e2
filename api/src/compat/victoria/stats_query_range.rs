//! `/select/logsql/stats_query_range`: the results of a `stats` pipe over time as a Prometheus matrix.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_index::{OwnedValue, Row};
use vigil_model::Timestamp;
use vigil_query::{Bucket, GroupKey, TIME_FIELD};

use super::args::Args;
use super::refused::Refused;
use super::stats_query::{Answer, Metric, group_names, last_stats, metrics, seconds};
use super::{query_parameters, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::discover::{read_distance, read_step};
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/stats_query_range", Need::Read, stats_query_range, |op| {
        op.id("logsqlStatsQueryRange").summary("VictoriaLogs: run a `stats` query over a time range");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.query("step").default("1d");
        op.query("offset");
        op.response(200).json::<AnyObject>().about("A Prometheus matrix").example(json_text!({
            "status": "success",
            "data": {
                "resultType": "matrix",
                "result": [{ "metric": { "__name__": "n", "host": "web-1" }, "values": [[1769860800.0, "12"]] }]
            }
        }));
        op.responses(&[400, 429, 503], plain_error);
    });
}

#[derive(Serialize)]
struct Series {
    metric: Metric,
    values: Vec<(f64, String)>,
}

/// Returns one series per group and aggregate, bucketed by `step`, by default per day.
async fn stats_query_range(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let width = read_step(&mut args.params, "step")?.unwrap_or(Timestamp::DAY);
    let offset = read_distance(&mut args.params, "offset")?.unwrap_or(0);
    let stats = last_stats(&mut args.parsed.query)?;
    stats.by.retain(|key| key.field != TIME_FIELD);
    stats.by.insert(0, GroupKey { field: TIME_FIELD.to_owned(), bucket: Some(Bucket::Time { width, offset }) });
    let by = group_names(stats);
    let answer = args.answer([]).await?;
    Ok(reply::json(StatusCode::OK, &Answer::of("matrix", matrix(&answer.answer.rows, &by), &args)))
}

/// Builds the series, sorted by labels, with samples sorted by time.
fn matrix(rows: &[Row], by: &[String]) -> Vec<Series> {
    let mut series: BTreeMap<Metric, BTreeMap<i64, String>> = BTreeMap::new();
    for row in rows {
        let Some(OwnedValue::Time(time)) = row.get(TIME_FIELD) else { continue };
        for (mut metric, value) in metrics(row, by) {
            metric.remove(TIME_FIELD);
            series.entry(metric).or_default().insert(time.0, value);
        }
    }
    let values =
        |values: BTreeMap<i64, String>| values.into_iter().map(|(time, value)| (seconds(time), value)).collect();
    series.into_iter().map(|(metric, times)| Series { metric, values: values(times) }).collect()
}
