//! `/select/logsql/field_names`: lists the fields of the matching events.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use vigil_query::Pipe;

use super::args::Args;
use super::refused::Refused;
use super::{limit_parameter, names, names_response, query_parameters, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::routes::Routes;
use crate::routes::discover::HITS;
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/field_names", Need::Read, field_names, |op| {
        op.id("logsqlFieldNames").summary("VictoriaLogs: list field names");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.with(limit_parameter).with(names_response);
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// Returns each field name with its event count.
async fn field_names(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let limit = args.limit()?;
    let answer = args.answer([Pipe::FieldNames]).await?;
    Ok(names::respond(names::pairs(&answer.answer.rows, "name", HITS), limit))
}
