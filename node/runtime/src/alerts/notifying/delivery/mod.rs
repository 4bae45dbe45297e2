//! Delivers notifications, each on its own thread so that a hanging receiver blocks nothing else.

mod command;
mod http;
mod mail;

use std::sync::Arc;
use std::time::Duration;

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
    let Some(known) = receivers.get(receiver) else {
        return Outcome::Refused("there is no such receiver in the settings of this node".to_owned());
    };
    known.outcome(&perform(known.send(notice, clock::now(), first)).answer())
}

fn perform(delivery: Delivery) -> DeliveryResponse {
    match delivery {
        Delivery::Http(request) => http::send(&request),
        Delivery::Mail(mail) => mail::send(&mail),
        Delivery::Command(command) => command::run(&command),
    }
}
