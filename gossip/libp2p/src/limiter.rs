//! Limits the total outgoing bandwidth to all peers.

use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;

use crate::lock::lock;

/// How far sending may run ahead of the rate after a pause.
const BURST: Duration = Duration::from_millis(250);

/// Pulls take turns this often. The sync stream waits for one turn of each, and its link ends if it stays silent.
const TURNS_PER_SECOND: u64 = 32;

/// Shares the bandwidth: first come, first served.
pub(crate) struct Limiter {
    rate: Option<u64>,
    /// The time at which all bytes admitted so far will have been sent at the configured rate.
    paid: Mutex<Instant>,
}

impl Limiter {
    /// `rate` is in bytes per second; `None` means unlimited.
    pub(crate) fn new(rate: Option<u64>) -> Limiter {
        Limiter { rate: rate.map(|rate| rate.max(1)), paid: Mutex::new(Instant::now()) }
    }

    /// Returns how many bytes a pull may send in one turn.
    pub(crate) fn turn_bytes(&self) -> usize {
        self.rate.and_then(|rate| usize::try_from(rate.div_ceil(TURNS_PER_SECOND)).ok()).unwrap_or(usize::MAX)
    }

    /// Returns how many bytes take half a second. After a larger write, the peer would hear nothing for too long.
    pub(crate) fn batch_bytes(&self) -> usize {
        self.turn_bytes().saturating_mul(TURNS_PER_SECOND as usize / 2)
    }

    /// Waits until `bytes` may be sent.
    pub(crate) async fn pass(&self, bytes: usize) {
        let Some(rate) = self.rate else { return };
        let due = {
            let mut paid = lock(&self.paid);
            due(&mut paid, Instant::now(), bytes, rate)
        };
        tokio::time::sleep_until(due).await;
    }
}

fn due(paid: &mut Instant, now: Instant, bytes: usize, rate: u64) -> Instant {
    let start = (*paid).max(now);
    *paid = start + Duration::from_secs_f64(bytes as f64 / rate as f64);
    start.checked_sub(BURST).unwrap_or(start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_leave_at_the_rate_after_a_short_burst() {
        let start = Instant::now() + Duration::from_secs(10);
        let mut paid = start;
        let dues: Vec<Instant> = (0..11).map(|_| due(&mut paid, start, 100_000, 1_000_000)).collect();
        assert!(dues[0] <= start, "the first leaves at once");
        assert_eq!(dues[10] - start, Duration::from_millis(750), "a million bytes, less the burst");
    }

    #[test]
    fn a_pause_is_not_saved_up() {
        let start = Instant::now() + Duration::from_secs(10);
        let mut paid = start;
        let later = start + Duration::from_secs(60);
        due(&mut paid, later, 1_000_000, 1_000_000);
        assert_eq!(due(&mut paid, later, 1, 1_000_000), later + Duration::from_secs(1) - BURST);
    }
}
