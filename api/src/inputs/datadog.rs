//! Datadog log intake: `POST /api/v2/logs`, `/v1/input`. Success is 202; a failure has an `errors` list.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use serde_json::json;
use vigil_ingest::protocols::datadog::datadog;
use vigil_ingest::{Asked, InputKind};
use vigil_model::Timestamp;

use super::encoding_header;
use super::errors::ErrorContent;
use super::intake::Intake;
use super::options::{field_parameters, source_parameter};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, Content, Operation, json_text};

/// Header with the time, in milliseconds since 1970, for events that have none.
const TIME: &str = "dd-message-timestamp";

pub(super) fn routes(api: &mut Routes) {
    api.post("/api/v2/logs", Need::Write, logs, |op| describe_logs(op.id("datadogLogs")));
    api.post("/v1/input", Need::Write, logs, |op| describe_logs(op.id("datadogInput")));
    api.post("/v1/input/{api_key}", Need::Write, logs, |op| describe_logs(op.id("datadogInputKey")));
    api.get("/api/v1/validate", Need::Write, validate, |op| {
        op.id("datadogValidate").summary("Datadog: validate the API key");
        op.response(200).any_json().about("The key is valid").example(json_text!({ "valid": true }));
        op.responses(&[401, 403], error_response);
    });
}

fn describe_logs(op: &mut Operation) {
    op.summary("Datadog: ingest events");
    op.query("dd-api-key").about("Token secret; also accepted in the DD-API-KEY header");
    op.header("dd-message-timestamp").integer().about("Unix time in milliseconds for events without their own");
    op.with(encoding_header).with(field_parameters).with(source_parameter);
    op.required_body().any_json().example(json_text!([{
        "message": "disk full", "status": "error", "ddtags": "env:prod,team:a", "hostname": "web-1",
        "service": "shop"
    }]));
    op.response(202).any_json().about("Accepted").example(json_text!({}));
    op.responses(&[400, 413, 429, 503], error_response);
}

fn error_response(response: &mut Content) {
    response.json::<AnyObject>().about("Errors in the list `errors`");
}

pub(super) fn owns(route: &str) -> bool {
    ["/api/v2/logs", "/v1/input", "/v1/input/{api_key}", "/api/v1/validate"].contains(&route)
}

pub(super) fn error_content(failure: &Failure, status: StatusCode) -> ErrorContent {
    let reason = status.canonical_reason().unwrap_or_default();
    ("application/json", json!({ "errors": [reason, failure.message()] }).to_string())
}

async fn logs(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (parts, body) = request.into_parts();
    let (intake, body) = Intake::open(&app, InputKind::Datadog, &parts, body, Asked::default()).await?;
    let time = time(&parts.headers);
    let (mut batch, read) =
        intake.decode(body, move |body, writer, now, out| datadog(body, time, writer, now, out)).await?;
    read.map_err(|why| intake.refused_list(why))?;
    intake.deliver_all(&mut batch).await?;
    Ok(reply::json(StatusCode::ACCEPTED, &json!({})))
}

fn time(headers: &HeaderMap) -> Option<Timestamp> {
    let ms: i64 = headers.get(TIME)?.to_str().ok()?.trim().parse().ok()?;
    ms.checked_mul(1_000_000).map(Timestamp)
}

/// Reports the key as valid. Requests with an invalid key do not reach this handler.
async fn validate() -> Response {
    reply::json(StatusCode::OK, &json!({ "valid": true }))
}
