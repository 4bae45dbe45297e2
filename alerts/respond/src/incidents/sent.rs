//! Looks up the records of notifications.

use vigil_model::{IncidentId, NodeId, NoticeId, Timestamp};

use super::Incidents;
use crate::action::{ActionKind, NoticeRecord, Recorded};
use crate::notice::Status;

impl Incidents {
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

    /// Whether any node has attempted, after a time, to tell a receiver that an incident fires.
    pub(crate) fn was_tried_after(&self, names: &[IncidentId], receiver: &str, time: Timestamp) -> bool {
        self.about(names).filter(|recorded| recorded.action.at > time).any(|recorded| match &recorded.action.kind {
            ActionKind::Attempt(attempt) => attempt.receiver == receiver && attempt.status == Status::Firing,
            _ => false,
        })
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
