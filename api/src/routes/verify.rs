//! `/v1/audit/verify`: verifies the stored log against its signatures and reports any damage.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{VerifyRequest, VerifyStatus};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/audit/verify", Need::Operate, status, |op| {
        op.id("verification").summary("Get verification progress, damage and repairs");
        op.with(status_response);
    });
    api.post("/v1/audit/verify", Need::Operate, start, |op| {
        op.id("verify").summary("Start verifying all stored data against its signatures");
        op.details(
            "One verification runs at a time, in the background at low priority, even if the client disconnects. \
             Damaged data is reported and fetched again from peers.",
        );
        op.body().json::<VerifyRequest>().example(json_text!({ "log": "", "resume": false }));
        op.response(202).json::<VerifyStatus>().about("The verification status").example(json_text!({
            "verify": {
                "state": "running", "only": "", "started": "2026-01-31T12:00:00Z", "finished": null,
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "seq": 4096, "done": 4100, "total": 9000, "blocks": 4100, "events": 3900000, "bytes": 1053000000,
                "absent": 0, "damaged": 1,
                "damages": [{
                    "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                    "seq": 812, "part": "body logs", "why": "frame 3: the checksum does not match"
                }],
                "error": ""
            },
            "scrub": {
                "state": "running", "only": "", "started": "2026-01-31T12:00:00Z", "finished": null,
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "seq": 4096, "done": 4100, "total": 9000, "blocks": 4100, "events": 3900000, "bytes": 1053000000,
                "absent": 0, "damaged": 1,
                "damages": [{
                    "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                    "seq": 812, "part": "body logs", "why": "frame 3: the checksum does not match"
                }],
                "error": ""
            },
            "scrub_every_s": 604800, "last_whole": null, "open": [], "found": 1, "healed": 1
        }));
        op.errors(&[400, 404, 409]);
    });
    api.delete("/v1/audit/verify", Need::Operate, stop, |op| {
        op.id("stopVerification").summary("Stop the running verification; `resume` continues it later");
        op.with(status_response);
        op.errors(&[409]);
    });
}

fn status_response(op: &mut Operation) {
    op.response(200).json::<VerifyStatus>().about("The verification status").example(json_text!({
        "verify": {
            "state": "running", "only": "", "started": "2026-01-31T12:00:00Z", "finished": null,
            "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4", "seq": 4096,
            "done": 4100, "total": 9000, "blocks": 4100, "events": 3900000, "bytes": 1053000000, "absent": 0,
            "damaged": 1,
            "damages": [{
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "seq": 812, "part": "body logs", "why": "frame 3: the checksum does not match"
            }],
            "error": ""
        },
        "scrub": {
            "state": "running", "only": "", "started": "2026-01-31T12:00:00Z", "finished": null,
            "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4", "seq": 4096,
            "done": 4100, "total": 9000, "blocks": 4100, "events": 3900000, "bytes": 1053000000, "absent": 0,
            "damaged": 1,
            "damages": [{
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "seq": 812, "part": "body logs", "why": "frame 3: the checksum does not match"
            }],
            "error": ""
        },
        "scrub_every_s": 604800, "last_whole": null, "open": [], "found": 1, "healed": 1
    }));
}

/// `GET /v1/audit/verify`
async fn status(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &app.backend.verifier().verification()))
}

/// `POST /v1/audit/verify`
async fn start(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("audit.verify", &request);
    let by = access::of(&request).clone();
    let wanted: VerifyRequest = json_body::read(&app, request).await?;
    let act = act.with("log", &wanted.log);
    let begun = act.end(&app, app.backend.verifier().verify(wanted, by).await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::ACCEPTED, &begun))
}

/// `DELETE /v1/audit/verify`
async fn stop(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("audit.verify.stop", &request);
    let stopped = act.end(&app, app.backend.verifier().stop_verification().await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &stopped))
}
