//! `/v1/dashboards`: the documents of the kind `dashboards`, in the released form of these routes.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Deserialize;
use serde_json::{Value, json};
use vigil_backend::{
    Collection, Credentials, DocumentBackend, DocumentDetails, DocumentEdit, DocumentSwitch, DocumentVersion,
    FailureKind,
};
use vigil_documents::kinds::dashboards::KIND;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::routes::documents::{Intent, open};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SaveRequest {
    dashboard: Value,
    #[serde(default)]
    base: Vec<String>,
}

/// `GET /v1/dashboards`
pub(super) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Read)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let documents = service.list(collection).await?;
    let dashboards: Vec<Value> = documents.iter().filter(|it| it.content.is_object()).map(summary).collect();
    Ok(reply::json(StatusCode::OK, &json!({ "dashboards": dashboards })))
}

/// `GET /v1/dashboards/{dashboard}`
pub(super) async fn show(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Read)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(details(find(&*service, collection, id).await?))
}

/// `PUT /v1/dashboards/{dashboard}`
pub(super) async fn save(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Write)?;
    let act = AuditedAction::of("dashboard.save", &request).with("dashboard.id", &id);
    // The request may be indented.
    let SaveRequest { dashboard, base } = json_body::read_within(&app, request, 4 * KIND.bytes_max).await?;
    Credentials::of(&*app.backend).refuse(&format!("{id} {dashboard}"))?;
    let edit = DocumentEdit { id: id.clone(), content: dashboard, base: Some(base) };
    let saved = service.save(collection, vec![edit], false).await;
    act.end(&app, saved.map_err(Failure::Cluster)).await?;
    Ok(details(find(&*service, collection, id).await?))
}

/// `DELETE /v1/dashboards/{dashboard}`
pub(super) async fn delete(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Write)?;
    let act = AuditedAction::of("dashboard.delete", &request).with("dashboard.id", &id);
    let mut params = Params::of_uri(request.uri());
    let base = Some(params.take_all("base")).filter(|base| !base.is_empty());
    params.finish(&["base"])?;
    let deleted = async {
        find(&*service, collection, id.clone()).await?;
        Ok(service.switch(collection, id, DocumentSwitch::Delete { base }).await?)
    };
    act.end(&app, deleted.await).await?;
    Ok(reply::json(StatusCode::OK, &json!({ "deleted": true })))
}

/// Returns a dashboard that is not deleted.
async fn find(service: &dyn DocumentBackend, collection: Collection, id: String) -> Result<DocumentDetails, Failure> {
    let document = service.get(collection, id).await?;
    if document.content.is_object() {
        return Ok(document);
    }
    Err(refusal(FailureKind::NotFound, "unknown_dashboard", "there is no such dashboard", "it may have been deleted"))
}

fn details(document: DocumentDetails) -> Response {
    let conflict = |it: &DocumentVersion| json!({ "edited": it.at, "by": it.by, "dashboard": it.content });
    let mut details = summary(&document);
    details["conflicts"] = document.alternatives.iter().map(conflict).collect();
    details["dashboard"] = document.content;
    reply::json(StatusCode::OK, &details)
}

fn summary(DocumentDetails { status, content, .. }: &DocumentDetails) -> Value {
    json!({
        "id": status.id, "title": status.title, "description": content["description"].as_str().unwrap_or_default(),
        "edited": status.edited, "by": status.by, "base": status.base,
    })
}
