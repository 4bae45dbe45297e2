//! The cold storage subsystem: starts the workers that upload and remove objects, and share their keys.

use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{Metrics, Status};
use vigil_model::Timestamp;

use super::encryption::KeySharing;
use super::{ColdStorage, ColdStorageWorker};
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::base::worker::Plan;

/// Lets retention declare its rules first. Without them, some objects expire only in the second pass.
const START_DELAY: Duration = Duration::from_millis(100);

pub(crate) struct ColdStorageSubsystem {
    pub(crate) cold_storage: Arc<ColdStorage>,
    /// The newest seal time in the headers when the store was opened.
    pub(crate) last_sealed: Option<Timestamp>,
}

impl Subsystem for ColdStorageSubsystem {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let worker = ColdStorageWorker::new(self.cold_storage.clone(), self.last_sealed);
        let plan = Plan::new("cold-storage").start_after(START_DELAY).wake_on(tasks.control_changes()).long_rounds();
        tasks.blocking_worker(plan, worker);
        let plan = Plan::new("archive-keys").wake_on(tasks.control_changes());
        tasks.blocking_worker(plan, KeySharing::new(self.cold_storage.clone()));
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.cold_storage.warnings());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        self.cold_storage.collect_metrics(metrics);
    }
}
