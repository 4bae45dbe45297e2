//! Erases events on this node: hides them immediately, destroys them in the log, then purges them from all files.

mod destroyer;
mod purger;
mod recheck;

use std::path::Path;
use std::sync::Arc;

pub(crate) use destroyer::{Destroyer, EraseJob};
pub(crate) use purger::{PurgeJob, Purger};
pub(crate) use recheck::Recheck;
use vigil_crdt::LogStore;
use vigil_crdt::control::{Erasures, Holds};
use vigil_fate::mask::ErasureMask;
use vigil_model::RequestId;

use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::crdt::erased::marks::Marks;
use crate::crdt::erased::purge_queue::PurgeQueue;

/// A message to the eraser thread.
pub(crate) enum EraserMessage {
    /// New requests, whose events are hidden from queries before anything else is done.
    Known(Box<Known>),
    /// See [`vigil_node::Effect::Erase`].
    Erase(Box<EraseJob>),
}

/// Requests whose events must be hidden, with the legal holds of the same moment.
pub(crate) struct Known {
    pub(crate) requests: Vec<RequestId>,
    pub(crate) erasures: Erasures,
    pub(crate) holds: Holds,
}

impl ErasureContext {
    /// Creates the state for a starting node, with nothing hidden yet.
    pub(crate) fn new(data_dir: &Path, store: &Arc<dyn LogStore>, buffer: &Arc<MemoryBuffer>) -> ErasureContext {
        ErasureContext {
            store: store.clone(),
            buffer: buffer.clone(),
            erasure_mask: Arc::default(),
            stale: Arc::default(),
            marks: Arc::new(Marks::new(data_dir)),
        }
    }
}

/// State shared by all stages of an erasure.
#[derive(Clone)]
pub(crate) struct ErasureContext {
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) erasure_mask: Arc<ErasureMask>,
    pub(crate) stale: Arc<PurgeQueue>,
    pub(crate) marks: Arc<Marks>,
}
