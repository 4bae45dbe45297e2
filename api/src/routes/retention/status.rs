//! `GET /v1/privacy/retention`: reports what is stored, what expires when, and what is protected.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;

use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;

/// `GET /v1/privacy/retention`
pub(super) async fn show(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    access::unlimited(access::of(&request))?;
    Params::of_uri(request.uri()).finish(&[])?;
    let status = app.backend.retention().report().await.map_err(Failure::Cluster)?;
    Ok(reply::json(StatusCode::OK, &status))
}
