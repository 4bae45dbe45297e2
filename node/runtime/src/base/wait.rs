//! Waits within one operation, such as a request, for something that gives no signal.
//!
//! They are in real time, since they wait for a peer, a program or another thread. Work that recurs is a
//! [worker](crate::base::worker).

use std::time::{Duration, Instant};

/// Paces the attempts of an operation, and ends them at a time limit.
pub(crate) struct Attempts {
    interval: Duration,
    begun: Instant,
    time_limit: Duration,
}

impl Attempts {
    pub(crate) fn every(interval: Duration) -> Attempts {
        Attempts { interval, begun: Instant::now(), time_limit: Duration::MAX }
    }

    pub(crate) fn within(self, time_limit: Duration) -> Attempts {
        Attempts { time_limit, ..self }
    }

    /// Waits for the next attempt. Returns `false` at once if the time is up.
    pub(crate) async fn another(&self) -> bool {
        let Some(pause) = self.pause() else { return false };
        before_retry(pause).await;
        true
    }

    pub(crate) fn another_blocking(&self) -> bool {
        let Some(pause) = self.pause() else { return false };
        before_retry_blocking(pause);
        true
    }

    /// Returns whether the condition came to hold in time.
    pub(crate) async fn until(&self, mut condition: impl FnMut() -> bool) -> bool {
        while !condition() {
            if !self.another().await {
                return false;
            }
        }
        true
    }

    pub(crate) fn until_blocking(&self, mut condition: impl FnMut() -> bool) -> bool {
        while !condition() {
            if !self.another_blocking() {
                return false;
            }
        }
        true
    }

    fn pause(&self) -> Option<Duration> {
        let left = self.time_limit.saturating_sub(self.begun.elapsed());
        if left.is_zero() { None } else { Some(left.min(self.interval)) }
    }
}

/// Pauses an operation that decides by itself how long to wait and when to give up.
pub(crate) async fn before_retry(pause: Duration) {
    tokio::time::sleep(pause).await;
}

pub(crate) fn before_retry_blocking(pause: Duration) {
    std::thread::sleep(pause);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_attempt_is_made_even_without_time() {
        let attempts = Attempts::every(Duration::MAX).within(Duration::ZERO);
        assert!(attempts.until_blocking(|| true));
        assert!(!attempts.until_blocking(|| false));
    }

    #[tokio::test]
    async fn attempts_end_with_the_first_success_or_at_the_limit() {
        let mut results = [false, false, true, false].into_iter();
        assert!(Attempts::every(Duration::ZERO).until(|| results.next() == Some(true)).await);
        assert_eq!(results.len(), 1);
        assert!(!Attempts::every(Duration::MAX).within(Duration::from_millis(1)).until(|| false).await);
    }
}
