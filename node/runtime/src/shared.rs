//! What the engine publishes, and the state that it shares with subsystems. What only one subsystem writes and
//! reports belongs in that subsystem.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Instant;

use parking_lot::{Mutex, RwLock};
use tokio::sync::Notify;
use vigil_backend::SampleRefusal;

use super::erasure::restore_marker::Restored;
use crate::monitoring::health::Health;
use crate::os::disk_usage::DiskUsage;
use crate::worker::{Latch, Signal, Workers};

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
    /// The local sequence number up to which bodies are known to be merged into packs.
    pub(super) merged: AtomicU64,
    /// The last damage that a query found; empty if none.
    pub(super) damage: Mutex<String>,
    /// Why the last fsync of `storage.sync: interval` failed. Acknowledged events are not durable meanwhile.
    pub(super) sync_failure: Mutex<Option<String>>,
    pub(super) disk_usage: Arc<DiskUsage>,
    /// The node is stopping.
    pub(super) stopping: Latch,
    /// The core thread has stopped: everything accepted is durable or refused.
    pub(super) stopped: Latch,
    pub(super) workers: Workers,
    /// Raised when a block has become durable, or bodies were deleted.
    pub(super) log_changed: Signal,
    /// Raised when the node's own settings have been applied, at the start and at each reload.
    pub(super) settings_changed: Signal,
    /// Why this node is fenced; empty while it writes.
    pub(super) fenced: Mutex<String>,
    /// The node's own problems, which open incidents.
    pub(super) health: Health,
    /// All configured inputs; replaced as a whole when the settings change.
    pub(super) sources: RwLock<Arc<vigil_ingest::Sources>>,
    /// The inputs configure them, and several subsystems use them.
    pub(super) plugins: vigil_plugins::Plugins,
    /// The last refusal of samples, which may quote their labels.
    pub(super) last_refusal: Mutex<Option<LastRefusal>>,
    /// Whether the node may serve data.
    pub(super) startup_barrier: Latch,
    /// Whether the node was restored and has not synced with a member since.
    pub(super) restored: Restored,
    /// What a rebuild has not got back.
    pub(super) rebuild_gaps: crate::rebuild::RebuildGaps,
    /// The process restarts, because the node has changed clusters or for a rebuild.
    pub(super) moved: AtomicBool,
    /// Notified once `moved` is set.
    pub(super) restart: Notify,
}

pub(super) struct LastRefusal {
    pub(super) at: Instant,
    pub(super) refusal: SampleRefusal,
}

impl Shared {
    /// Clears the errors that quote input, which may be that of an erased event or series.
    pub(super) fn forget_quoted_input(&self) {
        self.sources.read().all().for_each(|source| source.counts().forget_sample());
        *self.last_refusal.lock() = None;
    }

    /// Whether background work should end.
    pub(super) fn is_stopping(&self) -> bool {
        self.stopping.is_open()
    }

    /// Resolves once the followers of the log can read a block.
    pub(super) async fn wait_until_durable(&self, local_seq: u64) {
        let mut changes = self.log_changed.changes();
        while self.durable.load(Ordering::Acquire) < local_seq {
            // The sender lives as long as `self`.
            let _ = changes.changed().await;
        }
    }

    /// Creates the initial state from the store's last local sequence number.
    pub(super) fn new(machine: vigil_node::Status, local_seq: u64) -> Shared {
        let stopping = Latch::default();
        Shared {
            accepted: AtomicU64::new(0),
            logs: AtomicU64::new(0),
            refused: AtomicU64::new(0),
            machine: Mutex::new(machine),
            durable: AtomicU64::new(local_seq),
            merged: AtomicU64::new(0),
            damage: Mutex::new(String::new()),
            sync_failure: Mutex::default(),
            disk_usage: Arc::default(),
            workers: Workers::new(stopping.clone()),
            stopping,
            stopped: Latch::default(),
            log_changed: Signal::default(),
            settings_changed: Signal::default(),
            fenced: Mutex::new(String::new()),
            health: Health::default(),
            sources: RwLock::new(Arc::new(vigil_ingest::Sources::usual())),
            plugins: Default::default(),
            last_refusal: Mutex::default(),
            startup_barrier: Latch::default(),
            restored: Restored::default(),
            rebuild_gaps: Default::default(),
            moved: AtomicBool::new(false),
            restart: Notify::new(),
        }
    }
}
