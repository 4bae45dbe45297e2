//! Checks that every buffer of the state machine is within its limit. For tests and simulations.

use crate::catch_up::MARKS_MAX;
use crate::limits::{
    GAPS_REPORTED_MAX, LINK_CLAIMS_MAX, LINK_CREDIT_BYTES_MAX, LINK_LOOKUPS_MAX, LINK_PULLS_MAX, LINK_QUEUE_BYTES_MAX,
    LINK_SEARCHES_MAX, LINK_SERVES_MAX, PEERS_MAX, SERVES_MAX,
};
use crate::machine::Gossip;
use crate::peer::{DOUBTS_MAX, Holding, LinkState, Peer};
use crate::receive_frontier::WHO_MAX;

impl Gossip {
    /// Panics if a buffer exceeds its limit or the state is inconsistent. Inspects everything, so use it only in tests
    /// and simulations.
    pub fn check_limits(&self) {
        assert!(self.peers.len() <= PEERS_MAX + self.links.len(), "peers");
        assert!(self.serves <= SERVES_MAX, "answers under way");
        let link_states = || self.peers.values().filter_map(|peer| peer.link_state.as_ref());
        assert_eq!(
            self.serves,
            link_states().map(|link_state| link_state.serves.len()).sum::<usize>(),
            "answers are counted once"
        );
        assert_eq!(link_states().count(), self.links.len(), "each link has its peer");
        for (link, node) in &self.links {
            assert!(
                self.peers[node].link_state.as_ref().is_some_and(|link_state| link_state.link == *link),
                "each link has its peer"
            );
        }
        assert!(self.lookups.waiting() <= LINK_LOOKUPS_MAX * self.links.len(), "headers looked up");
        self.peers.values().for_each(|peer| self.check_peer(peer));
    }

    fn check_peer(&self, peer: &Peer) {
        assert!(peer.holdings.len() <= self.logs.len(), "what a peer holds of logs that are here");
        peer.holdings.iter().for_each(check_holding);
        assert!(peer.former.len() <= 8 && peer.peer_score.faults.len() <= 8, "what is remembered of a peer");
        let Some(link_state) = &peer.link_state else { return };
        check_link_state(link_state);
        assert!(link_state.dirty.len() <= self.logs.len(), "changed logs to send");
        assert!(link_state.agreed.len() <= self.logs.len(), "logs compared up to their fork");
        let wanted = self.logs.len() + link_state.claims.len();
        assert!(link_state.lacking.len() <= wanted && link_state.backfillable.len() <= wanted, "what is wanted");
    }
}

fn check_link_state(link_state: &LinkState) {
    assert!(link_state.queued <= LINK_QUEUE_BYTES_MAX, "bytes given to a link");
    assert!(link_state.pulls.len() <= LINK_PULLS_MAX, "pulls");
    assert!(link_state.credit_with_late() <= LINK_CREDIT_BYTES_MAX as u64, "byte credit");
    assert!(link_state.serves.len() <= LINK_SERVES_MAX, "answers");
    assert!(link_state.claims.len() <= LINK_CLAIMS_MAX, "claims");
    link_state.claims.values().for_each(check_holding);
    assert!(link_state.searches.len() <= LINK_SEARCHES_MAX, "searches");
    assert!(link_state.catch_up.marks.len() <= MARKS_MAX, "marks");
    assert!(link_state.doubts.len() <= DOUBTS_MAX, "doubts");
    assert!(link_state.lookups <= LINK_LOOKUPS_MAX, "headers looked up");
    assert!(link_state.requested_names.len() <= WHO_MAX && link_state.ask_later.len() <= WHO_MAX, "names asked for");
}

fn check_holding(holding: &Holding) {
    let gaps = holding.gaps.iter().flat_map(|gaps| &gaps.0);
    gaps.for_each(|(_, ranges)| assert!(ranges.len() <= GAPS_REPORTED_MAX, "gaps"));
}
