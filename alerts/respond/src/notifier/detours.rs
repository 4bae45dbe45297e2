//! Chooses the channel for a notification, around those that refuse, are down or lose it.

use std::collections::BTreeSet;

use vigil_model::{Timestamp, TopicId};

use super::messages::MessageKind;
use super::survey::NotificationKind;
use super::topic::Topic;
use super::{Effect, Notifier};
use crate::action::{ActionKind, Decision, NoticeRecord};
use crate::escalation::person_of;
use crate::incidents::Case;
use crate::notice::Status;

/// Milliseconds for which each channel is tried in turn while all are down.
const ROTATE_EVERY: i64 = 60_000;

impl Notifier {
    /// Returns the first channel of a topic that is not known to fail.
    pub(super) fn via<'r>(&'r self, topic: &'r Topic, now: Timestamp) -> &'r str {
        // Any other channel has had the resolution already.
        if let Some(holder) = self.awaiting_resolution(topic, now).filter(|_| topic.only_closes()) {
            return holder;
        }
        let mut willing = self.candidates(topic, now);
        willing.retain(|via| !self.refuses(topic, via, now) && !self.has_lost(topic, via));
        if willing.is_empty() {
            // It is tried again when its refusal has expired.
            return &topic.receiver;
        }
        let is_resolution =
            topic.message == Some(MessageKind::Resolution) || self.awaiting_resolution(topic, now).is_some();
        if is_resolution && self.keeps_alerts_open(willing[0]) {
            return willing[0];
        }
        if topic.message.is_some() {
            // Its sender may have no attempt left for another member.
            willing.sort_by_key(|via| self.obstacles.refuses(topic.id, via, [&self.me].into_iter(), now));
        }
        let in_turn = willing[(now.millis() / ROTATE_EVERY).unsigned_abs() as usize % willing.len()];
        willing.into_iter().find(|via| !self.obstacles.is_down(topic.id, via, now)).unwrap_or(in_turn)
    }

    /// Returns the channels that may carry a topic, the preferred one first.
    fn candidates<'r>(&'r self, topic: &'r Topic, now: Timestamp) -> Vec<&'r str> {
        let settings = &self.settings;
        let mut candidates = vec![topic.receiver.as_str()];
        let mut followed = 0;
        while let Some(channel) = candidates.get(followed) {
            let fallback = settings.receivers.get(*channel).and_then(|receiver| receiver.fallback.as_ref());
            for next in fallback.and_then(|name| settings.names.get(name)).into_iter().flatten() {
                // Fallbacks may form a cycle.
                if !candidates.contains(&next.as_str()) {
                    candidates.push(next);
                }
            }
            followed += 1;
        }
        if topic.message == Some(MessageKind::Question)
            && let Some(person) = person_of(&topic.receiver).and_then(|id| settings.people.with_id(id))
        {
            candidates.extend(settings.channels_for_questions(person, now).filter(|via| *via != topic.receiver));
        }
        if matches!(topic.message, Some(MessageKind::Information | MessageKind::Question)) {
            let is_calm = |via: &str| settings.receivers.get(via).is_some_and(|receiver| !receiver.is_alarming());
            candidates.retain(|via| *via == topic.receiver || is_calm(via));
        }
        if topic.reports_broken_paging {
            candidates.extend(settings.stand_ins());
        }
        if let Some(holder) = self.awaiting_resolution(topic, now) {
            // The receiver, or its fallback, may have been removed since.
            candidates.retain(|via| *via != holder && settings.receivers.contains_key(*via));
            candidates.insert(0, holder);
        }
        candidates
    }

    fn keeps_alerts_open(&self, via: &str) -> bool {
        self.settings.present_or_former(via).is_some_and(|receiver| receiver.keeps_alerts_open())
    }

    /// Returns the channel that has the thread that is to be closed: a paging service, or else the first.
    fn awaiting_resolution(&self, topic: &Topic, now: Timestamp) -> Option<&str> {
        if !topic.entries.iter().all(|entry| entry.is_end() || matches!(entry.kind, NotificationKind::Nothing(_))) {
            return None;
        }
        let thread = topic.to_close()?.thread;
        let arrived = self
            .incidents
            .sent_in(&thread)
            .map(|(_, sent)| sent)
            .filter(|sent| !self.follow_ups.is_undeliverable(sent));
        let holders = arrived.map(|sent| sent.via.as_str()).filter(|via| self.settings.wants_resolved(via));
        holders.filter(|via| !self.incidents.is_closed(thread, via, now)).min_by_key(|via| !self.keeps_alerts_open(via))
    }

    fn sent_in_open_threads(&self, topic: &Topic) -> impl Iterator<Item = &NoticeRecord> {
        let firing = topic.entries.iter().filter_map(|entry| entry.last).filter(|last| last.status == Status::Firing);
        let threads: BTreeSet<_> = firing.map(|last| last.thread).collect();
        threads.into_iter().flat_map(|thread| self.incidents.sent_in(&thread)).map(|(_, sent)| sent)
    }

    /// Returns the notifications of a topic that a provider has accepted, but could not deliver.
    pub(super) fn undeliverable(&self, topic: &Topic) -> Vec<&NoticeRecord> {
        if !self.follow_ups.has_losses() {
            return Vec::new();
        }
        self.sent_in_open_threads(topic).filter(|sent| self.follow_ups.is_undeliverable(sent)).collect()
    }

    pub(super) fn has_lost(&self, topic: &Topic, via: &str) -> bool {
        topic.lost_by.iter().any(|lost| lost == via) || self.undeliverable(topic).iter().any(|sent| sent.via == via)
    }

    /// Whether the last notification of a topic was lost, and another channel can repeat it.
    pub(super) fn can_make_up_for_loss(&self, topic: &Topic, now: Timestamp) -> bool {
        let is_last =
            |lost: &&NoticeRecord| self.incidents.sent_in(&lost.thread).all(|(_, it)| it.repeat <= lost.repeat);
        self.undeliverable(topic).iter().any(is_last) && !self.has_lost(topic, self.via(topic, now))
    }

    fn refuses(&self, topic: &Topic, via: &str, now: Timestamp) -> bool {
        self.obstacles.refuses(topic.id, via, self.reachable_peers().chain([&self.me]), now)
    }

    /// Whether the topic's receiver and all its fallbacks refuse.
    pub(super) fn is_refused(&self, topic: &Topic, now: Timestamp) -> bool {
        self.refuses(topic, &topic.receiver, now) && self.refuses(topic, self.via(topic, now), now)
    }

    /// Resolves the incidents about a channel that has just accepted a message of a topic.
    pub(super) fn end_outage(&self, topic: TopicId, via: &str, now: Timestamp, effects: &mut Vec<Effect>) {
        let mut names = Case::recent_outages(via, now).to_vec();
        // It may refuse only some messages, or only some members.
        if !self.obstacles.has_other_refusal(topic, via, self.me) {
            names.extend(Case::recent_refusals(via, now));
        }
        let incidents = self.incidents.named(names.iter(), now);
        for incident in incidents.iter().filter(|incident| !incident.state.is_over()) {
            let resolution = ActionKind::Incident(incident.id, Decision::Resolve);
            self.append(resolution, "it accepts notifications again", now, effects);
        }
    }
}
