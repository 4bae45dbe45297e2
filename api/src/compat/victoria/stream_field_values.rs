//! `/select/logsql/stream_field_values`: lists the values of a stream label.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;

use super::args::Args;
use super::names;
use super::refused::Refused;
use crate::app::App;

/// Returns each value with its event count; empty for a field that is not a label.
pub(super) async fn stream_field_values(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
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
