//! Remembers what was last sent to a target without acknowledgements. If it fails, it may not have stored that.

use std::collections::VecDeque;

use vigil_model::Timestamp;
use vigil_subscriptions::Position;

use crate::limits::REPEAT_LAST;

#[derive(Debug, Default)]
pub struct Recent {
    /// When each batch was sent, and the position before it.
    batches: VecDeque<(Timestamp, Position)>,
    /// Nothing is repeated twice, or a target that fails often would never get newer events.
    repeated: Position,
}

impl Recent {
    pub fn note_batch(&mut self, before: Position, now: Timestamp) {
        self.batches.retain(|(sent, _)| now <= sent.plus(REPEAT_LAST));
        self.batches.push_back((now, before));
    }

    /// Returns the position from which to go on after a failure, if anything was sent since the last one.
    pub fn rewind(&mut self, current: &Position) -> Option<Position> {
        let (_, mut earlier) = std::mem::take(&mut self.batches).pop_front()?;
        let mut reached = current.clone();
        reached.merge(&self.repeated);
        if reached != *current {
            // The last repetition is not finished, and must not be skipped.
            return Some(current.clone());
        }
        earlier.merge(&std::mem::replace(&mut self.repeated, reached));
        Some(earlier)
    }
}
