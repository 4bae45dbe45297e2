//! Alertmanager API v2. `amtool` and Grafana see incidents as alerts and can silence them; Prometheus can post its own
//! alerts.

mod alerts;
mod date;
mod matcher;
mod silences;
mod status;

use axum::http::StatusCode;

use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::Operation;

const ALERTS: &str = "/api/v2/alerts";
const GROUPS: &str = "/api/v2/alerts/groups";
const SILENCES: &str = "/api/v2/silences";
const SILENCE: &str = "/api/v2/silence/{id}";
const STATUS: &str = "/api/v2/status";
const RECEIVERS: &str = "/api/v2/receivers";

pub(super) fn routes(api: &mut Routes) {
    alerts::routes(api);
    silences::routes(api);
    status::routes(api);
}

fn bad_request(op: &mut Operation) {
    op.response(400).json::<String>().about("Error message and remedy, as a JSON string");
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
