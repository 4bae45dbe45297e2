//! `/v1/oncall/preview` says who is paged when, and `/ack/{link}` is the page behind the link in a notification.

mod page;

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{EscalationBackend, LinkedIncidents, PolicyPreviewRequest};

use super::not_running;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::public_url::PublicUrl;
use crate::http::{json_body, reply};
use crate::middleware::guard;

/// `POST /v1/oncall/preview`
pub(super) async fn preview(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::sees_all(access::of(&request))?;
    let wanted: PolicyPreviewRequest = json_body::read(&app, request).await?;
    let preview = backend(&app)?.preview(wanted).await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &preview))
}

/// `GET /ack/{link}` changes nothing, because mail scanners and chat previews open links.
pub(super) async fn show(State(app): State<Arc<App>>, Path(token): Path<String>, request: Request) -> Response {
    let backend = admit(&app, &request);
    let opened = async { backend?.open_link(token).await.map_err(Failure::Cluster) };
    respond(&app, opened.await)
}

/// `POST /ack/{link}`
pub(super) async fn acknowledge(State(app): State<Arc<App>>, Path(token): Path<String>, request: Request) -> Response {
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
    app.backend.serving().map_err(Failure::NotServing)?;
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
