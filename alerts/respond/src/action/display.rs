//! Formats an action as the line shown in the log and in timelines.

use std::fmt;

use super::{Action, ActionKind, Decision, Failure, FollowUp, NoticeRecord};

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let by = if self.by.is_empty() { "this node" } else { &self.by };
        match &self.kind {
            ActionKind::Incident(_, decision) => write_decision(f, by, decision)?,
            ActionKind::Escalated(step) => {
                write!(f, "{} escalated to {} of policy {}", many(step.incidents.len()), step.stage, step.policy)?;
            }
            ActionKind::Silence(silence) => {
                write!(f, "{by} silences ")?;
                for (n, test) in silence.tests.iter().enumerate() {
                    write!(f, "{}{test}", if n == 0 { "" } else { ", " })?;
                }
                write!(f, " from {} until {}", silence.from, silence.until)?;
            }
            ActionKind::EndSilence(id, until) => write!(f, "{by} ends silence {id} at {until}")?,
            ActionKind::ExpireSilence(id) => write!(f, "{by} ends silence {id}")?,
            ActionKind::Attempt(notice_record) => write_notice(f, "notifying", notice_record)?,
            ActionKind::Sent(notice_record) => write_notice(f, "notified", notice_record)?,
            ActionKind::FollowUp(notice_record, follow_up) => {
                write_follow_up(f, &notice_record.via, follow_up, &self.note)?
            }
            ActionKind::Failed(failure) => write_failure(f, failure)?,
        }
        if self.note.is_empty() { Ok(()) } else { write!(f, ": {}", self.note) }
    }
}

fn write_decision(f: &mut fmt::Formatter<'_>, by: &str, decision: &Decision) -> fmt::Result {
    match decision {
        Decision::Acknowledge(None) => write!(f, "{by} acknowledges it"),
        Decision::Acknowledge(Some(until)) => write!(f, "{by} acknowledges it until {until}"),
        Decision::Unacknowledge => write!(f, "{by} withdraws the acknowledgement"),
        Decision::Resolve => write!(f, "{by} resolves it"),
        Decision::Reopen => write!(f, "{by} reopens it"),
        Decision::Assign(to) if to.is_empty() => write!(f, "{by} unassigns it"),
        Decision::Assign(to) => write!(f, "{by} assigns it to {to}"),
        Decision::Refer(policy) => write!(f, "{by} refers it to the policy {policy}"),
        Decision::Note => write!(f, "{by} notes"),
    }
}

fn write_notice(f: &mut fmt::Formatter<'_>, verb: &str, notice_record: &NoticeRecord) -> fmt::Result {
    write!(f, "{verb} {} that {} ", notice_record.via, many(notice_record.notified.len()))?;
    match notice_record.status.name() {
        "firing" if notice_record.repeat > 0 => write!(f, "still firing")?,
        "firing" => write!(f, "firing")?,
        _ => write!(f, "resolved")?,
    }
    let receiver = &notice_record.receiver;
    if notice_record.via == *receiver { Ok(()) } else { write!(f, ", instead of {receiver}") }
}

fn write_follow_up(f: &mut fmt::Formatter<'_>, via: &str, follow_up: &FollowUp, note: &str) -> fmt::Result {
    match follow_up {
        FollowUp::Acknowledged => write!(f, "{via} was told of the acknowledgement"),
        FollowUp::Remaining(keys) if !keys.is_empty() => {
            write!(f, "{via} has not reached all recipients, and retries {}", keys.len())
        }
        FollowUp::Remaining(_) if note.is_empty() => write!(f, "{via} has reached all recipients"),
        FollowUp::Remaining(_) => write!(f, "{via} has not reached all recipients"),
    }
}

fn many(incidents: usize) -> String {
    if incidents == 1 { "1 incident is".to_owned() } else { format!("{incidents} incidents are") }
}

fn write_failure(f: &mut fmt::Formatter<'_>, failure: &Failure) -> fmt::Result {
    if failure.refused {
        return write!(f, "{} refuses notifications; check its settings", failure.via);
    }
    write!(f, "{} could not be notified, attempt {}", failure.via, failure.attempts())
}
