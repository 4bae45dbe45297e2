//! Finds the channels that an incident leads to, and what each of them is owed.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::Timestamp;

use super::delivery_state::STALE;
use super::survey::{Escalation, NotificationKind, Suppression, Survey};
use super::topic::{Entry, Topic};
use super::{Notifier, earliest};
use crate::action::NoticeRecord;
use crate::escalation::{PageId, person_of};
use crate::incidents::{Incident, LastNotified, State};
use crate::limits::recent_since;
use crate::notice::Status;
use crate::settings::{Destination, Settings};

/// Milliseconds for which a receiver that has long failed is tried each time.
const LATER_TRIES_FOR: i64 = 5 * 60_000;

impl Survey {
    pub(super) fn add_to_topics(
        &mut self,
        place: usize,
        notifier: &Notifier,
        on_all_routes: Option<&Suppression>,
        now: Timestamp,
    ) {
        let Notifier { incidents, settings, follow_ups, .. } = notifier;
        let mut leads = self.routed_leads(place, notifier, on_all_routes, now);
        let incident = &self.incidents[place];
        // Whoever has heard that it fires is owed its end, wherever the routes lead by then.
        let mut open_threads = incidents.open_threads(&incident.names, now);
        if !incident.state.is_over() {
            self.lost_receivers.extend(notifier.lost_among(&open_threads));
        }
        let former = open_threads.iter().filter(|(_, sent)| settings.former_receivers.contains_key(&sent.via));
        self.former_receivers_in_use.extend(former.map(|(_, sent)| sent.via.clone()));
        open_threads.retain(|(_, sent)| settings.wants_resolved(&sent.via) && !follow_ups.is_undeliverable(sent));
        for (_, sent) in &open_threads {
            leads.entry(&sent.receiver).or_insert(Lead::FORMER);
        }

        for (receiver, lead) in leads {
            let open_thread = open_threads.iter().rfind(|(_, sent)| sent.receiver == receiver);
            let entry = notifier.entry(place, incident, receiver, &lead, open_thread, now);
            // A thread keeps its incidents, or the end of some would close it for the others.
            let of_thread = entry.last.filter(|last| last.status == Status::Firing).map(|last| last.topic);
            let id = of_thread
                .unwrap_or_else(|| settings.topic(settings.route(lead.route), receiver, &incident.case, &incident.id));
            let topic = self.topics.entry(id).or_insert_with(|| Topic::new(id, lead.route, receiver.to_owned()));
            topic.route = topic.route.or(lead.route);
            topic.wants_resolved |= settings.wants_resolved(receiver) || open_thread.is_some();
            topic.add(entry, now);
        }
    }

    /// Returns the channels that routes and policies lead to.
    fn routed_leads<'n>(
        &mut self,
        place: usize,
        notifier: &'n Notifier,
        on_all_routes: Option<&Suppression>,
        now: Timestamp,
    ) -> Leads<'n> {
        let settings = &notifier.settings;
        // A receiver that several routes lead to is notified once, through the first route that is not muted.
        let mut destinations = settings.destinations_of(&self.incidents[place].case, now);
        destinations.extend(settings.referrals(&self.incidents[place]));
        destinations.sort_by_key(|destination| destination.muted_by.is_some());
        let lead_of = |destination: &Destination, is_direct| Lead {
            route: Some(destination.route),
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
        // Its fallback would take the news of its own failure to a channel that gets it anyway.
        if let Some(broken) = self.incidents[place].case.broken_channel()
            && leads.iter().any(|(channel, lead)| *channel != broken && lead.is_in_force())
        {
            leads.remove(broken);
        }
        let mut policies = BTreeSet::new();
        for destination in &destinations {
            if let Some(policy) = &destination.policy
                && policies.insert(policy)
            {
                self.add_escalation(
                    place,
                    (destination.route, policy),
                    &lead_of(destination, false),
                    &mut leads,
                    notifier,
                    now,
                );
            }
        }
        leads
    }

    /// Adds the escalation of an incident by one policy, and leads to the channels that it pages or has paged.
    fn add_escalation<'n>(
        &mut self,
        place: usize,
        (route, policy): (usize, &str),
        lead: &Lead,
        leads: &mut Leads<'n>,
        notifier: &'n Notifier,
        now: Timestamp,
    ) {
        let settings = &notifier.settings;
        let incident = &self.incidents[place];
        let steps = notifier.steps.of(incident);
        let next = steps.next(policy, settings.policies.get(policy));
        // An incident that is over keeps the pages that were due, until one has reached somebody.
        let untold = notifier.unattended(incident, now).filter(|_| steps.paged().next().is_none());
        let is_owed = untold.is_some_and(|it| it.is_failed_job) && !steps.began_by(Timestamp::MAX);
        let escalates = is_owed || incident.state == State::Open;
        let paused = if escalates { lead.suppression.clone() } else { Some(Suppression::State) };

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
        self.escalations.push(Escalation {
            incident: place,
            route,
            policy: policy.to_owned(),
            next,
            is_owed: is_owed && paused.is_none(),
            paused,
        });
    }
}

impl Notifier {
    /// Returns the names of the channels in which this node has left these threads open, and that it no longer knows.
    pub(super) fn lost_among(&self, open_threads: &[(LastNotified, &NoticeRecord)]) -> BTreeSet<String> {
        let is_own = |sent: &NoticeRecord| {
            self.incidents
                .sent_in(&sent.thread)
                .any(|(recorded, it)| recorded.author() == self.me && it.via == sent.via)
        };
        let is_lost = |sent: &&NoticeRecord| {
            // A person who has left needs no end.
            self.settings.present_or_former(&sent.via).is_none() && person_of(&sent.via).is_none() && is_own(sent)
        };
        open_threads.iter().map(|(_, sent)| *sent).filter(is_lost).map(|sent| sent.via.clone()).collect()
    }

    /// Returns the channels that have heard of an ongoing incident, were removed or renamed, and are out of this node's reach.
    pub fn lost_receivers(&self) -> &BTreeSet<String> {
        &self.lost_receivers
    }

    /// Returns what a receiver is owed about an incident. `open_thread` is one in which it has heard that it fires.
    fn entry(
        &self,
        place: usize,
        incident: &Incident,
        receiver: &str,
        lead: &Lead,
        open_thread: Option<&(LastNotified, &NoticeRecord)>,
        now: Timestamp,
    ) -> Entry {
        let last = self.incidents.last_notified(&incident.names, receiver, now);
        let mut entry =
            Entry { incident: place, last, kind: self.kind(incident, receiver, lead, last, now), told_end_at: None };
        if let Some((in_thread, _)) = open_thread
            && incident.state.is_over()
            && entry.kind == NotificationKind::Nothing(Suppression::State)
        {
            // The other side of a partition may have said that it fires after this one had told its end.
            let told_end_at = last.map(|last| last.at).filter(|at| *at >= in_thread.at);
            let kind = if told_end_at.is_some() { NotificationKind::Closing } else { NotificationKind::Resolved };
            entry = Entry { last: Some(*in_thread), kind, told_end_at, ..entry };
        }
        if entry.is_end() && incident.changed < recent_since(now) {
            entry.kind = NotificationKind::Nothing(Suppression::State);
        } else if entry.is_end() && would_disturb(receiver, incident, &self.settings, now) {
            entry.kind = NotificationKind::Nothing(Suppression::QuietHours);
        }
        entry
    }

    fn kind(
        &self,
        incident: &Incident,
        receiver: &str,
        lead: &Lead,
        last: Option<LastNotified>,
        now: Timestamp,
    ) -> NotificationKind {
        let is_untold = |unattended| self.is_untold(incident, unattended, receiver, last);
        if lead.is_in_force() && self.unattended(incident, now).is_some_and(is_untold) {
            return lead.refine(NotificationKind::First, &self.settings, now);
        }
        let silences = self.incidents.silences();
        let detected_until = self.registrar.facts.progress.as_ref().map_or(now, |progress| progress.until.min(now));
        // A side of a partition that knew less may have closed the thread since, and the receiver goes by that.
        let is_closed_wrongly =
            || last.is_some_and(|last| last.status == Status::Firing && self.incidents.has_ended(last.thread, now));
        let kind = match notification_kind(incident, last, lead.suppression.clone(), detected_until) {
            NotificationKind::Repeat if is_closed_wrongly() => NotificationKind::First,
            // An acknowledgement hides that an incident is silenced too.
            NotificationKind::First if incident.state != State::Open && silences.cover(&incident.case, now) => {
                NotificationKind::Nothing(Suppression::State)
            }
            NotificationKind::Resolved if self.registrar.is_undecided(incident.id) => {
                NotificationKind::Nothing(Suppression::Undecided)
            }
            kind => kind,
        };
        // An escalation that has started anew pages everybody in their turn.
        let goes_on = |last: LastNotified| incident.state != State::Open || self.steps.of(incident).began_by(last.at);
        let has_heard_of_end = || is_closed_wrongly() || has_relapsed_since(incident, last);
        let corrects_resolution = kind == NotificationKind::First && last.is_some_and(goes_on) && has_heard_of_end();
        match lead.refine(kind, &self.settings, now) {
            NotificationKind::Nothing(Suppression::Paged) if corrects_resolution => NotificationKind::First,
            NotificationKind::First | NotificationKind::Page(_)
                if self.is_resting(incident, receiver, lead, last, now) =>
            {
                NotificationKind::Nothing(Suppression::GivenUp)
            }
            kind => kind,
        }
    }

    /// A receiver that has been tried in vain for too long is tried only when a reminder would be due, or the incident has
    /// news. Returns whether it is neither.
    fn is_resting(
        &self,
        incident: &Incident,
        receiver: &str,
        lead: &Lead,
        last: Option<LastNotified>,
        now: Timestamp,
    ) -> bool {
        let first_try_after = |time| self.incidents.first_tried_after(&incident.names, receiver, time);
        let Some(first_try) = first_try_after(last.map_or(Timestamp::MIN, |last| last.at)) else { return false };
        let last_news = lead.page.map_or(incident.fresh, |(_, due)| due);
        let given_up = first_try.max(last_news).plus_millis(self.settings.retried_for());
        let round = LATER_TRIES_FOR.min(self.settings.retried_for() / 2);
        // If nobody has tried since then, a reminder is due, or this node was down.
        let since = given_up.plus_millis(-round).max(now.plus_millis(-self.settings.route(lead.route).repeat));
        now > given_up && first_try_after(since).is_some_and(|at| at.plus_millis(round) <= now)
    }
}

/// What leads an incident to each channel.
type Leads<'n> = BTreeMap<&'n str, Lead>;

#[derive(Clone)]
struct Lead {
    route: Option<usize>,
    suppression: Option<Suppression>,
    /// Whether the route names the receiver itself, and so sends it reminders.
    is_direct: bool,
    /// The page that a policy owes the channel, and since when.
    page: Option<(PageId, Timestamp)>,
}

impl Lead {
    /// That of a channel which has only heard of the incident.
    const FORMER: Lead = Lead { route: None, suppression: Some(Suppression::Rerouted), is_direct: false, page: None };

    fn is_in_force(&self) -> bool {
        self.suppression.is_none() && (self.is_direct || self.page.is_some())
    }

    /// A policy decides by itself when a channel hears of an open incident.
    fn refine(&self, kind: NotificationKind, settings: &Settings, now: Timestamp) -> NotificationKind {
        if !matches!(kind, NotificationKind::First | NotificationKind::Repeat) {
            return kind;
        }
        match self.page {
            Some((page, due)) if now <= due.plus_millis(settings.retried_for()) => NotificationKind::Page(page),
            _ if self.is_direct => kind,
            Some((page, _)) => NotificationKind::Page(page),
            None => NotificationKind::Nothing(Suppression::Paged),
        }
    }
}

/// Whether the channel would tell a person of the incident's end during their quiet hours.
fn would_disturb(channel: &str, incident: &Incident, settings: &Settings, now: Timestamp) -> bool {
    let Some(person) = settings.people.of_channel(channel) else { return false };
    settings.wants_resolved(channel) && person.is_quiet_on(channel, incident.case.episode.severity, now)
}

/// Whether a receiver was told that an incident is over, which has come back since. It must be told that too, although
/// the acknowledgement and the escalation go on.
pub(super) fn has_relapsed_since(incident: &Incident, last: Option<LastNotified>) -> bool {
    let has_come_back = incident.case.reopenings() > 0 || incident.case.filing.undone_end.is_some();
    has_come_back && last.is_some_and(|last| last.status == Status::Resolved)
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
