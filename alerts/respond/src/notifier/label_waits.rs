//! Decides how long a node leaves an incident whose labels it lacks to the other nodes.
//!
//! Without the labels it would apply the wrong routes and silences. But the nodes that have them may be gone, or have
//! no receivers, and a page to the wrong receiver is better than none.

use std::collections::BTreeMap;

use vigil_model::{IncidentId, NodeId, Timestamp};

use crate::incidents::{Incident, Incidents};
use crate::limits::{ALERT_LABELS_WAIT_MS_MAX, RULE_LABELS_WAIT_MS_MAX};
use crate::settings::Settings;

/// The ongoing incidents whose labels this node lacks, and that no other node takes care of.
#[derive(Debug, Default)]
pub(super) struct LabelWaits {
    ends: BTreeMap<IncidentId, Timestamp>,
}

impl LabelWaits {
    /// Begins and ends waits. They count from now, because a node that catches up gets old findings before their events.
    pub(super) fn update(
        &mut self,
        surveyed: &[Incident],
        incidents: &Incidents,
        settings: &Settings,
        me: NodeId,
        reachable: &[NodeId],
        now: Timestamp,
    ) {
        // A rule's incident means something without its labels, so its reminders outlast the node that announced it.
        let is_left_to_another = |incident: &Incident| {
            let announcer = incidents.other_announcer(&incident.names, me);
            announcer.is_some_and(|node| incident.case.alert.is_some() || reachable.contains(&node))
        };
        let is_waiting = |incident: &&Incident| {
            incident.case.lacks_labels() && !incident.state.is_over() && !is_left_to_another(incident)
        };
        let end_of = |incident: &Incident| {
            let longest =
                if incident.case.alert.is_some() { ALERT_LABELS_WAIT_MS_MAX } else { RULE_LABELS_WAIT_MS_MAX };
            // The other half remains for notifying before the incident counts as late.
            let latest_end = now.plus_millis((settings.page_within / 2).min(longest));
            self.ends.get(&incident.id).map_or(latest_end, |end| latest_end.min(*end))
        };
        self.ends = surveyed.iter().filter(is_waiting).map(|incident| (incident.id, end_of(incident))).collect();
    }

    /// Whether this node must not notify of an incident for lack of its labels.
    pub(super) fn holds_back(&self, incident: &Incident, now: Timestamp) -> bool {
        incident.case.lacks_labels() && self.ends.get(&incident.id).is_none_or(|end| now < *end)
    }

    pub(super) fn next_end(&self, now: Timestamp) -> Option<Timestamp> {
        self.ends.values().copied().filter(|end| now < *end).min()
    }
}
