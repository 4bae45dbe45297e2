//! Jaeger's query API. It is under `/jaeger`, because Tempo has the same path for a trace.

mod classic;
mod model;
mod search;
mod v3;

use axum::extract::Path;
use axum::http::{StatusCode, Uri};
use axum::middleware::from_fn;
use serde::Serialize;
use vigil_backend::run_blocking;

use super::gaps;
use crate::http::failure::Failure;
use crate::http::methods::get;
use crate::http::params::Params;
use crate::http::reply;
use crate::router::{READ, Route};
use crate::trace_search::SpanReader;

/// A request.
struct Call {
    reader: SpanReader,
    params: Params,
    /// The trace id or the service in the path, if any.
    subject: String,
}

pub(crate) fn routes() -> Vec<Route> {
    vec![
        route("/jaeger/api/services", classic::services, classic::error),
        route("/jaeger/api/services/{service}/operations", classic::operation_names, classic::error),
        route("/jaeger/api/operations", classic::operations, classic::error),
        route("/jaeger/api/traces", classic::traces, classic::error),
        route("/jaeger/api/traces/{id}", classic::trace, classic::error),
        route("/jaeger/api/dependencies", classic::dependencies, classic::error),
        route("/jaeger/api/v3/services", v3::services, v3::error),
        route("/jaeger/api/v3/operations", v3::operations, v3::error),
        route("/jaeger/api/v3/traces", v3::traces, v3::error),
        route("/jaeger/api/v3/traces/{id}", v3::trace, v3::error),
        route("/jaeger/api/v3/trace-summaries", v3::summaries, v3::error),
    ]
}

fn route<B, F>(path: &'static str, answer: fn(Call) -> F, error: fn(&Failure) -> serde_json::Value) -> Route
where
    B: Serialize + Send + 'static,
    F: Future<Output = Result<B, Failure>> + Send + 'static,
{
    let handler = move |reader: SpanReader, subject: Option<Path<String>>, uri: Uri| {
        let app = reader.app.clone();
        let subject = subject.map(|path| path.0).unwrap_or_default();
        let response = async move {
            let body = answer(Call { reader, params: Params::of_uri(&uri), subject }).await?;
            app.held(run_blocking(move || reply::json(StatusCode::OK, &body)).await?)
        };
        async move { response.await.unwrap_or_else(|failure| failure.respond(error(&failure))) }
    };
    (path, READ, get(handler).layer(from_fn(gaps::report)))
}
