//! `/v1/checks`: the state of uptime checks, and `/v1/heartbeats`: the calls of jobs, which carry a secret in their path.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use vigil_backend::{
    CheckBackend, CheckList, CheckTrial, CheckTrialRequest, FailureKind, HeartbeatUrl, HeartbeatUrlRequest,
};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{body, json_body, public_url, reply};
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/checks", Need::Read, list, |op| {
        op.id("listChecks").summary("List uptime checks and heartbeats with their state and history");
        op.query("id").about("Only this check, with its outages");
        op.query("days").integer().min(1).max(90).default(1).about("Days of history");
        op.response(200).json::<CheckList>().about("The checks");
        op.errors(&[400, 403, 404]);
    });
    api.post("/v1/checks/try", Need::Operate, try_check, |op| {
        op.id("tryCheck").summary("Probe once from this node, and record nothing");
        op.body().json::<CheckTrialRequest>().example(json_text!({ "text": "http: https://shop.example.com/health" }));
        op.response(200).json::<CheckTrial>().about("The result");
        op.errors(&[400, 429]);
    });
    api.post("/v1/checks/{id}/url", Need::Operate, url, |op| {
        op.id("heartbeatUrl").summary("Show or rotate the secret URL of a heartbeat");
        op.path("id").about("Id of the heartbeat");
        op.body().json::<HeartbeatUrlRequest>().example(json_text!({ "rotate": false }));
        op.response(200).json::<HeartbeatUrl>().about("The URL");
        op.errors(&[404]);
    });
    api.get("/v1/heartbeats/{id}/{secret}", Need::Nothing, call, |op| {
        op.id("callHeartbeat").summary("Report that a job has succeeded");
        op.with(describe_call);
    });
    api.post("/v1/heartbeats/{id}/{secret}", Need::Nothing, call, |op| {
        op.id("callHeartbeatByPost").summary("Report that a job has succeeded");
        op.with(describe_call);
    });
    api.get("/v1/heartbeats/{id}/{secret}/{signal}", Need::Nothing, call, |op| {
        op.id("signalHeartbeat").summary("Report that a job has started, succeeded or failed");
        op.with(describe_call);
        op.path("signal").about("`start`, `success`, `fail`, or the job's exit code");
    });
    api.post("/v1/heartbeats/{id}/{secret}/{signal}", Need::Nothing, call, |op| {
        op.id("signalHeartbeatByPost").summary("Report that a job has started, succeeded or failed");
        op.with(describe_call);
        op.path("signal").about("`start`, `success`, `fail`, or the job's exit code");
    });
}

fn describe_call(op: &mut Operation) {
    op.path("id").about("Id of the heartbeat");
    op.path("secret").about("The heartbeat's secret, which takes the place of a token");
    op.response(204).about("The call is recorded");
    op.errors(&[400, 404, 429]);
}

fn backend(app: &App) -> Result<&dyn CheckBackend, Failure> {
    app.backend.checks().ok_or_else(|| refusal(FailureKind::NotFound, "no_checks", "this node has no checks", ""))
}

/// Checks can be about anything, so callers with a limited scope see none.
fn open<'a>(app: &'a App, request: &Request) -> Result<&'a dyn CheckBackend, Failure> {
    access::sees_all(access::of(request))?;
    backend(app)
}

/// Probing and the secrets of heartbeats are for those who may change the documents of checks.
fn open_to_manage<'a>(app: &'a App, request: &Request) -> Result<&'a dyn CheckBackend, Failure> {
    let checks = open(app, request)?;
    access::unlimited(access::of(request))?;
    Ok(checks)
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
    let checks = open_to_manage(&app, &request)?;
    let act = AuditedAction::of("check.try", &request).without_message();
    let wanted: CheckTrialRequest = json_body::read(&app, request).await?;
    let trial = checks.try_check(wanted).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, trial).await?))
}

/// `POST /v1/checks/{id}/url`
async fn url(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let checks = open_to_manage(&app, &request)?;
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
