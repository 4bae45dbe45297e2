//! OpenTelemetry over gRPC.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::response::Response;
use vigil_ingest::protocols::otlp::{Encoding, Signal};

use super::super::WRITE;
use super::Admitted;
use crate::app::App;
use crate::grpc::framing::{is_grpc, message, not_grpc, refusal, response};
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::methods::post;
use crate::router::Route;

const LOGS: &str = "/opentelemetry.proto.collector.logs.v1.LogsService/Export";
const METRICS: &str = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
const TRACES: &str = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

/// Returns the routes of the gRPC methods.
pub(super) fn routes() -> [Route; 3] {
    [(LOGS, WRITE, post(logs)), (METRICS, WRITE, post(metrics)), (TRACES, WRITE, post(traces))]
}

/// `LogsService/Export`
async fn logs(State(app): State<Arc<App>>, request: Request) -> Response {
    respond(&app, Signal::Logs, request).await
}

/// `MetricsService/Export`
async fn metrics(State(app): State<Arc<App>>, request: Request) -> Response {
    respond(&app, Signal::Metrics, request).await
}

/// `TraceService/Export`
async fn traces(State(app): State<Arc<App>>, request: Request) -> Response {
    respond(&app, Signal::Traces, request).await
}

async fn respond(app: &Arc<App>, signal: Signal, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    if !is_grpc(&parts.headers) {
        return not_grpc(&parts, body).await;
    }
    match taken(app, signal, &parts, body).await {
        Ok(message) => response(&message),
        Err(failure) => refusal(&failure),
    }
}

async fn taken(app: &Arc<App>, signal: Signal, parts: &Parts, body: Body) -> Result<Vec<u8>, Failure> {
    let admitted = match Admitted::of(app, signal, parts) {
        Ok(admitted) => admitted,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    let (message, _room) = message(app, &parts.headers, body, admitted.bytes_max()).await?;
    admitted.export(app, Encoding::Protobuf, message).await
}
