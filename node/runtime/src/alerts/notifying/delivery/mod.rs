//! Delivers notifications, each on its own thread so that a hanging receiver blocks nothing else.

mod command;
mod http;
mod mail;

use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::Sender;
use vigil_model::NoticeId;
use vigil_respond::channel::{Answer, Delivery, Receivers};
use vigil_respond::{Notice, Outcome};

use super::Call;
use crate::os::clock;

/// Timeout for a receiver, or for each reply of a mail server. The notifier waits slightly longer.
const TIME_LIMIT: Duration = Duration::from_secs(15);
/// Maximum number of response bytes read.
const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// A receiver's response, or a program's output.
enum DeliveryResponse {
    Http { status: u16, retry_after: Option<String>, body: Vec<u8> },
    Smtp { code: u16, text: String },
    Exit { code: Option<i32>, stdout: Vec<u8>, stderr: Vec<u8> },
    Nothing(String),
}

impl DeliveryResponse {
    /// Describes the response without its text, which may repeat the notification.
    fn summary(&self) -> String {
        match self {
            DeliveryResponse::Http { status, .. } => format!("HTTP {status}"),
            DeliveryResponse::Smtp { code, .. } => format!("SMTP {code}"),
            DeliveryResponse::Exit { code: Some(code), .. } => format!("exit code {code}"),
            DeliveryResponse::Exit { code: None, .. } => "killed by a signal".to_owned(),
            DeliveryResponse::Nothing(why) => format!("none: {why}"),
        }
    }

    fn answer(&self) -> Answer<'_> {
        match self {
            DeliveryResponse::Http { status, retry_after, body } => {
                Answer::Http { status: *status, retry_after: retry_after.as_deref(), body }
            }
            DeliveryResponse::Smtp { code, text } => Answer::Smtp { code: *code, text },
            DeliveryResponse::Exit { code, stdout, stderr } => Answer::Exit { code: *code, stdout, stderr },
            DeliveryResponse::Nothing(why) => Answer::Nothing(why),
        }
    }
}

/// Notifies one receiver and reports the outcome to `calls`. `first` is the receiver's handle for the first message of
/// the notification thread.
pub(super) fn deliver(
    receivers: Arc<Receivers>,
    receiver: String,
    id: NoticeId,
    notice: Notice,
    first: Option<String>,
    calls: &Sender<Call>,
) {
    let calls_back = calls.clone();
    let work = move || {
        let outcome = attempt(&receivers, &receiver, &notice, first.as_deref());
        // A stopping node does not wait for its receivers.
        let _ = calls_back.send(Call::Outcome(id, outcome));
    };
    if let Err(error) = std::thread::Builder::new().name("vigil-deliver".to_owned()).spawn(work) {
        let _ = calls.try_send(Call::Outcome(id, Outcome::Failed(None, error.to_string())));
    }
}

/// Sends a notification once and waits for the response.
pub(super) fn attempt(receivers: &Receivers, receiver: &str, notice: &Notice, first: Option<&str>) -> Outcome {
    // The title and labels come from events, and the receiver's address may be a secret, so they are not logged.
    let span =
        tracing::debug_span!("notification", id = notice.id, receiver, rule = notice.rule, status = ?notice.status);
    let _entered = span.enter();
    let Some(known) = receivers.get(receiver) else {
        tracing::debug!("the receiver is not in the settings of this node");
        return Outcome::Refused("there is no such receiver in the settings of this node".to_owned());
    };
    tracing::debug!(incidents = ?notice.incidents, "sending a notification");
    let began = Instant::now();
    let response = perform(known.send(notice, clock::now(), first));
    let outcome = known.outcome(&response.answer());
    let result = match &outcome {
        Outcome::Delivered(_) => "delivered a notification",
        Outcome::Failed(..) => "a notification failed and may be tried again",
        Outcome::Refused(_) => "the receiver refused a notification for good",
    };
    tracing::debug!(response = response.summary(), ms = began.elapsed().as_millis(), "{result}");
    outcome
}

fn perform(delivery: Delivery) -> DeliveryResponse {
    match delivery {
        Delivery::Http(request) => http::send(&request),
        Delivery::Mail(mail) => mail::send(&mail),
        Delivery::Command(command) => command::run(&command),
    }
}
