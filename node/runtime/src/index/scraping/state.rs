//! What the supervisor and the scrapers publish about their targets.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::ScrapeStatus;
use vigil_metrics::scrape::turns::{Health, Lease};

use super::discovery::{Assignment, DroppedTargets};

/// The targets after the last discovery.
#[derive(Default)]
pub(super) struct Overview {
    /// Sorted by job and URL.
    pub(super) active: Vec<TrackedTarget>,
    pub(super) dropped: Vec<DroppedTargets>,
    /// One sentence for each file, source or job that has an error.
    pub(super) problems: Vec<String>,
}

/// A target with the state that its scraper keeps current.
pub(super) struct TrackedTarget {
    pub(super) assignment: Arc<Assignment>,
    pub(super) state: Arc<Mutex<TargetState>>,
}

#[derive(Clone, Default)]
pub(super) struct TargetState {
    /// The node that records the target's samples; `None` before the first round.
    pub(super) recorder: Option<Lease>,
    /// Whether that is another node.
    pub(super) is_standby: bool,
    /// This node's scrape in the last round, if it made one.
    pub(super) attempt: Option<Attempt>,
    /// Why samples of the last write were not stored.
    pub(super) write_error: Option<ShownError>,
}

/// One scrape.
#[derive(Clone)]
pub(super) struct Attempt {
    pub(super) time: i64,
    pub(super) duration: Duration,
    pub(super) error: Option<ShownError>,
}

/// An error for the list of targets.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct ShownError {
    pub(super) message: String,
    /// If so, a caller with a scope must not see it.
    pub(super) names_series: bool,
}

impl TargetState {
    pub(super) fn health(&self) -> Option<Health> {
        self.recorder.as_ref().map(|recorder| recorder.health)
    }

    pub(super) fn error(&self) -> Option<&ShownError> {
        let scrape_error = self.attempt.as_ref().and_then(|attempt| attempt.error.as_ref());
        scrape_error.or(self.write_error.as_ref())
    }
}

impl Overview {
    pub(super) fn status(&self) -> ScrapeStatus {
        let mut status = ScrapeStatus { discovery_problems: self.problems.len() as u64, ..ScrapeStatus::default() };
        for target in &self.active {
            let state = target.state.lock();
            status.targets += 1;
            status.standby += u64::from(state.is_standby);
            status.down += u64::from(state.health() == Some(Health::Down));
            status.not_stored += u64::from(state.write_error.is_some());
        }
        status
    }
}
