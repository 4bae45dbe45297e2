//! `/select/logsql/…`: the VictoriaLogs-compatible query API.
//!
//! One file per endpoint. Words match case-sensitively, unknown parameters are ignored, errors are plain text, and a
//! query timeout returns 503.

mod args;
mod cors;
mod facets;
mod field_names;
mod field_values;
mod hits;
mod names;
mod query;
mod refused;
mod stats_query;
mod stats_query_range;
mod stream_field_names;
mod stream_field_values;
mod stream_ids;
mod streams;
mod tail;
mod tenant_ids;
mod time;

use axum::middleware::from_fn;

use crate::compat::gaps;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[
        query::routes,
        tail::routes,
        hits::routes,
        facets::routes,
        stats_query::routes,
        stats_query_range::routes,
        field_names::routes,
        field_values::routes,
        streams::routes,
        stream_ids::routes,
        stream_field_names::routes,
        stream_field_values::routes,
        tenant_ids::routes,
    ]);
    api.merge(all.layer(from_fn(gaps::report)).preflight(cors::preflight).layer(from_fn(cors::allow)));
}

fn query_parameters(op: &mut Operation) {
    op.query("query").required().about("LogsQL query; words are case-sensitive");
    op.query("extra_stream_filters")
        .about("Stream filter: `{label=\"value\"}` or `{\"label\":[\"value\"]}`; repeatable");
}

fn range_parameters(op: &mut Operation) {
    op.query("start").about(
        "Start of the time range, inclusive: Unix time in s, ms, µs or ns, RFC 3339 (may be truncated), `5m` or `-5m`",
    );
    op.query("end").about("End of the time range, inclusive; a time without a fraction includes its whole second");
}

fn limit_parameter(op: &mut Operation) {
    op.query("limit").integer().min(0).default(0).about("Maximum number of results; 0 is the same as omitting it");
}

fn names_response(op: &mut Operation) {
    op.response(200)
        .json::<AnyObject>()
        .about("Names; `hits` is 0 if the list was truncated")
        .example(json_text!({ "values": [{ "value": "web-1", "hits": 12 }] }));
}

fn values_of_field(op: &mut Operation) {
    op.query("field").required();
    op.response(200)
        .json::<AnyObject>()
        .about("Values; `hits` is 0 if the list was truncated")
        .example(json_text!({ "values": [{ "value": "web-1", "hits": 12 }] }));
}
