//! gRPC calls with a single message, which is read under the limits of an HTTP body.
//!
//! They need only this much of gRPC: a five-byte prefix on each message, its compression, and the status in trailers,
//! or in the headers if there is no message.

use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes, HttpBody};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64_NOPAD;
use hyper::body::Frame;
use vigil_backend::Portion;
use vigil_ingest::protocols::otlp::Encoding;

use crate::app::App;
use crate::http::body;
use crate::http::failure::Failure;
use crate::inputs::{otlp, whole_body};

const GRPC: &str = "application/grpc";
/// Size of the message prefix: a compression flag and the length.
const PREFIX_BYTES: usize = 5;
/// Maximum length of an error message in a header, in characters.
const MESSAGE_CHARS_MAX: usize = 512;
const GRPC_STATUS: HeaderName = HeaderName::from_static("grpc-status");
const GRPC_MESSAGE: HeaderName = HeaderName::from_static("grpc-message");
const GRPC_DETAILS: HeaderName = HeaderName::from_static("grpc-status-details-bin");
pub(super) const GRPC_ENCODING: HeaderName = HeaderName::from_static("grpc-encoding");
const GRPC_ACCEPTS: HeaderName = HeaderName::from_static("grpc-accept-encoding");

/// Returns whether a request uses gRPC.
pub(crate) fn is_grpc(headers: &HeaderMap) -> bool {
    let kind = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let rest = kind.strip_prefix(GRPC);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['+', ';', ' ']))
}

/// Responds with one message and status OK.
pub(crate) fn response(message: &[u8]) -> Response {
    match Unary::of(message) {
        Some(unary) => Body::new(unary).into_answer(),
        None => refusal(&Failure::Query("the result is too large for gRPC".to_owned())),
    }
}

/// Adds the prefix of an uncompressed message. Returns `None` if the length does not fit into it.
pub(super) fn framed(message: &[u8]) -> Option<Vec<u8>> {
    let length = u32::try_from(message.len()).ok()?;
    Some([&[0][..], &length.to_be_bytes(), message].concat())
}

/// Rejects a plain HTTP request with a plain HTTP error.
pub(crate) async fn not_grpc(parts: &Parts, body: Body) -> Response {
    body::refuse(&parts.headers, body).await;
    let kind = parts.headers.get(header::CONTENT_TYPE).map(|value| String::from_utf8_lossy(value.as_bytes()));
    Failure::ContentType(kind.unwrap_or_default().into_owned()).into_response()
}

/// Reads and decompresses the call's single message.
pub(crate) async fn message(
    app: &App,
    headers: &HeaderMap,
    body: Body,
    limit: usize,
) -> Result<(Vec<u8>, Option<Portion>), Failure> {
    let (mut bytes, room) = whole_body(app, headers, body, limit + PREFIX_BYTES).await?;
    let broken = |why: &str| Failure::Body(format!("gRPC: {why}"));
    let Some((prefix, rest)) = bytes.split_first_chunk::<PREFIX_BYTES>() else {
        return Err(broken("a call has one message"));
    };
    let [packed, length @ ..] = *prefix;
    if u32::from_be_bytes(length) as usize != rest.len() {
        return Err(broken("the length of the message is not what was sent"));
    }
    match packed {
        0 => {
            bytes.drain(..PREFIX_BYTES);
            Ok((bytes, room))
        }
        1 => unpacked(app, headers, bytes, limit).await,
        _ => Err(broken("the first byte of a message is 0 or 1")),
    }
}

/// Decompresses the message like an HTTP body, so that the same limits apply.
async fn unpacked(
    app: &App,
    headers: &HeaderMap,
    bytes: Vec<u8>,
    limit: usize,
) -> Result<(Vec<u8>, Option<Portion>), Failure> {
    let encoding = headers.get(GRPC_ENCODING).filter(|encoding| *encoding != "identity");
    let missing = || Failure::Body("gRPC: the message is compressed, and `grpc-encoding` does not say how".to_owned());
    let encoding = encoding.ok_or_else(missing)?.clone();
    let headers = HeaderMap::from_iter([(header::CONTENT_ENCODING, encoding)]);
    let body = Body::from(Bytes::from(bytes).slice(PREFIX_BYTES..));
    whole_body(app, &headers, body, limit).await
}

/// Converts a failure to a headers-only response with status 200, as gRPC requires.
pub(crate) fn refusal(failure: &Failure) -> Response {
    let (_, status) = otlp::status(failure);
    let mut response = Body::empty().into_answer();
    let headers = response.headers_mut();
    headers.insert(GRPC_STATUS, HeaderValue::from(status.code as u16));
    headers.insert(GRPC_MESSAGE, percent_encoded(&status.message));
    if status.retry_after.is_some() {
        let details = BASE64_NOPAD.encode(&status.encode(Encoding::Protobuf));
        headers.insert(GRPC_DETAILS, HeaderValue::from_str(&details).expect("base64 is visible ASCII"));
    }
    if matches!(failure, Failure::ContentEncoding(_)) {
        headers.insert(GRPC_ACCEPTS, HeaderValue::from_static("identity,gzip,zstd,snappy,deflate"));
    }
    response
}

/// Encodes text for `grpc-message`: printable ASCII is kept; everything else and the percent sign become `%XX`.
fn percent_encoded(text: &str) -> HeaderValue {
    let mut out = String::new();
    for byte in text.chars().take(MESSAGE_CHARS_MAX).collect::<String>().bytes() {
        match byte {
            b' '..=b'~' if byte != b'%' => out.push(char::from(byte)),
            _ => out.push_str(&format!("%{byte:02X}")),
        }
    }
    HeaderValue::from_str(&out).expect("only visible ASCII is left")
}

trait IntoAnswer {
    fn into_answer(self) -> Response;
}

impl IntoAnswer for Body {
    fn into_answer(self) -> Response {
        ([(header::CONTENT_TYPE, GRPC)], self).into_response()
    }
}

/// A response body of one message, followed by trailers with status OK.
struct Unary {
    message: Option<Bytes>,
    ended: bool,
}

impl Unary {
    fn of(message: &[u8]) -> Option<Unary> {
        Some(Unary { message: Some(framed(message)?.into()), ended: false })
    }
}

impl HttpBody for Unary {
    type Data = Bytes;
    type Error = std::convert::Infallible;

    fn poll_frame(mut self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        if let Some(message) = self.message.take() {
            return Poll::Ready(Some(Ok(Frame::data(message))));
        }
        if std::mem::replace(&mut self.ended, true) {
            return Poll::Ready(None);
        }
        let trailers = HeaderMap::from_iter([(GRPC_STATUS, HeaderValue::from_static("0"))]);
        Poll::Ready(Some(Ok(Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        self.ended
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_in_headers_are_visible() {
        assert_eq!(percent_encoded("50 % of ü\n"), "50 %25 of %C3%BC%0A");
        assert_eq!(percent_encoded(&"é".repeat(1_000)).len(), MESSAGE_CHARS_MAX * 6);
    }

    #[test]
    fn grpc_is_distinguished_from_similar_content_types() {
        let is = |kind: &'static str| {
            is_grpc(&HeaderMap::from_iter([(header::CONTENT_TYPE, HeaderValue::from_static(kind))]))
        };
        assert!(is("application/grpc") && is("application/grpc+proto") && is("application/grpc; charset=utf-8"));
        assert!(!is("application/grpc-web") && !is("application/json"));
        assert!(!is_grpc(&HeaderMap::new()));
    }
}
