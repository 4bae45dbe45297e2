//! Receivers: the configured destinations of notifications.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use vigil_model::Timestamp;
use vigil_net::Secret;

use super::answer::Answer;
use super::callback::{Callback, Receipt, Verified};
use super::delivery::{Delivery, Request};
use super::recipient::{AddressError, Recipients};
use super::secret::{redact, telling_parts};
use super::text::{clip, one_line, plain};
use super::{Channel, Kind, Outgoing, links};
use crate::limits::{NOTICE_ITEMS_MAX, NOTICE_LABEL_CHARACTERS_MAX, NOTICE_TEXT_CHARACTERS_MAX};
use crate::people::Method;
use crate::template::Templates;
use crate::{Notice, Outcome};

/// All configured receivers.
#[derive(Clone, Debug, Default)]
pub struct Receivers {
    /// Keyed by [`Receiver::id`].
    pub(super) all: BTreeMap<String, Arc<Receiver>>,
    /// People's channels. Here `via` is the id of the channel that sends.
    pub(super) personal: BTreeMap<String, Method>,
    /// Why this node cannot send through a channel.
    pub(super) unavailable: BTreeMap<String, String>,
}

/// One channel of a named receiver. It is notified, retried and recorded independently of the name's other channels.
pub struct Receiver {
    /// The id under which notifications are recorded. It is the name if that has one channel; otherwise the kind is
    /// appended, and a number from the second of a kind on: `night/slack`, `night/slack-2`.
    pub id: String,
    pub(super) kind: &'static Kind,
    pub(super) urls: Vec<Secret>,
    pub(super) recipients: Recipients,
    pub(super) channel: Box<dyn Channel>,
    pub(super) templates: Templates,
    /// Secrets to redact from errors.
    pub(super) secrets: Vec<Secret>,
}

impl Receivers {
    /// Returns the receiver with this [`Receiver::id`].
    pub fn get(&self, id: &str) -> Option<&Receiver> {
        self.resolve(id).ok().map(|(receiver, _)| receiver)
    }

    /// Returns the receiver that sends for a channel, with the address if the channel is a person's; or else the reason
    /// why this node cannot send.
    pub fn resolve(&self, id: &str) -> Result<(&Receiver, Option<&str>), &str> {
        let method = self.personal.get(id);
        match self.all.get(method.map_or(id, |method| &method.via)) {
            Some(receiver) => Ok((receiver, method.map(|method| method.address.as_str()))),
            None => Err(self
                .unavailable
                .get(id)
                .map_or("there is no such receiver in the settings of this node", String::as_str)),
        }
    }

    pub(crate) fn shared(&self, id: &str) -> Option<Arc<Receiver>> {
        self.all.get(id).cloned()
    }

    pub(crate) fn insert(&mut self, receiver: Arc<Receiver>) {
        self.all.insert(receiver.id.clone(), receiver);
    }

    pub(crate) fn insert_personal(&mut self, id: &str, provider: &str, address: &str) {
        self.personal.insert(id.to_owned(), Method { via: provider.to_owned(), address: address.to_owned() });
    }

    pub(crate) fn mark_unavailable(&mut self, id: &str, why: String) {
        self.unavailable.insert(id.to_owned(), why);
    }

    /// Returns the channels whose secret has signed a callback, each with what the callback means to it.
    pub fn verify(&self, callback: &Callback<'_>) -> Vec<(&Receiver, Verified)> {
        self.all.values().filter_map(|receiver| Some((&**receiver, receiver.channel.verify(callback)?))).collect()
    }
}

impl Receiver {
    /// Returns its kind, such as `sms`.
    pub fn kind(&self) -> &'static str {
        self.kind.name
    }

    /// Returns every URL that it connects to, or below which it does.
    pub fn urls(&self) -> &[Secret] {
        &self.urls
    }

    /// Returns the recipients in its settings.
    pub fn recipients(&self) -> &[String] {
        &self.recipients.own
    }

    /// Checks that it can send to a person with this address.
    pub fn check_address(&self, address: &str) -> Result<(), AddressError> {
        self.recipients.check(address)
    }

    /// Builds the delivery for a notification. `now` is the time of this attempt. `first` is the handle returned for
    /// the thread's first notification, if known; later ones are sent as replies to it.
    ///
    /// # Panics
    ///
    /// If the notification's `id` or `thread` is not 1 to 64 letters and digits. They are used in headers and URLs.
    pub fn send(&self, notice: &Notice, now: Timestamp, first: Option<&str>) -> Result<Delivery, AddressError> {
        let notice = &bounded(notice);
        let to = self.recipients.of(notice)?;
        if let Some(key) = self.kind.recipient
            && to.is_empty()
        {
            return Err(AddressError::Missing(key));
        }
        let templates = &self.templates;
        Ok(self.channel.send(&Outgoing { notice, rendered: templates.render(notice), now, first, to, templates }))
    }

    /// Interprets the response to [`Receiver::send`], redacting the configured secrets from error messages.
    pub fn outcome(&self, answer: &Answer<'_>) -> Outcome {
        let parts = self.secrets.iter().flat_map(|secret| telling_parts(secret.reveal())).map(Secret::new);
        let hidden: Vec<Secret> = self.secrets.iter().cloned().chain(parts).collect();
        let hide = |why: String| hidden.iter().fold(why, |why, secret| redact(secret, &why));
        self.channel.outcome(answer).map_reason(hide)
    }

    /// Builds the request that asks what became of the message with this handle, if the provider can tell.
    pub fn inquiry(&self, handle: &str) -> Option<Request> {
        self.channel.inquiry(handle)
    }

    /// Whether it shows the whole text of each of the [`Notice::members`].
    pub fn details_each_incident(&self) -> bool {
        self.channel.details_each_incident()
    }

    /// Interprets the response to [`Receiver::inquiry`]. Returns `None` while the result is not known.
    pub fn receipt(&self, answer: &Answer<'_>) -> Option<Receipt> {
        self.channel.receipt(answer)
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
        runbook: notice.runbook.as_deref().and_then(links::checked),
        members: notice.members.iter().take(NOTICE_ITEMS_MAX).map(bounded).collect(),
        ..notice.clone()
    }
}
