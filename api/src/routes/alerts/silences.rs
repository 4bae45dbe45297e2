//! `/v1/silences`: lists, creates and expires silences.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{Credentials, MuteStatus, SilenceRequest, SilenceStatus};

use super::{open, person};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::routes::accounts;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/silences", Need::Read, list, |op| {
        op.id("silences").summary("List silences, including expired ones");
        op.query("label").about("Only silences whose matchers, read as labels, satisfy this matcher; repeatable");
        op.response(200).json::<Silences>().about("The silences, newest first").example(json_text!({
            "mutes": [],
            "silences": [{
                "id": "dcgxa3ylmvzxiylcnrsw4zlsme", "state": "active", "tests": ["host=\"web1\""],
                "from": "2026-01-31T12:00:00Z", "until": "2026-01-31T14:00:00Z", "by": "anna",
                "comment": "new disk", "changed": "2026-01-31T12:00:00Z", "expired_by": null
            }]
        }));
        op.errors(&[400, 503]);
    });
    api.post("/v1/silences", Need::Operate, create, |op| {
        op.id("silence").summary("Create a silence");
        op.required_body().json::<SilenceRequest>().example(json_text!({
            "tests": ["host=\"web1\""], "until": "now+2h", "comment": "new disk", "by": "anna"
        }));
        op.response(200).json::<SilenceStatus>().about("The silence, durable on this node").example(json_text!({
            "id": "dcgxa3ylmvzxiylcnrsw4zlsme", "state": "active", "tests": ["host=\"web1\""],
            "from": "2026-01-31T12:00:00Z", "until": "2026-01-31T14:00:00Z", "by": "anna", "comment": "new disk",
            "changed": "2026-01-31T12:00:00Z", "expired_by": null
        }));
        op.errors(&[400, 503]);
    });
    api.delete("/v1/silences/{id}", Need::Operate, expire, |op| {
        op.id("expireSilence").summary("End a silence permanently");
        op.path("id").about("Silence id, or a prefix of it");
        op.query("by").about("Name of the person acting, if the token is not their own");
        op.response(200).json::<SilenceStatus>().about("The silence").example(json_text!({
            "id": "dcgxa3ylmvzxiylcnrsw4zlsme", "state": "expired", "tests": ["host=\"web1\""],
            "from": "2026-01-31T12:00:00Z", "until": "2026-01-31T14:00:00Z", "by": "anna", "comment": "new disk",
            "changed": "2026-01-31T12:00:00Z", "expired_by": "anna"
        }));
        op.errors(&[404, 409, 503]);
    });
}

/// Response of `GET /v1/silences`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Silences {
    silences: Vec<SilenceStatus>,
    /// What else holds notifications back.
    mutes: Vec<MuteStatus>,
}

/// `GET /v1/silences`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let tests = params.take_all("label");
    params.finish(&["label"])?;
    let silences = alerts.silences(tests).await.map_err(Failure::Cluster)?;
    let mutes = alerts.mutes().await.map_err(Failure::Cluster)?;
    Ok(accounts::with_names(&app, &Silences { silences, mutes }))
}

/// `POST /v1/silences`
async fn create(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let act = AuditedAction::of("silence.create", &request);
    let access = access::of(&request).clone();
    let wanted: SilenceRequest = json_body::read(&app, request).await?;
    let by = person(&access, wanted.by.as_deref());
    let made = match wanted.read(by, app.backend.now()) {
        Ok(order) => alerts.silence(order).await,
        Err(failure) => Err(failure),
    };
    // Label tests may name people, so only the id is audited.
    let act = act.with("silence.id", made.as_ref().map(|silence| silence.id.clone()).unwrap_or_default());
    Ok(accounts::with_names(&app, &act.end(&app, made.map_err(Failure::Cluster)).await?))
}

/// `DELETE /v1/silences/{id}`
async fn expire(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let by = person(access::of(&request), params.take("by")?.as_deref());
    params.finish(&["by"])?;
    Credentials::of(&*app.backend).refuse(&by)?;
    let act = AuditedAction::of("silence.expire", &request).with("silence.id", &id);
    let expired = alerts.expire(id, by).await.map_err(Failure::Cluster);
    Ok(accounts::with_names(&app, &act.end(&app, expired).await?))
}
