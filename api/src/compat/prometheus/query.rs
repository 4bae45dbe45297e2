//! `query`, `query_range` and `format_query`.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_backend::{Covered, run_blocking};
use vigil_index::Reservation;
use vigil_promql::{Answer, Level, NameRemoval, Options, QueryResult, Times};

use super::args::{Args, check_order, required};
use super::values::ResultData;
use super::{FORMAT_QUERY, QUERY, QUERY_RANGE, envelope, prometheus_error};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, Operation, json_text};

/// A result with fewer samples is written faster than another thread takes over the work.
const INLINE_SAMPLES_MAX: usize = 2_000;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form(QUERY, Need::Read, instant, |op| {
        op.id("promQuery").summary("Prometheus: evaluate PromQL at one time");
        op.query("query").required().about("PromQL");
        op.query("time").about("Unix seconds or RFC 3339; defaults to now");
        op.with(evaluation_parameters);
        op.response(200).json::<AnyObject>().about("The result, with `warnings` if data may be missing").example(
            json_text!({
                "status": "success",
                "data": {
                    "resultType": "vector",
                    "result": [{ "metric": { "__name__": "up", "job": "node" }, "value": [1769860800, "1"] }]
                }
            }),
        );
        op.default_response().with(prometheus_error);
    });
    api.get_or_form(QUERY_RANGE, Need::Read, range, |op| {
        op.id("promQueryRange").summary("Prometheus: evaluate PromQL at each step of a range");
        op.query("query").required().about("PromQL");
        op.query("start").required().about("First step: Unix seconds or RFC 3339");
        op.query("end").required().about("Last time, inclusive");
        op.query("step").required().about("Seconds, or a duration such as `15s`");
        op.with(evaluation_parameters);
        op.response(200).json::<AnyObject>().about("The result, with `warnings` if data may be missing").example(
            json_text!({
                "status": "success",
                "data": {
                    "resultType": "matrix",
                    "result": [{ "metric": { "__name__": "up", "job": "node" }, "values": [[1769860800, "1"]] }]
                }
            }),
        );
        op.default_response().with(prometheus_error);
    });
    api.get_or_form(FORMAT_QUERY, Need::Read, format, |op| {
        op.id("promFormatQuery").summary("Prometheus: check a query and return its canonical form");
        op.query("query").required().about("PromQL");
        op.response(200)
            .json::<AnyObject>()
            .about("The result, with `warnings` if data may be missing")
            .example(json_text!({ "status": "success", "data": "sum by (job) (up)" }));
        op.default_response().with(prometheus_error);
    });
}

fn evaluation_parameters(op: &mut Operation) {
    op.query("limit").about("Maximum number of series");
    op.query("timeout").about("Time limit, such as `10s`; defaults to the node's");
    op.query("lookback_delta").about("How old the sample of an instant selector may be; defaults to `5m`");
    op.query("delayed_name_removal").about("With `true`, functions keep the names of metrics until the final result");
}

/// Evaluates a query at `time`, or now.
async fn instant(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let time = args.time("time")?.unwrap_or(args.now);
    evaluate(args, Times::At(time)).await
}

/// Evaluates a query at each `step` from `start` to `end`.
async fn range(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let start = required("start", args.time("start")?)?;
    let end = required("end", args.time("end")?)?;
    check_order(start, end)?;
    let step = required("step", args.duration("step")?)?;
    if step == 0 {
        return Err(Failure::parameter("step", "must be at least 1ms"));
    }
    evaluate(args, Times::Range { start, end, step }).await
}

/// Returns a query in its canonical form.
async fn format(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let query = Args::read(app, request).await?.query()?;
    Ok(envelope::success(query.to_string(), &[]))
}

async fn evaluate(mut args: Args, times: Times) -> Result<Response, Failure> {
    let query = args.query()?;
    let options = options(&mut args)?;
    let limit = args.limit("limit")?;
    let supervisor = args.app.backend.search().supervise_query();
    let _cancel = supervisor.stop_on_drop();
    let mut covered = args.run(|backend, scope| backend.evaluate(scope, query, times, options)).await?;
    let mut sample_count = 0;
    if let QueryResult::Vector(series) | QueryResult::Matrix(series) = &mut covered.value.result {
        envelope::truncate(series, limit, &mut covered.warnings);
        sample_count = series.iter().map(|series| series.samples.len()).sum();
    }
    let memory = supervisor.reserve(sample_count * size_of::<(i64, f64)>());
    if sample_count <= INLINE_SAMPLES_MAX {
        return respond(covered, times, memory);
    }
    run_blocking(move || respond(covered, times, memory)).await?
}

fn options(args: &mut Args) -> Result<Options, Failure> {
    let mut options = Options::default();
    // Zero asks for the default.
    if let Some(lookback @ 1..) = args.duration("lookback_delta")? {
        options.lookback = lookback;
    }
    if args.parsed("delayed_name_removal", "true or false", |text| text.parse().ok())? == Some(true) {
        options.name_removal = NameRemoval::Delayed;
    }
    Ok(options)
}

fn respond(covered: Covered<Answer>, times: Times, memory: Reservation) -> Result<Response, Failure> {
    let Covered { value: answer, mut warnings, mut infos } = covered;
    for annotation in &answer.annotations {
        match annotation.notice.level() {
            Level::Warning => warnings.push(format!("PromQL warning: {annotation}")),
            Level::Info => infos.push(format!("PromQL info: {annotation}")),
        }
    }
    let (Times::At(time) | Times::Range { end: time, .. }) = times;
    envelope::charged(ResultData { result: &answer.result, time }, &warnings, &infos, memory)
}
