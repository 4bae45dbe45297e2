//! A simulated host: a node's key, disk and clock, and the process currently running on it.

use std::collections::{BTreeMap, BTreeSet};

use ed25519_dalek::SigningKey;
use vigil_crdt::control::Control;
use vigil_crdt::memory::MemoryDisk;
use vigil_model::{Class, ClassSet, ClusterId, Epoch, LogId, NodeId};

use crate::cluster::event::{Condition, ProcessId};
use crate::cluster::fate::Upkeep;
use crate::cluster::process::Process;

/// How a site can be expected to behave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trust {
    /// It follows the protocol.
    Honest,
    /// An accidental clone: a second process with the key of an honest node.
    ClonedNode,
    /// One half of a node that signs two branches.
    Equivocator,
    /// It was removed, so whatever it does from then on is ignored.
    Removed,
}

/// A node's progress in joining the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// It runs alone, in the cluster that it founded itself.
    Alone,
    /// It waits to be admitted by this site.
    Waiting(usize),
    /// It has joined.
    Member,
}

pub(crate) struct Site {
    pub(crate) name: String,
    pub(crate) key: SigningKey,
    pub(crate) node: NodeId,
    pub(crate) disk: MemoryDisk,
    pub(crate) process: Option<Process>,
    pub(crate) trust: Trust,
    pub(crate) stage: Stage,
    /// From its data directory: the cluster, and the members through which it joined.
    pub(crate) cluster: ClusterId,
    pub(crate) friends: BTreeSet<NodeId>,
    /// The founder's key, as received when it joined.
    pub(crate) founder: Option<NodeId>,
    pub(crate) interest: ClassSet,
    /// Whether it is admitted as a restricted member.
    pub(crate) joins_restricted: bool,
    /// Disk limit in bytes, if this is an edge node that frees space by itself.
    pub(crate) edge: Option<u64>,
    /// How many data bodies it keeps of each log of a peer, if it has local limits and hands over the rest.
    pub(crate) peer_bodies_max: Option<usize>,
    /// The name of the place where it runs; empty for a place of its own.
    pub(crate) location: &'static str,
    /// Retention period in milliseconds, if it has retention rules.
    pub(crate) retention: Option<u64>,
    /// How many data bodies it keeps of each log of a peer, if it has a size limit.
    pub(crate) bodies_max: Option<usize>,
    /// In the world `fate`, what it has instead of `retention` and `bodies_max`.
    pub(crate) upkeep: Option<Upkeep>,
    /// The seqs at which it has permanently retired bodies, by log and class.
    pub(crate) retired: BTreeMap<(LogId, Class), vigil_model::ranges::Ranges>,
    pub(crate) skew_ns: i64,
    /// The virtual time at which its clock was last set.
    pub(crate) clock_set_ns: Option<u64>,
    pub(crate) conditions: BTreeSet<Condition>,
    /// The latest snapshot of its disk.
    pub(crate) snapshot: Option<MemoryDisk>,
    /// Whether it has lost power since the store was last opened.
    pub(crate) power_lost: bool,
    /// Whether it is shut down permanently.
    pub(crate) gone: bool,
    /// The sites that it communicates with; `None` means all.
    pub(crate) circle: Option<BTreeSet<usize>>,
    /// Epoch and instance that its next process uses instead of fresh ones.
    pub(crate) forced: Option<(Epoch, u64)>,
    /// The logs that it wrote, in order.
    pub(crate) logs: Vec<LogId>,
    /// How far each log is durable on its disk.
    pub(crate) synced: BTreeMap<LogId, u64>,
    /// Whether its disk was ever rolled back.
    pub(crate) restored: bool,
    /// The members that its process knew to be removed.
    pub(crate) removed: BTreeSet<NodeId>,
    /// Whether its client has completed its last request.
    pub(crate) clients_done: bool,
}

/// Returns the id of the cluster that this node founds.
pub(crate) fn founded_by(node: &NodeId) -> ClusterId {
    Control::cluster_of(node)
}

impl Site {
    pub(crate) fn new(name: String, key: SigningKey) -> Site {
        let node = NodeId(key.verifying_key().to_bytes());
        Site {
            name,
            key,
            node,
            disk: MemoryDisk::new(),
            process: None,
            trust: Trust::Honest,
            stage: Stage::Alone,
            cluster: founded_by(&node),
            friends: BTreeSet::new(),
            founder: None,
            interest: ClassSet::ALL,
            joins_restricted: false,
            edge: None,
            peer_bodies_max: None,
            location: "",
            retention: None,
            bodies_max: None,
            upkeep: None,
            retired: BTreeMap::new(),
            skew_ns: 0,
            clock_set_ns: None,
            conditions: BTreeSet::new(),
            snapshot: None,
            power_lost: false,
            gone: false,
            circle: None,
            forced: None,
            logs: Vec::new(),
            synced: BTreeMap::new(),
            restored: false,
            removed: BTreeSet::new(),
            clients_done: false,
        }
    }

    /// Returns the id of the process running here.
    pub(crate) fn who(&self) -> Option<ProcessId> {
        self.process.as_ref().map(|process| process.who)
    }

    pub(crate) fn is(&self, condition: Condition) -> bool {
        self.conditions.contains(&condition)
    }

    /// Applies the current fault conditions to the disk.
    pub(crate) fn apply_conditions(&self) {
        self.disk.set_full(self.is(Condition::Full));
        self.disk.set_failing(self.is(Condition::Failing));
    }

    /// Whether it must end up with everything.
    pub(crate) fn counts(&self) -> bool {
        self.trust == Trust::Honest && self.stage == Stage::Member && !self.gone
    }

    /// Whether it replicates bodies of a class.
    pub(crate) fn follows(&self, class: Class) -> bool {
        self.interest.union(ClassSet::ALWAYS).has(class)
    }

    /// Whether placement, its role or its local limits let it do without an author's bodies of a class.
    pub(crate) fn leaves_to_others(&self, author: &NodeId, class: Class) -> bool {
        let is_skipped = |process: &Process| {
            process.node.gossip().placement().skipped(&self.node, author).has(class)
                || !process.node.control().readable(&self.node, author).has(class)
        };
        let is_limited = self.peer_bodies_max.is_some() && *author != self.node && !ClassSet::ALWAYS.has(class);
        is_limited || self.process.as_ref().is_some_and(is_skipped)
    }

    /// Whether it communicates with this site at all.
    pub(crate) fn talks_to(&self, site: usize) -> bool {
        self.circle.as_ref().is_none_or(|circle| circle.contains(&site))
    }
}
