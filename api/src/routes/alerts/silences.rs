//! `/v1/silences`: lists, creates and expires silences.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{Credentials, SilenceRequest, SilenceStatus};

use super::{open, person};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::params::Params;
use crate::routes::accounts;

/// Response of `GET /v1/silences`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Silences {
    silences: Vec<SilenceStatus>,
}

/// `GET /v1/silences`
pub(super) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let tests = params.take_all("label");
    params.finish(&["label"])?;
    let silences = alerts.silences(tests).await.map_err(Failure::Cluster)?;
    Ok(accounts::with_names(&app, &Silences { silences }))
}

/// `POST /v1/silences`
pub(super) async fn create(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
pub(super) async fn expire(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let mut params = Params::of_uri(request.uri());
    let by = person(access::of(&request), params.take("by")?.as_deref());
    params.finish(&["by"])?;
    Credentials::of(&*app.backend).refuse(&by)?;
    let act = AuditedAction::of("silence.expire", &request).with("silence.id", &id);
    let expired = alerts.expire(id, by).await.map_err(Failure::Cluster);
    Ok(accounts::with_names(&app, &act.end(&app, expired).await?))
}
