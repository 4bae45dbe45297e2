//! What the engine publishes, and the state that it shares with subsystems. What only one subsystem writes and
//! reports belongs in that subsystem.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};
use tokio::sync::Notify;

use super::erasure::restore_marker::Restored;
use super::erasure::startup_barrier::StartupBarrier;
use super::replication::block_rate::BlockRate;
use super::replication::last_contact::LastContacts;
use super::replication::peer_snapshot::PeerTracker;
use super::retention::RetentionTracker;
use crate::monitoring::health::Health;
use crate::os::disk_usage::DiskUsage;

/// Shared state of one process.
pub(crate) struct Shared {
    /// Events acknowledged.
    pub(super) accepted: AtomicU64,
    /// Events of class logs written.
    pub(super) logs: AtomicU64,
    /// Events refused.
    pub(super) refused: AtomicU64,
    /// The state machine's status after its last input.
    pub(super) machine: Mutex<vigil_node::Status>,
    /// The last durable local sequence number; the index may advance up to it.
    pub(super) durable: AtomicU64,
    /// The local sequence number up to which everything is indexed.
    pub(super) indexed: AtomicU64,
    /// The local sequence number up to which bodies are known to be merged into packs.
    pub(super) merged: AtomicU64,
    /// Number of index partitions.
    pub(super) partitions: AtomicU64,
    /// The last damage that a query found; empty if none.
    pub(super) damage: Mutex<String>,
    /// Why the last fsync of `storage.sync: interval` failed. Acknowledged events are not durable meanwhile.
    pub(super) sync_failure: Mutex<Option<String>>,
    /// Why indexing has stopped; empty while it runs.
    pub(super) index_problem: Mutex<String>,
    /// Progress of an index rebuild in percent; 100 while there is none.
    pub(super) rebuilt: AtomicU64,
    /// How often the index, or a part of it, was rebuilt from the first block of the log on.
    pub(super) rebuilds: AtomicU64,
    pub(super) disk_usage: Arc<DiskUsage>,
    /// The node is stopping.
    pub(super) stopping: AtomicBool,
    /// The core thread has stopped: everything accepted is durable or refused.
    pub(super) stopped: AtomicBool,
    /// Why this node is fenced; empty while it writes.
    pub(super) fenced: Mutex<String>,
    /// The node's own problems, which open incidents.
    pub(super) health: Health,
    /// All configured inputs; replaced as a whole when the settings change.
    pub(super) sources: RwLock<Arc<vigil_ingest::Sources>>,
    /// Retention rules and status.
    pub(super) retention: Arc<RetentionTracker>,
    /// Whether the node may serve data.
    pub(super) startup_barrier: StartupBarrier,
    /// Rate of incoming peer blocks.
    pub(super) block_rate: BlockRate,
    /// Replication state of the peers.
    pub(super) peers: PeerTracker,
    /// When members were last heard from, also before this start.
    pub(super) last_contacts: LastContacts,
    /// Whether the node was restored and has not synced with a member since.
    pub(super) restored: Restored,
    /// What a rebuild has not got back.
    pub(super) rebuild_gaps: crate::rebuild::RebuildGaps,
    /// The process restarts, because the node has changed clusters or for a rebuild.
    pub(super) moved: AtomicBool,
    /// Notified once `moved` is set.
    pub(super) restart: Notify,
}

impl Shared {
    /// Whether background work should end.
    pub(super) fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::Relaxed) || self.stopped.load(Ordering::Acquire)
    }

    /// Creates the initial state from the store's last local sequence number and the index position.
    pub(super) fn new(machine: vigil_node::Status, local_seq: u64, indexed: u64, partitions: u64) -> Shared {
        Shared {
            accepted: AtomicU64::new(0),
            logs: AtomicU64::new(0),
            refused: AtomicU64::new(0),
            machine: Mutex::new(machine),
            durable: AtomicU64::new(local_seq),
            indexed: AtomicU64::new(indexed),
            merged: AtomicU64::new(0),
            partitions: AtomicU64::new(partitions),
            damage: Mutex::new(String::new()),
            sync_failure: Mutex::default(),
            index_problem: Mutex::new(String::new()),
            rebuilt: AtomicU64::new(100),
            rebuilds: AtomicU64::new(0),
            disk_usage: Arc::default(),
            stopping: AtomicBool::new(false),
            stopped: AtomicBool::new(false),
            fenced: Mutex::new(String::new()),
            health: Health::default(),
            sources: RwLock::new(Arc::new(vigil_ingest::Sources::usual())),
            retention: Arc::default(),
            startup_barrier: StartupBarrier::default(),
            block_rate: BlockRate::default(),
            peers: PeerTracker::default(),
            last_contacts: LastContacts::default(),
            restored: Restored::default(),
            rebuild_gaps: Default::default(),
            moved: AtomicBool::new(false),
            restart: Notify::new(),
        }
    }
}
