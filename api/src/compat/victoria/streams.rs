//! `/select/logsql/streams`: lists the streams of the matching events.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;

use super::args::Args;
use super::refused::Refused;
use super::{limit_parameter, names, names_response, query_parameters, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::routes::Routes;
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/streams", Need::Read, streams, |op| {
        op.id("logsqlStreams").summary("VictoriaLogs: list streams");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.with(limit_parameter).with(names_response);
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// Returns each stream as `{label="value",…}` with its event count.
async fn streams(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let limit = args.limit()?;
    let streams = names::streams(&args).await?;
    Ok(names::respond(streams.into_iter().map(|(labels, hits)| (labels.to_string(), hits)), limit))
}
