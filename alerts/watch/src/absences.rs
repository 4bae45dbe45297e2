//! Keeps an offline member to one incident, once that incident explains its consequences.
//!
//! Without the member, its hosts seem silent and rules lack its data. That is no news to the person who has acknowledged
//! that it is offline. A node without an uplink sees the same of all others, and reports only that they are offline.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{NodeId, Timestamp};
use vigil_respond::MemberProblem;

/// How long a member may take to deliver its backlog after it has returned.
const CATCH_UP_MS: i64 = 10 * 60_000;

#[derive(Debug, Default)]
pub struct KnownAbsences {
    /// Until when each member's data may be missing.
    members: BTreeMap<NodeId, Timestamp>,
    /// Until when this node may lack the copies of others, and they its own, because it was cut off.
    cut_off_until: Option<Timestamp>,
}

impl KnownAbsences {
    /// Takes the members whose absence is known now.
    pub fn update(&mut self, absent: &[NodeId], is_cut_off: bool, now: Timestamp) {
        self.members.extend(absent.iter().map(|node| (*node, now.plus_millis(CATCH_UP_MS))));
        self.members.retain(|_, until| now < *until);
        if is_cut_off {
            self.cut_off_until = Some(now.plus_millis(CATCH_UP_MS));
        }
        self.cut_off_until.take_if(|until| now >= *until || self.members.is_empty());
    }

    /// Returns the members whose data may be missing.
    pub fn members(&self) -> BTreeSet<NodeId> {
        self.members.keys().copied().collect()
    }

    /// Whether a problem of this node follows from the absences.
    pub fn explain(&self, problem: MemberProblem) -> bool {
        match problem {
            MemberProblem::RuleUnknown => !self.members.is_empty(),
            MemberProblem::TooFewCopies => self.cut_off_until.is_some(),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ABSENT: NodeId = NodeId([1; 32]);
    const START: Timestamp = Timestamp(0);

    #[test]
    fn a_member_counts_as_absent_until_it_has_had_time_to_catch_up() {
        let mut absences = KnownAbsences::default();
        absences.update(&[ABSENT], false, START);
        absences.update(&[], false, START.plus_millis(CATCH_UP_MS - 1));
        assert_eq!(absences.members(), [ABSENT].into());
        absences.update(&[], false, START.plus_millis(CATCH_UP_MS));
        assert_eq!(absences.members(), [].into());
    }

    #[test]
    fn too_few_copies_are_explained_only_on_the_side_that_is_cut_off() {
        let mut absences = KnownAbsences::default();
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
}
