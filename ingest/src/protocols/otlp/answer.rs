//! OTLP responses: partial success, or the status of a rejected request.

use prost::Message;

use super::{Encoding, Signal};

/// The values of `google.rpc.Code` that are used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// The data is invalid; retrying will not help.
    InvalidArgument = 3,
    /// The operation did not finish in time.
    DeadlineExceeded = 4,
    /// The named resource does not exist.
    NotFound = 5,
    /// The caller lacks permission.
    PermissionDenied = 7,
    /// The request is too large.
    ResourceExhausted = 8,
    /// The request does not fit the current state.
    FailedPrecondition = 9,
    /// The operation is not supported.
    Unimplemented = 12,
    /// A fault of the node itself.
    Internal = 13,
    /// A temporary failure; the request may be retried.
    Unavailable = 14,
    /// Authentication is required.
    Unauthenticated = 16,
}

/// `ExportLogsServiceResponse` or `ExportMetricsServiceResponse`, which differ only in a name.
#[derive(Clone, PartialEq, Message)]
pub struct ExportResponse {
    #[prost(message, optional, tag = "1")]
    pub partial_success: Option<PartialSuccess>,
}

#[derive(Clone, PartialEq, Message)]
pub struct PartialSuccess {
    #[prost(int64, tag = "1")]
    pub rejected: i64,
    #[prost(string, tag = "2")]
    pub error_message: String,
}

/// Encodes a response with the number of rejected records or data points, and the reason. A reason without rejections
/// is a warning. Full success is an empty message.
pub fn export_answer(signal: Signal, encoding: Encoding, rejected: u64, why: &str) -> Vec<u8> {
    let is_full_success = rejected == 0 && why.is_empty();
    match encoding {
        Encoding::Protobuf if is_full_success => Vec::new(),
        Encoding::Json if is_full_success => b"{}".to_vec(),
        Encoding::Protobuf => {
            let rejected = i64::try_from(rejected).unwrap_or(i64::MAX);
            let partial = PartialSuccess { rejected, error_message: why.to_owned() };
            ExportResponse { partial_success: Some(partial) }.encode_to_vec()
        }
        Encoding::Json => {
            let name = match signal {
                Signal::Logs => "rejectedLogRecords",
                Signal::Metrics => "rejectedDataPoints",
                Signal::Traces => "rejectedSpans",
            };
            let why = serde_json::Value::from(why);
            // OTLP's JSON encodes 64-bit integers as strings.
            format!(r#"{{"partialSuccess":{{"{name}":"{rejected}","errorMessage":{why}}}}}"#).into_bytes()
        }
    }
}

/// `google.rpc.Status`: why a request was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    pub code: Code,
    /// A human-readable description.
    pub message: String,
    /// Seconds after which the request may be retried.
    pub retry_after: Option<u64>,
}

#[derive(Clone, PartialEq, Message)]
pub struct StatusMessage {
    #[prost(int32, tag = "1")]
    code: i32,
    #[prost(string, tag = "2")]
    pub message: String,
    #[prost(message, repeated, tag = "3")]
    details: Vec<Detail>,
}

/// `google.protobuf.Any`.
#[derive(Clone, PartialEq, Message)]
struct Detail {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "vec", tag = "2")]
    value: Vec<u8>,
}

/// `google.rpc.RetryInfo`.
#[derive(Clone, PartialEq, Message)]
struct RetryInfo {
    #[prost(message, optional, tag = "1")]
    retry_delay: Option<Delay>,
}

/// `google.protobuf.Duration`.
#[derive(Clone, PartialEq, Message)]
struct Delay {
    #[prost(int64, tag = "1")]
    seconds: i64,
}

impl Status {
    /// Encodes the status.
    pub fn encode(&self, encoding: Encoding) -> Vec<u8> {
        match encoding {
            Encoding::Protobuf => self.message().encode_to_vec(),
            Encoding::Json => self.json().to_string().into_bytes(),
        }
    }

    fn message(&self) -> StatusMessage {
        let details = self.retry_after.map(|seconds| {
            let delay = Delay { seconds: i64::try_from(seconds).unwrap_or(i64::MAX) };
            let value = RetryInfo { retry_delay: Some(delay) }.encode_to_vec();
            Detail { type_url: "type.googleapis.com/google.rpc.RetryInfo".to_owned(), value }
        });
        StatusMessage { code: self.code as i32, message: self.message.clone(), details: details.into_iter().collect() }
    }

    fn json(&self) -> serde_json::Value {
        let mut status = serde_json::json!({ "code": self.code as i32, "message": self.message });
        if let Some(seconds) = self.retry_after {
            status["details"] = serde_json::json!([{
                "@type": "type.googleapis.com/google.rpc.RetryInfo",
                "retryDelay": format!("{seconds}s"),
            }]);
        }
        status
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_success_is_empty() {
        assert_eq!(export_answer(Signal::Logs, Encoding::Protobuf, 0, ""), b"");
        assert_eq!(export_answer(Signal::Logs, Encoding::Json, 0, ""), b"{}");
    }

    #[test]
    fn rejected_records_are_counted() {
        assert_eq!(export_answer(Signal::Logs, Encoding::Protobuf, 2, "no"), b"\x0a\x06\x08\x02\x12\x02no");
        let json = br#"{"partialSuccess":{"rejectedLogRecords":"2","errorMessage":"no"}}"#;
        assert_eq!(export_answer(Signal::Logs, Encoding::Json, 2, "no"), json);
    }

    #[test]
    fn a_status_includes_the_retry_delay() {
        let status = Status { code: Code::Unavailable, message: "busy".to_owned(), retry_after: Some(3) };
        let url = b"type.googleapis.com/google.rpc.RetryInfo";
        let head = b"\x08\x0e\x12\x04busy\x1a\x30\x0a\x28";
        let expected = [&head[..], url, b"\x12\x04\x0a\x02\x08\x03"].concat();
        assert_eq!(status.encode(Encoding::Protobuf), expected);
        let json = r#"{"code":14,"details":[{"@type":"type.googleapis.com/google.rpc.RetryInfo","retryDelay":"3s"}],"message":"busy"}"#;
        assert_eq!(status.encode(Encoding::Json), json.as_bytes());
    }
}
