//! Keeps the series index in step with the log.
//!
//! The work comes in short steps under one lock. The subsystem's worker takes them, and so does a query that would
//! otherwise miss a write. A failure never stops the log: the index pauses, and queries say that it is behind.

mod merging;
mod open_index;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use vigil_crdt::{LogStore, StoreError};
use vigil_fate::mask::ErasureMask;
use vigil_metrics::index::{Index, IndexReader, SharedIndex};
use vigil_model::LogId;
use vigil_model::cipher::Cipher;
use vigil_node::HiddenEvents;

pub(super) use self::merging::Merger;
use self::open_index::OpenIndex;
use super::files::Files;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::crdt::retention::RetentionTracker;

/// How long queries wait for an index that has fallen behind. After that, they answer at once with a warning.
const QUERIES_WAIT_FOR: Duration = Duration::from_secs(10);
/// The pause after an error.
const AFTER_ERROR: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub(crate) enum FollowError {
    #[error(transparent)]
    File(#[from] RunError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Sync(#[from] vigil_crdt::CommitError),
    #[error(transparent)]
    Merge(#[from] vigil_metrics::index::MergeError<RunError>),
    #[error("the series index panicked")]
    Panic,
}

pub(crate) struct IndexFollower {
    pub(super) store: Arc<dyn LogStore>,
    pub(super) shared: Arc<Shared>,
    pub(super) index: SharedIndex,
    pub(super) progress: Mutex<Progress>,
    /// The seq after the last block of this process's log that has lost metric records.
    pub(super) own_losses_end: AtomicU64,
    own_log: LogId,
    /// The end of the log when the process started.
    recovered_local_seq: u64,
    members: Arc<Members>,
    files: Arc<Files>,
    mask: Arc<ErasureMask>,
    /// The hidden records that the index leaves out.
    applied_mask: Mutex<Arc<HiddenEvents>>,
    state: Mutex<State>,
    retention: Arc<RetentionTracker>,
    /// Held while a merged segment is written.
    merging: Mutex<()>,
    /// The setting `storage.max_disk`.
    max_disk: Option<u64>,
}

#[derive(Default)]
struct State {
    /// `None` at first and after a panic.
    open: Option<OpenIndex>,
    /// After an error: when to try again.
    retry_at: Option<Instant>,
    /// Since when there has been work without a break.
    busy_since: Option<Instant>,
}

/// The state of the index after its last step.
#[derive(Clone, Default)]
pub(super) struct Progress {
    pub(super) rows: u64,
    pub(super) file_bytes: u64,
    pub(super) head_bytes: u64,
    pub(super) lag_blocks: u64,
    pub(super) skipped_records: u64,
    pub(super) unreadable: Vec<vigil_model::BlockRef>,
    is_far_behind: bool,
    /// Why the last step failed.
    problem: Option<String>,
}

impl Progress {
    pub(super) fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some(problem) = &self.problem {
            warnings.push(format!("the series index does not follow the log: {problem}; retrying automatically"));
        } else if self.is_far_behind {
            warnings
                .push(format!("the series index has {} blocks to read; PromQL misses their samples", self.lag_blocks));
        }
        warnings.extend(self.damage_warning());
        warnings
    }

    fn damage_warning(&self) -> Option<String> {
        let count = self.unreadable.len();
        (count > 0).then(|| format!("the samples of {count} damaged blocks are missing; run `vigil verify`"))
    }
}

impl IndexFollower {
    pub(super) fn new(
        foundation: &Foundation,
        mask: Arc<ErasureMask>,
        retention: Arc<RetentionTracker>,
        cipher: Option<Arc<dyn Cipher>>,
    ) -> IndexFollower {
        IndexFollower {
            store: foundation.store.clone(),
            shared: foundation.shared.clone(),
            index: SharedIndex::default(),
            progress: Mutex::default(),
            own_losses_end: AtomicU64::new(0),
            own_log: foundation.identity.log,
            recovered_local_seq: foundation.store.last_local_seq(),
            members: foundation.members.clone(),
            files: Files::new(&foundation.settings.data_dir, cipher),
            applied_mask: Mutex::new(mask.events()),
            mask,
            state: Mutex::default(),
            retention,
            merging: Mutex::default(),
            max_disk: foundation.settings.storage.max_disk,
        }
    }

    /// Takes one step. Returns whether there is more to do at once.
    pub(super) fn work(&self) -> bool {
        let mut state = self.state.lock();
        let has_more = self.step(&mut state);
        MutexGuard::unlock_fair(state);
        has_more
    }

    /// Brings the index up to the present for a query, and returns warnings about what it still lacks.
    pub(super) fn catch_up(&self) -> Vec<String> {
        let wanted = self.store.last_local_seq();
        loop {
            let mut state = self.state.lock();
            let has_more = self.step(&mut state);
            let position = state.open.as_ref().map(OpenIndex::position);
            let is_current = position >= Some(wanted);
            let is_whole = is_current && self.index.read().next_replay().is_none();
            let progress = self.progress.lock().clone();
            MutexGuard::unlock_fair(state);
            if is_whole || !has_more || progress.is_far_behind {
                // The reader warns of replays itself, and only for their times.
                return if is_current { Vec::from_iter(progress.damage_warning()) } else { progress.warnings() };
            }
        }
    }

    /// Returns a reader of what the index has now, without warnings.
    pub(super) fn current_reader(&self) -> IndexReader {
        IndexReader::new(self.index.clone(), Arc::new(|_, _| None), Vec::new())
    }

    /// Whether records were hidden since the last step.
    pub(super) fn has_unseen_erasures(&self) -> bool {
        !Arc::ptr_eq(&self.applied_mask.lock(), &self.mask.events())
    }

    /// Returns once no file of the index has a record that is hidden, erased or deleted.
    pub(crate) fn purge(&self) -> Result<(), FollowError> {
        let _merging = self.merging.lock();
        self.with_open(&mut self.state.lock(), |open| open.forget_losses(self))?;
        self.rewrite_without_lost_members();
        self.with_open(&mut self.state.lock(), |open| open.purge(self))
    }

    /// Saves the index when the node stops, if that is quick.
    pub(super) fn close(&self) {
        if let Err(error) = self.with_open(&mut self.state.lock(), |open| open.close(self)) {
            tracing::warn!(%error, "cannot save the series index; the next start reads the log again");
        }
    }

    fn step(&self, state: &mut State) -> bool {
        if state.retry_at.is_some_and(|at| Instant::now() < at) {
            // Even now, no query may show what was erased.
            if let Some(open) = &mut state.open {
                open.forget_erased(self);
            }
            return false;
        }
        let begun = Instant::now();
        let outcome = self.with_open(state, |open| open.step(self));
        let has_more = matches!(outcome, Ok(true));
        state.retry_at = outcome.is_err().then(|| Instant::now() + AFTER_ERROR);
        state.busy_since = has_more.then(|| state.busy_since.unwrap_or(begun));

        let mut progress = self.progress.lock();
        let problem = outcome.err().map(|error| error.to_string());
        if let Some(why) = &problem
            && progress.problem.is_none()
        {
            tracing::error!(why, "the series index does not follow the log; retrying until it does");
        }
        progress.problem = problem;
        progress.is_far_behind = state.busy_since.is_some_and(|since| since.elapsed() >= QUERIES_WAIT_FOR);
        if let Some(open) = &state.open {
            open.report(self, &mut progress);
        }
        has_more
    }

    /// Opens the index if necessary. After a panic, it starts again from its files.
    fn with_open<T>(
        &self,
        state: &mut State,
        work: impl FnOnce(&mut OpenIndex) -> Result<T, FollowError>,
    ) -> Result<T, FollowError> {
        let outcome = catch_unwind(AssertUnwindSafe(|| match &mut state.open {
            Some(open) => work(open),
            None => work(state.open.insert(OpenIndex::open(self)?)),
        }));
        outcome.unwrap_or_else(|_| {
            state.open = None;
            *self.index.write() = Index::default();
            Err(FollowError::Panic)
        })
    }
}
