//! Prunes the headers of deleted events, so that a small disk does not fill with them (`storage.prune_headers`).
//!
//! A new or rebuilt member needs every header that is not waived, and gets them from the *keepers*: the members that
//! prune no others. A header goes only once enough keepers have it.

use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Sender;
use vigil_backend::{Metrics, Status};
use vigil_crdt::headers::sealed_before;
use vigil_crdt::{CommitError, LogStore, Prunable, PrunedHeaders};
use vigil_fate::headers::{keepers, needed};
use vigil_gossip::Bound;
use vigil_model::{Class, LogId, NodeId, Timestamp, ranges};
use vigil_node::Node;
use vigil_settings::HeaderPruning;

use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::inspect;

/// Within these limits, the interval between passes is a tenth of the age at which headers go.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
const INTERVAL_MAX: Duration = Duration::from_secs(60 * 60);
/// The time for keepers to connect before the first passes, which would otherwise be an hour apart.
const STARTUP: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(crate) struct Pruning {
    /// `None` if this node prunes nothing now. It may have done so earlier.
    settings: Option<HeaderPruning>,
    /// The age from which headers go.
    after: Duration,
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    shared: Arc<Shared>,
    core: Sender<CoreMessage>,
}

struct Passes {
    pruning: Pruning,
    settings: HeaderPruning,
    interval: Duration,
    next_pass: Instant,
    /// When this node's control records first said that it prunes.
    declared_at: Option<Timestamp>,
}

impl BlockingWorker for Passes {
    fn round(&mut self) -> Outcome {
        let members = &self.pruning.members;
        if self.declared_at.is_none() && members.snapshot().prunes_headers(&members.me()) {
            self.declared_at = Some(clock::now());
        }
        let Some(declared_at) = self.declared_at else { return Ok(Next::OnChange) };
        if Instant::now() >= self.next_pass {
            self.pruning.run_pass(self.settings, declared_at)?;
            self.next_pass = Instant::now() + self.interval;
        }
        Ok(Next::After(self.next_pass.saturating_duration_since(Instant::now())))
    }
}

impl Pruning {
    pub(crate) fn new(foundation: &Foundation) -> Pruning {
        Pruning {
            settings: foundation.settings.storage.header_pruning,
            after: foundation.settings.storage.prune_after,
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            shared: foundation.shared.clone(),
            core: foundation.admin.core.clone(),
        }
    }

    fn run_pass(&self, settings: HeaderPruning, declared_at: Timestamp) -> Result<(), CommitError> {
        let read = move |node: &Node| (node.control().clone(), kept_elsewhere(node, settings.copies, declared_at));
        let Some((control, kept)) = inspect(&self.core, &self.shared, read) else { return Ok(()) };
        let age_ms = i64::try_from(self.after.as_millis()).unwrap_or(i64::MAX);
        let cutoff = clock::now().plus_millis(-age_ms);
        let mut chosen = Vec::new();
        for (log, blocks) in kept {
            let Some(head) = self.store.log_head(&log) else { continue };
            match sealed_before(&*self.store, head.number, blocks.min(head.seq + 1), cutoff) {
                Ok(old) => {
                    let seqs = ranges::subtract(std::slice::from_ref(&(0..old)), &needed(&control, &log));
                    chosen.push(Prunable::KeptElsewhere(log, seqs));
                }
                Err(error) => tracing::debug!(%log, %error, "the headers of a damaged log wait for its repair"),
            }
        }
        let headers = self.store.prune_headers(&chosen, &|| self.shared.is_stopping())?;
        if headers > 0 {
            tracing::info!(headers, "pruned the headers of deleted events");
        }
        Ok(())
    }

    fn pruned_headers(&self) -> u64 {
        self.store.log_heads().iter().map(|head| self.store.pruned(head.number).blocks()).sum()
    }

    /// Says what an operator must know about the keepers, if anything.
    fn warning(&self) -> Option<String> {
        let control = self.members.snapshot();
        let me = self.members.me();
        if self.settings.is_none() && !control.prunes_headers(&me) {
            return None;
        }
        let keepers = keepers(&control, me).count();
        let needs_keeper = |pruned: &PrunedHeaders| pruned.summaries().iter().any(|summary| summary.waiver.is_none());
        if keepers == 0 && self.store.pruned_logs().values().any(needs_keeper) {
            return Some(
                "no member keeps the headers that this node has pruned, so a new member cannot replicate those logs; \
                 restore a member that kept them from its backup"
                    .to_owned(),
            );
        }
        let copies = self.settings?.copies;
        (keepers < copies).then(|| {
            format!(
                "storage.prune_headers has no effect: storage.header_copies asks for {copies} other members that keep \
                 all headers, and the cluster has {keepers}"
            )
        })
    }
}

impl Subsystem for Pruning {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let Some(settings) = self.settings else { return Ok(()) };
        let interval = (self.after / 10).clamp(INTERVAL_MIN, INTERVAL_MAX);
        let next_pass = Instant::now() + interval.min(STARTUP);
        let passes = Passes { pruning: self.clone(), settings, interval, next_pass, declared_at: None };
        tasks.blocking_worker(Plan::new("pruning").wake_on(tasks.control_changes()).long_rounds(), passes);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.warning());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let help = "Blocks of deleted events whose headers this node has pruned.";
        metrics.gauge("vigil_log_pruned_blocks", help, self.pruned_headers());
    }
}

/// Returns for each log the number of blocks that at least `copies` keepers hold.
///
/// A keeper counts only if this node has caught up with its control records since making its own declaration. Of two
/// members that start to prune at once, at least one thus knows of the other.
fn kept_elsewhere(node: &Node, copies: usize, declared_at: Timestamp) -> Vec<(LogId, u64)> {
    let freshness = node.freshness();
    let now = clock::now();
    let is_current = |keeper: &&NodeId| freshness.caught_up_at(keeper, Class::Control, now) > Some(declared_at);
    let keepers: Vec<&NodeId> = keepers(node.control(), node.log().node).filter(is_current).collect();
    let kept = |log: LogId| {
        let mut held: Vec<u64> = keepers.iter().map(|keeper| node.gossip().blocks_with(keeper, &log)).collect();
        held.sort_unstable();
        Some((log, held[held.len().checked_sub(copies)?]))
    };
    // The headers of a forked log are evidence.
    let unforked = node.views().filter(|(_, view)| !matches!(view.bound, Bound::Frozen(_)));
    unforked.filter_map(|(log, _)| kept(log)).collect()
}
