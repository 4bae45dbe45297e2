//! Turns a reply to a notification into decisions about its incidents.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NoticeId, Timestamp};

use super::Notifier;
use crate::action::{Action, ActionKind, Decision, NoticeRecord};
use crate::channel::{Author, Intent, Reply, ReplyCode, Subject};
use crate::escalation::actor_of;
use crate::incidents::{Incident, State, TimelineEntry};
use crate::notice::Status;

/// Ends the name of whoever acts in PagerDuty, so that it is never taken for an account.
const IN_PAGERDUTY: &str = "(PagerDuty)";

impl Notifier {
    /// Returns the actions that a reply asks for, or `None` if this node knows no such notification. Only notifications
    /// through `channels` count: those that the reply's signature and sender vouch for.
    pub fn react(&self, reply: &Reply, channels: &BTreeSet<String>, now: Timestamp) -> Option<Vec<Action>> {
        let sent = || self.incidents.sent().filter(|(_, sent)| channels.contains(&sent.via));
        let (recorded, answered) = sent().rfind(|(_, sent)| match reply.subject {
            Subject::Thread(thread) => sent.thread == thread,
            Subject::Code(code) => ReplyCode::of(&sent.thread.to_string()) == code,
            Subject::Latest => sent.status == Status::Firing,
        })?;
        let mut threads = BTreeSet::from([answered.thread]);
        let handle = &recorded.action.note;
        if matches!(reply.author, Author::Phone(_)) || reply.intent == Intent::ReportFailure {
            // The notifications of a bundle are recorded together, with the handle of its message.
            let bundled = sent().filter(|(other, _)| {
                !handle.is_empty() && other.action.note == *handle && other.action.at == recorded.action.at
            });
            threads.extend(bundled.map(|(_, sent)| sent.thread));
        }
        threads.retain(|thread| self.takes_reply(*thread, reply));

        let by = actor(reply, answered);
        let incidents = threads.iter().flat_map(|thread| self.incidents_of(thread, now));
        let incidents: BTreeMap<_, _> = incidents.map(|incident| (incident.id, incident)).collect();
        let act = |incident: &Incident| {
            let kind = ActionKind::Incident(incident.id, decision(reply.intent, &incident.state)?);
            Some(self.act(&by, &reply.note, kind, now))
        };
        let actions = incidents.values().filter_map(|incident| Some((incident, act(incident)?)));
        Some(actions.filter(|(incident, action)| !self.has_done(incident, action)).map(|(_, action)| action).collect())
    }

    fn takes_reply(&self, thread: NoticeId, reply: &Reply) -> bool {
        let mut sent = self.incidents.sent_in(&thread).map(|(_, sent)| sent).rev().peekable();
        // The incidents of a closed thread may be open again in another.
        let is_open = sent.peek().is_some_and(|latest| latest.status == Status::Firing);
        // The service also reports what Vigil has asked of it: to acknowledge, and to close before reopening.
        let may_be_echo = reply.author == Author::Service
            && matches!(reply.intent, Intent::Acknowledge | Intent::Resolve)
            && sent.any(|sent| self.follow_ups.is_acknowledged(thread, sent.repeat));
        is_open && !may_be_echo
    }

    /// Whether the same callback has arrived before. It must not undo what people have decided since.
    fn has_done(&self, incident: &Incident, action: &Action) -> bool {
        self.incidents.timeline(incident).iter().any(|entry| match entry {
            TimelineEntry::Done(done) => done.action.kind == action.kind && done.action.note == action.note,
            TimelineEntry::Began(_) | TimelineEntry::LastEvidence(_) => false,
        })
    }
}

fn actor(reply: &Reply, answered: &NoticeRecord) -> String {
    match &reply.author {
        Author::Phone(_) => actor_of(&answered.via),
        Author::User(name) => format!("{name} {IN_PAGERDUTY}"),
        Author::Service if reply.intent == Intent::ReportFailure => String::new(),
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
        (Intent::ReportFailure, _) => Some(Decision::Note),
    }
}
