//! Computes what each receiver needs to be sent about each incident. Recomputed from the state each time; there is no
//! queue.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{IncidentId, Timestamp, TopicId};

use super::delivery_state::STALE;
use super::label_waits::LabelWaits;
use super::topic::{Entry, Topic};
use crate::incidents::{Incident, Incidents, LastNotified, State};
use crate::notice::Status;
use crate::settings::{Inhibition, Settings};

/// Incidents as of now, sorted into topics.
pub(super) struct Survey {
    pub(super) incidents: Vec<Incident>,
    pub(super) topics: BTreeMap<TopicId, Topic>,
}

/// The kind of notification that one receiver needs about an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum NotificationKind {
    /// The receiver does not know that it is firing.
    First,
    /// The receiver knows, but it is still unacknowledged.
    Repeat,
    /// The receiver does not know that it is over.
    Resolved,
    /// No notification, with the reason.
    Nothing(Suppression),
}

/// The reason why a notification is suppressed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Suppression {
    /// The incident is acknowledged, silenced, historical or over.
    State,
    /// The incident at this index inhibits it.
    Inhibited(usize),
    /// The route is muted by this named time interval.
    Muted(String),
    /// Without the labels of the alert, this node would apply the wrong routes and silences.
    Unlabelled,
    /// It was detected too late.
    Late,
    /// The receiver failed for so long that retries have stopped.
    GivenUp,
    /// The receiver was notified by a node with newer knowledge than this one has.
    Outdated,
}

impl Survey {
    pub(super) fn new(
        surveyed: Vec<Incident>,
        incidents: &Incidents,
        settings: &Settings,
        label_waits: &LabelWaits,
        now: Timestamp,
    ) -> Survey {
        let inhibited = inhibited(&settings.inhibitions, &surveyed);
        let mut survey = Survey { topics: BTreeMap::new(), incidents: surveyed };
        for (place, inhibited) in inhibited.into_iter().enumerate() {
            let unlabelled = label_waits.holds_back(&survey.incidents[place], now).then_some(Suppression::Unlabelled);
            let suppression = unlabelled.or(inhibited.map(Suppression::Inhibited));
            survey.add_to_topics(place, incidents, settings, suppression.as_ref(), now);
        }
        let tried = |incident: &Incident, receiver: &str| incidents.was_tried(&incident.names, receiver);
        for topic in survey.topics.values_mut() {
            topic.suppress_late(&survey.incidents, settings, tried, now);
        }
        survey
    }

    /// Returns the ongoing cases for which more evidence would change no decision.
    pub(super) fn steady(&self) -> BTreeSet<IncidentId> {
        let mut is_steady: Vec<bool> = self.incidents.iter().map(is_ongoing).collect();
        for entry in self.topics.values().flat_map(|topic| &topic.entries) {
            is_steady[entry.incident] &= matches!(
                entry.kind,
                NotificationKind::First
                    | NotificationKind::Repeat
                    | NotificationKind::Nothing(Suppression::State | Suppression::Inhibited(_) | Suppression::Muted(_))
            );
        }
        let steady = self.incidents.iter().zip(is_steady).filter(|(_, is_steady)| *is_steady);
        // An incident may consist of several cases, and evidence goes to the newest.
        steady.flat_map(|(incident, _)| incident.cases.iter().copied()).collect()
    }

    /// Returns the incidents that can still affect a notification without new input about them. The others are over, and
    /// every receiver that needs to know has been notified.
    pub(super) fn unsettled(&self, incidents: &Incidents, settings: &Settings, now: Timestamp) -> BTreeSet<IncidentId> {
        let may_change = |incident| incidents.has_future_action(incident, now) || !incident.state.is_over();
        let mut is_unsettled: Vec<bool> = self.incidents.iter().map(may_change).collect();
        for topic in self.topics.values() {
            let route = &settings.routes[topic.route];
            let wants_resolved = settings.receivers.get(&topic.receiver).is_some_and(|receiver| receiver.resolved);
            // The time of the last notification decides when the topic may send the next one.
            let longest_wait = route.repeat.max(route.interval.saturating_add(settings.page_within));
            let recent = topic.last_at.filter(|last| now <= last.plus_millis(longest_wait));
            for entry in &topic.entries {
                let is_done = entry.kind == NotificationKind::Nothing(Suppression::State)
                    || entry.kind == NotificationKind::Resolved && !wants_resolved;
                let is_latest = entry.last.zip(recent).is_some_and(|(last, recent)| last.at >= recent);
                is_unsettled[entry.incident] |= !is_done || is_latest;
            }
        }
        let unsettled = self.incidents.iter().zip(is_unsettled).filter(|(_, is_unsettled)| *is_unsettled);
        unsettled.map(|(incident, _)| incident.case.episode.id).collect()
    }

    fn add_to_topics(
        &mut self,
        place: usize,
        incidents: &Incidents,
        settings: &Settings,
        on_all_routes: Option<&Suppression>,
        now: Timestamp,
    ) {
        let incident = &self.incidents[place];
        let labels = &incident.case.labels;
        // A receiver that several routes lead to is notified once, through the first route that is not muted.
        let mut destinations = settings.destinations(labels, now);
        destinations.sort_by_key(|destination| destination.muted_by.is_some());
        let detected_until = incidents.detected_until.map_or(now, |until| until.min(now));
        let mut led_to = BTreeSet::new();
        for destination in destinations {
            let suppression = on_all_routes.cloned().or(destination.muted_by.map(Suppression::Muted));
            let route = &settings.routes[destination.route];
            let channels = destination.receiver.and_then(|name| settings.names.get(&name));
            for receiver in channels.into_iter().flatten() {
                if !led_to.insert(receiver) {
                    continue;
                }
                let last = incidents.last_notified(&incident.names, receiver, now);
                let kind = notification_kind(incident, last, suppression.clone(), detected_until);
                let id = settings.topic(route, receiver, labels, &incident.id);
                let topic =
                    self.topics.entry(id).or_insert_with(|| Topic::new(id, destination.route, receiver.clone()));
                topic.add(Entry { incident: place, last, kind }, now);
            }
        }
    }
}

fn is_ongoing(incident: &Incident) -> bool {
    !incident.state.is_over() && incident.state != State::Historical
}

/// Returns, for each incident, the index of the incident that inhibits it.
pub(super) fn inhibited(inhibitions: &[Inhibition], incidents: &[Incident]) -> Vec<Option<usize>> {
    let mut inhibited = vec![None; incidents.len()];
    for inhibition in inhibitions {
        let open = incidents.iter().enumerate().filter(|(_, incident)| is_ongoing(incident));
        let sources = inhibition.sources(open.map(|(place, incident)| (place, &incident.case.labels)));
        for (place, incident) in incidents.iter().enumerate() {
            inhibited[place] = inhibited[place].or_else(|| inhibition.inhibits(&incident.case.labels, &sources));
        }
    }
    inhibited
}

fn notification_kind(
    incident: &Incident,
    last: Option<LastNotified>,
    suppression: Option<Suppression>,
    detected_until: Timestamp,
) -> NotificationKind {
    // The sender of the last notification knew more than this node does. After a while, assume that the missing evidence
    // was erased rather than still in transit.
    let lacks_evidence =
        last.is_some_and(|last| incident.changed < last.as_of && detected_until < last.at.plus_millis(STALE));
    if lacks_evidence {
        return NotificationKind::Nothing(Suppression::Outdated);
    }
    let is_known_as_firing = last.is_some_and(|last| last.status == Status::Firing);
    // Before the suppressions: a receiver that was told of an incident learns of its end even on a muted route.
    if incident.state.is_over() && is_known_as_firing {
        return NotificationKind::Resolved;
    }
    if incident.state != State::Open {
        return NotificationKind::Nothing(Suppression::State);
    }
    if let Some(suppression) = suppression {
        return NotificationKind::Nothing(suppression);
    }
    if is_known_as_firing {
        return NotificationKind::Repeat;
    }
    // It was reported as resolved by a node that knew everything this one knows.
    if last.is_some_and(|last| incident.changed <= last.as_of) {
        return NotificationKind::Nothing(Suppression::Outdated);
    }
    NotificationKind::First
}
