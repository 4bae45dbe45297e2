//! `query_range`: runs a log or metric query over a time range.
//!
//! `interval` skips lines that are closer than that to the previous one.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_index::Supervisor;
use vigil_query::TimeRange;
use vigil_query::logql::{Expression, Metric};
use vigil_query::series::{Matrix, Steps};

use super::args::{Args, Selection, metric_failure};
use super::envelope::{CATEGORIZED, Series, flagged, number, result};
use super::refused::Refused;
use super::streams::Wanted;
use super::{encoding_flags, limit_parameter, metric, page, range_parameters, step_parameter, streams, time};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::LOKI_ENTRIES_MAX;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, Operation, json_text};

/// Default number of lines.
const LIMIT: u64 = 100;

pub(super) fn routes(api: &mut Routes) {
    api.get("/loki/api/v1/query_range", Need::Read, query_range, |op| {
        op.id("lokiQueryRange").summary("Loki: run a range query");
        op.query("query").required().about("LogQL query");
        op.with(range_parameters).with(step_parameter);
        op.query("interval").about(
            "For log queries: skip lines that are closer than this to the previous returned line, such as `10s` or \
             seconds",
        );
        op.with(limit_parameter);
        op.query("direction")
            .one_of(&["backward", "forward"])
            .default("backward")
            .about("Sort direction, case-insensitive");
        op.with(encoding_flags).with(range_response);
        op.responses(&[400, 429, 504], plain_error);
    });
    api.post("/loki/api/v1/query_range", Need::Read, query_range, |op| {
        op.id("lokiQueryRangeByPost").summary("Loki: run a range query (form parameters)");
        op.with(encoding_flags).with(range_response);
        op.responses(&[400, 429, 504], plain_error);
    });
}

fn range_response(op: &mut Operation) {
    op.response(200).json::<AnyObject>().about("Streams or a matrix").example(json_text!({
        "status": "success",
        "data": {
            "resultType": "streams",
            "result": [{ "stream": { "service_name": "cart" }, "values": [["1769860800000000000", "disk full"]] }],
            "stats": {}
        }
    }));
}

/// Returns streams or a matrix.
async fn query_range(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let categorize = streams::categorize(request.headers());
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    if range.to < range.from {
        return Err(Failure::parameter("end", format!("{} is before `start`, {}", range.to, range.from)).into());
    }
    let (text, expression) = args.expression()?;
    match expression {
        Expression::Log(_) => Ok(lines(args, text, range, categorize).await?),
        Expression::Metric(metric_query) => Ok(numbers(args, &text, &metric_query, range).await?),
    }
}

async fn lines(mut args: Args, text: String, range: TimeRange, categorize: bool) -> Result<Response, Failure> {
    let limit = limit(&mut args)?;
    let forward = forward(&mut args)?;
    let interval = time::interval(&mut args.params)?;
    let selection = Selection::read(&args, &text, range, "").await?;
    let (lines, warnings) = streams::read(&args, &selection, Wanted { limit, forward, interval }).await?;
    let flags = if categorize { CATEGORIZED } else { &[] };
    Ok(flagged("streams", flags, page::streams(lines, categorize), warnings))
}

async fn numbers(mut args: Args, text: &str, metric_query: &Metric, range: TimeRange) -> Result<Response, Failure> {
    let step = time::step(&mut args.params, &range)?;
    let steps = Steps::range(range.from.0, range.to.0, step).map_err(metric_failure)?.aligned();
    metric::respond(&args, text, metric_query, steps, render).await
}

fn render(matrix: Matrix, warnings: Vec<String>, supervisor: &Supervisor) -> Response {
    let samples =
        |samples: Vec<(i64, f64)>| samples.into_iter().map(|(at, value)| (time::seconds(at), number(value))).collect();
    let wanted = matrix.series.into_iter().take_while(|_| !supervisor.is_stopped());
    let mut series: Vec<Series> =
        wanted.map(|series| Series { metric: series.labels, values: samples(series.samples) }).collect();
    if supervisor.is_stopped() {
        series.clear();
    }
    result("matrix", series, warnings)
}

/// Parses `limit=`, from 1 to [`LOKI_ENTRIES_MAX`].
pub(super) fn limit(args: &mut Args) -> Result<usize, Failure> {
    let limit = args.params.read::<i64>("limit")?.unwrap_or(LIMIT as i64);
    let fits = usize::try_from(limit).ok().filter(|limit| (1..=LOKI_ENTRIES_MAX).contains(limit));
    fits.ok_or_else(|| Failure::parameter("limit", format!("`{limit}` is not from 1 to {LOKI_ENTRIES_MAX}")))
}

/// Parses `direction=`, ignoring case. Returns whether the oldest line comes first.
fn forward(args: &mut Args) -> Result<bool, Failure> {
    let direction = args.params.take("direction")?.unwrap_or_default();
    match direction.to_ascii_lowercase().as_str() {
        "" | "backward" => Ok(false),
        "forward" => Ok(true),
        _ => Err(Failure::parameter("direction", format!("`{direction}` is not forward or backward"))),
    }
}
