//! Decides when this node explains a new incident.
//!
//! The explanation waits for the notification. Then the members take turns until one has left a note on the incident, so a
//! member that is down or of an older release only causes a delay. Older releases show the note as a comment.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{IncidentId, Severity, Timestamp, TopicId};
use vigil_turns::policies;

use super::Notifier;
use crate::action::{Action, ActionKind, Decision};
use crate::incidents::{Case, Incident, State, TimelineEntry};
use crate::limits::UNEXPLAINED_MAX;

/// The author of the note. Without one, it would pass for the report of a notification service.
pub const EXPLAINER: &str = "Vigil";
const NOTE_START: &str = "Explained automatically: ";
/// Milliseconds in which further events of a new incident can arrive.
const SETTLE: i64 = 5_000;
/// Milliseconds after which a notification is no longer waited for.
const NOTIFICATION_WAIT_MAX: i64 = 360_000;

/// The new incidents that this node may have to explain.
#[derive(Debug, Default)]
pub(super) struct Unexplained(BTreeMap<(Reverse<Severity>, IncidentId), Waiting>);

#[derive(Clone, Copy, Debug)]
enum Waiting {
    ForNotification { since: Timestamp },
    ForTurn { since: Timestamp },
}

impl Notifier {
    /// Queues a case if it is new. It must not have been added to the incidents yet.
    pub(super) fn queue_explanation(&mut self, case: &Case, now: Timestamp) {
        let episode = &case.episode;
        let is_recent = episode.due >= now.plus_millis(-self.settings.page_within);
        if !self.settings.explain || !is_recent || case.names().any(|name| self.incidents.case(&name).is_some()) {
            return;
        }
        self.unexplained.0.insert((Reverse(episode.severity), episode.id), Waiting::ForNotification { since: now });
        if self.unexplained.0.len() > UNEXPLAINED_MAX {
            self.unexplained.0.pop_last();
        }
    }

    /// Takes the most severe incident that it is this node's turn to explain.
    pub fn take_unexplained(&mut self, now: Timestamp) -> Option<IncidentId> {
        let mut due = None;
        let mut queue = std::mem::take(&mut self.unexplained);
        queue.0.retain(|(_, id), waiting| {
            let Some(incident) = self.needing_explanation(id, now) else { return false };
            if let Waiting::ForNotification { since } = *waiting {
                let patience = if self.awaits_notification(&incident, now) { NOTIFICATION_WAIT_MAX } else { SETTLE };
                if now >= since.plus_millis(patience) {
                    *waiting = Waiting::ForTurn { since: now };
                }
            }
            let Waiting::ForTurn { since } = *waiting else { return true };
            if due.is_some() || now < since.plus_millis(self.wait_to_explain(&incident)) {
                return true;
            }
            due = Some(incident.id);
            false
        });
        self.unexplained = queue;
        due
    }

    /// Returns the incident, unless it is explained already or is of no interest.
    pub fn needing_explanation(&self, id: &IncidentId, now: Timestamp) -> Option<Incident> {
        let (incident, timeline) = self.incident(id, now)?;
        let is_note = |entry: &TimelineEntry| matches!(entry, TimelineEntry::Done(done) if done.action.by == EXPLAINER && done.action.note.starts_with(NOTE_START));
        let is_active = matches!(incident.state, State::Open | State::Acknowledged(_));
        (is_active && !timeline.iter().any(is_note)).then_some(incident)
    }

    /// Returns the action that records an explanation. The note must hold no value of an event.
    pub fn explained(&self, incident: &Incident, note: &str, now: Timestamp) -> Action {
        self.act(EXPLAINER, &format!("{NOTE_START}{note}"), ActionKind::Incident(incident.id, Decision::Note), now)
    }

    /// Returns the channels of the receivers that were notified of an incident and want its explanation.
    pub fn explanation_channels(&self, incident: &Incident) -> BTreeSet<String> {
        let notified: BTreeSet<&String> = self.incidents.sent_about(&incident.names).map(|sent| &sent.via).collect();
        let receivers = self.settings.explain_to.iter().filter_map(|name| self.settings.names.get(name));
        receivers.filter(|channels| channels.iter().any(|it| notified.contains(it))).flatten().cloned().collect()
    }

    fn awaits_notification(&self, incident: &Incident, now: Timestamp) -> bool {
        let destinations = self.settings.destinations_of(&incident.case, now);
        let is_routed =
            destinations.iter().any(|to| to.muted_by.is_none() && (to.receiver.is_some() || to.policy.is_some()));
        is_routed && incident.state == State::Open && self.incidents.sent_about(&incident.names).next().is_none()
    }

    /// Returns the milliseconds for which the explanation is left to others.
    fn wait_to_explain(&self, incident: &Incident) -> i64 {
        let Some(roster) = &self.roster else { return 0 };
        let order = roster.order(&TopicId(incident.id.0));
        policies::EXPLANATIONS.wait(roster.place(&self.me, &order)).millis()
    }
}
