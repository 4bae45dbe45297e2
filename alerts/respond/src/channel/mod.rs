//! Notification channels: how each one formats a notification and interprets the receiver's response.
//!
//! A channel only builds and parses bytes; the runtime does the IO. To add one, add a file here and an entry to
//! [`KINDS`].

mod alertmanager;
mod answer;
mod callback;
mod command;
mod delivery;
mod discord;
mod email;
mod facts;
mod letter;
mod links;
mod matrix;
mod mattermost;
mod mime;
mod ntfy;
mod opsgenie;
mod pace;
mod pagerduty;
mod read;
mod receiver;
mod recipient;
mod secret;
mod settings;
mod slack;
mod teams;
mod telegram;
#[cfg(test)]
pub(crate) mod testing;
pub mod text;
mod twilio;
mod webhook;

use vigil_model::Timestamp;

use crate::template::{RenderedText, Templates};
use crate::{Notice, Outcome, Status};
pub(crate) use read::{is_name, pace_of, warning, with_main_key};
use settings::Settings;

pub use answer::{Answer, Rejection};
pub use callback::{Author, Callback, Intent, Receipt, Reply, ReplyCode, Service, Subject, Verified};
pub use delivery::{Command, Delivery, Login, Mail, Relay, Request, Security};
pub use letter::Letter;
pub(crate) use pace::Pace;
pub use read::{lacks_recipient, split};
pub use receiver::{Receiver, Receivers};
pub use recipient::{AddressError, RecipientKey};
pub(crate) use secret::{redact, telling_parts};
pub use text::escaped;
pub use twilio::twiml_response;

/// A notification that is about to be sent.
struct Outgoing<'a> {
    /// The notification, truncated to the limits in `model::limits`.
    notice: &'a Notice,
    /// Its rendered title and text.
    rendered: RenderedText,
    /// The time of this attempt.
    now: Timestamp,
    /// The receiver's handle for the first message of this thread, if one was sent.
    first: Option<&'a str>,
    /// Its recipients. Never empty for a kind of channel that needs one.
    to: Vec<&'a str>,
    templates: &'a Templates,
}

impl Outgoing<'_> {
    /// Returns the recipient, for a kind of channel that has exactly one.
    fn recipient(&self) -> &str {
        self.to.first().copied().unwrap_or_default()
    }

    /// Returns green or red as RGB.
    fn color(&self) -> u32 {
        if self.notice.status == Status::Resolved { 0x2e7d32 } else { 0xc62828 }
    }
}

/// A configured notification channel.
trait Channel: Send + Sync {
    /// Builds the delivery for a notification.
    fn send(&self, outgoing: &Outgoing<'_>) -> Delivery;

    /// Whether it shows the whole text of each incident in a notification.
    fn details_each_incident(&self) -> bool {
        false
    }

    /// Interprets the receiver's response.
    fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        answer.checked_outcome()
    }

    /// Builds the request that asks what became of a message, if the provider can tell.
    fn inquiry(&self, _handle: &str) -> Option<Request> {
        None
    }

    /// Reads the response to an inquiry. Returns `None` while the result is not known.
    fn receipt(&self, _answer: &Answer<'_>) -> Option<Receipt> {
        None
    }

    /// Returns the mail server and the sender's address, if it sends mail.
    fn mail_server(&self) -> Option<(&Relay, &str)> {
        None
    }

    /// Reads a callback. Returns `None` unless it is signed with this channel's secret.
    fn verify(&self, _callback: &Callback<'_>) -> Option<Verified> {
        None
    }
}

/// A kind of channel.
struct Kind {
    /// Its name in the settings.
    name: &'static str,
    /// The key to which a scalar shorthand for the settings is assigned.
    main: &'static str,
    /// The key without which it only serves people's contact methods.
    recipient: Option<&'static str>,
    pace: Pace,
    /// Parses its settings. Returns `None` after an error.
    make: fn(&mut Settings<'_, '_>) -> Option<Box<dyn Channel>>,
}

const KINDS: [Kind; 14] = [
    webhook::KIND,
    slack::KIND,
    pagerduty::KIND,
    opsgenie::KIND,
    telegram::KIND,
    teams::KIND,
    discord::KIND,
    mattermost::KIND,
    matrix::KIND,
    ntfy::KIND,
    twilio::SMS,
    twilio::VOICE,
    email::KIND,
    command::KIND,
];

/// Returns the names of the kinds of channel.
pub fn kind_names() -> impl Iterator<Item = &'static str> {
    KINDS.into_iter().map(|kind| kind.name)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::testing::{NOW, exchange, hostile, notice, receiver, sent};
    use super::*;

    const SETTINGS: [(&str, &str); 15] = [
        ("webhook", "'http://a/'"),
        ("webhook", "{url: 'http://a/', format: alertmanager}"),
        ("slack", "'http://a/'"),
        ("pagerduty", "key"),
        ("opsgenie", "key"),
        ("telegram", "{token: '1:a', chat: 5}"),
        ("teams", "'http://a/'"),
        ("email", "{server: a, from: a@example.com, to: b@example.com}"),
        ("command", "/bin/true"),
        ("discord", "'http://a/'"),
        ("mattermost", "'http://a/'"),
        ("matrix", "{api: 'http://a/', token: t0ken, room: '!r:a'}"),
        ("ntfy", "ops"),
        ("sms", "{account: AC1, token: t0ken, from: Vigil, to: '+15555550101'}"),
        ("voice", "{account: AC1, token: t0ken, from: '+15555550100', to: '+15555550101'}"),
    ];

    #[test]
    fn every_written_notification_links_to_runbook_and_acknowledgement() {
        let runbook = Some("https://wiki/ssh".to_owned());
        let notice = Notice { runbook, acknowledge_url: Some("https://vigil/ack".to_owned()), ..hostile() };
        for (kind, settings) in SETTINGS.into_iter().filter(|(kind, _)| *kind != "voice") {
            let sent = sent(kind, settings, &notice);
            assert!(sent.contains("https://wiki/ssh") && sent.contains("https://vigil/ack"), "{sent}");
        }
    }

    #[test]
    fn no_service_confirms_with_a_web_page_or_an_error() {
        for (kind, settings) in SETTINGS.into_iter().filter(|(kind, _)| *kind != "webhook") {
            let outcomes = exchange(kind, settings, &[(200, "\n<!DOCTYPE html>Sign in"), (200, r#"{"ok":false}"#)]);
            assert!(!outcomes.contains("Delivered"), "{kind}: {outcomes}");
        }
    }

    #[test]
    fn the_address_of_a_person_replaces_the_recipients() {
        let to = |address: &str| Notice { address: Some(address.to_owned()), ..notice() };
        let mail = sent("email", "{server: a, from: a@example.com, to: team@example.com}", &to("ann@example.com"));
        assert!(mail.contains("To: ann@example.com") && !mail.contains("team@"), "{mail}");

        let for_people = receiver("email", "{server: a, from: a@example.com}");
        assert_eq!(for_people.send(&notice(), NOW, None), Err(AddressError::Missing("to")));
        assert!(matches!(for_people.send(&to("a@b\r\nBcc: c@d"), NOW, None), Err(AddressError::Malformed(_))));
        assert_eq!(receiver("discord", "'http://a/'").send(&to("ann"), NOW, None), Err(AddressError::Fixed));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(24))]
        #[test]
        fn any_text_can_be_sent(texts in proptest::collection::vec("[\\x00-\\x7f]{0,9}|\\PC{0,300}", 6), times in 1..100usize) {
            let labels = texts.windows(2).map(|pair| (pair[0].clone(), pair[1].repeat(times))).collect();
            let (title, description) = (texts[0].repeat(times), texts[1].repeat(times));
            let notice = Notice { title, description, labels, ..notice() };
            for (kind, settings) in SETTINGS {
                // That it can be rendered proves that it is valid JSON or text.
                let length = sent(kind, settings, &notice).len();
                prop_assert!(length < 256 * 1024, "{kind}: {length}");
            }
        }
    }
}
