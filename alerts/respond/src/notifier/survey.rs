//! Computes what each receiver is owed about each incident. Recomputed from the state each time; there is no
//! queue.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{IncidentId, Timestamp, TopicId};

use super::Notifier;
use super::steps::{FailedPages, NextStep, When};
use super::topic::{Entry, Topic};
use crate::escalation::PageId;
use crate::incidents::{Incident, Incidents, State};
use crate::settings::{Inhibition, Settings};

/// Incidents as of now, sorted into topics.
#[derive(Default)]
pub(super) struct Survey {
    pub(super) incidents: Vec<Incident>,
    pub(super) topics: BTreeMap<TopicId, Topic>,
    pub(super) escalations: Vec<Escalation>,
    /// When the next page of a step that was already taken becomes due.
    pub(super) next_page: Option<Timestamp>,
    /// See [`Notifier::lost_receivers`].
    pub(super) lost_receivers: BTreeSet<String>,
    /// Those of [`Settings::former_receivers`] that have open threads.
    pub(super) former_receivers_in_use: BTreeSet<String>,
}

/// An incident that a route leads to a policy.
pub(super) struct Escalation {
    /// Its index in [`Survey::incidents`].
    pub(super) incident: usize,
    pub(super) route: usize,
    pub(super) policy: String,
    pub(super) next: NextStep,
    /// Why it takes no steps now.
    pub(super) paused: Option<Suppression>,
    /// Whether the incident is over, but has yet to take its first step.
    pub(super) is_owed: bool,
}

/// The kind of notification that one receiver needs about an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum NotificationKind {
    /// A step of an escalation pages the receiver.
    Page(PageId),
    /// The receiver does not know that it is firing.
    First,
    /// The receiver knows, but it is still unacknowledged.
    Repeat,
    /// The receiver does not know that it is over.
    Resolved,
    /// The receiver knows that it is over, but a thread about it is still open.
    Closing,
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
    /// The incident is about to end, or to change its labels.
    Undecided,
    /// No route leads to the receiver any more. It is only told of the end.
    Rerouted,
    /// The receiver has had its page, and is paged again only if a later step says so.
    Paged,
    /// The incident is over, which is not worth disturbing a person's quiet hours.
    QuietHours,
    /// The receiver failed for so long that retries have stopped.
    GivenUp,
    /// The receiver was notified by a node with newer knowledge than this one has.
    Outdated,
}

impl Survey {
    pub(super) fn new(surveyed: Vec<Incident>, notifier: &Notifier, now: Timestamp) -> Survey {
        let Notifier { settings, registrar, .. } = notifier;
        let inhibited = inhibited(&settings.inhibitions, &surveyed);
        let mut survey = Survey { incidents: surveyed, ..Survey::default() };
        for (place, inhibited) in inhibited.into_iter().enumerate() {
            let undecided = registrar.is_undecided(survey.incidents[place].id).then_some(Suppression::Undecided);
            let suppression = undecided.or(inhibited.map(Suppression::Inhibited));
            survey.add_to_topics(place, notifier, suppression.as_ref(), now);
        }
        let mut partial_ends = Vec::new();
        for topic in survey.topics.values_mut() {
            partial_ends.extend(topic.split_off_ends(&survey.incidents, settings));
            // A policy finds another way by itself.
            topic.reports_broken_paging = topic.entries.iter().all(|entry| {
                entry.page().is_none() && survey.incidents[entry.incident].case.broken_channel().is_some()
            });
            topic.makes_up_for_loss = notifier.can_make_up_for_loss(topic, now);
            if topic.makes_up_for_loss {
                let is_paged = |entry: &&mut Entry| entry.kind == NotificationKind::Nothing(Suppression::Paged);
                topic.entries.iter_mut().filter(is_paged).for_each(|entry| entry.kind = NotificationKind::Repeat);
            }
        }
        survey.topics.extend(partial_ends.into_iter().map(|topic| (topic.id, topic)));
        survey.leave_failed_steps(notifier, now);
        survey
    }

    /// Nobody can respond to a step whose pages were all refused or lost, so the next one is due.
    fn leave_failed_steps(&mut self, notifier: &Notifier, now: Timestamp) {
        let mut failed: BTreeMap<usize, FailedPages<'_>> = BTreeMap::new();
        for topic in self.topics.values() {
            if notifier.is_refused(topic, now) {
                for entry in topic.entries.iter().filter(|entry| entry.page().is_some()) {
                    failed.entry(entry.incident).or_default().refusing.insert(&topic.receiver);
                }
            }
            let lost = notifier.undeliverable(topic).into_iter().flat_map(|sent| &sent.notified);
            let lost: BTreeMap<IncidentId, PageId> = lost.filter_map(|it| Some((it.incident, it.page?))).collect();
            for entry in &topic.entries {
                if let Some(page) = lost.get(&self.incidents[entry.incident].id) {
                    failed.entry(entry.incident).or_default().lost.insert(*page);
                }
            }
        }
        for escalation in &mut self.escalations {
            let Some(pages) = failed.get(&escalation.incident) else { continue };
            if notifier.steps.of(&self.incidents[escalation.incident]).has_failed(&escalation.policy, pages) {
                escalation.next.when = When::Now;
            }
        }
    }

    /// Returns the ongoing incidents for which more evidence would change no decision.
    pub(super) fn steady(&self) -> BTreeSet<IncidentId> {
        let mut is_steady: Vec<bool> = self.incidents.iter().map(is_ongoing).collect();
        for entry in self.topics.values().flat_map(|topic| &topic.entries) {
            is_steady[entry.incident] &= matches!(
                entry.kind,
                NotificationKind::First
                    | NotificationKind::Repeat
                    | NotificationKind::Page(_)
                    | NotificationKind::Nothing(Suppression::Paged | Suppression::Rerouted)
                    | NotificationKind::Nothing(Suppression::State | Suppression::Inhibited(_) | Suppression::Muted(_))
            );
        }
        let steady = self.incidents.iter().zip(is_steady).filter(|(_, is_steady)| *is_steady);
        steady.map(|(incident, _)| incident.id).collect()
    }

    /// Returns the incidents that can still affect a notification without new input about them. The others are over, and
    /// every receiver that needs to know has been notified.
    pub(super) fn unsettled(&self, incidents: &Incidents, settings: &Settings, now: Timestamp) -> BTreeSet<IncidentId> {
        let may_change = |incident| incidents.has_future_action(incident, now) || !incident.state.is_over();
        let mut is_unsettled: Vec<bool> = self.incidents.iter().map(may_change).collect();
        for topic in self.topics.values() {
            let route = settings.route(topic.route);
            // The time of the last notification decides when the topic may send the next one.
            let longest_wait = route.repeat.max(route.interval);
            let recent = topic.last_at.filter(|last| now <= last.plus_millis(longest_wait));
            for entry in &topic.entries {
                let is_done = entry.kind == NotificationKind::Nothing(Suppression::State)
                    || entry.kind == NotificationKind::Resolved && !topic.wants_resolved;
                let is_latest = entry.last.zip(recent).is_some_and(|(last, recent)| last.at >= recent);
                is_unsettled[entry.incident] |= !is_done || is_latest;
            }
        }
        for escalation in &self.escalations {
            is_unsettled[escalation.incident] |= escalation.is_owed;
        }
        let unsettled = self.incidents.iter().zip(is_unsettled).filter(|(_, is_unsettled)| *is_unsettled);
        unsettled.map(|(incident, _)| incident.id).collect()
    }
}

pub(super) fn may_inhibit(incident: &Incident) -> bool {
    is_ongoing(incident) && !incident.case.is_drill()
}

fn is_ongoing(incident: &Incident) -> bool {
    !incident.state.is_over() && incident.state != State::Historical
}

/// Returns, for each incident, the index of the incident that inhibits it.
pub(super) fn inhibited(inhibitions: &[Inhibition], incidents: &[Incident]) -> Vec<Option<usize>> {
    let mut inhibited = vec![None; incidents.len()];
    for inhibition in inhibitions {
        let open = incidents.iter().enumerate().filter(|(_, incident)| may_inhibit(incident));
        let sources = inhibition.sources(open.map(|(place, incident)| (place, &*incident.case)));
        for (place, incident) in incidents.iter().enumerate() {
            inhibited[place] = inhibited[place].or_else(|| inhibition.inhibits(&incident.case, &sources));
        }
    }
    inhibited
}
