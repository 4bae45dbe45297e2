//! What the input `host` reports in the node's status, metrics and log.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use vigil_backend::{HostStatus, Metrics, SensorState, Status};
use vigil_host::{Gap, Loss};

/// The gap that no set-up closes. The metric leaves it out, so that an alert on that can end.
pub(super) const SAMPLING: &str =
    "connections between two looks and inside containers are not seen; a source of network flows has them";

#[derive(Default)]
pub(crate) struct HostState {
    /// `None` without such a source.
    status: Mutex<Option<HostStatus>>,
    /// The task of the metrics leaves its gaps here, for the next status.
    pub(super) metric_gaps: Mutex<Vec<Gap>>,
    lost: Mutex<BTreeMap<Loss, u64>>,
}

impl HostState {
    /// Replaces the status, and logs the gaps that are new.
    pub(super) fn publish(&self, status: HostStatus) {
        let mut current = self.status.lock();
        let known = current.as_ref().map_or(&[][..], |current| &current.gaps);
        for gap in status.gaps.iter().filter(|gap| !known.contains(gap)) {
            match &gap.fix {
                Some(fix) => tracing::warn!(source = status.source, "{}; {fix}", gap.detail),
                None => tracing::info!(source = status.source, "{}", gap.detail),
            }
        }
        *current = Some(status);
    }

    pub(super) fn clear(&self) {
        *self.status.lock() = None;
        self.metric_gaps.lock().clear();
    }

    pub(super) fn count_loss(&self, cause: Loss, count: u64) {
        let mut lost = self.lost.lock();
        let total = lost.entry(cause).or_default();
        *total = total.saturating_add(count);
    }

    pub(in crate::ingest::inputs) fn add_status(&self, status: &mut Status) {
        status.host = self.status.lock().clone();
        status.warnings.extend(status.host.as_ref().and_then(HostStatus::warning));
    }

    pub(in crate::ingest::inputs) fn add_metrics(&self, metrics: &mut Metrics) {
        let Some(status) = self.status.lock().clone() else { return };
        let is_connected = status.sensor == SensorState::Connected;
        metrics.gauge("vigil_host_sensor_connected", "1 while vigil-sensor delivers the host's events.", is_connected);
        let gaps = status.gaps.iter().filter(|gap| gap.detail != SAMPLING).count();
        metrics.gauge("vigil_host_gaps", "Things on the host that the input cannot see.", gaps);
        let help = "Events of the host that were lost, or lack their command line or hash, by cause.";
        for cause in Loss::ALL {
            let count = self.lost.lock().get(&cause).copied().unwrap_or(0);
            metrics.labelled_counter("vigil_host_lost_total", help, &[("cause", cause.name())], count);
        }
    }
}
