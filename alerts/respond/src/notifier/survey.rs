//! Computes what each receiver needs to be sent about each incident. Recomputed from the state each time; there is no
//! queue.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{IncidentId, Timestamp, TopicId};

use super::delivery_state::STALE;
use super::steps::{FailedPages, NextStep, When};
use super::topic::{Entry, Topic};
use super::{Notifier, earliest};
use crate::escalation::PageId;
use crate::incidents::{Incident, Incidents, LastNotified, State};
use crate::notice::Status;
use crate::settings::{Destination, Inhibition, Settings};

/// Incidents as of now, sorted into topics.
pub(super) struct Survey {
    pub(super) incidents: Vec<Incident>,
    pub(super) topics: BTreeMap<TopicId, Topic>,
    pub(super) escalations: Vec<Escalation>,
    /// The incidents whose policy this node knows only from step records.
    pub(super) unlabelled: BTreeSet<IncidentId>,
    /// When the next page of a step that was already taken becomes due.
    pub(super) next_page: Option<Timestamp>,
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
    is_owed: bool,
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
    /// The receiver has had its page, and is paged again only if a later step says so.
    Paged,
    /// The incident is over, which is not worth disturbing a person's quiet hours.
    QuietHours,
    /// It was detected too late.
    Late,
    /// The receiver failed for so long that retries have stopped.
    GivenUp,
    /// The receiver was notified by a node with newer knowledge than this one has.
    Outdated,
}

impl Survey {
    pub(super) fn new(surveyed: Vec<Incident>, notifier: &Notifier, now: Timestamp) -> Survey {
        let Notifier { incidents, settings, label_waits, .. } = notifier;
        let inhibited = inhibited(&settings.inhibitions, &surveyed);
        let mut survey = Survey {
            topics: BTreeMap::new(),
            incidents: surveyed,
            escalations: Vec::new(),
            unlabelled: BTreeSet::new(),
            next_page: None,
        };
        for (place, inhibited) in inhibited.into_iter().enumerate() {
            let unlabelled = label_waits.holds_back(&survey.incidents[place], now).then_some(Suppression::Unlabelled);
            let suppression = unlabelled.or(inhibited.map(Suppression::Inhibited));
            survey.add_to_topics(place, notifier, suppression.as_ref(), now);
        }
        let tried = |incident: &Incident, receiver: &str| incidents.was_tried(&incident.names, receiver);
        for topic in survey.topics.values_mut() {
            topic.suppress_late(&survey.incidents, settings, tried, now);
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

    /// Returns the ongoing cases for which more evidence would change no decision.
    pub(super) fn steady(&self) -> BTreeSet<IncidentId> {
        let mut is_steady: Vec<bool> = self.incidents.iter().map(is_ongoing).collect();
        for entry in self.topics.values().flat_map(|topic| &topic.entries) {
            is_steady[entry.incident] &= matches!(
                entry.kind,
                NotificationKind::First
                    | NotificationKind::Repeat
                    | NotificationKind::Page(_)
                    | NotificationKind::Nothing(Suppression::Paged)
                    | NotificationKind::Nothing(Suppression::State | Suppression::Inhibited(_) | Suppression::Muted(_))
            );
        }
        for escalation in &self.escalations {
            is_steady[escalation.incident] &= escalation.paused != Some(Suppression::Late);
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
        for escalation in &self.escalations {
            is_unsettled[escalation.incident] |= escalation.is_owed;
        }
        let unsettled = self.incidents.iter().zip(is_unsettled).filter(|(_, is_unsettled)| *is_unsettled);
        unsettled.map(|(incident, _)| incident.case.episode.id).collect()
    }

    fn add_to_topics(
        &mut self,
        place: usize,
        notifier: &Notifier,
        on_all_routes: Option<&Suppression>,
        now: Timestamp,
    ) {
        let Notifier { incidents, settings, .. } = notifier;
        // A receiver that several routes lead to is notified once, through the first route that is not muted.
        let mut destinations = settings.destinations_of(&self.incidents[place].case, now);
        destinations.extend(settings.referrals(&self.incidents[place]));
        destinations.sort_by_key(|destination| destination.muted_by.is_some());
        let lead_of = |destination: &Destination, is_direct| Lead {
            route: destination.route,
            suppression: on_all_routes.cloned().or(destination.muted_by.clone().map(Suppression::Muted)),
            is_direct,
            page: None,
        };
        let mut leads = Leads::new();
        for destination in &destinations {
            let channels = destination.receiver.as_ref().and_then(|name| settings.names.get(name));
            for channel in channels.into_iter().flatten() {
                leads.entry(channel).or_insert_with(|| lead_of(destination, true));
            }
        }
        let recorded = notifier.recorded_destinations(&self.incidents[place], &destinations, now);
        if !recorded.is_empty() {
            self.unlabelled.insert(self.incidents[place].id);
        }
        // What holds back all routes rests on labels, which a recorded policy does without.
        let recorded = recorded.iter().map(|to| {
            let suppression = to.muted_by.clone().map(Suppression::Muted);
            (to, Lead { suppression, ..lead_of(to, false) })
        });
        let routed = destinations.iter().map(|to| (to, lead_of(to, false)));
        let mut policies = BTreeSet::new();
        for (destination, lead) in recorded.chain(routed) {
            if let Some(policy) = &destination.policy
                && policies.insert(policy)
            {
                self.add_escalation(place, policy, &lead, &mut leads, notifier, now);
            }
        }

        let incident = &self.incidents[place];
        let detected_until = incidents.detected_until.map_or(now, |until| until.min(now));
        let unattended = notifier.unattended(incident, now);
        for (receiver, lead) in leads {
            let last = incidents.last_notified(&incident.names, receiver, now);
            let is_untold =
                lead.is_in_force() && unattended.is_some_and(|it| notifier.is_untold(incident, it, receiver, last));
            let kind = if is_untold {
                NotificationKind::First
            } else {
                notification_kind(incident, last, lead.suppression.clone(), detected_until)
            };
            let corrects_resolution = kind == NotificationKind::First && has_relapsed_since(incident, last);
            let kind = match lead.refine(kind, settings, now) {
                NotificationKind::Nothing(Suppression::Paged) if corrects_resolution => NotificationKind::First,
                NotificationKind::Resolved if would_disturb(receiver, incident, settings, now) => {
                    NotificationKind::Nothing(Suppression::QuietHours)
                }
                kind => kind,
            };
            let id = settings.topic(&settings.routes[lead.route], receiver, &incident.case, &incident.id);
            let topic = self.topics.entry(id).or_insert_with(|| Topic::new(id, lead.route, receiver.to_owned()));
            topic.add(Entry { incident: place, last, kind }, now);
        }
    }

    /// Adds the escalation of an incident by one policy, and leads to the channels that it pages or has paged.
    fn add_escalation<'n>(
        &mut self,
        place: usize,
        policy: &str,
        lead: &Lead,
        leads: &mut Leads<'n>,
        notifier: &'n Notifier,
        now: Timestamp,
    ) {
        let settings = &notifier.settings;
        let incident = &self.incidents[place];
        let steps = notifier.steps.of(incident);
        let next = steps.next(policy, settings.policies.get(policy));
        let timely_for = settings.routes[lead.route].wait.saturating_add(settings.page_within);
        // An escalation that began in time goes on if its route changes to another policy.
        let is_late = !steps.has_begun() && now > incident.fresh.plus_millis(timely_for);
        // An incident that is over keeps the pages that were due, until one has reached somebody.
        let untold = notifier.unattended(incident, now).filter(|_| steps.paged().next().is_none());
        let is_owed = untold.is_some_and(|it| it.is_failed_job) && !steps.has_begun();
        let paused = match incident.state {
            _ if is_owed => lead.suppression.clone(),
            State::Open => lead.suppression.clone().or(is_late.then_some(Suppression::Late)),
            _ => Some(Suppression::State),
        };

        // A channel that only other members have is left to them.
        let is_configured = |channel: &str| settings.receivers.contains_key(channel);
        for channel in steps.paged().filter(|channel| is_configured(channel)) {
            leads.entry(channel).or_insert_with(|| lead.clone());
        }
        if paused.is_none() || untold.is_some() && lead.suppression.is_none() {
            let owed = steps.owed(policy, now);
            self.next_page = earliest(self.next_page, owed.next);
            for (channel, page) in owed.due.into_iter().filter(|(channel, _)| is_configured(channel)) {
                let known = leads.entry(channel).or_insert_with(|| lead.clone());
                known.page = known.page.into_iter().chain([page]).max_by_key(|(_, due)| *due);
                // Another route to the same channel may be muted.
                known.suppression = None;
            }
        }
        let is_left_to_peer =
            self.unlabelled.contains(&incident.id) && notifier.is_led_by_peer(&steps.last_authors(policy));
        let paused = paused.or(is_left_to_peer.then_some(Suppression::Unlabelled));
        self.escalations.push(Escalation {
            incident: place,
            route: lead.route,
            policy: policy.to_owned(),
            next,
            is_owed: is_owed && paused.is_none(),
            paused,
        });
    }
}

/// What leads an incident to each channel.
type Leads<'n> = BTreeMap<&'n str, Lead>;

#[derive(Clone)]
struct Lead {
    route: usize,
    suppression: Option<Suppression>,
    /// Whether the route names the receiver itself, and so sends it reminders.
    is_direct: bool,
    /// The page that a policy owes the channel, and since when.
    page: Option<(PageId, Timestamp)>,
}

impl Lead {
    fn is_in_force(&self) -> bool {
        self.suppression.is_none() && (self.is_direct || self.page.is_some())
    }

    /// A policy decides by itself when a channel hears of an open incident.
    fn refine(&self, kind: NotificationKind, settings: &Settings, now: Timestamp) -> NotificationKind {
        if !matches!(kind, NotificationKind::First | NotificationKind::Repeat) {
            return kind;
        }
        let retried_for = settings.give_up_after.max(settings.page_within);
        match self.page {
            Some((page, due)) if now <= due.plus_millis(retried_for) => NotificationKind::Page(page),
            _ if self.is_direct => kind,
            Some(_) => NotificationKind::Nothing(Suppression::GivenUp),
            None => NotificationKind::Nothing(Suppression::Paged),
        }
    }
}

/// Whether the channel would tell a person of the incident's end during their quiet hours.
fn would_disturb(channel: &str, incident: &Incident, settings: &Settings, now: Timestamp) -> bool {
    let Some(person) = settings.people.of_channel(channel) else { return false };
    let wants_resolved = settings.receivers.get(channel).is_some_and(|receiver| receiver.resolved);
    wants_resolved && person.is_quiet_on(channel, incident.case.episode.severity, now)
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

/// Whether a receiver was told that an incident is over, which has come back since. It must be told that too, although
/// the acknowledgement and the escalation go on.
pub(super) fn has_relapsed_since(incident: &Incident, last: Option<LastNotified>) -> bool {
    incident.case.reopenings() > 0 && last.is_some_and(|last| last.status == Status::Resolved)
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
    let is_acknowledged = matches!(incident.state, State::Acknowledged(_));
    if incident.state != State::Open && !(is_acknowledged && has_relapsed_since(incident, last)) {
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
