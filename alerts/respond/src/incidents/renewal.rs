//! Finds the actions that must be recorded again, because their incident lasts longer than findings are kept.
//!
//! Without its acknowledgement, a member that starts would page again. Without the notifications of its open threads,
//! nobody would be told of its end. A renewal has the time of the action, so it changes nothing beside the original.

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use super::{Case, Incidents};
use crate::action::{Action, ActionKind, Decision, Recorded};

impl Incidents {
    /// Returns the latest record of each action that an ongoing incident rests on.
    pub(crate) fn actions_in_force(&self, now: Timestamp) -> impl Iterator<Item = &Recorded> {
        let ongoing = self.cases().filter(|case| case.ending.end().is_none());
        let in_force: BTreeMap<_, _> =
            ongoing.flat_map(|case| self.in_force_for(case, now)).map(|recorded| (recorded.key(), recorded)).collect();
        // The decisions of a restricted member must not come to pass for those of a full one. It renews them itself.
        in_force.into_values().filter(|recorded| self.actions.contains_key(&recorded.key()))
    }

    fn in_force_for(&self, case: &Case, now: Timestamp) -> Vec<&Recorded> {
        let names = Vec::from_iter(case.names());
        let mut in_force = Vec::new();
        if self.decided(case, now).acknowledged.is_some() {
            let is_acknowledgement =
                |it: &&Recorded| matches!(it.action.kind, ActionKind::Incident(_, Decision::Acknowledge(_)));
            in_force.extend(latest_of(self.about(&names).map(AsRef::as_ref).filter(is_acknowledgement)));
        }
        for (_, last) in self.open_threads(&names, now) {
            // The first notification has the receiver's handle for the thread, even if it was about another incident.
            for notice in [last.thread, last.notice] {
                in_force.extend(latest_of(self.records_of(notice, last.thread, &last.via)));
            }
        }
        in_force
    }
}

fn latest_of<'r>(records: impl Iterator<Item = &'r Recorded>) -> Option<&'r Recorded> {
    records.max_by_key(|recorded| (recorded.action.at, recorded.action.renewed))
}

impl Action {
    /// Returns its renewal. That has no name and no words of a person, which would otherwise escape their erasure.
    pub(crate) fn renewal(&self, now: Timestamp) -> Action {
        let handle = if matches!(self.kind, ActionKind::Sent(_)) { self.note.as_str() } else { "" };
        Action { renewed: Some(now), ..Action::new(self.at, "", handle, self.kind.clone()) }
    }
}
