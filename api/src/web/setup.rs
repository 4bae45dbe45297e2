//! `GET /v1/auth/state`: what a browser needs to know of the node before signing in.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;

use crate::Tls;
use crate::app::App;
use crate::auth::authenticate::is_free;
use crate::http::reply;

/// What a browser needs to know before it signs in.
#[derive(Serialize, JsonSchema)]
pub(crate) struct AuthState {
    /// The node's name.
    node: String,
    has_users: bool,
    has_tokens: bool,
    /// Whether the caller needs no credentials.
    anonymous_access: bool,
    /// The value of `web.public_url`.
    public_url: Option<String>,
    /// The fingerprint of the node's certificate, if the node generated it.
    tls_fingerprint: Option<String>,
}

/// `GET /v1/auth/state`
pub(super) async fn state(State(app): State<Arc<App>>, request: Request) -> Response {
    let options = &app.options;
    let state = AuthState {
        node: options.name.clone(),
        has_users: app.accounts().is_ok_and(|accounts| !accounts.directory().is_empty()),
        has_tokens: app.backend.token_store().has_tokens(),
        anonymous_access: is_free(&app, &request),
        public_url: options.public.as_ref().map(ToString::to_string),
        tls_fingerprint: options.tls.as_ref().filter(|tls| tls.is_generated).map(Tls::fingerprint),
    };
    reply::json(StatusCode::OK, &state)
}
