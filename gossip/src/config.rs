//! Configuration of the replication state machine: identity, interest and timeouts.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use vigil_model::{ClassSet, LogId, NodeId};

use crate::limits::EAGER_BLOCK_BYTES_MAX;

/// What a node replicates in addition to headers and the classes that all nodes replicate.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Interest {
    /// Bodies of these classes.
    pub classes: ClassSet,
    /// Restricts the interest to these nodes' logs; `None` for all. At most `INTEREST_NODES_MAX`.
    pub nodes: Option<BTreeSet<NodeId>>,
}

impl Interest {
    /// All classes of all nodes.
    pub const ALL: Interest = Interest { classes: ClassSet::ALL, nodes: None };

    /// Whether `classes` applies to the logs of `author`.
    pub(crate) fn includes(&self, author: &NodeId) -> bool {
        self.nodes.as_ref().is_none_or(|nodes| nodes.contains(author))
    }

    /// Returns the classes of `author`'s logs that `owner` holds with this interest.
    pub fn follows(&self, owner: &NodeId, author: &NodeId) -> ClassSet {
        let own = owner == author;
        match (own, self.includes(author)) {
            (true, _) => ClassSet::ALL,
            (false, true) => self.classes.common(ClassSet::ALL).union(ClassSet::ALWAYS),
            (false, false) => ClassSet::ALWAYS,
        }
    }
}

impl From<ClassSet> for Interest {
    fn from(classes: ClassSet) -> Interest {
        Interest { classes, nodes: None }
    }
}

/// Startup configuration. Times are in milliseconds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// This node.
    pub me: NodeId,
    /// Random value chosen at process start, the seed of all nonces. Peers see only a hash of it.
    pub instance: u64,
    /// The log that this process writes.
    pub log: LogId,
    /// What this node replicates.
    pub interest: Interest,
    /// Human-readable program version. At most 64 bytes are sent.
    pub version: String,
    /// Interval between rounds on a link.
    pub frontier_ms: u64,
    /// Maximum delay before a peer is notified that a block that it wrote is durable here.
    pub ack_ms: u64,
    /// Maximum delay before the other peers are notified of a durable head that came from a peer.
    pub relay_ms: u64,
    /// Interval between audits of one log on a link.
    pub audit_ms: u64,
    /// Receive timeout, after which a link counts as dead.
    pub silence_ms: u64,
    /// Timeout after which the outstanding data of a pull is requested again.
    pub stall_ms: u64,
    /// Announcements may be flooded by the transport as well (gossipsub).
    pub gossipsub: bool,
    /// Bytes of bodies included in an announcement; a larger block is pulled.
    pub eager_bytes: usize,
}

impl Config {
    /// Returns the default timeouts, with interest in everything.
    pub fn new(instance: u64, log: LogId) -> Config {
        Config {
            me: log.node,
            instance,
            log,
            interest: Interest::ALL,
            version: String::new(),
            frontier_ms: 1_000,
            ack_ms: 30,
            relay_ms: 250,
            audit_ms: 60_000,
            silence_ms: 30_000,
            stall_ms: 15_000,
            gossipsub: false,
            eager_bytes: EAGER_BLOCK_BYTES_MAX,
        }
    }
}
