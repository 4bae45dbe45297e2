//! Tells people when their shift begins and ends.
//!
//! Every node derives the same notices from the schedules. Members take turns as for incidents, and record attempts and
//! successes, so a connected cluster sends each notice once. A record holds only the id of its notice.

use std::collections::BTreeMap;

use vigil_model::{Hash, NodeId, NoticeId, Record, RecordBuilder, Timestamp, TopicId, Value};
use vigil_oncall::Schedule;
use vigil_turns::{Roster, policies};

use crate::{Notice, Settings};

/// For how long after a handover its notice is still sent, in milliseconds like the following.
const WINDOW: i64 = 15 * 60_000;
/// How long what is known about a notice is kept. It covers the window and skewed clocks.
const MEMORY: i64 = 4 * WINDOW;
/// How long an attempt keeps all nodes from making the next one.
const CLAIM: i64 = 60_000;
/// How far ahead the end of a shift is looked for.
const LOOK_AHEAD: i64 = 62 * 86_400_000;

/// The record of an attempt to send a notice, or of its success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HandoverRecord {
    pub notice: NoticeId,
    pub is_sent: bool,
    pub by: NodeId,
    pub at: Timestamp,
}

impl HandoverRecord {
    pub fn write(&self, fields: &mut RecordBuilder) {
        let message = if self.is_sent { "sent the notice of a handover" } else { "sending the notice of a handover" };
        fields.push("message", Value::Str(message));
        fields.push("handover.notice", Value::Str(&self.notice.to_string()));
        fields.push("handover.stage", Value::Str(if self.is_sent { "sent" } else { "attempt" }));
    }

    /// Returns `None` for any other record.
    pub fn read(record: &Record<'_>, by: NodeId) -> Option<HandoverRecord> {
        let notice = NoticeId::parse(record.get("handover.notice")?.as_str()?)?;
        let is_sent = record.get("handover.stage")?.as_str()? == "sent";
        Some(HandoverRecord { notice, is_sent, by, at: record.time() })
    }
}

/// A notice to send now, after appending its record.
#[derive(Debug)]
pub struct HandoverNotice {
    pub attempt: HandoverRecord,
    pub channel: String,
    pub notice: Notice,
}

/// What a node knows about the notices of recent handovers.
#[derive(Debug, Default)]
pub struct Handovers(BTreeMap<NoticeId, Progress>);

#[derive(Debug)]
struct Progress {
    /// Turns count from this time.
    due: Timestamp,
    is_sent: bool,
    attempts: BTreeMap<NodeId, u32>,
}

/// One person's part in a handover.
struct Change {
    at: Timestamp,
    person: String,
    begins: bool,
    /// Who was on call before a shift that begins, or is after one that ends.
    others: Vec<String>,
}

impl Handovers {
    /// Takes in a record of any node.
    pub fn apply(&mut self, record: HandoverRecord, now: Timestamp) {
        if record.at < now.plus_millis(-MEMORY) {
            return;
        }
        let progress = self.progress(record.notice, now);
        progress.is_sent |= record.is_sent;
        progress.due = now.plus_millis(CLAIM);
        *progress.attempts.entry(record.by).or_default() += 1;
    }

    /// Returns the notices for which it is the turn of node `me`.
    pub fn take_due(
        &mut self,
        settings: &Settings,
        me: NodeId,
        roster: &Roster,
        now: Timestamp,
    ) -> Vec<HandoverNotice> {
        self.0.retain(|_, progress| now < progress.due.plus_millis(MEMORY));
        let mut due = Vec::new();
        for (schedule_id, schedule) in &settings.schedules {
            for change in recent_changes(schedule, now) {
                let Some(person) = settings.people.find(&change.person) else { continue };
                let is_fit = |channel: &String| {
                    let is_calm = settings.receivers.get(channel).is_some_and(|it| !it.is_alarming());
                    is_calm && !settings.unavailable.contains_key(channel)
                };
                let Some(channel) = person.handover_channels(change.at).into_iter().find(is_fit) else { continue };
                let name = format!("{schedule_id} {} {}", change.at.0, person.id);
                let hash = Hash::of("vigil handover v1", name.as_bytes());
                let id = NoticeId(std::array::from_fn(|at| hash.0[at]));
                let progress = self.progress(id, now);
                if progress.turn(id, &channel, me, roster).is_some_and(|turn| turn <= now) {
                    progress.due = now.plus_millis(CLAIM);
                    let mut notice = change.notice(id, schedule.name().unwrap_or(schedule_id), schedule);
                    notice.url = settings.url.as_ref().map(|url| format!("{url}/oncall"));
                    let attempt = HandoverRecord { notice: id, is_sent: false, by: me, at: now };
                    due.push(HandoverNotice { attempt, channel, notice });
                }
            }
        }
        due
    }

    fn progress(&mut self, id: NoticeId, now: Timestamp) -> &mut Progress {
        self.0.entry(id).or_insert_with(|| Progress { due: now, is_sent: false, attempts: BTreeMap::new() })
    }
}

impl Progress {
    fn turn(&self, id: NoticeId, via: &str, me: NodeId, roster: &Roster) -> Option<Timestamp> {
        if self.is_sent {
            return None;
        }
        let attempts = |node: &NodeId| self.attempts.get(node).copied().unwrap_or_default();
        let line = roster.line(&me, &TopicId(id.0), via, attempts)?;
        Some(self.due.plus_millis(policies::HANDOVERS.wait(line.place).millis()))
    }
}

/// Returns the last change of each person within the window. Earlier ones are no longer true.
fn recent_changes(schedule: &Schedule, now: Timestamp) -> Vec<Change> {
    let shifts = schedule.shifts(now.plus_millis(-WINDOW)..now.plus_millis(1));
    let mut changes = BTreeMap::new();
    for (before, after) in shifts.iter().zip(shifts.iter().skip(1)) {
        for (begins, own, other) in [(true, after, before), (false, before, after)] {
            for person in own.on_call.iter().filter(|person| !other.on_call.contains(person)) {
                changes.insert(
                    person,
                    Change { at: after.from, person: person.clone(), begins, others: other.on_call.clone() },
                );
            }
        }
    }
    changes.into_values().collect()
}

impl Change {
    fn notice(&self, id: NoticeId, schedule_name: &str, schedule: &Schedule) -> Notice {
        let others = if self.others.is_empty() { "nobody".to_owned() } else { self.others.join(", ") };
        let (title, description) = if self.begins {
            let end = self.end_of_shift(schedule).map(|end| format!(" Your shift ends on {end}.")).unwrap_or_default();
            (format!("You are now on call for {schedule_name}"), format!("On call before: {others}.{end}"))
        } else {
            (format!("You are no longer on call for {schedule_name}"), format!("On call now: {others}."))
        };
        Notice {
            id: id.to_string(),
            thread: id.to_string(),
            title,
            rule: "vigil.handover".to_owned(),
            description,
            from: self.at,
            to: self.at,
            ..Notice::default()
        }
    }

    /// Returns it in the schedule's zone.
    fn end_of_shift(&self, schedule: &Schedule) -> Option<String> {
        let shifts = schedule.shifts(self.at..self.at.plus_millis(LOOK_AHEAD));
        let next = shifts.iter().find(|shift| !shift.on_call.contains(&self.person))?;
        Some(schedule.local().show(next.from))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use serde_json::json;
    use vigil_turns::Member;

    use super::*;
    use crate::channel::testing::tree;
    use crate::people::Person;

    /// Runs three connected nodes around a handover. Returns the attempts, of which the first `failures` fail.
    fn attempts(failures: usize) -> Vec<HandoverNotice> {
        let receivers = "receivers: {ana: {webhook: 'http://a/'}, ben: {pagerduty: key, webhook: 'http://b/'}}";
        let mut settings = Settings::read(&tree(receivers), &mut Vec::new());
        for (name, channels) in &settings.names {
            Arc::make_mut(&mut settings.people).insert(Person::with_channels(name, name, channels.clone()));
        }
        let layer =
            json!({"start": "2026-01-05T09:00", "people": ["ana", "ben"], "rotation": {"every": 1, "unit": "day"}});
        let schedule = Schedule::from_json(&json!({"zone": "Europe/Berlin", "layers": [layer]})).expect("it is valid");
        settings.schedules.insert("ops".to_owned(), Arc::new(schedule));
        let ids = [1, 2, 3].map(|byte| NodeId([byte; 32]));
        let members = ids.map(|id| (id, Member { reachable: true, ..Member::default() })).into();
        let roster = Roster { members, in_step: true, gossip_p99: 0 };

        let start: Timestamp = "2026-01-06T07:59:00Z".parse().expect("a time");
        let mut nodes = ids.map(|id| (id, Handovers::default()));
        let mut all = Vec::new();
        for now in (0..1_200).map(|second| start.plus_millis(second * 1_000)) {
            let due: Vec<_> =
                nodes.iter_mut().flat_map(|(id, node)| node.take_due(&settings, *id, &roster, now)).collect();
            for notice in due {
                for (_, node) in &mut nodes {
                    node.apply(HandoverRecord { is_sent: all.len() >= failures, ..notice.attempt }, now);
                }
                all.push(notice);
            }
        }
        all.sort_by_key(|it| it.channel.clone());
        all
    }

    #[test]
    fn both_people_are_told_once_and_without_an_alarm() {
        let shown = |it: &HandoverNotice| format!("{}: {}. {}", it.channel, it.notice.title, it.notice.description);
        let expected = [
            "ana: You are no longer on call for ops. On call now: ben.",
            "ben/webhook: You are now on call for ops. On call before: ana. Your shift ends on Wed 2026-01-07 09:00 CET.",
        ];
        assert_eq!(attempts(0).iter().map(shown).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn another_node_tries_after_a_failure() {
        let senders: Vec<NodeId> = attempts(2).iter().map(|it| it.attempt.by).collect();
        assert_eq!(senders.len(), 4);
        assert!(senders[0] != senders[1] && senders[2] != senders[3]);
    }
}
