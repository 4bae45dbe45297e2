//! `drilldown-limits`: reports the limits that apply to Logs Drilldown.

use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_model::roles;

use super::VERSION;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::limits::LOKI_ENTRIES_MAX;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/drilldown-limits", Need::Read, drilldown_limits, |op| {
        op.id("lokiDrilldownLimits").summary("Loki: get the limits for Logs Drilldown");
        op.response(200).json::<AnyObject>().about("The limits").example(json_text!({
            "limits": { "volume_enabled": true }, "pattern_ingester_enabled": true, "version": "3.5.0"
        }));
    });
}

#[derive(Serialize)]
struct Drilldown {
    limits: Limits,
    pattern_ingester_enabled: bool,
    version: &'static str,
}

/// Durations are strings; `0s` means unlimited.
#[derive(Serialize)]
struct Limits {
    volume_enabled: bool,
    discover_log_levels: bool,
    discover_service_name: Vec<&'static str>,
    log_level_fields: Vec<&'static str>,
    max_query_length: &'static str,
    max_entries_limit_per_query: usize,
    retention_period: &'static str,
}

/// Responds without an envelope.
async fn drilldown_limits() -> Response {
    let limits = Limits {
        volume_enabled: true,
        discover_log_levels: true,
        discover_service_name: roles::LOKI_SERVICE.to_vec(),
        log_level_fields: roles::LEVEL.to_vec(),
        max_query_length: "0s",
        max_entries_limit_per_query: LOKI_ENTRIES_MAX,
        retention_period: "0s",
    };
    reply::json(StatusCode::OK, &Drilldown { limits, pattern_ingester_enabled: true, version: VERSION })
}
