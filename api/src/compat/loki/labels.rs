//! `labels`: lists the stream labels.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;

use super::args::Args;
use super::envelope::LabelSet;
use super::refused::Refused;
use super::{envelope, groups, optional_query, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/labels", Need::Read, labels, |op| {
        op.id("lokiLabels").summary("Loki: list label names");
        op.with(describe_labels);
    });
    api.get_or_form("/loki/api/v1/label", Need::Read, labels, |op| {
        op.id("lokiLabel").summary("Loki: list label names (alias of `labels`)");
        op.with(describe_labels);
    });
}

fn describe_labels(op: &mut Operation) {
    op.with(optional_query).with(range_parameters);
    op.response(200)
        .json::<AnyObject>()
        .about("The names")
        .example(json_text!({ "status": "success", "data": ["host", "service_name"] }));
    op.responses(&[400, 422, 429, 504], plain_error);
}

/// Returns the label names.
async fn labels(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    let selection = args.selection(range).await?;
    let streams = groups::streams(&args, &selection, false).await?;
    envelope::list(streams.into_keys().flat_map(LabelSet::into_keys).collect::<BTreeSet<String>>(), &args.gaps)
}
