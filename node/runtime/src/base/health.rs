//! The one place where subsystems report the node's own problems.
//!
//! A reported problem appears at once in `vigil status`, `vigil doctor` and the metrics. If it lasts, the notifying
//! thread opens an incident on every member, and resolves it when the subsystem no longer reports the problem.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use vigil_backend::{Metrics, ProblemStatus};
use vigil_respond::MemberProblem;

/// The kinds of problem that subsystems report here.
const KINDS: [MemberProblem; 11] = [
    MemberProblem::Certificate,
    MemberProblem::Damaged,
    MemberProblem::Backup,
    MemberProblem::ColdStorage,
    MemberProblem::RetentionStalled,
    MemberProblem::TooFewCopies,
    MemberProblem::Forwarding,
    MemberProblem::Plugin,
    MemberProblem::RuleFailing,
    MemberProblem::RuleUnknown,
    MemberProblem::RuleLate,
];

/// What is wrong, and what to do about it. The detail is written to the log, so it must not quote events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    detail: String,
    fix: String,
    failed: bool,
    /// Whether it is worth an incident, and not only a warning.
    pub(crate) is_urgent: bool,
}

impl Problem {
    /// Something will stop working unless an operator acts.
    pub(crate) fn warning(detail: impl Into<String>, fix: impl Into<String>) -> Problem {
        Problem { detail: detail.into(), fix: fix.into(), failed: false, is_urgent: true }
    }

    /// Something has stopped working, so `vigil doctor` fails.
    pub(crate) fn failure(detail: impl Into<String>, fix: impl Into<String>) -> Problem {
        Problem { failed: true, ..Problem::warning(detail, fix) }
    }
}

/// The node's current problems.
#[derive(Default)]
pub(crate) struct Health(Mutex<BTreeMap<MemberProblem, Vec<Problem>>>);

impl Health {
    /// Replaces the problems of one kind; `None` or an empty list ends them. Each kind has one subsystem that reports
    /// it, and that reports it again soon after a restart.
    pub(crate) fn report(&self, kind: MemberProblem, problems: impl IntoIterator<Item = Problem>) {
        let problems: Vec<Problem> = problems.into_iter().collect();
        let mut known = self.0.lock();
        if problems.is_empty() {
            if known.remove(&kind).is_some() {
                tracing::info!(rule = kind.rule(), "a problem of this node has ended");
            }
            return;
        }
        if !known.contains_key(&kind) {
            tracing::warn!(rule = kind.rule(), "{}", problems[0].detail);
        }
        known.insert(kind, problems);
    }

    /// Returns the kinds that have a problem.
    pub(crate) fn kinds(&self) -> Vec<MemberProblem> {
        self.0.lock().keys().copied().collect()
    }

    /// Returns the kinds that have a problem which is worth an incident.
    pub(crate) fn urgent_kinds(&self) -> Vec<MemberProblem> {
        let known = self.0.lock();
        let urgent = known.iter().filter(|(_, problems)| problems.iter().any(|problem| problem.is_urgent));
        urgent.map(|(kind, _)| *kind).collect()
    }

    /// Describes the first problem of a kind.
    pub(crate) fn detail(&self, kind: MemberProblem) -> Option<String> {
        Some(self.0.lock().get(&kind)?.first()?.detail.clone())
    }

    /// Returns all problems for the node status.
    pub(crate) fn status(&self) -> Vec<ProblemStatus> {
        let mut rows = Vec::new();
        for (kind, problems) in &*self.0.lock() {
            for Problem { detail, fix, failed, .. } in problems.iter().cloned() {
                rows.push(ProblemStatus { rule: kind.rule().to_owned(), detail, fix, failed });
            }
        }
        rows
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let help = "Current problems of this node, by the built-in rule of their incident.";
        let known = self.0.lock();
        for kind in KINDS {
            let count = known.get(&kind).map_or(0, Vec::len);
            metrics.labelled_gauge("vigil_node_problems", help, &[("rule", kind.rule())], count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_replaces_only_its_own_kind() {
        let health = Health::default();
        health.report(MemberProblem::Backup, Some(Problem::failure("no backup", "mount the disk")));
        health.report(MemberProblem::Certificate, Some(Problem::warning("it expires", "renew it")));
        assert_eq!(health.status().iter().map(|row| row.failed).collect::<Vec<_>>(), [false, true]);
        health.report(MemberProblem::Certificate, None);
        assert_eq!(health.kinds(), [MemberProblem::Backup]);
    }
}
