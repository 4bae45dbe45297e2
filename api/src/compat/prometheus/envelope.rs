//! The JSON that surrounds every result and every error.

use std::io;

use axum::body::Body;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::json;
use vigil_backend::QueryFailure;
use vigil_index::Reservation;

use crate::http::failure::Failure;
use crate::http::reply;

#[derive(Serialize)]
struct Success<'a, T> {
    status: &'static str,
    data: T,
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    warnings: &'a [String],
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    infos: &'a [String],
}

/// Responds with `data`.
pub(crate) fn success(data: impl Serialize, warnings: &[String]) -> Response {
    annotated(data, warnings, &[])
}

/// Responds with `data`, and with `infos` about things that are unusual but may be intended.
pub(super) fn annotated(data: impl Serialize, warnings: &[String], infos: &[String]) -> Response {
    reply::json(StatusCode::OK, &Success { status: "success", data, warnings, infos })
}

/// Like [`annotated`], for samples. Their text is larger than they are, and adds to `memory` while it is written.
pub(super) fn charged(
    data: impl Serialize,
    warnings: &[String],
    infos: &[String],
    memory: Reservation,
) -> Result<Response, Failure> {
    let mut out = Charged { text: Vec::new(), memory };
    let written = serde_json::to_writer(&mut out, &Success { status: "success", data, warnings, infos });
    out.memory.supervisor().check().map_err(QueryFailure::from)?;
    written.map_err(|error| Failure::Internal(format!("the result could not be written: {error}")))?;
    out.text.push(b'\n');
    Ok(([(header::CONTENT_TYPE, "application/json")], out.text).into_response())
}

/// A text that counts against `query.memory`.
struct Charged {
    text: Vec<u8>,
    memory: Reservation,
}

impl io::Write for Charged {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.memory.grow(bytes.len());
        if self.memory.is_stopped() { Err(io::ErrorKind::OutOfMemory.into()) } else { self.text.write(bytes) }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Cuts a list to `limit` items, and adds a warning if it was longer.
pub(super) fn truncate<T>(items: &mut Vec<T>, limit: Option<usize>, warnings: &mut Vec<String>) {
    if let Some(limit) = limit
        && items.len() > limit
    {
        items.truncate(limit);
        // Grafana recognises this wording.
        warnings.push("results truncated due to limit".to_owned());
    }
}

/// Rewrites the response to a failure in Prometheus's format, and keeps its headers. The fields `code` and `span` are
/// those of Vigil's own errors.
pub(crate) fn rewrite_failure(failure: &Failure, response: &mut Response) {
    let (status, error_type) = classify(failure.status());
    let own = serde_json::to_value(failure.body()).expect("an error consists of texts and numbers");
    let message = match own["hint"].as_str() {
        Some(hint) => format!("{}; {hint}", failure.message()),
        None => failure.message(),
    };
    let mut body = json!({ "status": "error", "errorType": error_type, "error": message, "code": own["code"] });
    if let Some(span) = own.get("span") {
        body["span"] = span.clone();
    }
    *response.status_mut() = status;
    *response.body_mut() = Body::from(format!("{body}\n"));
    response.headers_mut().remove(header::CONTENT_LENGTH);
}

/// Returns the status that Prometheus's clients expect, and the `errorType`.
fn classify(status: StatusCode) -> (StatusCode, &'static str) {
    match status {
        StatusCode::GATEWAY_TIMEOUT => (StatusCode::SERVICE_UNAVAILABLE, "timeout"),
        StatusCode::UNPROCESSABLE_ENTITY => (status, "execution"),
        StatusCode::UNAUTHORIZED => (status, "unauthorized"),
        StatusCode::FORBIDDEN => (status, "forbidden"),
        StatusCode::NOT_FOUND => (status, "not_found"),
        StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE => (status, "unavailable"),
        _ if status.is_server_error() => (status, "internal"),
        _ => (status, "bad_data"),
    }
}
