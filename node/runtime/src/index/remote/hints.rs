//! Remembers what gossip knows about the members' holdings, and which members have failed lately.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::Sender;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use vigil_model::{Class, LogId, NodeId};
use vigil_node::Node;

use super::Share;
use crate::base::writing::message::CoreMessage;

/// For how long hints are reused. Peers report changes about once a second.
const REUSE: Duration = Duration::from_millis(500);
/// With hundreds of members, a reading holds up the core thread. It is then reused for this many times as long as it
/// took, up to [`REUSE_MAX`].
const REUSE_FACTOR: u32 = 50;
const REUSE_MAX: Duration = Duration::from_secs(5);
/// How long a query waits for the core thread before it uses older hints.
const CORE_TIMEOUT: Duration = Duration::from_millis(200);
/// For how long a member that has failed or was slow is asked last.
const SUSPICION: Duration = Duration::from_secs(30);

/// The blocks whose bodies of one class each peer has reported, whether it is connected or not.
pub(super) type Hints = BTreeMap<NodeId, Share>;

pub(super) struct HintCache {
    core: Sender<CoreMessage>,
    /// Written by the core thread, so that a reading is kept even if its query no longer waits.
    by_class: Arc<Mutex<BTreeMap<Class, Reading>>>,
    /// Locked until the core thread has answered.
    reading: Arc<tokio::sync::Mutex<()>>,
    failed_at: Mutex<BTreeMap<NodeId, Instant>>,
}

/// The hints of one class at one moment.
struct Reading {
    at: Instant,
    took: Duration,
    /// The logs of which this node lacked something then. The hints are about no others.
    logs: BTreeSet<LogId>,
    hints: Arc<Hints>,
}

impl HintCache {
    pub(super) fn new(core: Sender<CoreMessage>) -> HintCache {
        HintCache { core, by_class: Arc::default(), reading: Arc::default(), failed_at: Mutex::default() }
    }

    /// Returns recent hints about the logs of these blocks, or older ones if the core thread is busy.
    pub(super) async fn recent(&self, class: Class, blocks: &Share) -> Arc<Hints> {
        if !self.is_recent(class, blocks) {
            tokio::time::timeout(CORE_TIMEOUT, self.refresh(class, blocks)).await.ok();
        }
        self.last(class)
    }

    /// Returns the hints that were last read.
    pub(super) fn last(&self, class: Class) -> Arc<Hints> {
        self.by_class.lock().get(&class).map(|last| last.hints.clone()).unwrap_or_default()
    }

    fn is_recent(&self, class: Class, blocks: &Share) -> bool {
        self.by_class.lock().get(&class).is_some_and(|last| {
            let age = last.at.elapsed();
            let has_logs = blocks.iter().all(|(log, _)| last.logs.contains(log));
            (age < REUSE && has_logs) || age < REUSE_MAX.min(last.took * REUSE_FACTOR)
        })
    }

    async fn refresh(&self, class: Class, blocks: &Share) {
        let turn = self.reading.clone().lock_owned().await;
        // Another query may have read them meanwhile.
        if self.is_recent(class, blocks) {
            return;
        }
        let (finished, is_finished) = oneshot::channel::<()>();
        let by_class = self.by_class.clone();
        let read = move |node: &Node| {
            let reading = hints_of(node, class);
            by_class.lock().insert(class, reading);
            drop((turn, finished));
        };
        if self.core.try_send(CoreMessage::Inspect(Box::new(read))).is_ok() {
            is_finished.await.ok();
        }
    }

    pub(super) fn suspect(&self, member: NodeId) {
        self.failed_at.lock().insert(member, Instant::now());
    }

    pub(super) fn is_suspect(&self, member: &NodeId) -> bool {
        self.failed_at.lock().get(member).is_some_and(|at| at.elapsed() < SUSPICION)
    }
}

fn hints_of(node: &Node, class: Class) -> Reading {
    let begun = Instant::now();
    let number = usize::from(class.number());
    let incomplete = node.views().filter(|(_, view)| {
        let has_dropped = view.retired[number] > 0 || view.dropped.iter().any(|(of, _)| *of == class);
        has_dropped || !view.missing[number].is_empty()
    });
    let logs: BTreeSet<_> = incomplete.map(|(log, _)| log).collect();
    let held_by = |peer: &NodeId| logs.iter().map(|log| (*log, node.gossip().bodies_with(peer, log, class))).collect();
    let hints = Arc::new(node.control().active_members().map(|peer| (*peer, held_by(peer))).collect());
    Reading { at: Instant::now(), took: begun.elapsed(), logs, hints }
}
