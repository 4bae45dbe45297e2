//! The pauses between attempts that fail.

use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Backoff {
    first: Duration,
    max: Duration,
    next: Duration,
}

impl Backoff {
    pub(crate) const fn doubling(first: Duration, max: Duration) -> Backoff {
        Backoff { first, max, next: first }
    }

    pub(crate) const fn constant(pause: Duration) -> Backoff {
        Backoff::doubling(pause, pause)
    }

    /// Returns the pause that the next failure gets.
    pub(crate) fn peek(&self) -> Duration {
        self.next.min(self.max)
    }

    /// Counts a failure, and returns the pause after it.
    pub(crate) fn fail(&mut self) -> Duration {
        let pause = self.peek();
        self.next = pause.saturating_mul(2);
        pause
    }

    pub(crate) fn reset(&mut self) {
        self.next = self.first;
    }
}
