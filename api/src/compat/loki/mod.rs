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
use crate::compat::gaps;
use crate::http::routes::Routes;
use crate::schemas::Operation;

pub(crate) use page::{dropped, write_frame};

/// The Loki version that this API emulates; clients use it to detect features.
const VERSION: &str = "3.5.0";

pub(super) fn routes(api: &mut Routes) {
    let queries = Routes::of(&[
        query::routes,
        query_range::routes,
        labels::routes,
        label_values::routes,
        series::routes,
        index_stats::routes,
        volume::routes,
        volume_range::routes,
        detected_labels::routes,
        detected_fields::routes,
        detected_field_values::routes,
        patterns::routes,
        format_query::routes,
        drilldown_limits::routes,
    ]);
    api.merge(queries.layer(from_fn(gaps::report)).layer(from_fn(gzip::compress)));
    buildinfo::routes(api);
    tail::routes(api);
}

fn range_parameters(op: &mut Operation) {
    op.query("start").about(
        "Start of the time range, inclusive: Unix seconds, nanoseconds (more than ten digits) or RFC 3339; defaults \
         to an hour before `end`",
    );
    op.query("end").about("End of the time range, exclusive; defaults to now");
    op.query("since").default("1h").about("Length of the time range if `start` is omitted");
}

fn step_parameter(op: &mut Operation) {
    op.query("step").about("Step, such as `300000ms`, `5m` or seconds; defaults to 1/250 of the range");
}

fn limit_parameter(op: &mut Operation) {
    op.query("limit").integer().min(1).max(5_000).default(100).about("Maximum number of results");
}

fn encoding_flags(op: &mut Operation) {
    op.header("X-Loki-Response-Encoding-Flags")
        .about("`categorize-labels` separates structured metadata and parsed labels from stream labels");
}

fn optional_query(op: &mut Operation) {
    op.query("query").about("LogQL log query; defaults to all lines");
}

fn volume_parameters(op: &mut Operation) {
    op.query("targetLabels").about("Comma-separated labels");
    op.query("aggregateBy")
        .one_of(&["series", "labels"])
        .default("series")
        .about("Whether to aggregate by series or by label name");
}

fn sample_limits(op: &mut Operation) {
    op.query("line_limit").integer().max(5_000).default(100).about("Number of newest lines to sample");
    op.query("limit").integer().min(1).max(5_000).default(1_000).about("Maximum number of results");
}
