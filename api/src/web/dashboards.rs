//! `/v1/dashboards`: JSON documents that every node has. Beyond their title, only the pages read what is in them.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use serde_json::{Value, json};
use vigil_backend::{Credentials, Dashboard, FailureKind, WebBackend};
use vigil_crdt::control::is_document;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::{json_body, reply};

/// Bytes of a dashboard as compact JSON.
const CONTENT_BYTES_MAX: usize = 64 * 1024;
/// Bytes of a request, which may be indented.
const REQUEST_BYTES_MAX: usize = 4 * CONTENT_BYTES_MAX;
const TITLE_BYTES_MAX: usize = 200;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SaveRequest {
    dashboard: Value,
    #[serde(default)]
    base: Vec<String>,
}

/// `GET /v1/dashboards`
pub(super) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let backend = open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let dashboards: Vec<Value> = backend.dashboards().await?.iter().map(|dashboard| summary(dashboard)).collect();
    Ok(reply::json(StatusCode::OK, &json!({ "dashboards": dashboards })))
}

/// `GET /v1/dashboards/{dashboard}`
pub(super) async fn show(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let backend = open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    details(&*backend, &id).await
}

/// `PUT /v1/dashboards/{dashboard}`
pub(super) async fn save(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (backend, act) =
        (open(&app, &request)?, AuditedAction::of("dashboard.save", &request).with("dashboard.id", &id));
    let SaveRequest { dashboard, base } = json_body::read_within(&app, request, REQUEST_BYTES_MAX).await?;
    check(&app, &id, &dashboard)?;
    let saved = backend.edit_dashboard(id.clone(), Some(dashboard), Some(base)).await;
    act.end(&app, saved.map_err(Failure::Cluster)).await?;
    details(&*backend, &id).await
}

/// `DELETE /v1/dashboards/{dashboard}`
pub(super) async fn delete(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (backend, act) =
        (open(&app, &request)?, AuditedAction::of("dashboard.delete", &request).with("dashboard.id", &id));
    let mut params = Params::of_uri(request.uri());
    let base = Some(params.take_all("base")).filter(|base| !base.is_empty());
    params.finish(&["base"])?;
    let deleted = async {
        find(&*backend, &id).await?;
        Ok(backend.edit_dashboard(id, None, base).await?)
    };
    act.end(&app, deleted.await).await?;
    Ok(reply::json(StatusCode::OK, &json!({ "deleted": true })))
}

/// Like rules, dashboards hold queries about any events, so they are closed to callers who see only a part.
fn open(app: &App, request: &Request) -> Result<Arc<dyn WebBackend>, Failure> {
    access::unlimited(access::of(request))?;
    super::backend(app)
}

fn check(app: &App, id: &str, dashboard: &Value) -> Result<(), Failure> {
    let invalid = |message: &str| refusal(FailureKind::Invalid, "bad_dashboard", message, "nothing was saved");
    if !is_document(id) {
        return Err(invalid("the id of a dashboard has 1 to 128 ASCII letters, digits, `-`, `_` or `.`"));
    }
    let title = dashboard["title"].as_str().unwrap_or_default();
    if title.trim().is_empty() || title.len() > TITLE_BYTES_MAX {
        return Err(invalid(&format!("a dashboard is a JSON object with a `title` of 1 to {TITLE_BYTES_MAX} bytes")));
    }
    let text = dashboard.to_string();
    if text.len() > CONTENT_BYTES_MAX {
        let message = format!("the dashboard has {} bytes; the limit is {CONTENT_BYTES_MAX}", text.len());
        return Err(refusal(FailureKind::TooLarge, "too_large", &message, "split it into several"));
    }
    Ok(Credentials::of(&*app.backend).refuse(&format!("{id} {text}"))?)
}

async fn find(backend: &dyn WebBackend, id: &str) -> Result<Arc<Dashboard>, Failure> {
    let found = backend.dashboards().await?.into_iter().find(|dashboard| dashboard.id == id);
    found.ok_or_else(|| {
        refusal(FailureKind::NotFound, "unknown_dashboard", "there is no such dashboard", "it may have been deleted")
    })
}

async fn details(backend: &dyn WebBackend, id: &str) -> Result<Response, Failure> {
    let dashboard = find(backend, id).await?;
    let mut details = summary(&dashboard);
    details["dashboard"] = dashboard.shown.dashboard.clone();
    details["conflicts"] = json!(dashboard.conflicts);
    Ok(reply::json(StatusCode::OK, &details))
}

fn summary(Dashboard { id, base, shown, .. }: &Dashboard) -> Value {
    let text = |name: &str| shown.dashboard[name].as_str().unwrap_or_default();
    json!({
        "id": id, "title": text("title"), "description": text("description"),
        "edited": shown.edited, "by": shown.by, "base": base,
    })
}
