//! Keeps an offline member to one incident, once that incident explains its consequences.
//!
//! Without the member, its hosts seem silent and rules lack its data. That is no news to the person who has acknowledged
//! that it is offline. A node without an uplink sees the same of all others, and reports only that they are offline.

use std::collections::BTreeMap;

use vigil_model::{IncidentId, NodeId, Timestamp};
use vigil_respond::limits::INCIDENTS_MAX;
use vigil_respond::{Case, MemberProblem};

/// How long a member may take to deliver its backlog after it has returned.
const CATCH_UP_MS: i64 = 10 * 60_000;

pub(super) struct KnownAbsences {
    /// Until when each member's data may be missing.
    members: BTreeMap<NodeId, Timestamp>,
    /// Until when this node may lack the copies of others, and they its own, because it was cut off.
    cut_off_until: Option<Timestamp>,
    started: Timestamp,
    /// Whether this node is still fetching the events of its own absence, which ended when it started.
    is_syncing: bool,
    /// Cases about missing events that these members may have received.
    deferred: BTreeMap<IncidentId, Case>,
}

impl KnownAbsences {
    pub(super) fn after_start(started: Timestamp) -> KnownAbsences {
        let (members, deferred) = Default::default();
        KnownAbsences { members, cut_off_until: None, started, is_syncing: false, deferred }
    }

    pub(super) fn set_syncing(&mut self, is_syncing: bool) {
        self.is_syncing = is_syncing;
    }

    /// Drops the cases that lacked a member's counts, which are here now. Detection reports again those that still hold.
    pub(super) fn forget_judged_without(&mut self, member: &NodeId) {
        self.deferred.retain(|_, case| !case.episode.unheard.contains(member));
    }

    /// Takes the members whose absence is known now, and returns the deferred cases that none explains any more.
    pub(super) fn update(&mut self, absent: &[NodeId], is_cut_off: bool, now: Timestamp) -> Vec<Case> {
        self.members.extend(absent.iter().map(|node| (*node, now.plus_millis(CATCH_UP_MS))));
        self.members.retain(|_, until| now < *until);
        if is_cut_off {
            self.cut_off_until = Some(now.plus_millis(CATCH_UP_MS));
        }
        self.cut_off_until.take_if(|until| now >= *until || self.members.is_empty());
        let unexplained = self.deferred.values().filter(|case| !self.explain_silence(case));
        let ids: Vec<IncidentId> = unexplained.map(|case| case.episode.id).collect();
        ids.iter().filter_map(|id| self.deferred.remove(id)).collect()
    }

    /// Whether a problem of this node follows from the absences.
    pub(super) fn explain(&self, problem: MemberProblem) -> bool {
        match problem {
            MemberProblem::RuleUnknown => !self.members.is_empty(),
            MemberProblem::TooFewCopies => self.cut_off_until.is_some(),
            _ => false,
        }
    }

    /// Takes a case that is no incident yet, and returns it unless it should wait for an absent member's events.
    pub(super) fn admit(&mut self, case: Case) -> Option<Case> {
        let episode = &case.episode;
        // Late events move the beginning of an episode, which then has its earlier id as an alias.
        let mut was_deferred = false;
        for name in episode.aliases.iter().chain([&episode.id]) {
            was_deferred |= self.deferred.remove(name).is_some();
        }
        if episode.withdrawn {
            return (!was_deferred).then_some(case);
        }
        if !self.explain_silence(&case) || self.deferred.len() >= INCIDENTS_MAX {
            return Some(case);
        }
        self.deferred.insert(episode.id, case);
        None
    }

    /// Whether a case is about a sender without events, whose events may only have yet to arrive here.
    fn explain_silence(&self, case: &Case) -> bool {
        let episode = &case.episode;
        let sends_to_absent = episode.evidence.last().is_some_and(|event| self.members.contains_key(&event.log.node));
        let is_being_fetched = self.is_syncing && episode.from < self.started;
        episode.count == 0 && (sends_to_absent || is_being_fetched)
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, Epoch, EventId, LogId};

    use super::*;

    const ABSENT: NodeId = NodeId([1; 32]);
    const PRESENT: NodeId = NodeId([2; 32]);
    const START: Timestamp = Timestamp(0);

    fn case(node: NodeId, count: u64) -> Case {
        let last = EventId { log: LogId { node, epoch: Epoch([0; 16]) }, seq: 0, class: Class::Logs, offset: 0 };
        let mut case = Case::of_fork(&last.log, "", START, last);
        case.episode.count = count;
        case
    }

    #[test]
    fn only_silence_behind_the_absent_member_waits_and_only_until_it_has_caught_up() {
        let mut absences = KnownAbsences::after_start(START);
        absences.update(&[ABSENT], false, START);
        assert!(absences.admit(case(PRESENT, 0)).is_some());
        assert!(absences.admit(case(ABSENT, 5)).is_some());
        assert!(absences.admit(case(ABSENT, 0)).is_none());
        assert_eq!(absences.update(&[], false, START.plus_millis(CATCH_UP_MS - 1)), []);
        assert_eq!(absences.update(&[], false, START.plus_millis(CATCH_UP_MS)), [case(ABSENT, 0)]);
    }

    #[test]
    fn silence_that_the_backlog_refutes_is_never_an_incident() {
        let mut absences = KnownAbsences::after_start(START);
        absences.update(&[ABSENT], false, START);
        let mut silence = case(ABSENT, 0);
        absences.admit(silence.clone());
        silence.episode.withdrawn = true;
        assert!(absences.admit(silence).is_none());
        assert_eq!(absences.update(&[], false, START.plus_millis(CATCH_UP_MS)), []);
    }

    #[test]
    fn too_few_copies_are_explained_only_on_the_side_that_is_cut_off() {
        let mut absences = KnownAbsences::after_start(START);
        let mut explained = |absent: &[NodeId], is_cut_off, now| {
            absences.update(absent, is_cut_off, now);
            [MemberProblem::RuleUnknown, MemberProblem::TooFewCopies].map(|problem| absences.explain(problem))
        };
        assert_eq!(explained(&[ABSENT], false, START), [true, false]);
        assert_eq!(explained(&[ABSENT], true, START), [true, true]);
        // A page has got through after all, and somebody has acknowledged it.
        assert_eq!(explained(&[ABSENT], false, START.plus_millis(CATCH_UP_MS)), [true, false]);
        assert_eq!(explained(&[], false, START.plus_millis(2 * CATCH_UP_MS)), [false, false]);
    }

    #[test]
    fn silence_from_before_the_start_waits_for_the_first_sync() {
        let started = START.plus_millis(1);
        let mut absences = KnownAbsences::after_start(started);
        absences.set_syncing(true);
        assert!(absences.admit(case(PRESENT, 0)).is_none());
        let mut premature = case(ABSENT, 0);
        premature.episode.unheard = vec![ABSENT];
        assert!(absences.admit(premature).is_none());
        absences.forget_judged_without(&ABSENT);
        absences.set_syncing(false);
        assert_eq!(absences.update(&[], false, started), [case(PRESENT, 0)]);
    }
}
