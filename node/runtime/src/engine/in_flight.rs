//! The core thread's in-flight records and blocks, and its channels to the workers.

use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::oneshot;
use vigil_model::{Class, LogId, Records, Timestamp};
use vigil_node::{OfferId, Receipt};

use super::disk_space::SpaceJob;
use super::hasher::Job;
use super::writer::WriterMessage;
use crate::base::worker::Signal;
use crate::base::writing::message::{Denied, Reply};
use crate::base::writing::prepared::Prepared;
use crate::crdt::erased::purge_queue::PurgeQueue;
use crate::crdt::retention::RetentionTracker;
use crate::erasure::worker::{EraserMessage, PurgeJob};

/// Records waiting for their receipt.
pub(crate) struct Waiting {
    pub(crate) class: Class,
    pub(crate) records: Arc<Records>,
    pub(crate) reply: Waiter,
}

/// The recipient of a receipt.
pub(crate) enum Waiter {
    /// A client that submitted records.
    Client(Reply),
    /// A caller that changes membership or access.
    Administrator(oneshot::Sender<Result<Receipt, Denied>>),
    /// No one: the node itself submitted the records.
    Internal,
}

/// A block on its way to disk, with its position once assigned.
pub(crate) struct InFlight {
    pub(crate) prepared: Arc<Prepared>,
    /// For a peer's block, the id of its offer.
    pub(crate) offer: Option<OfferId>,
    pub(crate) placed: Option<Place>,
}

/// A block's position and seal time.
#[derive(Clone, Copy)]
pub(crate) struct Place {
    pub(crate) local_seq: u64,
    pub(crate) log: LogId,
    pub(crate) seq: u64,
    pub(crate) sealed: Timestamp,
}

/// Channels to the worker threads.
pub(crate) struct Workers {
    pub(crate) hashers: Sender<Job>,
    pub(crate) writer: Sender<WriterMessage>,
    /// Tells the index that purges are queued.
    pub(crate) index_purges: Signal,
    /// Disk space jobs. At most one check and one step are pending, so the capacity is two.
    pub(crate) space: Sender<SpaceJob>,
    /// One erase job at a time, and notices of new requests, which are sent again if the channel is full.
    pub(crate) eraser: Sender<EraserMessage>,
    /// Purge jobs, one at a time.
    pub(crate) purger: Sender<PurgeJob>,
    /// The index partitions that hold destroyed events.
    pub(crate) stale: Arc<PurgeQueue>,
    /// Woken when the control records change what may be deleted.
    pub(crate) retention: Arc<RetentionTracker>,
}
