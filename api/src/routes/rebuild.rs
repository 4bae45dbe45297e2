//! `/v1/rebuild`: rebuilds a damaged store from what is readable and from peers.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{RebuildRequest, RebuildStatus};

use super::backup::backups_of;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/rebuild", Need::Operate, status, |op| {
        op.id("rebuildStatus").summary("Get the state of the last rebuild of the store");
        op.response(200)
            .json::<RebuildStatus>()
            .about("What was readable, and what has not come back from peers")
            .example(json_text!({
                "stage": "done", "kept": 998976, "unreadable": 1024, "missing": 0, "missing_blocks": 0, "set_aside": 0,
                "saved": 0, "saved_to": "", "ends_unknown": false, "error": ""
            }));
    });
    api.post("/v1/rebuild", Need::Administer, start, |op| {
        op.id("rebuild").summary("Rebuild a damaged store from what is readable and from peers");
        op.details(
            "The node restarts, and answers 503 until it has copied its store and has all control records. With \
             `accept_loss`, it only stops waiting for what the last rebuild has not got back.",
        );
        op.body().json::<RebuildRequest>().example(json_text!({ "accept_loss": false }));
        op.response(200).json::<RebuildStatus>().about("The state before the restart").example(json_text!({
            "stage": "requested", "kept": 0, "unreadable": 0, "missing": 0, "missing_blocks": 0, "set_aside": 0,
            "saved": 0, "saved_to": "", "ends_unknown": false, "error": ""
        }));
        op.errors(&[400, 409]);
    });
}

/// `POST /v1/rebuild`
async fn start(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("store.rebuild", &request);
    let order: RebuildRequest = json_body::read(&app, request).await?;
    let act = act.with("rebuild.accept_loss", order.accept_loss.to_string());
    let started = match backups_of(&*app.backend) {
        Ok(backups) => backups.rebuild(order).await,
        Err(none) => Err(none),
    };
    let status = act.end(&app, started.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &status))
}

/// `GET /v1/rebuild`
async fn status(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    let status = backups_of(&*app.backend)?.rebuilding().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &status))
}
