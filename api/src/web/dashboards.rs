//! `/v1/dashboards`: the documents of the kind `dashboards`, in the released form of these routes.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use vigil_backend::{
    Collection, Credentials, DocumentBackend, DocumentDetails, DocumentEdit, DocumentSwitch, FailureKind,
};
use vigil_documents::kinds::dashboards::KIND;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::documents::{Intent, open};
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/dashboards", Need::Read, list, |op| {
        op.id("dashboards").summary("List dashboards without their content");
        op.details("Callers with a scope cannot access dashboards.");
        op.response(200).json::<Dashboards>().about("The dashboards, ordered by id").example(json_text!({
            "dashboards": [{
                "id": "errors", "title": "Errors", "description": "", "edited": "2026-01-31T12:00:00Z",
                "by": "site-a", "base": ["60303ae22b998861bce3b28f33eec1be758a213c86c93c076dbe9f558c11c752"]
            }]
        }));
        op.errors(&[403]);
    });
    api.get("/v1/dashboards/{dashboard}", Need::Read, show, |op| {
        op.id("dashboard").summary("Get a dashboard");
        op.with(id_parameter);
        op.response(200)
            .json::<DashboardDetails>()
            .about(
                "`dashboard` is the content, or null if deleted, and `base` lists the latest versions. If nodes \
                 accepted concurrent edits, the newest is shown and the others stay in `conflicts` until the next \
                 save",
            )
            .example(json_text!({
                "id": "errors", "title": "Errors", "description": "", "edited": "2026-01-31T12:00:00Z", "by": "site-a",
                "base": ["60303ae22b998861bce3b28f33eec1be758a213c86c93c076dbe9f558c11c752"],
                "dashboard": { "title": "Errors", "panels": [] },
                "conflicts": [{
                    "edited": "2026-01-31T12:00:00Z", "by": "site-b",
                    "dashboard": { "title": "All errors", "panels": [] }
                }]
            }));
        op.errors(&[403, 404]);
    });
    api.put("/v1/dashboards/{dashboard}", Need::Operate, save, |op| {
        op.id("saveDashboard").summary("Create or replace a dashboard");
        op.details(
            "Returns 409 `edit_conflict` unless `base` lists exactly the latest versions. Dashboards replicate to \
             every node, and there may be 500. Every saved version stays in the control log and in every node's \
             memory, even after deletion, and cannot be erased. Changes are audited as `dashboard.save` and \
             `dashboard.delete`.",
        );
        op.with(id_parameter);
        op.body()
            .json::<DashboardSaveRequest>()
            .example(json_text!({ "dashboard": { "title": "Errors", "panels": [] }, "base": [] }));
        op.response(200).json::<DashboardDetails>().about("The saved dashboard").example(json_text!({
            "id": "errors", "title": "Errors", "description": "", "edited": "2026-01-31T12:00:00Z", "by": "site-a",
            "base": ["60303ae22b998861bce3b28f33eec1be758a213c86c93c076dbe9f558c11c752"],
            "dashboard": { "title": "Errors", "panels": [] },
            "conflicts": [{
                "edited": "2026-01-31T12:00:00Z", "by": "site-b",
                "dashboard": { "title": "All errors", "panels": [] }
            }]
        }));
        op.errors(&[400, 409, 413]);
    });
    api.delete("/v1/dashboards/{dashboard}", Need::Operate, delete, |op| {
        op.id("deleteDashboard").summary("Delete a dashboard; its history stays in the log");
        op.with(id_parameter);
        op.query("base").about("Delete only if these are the latest versions; repeat once per version");
        op.response(200)
            .json::<DeletedDashboard>()
            .about("The dashboard is deleted")
            .example(json_text!({ "deleted": true }));
        op.errors(&[404, 409]);
    });
}

fn id_parameter(op: &mut Operation) {
    op.path("dashboard").about("Dashboard id: 1 to 128 ASCII letters, digits, `-`, `_` or `.`");
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct DashboardSaveRequest {
    /// The content, at most 256 KiB, with a `title` of at most 200 bytes.
    #[schemars(with = "Map<String, Value>", extend("required" = ["title"]))]
    dashboard: Value,
    /// The `base` that was read; empty for a new dashboard.
    #[serde(default)]
    base: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Dashboards {
    dashboards: Vec<DashboardSummary>,
}

/// A dashboard without its content.
#[derive(Serialize, JsonSchema)]
struct DashboardSummary {
    id: String,
    title: String,
    description: String,
    /// When it was last edited, RFC 3339.
    edited: String,
    /// The name of the node on which it was edited.
    by: String,
    /// The latest versions, which the next edit names.
    base: Vec<String>,
}

/// A dashboard with its content.
#[derive(Serialize, JsonSchema)]
struct DashboardDetails {
    #[serde(flatten)]
    summary: DashboardSummary,
    dashboard: Value,
    /// Contradicting edits that other nodes accepted at the same time. The next save resolves them.
    conflicts: Vec<DashboardConflict>,
}

/// An edit that contradicts the one that is shown.
#[derive(Serialize, JsonSchema)]
struct DashboardConflict {
    /// Time of the edit, RFC 3339.
    edited: String,
    /// The name of the node on which it was edited.
    by: String,
    /// The content if this edit wins; null if it deletes the dashboard.
    dashboard: Value,
}

#[derive(Serialize, JsonSchema)]
struct DeletedDashboard {
    deleted: bool,
}

/// `GET /v1/dashboards`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Display)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let documents = service.list(collection).await?;
    let dashboards = documents.iter().filter(|it| it.content.is_object()).map(summary).collect();
    Ok(reply::json(StatusCode::OK, &Dashboards { dashboards }))
}

/// `GET /v1/dashboards/{dashboard}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Display)?;
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(details(find(&*service, collection, id).await?))
}

/// `PUT /v1/dashboards/{dashboard}`
async fn save(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Write)?;
    let act = AuditedAction::of("dashboard.save", &request).with("dashboard.id", &id);
    // The request may be indented.
    let DashboardSaveRequest { dashboard, base } = json_body::read_within(&app, request, 4 * KIND.bytes_max).await?;
    Credentials::of(&*app.backend).refuse(&format!("{id} {dashboard}"))?;
    let edit = DocumentEdit { id: id.clone(), content: dashboard, base: Some(base) };
    let saved = service.save(collection, vec![edit], false).await;
    act.end(&app, saved.map_err(Failure::Cluster)).await?;
    Ok(details(find(&*service, collection, id).await?))
}

/// `DELETE /v1/dashboards/{dashboard}`
async fn delete(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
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
    Ok(reply::json(StatusCode::OK, &DeletedDashboard { deleted: true }))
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
    let summary = summary(&document);
    let conflicts = document.alternatives.into_iter().map(|version| DashboardConflict {
        edited: version.at,
        by: version.by,
        dashboard: version.content,
    });
    let details = DashboardDetails { summary, dashboard: document.content, conflicts: conflicts.collect() };
    reply::json(StatusCode::OK, &details)
}

fn summary(DocumentDetails { status, content, .. }: &DocumentDetails) -> DashboardSummary {
    DashboardSummary {
        id: status.id.clone(),
        title: status.title.clone(),
        description: content["description"].as_str().unwrap_or_default().to_owned(),
        edited: status.edited.clone(),
        by: status.by.clone(),
        base: status.base.clone(),
    }
}
