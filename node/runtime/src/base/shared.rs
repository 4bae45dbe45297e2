//! What the engine publishes, and the state that it shares with subsystems. What only one subsystem writes and
//! reports belongs in that subsystem.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};
use tokio::sync::Notify;
use vigil_backend::SampleRefusal;
use vigil_data_dir::DiskUsage;
use vigil_data_dir::incarnations::Incarnations;
use vigil_model::EventId;

use crate::base::clock::Instant;
use crate::base::health::Health;
use crate::base::restore_marker::Restored;
use crate::base::worker::{Latch, Signal, Workers};
use crate::base::writing::receipts::RecentReceipts;

/// Shared state of one process.
pub(crate) struct Shared {
    /// Events acknowledged.
    pub(crate) accepted: AtomicU64,
    /// Events of class logs written.
    pub(crate) logs: AtomicU64,
    /// Events refused.
    pub(crate) refused: AtomicU64,
    /// The state machine's status after its last input.
    pub(crate) machine: Mutex<vigil_node::Status>,
    /// The last durable local sequence number; the index may advance up to it.
    pub(crate) durable: AtomicU64,
    /// The local sequence number up to which bodies are known to be merged into packs.
    pub(crate) merged: AtomicU64,
    /// The last damage that a query found; empty if none.
    pub(crate) damage: Mutex<String>,
    /// Why the last fsync of `storage.sync: interval` failed. Acknowledged events are not durable meanwhile.
    pub(crate) sync_failure: Mutex<Option<String>>,
    pub(crate) disk_usage: Arc<DiskUsage>,
    /// The node is stopping.
    pub(crate) stopping: Latch,
    /// The core thread has stopped: everything accepted is durable or refused.
    pub(crate) stopped: Latch,
    pub(crate) workers: Workers,
    /// Raised when a block has become durable, or bodies were deleted.
    pub(crate) log_changed: Signal,
    /// Raised when the node's own settings have been applied, at the start and at each reload.
    pub(crate) settings_changed: Signal,
    pub(crate) receipts: RecentReceipts,
    /// Why this node is fenced; empty while it writes.
    pub(crate) fenced: Mutex<String>,
    /// The node's own problems, which open incidents.
    pub(crate) health: Health,
    /// All configured inputs; replaced as a whole when the settings change.
    pub(crate) sources: RwLock<Arc<vigil_ingest::Sources>>,
    /// The inputs configure them, and several subsystems use them.
    pub(crate) plugins: vigil_plugins::Plugins,
    /// The last refusal of samples, which may quote their labels.
    pub(crate) last_refusal: Mutex<Option<LastRefusal>>,
    /// Records that copy an erased event, because their author did not know of the erasure yet.
    pub(crate) stray_copies: Mutex<BTreeSet<EventId>>,
    /// Whether the node may serve data.
    pub(crate) startup_barrier: Latch,
    /// Whether the node was restored and has not synced with a member since.
    pub(crate) restored: Restored,
    pub(crate) incarnations: Incarnations,
    /// What a rebuild has not got back.
    pub(crate) rebuild_gaps: crate::base::rebuild_gaps::RebuildGaps,
    /// The process restarts, because the node has changed clusters or for a rebuild.
    pub(crate) moved: AtomicBool,
    /// Notified once `moved` is set.
    pub(crate) restart: Notify,
}

pub(crate) struct LastRefusal {
    pub(crate) at: Instant,
    pub(crate) refusal: SampleRefusal,
}

impl Shared {
    /// Clears the errors that quote input, which may be that of an erased event or series.
    pub(crate) fn forget_quoted_input(&self) {
        self.sources.read().all().for_each(|source| source.counts().forget_sample());
        *self.last_refusal.lock() = None;
    }

    /// Whether background work should end.
    pub(crate) fn is_stopping(&self) -> bool {
        self.stopping.is_open()
    }

    /// Resolves once the followers of the log can read a block.
    pub(crate) async fn wait_until_durable(&self, local_seq: u64) {
        let mut changes = self.log_changed.changes();
        while self.durable.load(Ordering::Acquire) < local_seq {
            // The sender lives as long as `self`.
            let _ = changes.changed().await;
        }
    }

    /// Creates the initial state from the store's last local sequence number.
    pub(crate) fn new(machine: vigil_node::Status, local_seq: u64) -> Shared {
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
            receipts: RecentReceipts::default(),
            fenced: Mutex::new(String::new()),
            health: Health::default(),
            sources: RwLock::new(Arc::new(vigil_ingest::Sources::usual())),
            plugins: Default::default(),
            stray_copies: Mutex::default(),
            last_refusal: Mutex::default(),
            startup_barrier: Latch::default(),
            restored: Restored::default(),
            incarnations: Incarnations::default(),
            rebuild_gaps: Default::default(),
            moved: AtomicBool::new(false),
            restart: Notify::new(),
        }
    }
}
