//! Compresses responses for clients that accept gzip.

use std::io::Write;

use axum::body::{Body, HttpBody, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use flate2::Compression;
use flate2::write::GzEncoder;
use vigil_backend::run_blocking;

use crate::http::failure::Failure;

/// A smaller response fits into one packet anyway.
const BYTES_MIN: u64 = 1_400;

pub(super) async fn compress(request: Request, next: Next) -> Response {
    let accepted = accepts_gzip(request.headers());
    let mut response = next.run(request).await;
    response.headers_mut().append(header::VARY, HeaderValue::from_static("accept-encoding"));
    // The guard may still replace the body of a failure.
    let is_final = response.status().is_success();
    if !accepted || !is_final || response.body().size_hint().exact().is_none_or(|bytes| bytes < BYTES_MIN) {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    match packed(body).await {
        Ok(bytes) => {
            parts.headers.remove(header::CONTENT_LENGTH);
            parts.headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
            Response::from_parts(parts, bytes.into())
        }
        Err(error) => Failure::Internal(format!("cannot compress the response: {error}")).into_plain(),
    }
}

async fn packed(body: Body) -> std::io::Result<Vec<u8>> {
    let bytes = to_bytes(body, usize::MAX).await.map_err(std::io::Error::other)?;
    let pack = move || {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(&bytes)?;
        encoder.finish()
    };
    run_blocking(pack).await?
}

fn accepts_gzip(headers: &HeaderMap) -> bool {
    let lists = headers.get_all(header::ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
    lists.flat_map(|list| list.split(',')).any(|item| {
        let (name, weight) = item.split_once(';').unwrap_or((item, ""));
        let refused = weight.trim().strip_prefix("q=").is_some_and(|weight| weight.parse() == Ok(0.0));
        name.trim().eq_ignore_ascii_case("gzip") && !refused
    })
}
