//! Routes that try or inspect something and change nothing: backtest, scrubbing test, provenance of an event.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_backend::{BacktestOrder, BacktestResult, read_time};
use vigil_detect::RULE_TEXT_BYTES_MAX;
use vigil_model::limits::RECORD_BYTES_MAX;

use super::backend;
use crate::app::App;
use crate::auth::access;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::{json_body, reply};
use crate::routes::events::{behind, read_id};

/// Matching events that a backtest returns for each rule; it counts all.
const BACKTEST_ROWS_MAX: usize = 100;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct BacktestRequest {
    /// Rules in YAML, in Sigma or Vigil format; at most 16.
    text: String,
    /// Start of the time range; defaults to `-7d`.
    from: Option<String>,
    /// Number of matching events to return, shared by all rules; defaults to 5.
    #[schemars(range(max = 100))]
    limit: Option<usize>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct BacktestResults {
    /// One result for each rule that matches on events.
    results: Vec<BacktestResult>,
}

/// `POST /v1/backtest`
pub(super) async fn backtest(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
pub(super) async fn scrub_test(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let wanted = json_body::read_within(&app, request, RECORD_BYTES_MAX).await?;
    Ok(reply::json(StatusCode::OK, &backend(&app)?.scrub_test(wanted).await?))
}

/// `GET /v1/events/{id}/provenance`
pub(super) async fn provenance(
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
