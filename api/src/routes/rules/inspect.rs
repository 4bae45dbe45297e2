//! Lists and shows rules, and lints rule texts.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::RulesRequest;
use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;

use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::{json_body, reply};

/// `GET /v1/rules`
pub(super) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unlimited(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let rules = app.backend.detection().rules().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &rules))
}

/// `GET /v1/rules/{rule}`
pub(super) async fn show(
    State(app): State<Arc<App>>,
    Path(rule): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    access::unlimited(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let rule = app.backend.detection().rule(rule).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &rule))
}

/// `POST /v1/lint/rules`
pub(super) async fn lint(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    // Checks against stored rules would reveal their ids and content.
    let alone = access::of(&request).is_limited();
    let wanted: RulesRequest = json_body::read_within(&app, request, RULES_REQUEST_BYTES_MAX).await?;
    let read = app.backend.detection().lint_rules(wanted.rules, alone).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &read))
}
