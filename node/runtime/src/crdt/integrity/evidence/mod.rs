//! The log as evidence: proofs for outsiders, this node's checkpoints, and checks of other nodes' checkpoints.

mod checkpoints;
mod error;
mod provenance;
mod prover;
mod responses;
mod schedule;
mod summary;
mod trees;

pub(crate) use provenance::provenance;

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use vigil_backend::Status;
use vigil_crdt::LogStore;
use vigil_crdt::control::RecordPosition;
use vigil_model::{LogId, Timestamp};

use summary::SummaryCache;
use trees::Trees;

use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::writing::admin::Admin;
use crate::crdt::signed_bodies::SignedBodies;

/// The subsystem for proofs and checkpoints.
#[derive(Clone)]
pub(crate) struct EvidenceService {
    store: Arc<dyn LogStore>,
    reader: Arc<dyn SignedBodies>,
    members: Arc<Members>,
    admin: Admin,
    tracker: Arc<EvidenceTracker>,
    /// The time between two checkpoints of this node.
    checkpoint_ms: u64,
}

impl EvidenceService {
    pub(crate) fn new(foundation: &Foundation, reader: Arc<dyn SignedBodies>) -> EvidenceService {
        EvidenceService {
            reader,
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            admin: foundation.admin.clone(),
            tracker: Arc::default(),
            checkpoint_ms: foundation.settings.audit.checkpoint_ms,
        }
    }
}

impl Subsystem for EvidenceService {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        checkpoints::start(self.clone(), self.checkpoint_ms, tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.tracker.warnings());
    }
}

/// In-memory state for proofs and checkpoints.
#[derive(Default)]
pub(crate) struct EvidenceTracker {
    /// Cached Merkle subtrees of log headers.
    trees: Mutex<Trees>,
    summary: Mutex<SummaryCache>,
    /// Checkpoints that this node disputes, with the reason.
    disputes: Mutex<BTreeMap<RecordPosition, String>>,
    /// For each of this node's logs, the first block that may call for a checkpoint.
    examined: Mutex<BTreeMap<LogId, u64>>,
    /// The date of a checkpoint of this node that lies in the future.
    ahead: Mutex<Option<Timestamp>>,
}

impl EvidenceTracker {
    /// Returns a status warning for each checkpoint that contradicts local data or has a wrong date.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let ahead = self.ahead.lock().map(|at| {
            format!(
                "a checkpoint of this node is dated {at}: the clock was ahead then, or is behind now; checkpoints \
                go on by the present clock"
            )
        });
        self.disputes.lock().values().cloned().chain(ahead).collect()
    }
}
