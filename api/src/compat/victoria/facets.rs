//! `/select/logsql/facets`: the most frequent values of every field.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_index::Row;
use vigil_query::Pipe;

use super::args::Args;
use super::refused::Refused;
use super::{limit_parameter, query_parameters, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::discover::{HITS, count, text};
use crate::schemas::common::{extra_filters_parameter, plain_error, timeout_parameter};
use crate::schemas::{AnyObject, json_text};

/// The defaults of VictoriaLogs.
const LIMIT: u64 = 10;
const MAX_VALUES: u64 = 1_000;
const MAX_VALUE_LEN: u64 = 128;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/logsql/facets", Need::Read, facets, |op| {
        op.id("logsqlFacets").summary("VictoriaLogs: list the most frequent values of each field");
        op.with(query_parameters).with(range_parameters).with(extra_filters_parameter).with(timeout_parameter);
        op.with(limit_parameter);
        op.query("max_values_per_field").integer().default(1_000);
        op.query("max_value_len").integer().default(128);
        op.query("keep_const_fields").one_of(&["1", "true"]);
        op.response(200).json::<AnyObject>().about("Most frequent values per field").example(json_text!({
            "facets": [{ "field_name": "host", "values": [{ "field_value": "web-1", "hits": 12 }] }]
        }));
        op.responses(&[400, 429, 503], plain_error);
    });
}

#[derive(Serialize)]
struct Facets {
    facets: Vec<Facet>,
}

#[derive(Serialize)]
struct Facet {
    field_name: String,
    values: Vec<Value>,
}

#[derive(Serialize)]
struct Value {
    field_value: String,
    hits: u64,
}

/// Returns the top values of each field, omitting fields with too many or too long values.
async fn facets(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read_filter(app, request).await?;
    let pipe = Pipe::Facets(shape(&mut args)?);
    let answer = args.answer([pipe]).await?;
    Ok(reply::json(StatusCode::OK, &Facets { facets: by_field(&answer.answer.rows) }))
}

fn shape(args: &mut Args) -> Result<vigil_query::Facets, Failure> {
    Ok(vigil_query::Facets {
        limit: args.limit()?.unwrap_or(LIMIT),
        max_values: args.params.read("max_values_per_field")?.unwrap_or(MAX_VALUES),
        max_value_len: args.params.read("max_value_len")?.unwrap_or(MAX_VALUE_LEN),
        keep_const: matches!(args.params.take("keep_const_fields")?.as_deref(), Some("1" | "true")),
    })
}

/// Groups the rows by field; the rows of one field are adjacent.
fn by_field(rows: &[Row]) -> Vec<Facet> {
    let mut facets: Vec<Facet> = Vec::new();
    for row in rows {
        let name = text(row, "field_name");
        let value = Value { field_value: text(row, "field_value"), hits: count(row, HITS) };
        match facets.last_mut() {
            Some(facet) if facet.field_name == name => facet.values.push(value),
            _ => facets.push(Facet { field_name: name, values: vec![value] }),
        }
    }
    facets
}
