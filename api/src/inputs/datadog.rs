//! Datadog log intake: `POST /api/v2/logs`, `/v1/input`. Success is 202; a failure has an `errors` list.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use serde_json::json;
use vigil_ingest::protocols::datadog::datadog;
use vigil_ingest::{Asked, InputKind};
use vigil_model::Timestamp;

use super::errors::ErrorContent;
use super::intake::Intake;
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{get, post};
use crate::http::reply;
use crate::router::{Needs, Route};

const WRITE: Needs = &[("post", Need::Write)];
/// Header with the time, in milliseconds since 1970, for events that have none.
const TIME: &str = "dd-message-timestamp";

pub(super) fn routes() -> Vec<Route> {
    vec![
        ("/api/v2/logs", WRITE, post(logs)),
        ("/v1/input", WRITE, post(logs)),
        ("/v1/input/{api_key}", WRITE, post(logs)),
        ("/api/v1/validate", &[("get", Need::Write)], get(validate)),
    ]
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
    read.map_err(|why| intake.undecodable(why))?;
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
