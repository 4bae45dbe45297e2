//! `/loki/api/v1/…`: the Loki-compatible query API for Grafana's Loki data source, Logs Drilldown and logcli.
//!
//! One file per endpoint. Queries are LogQL, unknown parameters are ignored, and errors are plain text. `X-Scope-OrgID`
//! is ignored too: there is one tenant, and tokens determine what is visible.

mod args;
mod buildinfo;
mod cells;
mod detected_field_values;
mod detected_fields;
mod detected_labels;
mod drilldown_limits;
mod envelope;
mod field_type;
mod fields;
mod format_query;
mod groups;
mod index_stats;
mod label_values;
mod labels;
mod metric;
mod page;
mod patterns;
mod query;
mod query_range;
mod refused;
mod sample;
mod series;
mod streams;
mod tail;
pub(super) mod time;
mod volume;
mod volume_range;

use axum::middleware::from_fn;

use super::gzip;
use crate::http::methods::{Methods, get};
use crate::router::{READ, READ_GET_OR_POST, Route};

pub(crate) use page::{dropped, write_frame};

/// The Loki version that this API emulates; clients use it to detect features.
const VERSION: &str = "3.5.0";

pub(crate) fn routes() -> Vec<Route> {
    let by_get_or_post: [(&'static str, Methods); 15] = [
        ("/loki/api/v1/query", get(query::query).post(query::query)),
        ("/loki/api/v1/query_range", get(query_range::query_range).post(query_range::query_range)),
        ("/loki/api/v1/labels", get(labels::labels).post(labels::labels)),
        ("/loki/api/v1/label", get(labels::labels).post(labels::labels)),
        ("/loki/api/v1/label/{name}/values", get(label_values::label_values).post(label_values::label_values)),
        ("/loki/api/v1/series", get(series::series).post(series::series)),
        ("/loki/api/v1/index/stats", get(index_stats::index_stats).post(index_stats::index_stats)),
        ("/loki/api/v1/index/volume", get(volume::volume).post(volume::volume)),
        ("/loki/api/v1/index/volume_range", get(volume_range::volume_range).post(volume_range::volume_range)),
        ("/loki/api/v1/detected_labels", get(detected_labels::detected_labels).post(detected_labels::detected_labels)),
        ("/loki/api/v1/detected_fields", get(detected_fields::detected_fields).post(detected_fields::detected_fields)),
        (
            "/loki/api/v1/detected_field/{name}/values",
            get(detected_field_values::detected_field_values).post(detected_field_values::detected_field_values),
        ),
        ("/loki/api/v1/patterns", get(patterns::patterns).post(patterns::patterns)),
        ("/loki/api/v1/format_query", get(format_query::format_query).post(format_query::format_query)),
        (
            "/loki/api/v1/drilldown-limits",
            get(drilldown_limits::drilldown_limits).post(drilldown_limits::drilldown_limits),
        ),
    ];
    let by_get: [(&'static str, Methods); 2] =
        [("/loki/api/v1/status/buildinfo", get(buildinfo::buildinfo)), ("/loki/api/v1/tail", get(tail::tail))];
    let by_get_or_post = by_get_or_post.into_iter().map(|(path, answers)| {
        (path, READ_GET_OR_POST, answers.layer(from_fn(super::gaps::report)).layer(from_fn(gzip::compress)))
    });
    by_get_or_post.chain(by_get.into_iter().map(|(path, answers)| (path, READ, answers))).collect()
}
