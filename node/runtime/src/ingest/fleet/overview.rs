//! Compares what each member runs with what it should run.

use std::time::Duration;

use vigil_backend::{
    FleetHealth, FleetNode, FleetNodeSettings, FleetRollout, FleetRolloutState, FleetSettingsState, FleetStatus,
    ProblemStatus,
};
use vigil_fleet::{Group, Links, Member, Role, Target, Verdict};

use super::health::Survey;
use crate::base::calls::CallError;

impl Survey {
    pub(super) fn overview(&self) -> FleetStatus {
        let mut nodes: Vec<FleetNode> = self.fleet.active_members().map(|member| self.node(member)).collect();
        nodes.sort_by(|one, other| one.name.cmp(&other.name));
        FleetStatus { nodes, rollouts: self.fleet.rollouts.keys().filter_map(|id| self.rollout(id)).collect() }
    }

    /// Returns the sorted names of those members of a group that meet a condition.
    pub(super) fn names(&self, group: &Group, meets: impl Fn(&Member) -> bool) -> Vec<String> {
        let members = self.fleet.active_members().filter(|member| group.includes(member) && meets(member));
        let mut names: Vec<String> = members.map(|member| member.name.clone()).collect();
        names.sort();
        names
    }

    fn node(&self, member: &Member) -> FleetNode {
        let description = member.reports.description.as_ref();
        let settings: Vec<_> = self.fleet.rollouts.keys().filter_map(|id| self.settings(id, member)).collect();
        let drift = self.drift(member, &settings);
        let (health, problems) = self.health(member);
        FleetNode {
            name: member.name.clone(),
            node: member.id.to_string(),
            roles: Role::ALL.into_iter().filter(|role| member.has_role(*role)).map(|it| it.name().into()).collect(),
            labels: description.map(|it| it.labels.clone()).unwrap_or_default(),
            version: description.map(|it| it.version.clone()),
            health,
            problems,
            opted_out: description.is_some_and(|it| it.opted_out),
            settings,
            drift,
            security: self.answers.get(&member.id).and_then(|answer| answer.as_ref().ok()?.security.clone()),
        }
    }

    fn drift(&self, member: &Member, settings: &[FleetNodeSettings]) -> Vec<String> {
        let mut drift = Vec::new();
        for FleetNodeSettings { id, problem, overridden, .. } in settings {
            drift.extend(problem.iter().map(|problem| format!("{id}: {problem}")));
            if !overridden.is_empty() {
                drift.push(format!("{id}: its own file overrides {}", overridden.join(", ")));
            }
        }
        let running = self.fleet.running(member.id);
        for (id, version) in &running {
            for (later, other) in running.iter().filter(|(later, _)| *later > id) {
                drift
                    .extend(version.keys.intersection(&other.keys).map(|key| format!("{id}: {later} overrides {key}")));
            }
        }
        for id in self.fleet.rollouts.keys().filter(|id| self.fleet.has_left_early(id, member)) {
            drift.push(format!("{id}: it leaves the group, although that change has not passed its trial"));
        }
        drift
    }

    fn health(&self, member: &Member) -> (FleetHealth, Vec<ProblemStatus>) {
        let problem = |detail: &str, fix: &str, failed| {
            vec![ProblemStatus { rule: String::new(), detail: detail.to_owned(), fix: fix.to_owned(), failed }]
        };
        match self.answers.get(&member.id) {
            Some(Ok(it)) if it.problems.is_empty() => (FleetHealth::Ok, Vec::new()),
            Some(Ok(it)) if it.problems.iter().any(|it| it.failed) => (FleetHealth::Failed, it.problems.clone()),
            Some(Ok(it)) => (FleetHealth::Warning, it.problems.clone()),
            Some(Err(CallError::Unsupported)) => {
                (FleetHealth::Unknown, problem("it runs a release without fleet settings", "upgrade it", false))
            }
            Some(Err(error)) => (
                FleetHealth::Unreachable,
                problem(&format!("it {error}"), "`vigil peers` shows its last contact", true),
            ),
            None => (FleetHealth::Unknown, problem("only a full member may ask it", "run this on a full member", true)),
        }
    }

    fn omission(&self, id: &str, member: &Member) -> Option<&String> {
        self.answers.get(&member.id)?.as_ref().ok()?.omissions.get(id)
    }

    /// Returns `None` if the member has nothing to do with the document.
    fn settings(&self, id: &str, member: &Member) -> Option<FleetNodeSettings> {
        let reports = &member.reports;
        let running = self.fleet.history(id).iter().rfind(|rollout| reports.running.get(id) == Some(&rollout.id));
        let wanted = match self.fleet.target(id, member, &Links::default(), Duration::MAX) {
            Target::Run(rollout) => Some(rollout),
            Target::Trial(_) => running,
            Target::Nothing => None,
        };
        let shown = running.or(wanted)?.version.as_ref()?;
        let (state, problem) = if let Some(why) = wanted.and_then(|it| reports.failures.get(&it.id)) {
            (FleetSettingsState::Failed, Some(format!("cannot apply the latest change: {why}")))
        } else if running.map(|it| &it.id) != wanted.map(|it| &it.id) {
            (FleetSettingsState::Behind, Some("has not taken up the latest change".to_owned()))
        } else if let Some(why) = self.omission(id, member) {
            (FleetSettingsState::Partial, Some(why.clone()))
        } else {
            (FleetSettingsState::Current, None)
        };
        let overridden = reports.description.iter().flat_map(|it| it.overrides.intersection(&shown.keys));
        Some(FleetNodeSettings {
            id: id.to_owned(),
            version: running.and_then(|it| it.version.as_ref()).map(|it| it.id.to_hex()),
            wanted: wanted.and_then(|it| it.version.as_ref()).map(|it| it.id.to_hex()),
            state,
            problem,
            overridden: overridden.cloned().collect(),
            retention_pending: self.fleet.is_retention_pending(id, member),
        })
    }

    /// Returns `None` for a document that is not active.
    fn rollout(&self, id: &str) -> Option<FleetRollout> {
        let latest = self.fleet.history(id).last()?;
        let version = latest.version.as_ref()?;
        let group = &version.document.group;
        let runs_it = |member: &Member| member.reports.running.get(id) == Some(&latest.id);
        let failure = |member: &Member| {
            let why = if runs_it(member) { self.omission(id, member) } else { member.reports.failures.get(&latest.id) };
            why.map(|why| format!("{}: {why}", member.name))
        };
        let nodes = self.names(group, |_| true);
        let applied = self.names(group, runs_it);
        let failed = self.names(group, |member| failure(member).is_some());

        let verdict = self.fleet.verdict(id, latest);
        let state = match verdict {
            Verdict::Rejected if applied.is_empty() => FleetRolloutState::RolledBack,
            // Restricted members have gone ahead while the full ones were away.
            Verdict::Rejected => FleetRolloutState::Partial,
            _ if nodes.is_empty() => FleetRolloutState::NoNodes,
            Verdict::Pending => FleetRolloutState::Trying,
            Verdict::Accepted if !failed.is_empty() => FleetRolloutState::Partial,
            Verdict::Accepted if applied.len() < nodes.len() => FleetRolloutState::Spreading,
            Verdict::Accepted => FleetRolloutState::Active,
        };
        let candidates = self.fleet.candidates(version);
        let first = candidates.iter().find(|it| verdict == Verdict::Pending || it.reports.has_tried(&latest.id));
        Some(FleetRollout {
            id: id.to_owned(),
            title: version.document.title.clone(),
            version: version.id.to_hex(),
            activated: latest.at.to_string(),
            state,
            in_force: self.fleet.in_force(id).map(|it| it.id.to_hex()),
            first: first.map(|member| member.name.clone()),
            problem: candidates.iter().copied().find_map(failure),
            nodes,
            applied,
            failed,
        })
    }
}
