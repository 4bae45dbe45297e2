//! `POST /v1/sync`: waits until this node is in sync with its peers, or reports what is missing.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_backend::{HolderCheck, Missing};

use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::limits::WAIT_SECONDS_MAX;
use crate::schemas::json_text;

/// Default timeout.
const TIME_LIMIT: Duration = Duration::from_secs(30);

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/sync", Need::Operate, sync, |op| {
        op.id("sync").summary("Wait until the node is in sync with its peers");
        op.query("peer").about("Wait for this peer only");
        op.query("timeout").default("30").about("Timeout, in seconds or with a unit (10, 500ms, 2m); at most 600 s");
        op.response(200)
            .json::<Synced>()
            .about(
                "The node is in sync with all connected peers, or the timeout expired; see `in_step`. Offline \
                 members are listed in `missing` and not awaited",
            )
            .example(json_text!({
                "in_step": false, "connected": 1,
                "missing": [{
                    "node": "site-d", "behind_events": 88120, "oldest_missing": "2026-01-31T09:46:00Z",
                    "last_heard": "2026-01-31T09:46:00Z", "reason": "offline"
                }]
            }));
        op.errors(&[400, 404]);
    });
}

/// The response body.
#[derive(Serialize, JsonSchema)]
struct Synced {
    in_step: bool,
    /// Number of members currently connected.
    connected: usize,
    missing: Vec<Missing>,
    /// Absent if this node holds every event of which it knows, or if `peer` is given.
    #[serde(skip_serializing_if = "Option::is_none")]
    holders: Option<HolderCheck>,
}

/// Starts a sync round with all peers or with one.
async fn sync(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let peer = params.take("peer")?.filter(|peer| !peer.is_empty());
    let time_limit = time_limit(&mut params)?.unwrap_or(TIME_LIMIT);
    params.finish(&["peer", "timeout"])?;
    let is_with_all = peer.is_none();
    let missing = app.backend.replication().sync(peer, time_limit).await?;
    let holders = if is_with_all { app.backend.search().check_holders().await.ok().flatten() } else { None };
    let connected = app.backend.replication().cluster(false).connected;
    Ok(reply::json(StatusCode::OK, &Synced { in_step: missing.is_empty(), connected, missing, holders }))
}

/// Parses `timeout=`, in seconds or with a unit: `10`, `1.5s`, `500ms`, `2m`.
pub(crate) fn time_limit(params: &mut Params) -> Result<Option<Duration>, Failure> {
    let Some(text) = params.take("timeout")?.filter(|text| !text.is_empty()) else { return Ok(None) };
    let seconds = text.parse::<f64>().ok().or_else(|| duration(&text));
    let good = seconds.filter(|seconds| (0.0..=WAIT_SECONDS_MAX as f64).contains(seconds));
    let why = || format!("`{text}` is not a time of at most {WAIT_SECONDS_MAX} seconds, such as 10s or 500ms");
    good.map(|seconds| Some(Duration::from_secs_f64(seconds))).ok_or_else(|| Failure::parameter("timeout", why()))
}

fn duration(text: &str) -> Option<f64> {
    match vigil_query::Number::duration(text)? {
        vigil_query::Number::Int(nanos) => Some(nanos as f64 / 1e9),
        vigil_query::Number::Float(nanos) => Some(nanos / 1e9),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn how_long_to_wait_has_an_end() {
        let read = |text: &str| time_limit(&mut Params::of_form(format!("timeout={text}").as_bytes()));
        for (text, millis) in
            [("0", 0), ("10", 10_000), ("1.5", 1_500), ("500ms", 500), ("2m", 120_000), ("600", 600_000)]
        {
            assert_eq!(read(text), Ok(Some(Duration::from_millis(millis))), "{text}");
        }
        assert_eq!(read(""), Ok(None));
        for wrong in ["-1", "601", "11m", "soon", "NaN", "inf"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }
}
