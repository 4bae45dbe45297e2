//! Peer scoring: faults raise a penalty score, and a high score affects only the peer's own link.

use vigil_model::{Backoff, LogId, NodeId};

use crate::machine::Gossip;
use crate::peer::PeerScore;
use crate::types::{Fault, Goodbye, GossipEffect, Link};

/// Score at which the peer is disconnected.
const SCORE_MAX: u32 = 32;
/// The score decays by one per this interval.
const FORGIVE_MS: u64 = 30_000;
/// Cap on the score, so that the peer is accepted again after four decay steps. It may be the only peer that this node
/// knows.
const SCORE_WORST: u32 = SCORE_MAX + 3;
/// The pauses after grave faults.
const REST: Backoff = Backoff::doubling_ms(500, 64_000);
/// Faults of this weight back off the whole link, not only the affected log.
const SEVERE_WEIGHT: u32 = 4;

/// Returns the weight of a fault. It is low for what an honest node may do before it learns of a fork or removal, and
/// zero for what it does because it knows more than this node.
fn weight(fault: Fault) -> u32 {
    match fault {
        Fault::Signature | Fault::Cluster => 8,
        Fault::Root | Fault::Oversized | Fault::Malformed => 4,
        Fault::Chain | Fault::Replay | Fault::Member => 1,
        Fault::Holes => 0,
    }
}

impl PeerScore {
    /// Returns the current score.
    pub(crate) fn score(&self, now: u64) -> u32 {
        let forgiven = now.saturating_sub(self.score_at) / FORGIVE_MS;
        self.score.saturating_sub(u32::try_from(forgiven).unwrap_or(u32::MAX))
    }

    fn add(&mut self, fault: Fault, now: u64) {
        *self.faults.entry(fault).or_default() += 1;
        self.score = (self.score(now) + weight(fault)).min(SCORE_WORST);
        self.score_at = now;
        if weight(fault) >= SEVERE_WEIGHT {
            self.backoff_until = now + REST.pause_ms(self.score / SEVERE_WEIGHT);
        }
    }
}

impl Gossip {
    /// Whether a peer's score is so bad that no link to it is allowed.
    pub(crate) fn is_banned(&self, node: &NodeId, now: u64) -> bool {
        self.peers.get(node).is_some_and(|peer| peer.peer_score.score(now) >= SCORE_MAX)
    }

    pub(crate) fn refused(
        &mut self,
        link: Link,
        fault: Fault,
        at: Option<(LogId, u64)>,
        now: u64,
        effects: &mut Vec<GossipEffect>,
    ) {
        if let Some((log, seq)) = at {
            self.works.lost(&log, seq);
            self.want_all(&log);
        }
        let Some(node) = self.links.get(&link).copied() else { return };
        let number = at.and_then(|(log, _)| self.logs.number(&log));
        let peer = self.peers.get_mut(&node).expect("a link has its peer");
        // Only the node can tell later whether an erasure explains them.
        if fault != Fault::Holes {
            peer.peer_score.add(fault, now);
        }
        if let Some((log, seq)) = at {
            let holding = match number {
                Some(number) => Some(peer.holding_mut(number)),
                None => peer.link_state.as_mut().and_then(|link_state| link_state.claims.get_mut(&log)),
            };
            if let Some(holding) = holding {
                holding.fails(now);
            }
            if fault == Fault::Chain {
                self.chain_broken(node, log, seq, now, effects);
            }
        }
        if self.is_banned(&node, now) {
            effects.push(GossipEffect::HangUp { link, why: Goodbye::Faults });
        }
        self.plan_all(now, effects);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// It may be the only peer that a node knows, and a node that has just joined must still catch up.
    #[test]
    fn a_peer_that_sent_bad_blocks_is_asked_again_after_two_minutes() {
        let mut peer_score = PeerScore::default();
        (0..50).for_each(|n| peer_score.add(Fault::Signature, n));
        assert!(peer_score.score(1_000) >= SCORE_MAX, "it rests");
        let later = 50 + 120_000;
        assert!(peer_score.score(later) < SCORE_MAX && peer_score.backoff_until <= later, "{peer_score:?}");
        peer_score.add(Fault::Signature, later);
        assert!(peer_score.score(later) >= SCORE_MAX, "one more bad block, and it rests again");
    }
}
