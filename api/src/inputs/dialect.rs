//! Selects the error format that the clients of an input understand.

use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use vigil_ingest::protocols::otlp::Encoding;

use super::{hec, otlp};
use crate::auth::hec_secret;
use crate::grpc::framing;
use crate::http::failure::Failure;

/// An error format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// Vigil's own format.
    Own,
    /// gRPC: status 200, with the error in trailers.
    Grpc,
    /// `google.rpc.Status`, as in OTLP over HTTP.
    Otlp(Encoding),
    /// The format of Splunk's event collector.
    Hec,
}

impl Dialect {
    /// Returns the format that the sender of this request expects.
    pub(crate) fn of(request: &Request) -> Dialect {
        let path = request.uri().path();
        match () {
            () if framing::is_grpc(request.headers()) => Dialect::Grpc,
            () if otlp::is_path(path) => Dialect::Otlp(otlp::answered_in(request.headers())),
            () if hec_secret::is_path(path) => Dialect::Hec,
            () => Dialect::Own,
        }
    }

    /// Converts a failure to a response in this format.
    pub(crate) fn refusal(self, failure: Failure) -> Response {
        match self {
            Dialect::Own => failure.into_response(),
            Dialect::Grpc => framing::refusal(&failure),
            Dialect::Otlp(encoding) => otlp::refusal(encoding, &failure),
            Dialect::Hec => hec::refusal(&failure),
        }
    }
}
