//! `/v1/lake`: shows and drives the export of events to Delta tables.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{FailureKind, LakeBackend, LakeStatus, fail};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/lake", Need::Operate, show, |op| {
        op.id("lake").summary("Get the Delta tables that events are exported to, and what they lack");
        op.response(200).json::<LakeStatus>().about("The status of the lake");
    });
    api.post("/v1/lake/flush", Need::Operate, flush, |op| {
        op.id("flushLake").summary("Export everything that waits on this node now");
        op.response(200).json::<LakeStatus>().about("The status after the export");
        op.errors(&[409, 502]);
    });
    api.delete("/v1/lake/tables/{table}", Need::Administer, forget, |op| {
        op.id("forgetLakeTable").summary("Declare that a table was deleted, so that erasures no longer wait for it");
        op.path("table").about("The table's id");
        op.response(200).json::<LakeStatus>().about("The table is forgotten; its files are not touched");
        op.errors(&[404]);
    });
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
