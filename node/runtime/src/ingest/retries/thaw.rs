//! Holds back the requests that have waited in the sockets of a frozen process.
//!
//! A proxy has meanwhile given up on them, and sent them to another member. That member's receipts are waiting too, and
//! must be read first, or the events are stored twice.

use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// A longer pause between two beats, which are a second apart, counts as a freeze.
const BEAT_GAP_MAX: Duration = Duration::from_secs(2);
/// How long the receipts take after a freeze, or after the links have come back.
const RECEIPTS_TAKE: Duration = Duration::from_secs(2);
/// How long requests wait for links that broke during a freeze.
const LINKS_TAKE_MAX: Duration = Duration::from_secs(10);

/// Notices that the process was not running for a while. It goes by real time, which a test clock does not move.
#[derive(Default)]
pub(super) struct Thaw(Mutex<State>);

#[derive(Default)]
struct State {
    /// `None` while this node gets no receipts from others.
    last_beat: Option<Instant>,
    thawed: Option<Instant>,
    /// Since when the same members have been linked; `None` if none is.
    linked_since: Option<Instant>,
}

/// The links to the members whose receipts this node gets.
#[derive(Clone, Copy)]
pub(super) enum Links {
    /// It gets no receipts.
    NotNeeded,
    None,
    Changed,
    Unchanged,
}

impl State {
    fn is_frozen(&self, now: Instant) -> bool {
        self.last_beat.is_some_and(|last| now > last + BEAT_GAP_MAX)
    }
}

impl Thaw {
    pub(super) fn beat(&self, now: Instant, links: Links) {
        let mut state = self.0.lock();
        if state.is_frozen(now) {
            state.thawed = Some(now);
        }
        state.last_beat = Some(now);
        match links {
            Links::NotNeeded => *state = State::default(),
            Links::None => state.linked_since = None,
            Links::Changed => state.linked_since = Some(now),
            Links::Unchanged => {}
        }
    }

    /// Whether the receipts that other members issued during a freeze may still be on their way.
    pub(super) fn awaits_receipts(&self, now: Instant) -> bool {
        let state = self.0.lock();
        let has_caught_up = |thawed: Instant| {
            let are_receipts_in = state.linked_since.is_some_and(|since| now >= since.max(thawed) + RECEIPTS_TAKE);
            are_receipts_in || now >= thawed + LINKS_TAKE_MAX
        };
        state.is_frozen(now) || !state.thawed.is_none_or(has_caught_up)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_wait_after_a_freeze_until_the_links_have_lasted() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let thaw = Thaw::default();
        let after_beat = |seconds, links| {
            thaw.beat(at(seconds), links);
            thaw.awaits_receipts(at(seconds))
        };
        assert!(!after_beat(0, Links::Changed));
        assert!(thaw.awaits_receipts(at(60)), "a request may come before the next beat");
        assert!(after_beat(60, Links::Unchanged) && after_beat(61, Links::None) && after_beat(62, Links::None));
        assert!(after_beat(63, Links::Changed) && after_beat(64, Links::Unchanged));
        assert!(!after_beat(65, Links::Unchanged));

        assert!((100..110).all(|seconds| after_beat(seconds, Links::None)));
        assert!(!after_beat(110, Links::None), "a node without peers goes on");
        assert!(!after_beat(111, Links::NotNeeded) && !thaw.awaits_receipts(at(200)));
    }
}
