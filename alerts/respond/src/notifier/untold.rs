//! Finds the incidents that ended before a receiver could be told of them. They are told nonetheless.

use vigil_model::Timestamp;

use super::Notifier;
use crate::incidents::{EndReason, Incident, LastNotified, Resolved, State};
use crate::notice::Status;

/// Milliseconds within which an incident may end before it is any member's turn to notify.
const BRIEF: i64 = 60_000;

/// An incident that has ended by itself, and that nobody has attended to or silenced.
#[derive(Clone, Copy)]
pub(super) struct Unattended {
    is_brief: bool,
    /// Whether a job has failed and recovered at once. Other incidents that end within `group_wait` are noise.
    pub(super) is_failed_job: bool,
}

impl Notifier {
    /// Whether an incident has ended by itself so soon that no member may have had its turn.
    pub fn has_slipped_by(&self, incident: &Incident, now: Timestamp) -> bool {
        self.unattended(incident, now).is_some_and(|unattended| unattended.is_brief)
    }

    pub(super) fn unattended(&self, incident: &Incident, now: Timestamp) -> Option<Unattended> {
        let State::Resolved(Resolved { at: ended, reason: EndReason::Recovered, .. }) = incident.state else {
            return None;
        };
        let case = &incident.case;
        // A site that was offline would otherwise announce on its return that all others were.
        if case.is_reported() || case.is_drill() || case.late || !incident.taken_by.is_empty() {
            return None;
        }
        let is_silenced = |at| self.incidents.silences().cover(case, at);
        if now > incident.fresh.plus_millis(self.settings.give_up_after) || is_silenced(ended) || is_silenced(now) {
            return None;
        }
        let is_brief = ended < case.episode.from.plus_millis(BRIEF);
        let is_timely = now <= incident.fresh.plus_millis(self.settings.page_within);
        Some(Unattended { is_brief, is_failed_job: case.is_of_heartbeat() && is_brief && is_timely })
    }

    /// Whether a channel should have learned of the incident, and has not.
    pub(super) fn is_untold(
        &self,
        incident: &Incident,
        unattended: Unattended,
        channel: &str,
        last: Option<LastNotified>,
    ) -> bool {
        let was_tried_after = |time| self.incidents.first_tried_after(&incident.names, channel, time).is_some();
        match last {
            None => unattended.is_failed_job || was_tried_after(Timestamp::MIN),
            Some(last) => last.status == Status::Resolved && incident.changed > last.as_of && was_tried_after(last.at),
        }
    }
}
