//! Decides whether and when a failed request is repeated.

use std::hash::{BuildHasher, RandomState};
use std::thread;
use std::time::{Duration, Instant};

use crate::Error;
use crate::connection::Connection;

const FIRST_PAUSE: Duration = Duration::from_millis(200);
const LONGEST_PAUSE: Duration = Duration::from_secs(10);

impl Connection {
    /// Repeats `attempt` with growing pauses while it fails temporarily, for at most `duration`.
    pub(crate) fn retry<T>(
        &self,
        duration: Duration,
        mut attempt: impl FnMut() -> Result<T, Error>,
    ) -> Result<T, Error> {
        let began = Instant::now();
        let mut backoff = FIRST_PAUSE;
        loop {
            let error = match attempt() {
                Err(error) if error.is_temporary() => error,
                outcome => return outcome,
            };
            let pause = match &error {
                Error::Response { retry_after, .. } => jitter(backoff).max(*retry_after),
                _ => jitter(backoff),
            };
            if began.elapsed().saturating_add(pause) > duration {
                return Err(error);
            }
            self.warn(&format!("{error}; retrying in {:.1} s", pause.as_secs_f64()));
            thread::sleep(pause);
            backoff = LONGEST_PAUSE.min(backoff * 2);
        }
    }
}

/// Keeps the clients of a restarted node from returning all at once.
fn jitter(pause: Duration) -> Duration {
    let percent = 50 + RandomState::new().hash_one(()) % 50;
    pause * percent as u32 / 100
}
