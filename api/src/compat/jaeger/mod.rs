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
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::{Erased, Routes};
use crate::schemas::Content;
use crate::trace_search::SpanReader;

/// A request.
struct Call {
    reader: SpanReader,
    params: Params,
    /// The trace id or the service in the path, if any.
    subject: String,
}

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[classic::routes, v3::routes]);
    api.merge(all.layer(from_fn(gaps::report)));
}

fn jaeger_error(response: &mut Content) {
    response.any_json().about("An error in Jaeger's format");
}

/// Makes a handler of a function that answers a call, and one that formats its failure.
fn handler<B, F>(answer: fn(Call) -> F, error: fn(&Failure) -> serde_json::Value) -> Erased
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
    Erased::new(handler)
}
