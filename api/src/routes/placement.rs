//! `/v1/placement`: shows and changes how many members keep each class.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{ClusterFailure, FailureKind, PlacementBackend, PlacementRequest, fail};
use vigil_model::{Class, ClassSet};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{get, put};
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::router::Route;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/placement", &[("get", Need::Operate)], get(show)),
        ("/v1/placement/{class}", &[("put", Need::Administer), ("delete", Need::Administer)], put(set).delete(reset)),
    ]
}

/// `GET /v1/placement`
async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    status(&app).await
}

/// `PUT /v1/placement/{class}`
async fn set(State(app): State<Arc<App>>, Path(class): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("placement.set", &request).with("placement.class", &class);
    let wanted: PlacementRequest = json_body::read(&app, request).await?;
    let act = act.with("placement.copies", wanted.copies.to_string());
    act.end(&app, change(&app, &class, Some(wanted)).await.map_err(Failure::Cluster)).await?;
    status(&app).await
}

/// `DELETE /v1/placement/{class}`
async fn reset(State(app): State<Arc<App>>, Path(class): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("placement.set", &request).with("placement.class", &class);
    let act = act.with("placement.copies", "everywhere");
    act.end(&app, change(&app, &class, None).await.map_err(Failure::Cluster)).await?;
    status(&app).await
}

async fn change(app: &App, name: &str, wanted: Option<PlacementRequest>) -> Result<(), ClusterFailure> {
    let class: Option<Class> = ClassSet::ALL.without(ClassSet::ALWAYS).iter().find(|class| class.name() == name);
    let class = class.ok_or_else(|| {
        let hint = "control, audit and findings are always kept everywhere";
        fail(FailureKind::Invalid, "placement", "only logs, metrics and traces can be placed", hint)
    })?;
    let rule = wanted.as_ref().map(PlacementRequest::rule).transpose()?;
    backend(app)?.set(class, rule).await
}

async fn status(app: &App) -> Result<Response, Failure> {
    let status = backend(app).map_err(Failure::Cluster)?.show().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &status))
}

fn backend(app: &App) -> Result<&dyn PlacementBackend, ClusterFailure> {
    let absent = || fail(FailureKind::NotFound, "placement", "this node has no placement", "ask another member");
    app.backend.placement().ok_or_else(absent)
}
