//! Keeps the index up to date with the log: adds durable blocks, commits about once a second, and trims
//! the in-memory buffer.
//!
//! A panic or error here never stops the log: the index is reopened and catches up from the log. Unindexed blocks stay
//! in the in-memory buffer up to the lag limit, at which ingest is refused. While a lost part of the index is rebuilt,
//! queries read it from the log.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, Sender};
use parking_lot::RwLock;
use vigil_crdt::LogStore;
use vigil_fate::DroppedBodies;
use vigil_index_tantivy::{
    Body, IndexError, PartitionName, PartitionOptions, PartitionReader, PartitionSnapshot, Partitions, Retired, Verify,
};
use vigil_model::cipher::Cipher;

use super::pace::Pace;
use super::progress::IndexProgress;
use super::replay::catch_up;
use crate::base::clock::Instant;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::Tasks;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan, Signal};
use crate::base::writing::memory_buffer::{BufferedBlock, MemoryBuffer};
use crate::base::writing::message::CoreMessage;
use crate::crdt::erased::marks::Marks;
use crate::crdt::erased::purge_queue::{Purge, PurgeQueue};

/// Uncommitted bytes that trigger an early commit.
const COMMIT_BYTES: u64 = 32 * 1024 * 1024;
/// A commit costs far more than a few scrapes, and PromQL does not use this index. So up to this many bytes of metrics
/// wait for this many commit intervals, or until none has come for the shorter number.
const METRICS_BYTES: u64 = 2 * 1024 * 1024;
const METRICS_INTERVALS: u32 = 120;
const METRICS_QUIET_INTERVALS: u32 = 6;
/// Number of blocks taken from the in-memory buffer per batch.
const TAKE_BLOCKS: usize = 64;
/// Maximum size of the in-memory buffer while the index is rebuilt.
const REBUILD_BUFFER_BYTES: u64 = 32 * 1024 * 1024;
/// How often the in-memory buffer is shortened during a purge.
const SHORTEN_EVERY: Duration = Duration::from_millis(250);
/// How often a long rebuild logs its progress.
const PROGRESS_EVERY: Duration = Duration::from_secs(2);
/// Minimum delay before reopening the index after an error; at least as long as the failed step took.
const AFTER_ERROR: Duration = Duration::from_secs(1);
/// Time after which a step begins to retire no further partition.
const RETIRE_FOR: Duration = Duration::from_secs(1);
/// Minimum delay before a failed rewrite of a partition is repeated. Each attempt may fill the disk.
const AFTER_FAILED_REWRITE: Duration = Duration::from_secs(10 * 60);
/// How long new blocks gather, so that one round adds many.
const GATHER: Duration = Duration::from_millis(20);
/// How often an idle index looks for rewrites to repeat.
const IDLE: Duration = Duration::from_secs(60);

/// The current index reader, shared with queries.
pub(crate) struct Published(RwLock<PartitionReader>);

impl Published {
    pub(crate) fn new(reader: PartitionReader) -> Published {
        Published(RwLock::new(reader))
    }

    /// Returns the state as of the last commit. Anything that it lacks must be read from the log.
    pub(crate) fn snapshot(&self) -> Arc<PartitionSnapshot> {
        self.0.read().snapshot()
    }
}

/// State of the worker.
pub(crate) struct Follower {
    /// The index; `None` after an error, until it is reopened.
    pub(crate) partitions: Option<Partitions>,
    pub(crate) published: Arc<Published>,
    pub(crate) progress: Arc<IndexProgress>,
    /// The index directory.
    pub(crate) dir: PathBuf,
    /// See [`PartitionOptions::writer_bytes`].
    pub(crate) writer_bytes: usize,
    /// See [`PartitionOptions::cipher`].
    pub(crate) cipher: Option<Arc<dyn Cipher>>,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) core: Sender<CoreMessage>,
    /// The dropped bodies as of the last time that the index was checked for them.
    pub(crate) retired: DroppedBodies,
    /// The partitions that this check found and that are still to be retired, oldest last.
    pub(crate) retiring: Vec<PartitionName>,
    /// The partitions whose last rewrite failed, most likely on a full disk, and when; `None` once the delay is over.
    pub(crate) rewrite_failed: BTreeMap<PartitionName, Option<Instant>>,
    /// Whether the last step retired a partition. Catching up after that needs no warning.
    pub(crate) has_retired: bool,
    /// Whether the current catch-up has logged its progress, and so must log its end.
    pub(crate) is_rebuilding: bool,
    /// Interval between commits.
    pub(crate) commit_every: Duration,
    /// Local sequence number of the last block added.
    pub(crate) added: u64,
    pub(crate) dirty: Option<Dirty>,
    /// Whether the last round has left the index in an unknown state.
    pub(crate) has_panicked: bool,
    /// Index partitions that hold erased events.
    pub(crate) stale: Arc<PurgeQueue>,
    pub(crate) marks: Arc<Marks>,
    /// Purges that were taken over but are not finished.
    pub(crate) purges: Vec<Purge>,
}

/// Uncommitted changes.
pub(crate) struct Dirty {
    since: Instant,
    last_added: Instant,
    bytes: u64,
    has_only_metrics: bool,
}

impl Dirty {
    fn new() -> Dirty {
        Dirty { since: Instant::now(), last_added: Instant::now(), bytes: 0, has_only_metrics: true }
    }

    fn add(&mut self, block: &BufferedBlock) {
        self.last_added = Instant::now();
        self.bytes += block.bytes;
        self.has_only_metrics &= block.bodies.iter().all(|body| body.class == vigil_model::Class::Metrics);
    }

    fn until_commit(&self, interval: Duration) -> Duration {
        if !self.has_only_metrics || self.bytes >= METRICS_BYTES {
            return interval.saturating_sub(self.since.elapsed());
        }
        let until_quiet = (interval * METRICS_QUIET_INTERVALS).saturating_sub(self.last_added.elapsed());
        until_quiet.min((interval * METRICS_INTERVALS).saturating_sub(self.since.elapsed()))
    }
}

impl BlockingWorker for Follower {
    fn round(&mut self) -> Outcome {
        if std::mem::take(&mut self.has_panicked) {
            self.fail("the index follower panicked");
        }
        let begun = std::time::Instant::now();
        match self.step() {
            Ok(next) => {
                self.recovered();
                Ok(next)
            }
            // It has a warning of its own, which says at once why queries are slower.
            Err(error) => {
                self.fail(&describe(&error));
                Ok(Next::After(AFTER_ERROR.max(begun.elapsed())))
            }
        }
    }

    /// Closing the index blocks and may panic too, so the next round does that.
    fn after_panic(&mut self) {
        self.has_panicked = true;
    }

    fn finish(&mut self) {
        let is_sound = self.partitions.is_some() && !self.has_panicked;
        if is_sound && let Err(error) = self.add_and_commit(Duration::ZERO) {
            tracing::warn!(%error, "cannot commit the index; the next start catches up from the log");
        }
        drop(self.partitions.take());
    }
}

impl Follower {
    /// Runs until the log has closed. The engine raises `purges` when it has queued one.
    pub(crate) fn start(self, purges: &Signal, tasks: &mut Tasks) {
        let plan = Plan::new("index").wake_on(tasks.log_changes()).debounce(GATHER).wake_at_once_on(purges.changes());
        tasks.blocking_worker(plan.stop_when(&self.shared.stopped).long_rounds().own_thread(), self);
    }

    fn step(&mut self) -> Result<Next, RunError> {
        if self.partitions.is_none() {
            self.reopen()?;
        }
        let is_whole = self.rebuild()? && self.purge_erased()?;
        if !is_whole {
            // The node is stopping.
            return Ok(Next::OnChange);
        }
        self.add_and_commit(self.commit_every)?;
        self.has_retired = self.dirty.is_none() && self.retire_dropped()?;
        Ok(match &self.dirty {
            Some(dirty) => Next::OnChangeOrAfter(dirty.until_commit(self.commit_every)),
            None if self.has_retired => Next::Now,
            None => Next::Poll(IDLE),
        })
    }

    /// Adds the new blocks, and commits if the oldest uncommitted one has waited for `delay`.
    fn add_and_commit(&mut self, delay: Duration) -> Result<(), IndexError> {
        if self.added >= self.buffer.begins_after() && self.partitions().is_verified() {
            self.add_durable()?;
        }
        if self.dirty.as_ref().is_some_and(|dirty| dirty.until_commit(delay).is_zero()) {
            self.commit()?;
        }
        Ok(())
    }

    /// Reopens the index in its current state.
    fn reopen(&mut self) -> Result<(), RunError> {
        let log_local_seq = self.shared.durable.load(Ordering::Acquire);
        let options = PartitionOptions {
            writer_bytes: self.writer_bytes,
            log_local_seq,
            verify: Verify::Later,
            stale: BTreeSet::new(),
            cipher: self.cipher.clone(),
        };
        let partitions = Partitions::open(&self.dir, &options)?;
        *self.published.0.write() = partitions.reader();
        self.retired = DroppedBodies::default();
        self.resume(partitions);
        Ok(())
    }

    /// Continues with this index, from the block that it needs next.
    fn resume(&mut self, partitions: Partitions) {
        self.added = partitions.resume() - 1;
        self.progress.indexed.store(self.added, Ordering::Relaxed);
        self.progress.partitions.store(partitions.len() as u64, Ordering::Relaxed);
        self.partitions = Some(partitions);
    }

    /// Verifies the partitions and catches the index up to the start of the in-memory buffer, while queries read the
    /// missing part from the log. Returns `false` if the node stops meanwhile.
    fn rebuild(&mut self) -> Result<bool, RunError> {
        // An unreadable partition must not stop ingest.
        while self.partitions().verify_next().inspect_err(|_| self.shorten_buffer())? {
            self.added = self.partitions().resume() - 1;
            self.progress.indexed.store(self.added, Ordering::Relaxed);
            self.shorten_buffer();
            if self.shared.is_stopping() {
                return Ok(false);
            }
        }
        let mut pace = Pace::default();
        while self.added < self.buffer.begins_after() {
            pace.begin_pass(self.buffer.begins_after() - self.added);
            if !self.catch_up(&pace)? {
                return Ok(false);
            }
        }
        self.progress.rebuilt_percent.store(100, Ordering::Relaxed);
        if std::mem::take(&mut self.is_rebuilding) && !self.has_retired {
            tracing::warn!(local_seq = self.added, "the index is whole again");
        }
        Ok(true)
    }

    /// Purges erased events from the index and signals the waiters. Returns `false` if the node stops meanwhile.
    fn purge_erased(&mut self) -> Result<bool, RunError> {
        // Purges interrupted by an error are repeated.
        self.purges.extend(self.stale.take());
        while !self.purges.is_empty() {
            self.commit()?;
            let mut partitions = self.partitions.take().expect("a step begins by opening the index");
            self.purge(&mut partitions, &self.purges[0])?;
            self.resume(partitions);
            if !self.rebuild()? {
                return Ok(false);
            }
            // The waiter is only gone if the node is stopping.
            let _ = self.purges.remove(0).done.send(());
            self.purges.extend(self.stale.take());
        }
        Ok(true)
    }

    fn purge(&self, partitions: &mut Partitions, purge: &Purge) -> Result<(), RunError> {
        let names = purge.partitions(&*self.store);
        self.marks.put(Marks::PURGE, &names)?;
        Ok(self.without_blocking_ingest(|| partitions.purge(&names, &purge.source(&*self.store)))?)
    }

    /// Rewriting large segments is slow, and a full in-memory buffer must not stop ingest meanwhile.
    fn without_blocking_ingest<T>(&self, rewrite: impl FnOnce() -> T) -> T {
        std::thread::scope(|scope| {
            let (_running, ended) = crossbeam_channel::bounded::<()>(0);
            scope.spawn(move || {
                while ended.recv_timeout(SHORTEN_EVERY) == Err(RecvTimeoutError::Timeout) {
                    self.shorten_buffer();
                }
            });
            rewrite()
        })
    }

    fn catch_up(&mut self, pace: &Pace) -> Result<bool, RunError> {
        let to = self.buffer.begins_after();
        // Not put back after an error, because the state of its writers is then unknown.
        let mut partitions = self.partitions.take().expect("a step begins by opening the index");
        let before = partitions.resume() - 1;
        // Any other replay only continues from the last commit.
        if before == 0 {
            self.progress.rebuilds.fetch_add(1, Ordering::Relaxed);
        }
        let begun = std::time::Instant::now();
        let mut logged = begun;
        let mut is_slow = false;
        catch_up(&mut partitions, &*self.store, to, &mut |done, _| {
            let percent = (before + done) * 100 / to.max(1);
            // A short replay after a crash is no reason for a warning in the status.
            if before == 0 || begun.elapsed() >= PROGRESS_EVERY {
                self.progress.rebuilt_percent.store(percent.min(99), Ordering::Relaxed);
            }
            if logged.elapsed() >= PROGRESS_EVERY && !self.has_retired {
                logged = std::time::Instant::now();
                is_slow = true;
                tracing::warn!("index: rebuilding, {percent} %");
            }
            self.shorten_buffer_until(to.saturating_add(pace.may_put_off(done)));
            !self.shared.is_stopping()
        })?;
        self.is_rebuilding |= is_slow;
        self.added = partitions.resume() - 1;
        let count = partitions.len();
        self.partitions = Some(partitions);
        self.note_indexed(self.added, count);
        Ok(self.added >= to)
    }

    /// While the index is far behind, evicts durable blocks from memory so that they do not block ingest.
    fn shorten_buffer(&self) {
        self.shorten_buffer_until(u64::MAX);
    }

    fn shorten_buffer_until(&self, last_evicted: u64) {
        let lag_bytes = self.buffer.shorten(REBUILD_BUFFER_BYTES, last_evicted);
        let local_seq = self.progress.indexed.load(Ordering::Relaxed);
        // As in `note_indexed`.
        let _ = self.core.send(CoreMessage::Indexed { local_seq, lag_bytes });
    }

    fn add_durable(&mut self) -> Result<(), IndexError> {
        loop {
            let durable = self.shared.durable.load(Ordering::Acquire);
            let blocks = self.buffer.after(self.added, TAKE_BLOCKS);
            let blocks: Vec<_> = blocks.into_iter().filter(|block| block.local_seq <= durable).collect();
            if blocks.is_empty() {
                return Ok(());
            }
            for block in blocks {
                self.add(&block)?;
                self.dirty.get_or_insert_with(Dirty::new).add(&block);
            }
            if self.dirty.as_ref().is_some_and(|dirty| dirty.bytes >= COMMIT_BYTES) {
                self.commit()?;
            }
        }
    }

    fn add(&mut self, block: &BufferedBlock) -> Result<(), IndexError> {
        let bodies: Vec<_> =
            block.bodies.iter().map(|body| Body { class: body.class, records: Some(&body.records) }).collect();
        self.partitions().add(block.block, block.local_seq, block.sealed, &bodies)?;
        self.added = block.local_seq;
        Ok(())
    }

    /// Removes dropped bodies from the index for a short time, because indexing and shutdown wait. Returns `false` if
    /// there is nothing to do.
    fn retire_dropped(&mut self) -> Result<bool, IndexError> {
        let begun = Instant::now();
        let has_retired = self.retire_next()?;
        while has_retired && begun.elapsed() < RETIRE_FOR && self.retire_next()? {}
        Ok(has_retired)
    }

    /// Retires one partition. Returns `false` if none is due.
    fn retire_next(&mut self) -> Result<bool, IndexError> {
        if !self.partitions().is_at_rest() {
            return Ok(false);
        }
        let dropped = DroppedBodies::of(&*self.store);
        let is_dropped = |block, class| dropped.has(block, class);
        let is_due = |at: &Instant| at.elapsed() >= AFTER_FAILED_REWRITE;
        if self.retiring.is_empty() && (dropped != self.retired || self.rewrite_failed.values().flatten().any(is_due)) {
            let before = std::mem::take(&mut self.retired);
            // The first body also counts if it was indexed only after it had been dropped.
            let has_lost = |log, class, seqs: std::ops::Range<u64>| {
                is_dropped(vigil_model::BlockRef { log, seq: seqs.start }, class)
                    || dropped.has_new(&before, log, class, seqs)
            };
            self.retiring = self.partitions().with_dropped(&has_lost);
            self.rewrite_failed.values_mut().for_each(|at| *at = at.filter(|at| !is_due(at)));
            self.retiring.retain(|name| self.rewrite_failed.get(name).is_none_or(Option::is_none));
            self.retired = dropped.clone();
        }
        let Some(name) = self.retiring.pop() else { return Ok(false) };
        let mut partitions = self.partitions.take().expect("a step begins by opening the index");
        match self.without_blocking_ingest(|| partitions.retire(name, &is_dropped))? {
            Retired::Done => drop(self.rewrite_failed.remove(&name)),
            Retired::RewriteFailed(error) => {
                if self.rewrite_failed.insert(name, Some(Instant::now())).is_none() {
                    tracing::warn!(partition = %name, error, "cannot remove deleted events from the index; retrying later");
                }
            }
        }
        self.resume(partitions);
        Ok(true)
    }

    fn commit(&mut self) -> Result<(), IndexError> {
        let indexed = self.partitions().commit()?;
        assert_eq!(indexed, self.added, "a commit covers what was added");
        if self.dirty.take().is_some() && self.purges.is_empty() {
            self.recovered();
        }
        let count = self.partitions().len();
        self.note_indexed(indexed, count);
        Ok(())
    }

    fn partitions(&mut self) -> &mut Partitions {
        self.partitions.as_mut().expect("a step begins by opening the index")
    }

    /// Publishes the indexing progress. The new snapshot must be in place before the in-memory buffer is trimmed,
    /// because queries read the buffer first.
    fn note_indexed(&self, indexed: u64, partitions: usize) {
        let lag_bytes = self.buffer.trim(indexed);
        self.progress.indexed.store(indexed, Ordering::Relaxed);
        self.progress.partitions.store(partitions as u64, Ordering::Relaxed);
        // If the core thread is gone, the process is exiting and the lag no longer matters.
        let _ = self.core.send(CoreMessage::Indexed { local_seq: indexed, lag_bytes });
    }

    /// Drops the index after a failure, because the state of its writers is unknown.
    fn fail(&mut self, why: &str) {
        let mut problem = self.progress.problem.lock();
        // The status shows the current reason, which may name another file at every attempt.
        if problem.is_empty() {
            tracing::error!(why, "the index does not follow the log; reopening it until it does");
        }
        *problem = why.to_owned();
        drop(problem);
        self.dirty = None;
        self.has_retired = false;
        drop(self.partitions.take());
    }

    /// A round that has only added blocks proves nothing, since a full disk fails the next commit.
    fn recovered(&mut self) {
        if self.dirty.is_some() {
            return;
        }
        let problem = std::mem::take(&mut *self.progress.problem.lock());
        if !problem.is_empty() {
            tracing::warn!(local_seq = self.added, "the index follows the log again");
        }
    }
}

/// Describes the error without the remedy, which a running node applies itself.
fn describe(error: &RunError) -> String {
    match error {
        RunError::Index(error) => error.to_string(),
        error => error.to_string(),
    }
}
