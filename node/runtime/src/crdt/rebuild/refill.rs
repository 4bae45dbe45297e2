//! Follows what a rebuilt store gets back from peers, and reports the rest.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::Sender;
use vigil_backend::{ArchiveImport, ClusterFailure, RebuildStage, RebuildStatus};
use vigil_crdt::salvage::{LostBody, Remains};
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{CommitError, LogStore};
use vigil_crdt_rocksdb::{Options, Wreck};
use vigil_model::units::{count_text, events_text};
use vigil_model::{Backoff, Class};

use super::contacts::remember_contacts;
use super::journal::{Journal, WantedEnd};
use crate::base::clock::Instant;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::health::Problem;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::{TaskError, blocking};
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::base::writing::message::CoreMessage;
use crate::crdt::backup::import::Importer;
use crate::crdt::integrity::audit::AuditTracker;

const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The pause after an import that failed. It doubles up to the maximum, since each attempt reads the damaged store.
const RETRY: Backoff = Backoff::doubling(Duration::from_secs(2), Duration::from_secs(15 * 60));

/// Why the last blocks of the damaged store were not imported.
#[derive(Debug, thiserror::Error)]
enum RemainsError {
    /// The damaged store does not open, or the journal cannot be written.
    #[error(transparent)]
    Files(#[from] RunError),
    #[error(transparent)]
    Store(#[from] CommitError),
    #[error(transparent)]
    Refused(#[from] ClusterFailure),
    #[error(transparent)]
    Interrupted(#[from] TaskError),
}

/// The subsystem that follows a rebuild, and prepares for the next one.
#[derive(Clone)]
pub(crate) struct Refill {
    store: Arc<dyn LogStore>,
    core: Sender<CoreMessage>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    shared: Arc<Shared>,
    data_dir: PathBuf,
    audit: Arc<AuditTracker>,
    /// The options of the store, with which the damaged one is read too.
    options: Options,
}

impl Subsystem for Refill {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        // Results are marked as incomplete before any is served.
        self.shared.rebuild_gaps.set(Journal::load(&self.data_dir)?.gaps());
        let rounds = Rounds { refill: Arc::new(self.clone()), tried_at: Vec::new(), retry_at: None, backoff: RETRY };
        tasks.worker(Plan::new("refill").retry(Backoff::constant(POLL_INTERVAL)).long_rounds(), rounds);
        remember_contacts(self.members.clone(), self.data_dir.clone(), tasks);
        Ok(())
    }
}

/// Runs until nothing is missing, or its loss is accepted.
struct Rounds {
    refill: Arc<Refill>,
    /// How much of each wanted log was here at the last import.
    tried_at: Vec<u64>,
    retry_at: Option<Instant>,
    backoff: Backoff,
}

impl Worker for Rounds {
    async fn round(&mut self) -> Outcome {
        let refill = self.refill.clone();
        let Some(journal) = blocking(move || refill.step()).await?? else {
            *self.refill.audit.after_rebuild.lock() = None;
            return Ok(Next::Never);
        };
        // The damaged store is read again only after peers have delivered more, or after a failure.
        let held: Vec<u64> = journal.ends.iter().map(|end| end.held(&*self.refill.store)).collect();
        let is_due = held != self.tried_at || self.retry_at.is_some_and(|at| at <= Instant::now());
        if !held.is_empty() && is_due && self.refill.has_heard_a_member() {
            self.tried_at = held;
            self.retry_at = None;
            let refill = self.refill.clone();
            let imported = blocking(move || refill.import_remains(&journal.ends)).await;
            if let Err(why) = imported.unwrap_or_else(|error| Err(error.into())) {
                tracing::warn!(%why, "cannot import the last blocks from the damaged store; retrying");
                self.retry_at = Some(Instant::now() + self.backoff.fail());
            }
        }
        Ok(Next::After(POLL_INTERVAL))
    }
}

impl Refill {
    pub(crate) fn new(foundation: &Foundation, audit: Arc<AuditTracker>, options: Options) -> Refill {
        Refill {
            store: foundation.store.clone(),
            core: foundation.admin.core.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            shared: foundation.shared.clone(),
            data_dir: foundation.settings.data_dir.clone(),
            audit,
            options,
        }
    }

    /// Updates the journal. Returns it while there is more to wait for.
    fn step(&self) -> Result<Option<Journal>, RunError> {
        let Refill { data_dir, store, shared, .. } = self;
        let before = Journal::load(data_dir)?;
        let stage = before.status.stage;
        let mut journal = before.clone();
        journal.compare(&**store);
        shared.rebuild_gaps.set(journal.gaps());
        if journal.ends.is_empty() {
            super::copy::remove_remains(data_dir)?;
            shared.rebuild_gaps.set_has_remains(super::has_remains(data_dir));
        }
        if before.is_complete() && !matches!(stage, RebuildStage::Recovering | RebuildStage::Refilling) {
            return Ok(None);
        }
        let is_recovered = stage == RebuildStage::Recovering && !journal.lacks_control() && self.has_all_control();
        if is_recovered {
            journal.status.stage = RebuildStage::Refilling;
        }
        if journal.status.stage == RebuildStage::Refilling && journal.is_complete() {
            journal.status.stage = RebuildStage::Done;
            tracing::info!("the rebuild is complete");
        }
        if journal != before {
            // A request may have changed the stage meanwhile.
            Journal::change(data_dir, |now| {
                if now.status.stage == stage {
                    now.clone_from(&journal);
                }
            })?;
        }
        if is_recovered {
            tracing::info!("the control records are back; restarting to serve");
            shared.moved.store(true, Ordering::Release);
            shared.restart.notify_one();
            return Ok(None);
        }
        if journal.is_complete() && stage != RebuildStage::Recovering {
            return Ok(None);
        }
        *self.audit.after_rebuild.lock() = Some(problem(&journal.status));
        Ok(Some(journal))
    }

    fn has_heard_a_member(&self) -> bool {
        let Refill { rows, members, .. } = self;
        members.snapshot().active_members().count() > 1 && rows.connected() > 0 && rows.has_control_of_a_peer()
    }

    fn has_all_control(&self) -> bool {
        let heads = self.store.log_heads();
        self.has_heard_a_member()
            && heads.iter().all(|head| head.missing[usize::from(Class::Control.number())].is_empty())
    }

    /// Imports what only the damaged store has, as far as peers have returned the headers that it lacks. Blocks.
    fn import_remains(&self, ends: &[WantedEnd]) -> Result<(), RemainsError> {
        let Refill { data_dir, store, .. } = self;
        let remains = super::copy::open_remains(data_dir, &self.options)?;
        // A log that is refused must not hold up the others, which may admit its author.
        let mut outcome = Ok(());
        for end in ends {
            let imported = match &remains {
                Some(remains) => self.import_end(end, remains),
                // The rebuild was interrupted before it swapped the stores.
                None => Ok((end.held(&**store) >= end.seqs.end).then(Vec::new)),
            };
            match imported {
                Ok(Some(lost_bodies)) => {
                    // The damaged store is deleted once the journal no longer needs it.
                    store.sync()?;
                    Journal::change(data_dir, |journal| journal.close_end(end, &lost_bodies))?;
                }
                Ok(None) => {}
                Err(why) => outcome = Err(why),
            }
        }
        outcome
    }

    /// Returns the unreadable bodies of a cut log once all the rest is stored, or `None` while a header is missing.
    fn import_end(&self, end: &WantedEnd, remains: &Remains<Wreck>) -> Result<Option<Vec<LostBody>>, RemainsError> {
        let Refill { store, core, members, .. } = self;
        let runtime = tokio::runtime::Handle::current();
        let mut importer = Importer::new(store.clone(), core.clone(), members.me());
        let mut lost_bodies = Vec::new();
        let mut next = end.seqs.start;
        while next < end.seqs.end {
            let block = end.read(next, remains, &**store)?;
            let Some(header) = block.header else { break };
            let bodies = block.bodies.into_iter().map(|(class, body)| (class, WireBody::Encoded(body.0)));
            let frame = BlockFrame::block(header, bodies.collect());
            runtime.block_on(importer.block(frame))?;
            lost_bodies.extend(block.lost_bodies);
            next += 1;
        }
        runtime.block_on(importer.finish())?;
        Ok((next == end.seqs.end).then_some(lost_bodies))
    }
}

fn problem(status: &RebuildStatus) -> Problem {
    let events = events_text(status.missing);
    let blocks = count_text(status.missing_blocks);
    let detail = format!("{events} and the headers of {blocks} blocks that a rebuild could not read are not back");
    let fix =
        "connect a peer that has them, or `vigil import` an archive; if they are lost, `vigil rebuild --accept-loss`";
    Problem::failure(detail, fix)
}
