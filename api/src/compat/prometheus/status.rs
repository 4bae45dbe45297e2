//! `status/buildinfo`, and `status/tsdb`, the report on cardinality.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use serde::Serialize;
use vigil_backend::SeriesLimits;
use vigil_metrics::NameCount;

use super::args::Args;
use super::{BUILD_INFO, TSDB, envelope, prometheus_error};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::CARDINALITY_ENTRIES_MAX;
use crate::schemas::{AnyObject, json_text};

/// The Prometheus version whose query language this API has. Clients use it to detect features.
const VERSION: &str = "3.14.0";
/// How far back the report looks by default, which is about what Prometheus keeps in memory.
const REPORT_MS: i64 = 2 * 3_600_000;
const REPORT_ENTRIES: usize = 10;

pub(super) fn routes(api: &mut Routes) {
    api.get(BUILD_INFO, Need::Read, build_info, |op| {
        op.id("promBuildInfo").summary("Prometheus: report the emulated version");
        op.response(200)
            .json::<AnyObject>()
            .about("The result, with `warnings` if data may be missing")
            .example(json_text!({ "status": "success", "data": { "version": "3.14.0", "branch": "vigil" } }));
        op.default_response().with(prometheus_error);
    });
    api.get(TSDB, Need::Read, tsdb, |op| {
        op.id("promCardinality").summary("Prometheus: count series by metric and label");
        op.query("start").about("First time; defaults to two hours before `end`");
        op.query("end").about("Last time; defaults to now");
        op.query("limit").about("Entries of each list; defaults to 10");
        op.response(200).json::<AnyObject>().about("The result, with `warnings` if data may be missing").example(
            json_text!({
                "status": "success",
                "data": { "headStats": { "numSeries": 1 }, "seriesCountByMetricName": [{ "name": "up", "value": 1 }] }
            }),
        );
        op.default_response().with(prometheus_error);
    });
}

/// It has no `features`, by which Grafana would take this node for Mimir.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BuildInfo {
    version: &'static str,
    /// The actual Vigil version.
    revision: &'static str,
    branch: &'static str,
    build_user: &'static str,
    build_date: &'static str,
    go_version: &'static str,
}

async fn build_info() -> Response {
    let info = BuildInfo {
        version: VERSION,
        revision: concat!("vigil-", env!("CARGO_PKG_VERSION")),
        branch: "vigil",
        build_user: "",
        build_date: "",
        go_version: "",
    };
    envelope::success(info, &[])
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Report {
    head_stats: Totals,
    series_count_by_metric_name: Vec<Entry>,
    label_value_count_by_label_name: Vec<Entry>,
    memory_in_bytes_by_label_name: Vec<Entry>,
    series_count_by_label_value_pair: Vec<Entry>,
    /// Prometheus does not have this field.
    #[serde(skip_serializing_if = "Option::is_none")]
    limits: Option<SeriesLimits>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Totals {
    num_series: u64,
    num_label_pairs: u64,
    /// The span that was counted, in milliseconds since 1970.
    min_time: i64,
    max_time: i64,
}

#[derive(Serialize)]
struct Entry {
    name: String,
    value: u64,
}

/// Counts the caller's series, and lists the metrics and labels that have the most.
async fn tsdb(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let mut times = args.times(Some(REPORT_MS))?;
    times.end = times.end.min(args.now.max(times.start));
    let top = args.limit("limit")?.unwrap_or(REPORT_ENTRIES).min(CARDINALITY_ENTRIES_MAX);
    let found = args.run(|backend, scope| backend.cardinality(scope, times, top)).await?;
    let counts = found.value;
    let report = Report {
        head_stats: Totals {
            num_series: counts.series,
            num_label_pairs: counts.label_pairs,
            min_time: times.start,
            max_time: times.end,
        },
        series_count_by_metric_name: entries(counts.series_by_metric_name),
        label_value_count_by_label_name: entries(counts.values_by_label_name),
        memory_in_bytes_by_label_name: entries(counts.bytes_by_label_name),
        series_count_by_label_value_pair: entries(counts.series_by_label_pair),
        limits: args.backend()?.limits(&args.scope()?),
    };
    Ok(envelope::annotated(report, &found.warnings, &found.infos))
}

fn entries(counts: Vec<NameCount>) -> Vec<Entry> {
    counts.into_iter().map(|entry| Entry { name: entry.name, value: entry.count }).collect()
}
