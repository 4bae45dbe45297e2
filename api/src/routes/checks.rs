//! `/v1/checks`: the state of uptime checks, and `/v1/heartbeats`: the calls of jobs, which carry a secret in their path.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use vigil_backend::{CheckBackend, CheckTrialRequest, FailureKind, HeartbeatUrl, HeartbeatUrlRequest};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::methods::{get, post};
use crate::http::params::Params;
use crate::http::{body, json_body, public_url, reply};
use crate::router::{Needs, READ, Route};

const OPERATE: Needs = &[("post", Need::Operate)];
const BY_SECRET: Needs = &[("get", Need::Nothing), ("post", Need::Nothing)];

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/checks", READ, get(list)),
        ("/v1/checks/try", OPERATE, post(try_check)),
        ("/v1/checks/{id}/url", OPERATE, post(url)),
        ("/v1/heartbeats/{id}/{secret}", BY_SECRET, get(call).post(call)),
        ("/v1/heartbeats/{id}/{secret}/{signal}", BY_SECRET, get(call).post(call)),
    ]
}

fn backend(app: &App) -> Result<&dyn CheckBackend, Failure> {
    app.backend.checks().ok_or_else(|| refusal(FailureKind::NotFound, "no_checks", "this node has no checks", ""))
}

/// Checks can be about anything, so callers with a limited scope see none.
fn open<'a>(app: &'a App, request: &Request) -> Result<&'a dyn CheckBackend, Failure> {
    access::sees_all(access::of(request))?;
    backend(app)
}

/// `GET /v1/checks`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let checks = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let id = params.read("id")?;
    let days = params.read("days")?.unwrap_or(1);
    params.finish(&["id", "days"])?;
    Ok(reply::json(StatusCode::OK, &checks.checks(id, days).await?))
}

/// `POST /v1/checks/try`. It is audited because it makes the node contact a host.
async fn try_check(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let checks = open(&app, &request)?;
    let act = AuditedAction::of("check.try", &request).without_message();
    let wanted: CheckTrialRequest = json_body::read(&app, request).await?;
    let trial = checks.try_check(wanted).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, trial).await?))
}

/// `POST /v1/checks/{id}/url`
async fn url(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let checks = open(&app, &request)?;
    let act = AuditedAction::of("heartbeat.reveal", &request).with("document.id", &id);
    let base = public_url::link(&app, &request, "/v1/heartbeats");
    let HeartbeatUrlRequest { rotate } = json_body::read(&app, request).await?;
    let act = if rotate { act.named("heartbeat.rotate") } else { act };
    let secret = checks.heartbeat_secret(id.clone(), rotate).await.map_err(Failure::Cluster);
    let secret = act.end(&app, secret).await?;
    Ok(reply::json(StatusCode::OK, &HeartbeatUrl { url: format!("{base}/{id}/{secret}") }))
}

#[derive(Deserialize)]
struct Call {
    id: String,
    secret: String,
    signal: Option<String>,
}

/// `GET` or `POST /v1/heartbeats/{id}/{secret}/{signal}`. It is not audited, because its path is a secret.
async fn call(State(app): State<Arc<App>>, Path(call): Path<Call>, request: Request) -> Result<Response, Failure> {
    // Jobs that were written for other services send their output.
    let (parts, output) = request.into_parts();
    body::refuse(&parts.headers, output).await;
    let signal = call.signal.unwrap_or_else(|| "success".to_owned());
    backend(&app)?.call_heartbeat(call.id, call.secret, signal).await?;
    Ok((StatusCode::NO_CONTENT, [(header::CACHE_CONTROL, "no-store")]).into_response())
}
