//! Writes this node's reports about itself and other members, which open incidents without a rule.

use vigil_model::{GroupKey, IncidentId, NodeId, Timestamp};
use vigil_respond::{ActionKind, Case, Decision, MemberProblem};

use super::{Responder, member_problems};

impl Responder {
    /// Reports persistent problems of members, unless another node already has.
    pub(super) fn report_member_problems(&mut self, now: Timestamp) {
        let context = &self.context;
        let mut found = context.rows.member_problems();
        let members = context.members.snapshot();
        let open = self.open_member_problems(now);
        let of: Vec<_> = open.iter().map(|(_, problem)| *problem).collect();
        let me = context.log.node;
        if members.is_restricted(&me) {
            // When the full members are down, each shop would otherwise notify of every other.
            found.retain(|(node, _)| *node == me || members.is_full(node));
        }
        let health = &context.shared.health;
        found.extend(health.kinds().into_iter().map(|kind| (me, kind)));
        // A member with a full disk is also behind: one incident is enough.
        found
            .retain(|(node, problem)| *problem != MemberProblem::Behind || !of.contains(&(*node, MemberProblem::Full)));
        context.state.member_problems.lock().clone_from(&of);
        let full = of.iter().filter(|(_, problem)| *problem == MemberProblem::Full);
        *context.rows.full_members.lock() = full.map(|(node, _)| *node).collect();
        let index = members.full_members().position(|node| *node == context.log.node).unwrap_or_default();
        let cases = self.notifier.memory();
        let is_reported = |node: &NodeId, problem: MemberProblem, since: Timestamp| {
            let group = GroupKey::of([node.to_string().as_str()]);
            let same = |case: &Case| case.episode.rule == problem.rule() && case.episode.group == group;
            cases.cases().any(|case| same(case) && case.episode.to >= since)
        };
        // An incident without new evidence resolves itself, and a lasting problem must always have an open one.
        self.member_problems.renew_older_than(now.plus_millis(-self.notifier.settings().resolve_after / 2), now);
        for (node, problem) in self.member_problems.due_reports(&found, index, now, is_reported) {
            let name = context.members.name(&node);
            self.outbox.push(now, |fields| {
                member_problems::write(&node, &name, problem, fields);
                if let Some(detail) = health.detail(problem) {
                    member_problems::write_detail(&detail, fields);
                }
            });
        }
        self.member_problems.adopt_own(&of, &me);
        let ended = self.member_problems.ended(&of, &found, index, now);
        for (id, _) in open.iter().filter(|(_, problem)| ended.contains(problem)) {
            let kind = ActionKind::Incident(*id, Decision::Resolve);
            let action = self.notifier.act("", "this node no longer observes the problem", kind, now);
            self.append(&action);
        }
    }

    /// Reports a clone of this node immediately: the signed block also proves to the clone that this process is
    /// running, which fences the clone.
    pub(super) fn report_clone(&mut self, now: Timestamp) {
        let context = &self.context;
        let copy = context.shared.machine.lock().cloned_node;
        if let Some(log) = copy.filter(|log| self.reported_clones.insert(*log)) {
            let name = context.members.name(&log.node);
            self.outbox.push(now, |fields| member_problems::write(&log.node, &name, MemberProblem::Copied, fields));
        }
    }

    /// Returns the open incidents about members.
    fn open_member_problems(&self, now: Timestamp) -> Vec<(IncidentId, (NodeId, MemberProblem))> {
        let members = self.context.members.snapshot();
        let about = |case: &Case| {
            let problem = MemberProblem::of_rule(&case.episode.rule)?;
            let is_meant = |node: &&NodeId| GroupKey::of([node.to_string().as_str()]) == case.episode.group;
            Some((case.episode.id, (*members.members().keys().find(is_meant)?, problem)))
        };
        let is_open =
            |id: &IncidentId| self.notifier.incident(id, now).is_some_and(|(incident, _)| !incident.state.is_over());
        self.notifier.memory().cases().filter_map(|case| about(case)).filter(|(id, _)| is_open(id)).collect()
    }
}
