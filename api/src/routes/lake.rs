//! `/v1/lake`: shows and drives the export of events to Delta tables.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{FailureKind, LakeBackend, fail};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::{delete, get, post};
use crate::http::reply;
use crate::router::Route;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/lake", &[("get", Need::Operate)], get(show)),
        ("/v1/lake/flush", &[("post", Need::Operate)], post(flush)),
        ("/v1/lake/tables/{table}", &[("delete", Need::Administer)], delete(forget)),
    ]
}

async fn show(State(app): State<Arc<App>>) -> Result<Response, Failure> {
    let status = lake_of(&app)?.describe().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &status))
}

async fn flush(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("lake.flush", &request);
    let flushed = lake_of(&app)?.flush().await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, flushed).await?))
}

async fn forget(State(app): State<Arc<App>>, Path(table): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("lake.forget", &request).with("lake.table", &table);
    let forgotten = lake_of(&app)?.forget(table).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, forgotten).await?))
}

fn lake_of(app: &App) -> Result<Arc<dyn LakeBackend>, Failure> {
    let unsupported = || fail(FailureKind::NotFound, "no_lake", "this node has no lake", "ask another node");
    app.backend.lake().ok_or_else(|| Failure::Cluster(unsupported()))
}
