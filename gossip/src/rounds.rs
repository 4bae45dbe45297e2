//! Timer-driven work: the periodic round on each link, early change notifications and timeouts.

use vigil_model::NodeId;

use crate::limits::LINK_CLAIMS_MAX;
use crate::machine::Gossip;
use crate::message::Message;
use crate::peer::LinkState;
use crate::types::{Goodbye, GossipEffect};

/// Number of rounds after which frontiers that should agree are resent. The interval doubles each time, up to the
/// maximum.
const DIFFERING_MIN: u32 = 4;
const DIFFERING_MAX: u32 = 64;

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
        let asked = link_state.ask(now, effects);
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
        for (id, pull) in link_state.pulls.iter_mut().filter(|(_, pull)| !pull.late && pull.since < before) {
            if self.works.progress_at(&pull.request.log) >= before {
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

impl LinkState {
    /// Whether nothing is needed from the peer and nothing is in progress.
    fn settled(&self) -> bool {
        let quiet = self.lacking.is_empty() && self.pulls.is_empty();
        quiet && !self.receiving_frontier && self.searches.is_empty() && self.doubts.is_empty()
    }
}
