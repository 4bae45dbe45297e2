//! `/v1/oncall/preview` says who is paged when, and `/ack/{link}` is the page behind the link in a notification.

mod page;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{EscalationBackend, LinkedIncidents, PolicyPreview, PolicyPreviewRequest, PublicUrl};

use super::not_running;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::middleware::guard;
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/oncall/preview", Need::Read, preview, |op| {
        op.id("previewPolicy").summary("Show who an escalation policy pages, and when");
        op.details(
            "Plans every step for an incident that nobody acknowledges, with this node's schedules and contacts. \
             Sends nothing.",
        );
        op.body()
            .json::<PolicyPreviewRequest>()
            .example(json_text!({ "policy": "payments", "severity": "critical", "at": "2026-01-31T03:00:00Z" }));
        op.response(200).json::<PolicyPreview>().about("The steps");
        op.errors(&[400, 404]);
    });
    // The signature in the link is the credential.
    api.get("/ack/{link}", Need::Nothing, show, |op| {
        op.id("openLink").summary("Show the page behind the link in a notification");
        op.details("Any member accepts the link. Opening it changes nothing.");
        op.with(describe_link);
    });
    api.post("/ack/{link}", Need::Nothing, acknowledge, |op| {
        op.id("acknowledgeLink").summary("Acknowledge the incidents of a notification");
        op.details(
            "It is recorded in the name of the person or receiver that was notified. Incidents that are acknowledged \
             or resolved stay as they are.",
        );
        op.with(describe_link);
    });
}

fn describe_link(op: &mut Operation) {
    op.path("link").about("The signed token from a notification");
    op.response(200).about("A page with the incidents and their state").media("text/html").of::<String>();
    op.response(403).about("The link is invalid, expired or revoked").media("text/html").of::<String>();
    op.response(404).about("This node does not know the incident").media("text/html").of::<String>();
}

/// `POST /v1/oncall/preview`
async fn preview(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::sees_all(access::of(&request))?;
    let wanted: PolicyPreviewRequest = json_body::read(&app, request).await?;
    let preview = backend(&app)?.preview(wanted).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &preview))
}

/// `GET /ack/{link}` changes nothing, because mail scanners and chat previews open links.
async fn show(State(app): State<Arc<App>>, Path(token): Path<String>, request: Request) -> Response {
    let backend = admit(&app, &request);
    let opened = async { backend?.open_link(token).await.map_err(Failure::Cluster) };
    respond(&app, opened.await)
}

/// `POST /ack/{link}`
async fn acknowledge(State(app): State<Arc<App>>, Path(token): Path<String>, request: Request) -> Response {
    let backend = admit(&app, &request);
    let act = AuditedAction::of("incident.decide", &request).with("incident.decision", "acknowledge");
    let acknowledged = async {
        let backend = backend?;
        // Only a link that has something to acknowledge is audited, so that nobody can fill the log.
        let linked = backend.open_link(token.clone()).await.map_err(Failure::Cluster)?;
        let Some(first) = linked.incidents.iter().find(|incident| page::is_waiting(incident)) else {
            return Ok(linked);
        };
        let act = act.with("incident.id", &first.id).with("authentication.method", "link");
        let act = match linked.actor.strip_prefix(crate::auth::session::USER_PREFIX) {
            Some(id) => act.with("user.id", id),
            None => act.with("receiver.name", &linked.actor),
        };
        act.end(&app, backend.acknowledge_link(token).await.map_err(Failure::Cluster)).await
    };
    respond(&app, acknowledged.await)
}

/// Applies the checks that the guard skips for routes without credentials.
fn admit(app: &App, request: &Request) -> Result<Arc<dyn EscalationBackend>, Failure> {
    guard::serving_alerts(app).map_err(Failure::NotServing)?;
    guard::check_rate(app, None, request)?;
    backend(app)
}

fn backend(app: &App) -> Result<Arc<dyn EscalationBackend>, Failure> {
    app.backend.escalation().ok_or_else(|| Failure::Cluster(not_running()))
}

fn respond(app: &App, result: Result<LinkedIncidents, Failure>) -> Response {
    let prefix = app.options.public.as_ref().map_or("", PublicUrl::prefix);
    match result {
        Ok(linked) => page::incidents(&linked, prefix),
        Err(failure) => page::failure(&failure, prefix),
    }
}
