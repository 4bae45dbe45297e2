//! Routes that try or inspect something and change nothing: backtest, scrubbing test, provenance of an event.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_backend::{BacktestOrder, BacktestResult, Provenance, ScrubRequest, ScrubTest, read_time};
use vigil_detect::RULE_TEXT_BYTES_MAX;
use vigil_model::limits::RECORD_BYTES_MAX;

use super::backend;
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::routes::events::{behind, read_id};
use crate::schemas::json_text;

/// Matching events that a backtest returns for each rule; it counts all.
const BACKTEST_ROWS_MAX: usize = 100;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/backtest", Need::Read, backtest, |op| {
        op.id("backtest").summary("Test rules against stored events");
        op.details(
            "Returns the result of `vigil rules backtest --json` for each rule. It replays at most the newest \
             500,000 events, and `complete` is false if there are more. Two backtests run at once, for up to 60 \
             seconds.",
        );
        op.body()
            .json::<BacktestRequest>()
            .example(json_text!({ "text": "id: root\ndetection: {s: {user: root}, condition: s}\n", "from": "-7d" }));
        op.response(200)
            .json::<BacktestResults>()
            .about("One result per rule that matches on events; only window rules have `incidents`")
            .example(json_text!({
                "results": [{
                    "rule": "tries", "from": "2026-01-31T12:00:00Z", "query": "\"Failed password\"", "events": 3,
                    "complete": true,
                    "rows": [{ "_time": "2026-01-31T12:00:00Z", "host": "web-1", "message": "Failed password" }],
                    "incidents": [{
                        "group": { "host": "web-1" }, "from": "2026-01-31T12:00:00Z", "to": "2026-01-31T12:00:00Z",
                        "count": 3
                    }]
                }]
            }));
        op.errors(&[400, 429, 504]);
    });
    api.post("/v1/scrub/test", Need::Operate, scrub_test, |op| {
        op.id("scrubTest").summary("Apply the node's scrubbing rules to a text without storing it");
        op.body().json::<ScrubRequest>().example(json_text!({ "text": "password=hunter2" }));
        op.response(200)
            .json::<ScrubTest>()
            .about("The result; `enabled` is false if the source does not scrub")
            .example(json_text!({
                "text": "password=***REDACTED***", "enabled": true,
                "findings": [{
                    "kind": "names", "rule": "names/assignment", "field": null, "from": 9, "to": 16,
                    "with": "***REDACTED***"
                }]
            }));
        op.errors(&[400, 404, 413]);
    });
    api.get("/v1/events/{id}/provenance", Need::Read, provenance, |op| {
        op.id("eventProvenance").summary("Get an event's author, verification result and replicas");
        op.path("id").about("The `_id` of a row");
        op.response(200)
            .json::<Provenance>()
            .about(
                "The author, the result of verifying the signature and Merkle path, and each member's state: `held` \
                 (has reported the event as durable), `pending` (is connected and lacks it), `unknown` (is offline \
                 and has not reported it since this node started) or `not_kept` (does not replicate such events)",
            )
            .example(json_text!({
                "author": "site-a", "author_key": "aeaq…", "block": 812, "offset": 37, "block_hash": "5f0c…",
                "signature": "9d1e…", "verified": true, "problem": "", "checkpoint": "2026-01-31T12:00:00Z",
                "witnesses": ["site-b"], "replicas": [{ "name": "site-a", "this_node": true, "state": "held" }]
            }));
        op.errors(&[400, 404, 410]);
    });
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct BacktestRequest {
    /// Rules in YAML, in Sigma or Vigil format; at most 16.
    text: String,
    /// Start of the time range; defaults to `-7d`.
    from: Option<String>,
    /// Number of matching events to return, shared by all rules; defaults to 5.
    #[schemars(range(max = 100))]
    limit: Option<usize>,
}

#[derive(Serialize, JsonSchema)]
struct BacktestResults {
    /// One result for each rule that matches on events.
    results: Vec<BacktestResult>,
}

/// `POST /v1/backtest`
async fn backtest(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let now = app.backend.now();
    let permission = access::permission(access::of(&request), now)?;
    let BacktestRequest { text, from, limit } = json_body::read_within(&app, request, 2 * RULE_TEXT_BYTES_MAX).await?;
    let from = read_time(from.as_deref().unwrap_or("-7d"), now).map_err(|why| Failure::parameter("from", why))?;
    let limit = limit.unwrap_or(5);
    if limit > BACKTEST_ROWS_MAX {
        return Err(Failure::parameter("limit", format!("must be at most {BACKTEST_ROWS_MAX}")));
    }
    let running = backend(&app)?.backtest(BacktestOrder { text, from, limit, permission });
    let time_limit = app.options.query_timeout;
    let results = tokio::time::timeout(time_limit, running).await.map_err(|_| Failure::QueryTimeout(time_limit))??;
    Ok(reply::json(StatusCode::OK, &BacktestResults { results }))
}

/// `POST /v1/scrub/test`. The text is expected to hold secrets, so nothing of it is stored or audited.
async fn scrub_test(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let wanted = json_body::read_within(&app, request, RECORD_BYTES_MAX).await?;
    Ok(reply::json(StatusCode::OK, &backend(&app)?.scrub_test(wanted).await?))
}

/// `GET /v1/events/{id}/provenance`
async fn provenance(
    State(app): State<Arc<App>>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let permission = access::permission(access::of(&request), app.backend.now())?;
    let event = read_id(&id)?;
    Params::of_uri(request.uri()).finish(&[])?;
    // An event that the caller may not see is answered like one that does not exist.
    let provenance = match app.backend.search().event(event, permission).await? {
        Some(_) => backend(&app)?.provenance(vigil_metrics::rows::record_id(event)).await?,
        None => None,
    };
    let provenance = provenance.ok_or_else(|| Failure::EventMissing { id, behind: behind(&app) })?;
    Ok(reply::json(StatusCode::OK, &provenance))
}
