//! Reads a node's responses and maps its errors to failures.

use std::time::{Duration, UNIX_EPOCH};

use serde::Deserialize;
use ureq::http::Response;
use vigil_net::retry_after;

use super::NoAnswer;
use crate::exit::{Exit, Failure};
use crate::limits::CLIENT_ANSWER_BYTES_MAX;

/// A complete response.
pub struct Reply {
    /// HTTP status code.
    pub status: u16,
    /// Value of the `Retry-After` header.
    pub retry_after: Option<Duration>,
    pub body: Vec<u8>,
}

/// The error object in a node's response.
#[derive(Debug, Default, Deserialize)]
pub struct Refusal {
    /// Stable error code.
    #[serde(default)]
    pub code: String,
    pub message: String,
    /// Suggested fix.
    pub hint: Option<String>,
    /// The query with a marker under the error.
    pub rendered: Option<String>,
}

impl Reply {
    pub(super) fn read(answer: Response<ureq::Body>) -> Result<Reply, NoAnswer> {
        let status = answer.status().as_u16();
        let now = UNIX_EPOCH.elapsed().unwrap_or_default();
        let retry_after = retry_after::read(|name| answer.headers().get(name)?.to_str().ok(), now);
        let body = answer.into_body().into_with_config().limit(CLIENT_ANSWER_BYTES_MAX as u64).read_to_vec();
        let body = body.map_err(|error| NoAnswer::of(&error))?;
        Ok(Reply { status, retry_after, body })
    }

    /// Parses the error in the body, falling back to the status and the raw text.
    pub fn refusal(&self) -> Refusal {
        #[derive(Deserialize)]
        struct Envelope {
            error: Refusal,
        }
        let plain = || {
            let text: String = String::from_utf8_lossy(&self.body).chars().take(200).collect();
            Refusal { message: format!("the node answers {} {}", self.status, text.trim()), ..Refusal::default() }
        };
        serde_json::from_slice(&self.body).map_or_else(|_| plain(), |Envelope { error }| error)
    }

    /// Converts an error response to a failure.
    pub fn refused(&self) -> Failure {
        let Refusal { code, message, hint, rendered } = self.refusal();
        let exit = Exit::of_refusal(self.status, &code);
        match rendered {
            Some(rendered) => Failure::new(exit, rendered),
            // The node's own hint is for people who have typed the path.
            None if code == "unknown_path" => Failure { exit, code, message, hint: None }
                .hint("the node may run a release without this feature: upgrade it, or check --url"),
            None => Failure { exit, code, message, hint: hint.filter(|hint| !hint.is_empty()) },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_without_json_shows_status_and_body() {
        let reply = Reply { status: 502, retry_after: None, body: b"bad gateway".to_vec() };
        assert_eq!(reply.refused().to_string(), "error: the node answers 502 bad gateway");
    }

    #[test]
    fn a_query_that_does_not_parse_is_a_wrong_command_line() {
        let refused = |code: &str| {
            let body = format!(r#"{{"error":{{"code":"{code}","message":"m","rendered":"error: m"}}}}"#);
            Reply { status: 400, retry_after: None, body: body.into_bytes() }.refused()
        };
        let failure = refused("query_parse");
        assert_eq!((failure.exit, failure.message.as_str()), (Exit::Usage, "error: m"));
        assert_eq!(refused("bad_parameter").exit, Exit::Usage);
        assert_eq!(refused("query").exit, Exit::No);
    }

    #[test]
    fn an_error_shows_its_code_and_hint() {
        let body = br#"{"error":{"code":"ticket_used","message":"the ticket was used by site-b","hint":"make another: vigil invite"}}"#;
        let failure = Reply { status: 409, retry_after: None, body: body.to_vec() }.refused();
        assert_eq!(failure.exit, Exit::No);
        let text = "error[ticket_used]: the ticket was used by site-b\nhint: make another: vigil invite";
        assert_eq!(failure.to_string(), text);
    }

    #[test]
    fn an_unknown_path_suggests_an_upgrade() {
        let body = br#"{"error":{"code":"unknown_path","message":"no such path","hint":"GET / lists the endpoints"}}"#;
        let failure = Reply { status: 404, retry_after: None, body: body.to_vec() }.refused();
        assert!(failure.to_string().contains("upgrade it"), "{failure}");
    }
}
