//! `GET /v1/auth/state`: what a browser needs to know of the node before signing in.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::json;

use crate::Tls;
use crate::app::App;
use crate::auth::authenticate::is_free;
use crate::http::reply;

/// `GET /v1/auth/state`
pub(super) async fn state(State(app): State<Arc<App>>, request: Request) -> Response {
    let options = &app.options;
    let state = json!({
        "node": options.name,
        "has_users": app.accounts().is_ok_and(|accounts| !accounts.directory().is_empty()),
        "has_tokens": app.backend.token_store().has_tokens(),
        "anonymous_access": is_free(&app, &request),
        "public_url": options.public.as_ref().map(ToString::to_string),
        "tls_fingerprint": options.tls.as_ref().filter(|tls| tls.is_generated).map(Tls::fingerprint),
    });
    reply::json(StatusCode::OK, &state)
}
