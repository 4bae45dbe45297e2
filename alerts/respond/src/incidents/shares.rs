//! Chooses the action to drop when there are too many, so that a flood displaces only its own kind.
//!
//! Each member has two shares: what people have done there, and what the node has recorded by itself. The largest share
//! loses its oldest action. What stays is the newest of each share up to a common number, in any order of arrival.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::NodeId;

use super::remove_from;
use crate::action::{ActionKey, Recorded};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Share {
    author: NodeId,
    is_by_person: bool,
}

impl Share {
    fn of(recorded: &Recorded) -> Share {
        Share { author: recorded.author(), is_by_person: !recorded.action.by.is_empty() }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Shares(BTreeMap<Share, BTreeSet<ActionKey>>);

impl Shares {
    pub(super) fn add(&mut self, recorded: &Recorded) {
        self.0.entry(Share::of(recorded)).or_default().insert(recorded.key());
    }

    pub(super) fn remove(&mut self, recorded: &Recorded) {
        remove_from(&mut self.0, &Share::of(recorded), &recorded.key());
    }

    pub(super) fn next_to_drop(&self) -> Option<ActionKey> {
        self.0.values().max_by_key(|actions| actions.len())?.first().copied()
    }
}
