//! Timer-driven work: the periodic round on each link, early change notifications and timeouts.

use vigil_model::{ClassSet, NodeId};

use crate::limits::LINK_CLAIMS_MAX;
use crate::machine::Gossip;
use crate::message::Message;
use crate::peer::{LinkState, Pulling};
use crate::types::{Goodbye, GossipEffect, Part};

/// Number of rounds after which frontiers that should agree are resent. The interval doubles each time, up to the
/// maximum.
const DIFFERING_MIN: u32 = 4;
const DIFFERING_MAX: u32 = 64;
/// For how many stall timeouts a pull may receive bytes without any block of its log being stored. A peer must not
/// hold up a log by trickling, least of all its headers and control records.
const TRICKLING_DATA_STALLS: u64 = 40;
const TRICKLING_ESSENTIAL_STALLS: u64 = 4;

impl Gossip {
    pub(crate) fn wake(&mut self, now: u64, effects: &mut Vec<GossipEffect>) {
        for node in self.linked() {
            let link_state = self.peers[&node].link_state.as_ref().expect("a link has its peer");
            let soon = link_state.soon_at.is_some_and(|at| at <= now);
            let round = link_state.round_at <= now;
            if round {
                self.round(node, now, effects);
            } else if soon {
                self.send_changes(node, effects);
            }
        }
    }

    pub(crate) fn sync_now(&mut self, now: u64, effects: &mut Vec<GossipEffect>) {
        for node in self.linked() {
            self.round(node, now, effects);
        }
    }

    /// Runs one round on one link.
    fn round(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        let interval = self.config.frontier_ms.max(1);
        let silence = self.config.silence_ms;
        let peer = self.peers.get_mut(&node).expect("only linked peers have rounds");
        let last_message = peer.last_heard.unwrap_or(now);
        let link_state = peer.link_state.as_mut().expect("only linked peers have rounds");
        link_state.round_at = now + interval;
        // Anything scheduled earlier is sent now, or once the link is up.
        link_state.soon_at = None;
        if now.saturating_sub(last_message) > silence {
            effects.push(GossipEffect::HangUp { link: link_state.link, why: Goodbye::Silent });
            return;
        }
        if !link_state.up() {
            return;
        }
        link_state.requested_names.clear();
        let requested = std::mem::take(&mut link_state.ask_later);
        let waits = link_state.waits_until;
        self.ask_names(node, requested.into_iter().collect(), effects);
        if waits.is_some_and(|until| until <= now) {
            // The peer should have sent its frontier first but did not, so send ours instead.
            self.start_full_frontier(node, now, effects);
        }
        self.send_changes(node, effects);
        self.send_digest(node, now, effects);
        self.answer(node, effects);
        self.audit(node, now, effects);
        self.time_out(node, now);
        self.plan(node, now, effects);
    }

    fn send_digest(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        let digest = self.logs.refresh();
        let link_state =
            self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("the peer is linked");
        let all_sent = link_state.has_sent_all();
        let news = all_sent && link_state.sent_digest != digest;
        if news && Gossip::send(link_state, Message::Digest(digest), effects) {
            link_state.sent_digest = digest;
        }
        let asked = self.ask(node, now, effects);
        let link_state = self.link_state(node);
        if !news && !asked {
            Gossip::send(link_state, Message::Same, effects);
        }
        if all_sent && link_state.unsure && link_state.received_digest == digest {
            self.agree(node);
        }
        let link_state =
            self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("the peer is linked");
        let settled = all_sent && link_state.settled();
        let differs = settled && link_state.received_digest != digest;
        link_state.differing = if differs { (link_state.differing + 1).min(2 * DIFFERING_MAX) } else { 0 };
        let again = link_state.overflowed && link_state.claims.len() < LINK_CLAIMS_MAX / 2;
        let differing = link_state.differing >= DIFFERING_MIN
            && (link_state.differing.is_power_of_two() || link_state.differing.is_multiple_of(DIFFERING_MAX));
        if again || differing {
            Gossip::send(link_state, Message::Resend, effects);
        }
    }

    /// Times out stalled pulls, so that their data is requested again, preferably from other peers.
    fn time_out(&mut self, node: NodeId, now: u64) {
        let before = now.saturating_sub(self.config.stall_ms);
        for log in self.works.stalled(before) {
            self.want_all(&log);
        }
        let peer = self.peers.get_mut(&node).expect("only linked peers have rounds");
        let mut link_state = peer.link_state.take().expect("only linked peers have rounds");
        for (id, pull) in link_state.pulls.iter_mut().filter(|(_, pull)| !pull.late) {
            if !pull.is_overdue(self.works.progress_at(&pull.request.log), self.config.stall_ms, now) {
                continue;
            }
            pull.late = true;
            self.works.broken(*id, &pull.request);
            let holding = match self.logs.number(&pull.request.log) {
                Some(number) => Some(peer.holding_mut(number)),
                None => link_state.claims.get_mut(&pull.request.log),
            };
            if let Some(holding) = holding {
                holding.fails(now);
            }
        }
        peer.link_state = Some(link_state);
    }
}

impl Pulling {
    /// `progress_at` is the time of the last progress of its log.
    fn is_overdue(&self, progress_at: u64, stall_ms: u64, now: u64) -> bool {
        let is_receiving = now.saturating_sub(self.advanced_at) <= stall_ms;
        let is_data = self.request.part == Part::Bodies && self.request.classes.common(ClassSet::ALWAYS).is_empty();
        let stalls = match (is_receiving, is_data) {
            (false, _) => 1,
            (true, false) => TRICKLING_ESSENTIAL_STALLS,
            (true, true) => TRICKLING_DATA_STALLS,
        };
        now.saturating_sub(self.since.max(progress_at)) > stall_ms.saturating_mul(stalls)
    }
}

impl LinkState {
    /// Whether nothing is needed from the peer and nothing is in progress.
    fn settled(&self) -> bool {
        let quiet = self.lacking.is_empty() && self.pulls.is_empty();
        quiet && !self.receiving_frontier && self.searches.is_empty() && self.doubts.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, Epoch, LogId};

    use super::*;
    use crate::types::Pull;

    /// Returns the first second at which a pull that receives bytes until `last_bytes_s` is overdue.
    fn overdue_at(part: Part, class: Class, last_bytes_s: u64) -> Option<u64> {
        let log = LogId { node: NodeId([1; 32]), epoch: Epoch([1; 16]) };
        (0..1_000).find(|&second| {
            let request = Pull { log, from: 0, until: 9, part, classes: ClassSet::one(class), bytes: 9 };
            let advanced_at = last_bytes_s.min(second) * 1_000;
            let pulling = Pulling { request, since: 0, advanced_at, late: false, overflowing: false };
            pulling.is_overdue(0, 15_000, second * 1_000)
        })
    }

    #[test]
    fn bytes_keep_a_pull_alive_but_not_for_ever() {
        assert_eq!(overdue_at(Part::Bodies, Class::Logs, 0), Some(16));
        assert_eq!(overdue_at(Part::Bodies, Class::Logs, 100), Some(116));
        assert_eq!(overdue_at(Part::Bodies, Class::Logs, u64::MAX), Some(601));
        assert_eq!(overdue_at(Part::Bodies, Class::Control, u64::MAX), Some(61));
        assert_eq!(overdue_at(Part::Blocks, Class::Logs, u64::MAX), Some(61));
    }
}
