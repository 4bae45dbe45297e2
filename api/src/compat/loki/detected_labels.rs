//! `detected_labels`: lists stream labels with their cardinality.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;

use super::args::Args;
use super::refused::Refused;
use super::{groups, optional_query, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/detected_labels", Need::Read, detected_labels, |op| {
        op.id("lokiDetectedLabels").summary("Loki: list labels and their cardinality");
        op.with(optional_query).with(range_parameters);
        op.response(200)
            .json::<AnyObject>()
            .about("The labels")
            .example(json_text!({ "detectedLabels": [{ "label": "host", "cardinality": 7 }] }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Detected {
    detected_labels: Vec<Label>,
}

#[derive(Serialize)]
struct Label {
    label: String,
    cardinality: usize,
}

/// Returns names and cardinalities. `query` may be empty.
async fn detected_labels(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    let selection = args.selection(range).await?;
    let mut labels: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for stream in groups::streams(&args, &selection, false).await?.into_keys() {
        for (name, value) in stream {
            labels.entry(name).or_default().insert(value);
        }
    }
    let label = |(label, values): (String, BTreeSet<String>)| Label { label, cardinality: values.len() };
    Ok(reply::json(StatusCode::OK, &Detected { detected_labels: labels.into_iter().map(label).collect() }))
}
