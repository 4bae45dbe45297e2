//! OpenTelemetry over gRPC.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::response::Response;
use vigil_ingest::protocols::otlp::{Encoding, Signal};

use super::Admitted;
use crate::app::App;
use crate::auth::need::Need;
use crate::grpc::framing::{is_grpc, message, not_grpc, refusal, response};
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::Operation;

const LOGS: &str = "/opentelemetry.proto.collector.logs.v1.LogsService/Export";
const METRICS: &str = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
const TRACES: &str = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

pub(super) fn routes(api: &mut Routes) {
    api.post(LOGS, Need::Write, logs, |op| {
        op.id("grpcLogs").summary("OpenTelemetry gRPC: ingest logs (ExportLogsServiceRequest)");
        op.with(describe_export);
        op.response(200)
            .about(
                "The outcome is in `grpc-status`: OK, possibly with a partial success; INVALID_ARGUMENT (malformed \
                 request, or no valid record); UNAUTHENTICATED (missing or invalid token); PERMISSION_DENIED (wrong \
                 role or disabled source); RESOURCE_EXHAUSTED (larger than 100 MiB); or UNAVAILABLE with RetryInfo \
                 (busy, disk full, stopping or internal error)",
            )
            .media("application/grpc");
    });
    api.post(METRICS, Need::Write, metrics, |op| {
        op.id("grpcMetrics").summary("OpenTelemetry gRPC: ingest metrics (ExportMetricsServiceRequest)");
        op.with(describe_export);
        op.response(200).about("The outcome is in `grpc-status`").media("application/grpc");
    });
    api.post(TRACES, Need::Write, traces, |op| {
        op.id("grpcTraces").summary("OpenTelemetry gRPC: ingest spans (ExportTraceServiceRequest)");
        op.with(describe_export);
        op.response(200).about("The outcome is in `grpc-status`").media("application/grpc");
    });
}

fn describe_export(op: &mut Operation) {
    op.details(
        "Uses HTTP/2, with prior knowledge on a plain port and ALPN over TLS. Messages may be compressed with gzip, \
         zstd, deflate or snappy.",
    );
    op.required_body().media("application/grpc");
    op.response(415).any_json().about("The request is not gRPC");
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
