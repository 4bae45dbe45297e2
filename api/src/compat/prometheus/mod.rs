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
use crate::http::methods::get;
use crate::router::{READ, READ_GET_OR_POST, Route};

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

pub(crate) fn routes() -> Vec<Route> {
    let routes: Vec<Route> = vec![
        (QUERY, READ_GET_OR_POST, get(query::instant).post(query::instant)),
        (QUERY_RANGE, READ_GET_OR_POST, get(query::range).post(query::range)),
        (QUERY_EXEMPLARS, READ_GET_OR_POST, get(listings::exemplars).post(listings::exemplars)),
        (FORMAT_QUERY, READ_GET_OR_POST, get(query::format).post(query::format)),
        (SERIES, READ_GET_OR_POST, get(listings::series).post(listings::series)),
        (LABELS, READ_GET_OR_POST, get(listings::labels).post(listings::labels)),
        (LABEL_VALUES, READ_GET_OR_POST, get(listings::label_values).post(listings::label_values)),
        (METADATA, READ, get(listings::metadata)),
        (TARGETS, READ, get(targets::list)),
        (RULES, READ, get(rules::rules)),
        (ALERTS, READ, get(rules::alerts)),
        (BUILD_INFO, READ, get(status::build_info)),
        (TSDB, READ, get(status::tsdb)),
    ];
    routes.into_iter().map(|(path, needs, handlers)| (path, needs, handlers.layer(from_fn(gzip::compress)))).collect()
}

/// Returns whether the route belongs to this API.
pub(crate) fn owns(route: &str) -> bool {
    is_search(route) || PATHS.contains(&route)
}

/// Returns whether the route reads series.
pub(crate) fn is_search(route: &str) -> bool {
    SEARCHES.contains(&route)
}
