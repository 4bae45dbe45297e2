//! CORS policy of the VictoriaLogs endpoints.
//!
//! VictoriaLogs allows every origin. A Vigil node without tokens serves every local program, including the browser, so
//! all origins are allowed only for requests with a token, and otherwise only local ones.

use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use vigil_backend::Access;
use vigil_net::host::{is_loopback_for_browsers, without_port};

/// Adds the CORS headers to the response.
pub(super) async fn allow(request: Request, next: Next) -> Response {
    let shown = request.extensions().get::<Access>().is_some_and(|access| access.token.is_some());
    let allowed = if shown { Some(HeaderValue::from_static("*")) } else { own(request.headers()) };
    let mut response = next.run(request).await;
    if let Some(allowed) = allowed {
        response.headers_mut().entry(header::ACCESS_CONTROL_ALLOW_ORIGIN).or_insert(allowed);
        response.headers_mut().append(header::VARY, HeaderValue::from_static("Origin"));
    }
    response
}

/// Responds to `OPTIONS` preflight requests. Reveals no data.
pub(super) async fn preflight() -> Response {
    let headers = [
        (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        (header::ACCESS_CONTROL_ALLOW_METHODS, "GET, POST"),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, "Authorization, Content-Type, AccountID, ProjectID"),
        (header::ACCESS_CONTROL_MAX_AGE, "600"),
    ];
    (StatusCode::NO_CONTENT, headers).into_response()
}

/// Returns the request's origin if it is a local page.
fn own(headers: &HeaderMap) -> Option<HeaderValue> {
    let origin = headers.get(header::ORIGIN)?;
    let (_, authority) = origin.to_str().ok()?.split_once("://")?;
    is_loopback_for_browsers(without_port(authority)).then(|| origin.clone())
}
