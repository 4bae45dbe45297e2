//! Tells whether a node that has just started is still fetching what it has missed.
//!
//! A new or restored member gets one log after another. Meanwhile it sees hosts without their recent events, and
//! incidents without their resolutions or their policies.

use std::time::{Duration, Instant};

use vigil_model::{NodeId, Timestamp};

use super::Responder;

/// How long it must have been in step: its links have to open, and detection has to read what has arrived.
const SETTLED_AFTER: Duration = Duration::from_secs(10);
/// After this it acts on what it has, because the other members may be unable to notify.
const LASTS_MAX: Duration = Duration::from_secs(5 * 60);

pub(super) struct FirstSync {
    begun: Instant,
    last_behind: Instant,
    is_over: bool,
}

impl FirstSync {
    pub(super) fn new(now: Instant) -> FirstSync {
        FirstSync { begun: now, last_behind: now, is_over: false }
    }

    /// Returns whether the node should leave earlier incidents to the members that it is fetching from.
    fn update(&mut self, is_behind: bool, now: Instant) -> bool {
        if is_behind {
            self.last_behind = now;
        }
        self.is_over |= now >= self.last_behind + SETTLED_AFTER || now >= self.begun + LASTS_MAX;
        is_behind && !self.is_over
    }
}

impl Responder {
    /// It runs before every decision, because days of findings can arrive between two rosters.
    pub(super) fn follow_first_sync(&mut self, now: Timestamp) {
        if self.first_sync.is_over {
            return;
        }
        let roster = self.current_roster(now);
        let members = self.context.members.snapshot();
        let snapshot = self.context.rows.snapshots.snapshot();
        let linked = snapshot.peers.iter().filter(|(_, peer)| peer.view.link.is_some());
        let linked: Vec<NodeId> = linked.map(|(node, _)| *node).collect();
        // A new node may fetch from a member whose admission it has yet to read.
        let has_unknown_peer = linked.iter().any(|node| members.member(node).is_none());
        let is_behind = has_unknown_peer || (!linked.is_empty() && !roster.in_step);

        let is_catching_up = self.first_sync.update(is_behind, Instant::now());
        self.notifier.set_catching_up(is_catching_up, now);
        let is_alone = roster.members.len() <= 1 && linked.is_empty();
        self.known_absences.set_syncing(!self.first_sync.is_over && !is_alone);
        if self.first_sync.is_over && !is_behind {
            for node in linked.iter().filter(|node| roster.members.contains_key(node)) {
                self.known_absences.forget_judged_without(node);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_first_lag_holds_a_node_back_and_not_for_ever() {
        let start = Instant::now();
        let mut sync = FirstSync::new(start);
        assert!(!sync.update(false, start));
        assert!(sync.update(true, start + SETTLED_AFTER));
        assert!(!sync.update(false, start + 2 * SETTLED_AFTER));
        assert!(!sync.update(true, start + 3 * SETTLED_AFTER));
        assert!(!FirstSync::new(start).update(true, start + LASTS_MAX));
    }
}
