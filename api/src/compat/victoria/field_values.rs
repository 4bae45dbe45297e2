//! `/select/logsql/field_values`: lists the values of a field.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;

use super::args::Args;
use super::refused::Refused;
use super::{limit_parameter, names, query_parameters, range_parameters, values_of_field};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::routes::Routes;
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/field_values", Need::Read, field_values, |op| {
        op.id("logsqlFieldValues").summary("VictoriaLogs: list the values of a field");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.with(values_of_field).with(limit_parameter);
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// Returns each value with its event count.
async fn field_values(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let limit = args.limit()?;
    let field = args.needed("field")?;
    // Events without the field count as the empty value.
    let answer = args.answer([names::counted([field.clone()])]).await?;
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for (value, hits) in names::pairs(&answer.answer.rows, &field, names::COUNT) {
        *counts.entry(value).or_default() += hits;
    }
    Ok(names::respond(counts, limit))
}
