//! Extracts the host that a request names.

use axum::http::{HeaderMap, Uri, header};

/// Returns the host and port of the request; only HTTP/1.0 may omit them.
pub(crate) fn host(uri: &Uri, headers: &HeaderMap) -> Option<String> {
    let header = headers.get(header::HOST).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    uri.authority().map(|authority| authority.to_string()).or(header)
}
