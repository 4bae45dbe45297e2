//! Messages to the core thread, and how to send them.

use std::ops::Range;
use std::time::Duration;

use crossbeam_channel::{Sender, TrySendError};
use tokio::sync::oneshot;
use vigil_crdt::control::{ControlError, Holds, Op};
use vigil_crdt::{LogHead, Retired};
use vigil_gossip::Pull;
use vigil_gossip_libp2p::Serving;
use vigil_model::ranges::Ranges;
use vigil_model::{Class, LogId, NodeId, Records, RequestId};
use vigil_node::{
    BodyRanges, Destroyed, NoRoom, Node, Offer, OfferId, Receipt, Refusal, RetireWhy, Submission, SubmissionId, Ticket,
    WriteFailure,
};

use super::offers::Held;
use crate::base::wait;
use crate::base::writing::prepared::{Outcome, Prepared};

/// Channel for the result of a submission.
pub(crate) type Reply = oneshot::Sender<Result<Receipt, (Refusal, Records)>>;

/// A message to the core thread.
pub(crate) enum CoreMessage {
    /// A client submitted records. The core assigns the id.
    Submit { submission: Box<Submission>, records: Records, reply: Reply },
    /// A worker prepared a block.
    Hashed { ticket: Ticket, prepared: Box<Prepared> },
    /// A worker checked a peer's block.
    Checked { ticket: Ticket, offer: OfferId, outcome: Outcome },
    /// An event on a link.
    Gossip(Box<vigil_gossip::Event>),
    /// A block arrived from a peer.
    Offered { offer: Offer, held: Box<Held> },
    /// A peer opened a stream to pull a range.
    Asked { pull: Pull, serving: Box<Serving> },
    /// A local request to change membership or access.
    Administer { op: Box<Op>, reply: oneshot::Sender<Result<Receipt, Denied>> },
    /// Runs a closure on the state machine.
    Inspect(Box<dyn FnOnce(&Node) + Send>),
    /// See [`Input::Written`].
    Written { ticket: Ticket },
    /// See [`Input::Persisted`].
    Persisted { ticket: Ticket },
    /// See [`Input::Missing`].
    Missing { log: LogId, missing: Box<[Vec<Range<u64>>; Class::ALL.len()]> },
    /// See [`Input::PersistFailed`].
    PersistFailed { ticket: Ticket, failure: WriteFailure },
    /// See [`Input::Indexed`].
    Indexed { local_seq: u64, lag_bytes: u64 },
    /// See [`Input::SpaceChecked`].
    SpaceChecked { room: Result<(), NoRoom>, used: u64, exhausted: bool },
    /// See [`Input::Dropped`].
    Dropped { log: LogId, class: Class, floor: u64 },
    /// See [`Input::Erased`].
    Erased { request: RequestId, outcome: Result<Destroyed, WriteFailure> },
    /// See [`Input::Undone`].
    Undone { request: RequestId, left: u64 },
    /// See [`Input::Purged`].
    Purged { outcome: Result<std::collections::BTreeMap<RequestId, u64>, WriteFailure> },
    /// See [`Input::Damaged`].
    Damaged { log: LogId, seq: u64, class: Class },
    /// See [`Input::Retire`]. It is ignored if the bodies were chosen under other legal `holds` than the current ones.
    Retire { why: RetireWhy, log: LogId, class: Class, seqs: Ranges, holds: Option<Holds> },
    /// See [`Input::Retired`].
    Retired { log: LogId, retired: Option<Box<Retired>> },
    /// See [`Input::Compacted`].
    Compacted(std::collections::BTreeMap<LogId, Ranges>),
    /// See [`Input::HandOver`].
    HandOver(Vec<BodyRanges>),
    /// See [`Input::Reopen`].
    Reopen(Vec<BodyRanges>),
    /// The store has reopened bodies of this log, which the writer has yet to report.
    StoreReopened(LogId),
    /// See [`Input::Reopened`].
    Reopened { head: Option<Box<LogHead>> },
    /// See [`Input::Stop`].
    Stop,
    /// See [`vigil_node::Input::Pause`].
    Pause,
    /// See [`vigil_node::Input::RemovalReported`].
    RemovalReported { by: NodeId },
}

/// Sends a message to the core thread from an async task, waiting for capacity without blocking.
pub(crate) async fn send_to_core(core: &Sender<CoreMessage>, mut message: CoreMessage) {
    loop {
        match core.try_send(message) {
            Err(TrySendError::Full(back)) => message = back,
            // The core thread has stopped.
            Ok(()) | Err(TrySendError::Disconnected(_)) => return,
        }
        wait::before_retry(Duration::from_millis(1)).await;
    }
}

/// Runs `read` on the state machine, after all that was sent before. Returns `None` if the node is stopping.
pub(crate) async fn ask_core<T: Send + 'static>(
    core: &Sender<CoreMessage>,
    read: impl FnOnce(&vigil_node::Node) -> T + Send + 'static,
) -> Option<T> {
    let (reply, answer) = oneshot::channel();
    // The request may have been cancelled.
    send_to_core(core, CoreMessage::Inspect(Box::new(move |node| drop(reply.send(read(node)))))).await;
    answer.await.ok()
}

/// Why a membership or access change was rejected.
#[derive(Clone, Debug)]
pub(crate) enum Denied {
    /// It is not admissible.
    Control(ControlError),
    /// This node is being taken out of its cluster, which would undo it.
    Departing,
    /// It could not be written.
    Refused(Refusal),
}

/// Where the result of a submission arrives.
pub(crate) type PendingReceipt = oneshot::Receiver<Result<Receipt, (Refusal, Records)>>;

/// Returns the message that submits records of the node's own making, to be sealed at once.
pub(crate) fn own_submission(class: Class, records: Records) -> (CoreMessage, PendingReceipt) {
    let submission = Box::new(Submission {
        id: SubmissionId(0),
        class,
        records: records.len() as u32,
        bytes: records.bytes().len() as u32,
        seal_now: true,
        idempotent: None,
    });
    let (reply, receipt) = oneshot::channel();
    (CoreMessage::Submit { submission, records, reply }, receipt)
}
