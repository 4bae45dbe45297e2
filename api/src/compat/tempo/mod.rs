//! Tempo's query API, as Grafana's data source and Traces Drilldown call it.
//!
//! Each response is one type for protobuf and JSON. Grafana refuses JSON fields that it does not know, so what a search
//! may lack is reported in headers, and as an attribute of the traces that it finds.

mod grpc;
mod metrics;
mod search;
mod tags;
mod trace;

use axum::extract::{Path, Request};
use axum::http::{StatusCode, header};
use axum::middleware::from_fn;
use axum::response::{IntoResponse, Response};
use prost::Message;
use serde::{Serialize, Serializer};
use vigil_backend::run_blocking;
use vigil_model::Timestamp;
use vigil_query::TimeRange;

use super::gaps;
use super::loki::time::moment;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::{Erased, Routes};
use crate::routes::query::accept;
use crate::schemas::Operation;
use crate::schemas::common::plain_error;
use crate::trace_search::{SpanReader, ordered};

/// The Tempo version that this API emulates; clients use it to detect features.
const VERSION: &str = "2.9.0";
const PROTOBUF: &str = "application/protobuf";

/// A request that came over HTTP or gRPC.
struct Call {
    reader: SpanReader,
    params: Params,
    /// The trace id or the tag that the request is about, if any.
    subject: String,
}

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[status_routes, trace::routes, search::routes, tags::routes, metrics::routes, grpc::routes]);
    api.merge(all.layer(from_fn(gaps::report)));
}

fn status_routes(api: &mut Routes) {
    api.get(
        "/api/echo",
        Need::Read,
        async || "echo",
        |op| {
            op.id("tempoEcho").summary("Tempo: test the connection");
            op.response(200).about("`echo`").media("text/plain");
            op.default_response().with(plain_error);
        },
    );
    api.get("/api/status/buildinfo", Need::Read, buildinfo, |op| {
        op.id("tempoBuildInfo").summary("Tempo: the emulated version");
        op.response(200).any_json().about("The result");
        op.default_response().with(plain_error);
    });
}

fn message_response(op: &mut Operation) {
    op.response(200)
        .about("Tempo's message, in the form that `Accept` asks for")
        .any_json()
        .media("application/protobuf");
}

fn range_parameters(op: &mut Operation) {
    op.query("start").about("Unix seconds, nanoseconds or RFC 3339");
    op.query("end").about("End of the time range");
}

/// Whether a route of this API reads spans.
pub(crate) fn is_search(route: &str) -> bool {
    let starts = ["/api/traces/", "/api/v2/traces/", "/api/search", "/api/v2/search/", "/api/metrics/", "/tempopb."];
    starts.iter().any(|start| route.starts_with(start))
}

/// Makes a handler of a function that answers a call.
fn handler<M, F>(answer: fn(Call) -> F) -> Erased
where
    M: Message + Serialize + 'static,
    F: Future<Output = Result<M, Failure>> + Send + 'static,
{
    let handler = move |reader: SpanReader, subject: Option<Path<String>>, request: Request| {
        let app = reader.app.clone();
        let wants_protobuf = accept(request.headers()).contains(PROTOBUF);
        let subject = subject.map(|path| path.0).unwrap_or_default();
        let call = Call { reader, params: Params::of_uri(request.uri()), subject };
        let response = async move {
            let message = answer(call).await?;
            app.held(run_blocking(move || encoded(&message, wants_protobuf)).await?)
        };
        async { response.await.unwrap_or_else(Failure::into_plain) }
    };
    Erased::new(handler)
}

fn encoded(message: &(impl Message + Serialize), wants_protobuf: bool) -> Response {
    match wants_protobuf {
        true => ([(header::CONTENT_TYPE, PROTOBUF)], message.encode_to_vec()).into_response(),
        false => reply::json(StatusCode::OK, message),
    }
}

async fn buildinfo() -> Response {
    reply::json(StatusCode::OK, &serde_json::json!({ "version": VERSION, "revision": "vigil", "branch": "" }))
}

impl Call {
    /// Reads `start` and `end`. Without them, or with 0, a search covers all time.
    fn time_range(&mut self) -> Result<TimeRange, Failure> {
        let from = moment(&mut self.params, "start")?.unwrap_or(Timestamp::MIN);
        let to = moment(&mut self.params, "end")?.filter(|end| end.0 != 0).unwrap_or(Timestamp::MAX);
        // Grafana rounds the end down to a second, which is therefore included.
        Ok(TimeRange { to: to.plus_millis(1_000), ..ordered(TimeRange { from, to })? })
    }

    /// Returns what the response may lack, or an empty text.
    fn warning(&self) -> String {
        self.reader.gaps.warnings().join("; ")
    }

    fn is_partial(&self) -> bool {
        !self.warning().is_empty()
    }

    /// An incomplete result has an unfinished job, which is the only way to say so in an empty search response.
    fn progress(&self) -> Progress {
        Progress { completed_jobs: 1, total_jobs: 1 + u32::from(self.is_partial()) }
    }
}

#[derive(Clone, Message, Serialize)]
#[serde(rename_all = "camelCase")]
struct Progress {
    #[prost(uint32, tag = "4")]
    completed_jobs: u32,
    #[prost(uint32, tag = "5")]
    total_jobs: u32,
}

/// Tempo's status is an enum of 0 and 1, which protobuf encodes like a boolean.
fn as_status<S: Serializer>(is_partial: &bool, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(if *is_partial { "PARTIAL" } else { "COMPLETE" })
}
