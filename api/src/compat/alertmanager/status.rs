//! `GET /api/v2/status`, `/api/v2/receivers`: the endpoints that clients request first.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::json;

use super::alerts::Receiver;
use super::{RECEIVERS, STATUS, bad_request, date};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::alerts::open;
use crate::schemas::json_text;

/// The Alertmanager version that is emulated. `amtool` warns if it differs from its own.
const VERSION: &str = "0.25.0";
/// Placeholder for the configuration, which has a different format in Vigil. `amtool config routes test` reports that
/// it has no route.
const CONFIG: &str = "# Routes are defined in Vigil's settings. To see who would be notified: vigil alerts test-route severity=critical\n";

pub(super) fn routes(api: &mut Routes) {
    api.get(STATUS, Need::Read, status, |op| {
        op.id("alertmanagerStatus").summary("Alertmanager: get the status");
        op.response(200).any_json().about("Version and node name").example(json_text!({
            "cluster": { "name": "site-a", "status": "ready", "peers": [] },
            "versionInfo": {
                "version": "0.25.0", "revision": "vigil 0.3.0", "branch": "", "buildUser": "", "buildDate": "",
                "goVersion": ""
            },
            "config": { "original": "# …" }, "uptime": "2026-01-31T12:00:00.000Z"
        }));
        op.with(bad_request);
    });
    api.get(RECEIVERS, Need::Read, receivers, |op| {
        op.id("alertmanagerReceivers").summary("Alertmanager: list receivers");
        op.response(200).any_json().about("The names").example(json_text!([{ "name": "oncall" }]));
        op.with(bad_request);
    });
}

/// `GET /api/v2/status`
async fn status(State(app): State<Arc<App>>) -> Response {
    let status = app.backend.status();
    let version = json!({
        "version": VERSION,
        "revision": format!("vigil {}", status.version),
        "branch": "", "buildUser": "", "buildDate": "", "goVersion": "",
    });
    let answer = json!({
        "cluster": { "name": status.name, "status": "ready", "peers": [] },
        "versionInfo": version,
        "config": { "original": CONFIG },
        "uptime": date::of_text(&status.started),
    });
    reply::json(StatusCode::OK, &answer)
}

/// `GET /api/v2/receivers`
async fn receivers(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let names = open(&app, &request)?.receivers().await.map_err(Failure::Cluster)?;
    let receivers: Vec<Receiver> = names.into_keys().map(|name| Receiver { name }).collect();
    Ok(reply::json(StatusCode::OK, &receivers))
}
