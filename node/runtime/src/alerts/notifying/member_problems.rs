//! Tracks problems of members. A persistent problem becomes a finding of this node, and an incident on every node that
//! receives it.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NodeId, Record, RecordBuilder, Timestamp, Value};
use vigil_respond::MemberProblem;
use vigil_turns::{Place, policies};

/// How long a problem must last before it is reported.
const LASTS_MS: i64 = 30_000;
/// The same for a node's own problem: longer than an edge node needs to free space, or a repair from a peer takes.
const OWN_LASTS_MS: i64 = 10_000;
/// How long a problem must be gone before its incident ends.
const GONE_MS: i64 = 10_000;

/// The `event.action` of such a finding.
const ACTION: &str = "member.trouble";
const RULE: &str = "trouble.rule";
const MEMBER: &str = "trouble.node";
const SINCE: &str = "trouble.since";

/// Current and recently ended problems of members.
#[derive(Default)]
pub(super) struct MemberProblems {
    /// Current problems: since when, and whether they were reported.
    ongoing: BTreeMap<(NodeId, MemberProblem), Ongoing>,
    /// Problems that this node noticed itself, while they last or their incident is open.
    noticed: BTreeSet<(NodeId, MemberProblem)>,
    /// Since when each problem with an open incident has been gone.
    gone: BTreeMap<(NodeId, MemberProblem), Timestamp>,
}

struct Ongoing {
    since: Timestamp,
    reported: bool,
}

impl MemberProblems {
    /// Returns the problems that have lasted long enough to be reported. `index` is this node's index among the
    /// members; `is_reported` returns whether another node has reported the problem since it began.
    pub(super) fn due_reports(
        &mut self,
        found: &[(NodeId, MemberProblem)],
        index: usize,
        now: Timestamp,
        is_reported: impl Fn(&NodeId, MemberProblem, Timestamp) -> bool,
    ) -> Vec<(NodeId, MemberProblem)> {
        self.ongoing.retain(|problem, _| found.contains(problem));
        let mut due = Vec::new();
        for (node, problem) in found {
            let ongoing = self.ongoing.entry((*node, *problem)).or_insert(Ongoing { since: now, reported: false });
            // Peers must learn that a node is full before they report it as behind.
            let time_limit = if problem.is_self_reported() { OWN_LASTS_MS } else { LASTS_MS + turn_ms(index) };
            if ongoing.reported || now < ongoing.since.plus_millis(time_limit) {
                continue;
            }
            ongoing.reported = true;
            if !is_reported(node, *problem, ongoing.since) {
                due.push((*node, *problem));
            }
        }
        due
    }

    /// Treats reported problems that began before `oldest` as if they began now, so that they are reported again.
    pub(super) fn renew_older_than(&mut self, oldest: Timestamp, now: Timestamp) {
        for ongoing in self.ongoing.values_mut().filter(|ongoing| ongoing.reported && ongoing.since < oldest) {
            *ongoing = Ongoing { since: now, reported: false };
        }
    }

    /// Takes over problems that this node has reported, perhaps before a restart. No other node may have noticed them.
    pub(super) fn adopt(&mut self, own: impl Iterator<Item = (NodeId, MemberProblem)>) {
        self.noticed.extend(own);
    }

    /// Returns those `open` incidents whose problem has been gone long enough. Only a node that noticed the problem can
    /// decide that; others may never have seen it.
    pub(super) fn ended(
        &mut self,
        open: &[(NodeId, MemberProblem)],
        found: &[(NodeId, MemberProblem)],
        index: usize,
        now: Timestamp,
    ) -> Vec<(NodeId, MemberProblem)> {
        self.noticed.extend(found);
        self.noticed.retain(|problem| found.contains(problem) || open.contains(problem));
        self.gone.retain(|problem, _| open.contains(problem) && !found.contains(problem));
        let mut ended = Vec::new();
        for problem in self.noticed.iter().filter(|problem| !found.contains(problem)) {
            let since = self.gone.entry(*problem).or_insert(now);
            if now >= since.plus_millis(GONE_MS + turn_ms(index)) {
                // The resolution takes a moment to be read back.
                *since = now;
                ended.push(*problem);
            }
        }
        ended
    }
}

/// Returns how long the member at this index waits for others to report first.
fn turn_ms(index: usize) -> i64 {
    policies::MEMBER_PROBLEMS.wait(Place::after(index)).millis()
}

/// Builds the fields of a finding.
pub(super) fn write(node: &NodeId, name: &str, problem: MemberProblem, fields: &mut RecordBuilder) {
    fields.push("event.kind", Value::Str("alert"));
    fields.push("event.action", Value::Str(ACTION));
    fields.push("level", Value::Str("error"));
    fields.push("message", Value::Str(&format!("{name}: {}", problem.rule())));
    fields.push(RULE, Value::Str(problem.rule()));
    fields.push(MEMBER, Value::Str(&node.to_string()));
}

/// Adds what exactly is wrong to the fields of a finding.
pub(super) fn write_detail(detail: &str, fields: &mut RecordBuilder) {
    fields.push("trouble.detail", Value::Str(detail));
}

/// Adds when the open incident began that a finding continues.
pub(super) fn write_since(since: Timestamp, fields: &mut RecordBuilder) {
    fields.push(SINCE, Value::Str(&since.to_string()));
}

pub(super) fn read_since(record: &Record<'_>) -> Option<Timestamp> {
    record.get(SINCE)?.as_str()?.parse().ok()
}

/// Returns the member and problem that such a finding from any node refers to; `None` for other records.
pub(super) fn read(record: &Record<'_>) -> Option<(NodeId, MemberProblem)> {
    let text = |name| record.get(name).and_then(|value| value.as_str());
    if text("event.action") != Some(ACTION) {
        return None;
    }
    let problem = MemberProblem::of_rule(text(RULE)?)?;
    Some((NodeId::parse(text(MEMBER)?)?, problem))
}

#[cfg(test)]
mod tests {
    use vigil_model::Records;

    use super::*;

    const B: NodeId = NodeId([2; 32]);

    #[test]
    fn a_lasting_problem_is_reported_once_and_again_when_it_recurs() {
        let mut member_problems = MemberProblems::default();
        let offline = [(B, MemberProblem::Offline)];
        let at = |seconds: i64| Timestamp(0).plus_millis(seconds * 1_000);
        let unreported = |_: &NodeId, _: MemberProblem, _: Timestamp| false;
        assert!(member_problems.due_reports(&offline, 1, at(0), unreported).is_empty());
        assert!(
            member_problems.due_reports(&offline, 1, at(30), unreported).is_empty(),
            "another member may report it first"
        );
        assert_eq!(member_problems.due_reports(&offline, 1, at(31), unreported), offline);
        assert!(member_problems.due_reports(&offline, 1, at(32), unreported).is_empty());
        assert!(member_problems.due_reports(&[], 1, at(33), unreported).is_empty());
        assert!(member_problems.due_reports(&offline, 0, at(40), unreported).is_empty());
        assert!(
            member_problems.due_reports(&offline, 0, at(70), |_, _, since| since == at(40)).is_empty(),
            "it was reported"
        );
    }

    #[test]
    fn a_problem_that_lasts_for_days_is_reported_at_intervals() {
        let mut member_problems = MemberProblems::default();
        let at = |minutes: i64| Timestamp(0).plus_millis(minutes * 60_000);
        let is_due = |minute: &i64| {
            member_problems.renew_older_than(at(minute - 720), at(*minute));
            !member_problems.due_reports(&[(B, MemberProblem::Offline)], 0, at(*minute), |_, _, _| false).is_empty()
        };
        assert_eq!((0..2_000).filter(is_due).collect::<Vec<_>>(), [1, 722, 1_443]);
    }

    #[test]
    fn a_problem_that_stays_away_ends_its_incident_once() {
        let mut member_problems = MemberProblems::default();
        let open = [(B, MemberProblem::Offline)];
        let at = |seconds: i64| Timestamp(0).plus_millis(seconds * 1_000);
        assert!(member_problems.ended(&open, &[], 0, at(0)).is_empty());
        assert!(member_problems.ended(&open, &[], 0, at(100)).is_empty(), "others noticed it");
        assert!(member_problems.ended(&open, &open, 0, at(101)).is_empty());
        assert!(member_problems.ended(&open, &[], 0, at(110)).is_empty());
        assert_eq!(member_problems.ended(&open, &[], 0, at(120)), open);
        assert!(member_problems.ended(&open, &[], 0, at(121)).is_empty());
        assert!(member_problems.ended(&[], &[], 0, at(140)).is_empty());
    }

    #[test]
    fn an_own_incident_from_before_a_restart_is_ended() {
        let mut member_problems = MemberProblems::default();
        let open = [(B, MemberProblem::Damaged), (NodeId([3; 32]), MemberProblem::Damaged)];
        member_problems.adopt(open[..1].iter().copied());
        assert!(member_problems.ended(&open, &[], 0, Timestamp(0)).is_empty());
        assert_eq!(member_problems.ended(&open, &[], 0, Timestamp(0).plus_millis(GONE_MS)), open[..1]);
    }

    #[test]
    fn a_finding_is_read_as_it_was_written() {
        let mut fields = RecordBuilder::new();
        write(&B, "site-b", MemberProblem::Clock, &mut fields);
        let mut records = Records::new();
        records.push(&mut fields, Timestamp(0), false).expect("a few short fields are within every limit");
        assert_eq!(read(&records.get(0).expect("one")), Some((B, MemberProblem::Clock)));
    }
}
