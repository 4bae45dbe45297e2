//! What remains to be done after a notification was sent: a mail to the recipients that the server deferred, or an
//! acknowledgement to a receiver that escalates on its own.
//!
//! Like notifications, follow-ups are computed from the records, and the members take turns. Each has a topic of its own,
//! so one that keeps failing blocks no notification.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, NoticeId, Timestamp, TopicId};

use super::delivery_state::{ATTEMPT, DeliveryState, Flight, FlightStage};
use super::outcome::LOSS_TOPIC;
use super::topic::Thread;
use super::{Effect, Notifier, earliest, render};
use crate::action::{Failure, FollowUp, NoticeRecord};
use crate::channel::RecipientKey;
use crate::incidents::{Incident, State};
use crate::limits::recent_since;
use crate::notice::Status;
use crate::settings::Receiver;

/// Milliseconds before a deferred recipient is first tried again.
const FIRST_RETRY: i64 = 1_000;

/// The fold of the follow-up records, by their topic. It does not depend on their order.
#[derive(Debug, Default)]
pub(super) struct FollowUps {
    mails: BTreeMap<TopicId, PartialMail>,
    /// When each acknowledgement was last passed on.
    acknowledgements: BTreeMap<TopicId, Timestamp>,
    /// The sent notifications that will never reach one of their recipients.
    losses: BTreeMap<NoticeId, Loss>,
}

#[derive(Debug)]
struct Loss {
    known_at: Timestamp,
    /// False if a call was merely not taken.
    is_refusal: bool,
}

/// How many of its recipients a sent notification has reached, as far as is known.
#[derive(PartialEq, Eq)]
pub enum Reach {
    /// Nothing is known but that the receiver has accepted it.
    Unreported,
    Everyone,
    Partial,
    NoOne,
}

#[derive(Debug)]
struct PartialMail {
    record: NoticeRecord,
    remaining: BTreeSet<RecipientKey>,
    since: Timestamp,
}

/// A follow-up that is due.
pub(super) struct Task {
    record: NoticeRecord,
    kind: FollowUp,
    /// Most severe first; never empty.
    incidents: Vec<Incident>,
}

/// Returns the topic of the follow-up to the notification with this number in a thread.
fn topic(thread: NoticeId, repeat: u32) -> TopicId {
    let hash = Hash::of("vigil follow-up v1", &[&thread.0[..], &repeat.to_le_bytes()].concat());
    TopicId(std::array::from_fn(|at| hash.0[at]))
}

/// Returns the record of the follow-up to a notification.
pub(super) fn record_after(sent: &NoticeRecord) -> NoticeRecord {
    NoticeRecord { topic: topic(sent.thread, sent.repeat), ..sent.clone() }
}

impl FollowUps {
    pub(super) fn add(&mut self, record: &NoticeRecord, follow_up: &FollowUp, at: Timestamp) {
        match follow_up {
            FollowUp::Acknowledged => {
                let last = self.acknowledgements.entry(record.topic).or_insert(at);
                *last = at.max(*last);
            }
            FollowUp::Remaining(remaining) => {
                let new = || PartialMail { record: record.clone(), remaining: remaining.clone(), since: at };
                let mail = self.mails.entry(record.topic).or_insert_with(new);
                mail.remaining.retain(|key| remaining.contains(key));
                mail.since = mail.since.min(at);
            }
        }
    }

    pub(super) fn note_failure(&mut self, failure: &Failure, at: Timestamp) {
        if failure.topic == LOSS_TOPIC {
            self.losses.insert(failure.notice, Loss { known_at: at, is_refusal: failure.refused });
        }
    }

    pub(super) fn forget(&mut self, now: Timestamp) {
        let oldest = recent_since(now);
        self.mails.retain(|_, mail| mail.since >= oldest);
        self.acknowledgements.retain(|_, at| *at >= oldest);
        self.losses.retain(|_, loss| loss.known_at >= oldest);
    }

    pub(super) fn reach(&self, sent: &NoticeRecord) -> Reach {
        let has_loss = self.losses.contains_key(&sent.notice);
        match self.mails.get(&topic(sent.thread, sent.repeat)) {
            Some(mail) if has_loss || !mail.remaining.is_empty() => Reach::Partial,
            None if has_loss => Reach::NoOne,
            None => Reach::Unreported,
            Some(_) => Reach::Everyone,
        }
    }

    pub(super) fn has_losses(&self) -> bool {
        !self.losses.is_empty()
    }

    pub(super) fn is_undeliverable(&self, sent: &NoticeRecord) -> bool {
        self.losses.get(&sent.notice).is_some_and(|loss| loss.is_refusal) && self.reach(sent) == Reach::NoOne
    }

    /// Returns when an acknowledgement was last passed on after this notification.
    fn acknowledged_at(&self, thread: NoticeId, repeat: u32) -> Option<Timestamp> {
        self.acknowledgements.get(&topic(thread, repeat)).copied()
    }
}

impl Notifier {
    /// Returns the follow-ups that are due, by their topic.
    pub(super) fn follow_up_tasks(&self, surveyed: &[Incident], now: Timestamp) -> BTreeMap<TopicId, Task> {
        let mails = self.follow_ups.mails.values().filter_map(|mail| self.mail_task(mail, now));
        let threads = self.acknowledged_threads(surveyed).into_iter();
        let acknowledgements = threads.filter_map(|thread| self.acknowledgement_task(thread, now));
        mails.chain(acknowledgements).map(|task| (task.record.topic, task)).collect()
    }

    fn mail_task(&self, mail: &PartialMail, now: Timestamp) -> Option<Task> {
        if mail.remaining.is_empty() || now > mail.since.plus_millis(self.settings.give_up_after) {
            return None;
        }
        let (_, latest) = self.incidents.sent_in(&mail.record.thread).next_back()?;
        // A later notification goes to all recipients again.
        let is_superseded = latest.repeat > mail.record.repeat;
        if is_superseded || !self.settings.receivers.contains_key(&mail.record.via) {
            return None;
        }
        let mut incidents = self.incidents_of(&mail.record.thread, now);
        incidents.retain(|incident| match mail.record.status {
            Status::Resolved => incident.state.is_over(),
            Status::Firing | Status::Acknowledged => incident.state == State::Open,
        });
        let kind = FollowUp::Remaining(mail.remaining.clone());
        (!incidents.is_empty()).then(|| Task { record: mail.record.clone(), kind, incidents })
    }

    /// Returns the threads in which a receiver that takes acknowledgements learned of an acknowledged incident.
    fn acknowledged_threads(&self, surveyed: &[Incident]) -> BTreeSet<NoticeId> {
        let acknowledged = surveyed.iter().filter(|incident| matches!(incident.state, State::Acknowledged(_)));
        let sent = acknowledged.flat_map(|incident| self.incidents.sent_about(&incident.names));
        sent.filter(|sent| self.takes_acknowledgements(&sent.via)).map(|sent| sent.thread).collect()
    }

    fn takes_acknowledgements(&self, via: &str) -> bool {
        self.settings.receivers.get(via).is_some_and(Receiver::takes_acknowledgements)
    }

    fn acknowledgement_task(&self, thread: NoticeId, now: Timestamp) -> Option<Task> {
        let (_, latest) = self.incidents.sent_in(&thread).next_back()?;
        if latest.status != Status::Firing || !self.takes_acknowledgements(&latest.via) {
            return None;
        }
        // The receiver has one alert for the whole thread, and must go on paging while any incident is unattended.
        let incidents = self.incidents_of(&thread, now);
        let is_acknowledged = incidents.iter().any(|incident| matches!(incident.state, State::Acknowledged(_)));
        if !is_acknowledged || incidents.iter().any(|incident| incident.state == State::Open) {
            return None;
        }
        // After an acknowledgement has timed out at the receiver, it needs the next one too.
        let woke = incidents.iter().filter_map(|incident| incident.woke).filter(|woke| *woke <= now).max();
        let is_known = self.follow_ups.acknowledged_at(thread, latest.repeat).is_some_and(|at| woke <= Some(at));
        (!is_known).then(|| Task { record: record_after(latest), kind: FollowUp::Acknowledged, incidents })
    }

    /// Whether this notification fires in a thread that the receiver may hold as acknowledged, where it would page no one.
    pub(super) fn reopens(&self, record: &NoticeRecord, now: Timestamp) -> bool {
        if record.status != Status::Firing || record.repeat == 0 || !self.takes_acknowledgements(&record.via) {
            return false;
        }
        // An acknowledgement that is still due may have arrived, with only its response or its record missing.
        self.follow_ups.acknowledged_at(record.thread, record.repeat - 1).is_some()
            || self.acknowledgement_task(record.thread, now).is_some()
    }

    /// Whether this node is passing on an acknowledgement, which would silence a notification that overtook it.
    pub(super) fn is_acknowledging(&self, thread: Thread) -> bool {
        let delivery = self.deliveries.get(&topic(thread.first, thread.sent.saturating_sub(1)));
        let flight = delivery.and_then(|delivery| delivery.flight.as_ref());
        flight.is_some_and(|flight| {
            flight.stage == FlightStage::Sending && flight.follow_up == Some(FollowUp::Acknowledged)
        })
    }

    /// Whether the next notification of a thread is due or in flight.
    fn has_news(&self, thread: &NoticeId) -> bool {
        let Some((_, latest)) = self.incidents.sent_in(thread).next_back() else { return false };
        self.deliveries.get(&latest.topic).is_some_and(DeliveryState::is_due)
    }

    /// Returns the incidents that were notified in a thread, most severe first.
    pub(super) fn incidents_of(&self, thread: &NoticeId, now: Timestamp) -> Vec<Incident> {
        let notified = self.incidents.sent_in(thread).flat_map(|(_, sent)| &sent.notified);
        let mut incidents = self.incidents.named(notified.map(|it| &it.incident), now);
        incidents.sort_by_key(|incident| (Reverse(incident.case.episode.severity), incident.case.episode.from));
        incidents
    }

    /// Sends the follow-ups for which it is this node's turn, and returns when to evaluate again.
    pub(super) fn follow_up(
        &mut self,
        tasks: &BTreeMap<TopicId, Task>,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Option<Timestamp> {
        let mut wake_at = None;
        for (topic, task) in tasks {
            let mut delivery = self.deliveries.remove(topic).unwrap_or_default();
            let known = effects.len();
            wake_at = earliest(wake_at, self.decide_follow_up(task, &mut delivery, now, effects));
            self.pacer.count(&effects[known..], now);
            self.deliveries.insert(*topic, delivery);
        }
        wake_at
    }

    fn decide_follow_up(
        &mut self,
        task: &Task,
        delivery: &mut DeliveryState,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) -> Option<Timestamp> {
        self.roster.as_ref()?;
        if delivery.flight.is_some() {
            return self.wait_for_flight(delivery, now, effects);
        }
        let record = &task.record;
        let is_own_thread = || task.incidents.iter().any(|incident| self.is_announced_here(&incident.names));
        if self.is_channel_covered(&record.via) && !is_own_thread() {
            return None;
        }
        // It might arrive after the news, and silence that too.
        if task.kind == FollowUp::Acknowledged && self.has_news(&record.thread) {
            return None;
        }
        let delay = if task.kind == FollowUp::Acknowledged { 0 } else { FIRST_RETRY };
        delivery.due_since.get_or_insert(now.plus_millis(delay));
        let turn = self.turn(&record.topic, delivery, &record.via, now)?;
        if now < turn.at {
            return Some(turn.at);
        }
        let incidents: Vec<&Incident> = task.incidents.iter().collect();
        let mut notice = Box::new(render::notice(record, &incidents, &self.settings));
        let on_success = match &task.kind {
            FollowUp::Acknowledged => {
                notice.status = Status::Acknowledged;
                FollowUp::Acknowledged
            }
            FollowUp::Remaining(remaining) => {
                notice.remaining = Some(remaining.clone());
                FollowUp::Remaining(BTreeSet::new())
            }
        };
        effects.push(Effect::Send { receiver: record.via.clone(), first: None, id: record.notice, notice });
        let stage = FlightStage::Sending;
        delivery.flight =
            Some(Flight { notice_record: record.clone(), since: now, stage, follow_up: Some(on_success) });
        Some(now.plus_millis(ATTEMPT))
    }
}
