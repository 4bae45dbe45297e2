//! Looks up when the events that findings name were ingested.

use vigil_crdt::LogStore;
use vigil_model::{BlockRef, EventId, Timestamp};

use crate::base::class_reader::sealed;

/// Returns the ingest time of one of this node's blocks. It is the same whenever the block is evaluated.
pub(super) fn received(store: &dyn LogStore, block: BlockRef, now: Timestamp) -> Timestamp {
    sealed(store, block).unwrap_or(now)
}

/// Returns when an event was ingested by any node, if its block header is stored locally.
pub(super) fn arrived(store: &dyn LogStore, event: &EventId) -> Option<Timestamp> {
    sealed(store, BlockRef { log: store.log_number(&event.log)?, seq: event.seq })
}
