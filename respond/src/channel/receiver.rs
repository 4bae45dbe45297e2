//! Receivers: the configured destinations of notifications.

use std::collections::BTreeMap;
use std::fmt;

use vigil_model::Timestamp;

use super::answer::Answer;
use super::delivery::Delivery;
use super::secret::Secret;
use super::text::{clip, one_line, plain};
use super::{Channel, Outgoing};
use crate::limits::{NOTICE_ITEMS_MAX, NOTICE_LABEL_CHARACTERS_MAX, NOTICE_TEXT_CHARACTERS_MAX};
use crate::template::Templates;
use crate::{Notice, Outcome};

/// All configured receivers.
#[derive(Debug, Default)]
pub struct Receivers {
    /// Keyed by [`Receiver::id`].
    pub(super) all: BTreeMap<String, Receiver>,
}

/// One channel of a named receiver. It is notified, retried and recorded independently of the name's other channels.
pub struct Receiver {
    /// The id under which notifications are recorded. It is the name if that has one channel; otherwise the kind is
    /// appended, and a number from the second of a kind on: `night/slack`, `night/slack-2`.
    pub id: String,
    pub(super) channel: Box<dyn Channel>,
    pub(super) templates: Templates,
    /// Secrets to redact from errors.
    pub(super) secrets: Vec<Secret>,
}

impl Receivers {
    /// Returns the receiver with this [`Receiver::id`].
    pub fn get(&self, id: &str) -> Option<&Receiver> {
        self.all.get(id)
    }
}

impl Receiver {
    /// Builds the delivery for a notification. `now` is the time of this attempt. `first` is the handle returned for
    /// the thread's first notification, if known; later ones are sent as replies to it.
    ///
    /// # Panics
    ///
    /// If the notification's `id` or `thread` is not 1 to 64 letters and digits. They are used in headers and URLs.
    pub fn send(&self, notice: &Notice, now: Timestamp, first: Option<&str>) -> Delivery {
        let notice = &bounded(notice);
        self.channel.send(&Outgoing { notice, rendered: self.templates.render(notice), now, first })
    }

    /// Interprets the response to [`Receiver::send`], redacting the configured secrets from error messages.
    pub fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        let hide = |why: String| self.secrets.iter().fold(why, |why, secret| secret.hide(&why));
        match self.channel.outcome(answer) {
            Outcome::Delivered(handle) => Outcome::Delivered(handle),
            Outcome::Failed(wait, why) => Outcome::Failed(wait, hide(why)),
            Outcome::Refused(why) => Outcome::Refused(hide(why)),
        }
    }
}

impl fmt::Debug for Receiver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({:?})", self.id, self.templates)
    }
}

/// Returns the notification with all text from events and rules truncated and stripped of control characters. Incidents
/// and nodes are kept whole, so that they can be counted.
fn bounded(notice: &Notice) -> Notice {
    let is_id = |id: &str| (1..=64).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_alphanumeric());
    assert!(is_id(&notice.id) && is_id(&notice.thread), "ids of notices are letters and digits");
    let label = |text: &str| clip(&one_line(text), NOTICE_LABEL_CHARACTERS_MAX);
    let labels = |labels: &BTreeMap<String, String>| {
        let some = labels.iter().take(NOTICE_ITEMS_MAX);
        some.map(|(name, value)| (label(name), label(value))).collect()
    };
    Notice {
        title: label(&notice.title),
        description: clip(&plain(&notice.description), NOTICE_TEXT_CHARACTERS_MAX),
        labels: labels(&notice.labels),
        machines: labels(&notice.machines),
        evidence: notice.evidence.iter().copied().take(NOTICE_ITEMS_MAX).collect(),
        acknowledged_by: notice.acknowledged_by.iter().take(NOTICE_ITEMS_MAX).map(|name| label(name)).collect(),
        ..notice.clone()
    }
}
