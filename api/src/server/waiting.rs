//! The routes of a node that waits to join a cluster: it is alive, but neither ready nor of any use.

use axum::Router;
use axum::extract::{Request, State};
use axum::response::Response;
use axum::routing::get;
use tokio::sync::watch;
use vigil_backend::{FailureKind, WAITING_TO_JOIN};

use crate::http::body;
use crate::http::failure::refusal;
use crate::inputs::Dialect;
use crate::routes::health;

/// Answers the liveness probe, and refuses everything else with the current `reason`.
pub(super) fn router(reason: watch::Receiver<String>) -> Router {
    Router::new()
        .route("/healthz", get(health::healthz))
        .route("/-/healthy", get(health::healthz))
        .fallback(refuse)
        .with_state(reason)
}

async fn refuse(State(reason): State<watch::Receiver<String>>, request: Request) -> Response {
    let message = format!("this node waits to join a cluster: {}", *reason.borrow());
    let dialect = Dialect::of(&request);
    let (parts, body) = request.into_parts();
    body::refuse(&parts.headers, body).await;
    dialect.refusal(refusal(FailureKind::Unavailable, WAITING_TO_JOIN, &message, "use a member meanwhile"))
}
