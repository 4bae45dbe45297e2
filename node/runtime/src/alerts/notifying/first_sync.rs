//! Tells the notifier what this node may lack: after a start or a suspension, and while members are away.

use std::time::{Duration, Instant};

use vigil_model::{NodeId, Timestamp};
use vigil_respond::registrar::BlindSpots;
use vigil_watch::FirstSync;

use super::Responder;
use crate::alerts::outages::RoundStart;

/// After a suspension, the links need this long to show what the node has missed. Until then it does nothing.
const RECONNECTS_WITHIN: Duration = Duration::from_secs(5);

pub(super) struct Syncing {
    state: FirstSync,
    /// When the process started or woke, by both clocks.
    since: (Instant, Timestamp),
    is_after_suspension: bool,
    last_round: Option<RoundStart>,
}

impl Syncing {
    pub(super) fn new(now: Timestamp) -> Syncing {
        Syncing {
            state: FirstSync::default(),
            since: (Instant::now(), now),
            is_after_suspension: false,
            last_round: None,
        }
    }
}

impl Responder {
    /// It runs before every decision, because days of findings can arrive between two rosters.
    pub(super) fn follow_first_sync(&mut self, now: Timestamp) {
        let mut blind_spots = BlindSpots { absent: self.known_absences.members(), syncing_since: None };
        if !self.syncing.state.is_over() {
            let roster = self.current_roster(now);
            let members = self.context.members.snapshot();
            let snapshot = self.context.rows.snapshots.snapshot();
            let linked = snapshot.peers.iter().filter(|(_, peer)| peer.view.link.is_some());
            let linked: Vec<NodeId> = linked.map(|(node, _)| *node).collect();
            // A new node may fetch from a member whose admission it has yet to read.
            let has_unknown_peer = linked.iter().any(|node| members.member(node).is_none());
            let is_behind = has_unknown_peer || (!linked.is_empty() && !roster.in_step);

            let (began, began_at) = self.syncing.since;
            self.notifier.set_catching_up(self.syncing.state.update(is_behind, began.elapsed()), now);
            let is_alone = roster.members.len() <= 1 && linked.is_empty();
            blind_spots.syncing_since = (!self.syncing.state.is_over() && !is_alone).then_some(began_at);
        }
        self.notifier.set_blind_spots(blind_spots, now);
    }

    /// Whether the process has just woken from a suspension. The others may have done meanwhile what seems due here.
    pub(super) fn has_just_woken(&mut self, now: Timestamp) -> bool {
        let round = RoundStart::at(now);
        let was_suspended = self.syncing.last_round.is_some_and(|previous| round.follows_suspension(previous));
        if was_suspended && self.context.members.snapshot().full_members().count() > 1 {
            self.syncing = Syncing { is_after_suspension: true, ..Syncing::new(now) };
        }
        self.syncing.last_round = Some(round);
        self.syncing.is_after_suspension && self.syncing.since.0.elapsed() < RECONNECTS_WITHIN
    }
}
