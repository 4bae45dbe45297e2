//! Tells queries and erasures what a rebuild has not got back. Replication reports only what a peer offers.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use vigil_backend::{Missing, MissingKind};
use vigil_model::Class;

/// What the last rebuild has left open.
#[derive(Default)]
pub(crate) struct RebuildGaps {
    /// By class, the number of events that are not back; `None` if it is unknown.
    events: Mutex<BTreeMap<Class, Option<u64>>>,
    has_remains: AtomicBool,
}

impl RebuildGaps {
    pub(crate) fn set_has_remains(&self, has_remains: bool) {
        self.has_remains.store(has_remains, Ordering::Release);
    }

    /// Whether the damaged store is still on disk. Erasures do not reach it, so none may be confirmed meanwhile.
    pub(crate) fn has_remains(&self) -> bool {
        self.has_remains.load(Ordering::Acquire)
    }

    pub(crate) fn set(&self, events: BTreeMap<Class, Option<u64>>) {
        *self.events.lock() = events;
    }

    /// Returns what a query of this class may lack. `node` is this node's name.
    pub(crate) fn missing(&self, class: Class, node: &str) -> Option<Missing> {
        Some(Missing {
            node: node.to_owned(),
            behind_events: *self.events.lock().get(&class)?,
            oldest_missing: None,
            last_heard: None,
            reason: "damaged: events that a rebuild could not read are not back from a peer; see `vigil doctor`"
                .to_owned(),
            kind: MissingKind::Other,
        })
    }
}
