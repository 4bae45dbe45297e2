//! Writes this node's reports about itself and other members, which open incidents without a rule.

use vigil_model::{IncidentId, NodeId, Timestamp};
use vigil_respond::{ActionKind, Case, Decision, MemberProblem, State};

use vigil_watch::Outbox as _;

use super::{Responder, member_problems};

impl Responder {
    /// Reports persistent problems of members, unless another node already has.
    pub(super) fn report_member_problems(&mut self, now: Timestamp) {
        let open = self.open_member_problems(now);
        self.follow_absences(&open, now);
        let context = &self.context;
        let mut found = context.rows.member_problems();
        let members = context.members.snapshot();
        let mut of: Vec<_> = open.iter().map(|(_, problem)| *problem).collect();
        // A problem has a case for each day that it lasts.
        of.sort_unstable();
        of.dedup();
        let me = context.log.node;
        if members.is_restricted(&me) {
            // When the full members are down, each shop would otherwise notify of every other.
            found.retain(|(node, _)| *node == me || members.is_full(node));
        }
        let health = &context.shared.health;
        let mut urgent = health.urgent_kinds();
        if found.contains(&(me, MemberProblem::Full)) || of.contains(&(me, MemberProblem::Full)) {
            // That retention cannot free enough is part of being full.
            urgent.retain(|kind| *kind != MemberProblem::RetentionStalled);
        }
        let is_news = |kind: &MemberProblem| urgent.contains(kind) && !self.known_absences.explain(*kind);
        let own = health.kinds().into_iter().filter(|kind| is_news(kind) || of.contains(&(me, *kind)));
        found.extend(own.map(|kind| (me, kind)));
        // A member with a full disk is also behind: one incident is enough.
        found
            .retain(|(node, problem)| *problem != MemberProblem::Behind || !of.contains(&(*node, MemberProblem::Full)));
        context.state.member_problems.lock().clone_from(&of);
        let full = of.iter().filter(|(_, problem)| *problem == MemberProblem::Full);
        *context.rows.full_members.lock() = full.map(|(node, _)| *node).collect();
        let index = members.full_members().position(|node| *node == context.log.node).unwrap_or_default();
        let cases = self.notifier.memory();
        let is_reported = |node: &NodeId, problem: MemberProblem, since: Timestamp| {
            cases.cases().any(|case| case.reports(problem, node) && case.episode.to >= since)
        };
        // An incident without new evidence resolves itself, and a lasting problem must always have an open one.
        self.member_problems.renew_older_than(now.plus_millis(-self.notifier.settings().resolve_after / 2), now);
        for (node, problem) in self.member_problems.due_reports(&found, index, now, is_reported) {
            let name = context.members.name(&node);
            // The other problems can have a new cause each day, which an old acknowledgement must not cover.
            let has_one_cause = matches!(problem, MemberProblem::Offline | MemberProblem::Full);
            let continued = open.iter().filter(|(_, about)| has_one_cause && *about == (node, problem));
            let since = continued.filter_map(|(id, _)| cases.case(id)).map(|case| case.episode.from).min();
            self.outbox.push(now, |fields| {
                member_problems::write(&node, &name, problem, fields);
                if let Some(since) = since {
                    member_problems::write_since(since, fields);
                }
                if let Some(detail) = health.detail(problem) {
                    member_problems::write_detail(&detail, fields);
                }
            });
        }
        let is_own = |(id, (node, problem)): &&(IncidentId, (NodeId, MemberProblem))| {
            let is_reporter =
                cases.case(id).is_some_and(|case| case.episode.evidence.iter().any(|it| it.log.node == me));
            let is_back = *problem == MemberProblem::Offline && context.rows.is_reachable(node);
            (*node == me && problem.is_self_reported()) || (is_reporter && is_back)
        };
        self.member_problems.adopt(open.iter().filter(is_own).map(|(_, problem)| *problem));
        let ended = self.member_problems.ended(&of, &found, index, now);
        for (id, _) in open.iter().filter(|(_, problem)| ended.contains(problem)) {
            let kind = ActionKind::Incident(*id, Decision::Resolve);
            let action = self.notifier.act("", "this node no longer observes the problem", kind, now);
            self.append(&action);
        }
    }

    /// Notes the members whose absence is known.
    fn follow_absences(&mut self, open: &[(IncidentId, (NodeId, MemberProblem))], now: Timestamp) {
        let members = self.context.members.snapshot();
        let me = self.context.log.node;
        // A restricted member does not count, since a shop that is closed for weeks would hide other problems.
        let is_away = |node: &NodeId| *node != me && members.is_full(node) && !self.context.rows.is_reachable(node);
        let unreachable = members.full_members().filter(|node| is_away(node));
        // Of two equal sides, neither may count on the other to report.
        let is_cut_off = self.notifier.has_lost_uplink() && 2 * unreachable.count() > members.full_members().count();
        let is_acknowledged = |id: &IncidentId| {
            let incident = self.notifier.incident(id, now);
            incident.is_some_and(|(incident, _)| matches!(incident.state, State::Acknowledged(_)))
        };
        let offline = open.iter().filter(|(_, (node, problem))| *problem == MemberProblem::Offline && is_away(node));
        let known = offline.filter(|(id, _)| is_cut_off || is_acknowledged(id));
        let absent: Vec<NodeId> = known.map(|(_, (node, _))| *node).collect();
        self.known_absences.update(&absent, is_cut_off, now);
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
            let is_meant = |node: &&NodeId| case.reports(problem, node);
            Some((case.episode.id, (*members.members().keys().find(is_meant)?, problem)))
        };
        let is_open =
            |id: &IncidentId| self.notifier.incident(id, now).is_some_and(|(incident, _)| !incident.state.is_over());
        let cases = MemberProblem::ALL.into_iter().flat_map(|problem| self.notifier.memory().cases_of(problem.rule()));
        let unended = cases.filter(|case| case.ending.end().is_none());
        unended.filter_map(|case| about(case)).filter(|(id, _)| is_open(id)).collect()
    }
}
