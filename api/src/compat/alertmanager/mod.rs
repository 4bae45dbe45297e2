//! Alertmanager API v2. `amtool` and Grafana see incidents as alerts and can silence them; Prometheus can post its own
//! alerts.

mod alerts;
mod date;
mod matcher;
mod silences;
mod status;

use axum::http::StatusCode;

use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::methods::get;
use crate::inputs;
use crate::router::{READ, Route};

const ALERTS: &str = "/api/v2/alerts";
const GROUPS: &str = "/api/v2/alerts/groups";
const SILENCES: &str = "/api/v2/silences";
const SILENCE: &str = "/api/v2/silence/{id}";
const STATUS: &str = "/api/v2/status";
const RECEIVERS: &str = "/api/v2/receivers";

pub(crate) fn routes() -> Vec<Route> {
    vec![
        (ALERTS, &[("get", Need::Read), ("post", Need::Write)], get(alerts::list).post(inputs::alertmanager::alerts)),
        (GROUPS, READ, get(alerts::groups)),
        (SILENCES, &[("get", Need::Read), ("post", Need::Operate)], get(silences::list).post(silences::save)),
        (SILENCE, &[("get", Need::Read), ("delete", Need::Operate)], get(silences::show).delete(silences::expire)),
        (STATUS, READ, get(status::status)),
        (RECEIVERS, READ, get(status::receivers)),
    ]
}

/// Returns whether the route belongs to this API.
pub(crate) fn owns(route: &str) -> bool {
    [ALERTS, GROUPS, SILENCES, SILENCE, STATUS, RECEIVERS].contains(&route)
}

/// Formats a failure as Alertmanager clients expect it: a JSON string.
pub(crate) fn error_content(failure: &Failure, _: StatusCode) -> (&'static str, String) {
    let text = failure.plain().trim().replace('\n', "; ");
    ("application/json", serde_json::Value::from(text).to_string())
}
