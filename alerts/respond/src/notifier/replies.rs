//! Turns a reply to a notification into decisions about its incidents.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NoticeId, Timestamp};

use super::Notifier;
use super::outcome::loss;
use crate::action::{Action, ActionKind, Decision, NoticeRecord, Recorded};
use crate::channel::{Author, Intent, Reply, ReplyCode, Subject};
use crate::escalation::actor_of;
use crate::incidents::{Incident, State, TimelineEntry};
use crate::notice::Status;

/// Ends the name of whoever acts in PagerDuty, so that it is never taken for an account.
const IN_PAGERDUTY: &str = "(PagerDuty)";
/// Milliseconds by which a member's clock may be ahead of a service's. Beyond that, an incident may stay unacknowledged.
const CLOCK_ALLOWANCE: i64 = 60_000;

impl Notifier {
    /// Returns the actions that a reply asks for, or `None` if this node knows no such notification. Only notifications
    /// through `channels` count: those that the reply's signature and sender vouch for.
    pub fn react(&self, reply: &Reply, channels: &BTreeSet<String>, now: Timestamp) -> Option<Vec<Action>> {
        let mut actions = Vec::new();
        let mut incidents = BTreeMap::new();
        let answered = self.answered_by(reply, channels)?;
        let by = actor(reply, answered.first()?);
        let applied_at = self.incidents.first_decided(&by, &reply.note);
        for sent in answered.into_iter().filter(|sent| self.takes_reply(sent.thread, reply, now)) {
            let known = self.known_to_author(sent.thread, reply, applied_at, now);
            let is_ongoing = known.iter().any(|incident| !incident.state.is_over());
            if reply.intent.is_report() && is_ongoing && applied_at.is_none() {
                let failure = loss(sent, reply.intent == Intent::ReportFailure);
                actions.push(self.act("", &reply.note, ActionKind::Failed(failure), now));
            }
            incidents.extend(known.into_iter().map(|incident| (incident.id, incident)));
        }
        for incident in incidents.values() {
            let Some(decision) = decision(reply.intent, &incident.state) else { continue };
            let action = self.act(&by, &reply.note, ActionKind::Incident(incident.id, decision), now);
            if !self.has_done(incident, &action) {
                actions.push(action);
            }
        }
        Some(actions)
    }

    /// Returns the notifications in the message that a reply is about: several if it was a bundle.
    fn answered_by(&self, reply: &Reply, channels: &BTreeSet<String>) -> Option<Vec<&NoticeRecord>> {
        let sent = || self.incidents.sent().filter(|(_, sent)| channels.contains(&sent.via));
        let (recorded, answered) = sent().rfind(|(recorded, sent)| match &reply.subject {
            Subject::Handle(handle) => recorded.action.note == *handle,
            Subject::Thread(thread) => sent.thread == *thread,
            Subject::Code(code) => ReplyCode::of(&sent.thread.to_string()) == *code,
            Subject::Latest => sent.status == Status::Firing,
        })?;
        let handle = &recorded.action.note;
        if handle.is_empty() {
            return Some(vec![answered]);
        }
        // The notifications of a bundle are recorded together, with the handle of its message.
        let bundled = sent().filter(|(other, _)| other.action.note == *handle && other.action.at == recorded.action.at);
        Some(bundled.map(|(_, sent)| sent).collect())
    }

    /// Returns the incidents that were notified in a thread before a reply was made. A late or replayed callback must not
    /// stop the pages for later ones. `applied_at` is when the same callback first had an effect.
    fn known_to_author(
        &self,
        thread: NoticeId,
        reply: &Reply,
        applied_at: Option<Timestamp>,
        now: Timestamp,
    ) -> Vec<Incident> {
        let is_earlier = |(recorded, sent): &(&Recorded, &NoticeRecord)| {
            let at = recorded.action.at;
            // Whatever the clocks show, a reply that names a thread follows its first notification.
            let precedes_reply =
                sent.repeat == 0 || reply.made_at.is_none_or(|made| at <= made.plus_millis(CLOCK_ALLOWANCE));
            precedes_reply && applied_at.is_none_or(|applied| at <= applied)
        };
        let notified = self.incidents.sent_in(&thread).filter(is_earlier).flat_map(|(_, sent)| &sent.notified);
        self.incidents.named(notified.map(|it| &it.incident), now)
    }

    fn takes_reply(&self, thread: NoticeId, reply: &Reply, now: Timestamp) -> bool {
        // The incidents of a closed thread may be open again in another.
        let is_open =
            self.incidents.sent_in(&thread).next_back().is_some_and(|(_, latest)| latest.status == Status::Firing);
        // The service also reports what Vigil has asked of it: to acknowledge, and to close before reopening.
        let may_be_echo = reply.author == Author::Service
            && matches!(reply.intent, Intent::Acknowledge | Intent::Resolve)
            && self.incidents_of(&thread, now).iter().any(|incident| !incident.taken_by.is_empty());
        is_open && !may_be_echo
    }

    /// Whether the same callback has arrived before. It must not undo what people have decided since.
    fn has_done(&self, incident: &Incident, action: &Action) -> bool {
        self.incidents.timeline(incident).iter().any(|entry| match entry {
            TimelineEntry::Done(done) => done.action.kind == action.kind && done.action.note == action.note,
            TimelineEntry::Began(_) | TimelineEntry::LastEvidence(_) | TimelineEntry::Ended(_) => false,
        })
    }
}

fn actor(reply: &Reply, answered: &NoticeRecord) -> String {
    match &reply.author {
        Author::Phone(_) => actor_of(&answered.via),
        Author::User(name) => format!("{name} {IN_PAGERDUTY}"),
        Author::Service if reply.intent.is_report() => String::new(),
        Author::Service => format!("automation {IN_PAGERDUTY}"),
    }
}

/// Returns `None` if the incident needs no change.
fn decision(intent: Intent, state: &State) -> Option<Decision> {
    match (intent, state) {
        _ if state.is_over() => None,
        (Intent::Acknowledge, State::Acknowledged(_)) => None,
        (Intent::Acknowledge, _) => Some(Decision::Acknowledge(None)),
        // A timeout over there does not withdraw what someone has acknowledged here.
        (Intent::Unacknowledge, State::Acknowledged(taken)) if taken.by.iter().all(|by| by.ends_with(IN_PAGERDUTY)) => {
            Some(Decision::Unacknowledge)
        }
        (Intent::Unacknowledge, _) => None,
        (Intent::Resolve, _) => Some(Decision::Resolve),
        (Intent::ReportFailure | Intent::ReportNoAnswer, _) => Some(Decision::Note),
    }
}
