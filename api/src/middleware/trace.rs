//! The debug span of a request and the event of its response.
//!
//! They name the route and never the path or parameters, which may hold a query, a person or a key. A request that
//! brings events is logged with the module `ingest`, one that reads them with `queries`, and any other with `http`.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;
use tracing::Span;

use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::public_url;

/// Tells the lines of concurrent requests apart. Only requests that are logged are numbered.
static NEXT_ID: AtomicU64 = AtomicU64::new(1);

/// Calls a macro of `tracing` with the target for `need`. A target has to be a constant.
macro_rules! by_need {
    ($need:expr, $tracing_macro:ident, $($arguments:tt)*) => {
        match $need {
            Need::Write => tracing::$tracing_macro!(target: "vigil_api::inputs", $($arguments)*),
            Need::Read => tracing::$tracing_macro!(target: "vigil_api::routes::query", $($arguments)*),
            _ => tracing::$tracing_macro!($($arguments)*),
        }
    };
}

/// Returns the span in which a request is handled.
pub(super) fn request_span(need: Need, route: &str, request: &Request) -> Span {
    by_need!(
        need,
        debug_span,
        "request",
        id = NEXT_ID.fetch_add(1, Ordering::Relaxed),
        method = %request.method(),
        route,
        client = public_url::client(request).map(tracing::field::display)
    )
}

/// Logs why a request was not admitted.
pub(super) fn refused(need: Need, failure: &Failure) {
    by_need!(need, debug, code = %failure.code(), "refused a request");
}

/// Logs the response. For a stream, `took` is the time to its headers.
pub(super) fn answered(need: Need, response: &Response, took: Duration) {
    by_need!(need, debug, status = response.status().as_u16(), ms = took.as_millis(), "answered a request");
}
