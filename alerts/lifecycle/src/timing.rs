//! The settings of an alert's lifecycle.

use std::time::Duration;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Timing {
    /// How long the condition must hold before the alert fires.
    pub pending: Duration,
    /// How long it must be clear before the alert is resolved.
    pub keep_firing: Duration,
    /// A condition that returns this soon after the resolution continues the incident. After any relapse, it must be
    /// steady for this long.
    pub flap_window: Duration,
}

impl Timing {
    /// The keys of the fields, in every kind of document.
    pub const KEYS: [&str; 3] = ["for", "keep_firing_for", "flap_window"];
    /// The longest of each. Rule files of Prometheus have their own limit.
    pub const MAX: Duration = Duration::from_secs(24 * 60 * 60);

    /// Replaces the fields whose key a document has.
    pub fn overridden(self, duration_at: impl FnMut(&'static str) -> Option<Duration>) -> Timing {
        let [pending, keep_firing, flap_window] = Timing::KEYS.map(duration_at);
        Timing {
            pending: pending.unwrap_or(self.pending),
            keep_firing: keep_firing.unwrap_or(self.keep_firing),
            flap_window: flap_window.unwrap_or(self.flap_window),
        }
    }
}
