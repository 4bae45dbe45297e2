//! Derives the changes of an incident that a consumer has not had.
//!
//! Each of people's decisions is a change. An incident also ends by itself, and reopens with new evidence. Those changes
//! are the difference between its present state and the last one that the consumer knows of.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use vigil_model::{IncidentId, Timestamp};

use crate::Position;

/// What happened to an incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ChangeKind {
    Opened,
    Acknowledged,
    Unacknowledged,
    Assigned,
    Noted,
    Resolved,
    Reopened,
}

impl ChangeKind {
    pub fn name(self) -> &'static str {
        match self {
            ChangeKind::Opened => "opened",
            ChangeKind::Acknowledged => "acknowledged",
            ChangeKind::Unacknowledged => "unacknowledged",
            ChangeKind::Assigned => "assigned",
            ChangeKind::Noted => "noted",
            ChangeKind::Resolved => "resolved",
            ChangeKind::Reopened => "reopened",
        }
    }
}

/// One change of an incident. Changes are ordered by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Change {
    pub at: Timestamp,
    pub kind: ChangeKind,
}

impl Change {
    /// Returns its `_id`. A change is in no block, so that is derived from it.
    pub fn id(&self, incident: IncidentId) -> String {
        format!("{incident}.{}.{}", self.kind.name(), self.at.0)
    }
}

/// What a node knows of an incident's course.
#[derive(Clone, Debug)]
pub struct Course {
    /// All its ids. Late evidence adds one.
    pub names: Vec<IncidentId>,
    /// The time of its first evidence.
    pub began: Timestamp,
    pub decisions: BTreeSet<Change>,
    pub is_over: bool,
    /// When it ended, or else when it was last active.
    pub changed: Timestamp,
}

impl Course {
    /// Returns the changes that are not in `taken`, in order.
    pub fn changes_beyond(&self, taken: &Position) -> Vec<Change> {
        let known: BTreeSet<Change> =
            self.names.iter().filter_map(|name| taken.incidents.get(name)).flatten().copied().collect();
        let mut all = &known | &self.decisions;
        if !known.iter().any(|change| change.kind == ChangeKind::Opened) {
            // Evidence may be dated ahead of the first decision about it.
            let at = all.first().map_or(self.began, |first| first.at.min(self.began));
            all.insert(Change { at, kind: ChangeKind::Opened });
        }
        let last_turn = all.iter().rfind(|change| matches!(change.kind, ChangeKind::Resolved | ChangeKind::Reopened));
        let seems_over = last_turn.is_some_and(|change| change.kind == ChangeKind::Resolved);
        if seems_over != self.is_over {
            let after = last_turn.or(all.first()).map_or(self.began, |change| change.at);
            let kind = if self.is_over { ChangeKind::Resolved } else { ChangeKind::Reopened };
            all.insert(Change { at: self.changed.max(after.plus_millis(1)), kind });
        }
        all.difference(&known).copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::ChangeKind::{Acknowledged, Opened, Reopened, Resolved};
    use super::*;
    use crate::Claim;

    fn quiet_incident() -> Course {
        let (began, changed) = (Timestamp::from_millis(10), Timestamp::from_millis(30));
        let decisions = [Change { at: Timestamp::from_millis(20), kind: Acknowledged }].into();
        Course { names: vec![IncidentId([5; 16])], began, decisions, is_over: true, changed }
    }

    /// Acknowledges and returns at most `count` changes.
    fn consume(course: &Course, position: &mut Position, count: usize) -> Vec<ChangeKind> {
        let changes = course.changes_beyond(position);
        let mut claim = Claim::default();
        for change in &changes {
            claim.examine_change(course.names[0], *change);
            claim.deliver_change(course.names[0], *change);
        }
        position.merge(&claim.first(count));
        changes.iter().take(count).map(|change| change.kind).collect()
    }

    #[test]
    fn a_consumer_that_was_away_gets_the_whole_course_once() {
        let (mut course, mut position) = (quiet_incident(), Position::default());
        assert_eq!(consume(&course, &mut position, 1), [Opened]);
        course.names.insert(0, IncidentId([1; 16]));
        course.began = Timestamp::from_millis(5);
        assert_eq!(consume(&course, &mut position, 9), [Acknowledged, Resolved]);
        assert_eq!(consume(&course, &mut position, 9), []);
    }

    #[test]
    fn every_turn_is_delivered_whether_or_not_it_has_a_record() {
        let (mut course, mut position) = (quiet_incident(), Position::default());
        consume(&course, &mut position, 9);
        for expected in [Reopened, Resolved, Reopened] {
            course.is_over = !course.is_over;
            assert_eq!(consume(&course, &mut position, 9), [expected]);
        }
        course.decisions.insert(Change { at: Timestamp::from_millis(90), kind: Resolved });
        course.is_over = true;
        assert_eq!(consume(&course, &mut position, 9), [Resolved]);
    }
}
