//! How fast a kind of channel takes messages. The notifier enforces it.

use std::time::Duration;

use vigil_model::tree::Options;

/// Maximum of the setting `pace`.
const INTERVAL_MAX: Duration = Duration::from_secs(600);

/// A rate limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Pace {
    /// Milliseconds between two messages once the burst is used up; 0 means no limit.
    pub(crate) interval: i64,
    /// Messages that may be sent at once after a quiet time.
    pub(crate) burst: i64,
    /// Whether the overflow is merged into one message. Programs need each thread's own id, so theirs waits instead.
    pub(crate) bundles: bool,
}

impl Pace {
    pub(crate) const UNLIMITED: Pace = Pace { interval: 0, burst: 1, bundles: false };
    pub(super) const CHAT: Pace = Pace::for_people(2_000);
    /// At most 120 events in any minute.
    pub(super) const PAGER: Pace = Pace { interval: 1_000, burst: 60, bundles: false };

    /// Applies the setting `pace`.
    pub(super) fn adjusted(self, options: &mut Options<'_, '_>) -> Pace {
        let interval = options.duration("pace", INTERVAL_MAX).map_or(self.interval, |span| span.as_millis() as i64);
        Pace { interval, ..self }
    }

    pub(super) const fn for_people(interval: i64) -> Pace {
        Pace { interval, burst: 3, bundles: true }
    }
}
