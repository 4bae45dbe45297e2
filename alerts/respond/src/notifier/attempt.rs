//! Begins an attempt to notify: its id, its record and its content.

use vigil_model::{Hash, NoticeId, Timestamp};

use super::delivery_state::{DeliveryState, Flight, FlightStage, TRIES_PER_TURN};
use super::topic::{PendingNotification, Thread, Topic};
use super::{Effect, Notifier, render};
use crate::action::{ActionKind, NoticeRecord, NotifiedIncident};
use crate::incidents::Incident;

impl Notifier {
    pub(super) fn send(
        &self,
        topic: &Topic,
        notification: &PendingNotification<'_>,
        delivery: &mut DeliveryState,
        rank: usize,
        now: Timestamp,
        effects: &mut Vec<Effect>,
    ) {
        let notice_record = self.notice_record(topic, notification, delivery, rank, now);

        // Retries within a turn are not recorded, unless an incident has joined: it is owed even if it ends meanwhile.
        let begins_turn = notice_record.tries.is_multiple_of(TRIES_PER_TURN);
        let is_untried = |incident: &&Incident| {
            self.incidents.first_tried_after(&incident.names, &topic.receiver, Timestamp::MIN).is_none()
        };
        if begins_turn || notification.incidents.iter().any(is_untried) {
            self.append(ActionKind::Attempt(notice_record.clone()), "", now, effects);
        }

        let mut notice = Box::new(render::notice(&notice_record, &notification.incidents, &self.settings));
        notice.reason = notice.reason.map(|of_all| notification.reason.unwrap_or(of_all));
        notice.reopens = self.reopens(&notice_record, now);
        let first = self.incidents.handle_of(notice_record.thread, &notice_record.via).map(str::to_owned);
        effects.push(Effect::Send { receiver: notice_record.via.clone(), first, id: notice_record.notice, notice });
        delivery.flight = Some(Flight { notice_record, since: now, stage: FlightStage::Sending, follow_up: None });
    }

    fn notice_record(
        &self,
        topic: &Topic,
        notification: &PendingNotification<'_>,
        delivery: &DeliveryState,
        rank: usize,
        now: Timestamp,
    ) -> NoticeRecord {
        let id = self.notice_id(topic, notification);
        let via = self.via(topic, now);
        let thread = notification.thread.unwrap_or(Thread { first: id, sent: 0 });
        NoticeRecord {
            notice: id,
            thread: thread.first,
            topic: topic.id,
            receiver: topic.receiver.clone(),
            via: via.to_owned(),
            status: notification.status,
            repeat: thread.sent,
            rank: rank as u32,
            tries: delivery.tries(&self.me, via),
            notified: self.notified_incidents(topic, notification, now),
        }
    }

    /// Returns the incidents that the record of a notification lists, sorted.
    fn notified_incidents(
        &self,
        topic: &Topic,
        notification: &PendingNotification<'_>,
        now: Timestamp,
    ) -> Vec<NotifiedIncident> {
        // A member that is out of reach may have told the end of a known one, and must learn that it has to do so again.
        let reaches_all = self.roster.iter().all(|roster| self.reachable_peers().count() + 1 >= roster.members.len());
        let mut notified = Vec::new();
        for incident in &notification.incidents {
            if reaches_all && notification.known.contains(&incident.id) {
                continue;
            }
            // Keeps `as_of` monotonic even if evidence was erased since the last notification.
            let last = self.incidents.last_notified(&incident.names, &topic.receiver, now);
            let as_of = last.map_or(incident.changed, |last| last.as_of.max(incident.changed));
            let page = notification.pages.get(&incident.id).copied();
            notified.push(NotifiedIncident { incident: incident.id, as_of, page });
        }
        notified.sort_unstable();
        notified
    }

    /// The first id of a thread includes the cluster, so that two clusters with the same rule can share a receiver. Later
    /// ids derive from it, in older releases too.
    fn notice_id(&self, topic: &Topic, notification: &PendingNotification<'_>) -> NoticeId {
        let id = notification.notice(&topic.id);
        // An attempt by an older release may have arrived, and must not be followed by a second thread.
        let is_in_use = |incident: &&Incident| self.incidents.was_attempted(&incident.names, id);
        if notification.thread.is_some() || notification.incidents.iter().any(is_in_use) {
            return id;
        }
        let Some(cluster) = self.cluster else { return id };
        let hash = Hash::of("vigil cluster notice v1", &[&cluster.0[..], &id.0].concat());
        NoticeId(std::array::from_fn(|at| hash.0[at]))
    }
}
