//! Maps failures to the status codes of gRPC.

use axum::http::{StatusCode, header};
use axum::response::Response;
use serde::Deserialize;
use vigil_api_tonic::{RouteError, Status};
use vigil_ingest::protocols::otlp::{self, Code, Encoding};

/// Returns the code for a failure with this HTTP status and stable error code. `Unavailable` is the one to retry.
pub(crate) fn code(status: StatusCode, error_code: &str) -> Code {
    match status.as_u16() {
        401 => Code::Unauthenticated,
        403 => Code::PermissionDenied,
        404 => Code::NotFound,
        405 => Code::Unimplemented,
        409 | 410 => Code::FailedPrecondition,
        413 => Code::ResourceExhausted,
        415 if error_code == "content_encoding" => Code::Unimplemented,
        500 => Code::Internal,
        504 => Code::DeadlineExceeded,
        408 | 429 | 501.. => Code::Unavailable,
        _ => Code::InvalidArgument,
    }
}

#[derive(Deserialize)]
struct ErrorResponse {
    error: RouteError,
    /// The events that `/v1/ingest` had stored before it failed.
    accepted: Option<u64>,
}

/// Converts the error response of one of Vigil's own routes.
pub(super) async fn of_response(response: Response) -> Status {
    let (parts, body) = response.into_parts();
    let json = axum::body::to_bytes(body, usize::MAX).await.unwrap_or_default();
    let Ok(ErrorResponse { error, accepted }) = serde_json::from_slice(&json) else {
        return Status::new((code(parts.status, "") as i32).into(), parts.status.to_string());
    };
    let code = code(parts.status, &error.code);
    let retry_after = parts.headers.get(header::RETRY_AFTER).and_then(|value| value.to_str().ok()?.parse().ok());
    let details = match retry_after {
        Some(_) => otlp::Status { code, message: error.text(), retry_after }.encode(Encoding::Protobuf),
        None => Vec::new(),
    };
    let mut status = error.to_status((code as i32).into(), details);
    for (trailer, number) in [("retry-after", retry_after), ("vigil-accepted", accepted)] {
        if let Some(number) = number {
            status.metadata_mut().insert(trailer, number.into());
        }
    }
    status
}
