//! `/v1/privacy/holds`: places, lists and releases legal holds.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{HoldRequest, HoldStatus};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

/// Stands in for a filter. An empty text would mean that the hold covers every event.
const HIDDEN_FILTER: &str = "(needs the admin role)";

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/privacy/holds", Need::Read, list, |op| {
        op.id("holds").summary("List legal holds, including released ones");
        op.response(200).json::<Holds>().about("The holds").example(json_text!({
            "holds": [{
                "id": "aaaqeayeaudaocajbifqydiob4", "name": "case-7", "from": "2026-01-01T00:00:00Z", "to": null,
                "classes": ["logs", "audit"], "filter": "user.name:eve", "reason": "court order 12/26",
                "placed": "2026-01-31T12:00:00Z", "by": "site-a", "active": true, "clear_text": false
            }]
        }));
    });
    api.post("/v1/privacy/holds", Need::Administer, place, |op| {
        op.id("placeHold").summary("Place a legal hold, which exempts matching events from retention on every node");
        op.body().json::<HoldRequest>().example(json_text!({
            "name": "case-7", "from": "2026-01-01T00:00:00Z", "to": null, "classes": ["logs", "audit"],
            "filter": "user.name:eve", "reason": "court order 12/26"
        }));
        op.response(200).json::<HoldStatus>().about("The hold, durable on this node").example(json_text!({
            "id": "aaaqeayeaudaocajbifqydiob4", "name": "case-7", "from": "2026-01-01T00:00:00Z", "to": null,
            "classes": ["logs", "audit"], "filter": "user.name:eve", "reason": "court order 12/26",
            "placed": "2026-01-31T12:00:00Z", "by": "site-a", "active": true, "clear_text": false
        }));
        op.errors(&[400, 409]);
    });
    api.delete("/v1/privacy/holds/{hold}", Need::Administer, release, |op| {
        op.id("releaseHold").summary("Release a legal hold permanently");
        op.path("hold").about("Id or name of the hold");
        op.response(200).json::<HoldStatus>().about("The released hold").example(json_text!({
            "id": "aaaqeayeaudaocajbifqydiob4", "name": "case-7", "from": "2026-01-01T00:00:00Z", "to": null,
            "classes": ["logs", "audit"], "filter": "user.name:eve", "reason": "court order 12/26",
            "placed": "2026-01-31T12:00:00Z", "by": "site-a", "active": false, "clear_text": false
        }));
        op.errors(&[404, 409]);
    });
}

/// Response of `GET /v1/privacy/holds`.
#[derive(Serialize, JsonSchema)]
struct Holds {
    holds: Vec<HoldStatus>,
}

/// `GET /v1/privacy/holds`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unscoped(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let mut holds = app.backend.retention().holds();
    if !access::sees_hold_filters(access::of(&request)) {
        for hold in holds.iter_mut().filter(|hold| !hold.filter.is_empty()) {
            HIDDEN_FILTER.clone_into(&mut hold.filter);
        }
    }
    Ok(reply::json(StatusCode::OK, &Holds { holds }))
}

/// `POST /v1/privacy/holds`
async fn place(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("hold.place", &request);
    let by = access::of(&request).clone();
    let wanted: HoldRequest = json_body::read(&app, request).await?;
    // The filter is not audited: it may name a person, and the audit log outlasts the hold.
    let act = act.with("hold.name", &wanted.name).with("reason", &wanted.reason);
    let placed = match wanted.read(app.backend.now()) {
        Ok(_) => app.backend.retention().place_hold(wanted, by).await,
        // The message quotes the filter, so this refusal is not audited.
        Err(failure) if failure.code == "filter" => return Err(Failure::Cluster(failure)),
        Err(failure) => Err(failure),
    };
    Ok(reply::json(StatusCode::OK, &act.end(&app, placed.map_err(Failure::Cluster)).await?))
}

/// `DELETE /v1/privacy/holds/{hold}`
async fn release(State(app): State<Arc<App>>, Path(hold): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("hold.release", &request).with("hold.name", &hold);
    let released =
        app.backend.retention().release_hold(hold, access::of(&request).clone()).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, released).await?))
}
