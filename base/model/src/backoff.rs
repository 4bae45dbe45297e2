//! The pauses between attempts that fail.

use std::time::Duration;

/// Pauses that double up to a maximum. It counts the failures itself with [`Backoff::fail`], or is told their number
/// with [`Backoff::pause`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    first: Duration,
    max: Duration,
    failures: u32,
}

/// Spreads pauses, so that nodes do not retry in step.
#[derive(Clone, Copy, Debug)]
pub struct Jitter {
    /// How a draw of 0 changes the pause.
    pub from_percent: i8,
    /// The change that higher draws approach.
    pub to_percent: i8,
}

impl Backoff {
    pub const fn doubling(first: Duration, max: Duration) -> Backoff {
        Backoff { first, max, failures: 0 }
    }

    pub const fn doubling_ms(first: u64, max: u64) -> Backoff {
        Backoff::doubling(Duration::from_millis(first), Duration::from_millis(max))
    }

    pub const fn constant(pause: Duration) -> Backoff {
        Backoff::doubling(pause, pause)
    }

    /// Returns the pause after a failure that follows this many others.
    pub fn pause(&self, earlier_failures: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(earlier_failures)).min(self.max)
    }

    /// Like [`Backoff::pause`], in milliseconds.
    pub fn pause_ms(&self, earlier_failures: u32) -> u64 {
        u64::try_from(self.pause(earlier_failures).as_millis()).unwrap_or(u64::MAX)
    }

    /// Like [`Backoff::pause_ms`], with jitter. The caller draws a byte at random, or from a hash.
    pub fn jittered_ms(&self, earlier_failures: u32, jitter: Jitter, draw: u8) -> u64 {
        const DRAWS: i128 = 256;
        let pause = i128::from(self.pause_ms(earlier_failures));
        let [from, to] = [jitter.from_percent, jitter.to_percent].map(i128::from);
        let change = pause * (from * DRAWS + (to - from) * i128::from(draw)) / (100 * DRAWS);
        u64::try_from((pause + change).max(0)).unwrap_or(u64::MAX)
    }

    /// Returns the pause that the next failure gets.
    pub fn peek(&self) -> Duration {
        self.pause(self.failures)
    }

    /// Counts a failure, and returns the pause after it.
    pub fn fail(&mut self) -> Duration {
        let pause = self.peek();
        self.failures = self.failures.saturating_add(1);
        pause
    }

    pub fn reset(&mut self) {
        self.failures = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff::doubling_ms(10, 1_000);

    #[test]
    fn pauses_double_up_to_a_maximum() {
        let pauses = [0, 1, 2, 9, u32::MAX].map(|failures| BACKOFF.pause_ms(failures));
        assert_eq!(pauses, [10, 20, 40, 1_000, 1_000]);
    }

    #[test]
    fn failures_count_until_a_reset() {
        const HOUR: Duration = Duration::from_secs(3_600);
        let mut backoff = Backoff::doubling(HOUR, 5 * HOUR);
        assert_eq!([(); 5].map(|()| backoff.fail()), [1, 2, 4, 5, 5].map(|hours| hours * HOUR));
        backoff.reset();
        assert_eq!(backoff.fail(), HOUR);
    }

    #[test]
    fn jitter_spreads_a_pause_over_its_range() {
        let spread = |jitter| [0, 1, 128, 255].map(|draw| BACKOFF.jittered_ms(9, jitter, draw));
        assert_eq!(spread(Jitter { from_percent: -20, to_percent: 20 }), [800, 802, 1_000, 1_198]);
        assert_eq!(spread(Jitter { from_percent: 0, to_percent: -25 }), [1_000, 1_000, 875, 751]);
    }
}
