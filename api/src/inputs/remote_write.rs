//! Prometheus's remote write, versions 1.0 and 2.0: `POST /api/v1/write`. Success is 204; a failure is plain text.
//!
//! Prometheus sends a request again only after a status of 500 or more. By default it drops the samples even on 429, so
//! a busy node answers 503 here. If only some samples are refused, the others are stored and the status is 400.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use vigil_ingest::InputKind;
use vigil_metrics::SampleCounts;
use vigil_metrics::push::{REQUEST_BYTES_MAX, Reserve};
use vigil_metrics::remote_write::{self, Version};

use super::samples::{SampleIntake, Stored};
use super::{errors, whole_body};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::body;
use crate::http::decompress::Encoding;
use crate::http::failure::Failure;
use crate::http::routes::Routes;

pub(super) const PATH: &str = "/api/v1/write";

const SAMPLES_WRITTEN: &str = "x-prometheus-remote-write-samples-written";
const HISTOGRAMS_WRITTEN: &str = "x-prometheus-remote-write-histograms-written";
const EXEMPLARS_WRITTEN: &str = "x-prometheus-remote-write-exemplars-written";

pub(super) fn routes(api: &mut Routes) {
    api.post(PATH, Need::Write, write, |op| {
        op.id("promWrite").summary("Prometheus: ingest samples with remote write 1.0 or 2.0");
        op.details(
            "The body is a snappy-compressed `prometheus.WriteRequest`, or an `io.prometheus.write.v2.Request` if \
             the parameter `proto` of the Content-Type names it. In version 2.0, the headers \
             X-Prometheus-Remote-Write-Samples-Written, -Histograms-Written and -Exemplars-Written count what is \
             stored. Sending a request again is harmless.",
        );
        op.required_body().media("application/x-protobuf");
        op.response(204).about("All samples are stored");
        op.response(400)
            .about(
                "The request is malformed, or some samples are refused and the first is named. The others are stored",
            )
            .media("text/plain");
        op.response(413).about("The body exceeds 30 MiB, before or after decompression").media("text/plain");
        op.response(415).about("The message or the compression is unknown").media("text/plain");
        op.response(503)
            .about("The node is busy, its disk is full, or it is stopping; send the request again")
            .media("text/plain");
    });
}

/// Returns the status that makes Prometheus react correctly to a failure.
pub(super) fn status(failure: &Failure) -> StatusCode {
    match failure.status() {
        StatusCode::TOO_MANY_REQUESTS => StatusCode::SERVICE_UNAVAILABLE,
        // A sender may then fall back to another version or compression.
        StatusCode::UNSUPPORTED_MEDIA_TYPE => StatusCode::UNSUPPORTED_MEDIA_TYPE,
        _ => errors::status(failure),
    }
}

async fn write(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (mut parts, body) = request.into_parts();
    let (version, intake) = match admit(&app, &parts) {
        Ok(admitted) => admitted,
        Err(failure) => {
            body::refuse(&parts.headers, body).await;
            return Err(failure);
        }
    };
    // The protocol prescribes snappy, so some senders do not name it.
    parts.headers.entry(header::CONTENT_ENCODING).or_insert(HeaderValue::from_static("snappy"));
    let (bytes, _room) = whole_body(&app, &parts.headers, body, REQUEST_BYTES_MAX).await?;
    let decode = move |bytes: &[u8], reserve: Reserve<'_>| {
        remote_write::decode(version, bytes, reserve).map(|request| (request.pushed, request.stale_histograms))
    };
    let Stored { report, details: stale_histograms } = intake.store(bytes, decode).await?;
    let mut response = match report.refusal {
        None => StatusCode::NO_CONTENT.into_response(),
        Some(refusal) => Failure::SamplesRefused { written: report.written, refusal }.into_response(),
    };
    if version == Version::V2 {
        add_counts(response.headers_mut(), stale_histograms.as_sent(report.written));
    }
    Ok(response)
}

fn admit(app: &Arc<App>, parts: &Parts) -> Result<(Version, SampleIntake), Failure> {
    let version = version(&parts.headers)?;
    check_compression(&parts.headers)?;
    Ok((version, SampleIntake::admit(app, InputKind::RemoteWrite, parts)?))
}

fn version(headers: &HeaderMap) -> Result<Version, Failure> {
    let Some(content_type) = headers.get(header::CONTENT_TYPE) else { return Ok(Version::V1) };
    let content_type = String::from_utf8_lossy(content_type.as_bytes());
    Version::of_content_type(&content_type).ok_or_else(|| Failure::SampleFormat(content_type.into_owned()))
}

/// The protocol has only snappy, and vmagent tries zstd first.
fn check_compression(headers: &HeaderMap) -> Result<(), Failure> {
    let Some(name) = headers.get(header::CONTENT_ENCODING) else { return Ok(()) };
    if matches!(Encoding::of(headers), Ok(Encoding::Snappy | Encoding::Zstd)) {
        return Ok(());
    }
    Err(Failure::SampleFormat(String::from_utf8_lossy(name.as_bytes()).into_owned()))
}

/// Without these headers, a sender of version 2.0 assumes that its request was not understood.
fn add_counts(headers: &mut HeaderMap, written: SampleCounts) {
    headers.insert(SAMPLES_WRITTEN, written.floats.into());
    headers.insert(HISTOGRAMS_WRITTEN, written.histograms.into());
    headers.insert(EXEMPLARS_WRITTEN, written.exemplars.into());
}
