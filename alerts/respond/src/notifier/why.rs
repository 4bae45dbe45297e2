//! Explains in plain sentences why a receiver was or was not notified.

use std::collections::BTreeMap;

use vigil_lifecycle::Phase;
use vigil_model::{IncidentId, NodeId, SilenceId, Timestamp};

use super::follow_up::Reach;
use super::next_stage::Replanned;
use super::steps::When;
use super::survey::{Escalation, NotificationKind, Suppression, Survey};
use super::topic::{Entry, Topic};
use super::withheld::Progress;
use super::{Mute, MuteKind, Notifier};
use crate::action::{ActionKind, Decision, NoticeRecord, Recorded};
use crate::escalation::StepRecord;
use crate::incidents::{EndReason, Incident, Resolved, State, TimelineEntry};

impl Notifier {
    /// Describes the past and pending notifications of an incident, as this node knows them. Empty if there is no such
    /// incident.
    pub fn why(&self, name: &IncidentId, now: Timestamp) -> Vec<String> {
        let survey = Survey::new(self.incidents(now), self, now);
        let Some(place) = survey.incidents.iter().position(|incident| incident.names.contains(name)) else {
            return Vec::new();
        };
        let incident = &survey.incidents[place];
        let mut sentences = vec![self.state(incident)];
        sentences.extend(phase(incident).map(str::to_owned));
        if !incident.state.is_over() {
            let is_its_state =
                |mute: &Mute| mute.kind == MuteKind::Silence && matches!(incident.state, State::Silenced { .. });
            let mutes = self.mutes_of(&incident.case, now);
            sentences.extend(mutes.iter().filter(|mute| !is_its_state(mute)).map(Mute::sentence));
        }
        if incident.case.at_least {
            let count = incident.case.episode.count;
            sentences.push(format!("At least {count} events matched: there were more than are retained."));
        }
        sentences.extend(self.past(incident));
        for name in self.lost_among(&self.incidents.open_threads(&incident.names, now)) {
            sentences.push(format!("{name} was removed or renamed, and this node can no longer tell it of the end."));
        }
        let topics = survey.topics.values();
        let meant = topics.flat_map(|topic| topic.entries.iter().map(move |entry| (topic, entry)));
        let meant: Vec<_> = meant.filter(|(_, entry)| entry.incident == place).collect();
        let escalations: Vec<_> = survey.escalations.iter().filter(|it| it.incident == place).collect();
        if meant.is_empty() && escalations.is_empty() {
            let sentence = if incident.case.lacks_labels {
                "No member could read its events, so it has no labels, and matches no route without them."
            } else if incident.case.workflow().is_some() {
                "A workflow has opened it, and the steps of that workflow decide who is notified."
            } else {
                "It matches no route, so no one is notified."
            };
            sentences.push(sentence.to_owned());
        }
        sentences.extend(meant.into_iter().map(|(topic, entry)| self.next(topic, entry, &survey, now)));
        sentences.extend(escalations.into_iter().map(|escalation| self.next_step(escalation, &survey)));
        sentences
    }

    fn next_step(&self, escalation: &Escalation, survey: &Survey) -> String {
        let Escalation { policy, next, .. } = escalation;
        let stage = self.next_stage(escalation, survey, &mut Replanned::new());
        match (&escalation.paused, next.when) {
            (Some(Suppression::State), _) => format!("Policy {policy} does not escalate it in this state."),
            (Some(suppression), _) => self.silent(&format!("Policy {policy}"), suppression, survey),
            (None, When::At(at)) => format!("Unless it is acknowledged, policy {policy} goes on to {stage} at {at}."),
            (None, When::Now) => format!("Policy {policy} is about to resume with {stage}."),
            (None, When::AfterGrouping) => format!("Policy {policy} begins when the route's `group_wait` has passed."),
        }
    }

    fn escalated(&self, recorded: &Recorded, step: &StepRecord) -> String {
        let StepRecord { policy, stage, .. } = step;
        let at = recorded.action.at;
        let by = self.node(&recorded.author());
        let side = if step.unheard.is_empty() { "" } else { ", which did not reach all members," };
        let pages = self.settings.describe_pages(step);
        format!("At {at}, {by}{side} escalated it to {stage} of policy {policy}, which {pages}.")
    }

    fn state(&self, incident: &Incident) -> String {
        match &incident.state {
            State::Open => "It is open and not acknowledged.".to_owned(),
            State::Acknowledged(taken) => {
                let until = taken.until.map_or_else(String::new, |until| format!(" until {until}"));
                let names: Vec<String> = taken.by.iter().map(|by| self.settings.actor_name(by)).collect();
                let by = if names.is_empty() { String::new() } else { format!(" by {}", names.join(", ")) };
                format!("It is acknowledged{by}{until}.")
            }
            State::Resolved(Resolved { by, at, .. }) if !by.is_empty() => {
                format!("{} resolved it at {at}.", self.settings.actor_name(by))
            }
            State::Resolved(Resolved { at, reason, .. }) => match reason {
                EndReason::Recovered if incident.case.is_of_log_rule() && incident.case.lifecycle.is_none() => {
                    format!("It was resolved automatically at {at}, after a time without new evidence.")
                }
                EndReason::Recovered => format!("It is resolved: a node observed at {at} that the problem is gone."),
                EndReason::ByHand => "It was resolved by hand.".to_owned(),
                EndReason::RuleChanged => {
                    format!("It ended at {at}, because its rule was changed and no longer raises it.")
                }
                EndReason::NoLongerWatched => {
                    format!("It ended at {at}, because nothing watches it any more. The problem may still be there.")
                }
            },
            State::Silenced { by, until } => {
                let silences: Vec<String> = by.iter().map(|id| self.silence(id)).collect();
                format!("It is silenced until {until} by {}.", silences.join(", and by "))
            }
            State::Historical => {
                let last = incident.case.episode.to;
                format!(
                    "It is historical: its last evidence dates from {last}, and arrived too late to trigger a notification."
                )
            }
        }
    }

    fn silence(&self, id: &SilenceId) -> String {
        let made = self.incidents.silences().get(id).and_then(|known| known.made.as_ref());
        let Some((signature, _)) = made else { return "a silence".to_owned() };
        let by = self.settings.actor_name(&signature.by);
        if signature.note.is_empty() {
            format!("a silence of {by}")
        } else {
            format!("a silence of {by} ({})", signature.note)
        }
    }

    /// Describes the successful notifications and the unconfirmed attempts.
    fn past(&self, incident: &Incident) -> Vec<String> {
        let mut sentences = Vec::new();
        // Receiver → time of the first attempt, and number of turns so far.
        let mut unconfirmed: BTreeMap<String, (Timestamp, usize)> = BTreeMap::new();
        for moment in self.incidents.timeline(incident) {
            let TimelineEntry::Done(recorded) = moment else { continue };
            match &recorded.action.kind {
                ActionKind::Escalated(step) => sentences.push(self.escalated(&recorded, step)),
                ActionKind::Sent(notice_record) => {
                    unconfirmed.remove(&notice_record.receiver);
                    sentences.push(self.sent(&recorded, notice_record));
                }
                ActionKind::Attempt(notice_record) => {
                    unconfirmed.entry(notice_record.receiver.clone()).or_insert((recorded.action.at, 0)).1 += 1;
                }
                // Only a provider's report of a failed delivery is noted in no one's name.
                ActionKind::Incident(_, Decision::Note) if recorded.action.by.is_empty() => {
                    sentences
                        .push(format!("At {}, the provider reported: {}.", recorded.action.at, recorded.action.note));
                }
                ActionKind::FollowUp(..) => sentences.push(format!(
                    "At {}, {}.",
                    recorded.action.at,
                    self.settings.describe_action(&recorded.action)
                )),
                _ => {}
            }
        }
        let tried = |(receiver, (since, turns)): (String, _)| {
            let failure = self.incidents.failures().filter(|(_, failure)| failure.via == receiver).last();
            let failure = failure.filter(|(recorded, _)| recorded.action.at >= since);
            let error =
                failure.map(|(recorded, _)| format!(" Its last error: {}", recorded.action.note)).unwrap_or_default();
            let receiver = self.settings.channel_name(&receiver);
            let turns = if turns == 1 { "one turn".to_owned() } else { format!("{turns} turns") };
            format!("{receiver} was tried in {turns} since {since}, but has not confirmed delivery.{error}")
        };
        sentences.extend(unconfirmed.into_iter().map(tried));
        sentences
    }

    fn sent(&self, recorded: &Recorded, notice_record: &NoticeRecord) -> String {
        let at = recorded.action.at;
        let by = self.node(&recorded.author());
        let place = ordinal(notice_record.rank as usize);
        let instead = if notice_record.via == notice_record.receiver {
            String::new()
        } else {
            format!(
                ", in place of {}, which does not take notifications",
                self.settings.channel_name(&notice_record.receiver)
            )
        };
        let result = match self.reach(notice_record) {
            Reach::Unreported => "has accepted, but not confirmed as delivered, what was sent",
            Reach::Everyone => "was notified",
            Reach::Partial => "was notified only in part",
            Reach::NoOne => "did not get what was sent",
        };
        format!(
            "{} {result} at {at} by {by}, {place} in the order{instead}.",
            self.settings.channel_name(&notice_record.via)
        )
    }

    fn next(&self, topic: &Topic, entry: &Entry, survey: &Survey, now: Timestamp) -> String {
        let receiver = &self.settings.channel_name(&topic.receiver);
        match &entry.kind {
            NotificationKind::Nothing(suppression) => self.silent(receiver, suppression, survey),
            NotificationKind::Page(_)
            | NotificationKind::First
            | NotificationKind::Repeat
            | NotificationKind::Resolved => self.due(topic, survey, now),
            NotificationKind::Closing => format!("{receiver} has been told of the end."),
        }
    }

    fn silent(&self, receiver: &str, suppression: &Suppression, survey: &Survey) -> String {
        match suppression {
            Suppression::State => format!("{receiver} gets no further notifications in this state."),
            Suppression::Inhibited(by) => {
                let title = &survey.incidents[*by].case.episode.title;
                format!("{receiver} is not notified while the incident \"{title}\" is active.")
            }
            Suppression::Muted(times) => {
                format!("{receiver} is not notified now: the route is muted during `{times}`.")
            }
            Suppression::Undecided => {
                format!("{receiver} is not notified for the moment: the incident is about to change.")
            }
            Suppression::Rerouted => format!("No route leads to {receiver} any more, which hears only of the end."),
            Suppression::QuietHours => format!("{receiver} is told of the end after quiet hours."),
            Suppression::Paged => format!("{receiver} is paged again only if a later step says so."),
            Suppression::GivenUp => {
                format!("{receiver} has failed for too long, and is tried again only when a reminder is due.")
            }
            Suppression::Outdated => format!("{receiver} was already notified by a node with more recent information."),
        }
    }

    fn due(&self, topic: &Topic, survey: &Survey, now: Timestamp) -> String {
        let receiver = self.settings.channel_name(&topic.receiver);
        let (via, turn) = match self.progress(topic, survey, now) {
            Progress::InFlight { since } => {
                return format!("This node has been trying to notify {receiver} since {since}.");
            }
            Progress::GroupOngoing => {
                return format!("{receiver} is notified when all incidents of its group are resolved.");
            }
            Progress::NotDue { until } => return format!("{receiver} will next be notified at {until}."),
            Progress::CannotNotify { via } => {
                return format!("This node cannot notify {}; other members do.", self.settings.channel_name(via));
            }
            Progress::Due { via, turn } => (via, turn),
        };
        let is_paced = self.pacer.earliest(via, now, 0) > now;
        let via = self.settings.channel_name(via);
        if is_paced {
            return format!("{via} is at its rate limit; this node will notify it at {} or later.", turn.at);
        }
        match turn.claimed_by.filter(|by| *by != self.me) {
            Some(by) => {
                format!("{via} is being notified by {}; this node would take over at {}.", self.node(&by), turn.at)
            }
            None => {
                let place = format!("{} of {} in the order", ordinal(turn.rank), turn.of);
                format!("This node is {place} and will notify {via} at {}, unless another node does so first.", turn.at)
            }
        }
    }

    fn node(&self, id: &NodeId) -> String {
        if *id == self.me {
            return "this node".to_owned();
        }
        let member = self.roster.as_ref().and_then(|view| view.members.get(id));
        member.map_or_else(|| "another node".to_owned(), |member| member.name.clone())
    }
}

fn phase(incident: &Incident) -> Option<&'static str> {
    match incident.phase()? {
        Phase::Unknown => Some("This node lacks the data to tell whether it goes on, so it stays as it is."),
        Phase::Recovering => {
            Some("Its condition is clear, and it is resolved once that has lasted for `keep_firing_for`.")
        }
        Phase::Flapping => Some("It is flapping, and is resolved once its condition has been clear for `flap_window`."),
        Phase::Pending | Phase::Firing | Phase::Resolved => None,
    }
}

fn ordinal(rank: usize) -> String {
    match rank {
        0 => "first".to_owned(),
        1 => "second".to_owned(),
        2 => "third".to_owned(),
        _ => format!("number {}", rank + 1),
    }
}
