//! `GET|POST /v1/values/{field}`: lists the values of a field, with the number of events that have each.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use vigil_query::{FieldValues, Pipe};

use super::{HITS, Overview, count, most_frequent_first, text};
use crate::app::App;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::routes::query::Envelope;

const PARAMETERS: &[&str] = &["q", "lang", "from", "to", "limit", "class", "extra_filters", "timeout"];
const LIMIT: usize = 100;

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
pub(crate) async fn values(
    State(app): State<Arc<App>>,
    Path(field): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let mut overview = Overview::read(app, request).await?;
    let limit = overview.limit(LIMIT)?;
    std::mem::take(&mut overview.params).finish(PARAMETERS)?;
    let most_frequent = most_frequent_first(&field);
    let all = Pipe::FieldValues(FieldValues { field: field.clone(), limit: None });
    let (rows, more, envelope) = overview.list(vec![all, most_frequent], limit).await?;
    let values = rows.iter().map(|row| Value { value: text(row, &field), hits: count(row, HITS) }).collect();
    Ok(reply::json(StatusCode::OK, &Values { values, more, envelope }))
}
