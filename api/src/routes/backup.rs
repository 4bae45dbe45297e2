//! `/v1/backup`: online backups of the node's data to its own machine.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{Backend, BackupBackend, BackupRequest, ClusterFailure, FailureKind};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::{json_body, reply};

/// `POST /v1/backup`
pub(crate) async fn make(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("backup.make", &request);
    let order: BackupRequest = json_body::read(&app, request).await?;
    let identity = order.with_identity.to_string();
    let act = act.with("backup.path", &order.path).with("backup.identity", identity);
    let made = match backups_of(&*app.backend) {
        Ok(backups) => backups.backup(order).await,
        Err(none) => Err(none),
    };
    let made = act.end(&app, made.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &made))
}

/// `GET /v1/backup`
pub(crate) async fn progress(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &backups_of(&*app.backend)?.backing_up()))
}

/// `GET /v1/redundancy`
pub(crate) async fn redundancy(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let report = backups_of(&*app.backend)?.redundancy().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &report))
}

/// Fails if the backend does not support backups, like the fakes in tests.
pub(crate) fn backups_of(backend: &dyn Backend) -> Result<Arc<dyn BackupBackend>, ClusterFailure> {
    backend.backups().ok_or_else(|| ClusterFailure {
        code: "not_supported".to_owned(),
        kind: FailureKind::NotFound,
        message: "this node does not support backups or archives".to_owned(),
        hint: String::new(),
    })
}
