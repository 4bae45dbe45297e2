//! Tracks which bodies of this node's own logs the peers have reported as durably stored.

use std::ops::Range;

use vigil_model::ranges::{Ranges, subtract};
use vigil_model::{Class, LogId, NodeId};

use crate::entry::Name;
use crate::machine::Gossip;
use crate::peer::Peer;
use crate::types::{Bound, GossipEffect};

impl Gossip {
    /// Returns the first seq from `from` on whose body of `class` no peer selected by `counts` has reported holding. A
    /// peer's report remains valid while it is disconnected. Limited to the local blocks that count.
    pub fn held_until(&self, log: &LogId, class: Class, from: u64, counts: impl Fn(&NodeId) -> bool) -> u64 {
        let Some(number) = self.logs.number(log) else { return from };
        let end = self.logs.get(number).blocks();
        if from >= end {
            return from;
        }
        let sure = |peer: &&Peer| counts(&peer.node) && self.counts_as_copy(peer) && peer.follows(&log.node).has(class);
        let holdings = self.peers.values().filter(sure).filter_map(|peer| peer.holding(number));
        let mut nowhere: Ranges = std::iter::once(from..end).collect();
        for holding in holdings.filter(|holding| holding.sure) {
            let there = holding.has(class, &nowhere);
            nowhere = subtract(&nowhere, &there);
        }
        nowhere.first().map_or(end, |range| range.start)
    }

    /// Returns the seq below which a peer is known to have dropped all bodies of `class`; `u64::MAX` if it does not
    /// replicate them at all.
    pub fn dropped_below(&self, peer: &NodeId, log: &LogId, class: Class) -> u64 {
        let Some(peer) = self.peers.get(peer).filter(|peer| peer.log.is_some() && !self.is_forked(peer)) else {
            return 0;
        };
        if !peer.follows(&log.node).has(class) {
            return u64::MAX;
        }
        let holding = self.logs.number(log).and_then(|number| peer.holding(number));
        let Some(gaps) = holding.and_then(|holding| holding.gaps.as_ref()) else { return 0 };
        let front = gaps.of(class).first().filter(|gap| gap.start == 0);
        front.map_or(0, |gap| gap.end.min(gaps.floor(class)))
    }

    /// Returns the seq below which a peer has deleted on purpose whatever it lacks of `class`, and will not fetch it.
    pub fn settled_with(&self, peer: &NodeId, log: &LogId, class: Class) -> u64 {
        let holding = self.peers.get(peer).and_then(|peer| peer.holding(self.logs.number(log)?));
        holding.and_then(|holding| holding.gaps.as_ref()).map_or(0, |gaps| gaps.floor(class))
    }

    /// Like [`Gossip::settled_with`], for this node.
    pub fn settled_here(&self, log: &LogId, class: Class) -> u64 {
        self.logs.find(log).map_or(0, |held| held.settled(class))
    }

    /// Returns the blocks of a log whose bodies of `class` a peer holds, as it reported or as inferred from equal
    /// frontiers. A restricted peer is believed only about its own logs.
    pub fn bodies_with(&self, peer: &NodeId, log: &LogId, class: Class) -> Vec<Range<u64>> {
        let is_believed = *peer == log.node || !self.restrictions.is_restricted(peer);
        if is_believed { self.bodies_claimed_by(peer, log, class) } else { Vec::new() }
    }

    /// Like [`Gossip::bodies_with`], but only what a linked peer has reported itself. See [`crate::Event::Confirm`].
    pub fn confirmed_with(&self, peer: &NodeId, log: &LogId, class: Class) -> Vec<Range<u64>> {
        let linked = self.peers.get(peer).filter(|peer| peer.up().is_some());
        let holding = linked.and_then(|peer| peer.holding(self.logs.number(log)?));
        if holding.is_some_and(|holding| holding.sure) { self.bodies_with(peer, log, class) } else { Vec::new() }
    }

    /// Like [`Gossip::bodies_with`], whatever the peer's role.
    pub(crate) fn bodies_claimed_by(&self, peer: &NodeId, log: &LogId, class: Class) -> Vec<Range<u64>> {
        let counts = |peer: &&Peer| !self.is_forked(peer) && peer.follows(&log.node).has(class);
        let peer = self.peers.get(peer).filter(counts);
        let holding = peer.and_then(|peer| peer.holding(self.logs.number(log)?));
        holding.map_or_else(Vec::new, |holding| holding.has(class, std::slice::from_ref(&(0..holding.blocks))))
    }

    /// Returns the number of blocks of a log whose headers a peer has received.
    pub fn blocks_with(&self, peer: &NodeId, log: &LogId) -> u64 {
        let peer = self.peers.get(peer).filter(|peer| !self.is_forked(peer));
        let holding = peer.and_then(|peer| peer.holding(self.logs.number(log)?));
        holding.filter(|holding| holding.known).map_or(0, |holding| holding.blocks)
    }

    /// Whether this node may rely on what a peer says it stores.
    pub(crate) fn counts_as_copy(&self, peer: &Peer) -> bool {
        !self.is_forked(peer) && !self.restrictions.is_restricted(&peer.node)
    }

    /// Whether the log that a peer writes is known to be forked. Two processes then share its identity, and one may
    /// lack what the other holds.
    pub(crate) fn is_forked(&self, peer: &Peer) -> bool {
        let held = peer.log.and_then(|log| self.logs.find(&log));
        held.is_some_and(|held| matches!(held.bound, Bound::Frozen(_)))
    }

    /// Requests the state of a log from each linked peer that has not reported it on this link.
    pub(crate) fn confirm(&mut self, log: &LogId, effects: &mut Vec<GossipEffect>) {
        let Some(number) = self.logs.number(log) else { return };
        for node in self.linked() {
            let confirmed = self.peers[&node].holding(number).is_some_and(|holding| holding.sure);
            if !confirmed {
                self.ask_holding(node, log, effects);
            }
        }
    }

    /// Asks a peer what it holds of a locally known log.
    pub(crate) fn ask_holding(&mut self, node: NodeId, log: &LogId, effects: &mut Vec<GossipEffect>) {
        let Some(number) = self.logs.number(log) else { return };
        let Some(names) = self.peers[&node].up().and_then(|link_state| link_state.names.as_ref()) else { return };
        if let Name::Short(short) = names.name(number, log) {
            self.ask_names(node, vec![short], effects);
        }
    }
}

#[cfg(test)]
mod tests;
