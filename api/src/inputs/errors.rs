//! Translates failures for the clients of an input, into the status that makes them react correctly and a format that
//! they understand.
//!
//! Clients permanently drop their data on most 4xx statuses and resend it on 429 and 503. So permanent errors are 400,
//! overload is 429, and server errors are 503, never 500.

use axum::body::Body;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;

use super::{datadog, elastic, loki, remote_write, victoria};
use crate::compat::{alertmanager, prometheus};
use crate::http::failure::Failure;

/// A content type and a body.
pub(super) type ErrorContent = (&'static str, String);

const PLAIN: &str = "text/plain; charset=utf-8";

/// Rewrites a response in the format of the input that owns the route. Responses of other routes are unchanged.
pub(crate) fn in_client_format(route: &str, mut response: Response) -> Response {
    let failure = response.extensions_mut().remove::<Failure>();
    if matches!(failure, Some(Failure::UnknownPath(_))) {
        return response;
    }
    if let (Some(failure), Some(render)) = (&failure, renderer(route)) {
        let status = if route == remote_write::PATH { remote_write::status(failure) } else { status(failure) };
        let (kind, text) = render(failure, status);
        *response.status_mut() = status;
        *response.body_mut() = Body::from(text);
        response.headers_mut().remove(header::CONTENT_LENGTH);
        response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(kind));
    }
    if let Some(failure) = &failure
        && prometheus::owns(route)
    {
        prometheus::envelope::rewrite_failure(failure, &mut response);
    }
    if elastic::owns(route) {
        elastic::sign(&mut response);
    }
    response
}

fn renderer(route: &str) -> Option<fn(&Failure, StatusCode) -> ErrorContent> {
    match route {
        loki::PUSH | remote_write::PATH | victoria::JSONLINE | victoria::READY => {
            Some(|failure, _| (PLAIN, failure.plain()))
        }
        route if datadog::owns(route) => Some(datadog::error_content),
        route if elastic::owns(route) => Some(elastic::error_content),
        route if alertmanager::owns(route) => Some(alertmanager::error_content),
        _ => None,
    }
}

pub(super) fn status(failure: &Failure) -> StatusCode {
    match failure.status() {
        status @ (StatusCode::UNAUTHORIZED
        | StatusCode::FORBIDDEN
        | StatusCode::NOT_FOUND
        | StatusCode::METHOD_NOT_ALLOWED
        | StatusCode::PAYLOAD_TOO_LARGE
        | StatusCode::UNPROCESSABLE_ENTITY
        | StatusCode::TOO_MANY_REQUESTS) => status,
        StatusCode::REQUEST_TIMEOUT => StatusCode::SERVICE_UNAVAILABLE,
        status if status.is_server_error() => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::BAD_REQUEST,
    }
}
