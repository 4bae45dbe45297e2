//! Lets queries look up which bodies this node has dropped.

use std::collections::BTreeMap;

use vigil_crdt::LogStore;
use vigil_model::{BlockRef, Class, LogNumber};

/// For one class, the first retained seq of each log that was truncated at the front.
pub(crate) struct DroppedBodies(BTreeMap<LogNumber, u64>);

/// Like [`DroppedBodies`], for all classes.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct AllDroppedBodies(BTreeMap<(LogNumber, Class), u64>);

impl AllDroppedBodies {
    /// Takes a snapshot from the store.
    pub(crate) fn of(store: &dyn LogStore) -> AllDroppedBodies {
        AllDroppedBodies(
            store.dropped().into_iter().map(|(log, class, dropped)| ((log, class), dropped.floor)).collect(),
        )
    }

    /// Whether the body of this class of this block was dropped.
    pub(crate) fn has(&self, block: BlockRef, class: Class) -> bool {
        self.0.get(&(block.log, class)).is_some_and(|floor| block.seq < *floor)
    }
}

impl DroppedBodies {
    /// Takes a snapshot from the store.
    pub(crate) fn of(store: &dyn LogStore, class: Class) -> DroppedBodies {
        let dropped = store.dropped().into_iter().filter(|(_, of, _)| *of == class);
        DroppedBodies(dropped.map(|(log, _, dropped)| (log, dropped.floor)).collect())
    }

    /// Whether the body of this block was dropped.
    pub(crate) fn has(&self, block: BlockRef) -> bool {
        self.0.get(&block.log).is_some_and(|floor| block.seq < *floor)
    }
}
