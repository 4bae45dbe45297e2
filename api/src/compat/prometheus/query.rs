//! `query`, `query_range` and `format_query`.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_backend::{Covered, run_blocking};
use vigil_promql::{Answer, Level, NameRemoval, Options, QueryResult, Times};

use super::args::{Args, check_order, required};
use super::envelope;
use super::values::ResultData;
use crate::app::App;
use crate::http::failure::Failure;

/// A result with fewer samples is written faster than another thread takes over the work.
const INLINE_SAMPLES_MAX: usize = 2_000;

/// Evaluates a query at `time`, or now.
pub(super) async fn instant(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut args = Args::read(app, request).await?;
    let time = args.time("time")?.unwrap_or(args.now);
    evaluate(args, Times::At(time)).await
}

/// Evaluates a query at each `step` from `start` to `end`.
pub(super) async fn range(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
pub(super) async fn format(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let query = Args::read(app, request).await?.query()?;
    Ok(envelope::success(query.to_string(), &[]))
}

async fn evaluate(mut args: Args, times: Times) -> Result<Response, Failure> {
    let query = args.query()?;
    let options = options(&mut args)?;
    let limit = args.limit("limit")?;
    let mut covered = args.run(|backend, scope| backend.evaluate(scope, query, times, options)).await?;
    let mut sample_count = 0;
    if let QueryResult::Vector(series) | QueryResult::Matrix(series) = &mut covered.value.result {
        envelope::truncate(series, limit, &mut covered.warnings);
        sample_count = series.iter().map(|series| series.samples.len()).sum();
    }
    if sample_count <= INLINE_SAMPLES_MAX {
        return Ok(respond(covered, times));
    }
    let written = run_blocking(move || respond(covered, times)).await;
    written.map_err(|error| Failure::Internal(format!("the result could not be written: {error}")))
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

fn respond(covered: Covered<Answer>, times: Times) -> Response {
    let Covered { value: answer, mut warnings, mut infos } = covered;
    for annotation in &answer.annotations {
        match annotation.notice.level() {
            Level::Warning => warnings.push(format!("PromQL warning: {annotation}")),
            Level::Info => infos.push(format!("PromQL info: {annotation}")),
        }
    }
    let (Times::At(time) | Times::Range { end: time, .. }) = times;
    envelope::annotated(ResultData { result: &answer.result, time }, &warnings, &infos)
}
