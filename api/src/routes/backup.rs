//! `/v1/backup`: online backups of the node's data to its own machine.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{
    Backend, BackupBackend, BackupDone, BackupProgress, BackupRequest, BackupSet, BackupSetTask, ClusterFailure,
    FailureKind, Redundancy,
};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/backup", Need::Administer, progress, |op| {
        op.id("backupProgress").summary("Get the progress of the running backup");
        op.response(200)
            .json::<BackupProgress>()
            .about(
                "The progress, and all erasure requests known to this node, because older backups still contain the \
                 erased events",
            )
            .example(json_text!({
                "running": true, "files": 41, "files_done": 12, "bytes": 187000000, "bytes_done": 66000000,
                "erasures": []
            }));
    });
    api.post("/v1/backup", Need::Administer, make, |op| {
        op.id("backup").summary("Back up the running node to a directory on its machine");
        op.details(
            "Responds once the backup is complete and has been read back. The backup continues if the client \
             disconnects.",
        );
        op.body()
            .json::<BackupRequest>()
            .example(json_text!({ "path": "/mnt/backup", "with_identity": false, "keep": 7 }));
        op.response(200).json::<BackupDone>().about("The completed backup").example(json_text!({
            "path": "/mnt/backup/20260131T120000.123Z", "files": 43, "bytes": 187000000, "new_bytes": 2100000,
            "events": 1000000, "archived": 0, "lacking": 0, "identity": false,
            "removed": ["/mnt/backup/20260124T120000.045Z"], "took_ms": 812
        }));
        op.errors(&[400, 409]);
    });
    api.post("/v1/backup/cluster", Need::Administer, make_set, |op| {
        op.id("backupCluster").summary("Back up every member, each to its own backup.to");
        op.details("Responds once all members are done. They continue if the client disconnects.");
        op.response(200).json::<BackupSet>().about("The backups, and whether they hold all events together");
        op.errors(&[404]);
    });
    api.post("/v1/backup/cluster/verify", Need::Administer, verify_set, |op| {
        op.id("verifyClusterBackup").summary("Verify the newest backup in every member's backup.to");
        op.response(200).json::<BackupSet>().about("The backups, and whether they hold all events together");
        op.errors(&[404]);
    });
    api.get("/v1/redundancy", Need::Operate, redundancy, |op| {
        op.id("redundancy").summary("Count the events that would survive the loss of this node's disk");
        op.response(200)
            .json::<Redundancy>()
            .about(
                "The number of events on other members, in the newest backup, in cold storage, and nowhere else; an \
                 event may be in several places",
            )
            .example(json_text!({
                "events": 1000000, "members": 0, "backup": 900000, "archive": 400000, "only_here": 100000,
                "damaged": 0, "oldest_only_here": "2026-01-31T12:00:01Z",
                "backup_path": "/mnt/backup/20260131T120000.123Z", "backup_made": "2026-01-31T12:00:00.123Z",
                "backup_problem": "", "archive_problem": ""
            }));
        op.errors(&[404]);
    });
}

/// `POST /v1/backup`
async fn make(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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

/// `POST /v1/backup/cluster`
async fn make_set(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("backup.make", &request).with("backup.cluster", "true");
    let set = backups_of(&*app.backend)?.backup_set(BackupSetTask::Make).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, set).await?))
}

/// `POST /v1/backup/cluster/verify`
async fn verify_set(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("backup.verify", &request);
    let set = backups_of(&*app.backend)?.backup_set(BackupSetTask::Verify).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, set).await?))
}

/// `GET /v1/backup`
async fn progress(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &backups_of(&*app.backend)?.backing_up()))
}

/// `GET /v1/redundancy`
async fn redundancy(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
