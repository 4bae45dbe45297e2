//! Outages: periods in which this node could not receive events.

use vigil_model::Timestamp;

/// Shippers resend their events after an outage, so the windows that it touches get their grace period from its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// When the node last could receive events.
    pub from: Timestamp,
    /// When it could again.
    pub until: Timestamp,
}

impl Outage {
    /// Returns the time by which shippers should have caught up. `grace` is in nanoseconds.
    fn recovered_at(&self, grace: i64) -> Timestamp {
        Timestamp(self.until.0.saturating_add(grace))
    }

    /// Whether `time` lies in the outage or in the grace period after it.
    pub(super) fn affects(&self, time: Timestamp, grace: i64) -> bool {
        self.from < time && time < self.recovered_at(grace)
    }
}
