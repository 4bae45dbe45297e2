//! What is sent to each kind of target, and what its answers mean. A request is its messages, one after the other.

pub mod elastic;
pub mod hec;
pub mod otlp;
pub mod syslog;

use std::time::Duration;

use vigil_ingest::endpoint::Address;

use crate::limits::REASON_CHARS_MAX;
use crate::{Reply, SendError};

/// A protocol on top of HTTP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Api {
    Hec(hec::Hec),
    Elastic(elastic::Elastic),
    Otlp(otlp::Signal),
}

#[derive(Debug)]
pub struct Response {
    pub status: u16,
    pub retry_after: Option<Duration>,
    pub body: Vec<u8>,
}

impl Api {
    /// Returns where events are posted. The setting may or may not include the protocol's path.
    pub fn url(&self, address: &Address) -> String {
        let path = match self {
            Api::Hec(_) => return hec::url(address, "event"),
            Api::Elastic(_) => "/_bulk",
            Api::Otlp(otlp::Signal::Logs) => "/v1/logs",
            Api::Otlp(otlp::Signal::Traces) => "/v1/traces",
        };
        format!("{}{}{path}{}", address.origin(), address.path.trim_end_matches(path), address.query)
    }

    pub fn content_type(&self) -> &'static str {
        match self {
            Api::Hec(_) => "application/json",
            Api::Elastic(_) => "application/x-ndjson",
            Api::Otlp(_) => "application/x-protobuf",
        }
    }

    /// Returns the word before a token in the header `Authorization`.
    pub fn token_scheme(&self) -> &'static str {
        match self {
            Api::Hec(_) => "Splunk",
            Api::Elastic(_) => "ApiKey",
            Api::Otlp(_) => "Bearer",
        }
    }

    /// Reads the response to a request with `count` events.
    pub fn reply(&self, response: &Response, count: usize) -> Result<Reply, SendError> {
        match self {
            _ if response.status == 413 => Ok(Reply::Rejected("it is too large (status 413)".to_owned())),
            Api::Hec(_) => hec::reply(response, count),
            Api::Elastic(_) => elastic::reply(response, count),
            Api::Otlp(_) => otlp::reply(response),
        }
    }
}

impl Response {
    fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Returns null for a body that is not JSON.
    fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }

    fn failure(&self, explanation: &str) -> SendError {
        SendError::Status { status: self.status, reason: reason(explanation), retry_after: self.retry_after }
    }
}

/// Makes one short line of what a target says.
fn reason(text: &str) -> String {
    text.chars().take(REASON_CHARS_MAX).map(|c| if c.is_control() { ' ' } else { c }).collect()
}
