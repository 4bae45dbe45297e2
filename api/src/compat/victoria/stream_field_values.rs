//! `/select/logsql/stream_field_values`: lists the values of a stream label.

use std::collections::{BTreeMap, BTreeSet};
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
    api.get_or_post("/select/logsql/stream_field_values", Need::Read, stream_field_values, |op| {
        op.id("logsqlStreamFieldValues").summary("VictoriaLogs: list the values of a stream label");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.with(values_of_field).with(limit_parameter);
        op.responses(&[400, 429, 503], plain_error);
    });
}

/// Returns each value with its event count; empty for a field that is not a label.
async fn stream_field_values(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let limit = args.limit()?;
    let field = args.needed("field")?;
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for (labels, hits) in names::streams_by(&args, BTreeSet::from([field.clone()])).await? {
        let values = labels.iter().filter(|(name, _)| *name == field);
        values.for_each(|(_, value)| *counts.entry(value.to_owned()).or_default() += hits);
    }
    Ok(names::respond(counts, limit))
}
