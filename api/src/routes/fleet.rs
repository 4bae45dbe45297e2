//! `/v1/fleet`: the members with their fleet settings, rollbacks, and previews of a draft.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{FailureKind, FleetBackend, fail};
use vigil_documents::kinds::fleet::KIND;

use super::documents::{Intent, open};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{get, post};
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::router::Route;

/// A draft and its sample lines, with room for JSON's escapes.
const DRAFT_BYTES_MAX: usize = 1024 * 1024;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/fleet", &[("get", Need::Operate)], get(show)),
        ("/v1/fleet/preview", &[("post", Need::Administer)], post(preview)),
        ("/v1/fleet/retention", &[("post", Need::Administer)], post(dry_run)),
        ("/v1/fleet/settings/{id}/retry", &[("post", Need::Administer)], post(retry)),
        ("/v1/fleet/settings/{id}/rollback", &[("post", Need::Administer)], post(roll_back)),
    ]
}

/// `GET /v1/fleet`
async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let fleet = backend(&app, &request, Intent::Read)?;
    Ok(reply::json(StatusCode::OK, &fleet.overview().await.map_err(Failure::Cluster)?))
}

/// `POST /v1/fleet/preview`
async fn preview(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let fleet = backend(&app, &request, Intent::Write)?;
    let draft = json_body::read_within(&app, request, DRAFT_BYTES_MAX).await?;
    Ok(reply::json(StatusCode::OK, &fleet.preview(draft).await.map_err(Failure::Cluster)?))
}

/// `POST /v1/fleet/retention`
async fn dry_run(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let fleet = backend(&app, &request, Intent::Write)?;
    let draft = json_body::read_within(&app, request, DRAFT_BYTES_MAX).await?;
    Ok(reply::json(StatusCode::OK, &fleet.dry_run(draft).await.map_err(Failure::Cluster)?))
}

/// `POST /v1/fleet/settings/{id}/retry`
async fn retry(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let fleet = backend(&app, &request, Intent::Write)?;
    let act = AuditedAction::of("fleet.retry", &request).with("fleet.id", &id);
    let change = act.end(&app, fleet.retry(id).await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &change))
}

/// `POST /v1/fleet/settings/{id}/rollback`
async fn roll_back(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let fleet = backend(&app, &request, Intent::Write)?;
    let act = AuditedAction::of("fleet.rollback", &request).with("fleet.id", &id);
    let change = act.end(&app, fleet.roll_back(id).await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &change))
}

/// These routes take no parameters, and need the same rights as the documents.
fn backend<'a>(app: &'a App, request: &Request, intent: Intent) -> Result<&'a dyn FleetBackend, Failure> {
    open(app, request, &KIND, intent)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let absent = || fail(FailureKind::NotFound, "no_fleet", "this node has no fleet settings", "ask another member");
    app.backend.fleet().ok_or_else(absent).map_err(Failure::Cluster)
}
