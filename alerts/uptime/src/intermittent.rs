//! Notices a target that fails often, but never for long enough to be down.

use std::time::Duration;

use vigil_model::Timestamp;

/// So many successes in a row end it, unless its failures are long.
const STEADY_PROBES: u32 = 10;
/// It takes so many separate failures, in which at least this share of the probes has failed.
const STREAKS_MIN: u32 = 3;
const PERCENT_MIN: u8 = 25;

/// The probes since a failure after which the target has not been steady.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Intermittent {
    pub(crate) since: Timestamp,
    pub(crate) is_degraded: bool,
    probes: u32,
    failures: u32,
    streaks: u32,
    successes_in_a_row: u32,
}

impl Intermittent {
    /// Begins with a failed probe.
    pub(crate) fn new(since: Timestamp) -> Intermittent {
        Intermittent { since, is_degraded: false, probes: 1, failures: 1, streaks: 1, successes_in_a_row: 0 }
    }

    /// Goes on from what the node saw before a restart.
    pub(crate) fn resumed(since: Timestamp, percent: u8) -> Intermittent {
        let failures = (u32::from(percent) * STEADY_PROBES).div_ceil(100);
        Intermittent {
            is_degraded: true,
            probes: STEADY_PROBES,
            failures,
            streaks: failures.max(1),
            ..Intermittent::new(since)
        }
    }

    /// Adds a probe. Returns `None` once the target is steady. It is degraded after `confirm` at the earliest.
    pub(crate) fn after(mut self, has_failed: bool, at: Timestamp, confirm: Duration) -> Option<Intermittent> {
        self.probes += 1;
        if has_failed {
            self.failures += 1;
            self.streaks += u32::from(self.successes_in_a_row > 0);
            self.successes_in_a_row = 0;
        } else {
            self.successes_in_a_row += 1;
        }
        let is_frequent = self.percent() >= PERCENT_MIN;
        self.is_degraded |= has_failed && is_frequent && self.streaks >= STREAKS_MIN && at >= self.since.plus(confirm);
        // A long time with rare failures must not dilute frequent ones that follow.
        let is_harmless = !self.is_degraded && !is_frequent && self.probes > STEADY_PROBES;
        // After so many successes, another failure of the usual length would be less than a quarter of the probes.
        let steady_probes = STEADY_PROBES.max(3 * self.failures / self.streaks + 1);
        (self.successes_in_a_row < steady_probes && !is_harmless).then_some(self)
    }

    /// Returns the share of the probes that have failed.
    pub(crate) fn percent(&self) -> u8 {
        (100.0 * f64::from(self.failures) / f64::from(self.probes)).round() as u8
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_failures_count_across_long_pauses() {
        let mut probes = (1..100).map(|number| number % 19 < 8);
        let add = |known: Intermittent, has_failed| known.after(has_failed, Timestamp(0), Duration::ZERO);
        assert!(probes.try_fold(Intermittent::new(Timestamp(0)), add).unwrap().is_degraded);
    }
}
