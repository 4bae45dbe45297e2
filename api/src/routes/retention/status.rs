//! `GET /v1/privacy/retention`: reports what is stored, what expires when, and what is protected.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::RetentionStatus;

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/privacy/retention", Need::Read, show, |op| {
        op.id("retention");
        op.summary("Get the retention status: oldest events, upcoming deletions and protected events");
        op.response(200).json::<RetentionStatus>().about("The status per class").example(json_text!({
            "classes": [{
                "class": "logs", "age_s": 2592000, "size": 214748364800, "held_from": "2026-01-01T00:00:00Z",
                "records": 1000000, "bytes": 268435456, "retired": 250000, "next": { "records": 0, "bytes": 0 },
                "next_24h": { "records": 33000, "bytes": 8858370 },
                "next_7d": { "records": 231000, "bytes": 62008590 },
                "protected": [{ "by": "hold case-7", "logs": 1, "from": "2026-01-01T00:00:00Z", "others": 12 }]
            }],
            "keep": [{ "name": "firewall", "filter": "source:firewall", "age_s": 31536000 }], "free_disk": "5%",
            "made_room": "", "problem": ""
        }));
    });
}

/// `GET /v1/privacy/retention`
async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unscoped(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let status = app.backend.retention().report().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &status))
}
