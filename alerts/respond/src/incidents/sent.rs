//! Looks up the records of notifications.

use std::collections::BTreeMap;

use vigil_model::{IncidentId, NodeId, NoticeId, Timestamp, TopicId};

use super::{Incidents, latest, latest_of_peer};
use crate::action::{ActionKind, NoticeRecord, Recorded};
use crate::notice::Status;

/// The last notification about an incident to one receiver. Ordered by the sender's knowledge first, not by its clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LastNotified {
    /// The incident's last change known to the sender.
    pub as_of: Timestamp,
    /// The reported status.
    pub status: Status,
    /// When it was sent.
    pub at: Timestamp,
    /// The first notification of its thread.
    pub thread: NoticeId,
    /// The number of the thread's latest notification, from 0.
    pub repeat: u32,
    /// When that was sent.
    pub repeated_at: Timestamp,
    pub topic: TopicId,
}

impl Incidents {
    /// Returns the newest state of an incident, under any of its ids, that was sent to a receiver.
    pub fn last_notified(&self, names: &[IncidentId], receiver: &str, now: Timestamp) -> Option<LastNotified> {
        let notices = self.about(names).filter_map(|recorded| match &recorded.action.kind {
            ActionKind::Sent(notice_record) if notice_record.receiver == receiver => {
                notified_by(notice_record, recorded.action.at, names, now)
            }
            _ => None,
        });
        self.with_end_of_thread(notices.max()?, now)
    }

    fn with_end_of_thread(&self, last: LastNotified, now: Timestamp) -> Option<LastNotified> {
        let (repeat, (at, _)) = *self.by_thread.get(&last.thread)?.last()?;
        let repeated_at = if at <= latest_of_peer(now) { at.max(last.at) } else { last.at };
        Some(LastNotified { repeat, repeated_at, ..last })
    }

    /// Returns the threads in which a channel has heard that an incident fires, and that it has not seen closed. Each
    /// comes with its last notification about the incident. They are ordered by that.
    pub(crate) fn open_threads(&self, names: &[IncidentId], now: Timestamp) -> Vec<(LastNotified, &NoticeRecord)> {
        let mut threads = BTreeMap::new();
        for (recorded, sent) in self.about(names).filter_map(|recorded| as_sent(recorded)) {
            if sent.status == Status::Firing {
                threads.insert((sent.thread, &sent.via), (recorded.action.at, sent));
            }
        }
        let open = threads.into_values().filter(|(_, sent)| !self.is_closed(sent.thread, &sent.via, now));
        let with_last = |(at, sent)| Some((self.with_end_of_thread(notified_by(sent, at, names, now)?, now)?, sent));
        let mut open: Vec<_> = open.filter_map(with_last).collect();
        open.sort_by_key(|(last, _)| *last);
        open
    }

    /// Like [`Incidents::is_closed`], for the channel that has carried the thread's last notification.
    pub(crate) fn has_ended(&self, thread: NoticeId, now: Timestamp) -> bool {
        self.sent_in(&thread).next_back().is_some_and(|(_, last)| self.is_closed(thread, &last.via, now))
    }

    /// Whether the last that a channel has heard in a thread is its resolution.
    pub(crate) fn is_closed(&self, thread: NoticeId, via: &str, now: Timestamp) -> bool {
        let heard = || self.sent_in(&thread).rev().filter(|(_, sent)| sent.via == via);
        let Some((closing, _)) = heard().next().filter(|(_, sent)| sent.status == Status::Resolved) else {
            return false;
        };
        // The other side of a partition numbers its reminders by itself.
        let is_later = |at: Timestamp| closing.action.at < at && at <= now;
        !heard().any(|(recorded, sent)| sent.status == Status::Firing && is_later(recorded.action.at))
    }

    /// Returns the handle that `via` assigned to the first notification of a thread.
    pub(crate) fn handle_of(&self, thread: NoticeId, via: &str) -> Option<&str> {
        let mut handles = self.records_of(thread, thread, via).map(|recorded| recorded.action.note.as_str());
        handles.find(|handle| !handle.is_empty())
    }

    /// Returns the records that one notification of a thread was sent through `via`, with their renewals.
    pub(super) fn records_of<'i>(
        &'i self,
        notice: NoticeId,
        thread: NoticeId,
        via: &str,
    ) -> impl Iterator<Item = &'i Recorded> {
        let of_notice = self.sent_in(&thread).filter(move |(_, sent)| sent.notice == notice && sent.via == via);
        of_notice.map(|(recorded, _)| recorded)
    }

    /// Returns when any node first attempted, after a time, to tell a receiver that an incident fires.
    pub(crate) fn first_tried_after(&self, names: &[IncidentId], receiver: &str, time: Timestamp) -> Option<Timestamp> {
        let is_attempt = |kind: &ActionKind| matches!(kind, ActionKind::Attempt(attempt) if attempt.receiver == receiver && attempt.status == Status::Firing);
        let later = self.about(names).map(|recorded| &recorded.action).filter(|action| action.at > time);
        later.filter(|action| is_attempt(&action.kind)).map(|action| action.at).next()
    }

    /// Returns all sent notifications, oldest first.
    pub(crate) fn sent(&self) -> impl DoubleEndedIterator<Item = (&Recorded, &NoticeRecord)> {
        self.actions.values().filter_map(|recorded| as_sent(recorded))
    }

    /// Returns the sent notifications of a thread, by their number in it.
    pub(crate) fn sent_in(
        &self,
        thread: &NoticeId,
    ) -> impl DoubleEndedIterator<Item = (&Recorded, &NoticeRecord)> + use<'_> {
        self.by_thread.get(thread).into_iter().flatten().filter_map(|(_, key)| as_sent(self.actions.get(key)?))
    }

    /// Returns the sent notifications about an incident, under any of its ids.
    pub(crate) fn sent_about(&self, names: &[IncidentId]) -> impl Iterator<Item = &NoticeRecord> {
        self.about(names).filter_map(|recorded| as_sent(recorded)).map(|(_, sent)| sent)
    }

    /// Returns the node that has sent the latest notification about an incident.
    pub(crate) fn last_sender(&self, names: &[IncidentId]) -> Option<NodeId> {
        self.about(names).filter_map(|recorded| as_sent(recorded)).last().map(|(recorded, _)| recorded.author())
    }

    /// Returns when a decision with this author and note was first recorded, about any incident.
    pub(crate) fn first_decided(&self, by: &str, note: &str) -> Option<Timestamp> {
        let actions = self.actions.values().map(|recorded| &recorded.action);
        let mut decisions = actions.filter(|action| matches!(action.kind, ActionKind::Incident(..)));
        decisions.find(|action| action.by == by && action.note == note).map(|action| action.at)
    }

    /// Whether any node has begun to notify of an incident.
    pub(crate) fn is_announced(&self, names: &[IncidentId]) -> bool {
        self.about(names).any(|recorded| !matches!(recorded.action.kind, ActionKind::Incident(..)))
    }

    /// Whether any node has attempted this very notification about an incident.
    pub(crate) fn was_attempted(&self, names: &[IncidentId], notice: NoticeId) -> bool {
        self.about(names).any(|it| matches!(&it.action.kind, ActionKind::Attempt(record) if record.notice == notice))
    }
}

fn as_sent(recorded: &Recorded) -> Option<(&Recorded, &NoticeRecord)> {
    match &recorded.action.kind {
        ActionKind::Sent(sent) => Some((recorded, sent)),
        _ => None,
    }
}

fn notified_by(
    notice_record: &NoticeRecord,
    at: Timestamp,
    names: &[IncidentId],
    now: Timestamp,
) -> Option<LastNotified> {
    let entry = |name| {
        notice_record
            .notified
            .binary_search_by_key(name, |notified| notified.incident)
            .ok()
            .map(|at| notice_record.notified[at])
    };
    let as_of = names.iter().filter_map(entry).map(|notified| notified.as_of).max()?;
    // The notification counts, but its claims about the future do not.
    let at = if at <= latest_of_peer(now) { at } else { Timestamp::MIN };
    let as_of = if as_of <= latest(now) && at > Timestamp::MIN { as_of } else { Timestamp::MIN };
    Some(LastNotified {
        as_of,
        status: notice_record.status,
        at,
        thread: notice_record.thread,
        repeat: notice_record.repeat,
        repeated_at: at,
        topic: notice_record.topic,
    })
}
