//! Liveness, readiness, status and metrics endpoints, and the root page.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, Uri, header};
use axum::response::{IntoResponse, Response};
use vigil_backend::{Metrics, SourceStatus, Status};

use crate::app::App;
use crate::auth::need::Need;
use crate::auth::{access, cookies};
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::inputs::elastic;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/", Need::Nothing, index, |op| {
        op.id("index").summary("Open the web interface");
        op.details(
            "A GET that accepts text/html returns the interface here and at the paths of its pages; at other paths \
             outside the API it does so with status 404. Its files need no credentials and are sent with gzip and an \
             ETag. Its content security policy allows no other origin. Behind a proxy, the path of `web.public_url` \
             prefixes every link. JSON responses of 8 KiB to 8 MiB are also sent with gzip, but only to browser \
             scripts (Sec-Fetch-Mode).",
        );
        op.response(200)
            .about("The web interface if the client accepts text/html; otherwise Elasticsearch server information")
            .media("text/html")
            .json::<AnyObject>();
    });
    api.get("/healthz", Need::Nothing, healthz, |op| {
        op.id("healthz").summary("Check liveness");
        op.response(200).about("The process responds").media("text/plain");
    });
    api.get("/readyz", Need::Nothing, readyz, |op| {
        op.id("readyz").summary("Check readiness");
        op.details(
            "A node with a full disk cannot ingest, but still answers. A node that cannot store its peers' control \
             records does not answer either: requests for data and sign-ins get 503 `not_serving`.",
        );
        op.query("for").one_of(&["ingest", "query"]).about("Check only one of the two");
        op.response(200).about("The node can ingest and query").media("text/plain");
        op.errors(&[400, 503]);
    });
    // The readiness path that Loki clients use.
    api.get("/ready", Need::Nothing, readyz, |op| {
        op.id("ready").summary("Check readiness (alias of /readyz for Loki clients)");
        op.response(200).about("The node can ingest and query").media("text/plain");
        op.errors(&[503]);
    });
    api.get("/-/healthy", Need::Nothing, healthz, |op| {
        op.id("promHealthy").summary("Prometheus: check liveness (alias of /healthz)");
        op.response(200).about("The process responds").media("text/plain");
    });
    api.get("/-/ready", Need::Nothing, readyz, |op| {
        op.id("promReady").summary("Prometheus: check readiness (alias of /readyz)");
        op.response(200).about("The node can ingest and query").media("text/plain");
        op.errors(&[503]);
    });
    api.get("/openapi.json", Need::Nothing, openapi, |op| {
        op.id("openapi").summary("Get this OpenAPI document");
        op.response(200).any_json().about("An OpenAPI 3.1 document");
    });
    api.get("/v1/status", Need::Operate, status, |op| {
        op.id("status").summary("Get the node's status");
        op.response(200).json::<Status>().about("Name, log, storage, index and ingest figures, and warnings").example(
            json_text!({
                "name": "laptop-7f3a", "node": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq",
                "cluster": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq",
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "version": "0.3.0", "data_dir": "/var/lib/vigil", "started": "2026-01-31T12:00:00Z", "uptime_s": 60,
                "mode": "ok", "mode_code": "ok", "warnings": [],
                "storage": {
                    "events": 41223, "blocks": 90, "arrival": 90, "disk_bytes": 1048576, "max_disk": null,
                    "sync": "always", "encryption": "off", "cut": []
                },
                "index": { "arrival": 90, "lag_bytes": 0, "shelves": 1, "rebuilds": 0 },
                "resources": {
                    "cpu_ms": 4100, "memory_bytes": 81000000, "written_bytes": 52000000, "open_files": 41,
                    "open_files_limit": 524288, "store_files": 18, "store_bytes": 9000000, "unmerged_blocks": 3,
                    "control_records": 3, "pending_erasures": 0, "window_bytes": 0, "window_bytes_limit": 268435456,
                    "findings": 0, "incidents": 0
                },
                "ingest": { "accepted": 41223, "refused": 0, "pending": 0, "pending_bytes": 0, "sources": [] }
            }),
        );
    });
    api.get("/metrics", Need::Operate, metrics, |op| {
        op.id("metrics").summary("Get Prometheus metrics");
        op.response(200)
            .about(
                "The figures of /v1/status, plus requests by route and status, connections and peer states, in \
                 Prometheus text format; names start with `vigil_`",
            )
            .media("text/plain");
    });
}

/// `GET /v1/status`
async fn status(State(app): State<Arc<App>>, request: Request) -> Response {
    let mut status = app.backend.status();
    if access::sees_everything(access::of(&request)).is_err() {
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
async fn readyz(State(app): State<Arc<App>>, uri: Uri) -> Result<&'static str, Failure> {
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
async fn metrics(State(app): State<Arc<App>>) -> Response {
    let mut metrics = Metrics::default();
    app.backend.collect_metrics(&mut metrics);
    app.meter.collect_metrics(&mut metrics);
    app.places.collect_metrics(&mut metrics);
    ([(header::CONTENT_TYPE, Metrics::CONTENT_TYPE)], metrics.into_text()).into_response()
}

/// `GET /openapi.json`
async fn openapi() -> Response {
    ([(header::CONTENT_TYPE, "application/json")], include_str!("../../openapi.json")).into_response()
}

/// `GET /`: clients of Elasticsearch want to know its release. Browsers get here only in a build without the web
/// interface.
async fn index(headers: HeaderMap) -> Response {
    if !cookies::wants_html(&headers) {
        return elastic::root();
    }
    ([(header::CONTENT_TYPE, "text/html; charset=utf-8")], include_str!("index.html")).into_response()
}
