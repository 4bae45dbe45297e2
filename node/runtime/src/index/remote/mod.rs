//! Asks other members about the bodies that this node does not hold, and answers them in turn.
//!
//! ```text
//! asking node                                        holder
//! inventory ─► lacking ─► ask ─── call per holder ──► serve ─► inventory ─► work on what it holds
//!              missing ◄─ Gathered ◄─ covered blocks, result ◄─┘
//! ```
//!
//! Nothing here depends on the kind of call. Two rules keep every body in a result exactly once, even while bodies move.
//! The asking node reads none of the blocks that it asks for. A holder says exactly which blocks it has covered, and the
//! others go to the next holder. What gossip knows about the members' holdings only decides who is asked first.

mod ask;
mod check;
mod elsewhere;
mod failover;
mod hints;
mod inventory;
mod missing;
mod serve;
mod share;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::runtime::Handle;
use vigil_backend::{FairShare, Metrics};
use vigil_crdt::LogStore;
use vigil_fate::mask::ErasureMask;
use vigil_index::QueryMemory;
use vigil_model::{Class, ClassSet};
use vigil_settings::QuerySettings;

pub(crate) use self::ask::Request;
pub(crate) use self::elsewhere::{Answers, Elsewhere};
pub(crate) use self::failover::Gathered;
use self::hints::HintCache;
pub(crate) use self::inventory::{Inventory, Lacking};
pub(crate) use self::serve::{Answered, Asked, failed};
pub(crate) use self::share::Share;
use crate::base::calls::Calls;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::limits::CLIENT_CALLS_MAX;
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::crdt::retention::RetentionTracker;

/// What both sides of a remote query need.
pub(crate) struct Remote {
    store: Arc<dyn LogStore>,
    buffer: Arc<MemoryBuffer>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    shared: Arc<Shared>,
    retention: Arc<RetentionTracker>,
    erasure_mask: Arc<ErasureMask>,
    calls: Calls,
    runtime: Handle,
    settings: QuerySettings,
    /// Whether a local limit of its disk makes this node take only headers at times.
    has_disk_limit: bool,
    memory: Arc<QueryMemory>,
    hints: HintCache,
    /// One permit per running answer to a member. If they shared those of this node's own queries, two busy nodes would
    /// wait for each other.
    answering: serve::Permits,
    /// The same for the answers that other members need for theirs.
    answering_holders: serve::Permits,
    /// One permit per request to holders on behalf of a client. A holder cannot tell the clients apart, so one
    /// client gets only half of what a holder works on at once.
    asking: FairShare,
    counters: Counters,
}

#[derive(Default)]
struct Counters {
    requests: AtomicU64,
    round_trips: AtomicU64,
    slow_holders: AtomicU64,
    unanswered: AtomicU64,
}

impl Remote {
    pub(crate) fn new(
        foundation: &Foundation,
        buffer: Arc<MemoryBuffer>,
        retention: Arc<RetentionTracker>,
        erasure_mask: Arc<ErasureMask>,
        memory: Arc<QueryMemory>,
    ) -> Arc<Remote> {
        let settings = foundation.settings.query.clone();
        Arc::new(Remote {
            store: foundation.store.clone(),
            buffer,
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            shared: foundation.shared.clone(),
            retention,
            erasure_mask,
            calls: foundation.calls.clone(),
            runtime: foundation.runtime.clone(),
            memory,
            hints: HintCache::new(foundation.admin.core.clone()),
            answering: serve::Permits::new(settings.concurrency),
            answering_holders: serve::Permits::new(settings.concurrency),
            asking: FairShare::new(settings.concurrency.div_ceil(2).min(CLIENT_CALLS_MAX)),
            settings,
            has_disk_limit: foundation.settings.storage.drops_when_full(),
            counters: Counters::default(),
        })
    }

    /// Whether this node asks other members: `query.remote` is on, and it has or had some.
    pub(crate) fn is_on(&self) -> bool {
        self.settings.remote && self.members.snapshot().members().len() > 1
    }

    /// Whether this node asks, and new bodies of a class may never arrive here.
    pub(crate) fn lacks_new_bodies(&self, class: Class) -> bool {
        let me = self.members.me();
        let is_skipped = |member| !self.rows.interest.follows(&me, member).has(class);
        let control = self.members.snapshot();
        // Under a rule, the holders can change at any moment.
        let is_placed = control.placement_rules().any(|(placed, _)| placed == class);
        self.settings.remote && (is_placed || control.active_members().any(is_skipped))
    }

    /// Whether this node asks, and new bodies of a class do not arrive while its disk is nearly full.
    pub(crate) fn may_pause_bodies(&self, class: Class) -> bool {
        self.has_disk_limit && !ClassSet::ALWAYS.has(class) && self.is_on()
    }

    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let Counters { requests, round_trips, slow_holders, unanswered } = &self.counters;
        let families = [
            ("vigil_remote_requests_total", "Times that a query needed blocks that this node lacks.", requests),
            ("vigil_remote_round_trips_total", "Round trips to holders that those needed in a row.", round_trips),
            ("vigil_remote_slow_holders_total", "Holders that took longer than query.holder_timeout.", slow_holders),
            ("vigil_remote_unanswered_total", "Times that no holder answered for blocks with events.", unanswered),
        ];
        for (name, help, counter) in families {
            metrics.counter(name, help, counter.load(Ordering::Relaxed));
        }
    }
}
