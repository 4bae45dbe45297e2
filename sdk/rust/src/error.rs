//! The errors of the client.

use std::io;
use std::time::Duration;

use crate::types::{ErrorBody, IngestAnswer, QueryAnswer};

/// Why a call failed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("the address must have the form http[s]://HOST[:PORT][/PREFIX]")]
    Address,
    #[error("a token has only visible ASCII characters")]
    Token,
    #[error("`ca_pem` must hold at least one certificate in PEM")]
    Authority,
    #[error("an event must be a JSON object: {0}")]
    Event(#[source] serde_json::Error),
    /// No whole response arrived. The request may have had its effect.
    #[error("no answer from the node: {0}")]
    Network(#[from] ureq::Error),
    #[error("the stream has ended")]
    StreamEnded,
    /// The node, or a proxy in front of it, answered with an error. Programs may rely on [`Error::code`].
    #[error("{}: {}{}", .body.code, .body.message, hint(.body))]
    Response { status: u16, body: Box<ErrorBody>, retry_after: Duration },
    /// The node rejected some events, which the answer lists. It has stored the others.
    #[error("the node stored {} and rejected {}{}", .0.accepted, .0.rejected_total, rejections(.0))]
    RejectedEvents(Box<IngestAnswer>),
    /// A result may lack events. The page has its rows and the reasons.
    #[error("the result is incomplete: {}", omissions(.0))]
    Incomplete(Box<QueryAnswer>),
    #[error("the queue is full")]
    QueueFull,
    #[error("the sender is closed")]
    Closed,
    #[error("the operating system refused a thread or random bytes: {0}")]
    System(#[source] io::Error),
}

impl Error {
    /// The node's error code, such as `query_parse`.
    pub fn code(&self) -> Option<&str> {
        match self {
            Error::Response { body, .. } => Some(&body.code),
            _ => None,
        }
    }

    /// Whether the same call may succeed later.
    pub fn is_temporary(&self) -> bool {
        use ureq::Error::{ConnectionFailed, HostNotFound, Io, Protocol, Timeout};
        match self {
            // rustls reports an untrusted certificate as invalid data.
            Error::Network(Io(error)) => error.kind() != io::ErrorKind::InvalidData,
            Error::Network(ConnectionFailed | HostNotFound | Protocol(_) | Timeout(_)) => true,
            Error::StreamEnded | Error::QueueFull => true,
            Error::Response { status, .. } => matches!(status, 408 | 429 | 502 | 503 | 504 | 507),
            _ => false,
        }
    }

    pub(crate) fn unexpected(status: u16, retry_after: Duration) -> Error {
        let message = format!("HTTP {status} is not the answer of a Vigil node");
        let body =
            ErrorBody { code: "unexpected_response".to_owned(), message, hint: None, rendered: None, span: None };
        Error::Response { status, body: Box::new(body), retry_after }
    }
}

fn hint(body: &ErrorBody) -> String {
    body.hint.as_ref().map(|hint| format!(" ({hint})")).unwrap_or_default()
}

fn rejections(answer: &IngestAnswer) -> String {
    answer.rejected.iter().take(3).map(|entry| format!("; event {}: {}", entry.line, entry.reason)).collect()
}

fn omissions(page: &QueryAnswer) -> String {
    let members = page.missing.iter().map(|member| format!("{}: {}", member.node, member.reason));
    page.partial_reason.iter().cloned().chain(members).collect::<Vec<_>>().join("; ")
}
