//! `{"status":"success","data":…}`: the envelope of most responses.

use std::collections::BTreeSet;

use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use serde_json::Number;
pub(super) use vigil_query::series::LabelSet;

use super::refused::Refused;
use crate::compat::gaps::Gaps;
use crate::http::reply;

/// Envelope of a list or a string.
#[derive(Serialize)]
struct Plain<T> {
    status: &'static str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    data: T,
}

/// Envelope of a query result.
#[derive(Serialize)]
struct Envelope<T> {
    status: &'static str,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
    data: Data<T>,
}

#[derive(Serialize)]
struct Data<T> {
    #[serde(rename = "resultType")]
    kind: &'static str,
    #[serde(rename = "encodingFlags", skip_serializing_if = "<[_]>::is_empty")]
    flags: &'static [&'static str],
    result: T,
    stats: Stats,
}

/// Clients require an object here, but none of its members.
#[derive(Serialize)]
struct Stats {}

/// One value of a series.
#[derive(Serialize)]
pub(super) struct Sample {
    pub(super) metric: LabelSet,
    /// The time in seconds and the value as a string.
    pub(super) value: (Number, String),
}

#[derive(Serialize)]
pub(super) struct Series {
    pub(super) metric: LabelSet,
    /// Oldest first.
    pub(super) values: Vec<(Number, String)>,
}

/// The encoding flags of a response with categorized labels.
pub(super) const CATEGORIZED: &[&str] = &["categorize-labels"];

/// Responds with a list or a string.
pub(super) fn plain(data: impl Serialize) -> Response {
    reply::json(StatusCode::OK, &Plain { status: "success", warnings: Vec::new(), data })
}

/// Responds with a list of labels, values or series, and with what it may lack.
pub(super) fn list(items: BTreeSet<impl Serialize>, gaps: &Gaps) -> Result<Response, Refused> {
    let data = Vec::from_iter(items);
    gaps.refuse_doubtful_empty(&data)?;
    Ok(reply::json(StatusCode::OK, &Plain { status: "success", warnings: gaps.warnings(), data }))
}

/// Responds with a query result and its warnings.
pub(super) fn result(kind: &'static str, result: impl Serialize, warnings: Vec<String>) -> Response {
    flagged(kind, &[], result, warnings)
}

/// Like `result`, with the encoding flags that were applied at the client's request.
pub(super) fn flagged(
    kind: &'static str,
    flags: &'static [&'static str],
    result: impl Serialize,
    mut warnings: Vec<String>,
) -> Response {
    warnings.dedup();
    let data = Data { kind, flags, result, stats: Stats {} };
    reply::json(StatusCode::OK, &Envelope { status: "success", warnings, data })
}

/// Formats a number as Prometheus does.
pub(super) fn number(value: f64) -> String {
    match value {
        f64::INFINITY => "+Inf".to_owned(),
        f64::NEG_INFINITY => "-Inf".to_owned(),
        value => value.to_string(),
    }
}
