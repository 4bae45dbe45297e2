//! The log as evidence: proofs of single events, checkpoints, and their witnesses.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::CheckpointStatus;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::events::{behind, read_id};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/audit/proof/{id}", Need::Read, proof, |op| {
        op.id("proof").summary("Get the proof of an event");
        op.details(
            "Returns a bundle (docs/internals/formats/bundle.md) that links the event to the signature of its block, \
             and that block to a checkpoint and its witnesses. `vigil audit check` and `vigil-verify` verify it \
             without a node. An event outside the token's scope gets 404.",
        );
        op.path("id").about("The `_id` of a row");
        op.query("blocks").integer().min(1).about(
            "Use the checkpoint that covers this many blocks of the event's log; defaults to the one with the most \
             witnesses",
        );
        op.response(200).about("The bundle; store the text unchanged").any_json().schema(json_text!({
            "type": "object", "required": ["vigil_bundle", "event", "proof", "sum"],
            "properties": {
                "vigil_bundle": { "const": 1 }, "event": { "type": "object" }, "checkpoint": { "type": "string" },
                "witnesses": { "type": "array", "items": { "type": "string" } }, "proof": { "type": "string" },
                "sum": { "type": "string" }
            }
        }));
        op.errors(&[400, 404, 409]);
    });
    api.get("/v1/audit/checkpoints", Need::Read, list, |op| {
        op.id("checkpoints").summary("List checkpoints and their witnesses");
        op.response(200).json::<Listed>().about("Checkpoints, oldest first");
    });
    api.post("/v1/audit/checkpoints", Need::Operate, write, |op| {
        op.id("checkpoint").summary("Create a checkpoint of this node's logs");
        op.response(200).json::<Listed>().about("The checkpoints written; none if no log has grown");
        op.errors(&[503]);
    });
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Checkpoints")]
struct Listed {
    checkpoints: Vec<CheckpointStatus>,
}

/// `GET /v1/audit/proof/{id}`: proves an event. One that the caller may not see is reported as missing.
async fn proof(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let permission = access::permission(access::of(&request), app.backend.now())?;
    let event = read_id(&id)?;
    if event.class == vigil_model::Class::Metrics && vigil_metrics::rows::is_sample_offset(event.offset) {
        let why =
            "a single sample cannot be proved, because it is signed together with others; export its blocks instead";
        return Err(Failure::Request(why.to_owned()));
    }
    let mut params = Params::of_uri(request.uri());
    let blocks = params.read::<u64>("blocks")?;
    params.finish(&["blocks"])?;
    let act = AuditedAction::of("audit.prove", &request).with("audit.event", event.to_string());
    let missing = || Failure::EventMissing { id, behind: behind(&app) };
    let proved = match app.backend.search().event(event, permission.for_whole_events()).await? {
        Some(_) => app.backend.evidence().proof(event, blocks).await.map_err(Failure::Cluster),
        None => Ok(None),
    };
    let text = act.end(&app, proved.and_then(|text| text.ok_or_else(missing))).await?;
    Ok(([(header::CONTENT_TYPE, "application/json")], text).into_response())
}

/// `GET /v1/audit/checkpoints`
async fn list(State(app): State<Arc<App>>) -> Result<Response, Failure> {
    let checkpoints = app.backend.evidence().checkpoints().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &Listed { checkpoints }))
}

/// `POST /v1/audit/checkpoints`
async fn write(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("audit.checkpoint", &request);
    let checkpoints = act.end(&app, app.backend.evidence().checkpoint().await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &Listed { checkpoints }))
}
