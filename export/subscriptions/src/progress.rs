//! How far a subscription has come, and how the copies of that on several members combine.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Position;
use crate::limits::SET_ASIDE_MAX;

/// The part of a [`Ledger`](crate::Ledger) that survives a restart, and that members share.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// Everything that is not delivered again.
    pub position: Position,
    /// The part of `position` that no reader has had, because the subscription started after it.
    pub skipped: Position,
    /// How often the position was set anew.
    pub seeks: u64,
    /// The events that readers kept failing on, by their ids. They are part of `position`.
    pub set_aside: BTreeMap<String, Position>,
    /// Number of acknowledged events. One that was acknowledged in two batches counts twice.
    pub events: u64,
    /// Number of acknowledged gaps.
    pub gaps: u64,
}

impl Progress {
    /// Returns the progress of a subscription that starts after `skipped`.
    pub fn starting_after(skipped: Position) -> Progress {
        Progress { position: skipped.clone(), skipped, ..Progress::default() }
    }

    /// Returns this progress after a seek to the end of `skipped`.
    #[must_use]
    pub fn after_seek(&self, skipped: Position) -> Progress {
        Progress { seeks: self.seeks + 1, events: self.events, gaps: self.gaps, ..Progress::starting_after(skipped) }
    }

    /// Returns this progress with the events that were set aside to be delivered again.
    #[must_use]
    pub fn without_set_aside(&self) -> Progress {
        let position = self.set_aside.values().fold(self.position.clone(), |position, event| position.without(event));
        Progress { position, seeks: self.seeks + 1, set_aside: BTreeMap::new(), ..self.clone() }
    }

    /// Adds what the readers of another copy have acknowledged. If the copies started at different places, as when a
    /// name was created on both sides of a partition, only what both have skipped stays skipped.
    pub fn merge(&mut self, other: &Progress) {
        if self.skipped == other.skipped {
            self.position.merge(&other.position);
        } else {
            let incidents_until = self.position.incidents_until.min(other.position.incidents_until);
            let mut acknowledged = self.position.without(&self.skipped);
            acknowledged.merge(&other.position.without(&other.skipped));
            self.skipped = self.skipped.common(&other.skipped);
            acknowledged.merge(&self.skipped);
            self.position = Position { incidents_until, ..acknowledged };
        }
        // Each member may have filled the list by itself.
        let room = (2 * SET_ASIDE_MAX).saturating_sub(self.set_aside.len());
        let new = other.set_aside.iter().filter(|(id, _)| !self.set_aside.contains_key(*id));
        let new: Vec<_> = new.map(|(id, event)| (id.clone(), event.clone())).collect();
        for (_, event) in new.iter().skip(room) {
            self.position = self.position.without(event);
        }
        self.set_aside.extend(new.into_iter().take(room));
        self.seeks = self.seeks.max(other.seeks);
        self.events = self.events.max(other.events);
        self.gaps = self.gaps.max(other.gaps);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;
    use vigil_model::LogId;

    use super::*;

    const BLOCKS: u64 = 24;

    fn progress(start: u64, acknowledged: &BTreeSet<u64>) -> Progress {
        let mut skipped = Position::default();
        skipped.add_blocks(LogId::default(), 0..start);
        let mut progress = Progress::starting_after(skipped);
        acknowledged.iter().for_each(|seq| progress.position.add_blocks(LogId::default(), *seq..seq + 1));
        progress
    }

    fn any_copy() -> impl Strategy<Value = (u64, BTreeSet<u64>)> {
        let after_start = |start| (Just(start), prop::collection::btree_set(start..BLOCKS, 0..2));
        (0..BLOCKS / 2).prop_flat_map(after_start)
    }

    proptest! {
        #[test]
        fn merged_copies_deliver_exactly_what_some_copy_wanted_and_none_has_acknowledged(
            copies in prop::collection::vec(any_copy(), 1..5),
        ) {
            let all: Vec<Progress> = copies.iter().map(|(start, acknowledged)| progress(*start, acknowledged)).collect();
            let mut forwards = all[0].clone();
            all.iter().for_each(|copy| forwards.merge(copy));
            let mut backwards = all[all.len() - 1].clone();
            all.iter().rev().for_each(|copy| backwards.merge(copy));
            prop_assert_eq!(&forwards, &backwards);

            let is_due = |seq: &u64| {
                copies.iter().any(|(start, _)| start <= seq) && copies.iter().all(|(_, done)| !done.contains(seq))
            };
            let remaining = forwards.position.remaining_blocks(&LogId::default(), 0..BLOCKS);
            prop_assert_eq!(Vec::from_iter(remaining.into_iter().flatten()), Vec::from_iter((0..BLOCKS).filter(is_due)));
        }
    }
}
