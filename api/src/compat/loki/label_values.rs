//! `label/{name}/values`: lists the values of a label.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;

use super::args::Args;
use super::cells::key;
use super::refused::Refused;
use super::{envelope, groups, optional_query, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/label/{name}/values", Need::Read, label_values, |op| {
        op.id("lokiLabelValues").summary("Loki: list the values of a label");
        op.path("name").about("Label name");
        op.with(optional_query).with(range_parameters);
        op.response(200)
            .json::<AnyObject>()
            .about("The values")
            .example(json_text!({ "status": "success", "data": ["web-1"] }));
        op.responses(&[400, 422, 429, 504], plain_error);
    });
}

/// Returns the values that a selector can match.
async fn label_values(
    State(app): State<Arc<App>>,
    Path(name): Path<String>,
    request: Request,
) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    let selection = args.selection_and(range, &name).await?;
    let label = selection.labels.lookup(&name);
    let rows = args.whole(selection.query([groups::counted(groups::columns([&label], []), [])])).await?.rows;
    let values: BTreeSet<&str> =
        rows.iter().filter_map(|row| label.selectable_value(&|field| key(row, field))).collect();
    envelope::list(values, &args.gaps)
}
