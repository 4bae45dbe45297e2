//! `GET|POST /v1/fields`: lists the fields of events, with the number of events that have each.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_query::Pipe;

use super::{HITS, Overview, count, most_frequent_first, selection_parameters, text};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::query::Envelope;
use crate::schemas::json_text;

const PARAMETERS: &[&str] = &["q", "lang", "from", "to", "limit", "class", "extra_filters", "timeout"];
const LIMIT: usize = 1_000;

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/v1/fields", Need::Read, fields, |op| {
        op.id("fields").summary("List field names");
        op.with(selection_parameters);
        op.query("limit").integer().min(1).max(9_999).default(1_000);
        op.response(200).json::<Fields>().about("Most frequent first; `more` is true if `limit` cut the list").example(
            json_text!({
                "fields": [{ "name": "host", "hits": 12 }], "more": false,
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

/// Response of `/v1/fields`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Fields {
    fields: Vec<Field>,
    more: bool,
    #[serde(flatten)]
    envelope: Envelope,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "FieldCount")]
struct Field {
    name: String,
    hits: u64,
}

/// Lists field names, most frequent first.
async fn fields(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut overview = Overview::read(app, request).await?;
    let limit = overview.limit(LIMIT)?;
    std::mem::take(&mut overview.params).finish(PARAMETERS)?;
    let (rows, more, envelope) = overview.list(vec![Pipe::FieldNames, most_frequent_first("name")], limit).await?;
    let fields = rows.iter().map(|row| Field { name: text(row, "name"), hits: count(row, HITS) }).collect();
    Ok(reply::json(StatusCode::OK, &Fields { fields, more, envelope }))
}
