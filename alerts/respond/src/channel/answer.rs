//! Classifies a receiver's response as delivered, retryable, or refused and in need of an operator.

use std::time::Duration;

use serde_json::Value;

use super::recipient::RecipientKey;
use super::text::{clip, one_line};
use crate::{Outcome, Shortfall};

/// The response to a delivery.
#[derive(Clone, Copy, Debug)]
pub enum Answer<'a> {
    /// From an HTTP server.
    Http {
        /// Status code.
        status: u16,
        /// The delay that the `Retry-After` header asks for.
        retry_after: Option<Duration>,
        /// The first 64 KiB of the body.
        body: &'a [u8],
    },
    /// From a mail server: the last reply, to whichever command.
    Smtp {
        /// Reply code.
        code: u16,
        /// Reply text.
        text: &'a str,
    },
    /// From a mail server that rejected some or all recipients. The others have the message.
    Rejected {
        /// The number of recipients that have it.
        accepted: usize,
        rejections: &'a [Rejection],
    },
    /// From a program.
    Exit {
        /// Exit code; `None` if a signal or the timeout ended it.
        code: Option<i32>,
        /// The first 64 KiB of stdout.
        stdout: &'a [u8],
        /// The first 64 KiB of stderr.
        stderr: &'a [u8],
    },
    /// No response, with the reason, such as a connection failure or timeout.
    Nothing(&'a str),
}

/// A mail server's negative reply to one recipient.
#[derive(Clone, Debug)]
pub struct Rejection {
    pub address: String,
    pub code: u16,
    pub text: String,
}

/// Maximum characters of a response to quote.
const RESPONSE_CHARS_MAX: usize = 300;

/// Delivered, without a handle.
fn taken() -> Outcome {
    Outcome::Delivered(String::new())
}

impl Answer<'_> {
    /// Classifies the response by the generic rules of its protocol.
    pub fn outcome(&self) -> Outcome {
        match *self {
            Answer::Http { status, retry_after, body } => of_status(status, retry_after, body),
            Answer::Smtp { code: 200..=299, .. } => taken(),
            Answer::Smtp { code, text } if code >= 500 => {
                Outcome::Refused(format!("the mail server refused with {code} {}", excerpt(text.as_bytes())))
            }
            Answer::Smtp { code, text } => {
                Outcome::Failed(None, format!("the mail server answered {code} {}", excerpt(text.as_bytes())))
            }
            Answer::Rejected { accepted, rejections } => of_rejections(accepted, rejections),
            Answer::Exit { code, stdout, stderr } => of_exit(code, stdout, stderr),
            Answer::Nothing(why) => Outcome::Failed(None, excerpt(why.as_bytes())),
        }
    }

    /// Like [`Answer::outcome`], for the API of a known service. A proxy's sign-in page has the status 200 too.
    pub(crate) fn checked_outcome(&self) -> Outcome {
        let Answer::Http { status: status @ 200..=299, body, .. } = *self else { return self.outcome() };
        if String::from_utf8_lossy(body).trim_start_matches('\u{feff}').trim_start().starts_with('<') {
            return Outcome::Failed(
                None,
                format!("answered {status} with a web page; check the address and the proxy"),
            );
        }
        if self.json()["ok"] == false {
            return Outcome::Refused(format!(
                "answered {status} with an error: {}",
                excerpt(complaint(body).as_bytes())
            ));
        }
        taken()
    }

    /// Like [`Answer::checked_outcome`], with the handle in this field of the body.
    pub(crate) fn outcome_with_handle(&self, field: &str) -> Outcome {
        match self.checked_outcome() {
            Outcome::Delivered(_) => Outcome::Delivered(self.json()[field].as_str().unwrap_or_default().to_owned()),
            other => other,
        }
    }

    /// Returns the start of the body of an HTTP response.
    pub(crate) fn text(&self) -> String {
        match self {
            Answer::Http { body, .. } => excerpt(body),
            _ => String::new(),
        }
    }

    /// Returns the failure for a successful status whose body is not the service's confirmation.
    pub(crate) fn unconfirmed(&self) -> Outcome {
        Outcome::Failed(None, format!("did not confirm the message: {}", self.text()))
    }

    /// Returns the body as JSON, or `Null` if it is not JSON.
    pub(crate) fn json(&self) -> Value {
        match self {
            Answer::Http { body, .. } => serde_json::from_slice(body).unwrap_or_default(),
            _ => Value::Null,
        }
    }
}

fn of_rejections(accepted: usize, rejections: &[Rejection]) -> Outcome {
    let (refused, deferred): (Vec<&Rejection>, Vec<&Rejection>) = rejections.iter().partition(|it| it.code >= 500);
    let describe = |it: &Rejection| format!("{} ({} {})", it.address, it.code, excerpt(it.text.as_bytes()));
    let why = format!("the mail server rejected {}", rejections.iter().map(describe).collect::<Vec<_>>().join(", "));
    match accepted {
        0 if deferred.is_empty() => Outcome::Refused(why),
        0 => Outcome::Failed(None, why),
        _ => Outcome::Partial(Shortfall {
            remaining: deferred.iter().map(|it| RecipientKey::of(&it.address)).collect(),
            has_refusal: !refused.is_empty(),
            why,
        }),
    }
}

fn of_status(status: u16, retry_after: Option<Duration>, body: &[u8]) -> Outcome {
    let why = format!("answered {status} {}", excerpt(complaint(body).as_bytes())).trim_end().to_owned();
    match status {
        200..=299 => taken(),
        300..=399 => Outcome::Refused(format!("answered {status}, a redirect; write the address it leads to")),
        408 | 425 | 429 | 500.. => {
            Outcome::Failed(retry_after.map(|wait| i64::try_from(wait.as_millis()).unwrap_or(i64::MAX)), why)
        }
        _ => Outcome::Refused(why),
    }
}

/// Extracts the error message from the usual JSON fields, or else returns the whole body.
fn complaint(body: &[u8]) -> String {
    let parsed: Value = serde_json::from_slice(body).unwrap_or_default();
    let texts = ["error", "error_description", "message", "description"].map(|name| &parsed[name]);
    let texts = texts.into_iter().chain(parsed["errors"].as_array().into_iter().flatten()).filter_map(Value::as_str);
    let texts = texts.collect::<Vec<&str>>().join(": ");
    if texts.is_empty() { String::from_utf8_lossy(body).into_owned() } else { texts }
}

/// Follows sendmail's exit codes: 75 requests a retry, and 64 and 78 mean wrong usage or settings; 126 and 127 mean
/// that the program cannot be run. Any other failure is retried.
fn of_exit(code: Option<i32>, stdout: &[u8], stderr: &[u8]) -> Outcome {
    let Some(code) = code else {
        return Outcome::Failed(None, format!("was terminated {}", excerpt(stderr)).trim_end().to_owned());
    };
    let why = format!("ended with {code} {}", excerpt(stderr)).trim_end().to_owned();
    match code {
        0 => {
            let first =
                String::from_utf8_lossy(stdout).lines().next().map(|line| clip(&one_line(line), RESPONSE_CHARS_MAX));
            Outcome::Delivered(first.unwrap_or_default())
        }
        64 | 78 | 126 | 127 => Outcome::Refused(why),
        _ => Outcome::Failed(None, why),
    }
}

/// Returns the start of untrusted text, on one line.
fn excerpt(bytes: &[u8]) -> String {
    clip(one_line(&String::from_utf8_lossy(bytes)).trim(), RESPONSE_CHARS_MAX)
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    fn http(status: u16, retry_after: Option<Duration>, body: &str) -> String {
        format!("{:?}\n", Answer::Http { status, retry_after, body: body.as_bytes() }.outcome())
    }

    #[test]
    fn status_codes() {
        let excerpt = [
            http(204, None, ""),
            http(429, Some(Duration::from_secs(30)), "slow\ndown"),
            http(503, None, ""),
            http(500, None, "x"),
            http(301, None, ""),
            http(404, None, &"no such hook\u{1b}[31m ".repeat(50)),
        ];
        expect![[r#"
            Delivered("")
            Failed(Some(30000), "answered 429 slow down")
            Failed(None, "answered 503")
            Failed(None, "answered 500 x")
            Refused("answered 301, a redirect; write the address it leads to")
        "#]]
        .assert_eq(&excerpt[..5].concat());
        assert!(excerpt[5].len() < 400 && !excerpt[5].contains("u{1b}"), "{}", excerpt[5]);
    }

    #[test]
    fn replies_and_exit_codes() {
        let exit = |code| Answer::Exit { code, stdout: b"ticket-7\nmore", stderr: b"no modem\n" }.outcome();
        let excerpt = [
            Answer::Smtp { code: 250, text: "queued" }.outcome(),
            Answer::Smtp { code: 451, text: "later" }.outcome(),
            Answer::Smtp { code: 550, text: "no such user" }.outcome(),
            exit(Some(0)),
            exit(Some(1)),
            exit(Some(127)),
            exit(None),
            Answer::Nothing("connection refused").outcome(),
        ];
        expect![[r#"
            Delivered("")
            Failed(None, "the mail server answered 451 later")
            Refused("the mail server refused with 550 no such user")
            Delivered("ticket-7")
            Failed(None, "ended with 1 no modem")
            Refused("ended with 127 no modem")
            Failed(None, "was terminated no modem")
            Failed(None, "connection refused")
        "#]]
        .assert_eq(&excerpt.map(|outcome| format!("{outcome:?}\n")).concat());
    }
}
