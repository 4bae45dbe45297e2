//! The inputs and effects of the replication state machine.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_model::{Class, ClassSet, Hash, LogId, NodeId, SignedHeader};

use crate::message::Message;
use crate::placement::Placement;
use crate::restrictions::Restrictions;

/// Identifies a connection to one peer. The shell assigns increasing ids and never reuses one. There is at most one
/// link per peer: a second replaces the first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Link(pub u64);

/// Identifies a pull by this node. Assigned in increasing order by the state machine.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct PullId(pub u64);

/// Identifies a pull by a peer. Assigned in increasing order by the shell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct ServeId(pub u64);

/// What a pull requests.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Part {
    /// Headers, plus the bodies of the requested classes.
    Blocks,
    /// Bodies of the requested classes, for headers that the requester already holds.
    Bodies,
}

/// A request to one peer for a range of one log. The response arrives on a dedicated stream, block by block in
/// ascending order.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Pull {
    pub log: LogId,
    /// First seq.
    pub from: u64,
    /// The seq after the last.
    pub until: u64,
    /// Headers or bodies.
    pub part: Part,
    /// The classes of bodies to send.
    pub classes: ClassSet,
    /// The byte credit: the response ends with the first block that reaches it, or one block after such a group.
    pub bytes: u32,
}

/// The reason why the response to a pull ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum End {
    /// Everything requested was sent.
    Done,
    /// The byte credit is used up; the rest must be requested again.
    Credit,
    /// The peer holds no more of the range.
    NotHeld,
    /// The peer is busy; retry later.
    Busy,
    /// The stream broke.
    Broken,
}

/// How far a log counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Bound {
    /// The log is unbounded.
    #[default]
    Open,
    /// Its author was removed: this is the number of its blocks that count.
    Ended(u64),
    /// Forked at this seq: only earlier blocks count.
    Frozen(u64),
}

impl Bound {
    /// The number of blocks that may be pulled.
    pub fn blocks(self) -> u64 {
        match self {
            Bound::Open => u64::MAX,
            Bound::Ended(blocks) | Bound::Frozen(blocks) => blocks,
        }
    }
}

/// What this node durably holds of one log. The node reports every change to the state machine.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LogView {
    /// Seq and hash of the last header; `None` if only the log's id is known.
    pub head: Option<(u64, Hash)>,
    /// How far the log counts.
    pub bound: Bound,
    /// For each class, the first seq whose body is neither retired nor dropped locally. Earlier bodies are not
    /// requested, and are reported to peers as absent.
    pub retired: [u64; Class::ALL.len()],
    /// For some classes, a few ranges above `retired` whose bodies were deleted locally. They are not among `missing`, and
    /// are reported to peers as absent.
    pub dropped: Vec<(Class, Vec<Range<u64>>)>,
    /// For each class, the seqs whose stored header lists a body that is missing, as a few ascending, non-adjacent
    /// ranges.
    pub missing: [Vec<Range<u64>>; Class::ALL.len()],
    /// The log is final: a later epoch of the same node references exactly this head as its predecessor.
    pub closed: bool,
}

/// A protocol violation by a peer. Faults are counted, and the worst end the link.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Fault {
    /// A signature does not verify.
    Signature,
    /// A body does not match its root.
    Root,
    /// A block does not link to the previous one, or skips one.
    Chain,
    /// A block was sent without being requested or announced, or repeatedly.
    Replay,
    /// A size limit is exceeded.
    Oversized,
    /// A block belongs to another cluster.
    Cluster,
    /// A block's author is not a member, or was removed.
    Member,
    /// The data cannot be decoded.
    Malformed,
    /// A body lacks records that this node does not know to be erased, most likely because the erasure has not arrived
    /// yet. It is not counted against the peer, and the body is requested again later.
    Holes,
}

/// The reason for ending a link, sent to the peer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum Goodbye {
    /// This node is shutting down.
    Stopping,
    /// The versions of the protocol do not overlap.
    Version,
    /// The nodes belong to different clusters.
    Cluster,
    /// The receiver is not a member.
    NotMember,
    /// The receiver was removed.
    Removed,
    /// Too many faults.
    Faults,
    /// Another process has the same identity.
    ClonedNode,
    /// A newer link to the same peer took over.
    Replaced,
    /// Nothing was received for too long.
    Silent,
}

/// An input to the replication state machine.
#[derive(Clone, Debug, PartialEq)]
#[allow(clippy::large_enum_variant, reason = "events are handed over one by one, never kept")]
pub enum Event {
    /// A link to a member is open, and the transport has authenticated its key.
    Connected {
        link: Link,
        /// The authenticated peer.
        peer: NodeId,
    },
    /// A link has closed, along with all its pulls. No [`Event::PullEnded`] follows for them.
    Disconnected { link: Link },
    /// A message was received.
    Message { link: Link, message: Message },
    /// Bytes queued by [`GossipEffect::Send`] and [`GossipEffect::Announce`] have been sent.
    Sent {
        link: Link,
        /// Number of bytes sent.
        bytes: u32,
    },
    /// Reports what this node durably holds of a log, at startup and on every change. This triggers the announcement of
    /// a new head, whether local or from a peer. For this node's own log, report every block separately, because only
    /// the newest block of a step is sent along.
    Log {
        log: LogId,
        /// The current state.
        view: LogView,
        /// If the head advanced, the unencoded size of the newest block's bodies.
        newest_bytes: u32,
        /// The peer that sent the data; `None` for this node's own blocks.
        from: Option<NodeId>,
    },
    /// The nodes whose logs may be pulled, removed members included (their logs are bounded).
    Authors(BTreeSet<NodeId>),
    /// Who keeps which bodies from now on.
    Placement(Arc<Placement>),
    /// Who may receive which bodies from now on.
    Restrictions(Restrictions),
    /// Sends [`Message::Keeps`] or [`Message::Kept`].
    Tell { link: Link, message: Message },
    /// A peer announced a block by sending its header, which shows that it holds the log up to that block. The shell
    /// passes the bytes to the node separately.
    Announced {
        link: Link,
        log: LogId,
        seq: u64,
        /// Hash of its header.
        hash: Hash,
        /// Whether the node accepts the block as received: it is the next of its log, and includes all bodies that the
        /// node replicates. Otherwise the state machine pulls it.
        taken: bool,
    },
    /// Bytes of the response to a pull have arrived, though perhaps no whole block.
    PullAdvanced { link: Link, pull: PullId },
    /// The response to a pull has ended.
    PullEnded {
        link: Link,
        pull: PullId,
        /// The first seq that was not delivered.
        next: u64,
        /// The reason.
        end: End,
    },
    /// A pulled or announced block was rejected, or a message could not be decoded. The block may be pulled from
    /// another peer.
    Refused {
        /// The sender's link.
        link: Link,
        fault: Fault,
        /// The affected block, if known. A block that does not link to ours ([`Fault::Chain`]) starts a search for the
        /// first difference.
        at: Option<(LogId, u64)>,
    },
    /// A block could not be written (disk full). It is pulled again when there is capacity.
    Withdrawn { log: LogId },
    /// A peer requests a range.
    PullRequest {
        link: Link,
        /// Local id of the request.
        serve: ServeId,
        /// The requested range.
        pull: Pull,
    },
    /// The response to a peer's pull has ended.
    Served {
        link: Link,
        serve: ServeId,
        /// Bytes sent.
        bytes: u64,
    },
    /// The result of [`GossipEffect::LookUp`].
    Found {
        log: LogId,
        seq: u64,
        /// The header, or `None` if it is not held.
        header: Option<Box<SignedHeader>>,
    },
    /// The node wants to drop bodies of one of its own logs that peers hold. Peers whose holdings are only inferred are
    /// asked to confirm them.
    Confirm { log: LogId },
    /// The node's current capacity for pulled blocks, as limited by its queues, disk and index. Active pulls count
    /// against it.
    Capacity {
        /// Capacity in bytes.
        bytes: u64,
        /// Capacity in blocks or backfills.
        blocks: u64,
    },
    /// Whether the node accepts only headers and the classes that all nodes replicate, because it has no room for more.
    DataPaused(bool),
    /// The node dropped part of this pull's response for lack of capacity. Reported before the pull ends, so that the
    /// peer is not blamed for the missing data.
    Overflow { link: Link, pull: PullId },
    /// Asks a peer to stop accepting events; see [`Message::Pause`].
    PausePeer(NodeId),
    /// The user requests an immediate round.
    SyncNow,
    /// The time returned by [`crate::Gossip::wake_at`] has been reached.
    Wake,
    /// The node is shutting down: send goodbyes.
    Stop,
}

/// An effect that the caller must perform.
#[derive(Clone, Debug, PartialEq)]
pub enum GossipEffect {
    /// Send a message, then report [`Event::Sent`].
    Send { link: Link, message: Message },
    /// Send the header of a durable block, with the bodies in `eager`. Once it is sent, the shell reports
    /// [`Event::Sent`] for each link with exactly `bytes`, the amount that the state machine accounted.
    Announce {
        /// The recipients.
        links: Vec<Link>,
        log: LogId,
        seq: u64,
        /// The classes whose bodies are included.
        eager: ClassSet,
        /// Bytes counted for each link.
        bytes: u32,
        /// Also publish the header through gossipsub, because not all links are notified directly.
        flood: bool,
    },
    /// Request a range from a peer on a dedicated stream. The blocks are passed to the node as they arrive.
    Pull {
        link: Link,
        /// Id of the pull.
        pull: PullId,
        /// The range to request.
        request: Pull,
    },
    /// Serve a peer's pull from the store, then report [`Event::Served`].
    Serve {
        link: Link,
        serve: ServeId,
        /// The request, clamped to what may be sent.
        request: Pull,
    },
    /// End a peer's pull without sending any blocks.
    Decline {
        serve: ServeId,
        /// The reason.
        end: End,
    },
    /// Read a header from the store, then report [`Event::Found`].
    LookUp { log: LogId, seq: u64 },
    /// Two headers of one log have the same seq and different hashes. The node checks the signatures, builds the proof
    /// and freezes the log.
    Forked {
        /// The link on which the fork was found.
        link: Link,
        /// The local header.
        ours: Box<SignedHeader>,
        /// The peer's header.
        theirs: Box<SignedHeader>,
    },
    /// A peer reported that it durably holds this node's log below `blocks`, with all bodies of `classes`. Used for
    /// `durable=N`.
    Held {
        peer: NodeId,
        /// Number of blocks from the start.
        blocks: u64,
        /// The log, always one of this node's.
        log: LogId,
        /// The classes that the peer replicates.
        classes: ClassSet,
    },
    /// Another process is currently using this node's key.
    ClonedNode {
        /// The link on which it was detected.
        link: Link,
    },
    /// End the link and send the reason.
    HangUp { link: Link, why: Goodbye },
}
