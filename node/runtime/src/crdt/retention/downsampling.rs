//! What retention and the downsampling of metrics tell each other.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio::sync::watch;
use vigil_fate::rules::DownsampleRule;
use vigil_model::ranges::Ranges;
use vigil_model::{LogId, Timestamp};

use super::RetentionTracker;
use crate::base::worker::Signal;

#[derive(Default)]
pub(crate) struct DownsamplingState {
    in_force: Mutex<Option<(DownsampleRule, Timestamp)>>,
    passes: Signal,
    /// The blocks of this node whose metrics are no longer needed.
    pub(super) replaced: Mutex<BTreeMap<LogId, Ranges>>,
}

impl DownsamplingState {
    /// Returns the rule if its grace period is over, with the last time that retention has trusted.
    pub(crate) fn in_force(&self) -> Option<(DownsampleRule, Timestamp)> {
        *self.in_force.lock()
    }

    pub(crate) fn passes(&self) -> watch::Receiver<()> {
        self.passes.changes()
    }

    pub(super) fn begin_pass(&self, rule: Option<DownsampleRule>, now: Timestamp) {
        *self.in_force.lock() = rule.map(|rule| (rule, now));
        self.passes.raise();
    }
}

impl RetentionTracker {
    /// Lets the metrics of these blocks expire, as far as no hold or keep rule protects them.
    pub(crate) fn set_replaced(&self, blocks: &BTreeMap<LogId, Ranges>) {
        let mut replaced = self.downsampling.replaced.lock();
        if *replaced != *blocks {
            replaced.clone_from(blocks);
            self.wake_up();
        }
    }
}
