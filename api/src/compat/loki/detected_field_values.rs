//! `detected_field/{name}/values`: lists the values of a field in the selected lines.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;

use super::args::Args;
use super::refused::Refused;
use super::{optional_query, range_parameters, sample, sample_limits};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/detected_field/{name}/values", Need::Read, detected_field_values, |op| {
        op.id("lokiDetectedFieldValues").summary("Loki: list a field's values in the newest lines");
        op.path("name").about("Field name");
        op.with(optional_query).with(range_parameters).with(sample_limits);
        op.response(200)
            .json::<AnyObject>()
            .about("The values")
            .example(json_text!({ "values": ["200"], "limit": 1000 }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

#[derive(Serialize)]
struct Detected {
    values: Vec<String>,
    limit: usize,
}

/// Returns the values, or an empty list for an unknown field.
async fn detected_field_values(
    State(app): State<Arc<App>>,
    Path(name): Path<String>,
    request: Request,
) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let mut sample = sample::take(&mut args).await?;
    let values = sample.fields.remove(&name).map(|field| field.values).unwrap_or_default();
    let values = values.into_iter().take(sample.limit).collect();
    Ok(reply::json(StatusCode::OK, &Detected { values, limit: sample.limit }))
}
