//! The purge thread: removes destroyed events from files. It compacts the log, waits for the index partitions to be
//! purged, and rewrites objects in cold storage and files of the lake.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender};
use vigil_crdt::control::Op;
use vigil_model::{Class, LogId, RequestId};
use vigil_node::WriteFailure;

use super::ErasureContext;
use crate::base::cluster::members::Members;
use crate::base::error::write_failure;
use crate::base::shared::Shared;
use crate::base::writing::message::CoreMessage;
use crate::crdt::backup::erased::first_reports;
use crate::crdt::cold_storage::ColdStorage;
use crate::export::lake::Lake;
use crate::index::series::IndexFollower;
use crate::node::briefing::Briefing;

/// How often to check for shutdown.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A range of bodies of one class in one log.
type Blocks = (LogId, Class, Range<u64>);

/// See [`vigil_node::Effect::Purge`].
pub(crate) struct PurgeJob {
    /// The ranges in which events were destroyed.
    pub(crate) ranges: Vec<Blocks>,
    /// The requests that destroyed them.
    pub(crate) requests: Vec<RequestId>,
    /// The last batch that this job covers.
    pub(crate) upto: u64,
    /// Signalled when the index is purged and complete again.
    pub(crate) purged: Receiver<()>,
}

/// State of the purge thread.
pub(crate) struct Purger {
    pub(crate) erasing: ErasureContext,
    pub(crate) data_dir: PathBuf,
    pub(crate) shared: Arc<Shared>,
    pub(crate) members: Arc<Members>,
    pub(crate) cold_storage: Arc<ColdStorage>,
    pub(crate) lake: Arc<Lake>,
    pub(crate) briefing: Arc<Briefing>,
    pub(crate) series_index: Arc<IndexFollower>,
    pub(crate) core: Sender<CoreMessage>,
}

/// The parts of a job that can fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Store,
    Briefing,
    Index,
    ColdStorage,
    Lake,
}

/// The reason why a job failed.
struct PurgeFailure {
    step: Step,
    cause: WriteFailure,
}

impl PurgeFailure {
    fn io(step: Step, cause: impl ToString) -> PurgeFailure {
        PurgeFailure { step, cause: WriteFailure::Io(cause.to_string()) }
    }

    fn stopping(step: Step) -> PurgeFailure {
        PurgeFailure::io(step, "the node is stopping")
    }
}

/// What failed jobs leave for their retries.
#[derive(Default)]
struct Retries {
    /// Signals of index purges that nobody has waited for yet.
    index_purges: Vec<Receiver<()>>,
    /// The last batch that was purged from the store.
    store_upto: u64,
    /// Requests that were purged from the store, but are not done.
    purged_from_store: BTreeSet<RequestId>,
    /// The step in which each request failed last. The text of an error may differ at every attempt.
    failed: BTreeMap<RequestId, Step>,
}

impl Retries {
    /// Whether the store was purged for these requests, and nothing was destroyed since.
    fn is_store_purged(&self, job: &PurgeJob) -> bool {
        job.upto == self.store_upto && job.requests.iter().all(|id| self.purged_from_store.contains(id))
    }

    fn note_store_purged(&mut self, job: &PurgeJob) {
        self.store_upto = job.upto;
        self.purged_from_store.extend(&job.requests);
    }

    /// Records a failure, and returns whether it is new for any of the requests.
    fn note_failure(&mut self, requests: &[RequestId], step: Step) -> bool {
        let is_new = requests.iter().any(|id| self.failed.get(id) != Some(&step));
        self.failed.extend(requests.iter().map(|id| (*id, step)));
        is_new
    }

    fn forget(&mut self, requests: &[RequestId]) {
        for id in requests {
            self.purged_from_store.remove(id);
            self.failed.remove(id);
        }
    }
}

impl Purger {
    /// Handles jobs until the channel closes.
    pub(crate) fn work(&self, jobs: &Receiver<PurgeJob>) {
        let mut retries = Retries::default();
        for job in jobs {
            let _span = tracing::debug_span!("erasure_purge", batch = job.upto).entered();
            let begun = Instant::now();
            tracing::debug!(requests = ?job.requests, ranges = job.ranges.len(), "purging erased events from files");
            let outcome = self.purge(&job, &mut retries);
            match &outcome {
                Ok(_) => {
                    tracing::debug!(took = ?begun.elapsed(), "no file has the erased events any more");
                    // An empty list withdraws the obstacles that were reported.
                    let had_failed = job.requests.iter().filter(|id| retries.failed.contains_key(id));
                    self.report_obstacles(had_failed, &[]);
                    retries.forget(&job.requests);
                    self.report_backups(&job.requests);
                }
                Err(failure) => self.report_failure(&job, failure, &mut retries),
            }
            // The core thread outlives this one except during shutdown; the job is then repeated after the restart.
            let _ = self.core.send(CoreMessage::Purged { outcome: outcome.map_err(|failure| failure.cause) });
        }
    }

    /// Returns how many events legal holds preserve in cold storage only. The index is purged concurrently.
    fn purge(&self, job: &PurgeJob, retries: &mut Retries) -> Result<BTreeMap<RequestId, u64>, PurgeFailure> {
        if self.is_stopping() {
            return Err(PurgeFailure::stopping(Step::Store));
        }
        // Before anything can fail: the retry must still wait for this purge of the index.
        retries.index_purges.push(job.purged.clone());

        // Cold storage may be unreachable for months, and each retry would rewrite the same files of the store.
        let is_retry = retries.is_store_purged(job);
        if !is_retry {
            self.purge_store(job)?;
            retries.note_store_purged(job);
        }
        self.briefing.purge().map_err(|error| PurgeFailure::io(Step::Briefing, error))?;
        self.wait_for_index(job, retries)?;
        self.series_index.purge().map_err(|error| PurgeFailure::io(Step::Index, error))?;
        // An obstacle in one of the two must not keep the events in the other.
        let in_cold_storage = self.cold_storage.erase(&job.requests);
        let in_lake = self.lake.erase(&job.requests);
        let held = in_cold_storage.map_err(|why| PurgeFailure::io(Step::ColdStorage, why))?;
        in_lake.map_err(|why| PurgeFailure::io(Step::Lake, format!("the lake: {why}")))?;
        if is_retry {
            // Bodies that a legal hold kept may have been dropped meanwhile.
            self.purge_store(job)?;
        }

        // Last, when no query can find the events anywhere.
        self.erasing.erasure_mask.forget(job.upto);
        Ok(held)
    }

    fn purge_store(&self, job: &PurgeJob) -> Result<(), PurgeFailure> {
        let purged = self.erasing.store.purge(&job.ranges);
        purged.map_err(|error| PurgeFailure { step: Step::Store, cause: write_failure(&error) })?;
        tracing::debug!("purged the store");
        Ok(())
    }

    /// Waits for all outstanding purges of the index, then removes the marks that would repeat them after a crash.
    fn wait_for_index(&self, job: &PurgeJob, retries: &mut Retries) -> Result<(), PurgeFailure> {
        while let Some(purged) = retries.index_purges.last() {
            if !self.wait(purged) {
                return Err(PurgeFailure::stopping(Step::Index));
            }
            retries.index_purges.pop();
        }
        self.erasing.marks.take_upto(job.upto).map_err(|error| PurgeFailure::io(Step::Index, error))?;
        tracing::debug!("purged the index");
        Ok(())
    }

    /// Reports a failure once for each request and step, because every report is a permanent record.
    fn report_failure(&self, job: &PurgeJob, failure: &PurgeFailure, retries: &mut Retries) {
        if self.is_stopping() {
            return;
        }
        let is_new = retries.note_failure(&job.requests, failure.step);
        if !is_new {
            tracing::debug!(step = ?failure.step, failure = ?failure.cause, "the purge failed again");
            return;
        }
        tracing::error!(failure = ?failure.cause, "erased events are still in files; the purge will be retried");
        let (WriteFailure::Io(why) | WriteFailure::Full(why)) = &failure.cause;
        self.report_obstacles(job.requests.iter(), std::slice::from_ref(why));
    }

    /// Tells all members why this node's receipts wait.
    fn report_obstacles<'a>(&self, requests: impl Iterator<Item = &'a RequestId>, obstacles: &[String]) {
        let control = self.members.snapshot();
        for request in requests {
            let Some(op) = control.obstacle_report(request, &self.members.me(), obstacles) else {
                continue;
            };
            // The obstacle is in the node's log even if this record fails.
            self.submit(op);
        }
    }

    /// Names the backups before the receipts are written, so that no member sees a request as done without them. If a
    /// record fails, the worker of the backups repeats it.
    fn report_backups(&self, requests: &[RequestId]) {
        for op in first_reports(&self.data_dir, &self.members.snapshot(), self.members.me(), requests) {
            self.submit(op);
        }
    }

    /// Hands a record to the core thread without waiting for the outcome.
    fn submit(&self, op: Op) {
        let _ = self.core.send(CoreMessage::Administer { op: Box::new(op), reply: tokio::sync::oneshot::channel().0 });
    }

    /// Waits for the index; `false` if the node stops first.
    fn wait(&self, purged: &Receiver<()>) -> bool {
        loop {
            match purged.recv_timeout(POLL_INTERVAL) {
                Ok(()) => return true,
                Err(RecvTimeoutError::Disconnected) => return false,
                Err(RecvTimeoutError::Timeout) if self.is_stopping() => return false,
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    fn is_stopping(&self) -> bool {
        self.shared.stopped.is_open()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(requests: &[u8], upto: u64) -> PurgeJob {
        let requests = requests.iter().map(|n| RequestId([*n; 16])).collect();
        PurgeJob { ranges: Vec::new(), requests, upto, purged: crossbeam_channel::never() }
    }

    #[test]
    fn the_store_needs_another_purge_for_a_new_request_or_batch() {
        let mut retries = Retries::default();
        retries.note_store_purged(&job(&[1, 2], 7));
        assert!(retries.is_store_purged(&job(&[2], 7)));
        assert!(!retries.is_store_purged(&job(&[2], 8)));
        assert!(!retries.is_store_purged(&job(&[2, 3], 7)));
        retries.forget(&job(&[2], 7).requests);
        assert!(!retries.is_store_purged(&job(&[2], 7)), "a released hold reopens a request");
    }

    #[test]
    fn a_failure_is_logged_once_for_a_request_and_step() {
        let mut retries = Retries::default();
        let logged = [&[1, 2][..], &[1], &[2], &[2, 3]]
            .map(|ids| retries.note_failure(&job(ids, 0).requests, Step::ColdStorage));
        assert_eq!(logged, [true, false, false, true]);
        assert!(retries.note_failure(&job(&[1], 0).requests, Step::Store));
    }
}
