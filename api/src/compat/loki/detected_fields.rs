//! `detected_fields`: lists the fields of the selected lines.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;

use super::args::Args;
use super::refused::Refused;
use super::sample::{self, Field};
use super::{optional_query, range_parameters, sample_limits};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/detected_fields", Need::Read, detected_fields, |op| {
        op.id("lokiDetectedFields").summary("Loki: list the fields of the newest lines");
        op.with(optional_query).with(range_parameters).with(sample_limits);
        op.response(200).json::<AnyObject>().about("The fields; `parsers` is null if no parser is needed").example(
            json_text!({
                "fields": [{ "label": "status", "type": "int", "cardinality": 3, "parsers": null }], "limit": 1000
            }),
        );
        op.responses(&[400, 429, 504], plain_error);
    });
}

#[derive(Serialize)]
struct Detected {
    fields: Vec<Shown>,
    limit: usize,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Shown {
    label: String,
    #[serde(rename = "type")]
    kind: &'static str,
    cardinality: usize,
    /// `null` rather than an empty list if no parser is needed: Logs Drilldown checks for that.
    parsers: Option<Vec<&'static str>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    json_path: Vec<String>,
}

/// Returns the fields, sorted by name.
async fn detected_fields(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let sample = sample::take(&mut args).await?;
    let fields = sample.fields.into_iter().take(sample.limit).map(|(label, field)| shown(label, field)).collect();
    Ok(reply::json(StatusCode::OK, &Detected { fields, limit: sample.limit }))
}

fn shown(label: String, field: Field) -> Shown {
    let parsers = (!field.parsers.is_empty()).then(|| field.parsers.into_iter().collect());
    Shown { label, kind: field.kind.name(), cardinality: field.values.len(), parsers, json_path: field.path }
}
