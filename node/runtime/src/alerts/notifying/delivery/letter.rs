//! Delivers a letter, and tells a fault of its recipient from one of the mail server.

use vigil_client::Outbound;
use vigil_respond::Outcome;
use vigil_respond::channel::{Letter, Receiver, Rejection};

use super::{DeliveryResponse, mail};
use crate::base::clock;

/// What became of a letter.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Posted {
    Accepted,
    /// The server will never take mail for this address.
    Refused,
    /// The server does not take mail for this address now, or not from this node.
    Deferred(String),
    /// The server cannot be used.
    Failed(String),
}

/// Sends a letter once and waits for the response. No reason names the recipient.
pub(crate) fn post(receiver: &Receiver, letter: &Letter, outbound: &Outbound) -> Posted {
    let Some(mail) = receiver.letter(letter, clock::now()) else { return Posted::Refused };
    let response = mail::send(&mail, outbound);
    if let DeliveryResponse::Rejected { rejections, .. } = &response
        && let Some(rejection) = rejections.first()
    {
        return of_rejection(rejection);
    }
    match receiver.outcome(&response.answer()) {
        Outcome::Delivered(_) | Outcome::Partial(_) => Posted::Accepted,
        Outcome::Refused(why) | Outcome::Failed(_, why) => Posted::Failed(why.replace(&letter.to, "***")),
    }
}

/// Servers also answer a recipient with "relaying denied" or "sender rejected", which an operator can repair. Only the
/// enhanced status codes of RFC 3463 that blame the recipient are final.
fn of_rejection(rejection: &Rejection) -> Posted {
    let first_word = rejection.text.split_whitespace().next().unwrap_or_default();
    let status = if first_word.chars().all(|c| c.is_ascii_digit() || c == '.') { first_word } else { "" };
    match status {
        "5.1.1" | "5.1.2" | "5.1.3" | "5.1.6" | "5.1.10" | "5.2.1" => Posted::Refused,
        _ => Posted::Deferred(
            format!("the mail server rejects recipients with {} {status}", rejection.code).trim().into(),
        ),
    }
}
