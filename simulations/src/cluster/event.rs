//! Events and faults of a cluster simulation.

use vigil_model::{Class, LogId};
use vigil_node::Ticket;

use crate::cluster::net::{ConnId, Stream};

/// Identifies one process of a site. Its events are dropped once it has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ProcessId {
    pub(crate) site: usize,
    pub(crate) process: u32,
}

/// The oldest bodies of one class of a log: those before seq `until`, up to about `bytes` bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Front {
    pub(crate) log: LogId,
    pub(crate) class: Class,
    pub(crate) until: u64,
    pub(crate) bytes: u64,
}

/// A scheduled event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Event {
    /// A worker has hashed a block of this node.
    Hashed(ProcessId, Ticket),
    /// A worker has checked a block of a peer.
    Checked(ProcessId, Ticket),
    /// The writer hands its group to the disk.
    Commit(ProcessId),
    /// The writer's fsync returns.
    Synced(ProcessId),
    /// The shell has measured the free disk space.
    Space(ProcessId),
    /// The shell drops the bodies that the state machine selected.
    Drop(ProcessId, Front),
    /// The shell erases the batch that the state machine selected.
    Erase(ProcessId),
    /// The shell purges the files that contained the erased events.
    Purge(ProcessId),
    /// The shell retires the bodies that the state machine selected.
    Retire(ProcessId),
    /// The shell reopens the bodies that the state machine selected.
    Reopen(ProcessId),
    /// A site proposes what to hand over and what to fetch again.
    Place(usize),
    /// The workers of a site do a round.
    Workers(usize),
    /// The retention rules of a site are applied.
    Rules(usize),
    /// The index reports its progress.
    Index(ProcessId),
    /// The state machine's timer fires.
    Wake(ProcessId),
    /// The transport of a process looks for members without a link.
    Dial(ProcessId),
    /// A connection is established.
    Opened(ProcessId, ProcessId),
    /// Bytes have left a side of a connection.
    Left(ConnId, usize, u32),
    /// The next packet that a side sent on a stream arrives.
    Arrive(ConnId, usize, Stream),
    /// A connection has been silent for a long time.
    Silent(ConnId),
    /// A process dies between a write and its sync.
    CrashNow(ProcessId),
    /// One side of a connection considers it dead.
    Lost(ConnId, usize),
    /// A client of a site acts.
    Client(usize),
    /// A site starts its process.
    Start(usize),
    /// A fault is injected and scheduled again.
    Strike(Fault),
    /// A condition of a site ends.
    End(usize, Condition),
    /// The partition ends.
    Heal,
    /// All faults end.
    Calm,
    /// Checks whether everything has settled after the faults.
    Settled,
}

/// A fault that can be injected into a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fault {
    /// Directions between sites are cut.
    Cut,
    /// A connection breaks.
    Break,
    /// A second connection to the same peer is made.
    Double,
    /// A process crashes, possibly with a power loss.
    Crash,
    /// A process is stopped gracefully and restarted.
    Stop,
    /// A disk is rolled back to its snapshot.
    Restore,
    /// A snapshot of a disk is taken.
    Snapshot,
    /// A second process starts on a copy of a directory.
    Clone,
    /// A clock jumps.
    Clock,
    /// A disk is full, or fails, or is slow.
    Disk,
    /// Bits flip in a node's outgoing traffic.
    Noise,
    /// A new node joins.
    Join,
    /// A member is removed.
    Remove,
    /// One key signs two branches.
    Equivocate,
    /// An erasure is requested.
    Erase,
    /// A legal hold is placed or released.
    Hold,
    /// A placement rule changes.
    Place,
    /// A member's key is marked as stolen, and it is removed.
    Theft,
    /// A host sends an event that the rules match.
    Alarm,
    /// The incidents of a host are silenced.
    Silence,
    /// The systems outside the cluster fail.
    Outage,
    /// Retention rules are edited.
    Retain,
}

impl Fault {
    /// The faults of every world.
    pub(crate) const ALL: [Fault; 16] = [
        Fault::Cut,
        Fault::Break,
        Fault::Double,
        Fault::Crash,
        Fault::Stop,
        Fault::Restore,
        Fault::Snapshot,
        Fault::Clone,
        Fault::Clock,
        Fault::Disk,
        Fault::Noise,
        Fault::Join,
        Fault::Remove,
        Fault::Equivocate,
        Fault::Erase,
        Fault::Hold,
    ];
}

/// A temporary fault condition of a site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Condition {
    /// Its disk is full.
    Full,
    /// Its disk fails.
    Failing,
    /// Its disk is slow.
    Slow,
    /// Bits flip in its outgoing traffic.
    Noisy,
}
