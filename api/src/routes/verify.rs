//! `/v1/audit/verify`: verifies the stored log against its signatures and reports any damage.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::VerifyRequest;

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::{json_body, reply};

/// `GET /v1/audit/verify`
pub(crate) async fn status(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &app.backend.verifier().verification()))
}

/// `POST /v1/audit/verify`
pub(crate) async fn start(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("audit.verify", &request);
    let by = access::of(&request).clone();
    let wanted: VerifyRequest = json_body::read(&app, request).await?;
    let act = act.with("log", &wanted.log);
    let begun = act.end(&app, app.backend.verifier().verify(wanted, by).await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::ACCEPTED, &begun))
}

/// `DELETE /v1/audit/verify`
pub(crate) async fn stop(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("audit.verify.stop", &request);
    let stopped = act.end(&app, app.backend.verifier().stop_verification().await.map_err(Failure::Cluster)).await?;
    Ok(reply::json(StatusCode::OK, &stopped))
}
