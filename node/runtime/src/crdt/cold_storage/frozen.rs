//! Tracks the *frozen* objects that hold up an erasure or a recovery: those that a rule of the bucket has moved to an
//! offline storage class, such as Glacier. Only their owner can restore them, so the status lists them.

use std::collections::BTreeSet;

use vigil_cold::object::ObjectName;
use vigil_model::{Class, NodeId};

use super::ColdStorage;

/// The names of the frozen objects that something waits for.
#[derive(Default)]
pub(super) struct Awaited {
    /// An erasure must search or rewrite these.
    pub(super) by_erasures: BTreeSet<String>,
    /// No record lists these objects of this node, and their contents are needed to do so.
    pub(super) unlisted: BTreeSet<String>,
}

impl Awaited {
    /// Forgets an object that has been read or removed.
    pub(super) fn remove(&mut self, name: &str) {
        self.by_erasures.remove(name);
        self.unlisted.remove(name);
    }

    /// Forgets the objects of other nodes, since another member may have done the work. An erasure that still waits for
    /// one notes it again at its next attempt.
    pub(super) fn forget_foreign(&mut self, me: NodeId) {
        self.by_erasures.retain(|name| ObjectName::parse(name).is_some_and(|named| named.log.node == me));
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.by_erasures.union(&self.unlisted)
    }

    /// Describes the problem, if there is one.
    pub(super) fn describe(&self) -> Option<String> {
        let waiting = match (self.by_erasures.is_empty(), self.unlisted.is_empty()) {
            (true, true) => return None,
            (false, true) => "an erasure waits",
            (true, false) => "the recovery of this node waits",
            (false, false) => "an erasure and the recovery of this node wait",
        };
        let count = self.names().count();
        Some(format!(
            "{waiting} for objects in an offline storage class; restore the {count} that `vigil archive status` lists"
        ))
    }
}

impl ColdStorage {
    /// Returns why events of a class and of unknown times are out of reach, if some are.
    pub(super) fn unlisted_frozen_problem(&self, class: Class) -> Option<String> {
        let awaited = self.tracker.awaited.lock();
        let is_of_class = |name: &&String| ObjectName::parse(name).is_some_and(|named| named.class == class);
        let first = awaited.unlisted.iter().find(is_of_class)?;
        Some(format!(
            "object {first} must be restored from an offline storage class before this node knows its events; see: \
             vigil archive status"
        ))
    }
}
