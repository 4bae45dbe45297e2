//! `GET|POST /v1/values/{field}`: lists the values of a field, with the number of events that have each.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_query::{FieldValues, Pipe};

use super::{HITS, Overview, count, most_frequent_first, selection_parameters, text};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::query::Envelope;
use crate::schemas::json_text;

const PARAMETERS: &[&str] = &["q", "lang", "from", "to", "limit", "class", "extra_filters", "timeout"];
const LIMIT: usize = 100;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/v1/values/{field}", Need::Read, values, |op| {
        op.id("values").summary("List the values of a field");
        op.path("field").about("Field name");
        op.with(selection_parameters);
        op.query("limit").integer().min(1).max(9_999).default(100);
        op.response(200).json::<Values>().about("Most frequent first; `more` is true if `limit` cut the list").example(
            json_text!({
                "values": [{ "value": "web-1", "hits": 12 }], "more": false,
                "as_of": {
                    "frontier": "5f0c7a6a2d4ef3d8b21b6f1f1a1ab5cb3ec8cbd2a6a44d5be86ad2ee6a3b0f11", "arrival": 90,
                    "time": "2026-01-31T12:00:05Z"
                },
                "complete": true, "missing": [],
                "stats": {
                    "candidates": 3, "frames_read": 3, "rows_read": 192, "rows_matched": 12, "rows_by_columns": 0,
                    "bytes_read": 48112, "shelves": 0, "shelves_pruned": 0, "cpu_us": 0, "elapsed_ms": 1.4
                }
            }),
        );
        op.errors(&[400, 403, 429, 504]);
    });
}

/// Response of `/v1/values/{field}`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Values {
    values: Vec<Value>,
    more: bool,
    #[serde(flatten)]
    envelope: Envelope,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ValueCount")]
struct Value {
    value: String,
    hits: u64,
}

/// Lists the values of a field, most frequent first.
async fn values(State(app): State<Arc<App>>, Path(field): Path<String>, request: Request) -> Result<Response, Failure> {
    let mut overview = Overview::read(app, request).await?;
    let limit = overview.limit(LIMIT)?;
    std::mem::take(&mut overview.params).finish(PARAMETERS)?;
    let most_frequent = most_frequent_first(&field);
    let all = Pipe::FieldValues(FieldValues { field: field.clone(), limit: None });
    let (rows, more, envelope) = overview.list(vec![all, most_frequent], limit).await?;
    let values = rows.iter().map(|row| Value { value: text(row, &field), hits: count(row, HITS) }).collect();
    Ok(reply::json(StatusCode::OK, &Values { values, more, envelope }))
}
