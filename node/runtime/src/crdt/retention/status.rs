//! The rules and status of retention.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;
use vigil_backend::Metrics;
use vigil_data_dir::UNCHECKED_DELETIONS_FILE;
use vigil_fate::rules::Rules;
use vigil_fate::{Lifetimes, Survey};
use vigil_model::{ClassSet, Timestamp};
use vigil_settings::Settings;

use super::downsampling::DownsamplingState;
use super::gaps::Gaps;
use crate::base::worker::Signal;

/// Shared between the retention worker, settings and status.
#[derive(Default)]
pub(crate) struct RetentionTracker {
    rules: RwLock<Arc<Rules>>,
    /// The classes that this node uploads to cold storage.
    pub(super) archived: ClassSet,
    /// `archive.keep`
    pub(super) archive_keep: Option<Duration>,
    /// Whether the last pass found the rules and `archive.keep` past their grace period.
    pub(super) is_in_force: AtomicBool,
    /// See [`vigil_fate::former::FormerLogs::have_events`]; as of the last pass.
    pub(super) has_former_events: AtomicBool,
    /// Raised when something changes that may affect what can be dropped.
    changed: Signal,
    /// A truncation failed or has an unknown outcome, so all must be proposed again.
    retry: AtomicBool,
    /// Why retention is paused; empty while it runs.
    pub(crate) problem: Mutex<String>,
    /// The last pass's warning of events that outlive their rule.
    pub(super) kept_too_long: Mutex<Option<String>>,
    /// What the passes have learned about the logs.
    pub(super) survey: Mutex<Survey>,
    pub(crate) gaps: Gaps,
    pub(crate) downsampling: DownsamplingState,
    /// The last action of the free disk guard, and its time; empty if there was none.
    pub(crate) last_cleanup: Mutex<String>,
    /// The last of those actions that deleted something.
    pub(super) last_early_deletion: Mutex<Option<(Timestamp, String)>>,
    /// Number of log truncations because data expired.
    pub(crate) retired: AtomicU64,
    /// Number of log truncations because the disk was nearly full.
    pub(crate) cleanups: AtomicU64,
}

impl RetentionTracker {
    pub(crate) fn new(settings: &Settings) -> RetentionTracker {
        let cold_storage = &settings.cold_storage;
        RetentionTracker {
            archived: if cold_storage.location.to.is_empty() { ClassSet::NONE } else { cold_storage.classes },
            archive_keep: cold_storage.keep,
            gaps: Gaps::open(settings.data_dir.join(UNCHECKED_DELETIONS_FILE)),
            ..RetentionTracker::default()
        }
    }

    pub(crate) fn lifetimes(&self) -> Lifetimes {
        let archive_keep = self.archive_keep.filter(|_| self.is_in_force.load(Ordering::Acquire));
        Lifetimes { rules: self.rules(), policy: self.gaps.policy(), archive_keep }
    }

    /// Returns the warning of an early deletion within the last day. A disk that is still low is a problem of its own.
    pub(super) fn recent_early_deletion(&self, now: Timestamp) -> Option<String> {
        let (at, warning) = self.last_early_deletion.lock().clone()?;
        (now.0.saturating_sub(at.0) < Timestamp::DAY).then_some(warning)
    }

    /// Whether this node drops its own bodies once other members hold them.
    pub(crate) fn relies_on_copies(&self) -> bool {
        self.gaps.policy().relies_on_copies
    }

    /// Returns the current rules.
    pub(crate) fn rules(&self) -> Arc<Rules> {
        self.rules.read().clone()
    }

    /// Replaces the rules.
    pub(crate) fn set_rules(&self, rules: Rules) {
        if **self.rules.read() != rules {
            *self.rules.write() = Arc::new(rules);
            *self.kept_too_long.lock() = None;
            self.wake_up();
        }
    }

    /// Asks for an early pass.
    pub(crate) fn wake_up(&self) {
        self.changed.raise();
    }

    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changed.changes()
    }

    /// Records that the store did not confirm a truncation.
    pub(crate) fn failed(&self) {
        self.retry.store(true, Ordering::Relaxed);
    }

    /// Returns whether truncations that seem complete must be proposed again, and clears the flag.
    pub(super) fn take_retry(&self) -> bool {
        self.retry.swap(false, Ordering::Relaxed)
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let help = "Log truncations caused by a retention rule or mark.";
        metrics.counter("vigil_retention_retired_total", help, self.retired.load(Ordering::Relaxed));
        let help = "Log truncations caused by a nearly full disk.";
        metrics.counter("vigil_retention_made_room_total", help, self.cleanups.load(Ordering::Relaxed));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_of_an_early_deletion_ends_after_a_day() {
        let tracker = RetentionTracker::default();
        *tracker.last_early_deletion.lock() = Some((Timestamp(0), "deleted early".to_owned()));
        assert!(tracker.recent_early_deletion(Timestamp(Timestamp::DAY - 1)).is_some());
        assert_eq!(tracker.recent_early_deletion(Timestamp(Timestamp::DAY)), None);
    }
}
