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
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/auth/state", Need::Nothing, state, |op| {
        op.id("authState").summary("Check whether the node is set up and whether credentials are required");
        op.response(200)
            .json::<AuthState>()
            .about(
                "`has_users`: users exist. `has_tokens`: credentials are required. `anonymous_access`: the caller \
                 has full access without them. `tls_fingerprint`: the fingerprint of a self-signed certificate",
            )
            .example(json_text!({
                "node": "site-a", "has_users": false, "has_tokens": false, "anonymous_access": true,
                "public_url": null, "tls_fingerprint": null
            }));
    });
}

/// What a browser needs to know before it signs in.
#[derive(Serialize, JsonSchema)]
struct AuthState {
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
async fn state(State(app): State<Arc<App>>, request: Request) -> Response {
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
