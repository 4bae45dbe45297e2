//! The inputs of the node's state machine.

use std::ops::Range;
use std::sync::Arc;

use crate::placement::BodyRanges;
use crate::retiring::RetireWhy;
use vigil_crdt::control::Entry;
use vigil_crdt::{IdempotencyKey, IdempotencyRow};
use vigil_crdt::{LogHead, Retired, Summary};
use vigil_gossip::{Fault, Link, PullId};
use vigil_model::ranges::Ranges;
use vigil_model::{BodyDigest, Class, ClassSet, EventId, Hash, LogId, NodeId, RequestId, SignedHeader, Timestamp};

/// Identifies a submission between shell and state machine. The shell assigns them sequentially.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SubmissionId(pub u64);

/// Identifies a block on its way to disk. The state machine assigns them sequentially, and a process persists blocks
/// strictly in ticket order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Ticket(pub u64);

/// Records of one class that a client submitted. The shell holds the bytes. A submission is never split across blocks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submission {
    pub id: SubmissionId,
    pub class: Class,
    /// Number of records, 1 to `SUBMISSION_RECORDS_MAX`.
    pub records: u32,
    /// Their total size, at most `BODY_BYTES_MAX`.
    pub bytes: u32,
    /// The client waits for its receipt, so the block is sealed as soon as the writer is idle, within a budget.
    pub seal_now: bool,
    /// Present when the request carries an idempotency key.
    pub idempotent: Option<Idempotent>,
}

/// A part of a request with an idempotency key. The shell has already looked up the key; the state machine tracks what
/// becomes durable under it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Idempotent {
    /// Hash of token and key.
    pub key: IdempotencyKey,
    /// Hash of the whole request body.
    pub body: Hash,
    /// Number of the request's records that precede this submission. It must equal the number in flight or durable
    /// under the key, so that no interleaving of retries duplicates or skips a record. Any other value is refused as
    /// busy.
    pub from: u64,
    /// Whether the request ends with this submission.
    pub last: bool,
    /// The stored row at the start of the request, set on its first submission in this process. The lookup is at most
    /// `IDEMPOTENCY_LOOKUP_MS` older than that submission.
    pub resumed: Option<IdempotencyRow>,
}

/// Identifies a peer's block between shell and state machine. The shell assigns them sequentially.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct OfferId(pub u64);

/// A block, or bodies of one, that a peer sent. The shell holds the bytes; the fields are unverified claims from the
/// header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    pub id: OfferId,
    /// The link on which it arrived.
    pub link: Link,
    /// The sender.
    pub peer: NodeId,
    /// The pull that it answers; `None` if it was announced.
    pub pull: Option<PullId>,
    /// Imported from an archive by an administrator, so there is no link, pull or peer to penalize. `link` is a
    /// placeholder and `peer` is this node.
    pub imported: bool,
    /// The log that it claims to belong to.
    pub log: LogId,
    /// The seq that it claims.
    pub seq: u64,
    /// Hash of the included header; `None` for a backfill of bodies only.
    pub header: Option<Hash>,
    /// Stands for the blocks just before the header. The shell checks the signature of its waiver.
    pub waived: Option<Arc<Summary>>,
    /// The classes of the included bodies.
    pub classes: ClassSet,
    /// The classes that the header lists; for a backfill, the included ones.
    pub listed: ClassSet,
    /// Claimed unencoded size of the included bodies, in bytes.
    pub bytes: u32,
}

impl Offer {
    /// Returns the first seq that it stands for.
    pub(crate) fn first(&self) -> u64 {
        self.waived.as_ref().map_or(self.seq, |summary| summary.seqs.start)
    }

    /// Whether it continues a log of this many blocks.
    pub(crate) fn continues(&self, blocks: u64) -> bool {
        (self.first()..=self.seq).contains(&blocks)
    }

    /// Whether it arrived unrequested. Such an offer is only a hint and may be dropped.
    pub(crate) fn is_announced(&self) -> bool {
        self.pull.is_none() && !self.imported
    }
}

/// The result of successfully checking an [`Offer`].
#[derive(Clone, Debug, PartialEq)]
pub struct Checked {
    /// The header with a verified signature; for a backfill, the stored one.
    pub header: Box<SignedHeader>,
    /// The control records in it.
    pub control: Vec<Entry>,
    /// The bodies that can be stored. The other bodies of a block lack records that are not known to be erased, and
    /// stay missing until they are received again. A backfill is stored only if all its bodies can be.
    pub brought: ClassSet,
    /// For each of the other bodies, the first such record.
    pub holes: Vec<EventId>,
}

/// The limit on disk space that keeps the node from writing. The message gives the remedy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoRoom {
    #[error("{used} bytes are used, storage.max_disk is {max_disk}; raise it or free some space")]
    MaxDisk { used: u64, max_disk: u64 },
    #[error("{free} bytes are free on the disk, storage.min_free keeps {min_free}; free some space")]
    MinFree { free: u64, min_free: u64 },
}

/// Why a write failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WriteFailure {
    /// Out of space; worth retrying once space is free.
    Full(String),
    /// Any other store failure.
    Io(String),
}

/// The outcome of an erase batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Destroyed {
    /// Number of its events that are now destroyed in local bodies, by this batch or earlier.
    pub destroyed: u64,
    /// Number of events that an active legal hold retains.
    pub held: u64,
}

/// An input to the state machine.
#[derive(Clone, Debug, PartialEq)]
pub enum Input {
    /// A client submitted records.
    Submitted(Submission),
    /// A worker hashed the bodies of a ticket. Tickets may complete in any order.
    Hashed {
        ticket: Ticket,
        /// In ascending class order.
        bodies: Vec<BodyDigest>,
        /// The control records among them.
        control: Vec<Entry>,
    },
    /// An event on a link: connected, disconnected, a message, bytes sent, a pull ended, requested or served, a header
    /// found, or a sync requested. The shell never sends the kinds that the state machine generates itself (log,
    /// authors, announced, refused, withdrawn, capacity, wake, stop).
    Gossip(vigil_gossip::Event),
    /// A peer sent a block.
    Offered(Offer),
    /// A worker checked the signature, roots and limits of an offer. Tickets may complete in any order.
    Checked {
        /// The ticket of [`crate::Effect::Check`].
        ticket: Ticket,
        /// Its content, or the peer's protocol violation.
        outcome: Result<Checked, Fault>,
    },
    /// The writer handed every block up to and including `ticket` to the operating system, so they survive a process
    /// crash but not yet a machine crash. Sent only with `sync: interval`, which acknowledges at this point.
    /// [`Input::Persisted`] follows after the fsync.
    Written {
        /// The last written block.
        ticket: Ticket,
    },
    /// The writer made every block up to and including `ticket` durable.
    Persisted {
        /// The last durable block.
        ticket: Ticket,
    },
    /// The writer could not write `ticket`. Everything before it is written and reported; nothing after it is. The
    /// writer now drops every [`crate::Effect::Persist`] until it receives the resulting [`crate::Effect::Withdraw`].
    PersistFailed {
        /// The first block that was not written.
        ticket: Ticket,
        failure: WriteFailure,
    },
    /// The index holds every block up to this local sequence number; `lag_bytes` of durable records are not indexed
    /// yet.
    Indexed {
        /// The local sequence number.
        local_seq: u64,
        /// Durable bytes not indexed yet.
        lag_bytes: u64,
    },
    /// Accept no events for a few seconds, because this node is about to leave its cluster.
    Pause,
    /// This peer ended or refused a link because this node was removed.
    RemovalReported { by: NodeId },
    /// Whether so little of the disk is free that not even the reserved space may be used.
    DiskExhausted(bool),
    /// The reply to [`crate::Effect::CheckSpace`].
    SpaceChecked {
        /// `Ok` if a write would be allowed now, otherwise the reason.
        room: Result<(), NoRoom>,
        /// Bytes of disk that the node uses.
        used: u64,
    },
    /// The reply to [`crate::Effect::Drop`]: the log's bodies of this class now start at `floor`. It is unchanged if
    /// the store failed.
    Dropped {
        log: LogId,
        class: Class,
        /// The first seq that was not dropped.
        floor: u64,
    },
    /// These bodies, of any author, should be retired: they expired under the operator's rules or their author's mark
    /// and no hold protects them, or the disk is nearly full.
    Retire { why: RetireWhy, log: LogId, class: Class, seqs: Ranges },
    /// The reply to [`crate::Effect::Retire`]; `None` if the store failed.
    Retired { retired: Option<Box<Retired>> },
    /// The store has pruned these waived blocks, with their control records.
    Compacted(std::collections::BTreeMap<LogId, Ranges>),
    /// The part of [`crate::Node::surplus`] that should go now. Send it about once a second, also if it is empty.
    HandOver(Vec<BodyRanges>),
    /// The bodies that the store has deleted early ([`vigil_crdt::Dropped::early`]). Send it about once a second.
    Reopen(Vec<BodyRanges>),
    /// The reply to [`crate::Effect::Reopen`]: the log with all writes durable, or `None` if the store failed. It must
    /// not overtake an earlier [`Input::Missing`].
    Reopened { head: Option<Box<LogHead>> },
    /// The reply to [`crate::Effect::Erase`]: the batch is durably destroyed, or the store failed and it will be
    /// retried. Events whose bodies turned out to be absent or to have too few records are in neither count.
    Erased { request: RequestId, outcome: Result<Destroyed, WriteFailure> },
    /// The reply to [`crate::Effect::Purge`]: no file contains the bytes any more, or the purge failed and will be
    /// retried.
    Purged {
        /// Per request, the number of events that a legal hold retains in this node's cold storage and that are not in
        /// its log.
        outcome: Result<std::collections::BTreeMap<RequestId, u64>, WriteFailure>,
    },
    /// Some events that this node's receipt reports as destroyed are still in the log, and no legal hold retains them.
    Undone {
        request: RequestId,
        /// Number of such events; at least one.
        left: u64,
    },
    /// The bodies that the store currently lacks of a log, per its `LogHead`. The writer sends this right before or
    /// after each [`Input::Persisted`] that covers backfills, once per affected log: only the store knows which headers
    /// list such a body next.
    Missing {
        log: LogId,
        /// By class number.
        missing: [Vec<Range<u64>>; Class::ALL.len()],
    },
    /// A body that should be here was found damaged or gone and must be fetched again.
    Damaged { log: LogId, seq: u64, class: Class },
    /// The time given by [`crate::Node::wake_at`] has been reached.
    Wake,
    /// Shut down: refuse new work, seal and persist what was accepted, then emit [`crate::Effect::Stopped`].
    Stop,
}

/// The current time by the shell's clock.
pub type Now = Timestamp;
