//! Parses the records of class findings that concern incidents directly, without a rule.

use vigil_model::{EventId, LogId, NodeId, Record, Timestamp};
use vigil_respond::alerts::AlertReport;
use vigil_respond::{Action, HandoverRecord, MemberProblem, Recorded};

use super::member_problems;
use crate::alerts::fork_alerts::forked;

pub(super) enum IncidentRecord {
    /// An action on an incident or a silence.
    Action(Recorded),
    /// An alert fires or has ended.
    Alert(AlertReport),
    /// The notice of a handover is being sent, or was sent.
    Handover(HandoverRecord),
    /// A log is forked.
    Fork { log: LogId, at: Timestamp, id: EventId },
    /// A member has a problem.
    MemberProblem { node: NodeId, problem: MemberProblem, at: Timestamp, id: EventId },
}

/// Returns `None` if the record is of another kind or malformed: the bytes are untrusted.
pub(super) fn read(id: EventId, record: &Record<'_>) -> Option<IncidentRecord> {
    let at = record.time();
    if let Some(log) = forked(record) {
        return Some(IncidentRecord::Fork { log, at, id });
    }
    if let Some((node, problem)) = member_problems::read(record) {
        return Some(IncidentRecord::MemberProblem { node, problem, at, id });
    }
    if let Some(report) = AlertReport::read(record, id.log.node) {
        return Some(IncidentRecord::Alert(report));
    }
    if let Some(handover) = HandoverRecord::read(record, id.log.node) {
        return Some(IncidentRecord::Handover(handover));
    }
    let action = Action::read(record).ok().flatten()?;
    Some(IncidentRecord::Action(Recorded { record: id, action }))
}
