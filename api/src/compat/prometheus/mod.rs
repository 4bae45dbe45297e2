//! `/api/v1/…`: Prometheus's query API, as Grafana's Prometheus data source uses it.
//!
//! Unknown parameters are ignored. Every read goes through [`args::Args::scope`], so a token's filter applies to it.

mod args;
pub(crate) mod envelope;
mod listings;
mod query;
mod rules;
mod status;
mod targets;
mod time;
mod values;

use axum::middleware::from_fn;

use super::gzip;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, Content, json_text};

const QUERY: &str = "/api/v1/query";
const QUERY_RANGE: &str = "/api/v1/query_range";
const QUERY_EXEMPLARS: &str = "/api/v1/query_exemplars";
const FORMAT_QUERY: &str = "/api/v1/format_query";
const SERIES: &str = "/api/v1/series";
const LABELS: &str = "/api/v1/labels";
const LABEL_VALUES: &str = "/api/v1/label/{name}/values";
const METADATA: &str = "/api/v1/metadata";
const TARGETS: &str = "/api/v1/targets";
const RULES: &str = "/api/v1/rules";
const ALERTS: &str = "/api/v1/alerts";
const BUILD_INFO: &str = "/api/v1/status/buildinfo";
const TSDB: &str = "/api/v1/status/tsdb";

/// The routes that read series, which are audited as searches are.
const SEARCHES: &[&str] = &[QUERY, QUERY_RANGE, QUERY_EXEMPLARS, SERIES, LABELS, LABEL_VALUES, METADATA, TSDB];
/// The other routes whose failures have Prometheus's format.
const PATHS: &[&str] = &[FORMAT_QUERY, TARGETS, RULES, ALERTS, BUILD_INFO];

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[query::routes, listings::routes, targets::routes, rules::routes, status::routes]);
    api.merge(all.layer(from_fn(gzip::compress)));
}

fn prometheus_error(response: &mut Content) {
    response
        .named("PrometheusError")
        .json::<AnyObject>()
        .about("An error in Prometheus's format, with Vigil's `code`, and with the `span` of a syntax error in bytes")
        .example(json_text!({
            "status": "error", "errorType": "bad_data", "error": "parameter `query`: is missing",
            "code": "bad_parameter"
        }));
}

/// Returns whether the route belongs to this API.
pub(crate) fn owns(route: &str) -> bool {
    is_search(route) || PATHS.contains(&route)
}

/// Returns whether the route reads series.
pub(crate) fn is_search(route: &str) -> bool {
    SEARCHES.contains(&route)
}
