//! `/select/logsql/stream_field_names`: lists the stream labels of the matching events.

use std::collections::BTreeMap;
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
    api.get_or_post("/select/logsql/stream_field_names", Need::Read, stream_field_names, |op| {
        op.id("logsqlStreamFieldNames").summary("VictoriaLogs: list stream labels");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.with(limit_parameter).with(names_response);
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// Returns each label name with its event count.
async fn stream_field_names(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let limit = args.limit()?;
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for (labels, hits) in names::streams(&args).await? {
        labels.iter().for_each(|(name, _)| *counts.entry(name.to_owned()).or_default() += hits);
    }
    Ok(names::respond(counts, limit))
}
