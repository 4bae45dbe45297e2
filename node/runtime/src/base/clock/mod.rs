//! The clock behind the node's dates and timers.
//!
//! A test can make it [jump forward](jumps). What must not jump uses the standard library's `Instant` instead: time
//! limits of requests, connections and programs, and measurements of how long work took.

mod instant;
pub(crate) mod jumps;

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use vigil_model::Timestamp;

pub(crate) use self::instant::Instant;

/// The wall clock; before 1970 it reads as 1970.
pub fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default() + jumps::offset();
    Timestamp(i64::try_from(since.as_nanos()).unwrap_or(i64::MAX))
}

/// Moves a reading of the wall clock from `elapsed` ago by the whole seconds by which the clock has been set since.
pub(crate) fn after_corrections(reading: Timestamp, elapsed: Duration) -> Timestamp {
    let seconds = (now().millis() - reading.plus(elapsed).millis()) / 1_000;
    reading.plus_millis(seconds * 1_000)
}

/// Returns how far ahead a time is; zero if it has passed.
pub(crate) fn until(time: Timestamp) -> Duration {
    Duration::from_nanos(time.0.saturating_sub(now().0).max(0).unsigned_abs())
}

/// Returns the time until the wall clock next shows a multiple of `period`. It is never more than `period`.
pub(crate) fn until_next_multiple(period: Duration) -> Duration {
    rest_of_period(Duration::from_nanos(now().0.unsigned_abs()), period)
}

fn rest_of_period(elapsed: Duration, period: Duration) -> Duration {
    let into_period = elapsed.as_nanos() % period.as_nanos().max(1);
    period - Duration::from_nanos(into_period as u64)
}

/// Resolves when this much time has passed on the clock. It is for a schedule or a turn; work that recurs until the node
/// stops is a [worker](crate::base::worker).
pub(crate) async fn timer(time: Duration) {
    if time.is_zero() {
        // Tokio would round it up to a millisecond.
        return tokio::task::yield_now().await;
    }
    let begun = Instant::now();
    let mut left = time;
    while !left.is_zero() {
        tokio::time::sleep(jumps::until_next_look(left)).await;
        left = time.saturating_sub(begun.elapsed());
    }
}

/// A timer with a fixed rhythm. The first tick is immediate, and missed ones are skipped.
pub(crate) struct Ticker {
    period: Duration,
    due: Instant,
}

impl Ticker {
    pub(crate) fn every(period: Duration) -> Ticker {
        Ticker { period, due: Instant::now() }
    }

    /// It is safe to cancel.
    pub(crate) async fn tick(&mut self) {
        let left = self.due.saturating_duration_since(Instant::now());
        if !left.is_zero() {
            timer(left).await;
        }
        let now = Instant::now();
        self.due = now + rest_of_period(now - self.due, self.period);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn periods_of_whole_seconds_end_on_the_same_seconds() {
        let elapsed = Duration::from_millis(63_250);
        let ends = [1, 2, 5, 30].map(|seconds| elapsed + rest_of_period(elapsed, Duration::from_secs(seconds)));
        assert_eq!(ends, [64, 64, 65, 90].map(Duration::from_secs));
        let period = Duration::from_secs(5);
        assert_eq!(rest_of_period(2 * period, period), period, "a round on time does not repeat at once");
    }
}
