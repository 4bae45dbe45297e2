//! Merges stored bodies into packs in the background.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_crdt::{CommitError, LogStore};
use vigil_model::Backoff;

use crate::base::clock::Instant;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};

/// Ingest and queries go first.
const NICE: i32 = 5;
const INTERVAL_MIN: Duration = Duration::from_millis(100);
/// How often a long pass, such as the first after an upgrade, logs its progress.
const PROGRESS_EVERY: Duration = Duration::from_secs(30);

/// Merges what has arrived, once per interval.
pub(crate) struct Merger {
    store: Arc<dyn LogStore>,
    shared: Arc<Shared>,
    /// `storage.merge_interval`
    interval: Duration,
    is_first_round: bool,
}

impl BlockingWorker for Merger {
    fn round(&mut self) -> Outcome {
        let begun = Instant::now();
        // There is nothing to merge up to 0, so that only finds out how far the last process got.
        let upto =
            if std::mem::take(&mut self.is_first_round) { 0 } else { self.shared.durable.load(Ordering::Acquire) };
        match self.merge_upto(upto) {
            // The status reports a full disk already.
            Ok(()) | Err(CommitError::Full(_)) => Ok(Next::After(self.interval.saturating_sub(begun.elapsed()))),
            Err(error) => Err(error.into()),
        }
    }
}

impl Merger {
    pub(crate) fn start(foundation: &Foundation, tasks: &mut Tasks) {
        let interval = Duration::from_millis(foundation.settings.storage.merge_ms).max(INTERVAL_MIN);
        let merger = Merger {
            store: foundation.store.clone(),
            shared: foundation.shared.clone(),
            interval,
            is_first_round: true,
        };
        let plan = Plan::new("merge").niceness(NICE).long_rounds().retry(Backoff::constant(interval));
        tasks.blocking_worker(plan, merger);
    }

    fn merge_upto(&self, upto: u64) -> Result<(), CommitError> {
        let mut logged = Instant::now();
        while !self.shared.is_stopping() {
            let merged = self.store.merge_bodies(upto)?;
            self.shared.merged.store(merged, Ordering::Relaxed);
            if merged >= upto {
                break;
            }
            if logged.elapsed() >= PROGRESS_EVERY {
                logged = Instant::now();
                tracing::info!("merging stored events, {} %", merged * 100 / upto);
            }
        }
        Ok(())
    }
}
