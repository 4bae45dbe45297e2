//! Live replication: announces blocks as soon as they are durable, and handles peers' announcements.

use std::collections::BTreeMap;

use vigil_model::{ClassSet, Hash, LogId, NodeId};

use crate::entry::BLOCKS_MAX;
use crate::limits::{LINK_ANNOUNCE_BYTES_MAX, LINK_EAGER_BYTES_MAX};
use crate::logs::{Held, Number};
use crate::machine::Gossip;
use crate::peer::Peer;
use crate::receive_frontier::claim;
use crate::types::{Fault, GossipEffect, Link, LogView};

/// With fewer links than this, every peer is notified directly.
const LINKS_DIRECT: usize = 16;
/// Usual maximum wire size of a header, for the link's byte accounting.
const HEADER_BYTES: usize = 1_024;
/// A peer that is more blocks behind than this has no use for the newest header.
const HEADER_USEFUL: u64 = 64;

impl Gossip {
    pub(crate) fn log(
        &mut self,
        log: LogId,
        view: LogView,
        newest_bytes: u32,
        from: Option<NodeId>,
        now: u64,
        effects: &mut Vec<GossipEffect>,
    ) {
        let before = self.logs.find(&log).map_or(0, Held::blocks);
        let (number, new) = self.logs.set(log, view);
        if new {
            self.claims_become(number, &log);
        }
        let held = self.logs.get(number);
        self.works.settled(held, now);
        let blocks = held.blocks();
        let stepped = held.blocks() == before + 1;
        let own = from.is_none() && log == self.config.log;
        let notified = if own && stepped { self.announce(number, newest_bytes, effects) } else { Vec::new() };
        for node in self.linked() {
            if !notified.contains(&node) {
                self.mark_dirty(node, number, &log, blocks, from, now);
            }
            self.want(node, &log);
            self.plan_log(node, &log, now, effects);
        }
    }

    /// Marks a log as changed for a peer, and schedules the notification.
    fn mark_dirty(&mut self, node: NodeId, number: Number, log: &LogId, blocks: u64, from: Option<NodeId>, now: u64) {
        let ack = self.config.ack_ms;
        let relay = self.config.relay_ms;
        let Some(peer) = self.peers.get_mut(&node) else { return };
        let knows = peer.holding(number).is_some_and(|holding| holding.known && holding.blocks >= blocks);
        let Some(link_state) = &mut peer.link_state else { return };
        link_state.dirty.insert(number);
        if log.node == node {
            link_state.soon(now + ack);
        } else if !knows && from != Some(node) {
            link_state.soon(now + relay);
        }
    }

    fn plan_log(&mut self, node: NodeId, log: &LogId, now: u64, effects: &mut Vec<GossipEffect>) {
        let wanted = |peer: &Peer| {
            peer.up()
                .is_some_and(|link_state| link_state.lacking.contains(log) || link_state.backfillable.contains(log))
        };
        if wanted(&self.peers[&node]) {
            self.plan(node, now, effects);
        }
    }

    /// Announces the newest block of this node's log. Returns the peers that need no further notification.
    fn announce(&mut self, number: Number, newest_bytes: u32, effects: &mut Vec<GossipEffect>) -> Vec<NodeId> {
        let held = self.logs.get(number);
        let log = held.log;
        let seq = held.blocks() - 1;
        let lacks = held.lacks(ClassSet::ALL);
        let newest_bytes = newest_bytes as usize;
        let (nodes, flood) = self.direct_recipients(seq);
        let mut notified = Vec::new();
        let mut groups: BTreeMap<(ClassSet, u32), Vec<Link>> = BTreeMap::new();
        for node in nodes {
            let classes = self.peer_fetches(&self.peers[&node], &log.node).common(ClassSet::ALL);
            let peer = self.peers.get_mut(&node).expect("a link has its peer");
            if let Some((link, eager, bytes)) = peer.offer(classes, number, seq, newest_bytes, self.config.eager_bytes)
            {
                groups.entry((eager, bytes)).or_default().push(link);
                notified.push(node);
            }
        }
        for ((eager, bytes), links) in groups {
            effects.push(GossipEffect::Announce { links, log, seq, eager, bytes, flood });
        }
        if lacks { Vec::new() } else { notified }
    }

    /// Selects the peers to notify directly: all links, or a rotating subset of about the square root of the number of
    /// members. The rest learn of the block through gossipsub, or slightly later from those peers and from this node.
    fn direct_recipients(&self, seq: u64) -> (Vec<NodeId>, bool) {
        let nodes = self.linked();
        if nodes.len() < LINKS_DIRECT {
            return (nodes, false);
        }
        let count = self.authors.len().max(nodes.len()).isqrt().clamp(1, nodes.len());
        let first = (seq as usize).wrapping_mul(count) % nodes.len();
        let chosen = nodes.iter().cycle().skip(first).take(count).copied().collect();
        (chosen, self.config.gossipsub)
    }

    #[allow(clippy::too_many_arguments, reason = "the fields of one event")]
    pub(crate) fn announced(
        &mut self,
        link: Link,
        log: LogId,
        seq: u64,
        hash: &Hash,
        taken: bool,
        now: u64,
        effects: &mut Vec<GossipEffect>,
    ) {
        let number = self.logs.number(&log);
        let Some(peer) = self.peer_of(link) else { return };
        let node = peer.node;
        peer.last_heard = Some(now);
        if seq >= BLOCKS_MAX - 1 || peer.up().is_none() {
            return self.refused(link, Fault::Malformed, None, now, effects);
        }
        peer.has_up_to(number, &log, seq);
        if taken {
            self.works.take(log, seq, now);
            return self.want_all(&log);
        }
        let ours = number.and_then(|number| self.logs.get(number).head);
        if ours.is_some_and(|(head, ours)| head == seq && ours != *hash) {
            self.search(node, log, seq, now, effects);
        }
        self.want(node, &log);
        self.plan_log(node, &log, now, effects);
    }
}

impl Peer {
    /// Decides whether and how to send a new block to this peer. Returns the link, the bodies to include and the bytes
    /// to account.
    fn offer(
        &mut self,
        classes: ClassSet,
        number: Number,
        seq: u64,
        newest_bytes: usize,
        eager_bytes: usize,
    ) -> Option<(Link, ClassSet, u32)> {
        let holding = self.holding(number).cloned().unwrap_or_default();
        let link_state = self.link_state.as_mut().filter(|link_state| {
            link_state.up() && link_state.sending_from.is_none() && link_state.waits_until.is_none()
        })?;
        let reaches = holding.blocks.max(holding.given);
        let whole = HEADER_BYTES + newest_bytes;
        let small = newest_bytes <= eager_bytes && link_state.queued + whole <= LINK_EAGER_BYTES_MAX;
        let eager = small && reaches >= seq;
        let useful = reaches + HEADER_USEFUL >= seq && link_state.queued + HEADER_BYTES <= LINK_ANNOUNCE_BYTES_MAX;
        if !eager && !useful {
            return None;
        }
        let bytes = if eager { whole } else { HEADER_BYTES };
        link_state.queued += bytes;
        let link = link_state.link;
        let holding = self.holding_mut(number);
        holding.given = if eager { seq + 1 } else { holding.given };
        Some((link, if eager { classes } else { ClassSet::NONE }, bytes as u32))
    }

    /// Records that the peer announced a block, and so holds the log up to it.
    pub(crate) fn has_up_to(&mut self, number: Option<Number>, log: &LogId, seq: u64) {
        let holding = match number {
            Some(number) => Some(self.holding_mut(number)),
            None => self.link_state.as_mut().and_then(|link_state| claim(link_state, log)),
        };
        if let Some(holding) = holding {
            if holding.blocks < seq + 1 || !holding.known {
                holding.backoff = None;
            }
            holding.blocks = holding.blocks.max(seq + 1);
            holding.known = true;
            holding.named = true;
        }
    }
}
