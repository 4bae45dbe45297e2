//! `/select/logsql/tail`: streams new events, one per line.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_model::Timestamp;

use super::args::Args;
use super::query_parameters;
use super::refused::Refused;
use crate::app::App;
use crate::auth::authenticate::AccessRecheck;
use crate::auth::need::Need;
use crate::http::routes::Routes;
use crate::routes::discover::read_distance;
use crate::routes::tail::{Format, Start, Tail, follow, lens};
use crate::schemas::common::{extra_filters_parameter, plain_error};

/// Default `start_offset`, in nanoseconds.
const START_OFFSET: i64 = 5_000_000_000;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/tail", Need::Read, tail, |op| {
        op.id("logsqlTail").summary("VictoriaLogs: follow new events");
        op.with(query_parameters).with(extra_filters_parameter);
        op.query("start_offset").default("5s").about("How far in the past to start");
        op.response(200).about("An unbounded stream with one flat object per line").media("application/x-ndjson");
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// Starts a tail. `refresh_interval` and `offset` are ignored, since events are sent immediately.
async fn tail(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let recheck = AccessRecheck::of(&app, &request);
    let mut args = Args::read(app, request).await?;
    let parsed = args.lowered([]);
    let lens = lens(&parsed.permitted([])?, &args.text, args.parsed.reference_time)?;
    let back = read_distance(&mut args.params, "start_offset")?.unwrap_or(START_OFFSET);
    let start = match back {
        0 => Start::Now,
        back => {
            let since = Timestamp(args.parsed.reference_time.0.saturating_sub(back));
            Start::AllSince(Box::new(parsed.since(since)?))
        }
    };
    let tail =
        Tail { lens, class: parsed.class, reference_time: parsed.reference_time, start, format: Format::Victoria };
    Ok(follow(&args.app, tail, recheck).await?)
}
