//! The batches that a target without acknowledgements has read, but may not have stored yet.
//!
//! They join the position only once the target has outlived them by [`CONFIRM_AFTER`]. So they are repeated if it fails
//! before that, even if this node crashes too or another member takes over. All times are those of a monotonic clock.

use std::collections::VecDeque;
use std::time::Duration;

use vigil_subscriptions::Position;

use crate::limits::{CONFIRM_AFTER, REPEATS_MAX};

/// How long a probe is put off, since the next batch proves as much.
const PROBE_DELAY: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub struct Unconfirmed {
    /// When each batch was sent, and what it adds to the position.
    batches: VecDeque<(Duration, Position)>,
    /// What was sent before each failure since the last confirmation, and how often it has been repeated.
    repeated: Position,
    repeats: u32,
}

/// What becomes of the unconfirmed batches when the target fails.
#[derive(Debug, PartialEq, Eq)]
pub enum Fate {
    Repeated,
    /// These of them count as sent, or a target that fails every few seconds would never get newer events.
    GivenUp(Position),
}

impl Unconfirmed {
    pub fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    /// Returns what the next read must skip.
    pub fn events(&self) -> Position {
        let mut all = Position::default();
        self.batches.iter().for_each(|(_, batch)| all.merge(batch));
        all
    }

    pub fn add(&mut self, batch: &Position, now: Duration) {
        self.batches.push_back((now, batch.clone()));
    }

    /// Adds a batch of which nothing was sent. It waits with the last one, whose block it may complete.
    pub fn extend_last(&mut self, batch: &Position) {
        self.batches.back_mut().expect("otherwise it is committed at once").1.merge(batch);
    }

    pub fn needs_probe(&self, now: Duration) -> bool {
        self.batches.front().is_some_and(|(sent, _)| *sent + CONFIRM_AFTER + PROBE_DELAY <= now)
    }

    /// Removes and returns what is confirmed if the target has run without a break until `alive_at`.
    pub fn confirm(&mut self, alive_at: Duration) -> Position {
        let count = self.batches.partition_point(|(sent, _)| *sent + CONFIRM_AFTER <= alive_at);
        let mut confirmed = Position::default();
        for (_, batch) in self.batches.drain(..count) {
            confirmed.merge(&batch);
            self.repeats = 0;
        }
        confirmed
    }

    /// Removes all batches after a failure. Returns `None` if there are none.
    pub fn fail(&mut self) -> Option<Fate> {
        if self.is_empty() {
            return None;
        }
        let failed = std::mem::take(self);
        let events = failed.events();
        // Newer events that have joined the last repetition get their own.
        let repeated = if failed.repeats > 0 && includes(&events, &failed.repeated) { failed.repeated } else { events };
        if failed.repeats == REPEATS_MAX {
            return Some(Fate::GivenUp(repeated));
        }
        self.repeated = repeated;
        self.repeats = failed.repeats + 1;
        Some(Fate::Repeated)
    }
}

fn includes(whole: &Position, part: &Position) -> bool {
    let mut both = whole.clone();
    both.merge(part);
    both == *whole
}
