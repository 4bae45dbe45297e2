//! Carries the messages that no route causes: those of workflows, approvals, handovers and explanations.
//!
//! They share the pace, the fallbacks and the incidents about broken receivers with all other notifications. Their
//! sender keeps them until they are delivered, because their text may have to be erased, which findings cannot be.

use vigil_model::{Hash, NoticeId, Timestamp, TopicId};

use super::outcome::failure;
use super::pacing::RETRY_AFTER_MAX;
use super::topic::Topic;
use super::{Effect, Notifier, Outcome};
use crate::action::NoticeRecord;
use crate::notice::{Notice, Status};

/// Identifies a message in all its attempts, on every member.
#[derive(Clone, Debug)]
pub struct Envelope {
    topic: TopicId,
    channel: String,
    kind: MessageKind,
    /// The channels that have accepted it, but could not deliver it.
    lost_by: Vec<String>,
}

/// A message that a provider has accepted. It is kept in memory until the provider knows the result.
#[derive(Debug)]
pub struct KeptMessage {
    pub envelope: Envelope,
    pub notice: Notice,
}

/// Decides which fallbacks may carry a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageKind {
    Page,
    /// No fallback can close an alert at a paging service.
    Resolution,
    /// It is not worth waking anybody.
    Information,
    /// Like information, but a person's other contact methods may carry it too.
    Question,
}

/// What to do with a message now.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Dispatch {
    /// Send it through this channel, and pass the outcome to [`Notifier::settle`].
    Via(String),
    /// The channel's pace or `Retry-After` holds it back for so many milliseconds.
    Wait(i64),
}

impl Envelope {
    pub fn new(id: &str, channel: &str, kind: MessageKind) -> Envelope {
        let hash = Hash::of("vigil message v1", format!("{id}\n{channel}").as_bytes());
        Envelope {
            topic: TopicId(std::array::from_fn(|at| hash.0[at])),
            channel: channel.to_owned(),
            kind,
            lost_by: Vec::new(),
        }
    }

    pub fn channel(&self) -> &str {
        &self.channel
    }

    fn topic(&self) -> Topic {
        Topic {
            message: Some(self.kind),
            lost_by: self.lost_by.clone(),
            ..Topic::new(self.topic, None, self.channel.clone())
        }
    }

    fn record(&self, via: &str) -> NoticeRecord {
        let id = NoticeId(self.topic.0);
        NoticeRecord {
            notice: id,
            thread: id,
            topic: self.topic,
            receiver: self.channel.clone(),
            via: via.to_owned(),
            status: Status::Firing,
            repeat: 0,
            rank: 0,
            tries: 0,
            notified: Vec::new(),
        }
    }
}

impl Notifier {
    /// Chooses the channel for the next attempt at a message.
    pub fn dispatch(&mut self, envelope: &Envelope, now: Timestamp) -> Dispatch {
        self.obstacles.forget(now);
        let via = self.via(&envelope.topic(), now).to_owned();
        match self.pacer.admit_message(&via, now) {
            Ok(()) => Dispatch::Via(via),
            Err(free_at) => Dispatch::Wait(free_at.millis() - now.millis() + 1),
        }
    }

    /// Takes the outcome of an attempt. Returns what it means for the sender, or `None` if a fallback is to be tried now.
    pub fn settle(
        &mut self,
        envelope: &Envelope,
        notice: Notice,
        via: &str,
        outcome: Outcome,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Option<Outcome> {
        let record = envelope.record(via);
        let mut failure = failure(&record, 1);
        let why = match &outcome {
            Outcome::Delivered(handle) => {
                self.obstacles.note_success(envelope.topic, via);
                self.end_outage(envelope.topic, via, now, effects);
                if let Some(accepted) = self.await_receipt(&record, handle, self.me, now, now) {
                    accepted.message = Some(KeptMessage { envelope: envelope.clone(), notice });
                }
                return Some(outcome);
            }
            Outcome::Partial(_) => return Some(outcome),
            Outcome::Refused(why) => {
                failure.refused = true;
                why.clone()
            }
            Outcome::Failed(retry_after, why) => {
                failure.pause_ms = retry_after.unwrap_or(0).clamp(0, RETRY_AFTER_MAX) as u32;
                failure.down = self.obstacles.shows_outage(&failure, now);
                self.pacer.note_failure(via, now);
                why.clone()
            }
        };
        self.obstacles.note_failure(&failure, self.me, now);
        self.record_failure(failure, why, now, effects);

        let topic = envelope.topic();
        match outcome {
            Outcome::Refused(why) if self.is_refused(&topic, now) => Some(Outcome::Refused(why)),
            _ if self.via(&topic, now) != via => None,
            // Another member may be accepted.
            Outcome::Refused(why) => Some(Outcome::Failed(None, why)),
            failed => Some(failed),
        }
    }

    /// Returns a message that `via` could not deliver, if another channel can repeat it.
    pub(super) fn redirect(&self, mut message: KeptMessage, via: &String, now: Timestamp) -> Option<KeptMessage> {
        if message.envelope.lost_by.contains(via) {
            return None;
        }
        message.envelope.lost_by.push(via.clone());
        let topic = message.envelope.topic();
        (!self.has_lost(&topic, self.via(&topic, now))).then_some(message)
    }
}
