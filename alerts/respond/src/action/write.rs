//! Encodes an action as a record.
//!
//! An action is an ordinary record (`docs/internals/formats/record.md`) of class `findings`, timed by the author's
//! clock. `message` describes it for people; programs ignore it. The kinds, by `action.kind`, are:
//!
//! - `incident.ack`: acknowledges the incident. Fields: `action.incident`, `action.until`? (time)
//! - `incident.unack`: withdraws the acknowledgement. Fields: `action.incident`
//! - `incident.resolve`: resolves it. Fields: `action.incident`
//! - `incident.reopen`: reopens it. Fields: `action.incident`
//! - `incident.assign`: assigns it. Fields: `action.incident`, `action.to` (empty: no one)
//! - `incident.note`: adds a note. Fields: `action.incident`
//! - `incident.escalate`: incidents reach a step of a policy. Its fields are described in `step.rs`.
//! - `silence.create`: suppresses notifications for incidents that match all matchers. Fields: `action.match` (list of
//!   text), `action.from`, `action.until` (times), `action.silence`, `action.run_workflows`? (true)
//! - `silence.end`: shortens the silence. Fields: `action.silence`, `action.until` (time)
//! - `silence.expire`: ends it permanently. Fields: `action.silence`
//! - `notify.attempt`: a node starts to notify a receiver. It has the notification fields.
//! - `notify.sent`: the receiver accepted it; `action.note` is the receiver's id for the message. It has the
//!   notification fields.
//! - `notify.ack`: the receiver was told of an acknowledgement. It has the fields of the notification before it, with a
//!   topic of its own.
//! - `notify.remaining`: a mail has reached only some recipients; `action.note` says why. Fields as for `notify.ack`, and
//!   `action.remaining` (bytes: 4 of a hash of each address that is still to be tried)
//! - `notify.failed`: delivery failed; the author keeps trying for that many milliseconds; `action.note` is the
//!   receiver's response. Fields: `action.notice`, `action.topic`, `action.via`, `action.tries`, `action.goes_on_ms`
//!   (integers), `action.forfeited`? (tries that were never made), `action.pause_ms`? (its `Retry-After`),
//!   `action.refused` (true or false), `action.down`? (true once it has failed for minutes)
//!
//! `?` marks an optional field. Every kind may have `action.by` (the actor; if absent, the node) and `action.note` (the
//! reason). A record that renews an expiring one has the time of the action in `action.at`.
//!
//! The notification fields are:
//!
//! - `action.notice`: the notification's id; equal on all nodes that would send the same content for the same reason
//! - `action.thread`: the id of the first notification in its thread
//! - `action.topic`: the notification group: a hash of receiver, route and grouping labels
//! - `action.receiver`, `action.via`: the intended and the actual receiver; they differ while the first rejects
//!   notifications
//! - `action.status`: `firing`, `resolved`
//! - `action.repeat`, `action.rank`, `action.tries`: integers: earlier notifications in the thread, the sender's
//!   position in the sending order, its failed and forfeited attempts
//! - `action.told`: bytes, per incident in ascending order: its id 16 ‖ time of the last change known to the sender,
//!   i64 little-endian
//! - `action.pages`?: bytes, per incident in the same order: the id of the page that it delivers or 0, u64 little-endian
//!
//! Ids are 16 bytes in base32. A silence id is its creation time (8 bytes, big-endian, sign bit flipped so that ids
//! sort by time) followed by a prefix of a hash of its content. In `silence.create`, `action.silence` only repeats the
//! id for people.
//!
//! A name is at most 256 bytes, a note 4,096 and a matcher 1,024. A silence has at most 32 matchers, one of which must
//! fail for incidents that lack its label, and ends at most 366 days after its creation. A notification names 1 to
//! 1,000 incidents. Unknown kinds and malformed records are skipped.

use vigil_model::{List, RecordBuilder, Value};

use super::{Action, ActionError, ActionKind, Decision, Failure, FollowUp, NoticeRecord, kind};
use crate::silence::Silence;

impl Action {
    /// Replaces the content of `fields` with the action's fields. The record's time must be [`Action::recorded_at`].
    pub fn write(&self, fields: &mut RecordBuilder) -> Result<(), ActionError> {
        self.check()?;
        fields.clear();
        fields.push("message", Value::Str(&self.to_string()));
        fields.push("action.kind", Value::Str(self.kind.kind()));
        push_text(fields, "action.by", &self.by);
        push_text(fields, "action.note", &self.note);
        if self.renewed.is_some() {
            fields.push("action.at", Value::Time(self.at));
        }
        match &self.kind {
            ActionKind::Incident(incident, decision) => {
                fields.push("action.incident", Value::Str(&incident.to_string()));
                push_decision(fields, decision);
            }
            ActionKind::Escalated(step) => super::step::write(fields, step),
            ActionKind::Silence(silence) => push_silence(fields, silence, &silence.id(self.at).to_string()),
            ActionKind::EndSilence(id, until) => {
                fields.push("action.silence", Value::Str(&id.to_string()));
                fields.push("action.until", Value::Time(*until));
            }
            ActionKind::ExpireSilence(id) => fields.push("action.silence", Value::Str(&id.to_string())),
            ActionKind::Attempt(notice_record) | ActionKind::Sent(notice_record) => push_notice(fields, notice_record),
            ActionKind::FollowUp(notice_record, follow_up) => {
                push_notice(fields, notice_record);
                if let FollowUp::Remaining(keys) = follow_up {
                    let bytes: Vec<u8> = keys.iter().flat_map(|key| key.0).collect();
                    fields.push("action.remaining", Value::Bytes(&bytes));
                }
            }
            ActionKind::Failed(failure) => push_failure(fields, failure),
        }
        Ok(())
    }
}

impl ActionKind {
    /// Returns the value of `action.kind` in records.
    pub fn kind(&self) -> &'static str {
        match self {
            ActionKind::Incident(_, decision) => match decision {
                Decision::Acknowledge(_) => kind::ACKNOWLEDGE,
                Decision::Unacknowledge => kind::UNACKNOWLEDGE,
                Decision::Resolve => kind::RESOLVE,
                Decision::Reopen => kind::REOPEN,
                Decision::Assign(_) => kind::ASSIGN,
                Decision::Refer(_) => kind::REFER,
                Decision::Note => kind::NOTE,
            },
            ActionKind::Escalated(_) => kind::ESCALATE,
            ActionKind::Silence(_) => kind::SILENCE,
            ActionKind::EndSilence(..) => kind::END_SILENCE,
            ActionKind::ExpireSilence(_) => kind::EXPIRE_SILENCE,
            ActionKind::Attempt(_) => kind::ATTEMPT,
            ActionKind::FollowUp(_, FollowUp::Acknowledged) => kind::PASSED_ON,
            ActionKind::FollowUp(_, FollowUp::Remaining(_)) => kind::REMAINING,
            ActionKind::Sent(_) => kind::SENT,
            ActionKind::Failed(_) => kind::FAILED,
        }
    }
}

fn push_text(fields: &mut RecordBuilder, name: &str, text: &str) {
    if !text.is_empty() {
        fields.push(name, Value::Str(text));
    }
}

fn push_decision(fields: &mut RecordBuilder, decision: &Decision) {
    match decision {
        Decision::Acknowledge(Some(until)) => fields.push("action.until", Value::Time(*until)),
        Decision::Assign(to) | Decision::Refer(to) => fields.push("action.to", Value::Str(to)),
        Decision::Acknowledge(None)
        | Decision::Unacknowledge
        | Decision::Resolve
        | Decision::Reopen
        | Decision::Note => {}
    }
}

fn push_silence(fields: &mut RecordBuilder, silence: &Silence, id: &str) {
    let mut items = Vec::new();
    silence.tests.iter().for_each(|test| Value::Str(&test.to_string()).encode(&mut items));
    fields.push("action.silence", Value::Str(id));
    fields.push("action.match", Value::List(List::from_encoded(&items)));
    fields.push("action.from", Value::Time(silence.from));
    fields.push("action.until", Value::Time(silence.until));
    if silence.runs_workflows {
        fields.push("action.run_workflows", Value::Bool(true));
    }
}

fn push_notice(fields: &mut RecordBuilder, notice_record: &NoticeRecord) {
    let mut notified = Vec::with_capacity(notice_record.notified.len() * 24);
    for entry in &notice_record.notified {
        notified.extend_from_slice(&entry.incident.0);
        notified.extend_from_slice(&entry.as_of.0.to_le_bytes());
    }
    fields.push("action.notice", Value::Str(&notice_record.notice.to_string()));
    fields.push("action.thread", Value::Str(&notice_record.thread.to_string()));
    fields.push("action.topic", Value::Str(&notice_record.topic.to_string()));
    fields.push("action.receiver", Value::Str(&notice_record.receiver));
    fields.push("action.via", Value::Str(&notice_record.via));
    fields.push("action.status", Value::Str(notice_record.status.name()));
    fields.push("action.repeat", Value::Int(i64::from(notice_record.repeat)));
    fields.push("action.rank", Value::Int(i64::from(notice_record.rank)));
    fields.push("action.tries", Value::Int(i64::from(notice_record.tries)));
    fields.push("action.told", Value::Bytes(&notified));
    if notice_record.notified.iter().any(|entry| entry.page.is_some()) {
        let ids = notice_record.notified.iter().map(|entry| entry.page.map_or(0, |page| page.0.get()));
        let pages: Vec<u8> = ids.flat_map(u64::to_le_bytes).collect();
        fields.push("action.pages", Value::Bytes(&pages));
    }
}

fn push_failure(fields: &mut RecordBuilder, failure: &Failure) {
    fields.push("action.notice", Value::Str(&failure.notice.to_string()));
    fields.push("action.topic", Value::Str(&failure.topic.to_string()));
    fields.push("action.via", Value::Str(&failure.via));
    fields.push("action.tries", Value::Int(i64::from(failure.tries)));
    fields.push("action.goes_on_ms", Value::Int(i64::from(failure.goes_on_ms)));
    if failure.forfeited > 0 {
        fields.push("action.forfeited", Value::Int(i64::from(failure.forfeited)));
    }
    if failure.pause_ms > 0 {
        fields.push("action.pause_ms", Value::Int(i64::from(failure.pause_ms)));
    }
    fields.push("action.refused", Value::Bool(failure.refused));
    if failure.down {
        fields.push("action.down", Value::Bool(true));
    }
}
