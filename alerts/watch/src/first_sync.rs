//! Tells whether a node that has just started, or was suspended, is still fetching what it has missed.
//!
//! A new or restored member gets one log after another. Meanwhile it sees hosts without their recent events, and
//! incidents without their resolutions or their policies.

use std::time::Duration;

/// How long it must have been in step: its links have to open, and detection has to read what has arrived.
const SETTLED_AFTER: Duration = Duration::from_secs(10);
/// After this it acts on what it has, because the other members may be unable to notify.
const LASTS_MAX: Duration = Duration::from_secs(5 * 60);

#[derive(Debug, Default)]
pub struct FirstSync {
    last_behind: Duration,
    is_over: bool,
}

impl FirstSync {
    /// Takes the state of the node at a time since its start. Returns whether it should leave earlier incidents to the
    /// members that it is fetching from.
    pub fn update(&mut self, is_behind: bool, running_for: Duration) -> bool {
        if is_behind {
            self.last_behind = running_for;
        }
        self.is_over |= running_for >= self.last_behind + SETTLED_AFTER || running_for >= LASTS_MAX;
        is_behind && !self.is_over
    }

    pub fn is_over(&self) -> bool {
        self.is_over
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_lag_holds_a_node_back_and_not_for_ever() {
        let mut sync = FirstSync::default();
        assert!(!sync.update(false, Duration::ZERO));
        assert!(sync.update(true, SETTLED_AFTER));
        assert!(!sync.update(false, 2 * SETTLED_AFTER));
        assert!(!sync.update(true, 3 * SETTLED_AFTER));
        assert!(!FirstSync::default().update(true, LASTS_MAX));
    }
}
