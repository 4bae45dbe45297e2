//! Measures the rate of incoming peer blocks, to estimate the catch-up time.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Minimum duration of a measurement.
const WINDOW: Duration = Duration::from_secs(2);

/// Counts blocks and computes their rate on demand.
#[derive(Debug, Default)]
pub(crate) struct BlockRate {
    blocks: AtomicU64,
    measured: Mutex<Option<Measured>>,
}

#[derive(Clone, Copy, Debug)]
struct Measured {
    at: Instant,
    blocks: u64,
    per_second: f64,
}

impl BlockRate {
    /// Counts one received block.
    pub(crate) fn count(&self) {
        self.blocks.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the recent rate; 0 before the first measurement.
    pub(crate) fn blocks_per_second(&self) -> f64 {
        let now = Instant::now();
        let blocks = self.blocks.load(Ordering::Relaxed);
        let mut measured = self.measured.lock();
        let Some(before) = *measured else {
            *measured = Some(Measured { at: now, blocks, per_second: 0.0 });
            return 0.0;
        };
        let passed = now - before.at;
        if passed < WINDOW {
            return before.per_second;
        }
        let per_second = (blocks - before.blocks) as f64 / passed.as_secs_f64();
        *measured = Some(Measured { at: now, blocks, per_second });
        per_second
    }
}
