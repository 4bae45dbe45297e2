//! Parses the records of class findings that concern incidents directly, without a rule.

use vigil_model::{EventId, LogId, NodeId, Record, Timestamp};
use vigil_respond::alerts::{AlertReport, AlertSource};
use vigil_respond::{Action, ActionKind, Entry, Excerpt, HandoverRecord, MemberProblem, Recorded};

use super::member_problems;
use crate::alerts::fork_alerts::forked;
use crate::alerts::metric_rules::received::origin_of_site;
use crate::base::authority::Authority;

pub(super) enum IncidentRecord {
    /// A record of an incident.
    Entry(EventId, Entry),
    /// Labels that a restricted member has recorded. They count for nothing, but must go with their event.
    SiteLabels(EventId, Box<Excerpt>),
    /// An action on an incident or a silence.
    Action(Recorded),
    /// A decision of a restricted member, which counts only for the incidents of its site.
    SiteDecision(Recorded),
    /// An alert fires or has ended.
    Alert(AlertReport),
    /// The notice of a handover is being sent, or was sent.
    Handover(HandoverRecord),
    /// A log is forked.
    Fork { log: LogId, at: Timestamp, id: EventId },
    /// A member has a problem.
    MemberProblem { node: NodeId, problem: MemberProblem, since: Timestamp, at: Timestamp, id: EventId },
}

/// Like [`read`], but also returns `None` if the author may not say it.
pub(super) fn read_permitted(id: EventId, record: &Record<'_>, authority: &mut Authority) -> Option<IncidentRecord> {
    let record = read(id, record)?;
    if authority.trusts(&id) { Some(record) } else { of_restricted(record, id.log.node) }
}

/// Lists all that a restricted member may say. Incidents, silences, notifications, steps of escalations and the verdicts of metric
/// rules are not among it: each could keep another site's incident from being notified.
fn of_restricted(record: IncidentRecord, author: NodeId) -> Option<IncidentRecord> {
    match record {
        IncidentRecord::Entry(id, Entry::Labels(excerpt)) => Some(IncidentRecord::SiteLabels(id, excerpt)),
        IncidentRecord::Action(recorded) if matches!(recorded.action.kind, ActionKind::Incident(..)) => {
            Some(IncidentRecord::SiteDecision(recorded))
        }
        IncidentRecord::Alert(ref report) if report.key.source == AlertSource::Received => {
            is_alert_of_site(&report.key.rule, author).then_some(record)
        }
        IncidentRecord::MemberProblem { node, problem, .. } if node == author => {
            (problem.is_self_reported() || problem == MemberProblem::Copied).then_some(record)
        }
        _ => None,
    }
}

/// Whether a rule id is that of an alert which was posted to this restricted member.
pub(super) fn is_alert_of_site(rule: &str, site: NodeId) -> bool {
    rule.split_once('/').is_some_and(|(origin, _)| origin == origin_of_site(site))
}

/// Returns `None` if the record is of another kind or malformed: the bytes are untrusted.
fn read(id: EventId, record: &Record<'_>) -> Option<IncidentRecord> {
    let at = record.time();
    if let Some(entry) = Entry::read(record) {
        return Some(IncidentRecord::Entry(id, entry));
    }
    if let Some(log) = forked(record) {
        return Some(IncidentRecord::Fork { log, at, id });
    }
    if let Some((node, problem)) = member_problems::read(record) {
        let since = member_problems::read_since(record).unwrap_or(at);
        return Some(IncidentRecord::MemberProblem { node, problem, since, at, id });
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

#[cfg(test)]
mod tests {
    use vigil_model::{Class, Epoch, GroupKey, SilenceId};
    use vigil_respond::alerts::{AlertKey, ReportedState};

    use super::*;

    #[test]
    fn a_restricted_member_speaks_only_of_itself() {
        let [shop, other] = [1, 2].map(|number| NodeId([number; 32]));
        let at = Timestamp(0);
        let id =
            EventId { log: LogId { node: shop, epoch: Epoch([0; 16]) }, seq: 0, class: Class::Findings, offset: 0 };
        let problem = |node, problem| IncidentRecord::MemberProblem { node, problem, since: at, at, id };
        let ended = |source, origin: &str| {
            let key = AlertKey::new(source, origin, "Down", GroupKey::default());
            IncidentRecord::Alert(AlertReport {
                key,
                since: at,
                at,
                state: ReportedState::Resolved { ended: at, reason: Default::default() },
            })
        };
        let kind = ActionKind::ExpireSilence(SilenceId::default());
        let action = Action::new(at, "", "", kind);
        let cases = [
            (problem(shop, MemberProblem::Full), true),
            (problem(shop, MemberProblem::Offline), false),
            (problem(other, MemberProblem::Full), false),
            (ended(AlertSource::Received, &origin_of_site(shop)), true),
            (ended(AlertSource::Received, &origin_of_site(other)), false),
            (ended(AlertSource::Received, "alertmanager"), false),
            (ended(AlertSource::Rule(GroupKey::default()), &origin_of_site(shop)), false),
            (IncidentRecord::Action(Recorded { record: id, action }), false),
            (IncidentRecord::Fork { log: id.log, at, id }, false),
        ];
        for (index, (record, counts)) in cases.into_iter().enumerate() {
            assert_eq!(of_restricted(record, shop).is_some(), counts, "case {index}");
        }
    }
}
