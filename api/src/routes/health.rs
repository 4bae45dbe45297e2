//! Liveness, readiness, status and metrics endpoints, and the root page.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use vigil_backend::{Metrics, SourceStatus};

use crate::app::App;
use crate::auth::{access, cookies};
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::inputs::elastic;

/// `GET /v1/status`
pub(crate) async fn status(State(app): State<Arc<App>>, request: Request) -> Response {
    let mut status = app.backend.status();
    if access::of(&request).is_limited() {
        // Samples of unparsable events bypass the scope filter, so hide them.
        status.ingest.sources.iter_mut().for_each(SourceStatus::hide_sample);
    }
    reply::json(StatusCode::OK, &status)
}

/// `GET /healthz`: the process is responding.
pub(crate) async fn healthz() -> &'static str {
    "ok\n"
}

/// `GET /readyz`: the node accepts events and answers queries, or does the one that `for` names.
pub(crate) async fn readyz(State(app): State<Arc<App>>, uri: Uri) -> Result<&'static str, Failure> {
    let purpose = Params::of_uri(&uri).take("for")?;
    let ingest = app.backend.ready().map_err(|why| format!("{why} (cannot ingest)"));
    let query = app.backend.in_cluster().and(app.backend.serving()).map_err(|why| format!("{why} (cannot answer)"));
    let ready = match purpose.as_deref() {
        Some("ingest") => ingest,
        Some("query") => query,
        Some(_) => return Err(Failure::parameter("for", "must be `ingest` or `query`")),
        None => match (ingest, query) {
            (Err(ingest), Err(query)) => Err(format!("{ingest}; {query}")),
            (ingest, query) => ingest.and(query),
        },
    };
    ready.map(|()| "ready\n").map_err(Failure::NotReady)
}

/// `GET /metrics`: Prometheus text.
pub(crate) async fn metrics(State(app): State<Arc<App>>) -> Response {
    let mut metrics = Metrics::default();
    app.backend.collect_metrics(&mut metrics);
    app.meter.collect_metrics(&mut metrics);
    app.places.collect_metrics(&mut metrics);
    ([(header::CONTENT_TYPE, Metrics::CONTENT_TYPE)], metrics.into_text()).into_response()
}

/// `GET /openapi.json`
pub(crate) async fn openapi() -> Response {
    ([(header::CONTENT_TYPE, "application/json")], include_str!("../../openapi.json")).into_response()
}

/// `GET /`: clients of Elasticsearch want to know its release. Browsers get here only in a build without the web
/// interface.
pub(crate) async fn index(headers: HeaderMap) -> Response {
    if !cookies::wants_html(&headers) {
        return elastic::root();
    }
    ([(header::CONTENT_TYPE, "text/html; charset=utf-8")], include_str!("index.html")).into_response()
}
