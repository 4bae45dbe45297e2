//! OpenTelemetry over HTTP: `POST /v1/logs`, `/v1/metrics` and `/v1/traces`.

mod export;
mod grpc;
mod metrics;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_ingest::limits::WHOLE_BODY_BYTES_MAX;
use vigil_ingest::protocols::otlp::{Code, Encoding, Signal, Status, export_answer};
use vigil_ingest::{Format, InputKind};
use vigil_model::Class;

use super::samples::SampleIntake;
use super::whole_body;
use crate::app::App;
use crate::auth::need::Need;
use crate::http::body;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::schemas::{Content, Operation, json_text};

// Each signal has the standard path, one with a prefix, and the one that VictoriaLogs uses.
const LOGS: [&str; 3] = ["/v1/logs", "/otlp/v1/logs", "/insert/opentelemetry/v1/logs"];
const METRICS: [&str; 3] = ["/v1/metrics", "/otlp/v1/metrics", "/insert/opentelemetry/v1/metrics"];
const TRACES: [&str; 3] = ["/v1/traces", "/otlp/v1/traces", "/insert/opentelemetry/v1/traces"];

pub(super) fn routes(api: &mut Routes) {
    grpc::routes(api);
    api.post(LOGS[0], Need::Write, logs, |op| describe_logs(op.id("otlpLogs")));
    api.post(LOGS[1], Need::Write, logs, |op| describe_logs(op.id("otlpLogsPrefixed")));
    api.post(LOGS[2], Need::Write, logs, |op| describe_logs(op.id("otlpLogsVictoria")));
    api.post(METRICS[0], Need::Write, metrics, |op| {
        op.id("otlpMetrics").with(describe_metrics);
        op.details(
            "Also served at /api/v1/otlp/v1/metrics. Names are translated as Prometheus does by default. Sums and \
             histograms must be cumulative.",
        );
    });
    api.post(METRICS[1], Need::Write, metrics, |op| {
        op.id("otlpMetricsPrefixed").with(describe_metrics);
        op.details("The same as /v1/metrics.");
    });
    api.post(METRICS[2], Need::Write, metrics, |op| {
        op.id("otlpMetricsVictoria").with(describe_metrics);
        op.details("The same as /v1/metrics.");
    });
    api.post(TRACES[0], Need::Write, traces, |op| describe_traces(op.id("otlpTraces")));
    api.post(TRACES[1], Need::Write, traces, |op| describe_traces(op.id("otlpTracesPrefixed")));
    api.post(TRACES[2], Need::Write, traces, |op| describe_traces(op.id("otlpTracesVictoria")));
}

fn describe_logs(op: &mut Operation) {
    op.summary("OpenTelemetry: ingest logs (ExportLogsServiceRequest)");
    op.details(
        "The response uses the encoding of the request. The body may use gzip, zstd, deflate, snappy or LZ4. A \
         missing or invalid token gets 401; a wrong role or a disabled source gets 403.",
    );
    op.header("Content-Encoding").one_of(&["identity", "gzip", "zstd", "deflate", "snappy", "lz4"]);
    op.required_body().media("application/x-protobuf").any_json().example(json_text!({
        "resourceLogs": [{
            "resource": { "attributes": [{ "key": "service.name", "value": { "stringValue": "shop" } }] },
            "scopeLogs": [{
                "logRecords": [{
                    "timeUnixNano": "1769860800000000000", "severityNumber": 17,
                    "body": { "stringValue": "disk full" }
                }]
            }]
        }]
    }));
    op.response(200)
        .about("All records are stored, or `partialSuccess` gives the number of rejected records and the reason")
        .media("application/x-protobuf")
        .any_json()
        .example(json_text!({ "partialSuccess": { "rejectedLogRecords": "1", "errorMessage": "record 2: …" } }));
    op.response(400)
        .about(
            "`google.rpc.Status`: the request is malformed (including a misspelt `resourceLogs`, `scopeLogs` or \
             `logRecords`) or has no valid record",
        )
        .with(rpc_status);
    op.response(413)
        .about("`google.rpc.Status`: the body exceeds 100 MiB, before or after decompression")
        .with(rpc_status);
    op.response(415).about("`google.rpc.Status`: the body is neither protobuf nor JSON").with(rpc_status);
    op.response(429).about("`google.rpc.Status`: the node is busy; see Retry-After").with(rpc_status);
    op.response(503)
        .about(
            "`google.rpc.Status`: the disk is full, the node is stopping, or an internal error occurred; see \
             Retry-After. Internal errors use this status because collectors retry 429 and 503 and drop the data on \
             other errors",
        )
        .with(rpc_status);
}

fn rpc_status(response: &mut Content) {
    let example = json_text!({ "code": 3, "message": "the body cannot be read: …" });
    response.media("application/x-protobuf").any_json().example(example);
}

fn describe_metrics(op: &mut Operation) {
    op.summary("OpenTelemetry: ingest metrics (ExportMetricsServiceRequest)");
    op.required_body().media("application/x-protobuf").any_json();
    op.response(200)
        .about("All data points are stored, or `partialSuccess` gives the number of rejected ones and names the first")
        .media("application/x-protobuf")
        .any_json()
        .example(json_text!({
            "partialSuccess": {
                "rejectedDataPoints": "1", "errorMessage": "metric \"jobs\": deltas are not accepted; …"
            }
        }));
    op.response(400)
        .about("`google.rpc.Status`: the request is malformed, or none of its data points is accepted")
        .media("application/x-protobuf")
        .any_json();
    op.default_response()
        .about("`google.rpc.Status`: as for /v1/logs; a body may have 30 MiB")
        .media("application/x-protobuf")
        .any_json();
}

fn describe_traces(op: &mut Operation) {
    op.summary("OpenTelemetry: ingest spans (ExportTraceServiceRequest)");
    op.required_body().media("application/x-protobuf").any_json();
    op.response(200)
        .about("All spans are stored, or `partialSuccess` gives the number of rejected ones and names the first")
        .media("application/x-protobuf")
        .any_json()
        .example(json_text!({
            "partialSuccess": { "rejectedSpans": "1", "errorMessage": "record 2: the span id is missing or zero" }
        }));
    op.default_response().about("`google.rpc.Status`: as for /v1/logs").media("application/x-protobuf").any_json();
}

/// Returns whether a path belongs to OTLP over HTTP.
pub(crate) fn is_path(path: &str) -> bool {
    [LOGS, METRICS, TRACES].iter().flatten().any(|known| *known == path)
}

/// What was rejected of a request whose other records or data points are stored.
#[derive(Default)]
struct PartialSuccess {
    rejected: u64,
    why: String,
}

/// An admitted request, from either transport.
enum Admitted {
    Logs(export::IngestSlot),
    Metrics(SampleIntake),
    Traces(export::IngestSlot),
}

impl Admitted {
    /// Performs all checks that do not need the body.
    fn of(app: &Arc<App>, signal: Signal, parts: &Parts) -> Result<Admitted, Failure> {
        match signal {
            Signal::Logs => export::IngestSlot::take(app, Class::Logs, parts).map(Admitted::Logs),
            Signal::Metrics => SampleIntake::admit(app, InputKind::Otlp, parts).map(Admitted::Metrics),
            Signal::Traces => export::IngestSlot::take(app, Class::Traces, parts).map(Admitted::Traces),
        }
    }

    /// Returns the maximum size of the message, before and after decompression.
    fn bytes_max(&self) -> usize {
        match self {
            Admitted::Logs(_) | Admitted::Traces(_) => WHOLE_BODY_BYTES_MAX,
            Admitted::Metrics(_) => vigil_metrics::push::REQUEST_BYTES_MAX,
        }
    }

    /// Stores the message, and returns the encoded response.
    async fn export(self, app: &Arc<App>, encoding: Encoding, message: Vec<u8>) -> Result<Vec<u8>, Failure> {
        let (signal, partial) = match self {
            Admitted::Logs(slot) => (Signal::Logs, export::export(app, slot, Class::Logs, encoding, message).await?),
            Admitted::Traces(slot) => {
                (Signal::Traces, export::export(app, slot, Class::Traces, encoding, message).await?)
            }
            Admitted::Metrics(intake) => (Signal::Metrics, metrics::export(intake, encoding, message).await?),
        };
        Ok(export_answer(signal, encoding, partial.rejected, &partial.why))
    }
}

/// `POST /v1/logs`
async fn logs(State(app): State<Arc<App>>, request: Request) -> Response {
    respond(&app, Signal::Logs, request).await
}

/// `POST /v1/metrics`
async fn metrics(State(app): State<Arc<App>>, request: Request) -> Response {
    respond(&app, Signal::Metrics, request).await
}

/// `POST /v1/traces`
async fn traces(State(app): State<Arc<App>>, request: Request) -> Response {
    respond(&app, Signal::Traces, request).await
}

async fn respond(app: &Arc<App>, signal: Signal, request: Request) -> Response {
    let (parts, body) = request.into_parts();
    let taken = taken(app, signal, &parts, body).await;
    taken.unwrap_or_else(|failure| refusal(answered_in(&parts.headers), &failure))
}

async fn taken(app: &Arc<App>, signal: Signal, parts: &Parts, body: Body) -> Result<Response, Failure> {
    let prepared = encoding(&parts.headers).and_then(|encoding| Ok((encoding, Admitted::of(app, signal, parts)?)));
    let (encoding, admitted) = match prepared {
        Ok(prepared) => prepared,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    let (bytes, _room) = whole_body(app, &parts.headers, body, admitted.bytes_max()).await?;
    let encoding = encoding.unwrap_or_else(|| of_content(&bytes));
    Ok(answer(StatusCode::OK, encoding, admitted.export(app, encoding, bytes).await?))
}

/// Returns the encoding given by the content type, or `None` if that does not specify one.
fn encoding(headers: &HeaderMap) -> Result<Option<Encoding>, Failure> {
    let Some(value) = headers.get(header::CONTENT_TYPE) else { return Ok(None) };
    let text = String::from_utf8_lossy(value.as_bytes());
    if let Some(charset) = Format::foreign_charset(&text) {
        return Err(Failure::Charset(charset));
    }
    match text.split(';').next().unwrap_or_default().trim().to_ascii_lowercase().as_str() {
        "application/x-protobuf" | "application/protobuf" => Ok(Some(Encoding::Protobuf)),
        "application/json" => Ok(Some(Encoding::Json)),
        "" | "application/octet-stream" => Ok(None),
        _ => Err(Failure::ContentType(text.into_owned())),
    }
}

/// Detects the encoding from the content. A protobuf request never starts with a brace, which would be a group tag.
fn of_content(body: &[u8]) -> Encoding {
    if body.trim_ascii_start().starts_with(b"{") { Encoding::Json } else { Encoding::Protobuf }
}

/// Returns the encoding for failures before the body is read: protobuf only if the request declares it.
pub(crate) fn answered_in(headers: &HeaderMap) -> Encoding {
    encoding(headers).ok().flatten().unwrap_or(Encoding::Json)
}

/// Converts a failure to an OTLP response. Retryable failures, and only those, are 429 or 503; on any other status,
/// including 500, a client drops the data.
pub(crate) fn refusal(encoding: Encoding, failure: &Failure) -> Response {
    let (http, status) = status(failure);
    let mut response = answer(http, encoding, status.encode(encoding));
    if let Some(seconds) = status.retry_after {
        response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(seconds));
    }
    if http == StatusCode::UNAUTHORIZED {
        response.headers_mut().insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer realm=\"vigil\""));
    }
    response
}

/// Maps a failure to an HTTP status and a `google.rpc.Status`.
pub(crate) fn status(failure: &Failure) -> (StatusCode, Status) {
    let kind = failure.status();
    // An exporter drops its data unless it is told to retry, so every fault of the node counts as temporary.
    let code = match crate::grpc::status::code(kind, &failure.code()) {
        Code::Internal | Code::DeadlineExceeded => Code::Unavailable,
        Code::NotFound => Code::Unimplemented,
        Code::FailedPrecondition => Code::InvalidArgument,
        code => code,
    };
    let http = match code {
        Code::Unavailable if kind != StatusCode::TOO_MANY_REQUESTS => StatusCode::SERVICE_UNAVAILABLE,
        Code::InvalidArgument if kind != StatusCode::UNSUPPORTED_MEDIA_TYPE => StatusCode::BAD_REQUEST,
        _ => kind,
    };
    let retry_after = if code == Code::Unavailable { failure.retry_after().or(Some(1)) } else { None };
    (http, Status { code, message: failure.message(), retry_after })
}

fn answer(status: StatusCode, encoding: Encoding, body: Vec<u8>) -> Response {
    let kind = match encoding {
        Encoding::Protobuf => "application/x-protobuf",
        Encoding::Json => "application/json",
    };
    (status, [(header::CONTENT_TYPE, kind)], body).into_response()
}
