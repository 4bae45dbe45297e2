//! Delivers notifications, each on its own thread so that a hanging receiver blocks nothing else.

mod command;
mod courier;
pub(crate) mod http;
pub(crate) mod letter;
mod mail;

use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_client::Outbound;
use vigil_model::NoticeId;
use vigil_respond::channel::{AddressError, Answer, Delivery, Receiver, Receivers, Rejection};
use vigil_respond::{Notice, Outcome, Status};

use super::{Call, CallQueue};
use crate::base::clock;
pub(crate) use courier::Courier;

/// Timeout for a receiver, or for each reply of a mail server. The notifier waits slightly longer.
const TIME_LIMIT: Duration = Duration::from_secs(15);
/// Maximum number of response bytes read.
const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// A receiver's response, or a program's output.
enum DeliveryResponse {
    Http { status: u16, retry_after: Option<Duration>, body: Vec<u8> },
    Smtp { code: u16, text: String },
    Rejected { accepted: usize, rejections: Vec<Rejection> },
    Exit { code: Option<i32>, stdout: Vec<u8>, stderr: Vec<u8> },
    Nothing(String),
}

impl DeliveryResponse {
    /// Describes the response without its text, which may repeat the notification.
    fn summary(&self) -> String {
        match self {
            DeliveryResponse::Http { status, .. } => format!("HTTP {status}"),
            DeliveryResponse::Smtp { code, .. } => format!("SMTP {code}"),
            DeliveryResponse::Rejected { accepted, rejections } => {
                format!("SMTP, {accepted} recipients accepted and {} rejected", rejections.len())
            }
            DeliveryResponse::Exit { code: Some(code), .. } => format!("exit code {code}"),
            DeliveryResponse::Exit { code: None, .. } => "killed by a signal".to_owned(),
            DeliveryResponse::Nothing(why) => format!("none: {why}"),
        }
    }

    fn answer(&self) -> Answer<'_> {
        match self {
            DeliveryResponse::Http { status, retry_after, body } => {
                Answer::Http { status: *status, retry_after: *retry_after, body }
            }
            DeliveryResponse::Smtp { code, text } => Answer::Smtp { code: *code, text },
            DeliveryResponse::Rejected { accepted, rejections } => Answer::Rejected { accepted: *accepted, rejections },
            DeliveryResponse::Exit { code, stdout, stderr } => Answer::Exit { code: *code, stdout, stderr },
            DeliveryResponse::Nothing(why) => Answer::Nothing(why),
        }
    }
}

/// Notifies one receiver and reports the outcome to `calls`. `first` is the receiver's handle for the first message of
/// the notification thread.
pub(super) fn deliver(
    receivers: Arc<Receivers>,
    courier: Courier,
    receiver: String,
    id: NoticeId,
    notice: Notice,
    first: Option<String>,
    calls: &CallQueue,
) {
    let calls_back = calls.clone();
    let work = move || {
        let outcome = courier.attempt(&receivers, &receiver, &notice, first.as_deref());
        // A stopping node does not wait for its receivers.
        calls_back.send(Call::Outcome(id, outcome));
    };
    if let Err(error) = std::thread::Builder::new().name("vigil-deliver".to_owned()).spawn(work) {
        let _ = calls.try_send(Call::Outcome(id, Outcome::Failed(None, error.to_string())));
    }
}

fn attempt(
    receivers: &Receivers,
    outbound: &Outbound,
    receiver: &str,
    notice: &Notice,
    first: Option<&str>,
) -> Outcome {
    // The title and labels come from events, and the receiver's address may be a secret, so they are not logged.
    let span =
        tracing::debug_span!("notification", id = notice.id, receiver, rule = notice.rule, status = ?notice.status);
    let _entered = span.enter();
    let (known, address) = match receivers.resolve(receiver) {
        Ok(resolved) => resolved,
        Err(why) => {
            tracing::debug!(why, "this node cannot send to the receiver");
            return Outcome::Refused(why.to_owned());
        }
    };
    let notice = &Notice { address: address.map(str::to_owned).or(notice.address.clone()), ..notice.clone() };
    tracing::debug!(incidents = ?notice.incidents, "sending a notification");
    if notice.reopens {
        let closed = exchange(known, outbound, &Notice { status: Status::Resolved, ..notice.clone() }, first);
        if !matches!(closed, Outcome::Delivered(_)) {
            return closed;
        }
    }
    exchange(known, outbound, notice, first)
}

fn exchange(receiver: &Receiver, outbound: &Outbound, notice: &Notice, first: Option<&str>) -> Outcome {
    let began = Instant::now();
    let response = match receiver.send(notice, clock::now(), first) {
        Ok(delivery) => perform(delivery, outbound),
        // Another member's settings may still have them.
        Err(error @ AddressError::Removed) => return Outcome::Failed(None, error.to_string()),
        Err(error) => return Outcome::Refused(error.to_string()),
    };
    let mut outcome = receiver.outcome(&response.answer());
    if let Some(address) = &notice.address {
        // The reason is recorded, where personal data could not be erased.
        outcome = outcome.map_reason(|why| why.replace(address, "***"));
    }
    for name in notice.members.iter().chain([notice]).flat_map(|part| &part.acknowledged_by) {
        outcome = outcome.without_name(name);
    }
    let result = match &outcome {
        Outcome::Delivered(_) => "delivered a notification",
        Outcome::Partial(_) => "a notification has reached only some recipients",
        Outcome::Failed(..) => "a notification failed and may be tried again",
        Outcome::Refused(_) => "the receiver refused a notification for good",
    };
    tracing::debug!(response = response.summary(), ms = began.elapsed().as_millis(), "{result}");
    outcome
}

fn perform(delivery: Delivery, outbound: &Outbound) -> DeliveryResponse {
    match delivery {
        Delivery::Http(request) => http::send(&request, outbound),
        Delivery::Mail(mail) => mail::send(&mail, outbound),
        Delivery::Command(command) => command::run(&command),
    }
}
