//! Link setup and teardown: the greeting, which side sends its frontier first, and detection of cloned nodes.

use vigil_model::{ClassSet, Hash, LogId, NodeId};

use crate::limits::PEERS_MAX;
use crate::machine::Gossip;
use crate::message::{ASK_SINCE, Hello, Message, PROTOCOL, VERSION_BYTES_MAX};
use crate::names::{Names, nonce};
use crate::peer::{Holding, LinkState, Peer};
use crate::types::{Fault, Goodbye, GossipEffect, Link};

const INSTANCE_DOMAIN: &str = "vigil gossip instance v1";
/// Number of a peer's former instances that are remembered, to detect one returning.
const FORMER_MAX: usize = 4;

/// Returns the hash of the instance number that peers see. The number itself seeds the nonces.
pub(crate) fn shown(instance: u64) -> u64 {
    let hash = Hash::of(INSTANCE_DOMAIN, &instance.to_le_bytes());
    u64::from_le_bytes(*hash.0.first_chunk().expect("32 bytes are at least 8"))
}

impl Gossip {
    pub(crate) fn connected(&mut self, link: Link, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        if self.stopped || self.links.contains_key(&link) {
            return;
        }
        if let Some(old) =
            self.peers.get(&node).and_then(|peer| peer.link_state.as_ref()).map(|link_state| link_state.link)
        {
            effects.push(GossipEffect::HangUp { link: old, why: Goodbye::Replaced });
            self.disconnected(old, now, effects);
        }
        self.make_place(&node);
        if self.is_banned(&node, now) {
            effects.push(GossipEffect::HangUp { link, why: Goodbye::Faults });
            return;
        }
        self.links_made += 1;
        let nonce = nonce(self.config.instance, &self.config.me, self.links_made);
        let greeted = (self.logs.refresh(), self.logs.blocks());
        let hello = self.hello(nonce, greeted);
        let mut link_state = LinkState::new(link, nonce, greeted, now);
        link_state.round_at = now + self.config.frontier_ms;
        link_state.audit_at = now + self.config.audit_ms;
        Gossip::send(&mut link_state, Message::Hello(Box::new(hello)), effects);
        let peer = self.peers.entry(node).or_insert_with(|| Peer::new(node));
        peer.link_state = Some(link_state);
        peer.last_heard = Some(now);
        for holding in &mut peer.holdings {
            holding.known = false;
            holding.sure = false;
            holding.named = false;
            holding.given = 0;
            holding.listed = 0;
        }
        self.links.insert(link, node);
    }

    /// Evicts the least recently seen disconnected peer if there are too many peers.
    fn make_place(&mut self, node: &NodeId) {
        if self.peers.len() < PEERS_MAX || self.peers.contains_key(node) {
            return;
        }
        let absent = self.peers.values().filter(|peer| peer.link_state.is_none());
        if let Some(oldest) = absent.min_by_key(|peer| peer.last_heard).map(|peer| peer.node) {
            self.peers.remove(&oldest);
        }
    }

    fn hello(&self, nonce: [u8; 16], greeted: (Hash, u64)) -> Hello {
        let mut version = self.config.version.clone();
        while version.len() > VERSION_BYTES_MAX {
            version.pop();
        }
        Hello {
            protocol: PROTOCOL,
            instance: shown(self.config.instance),
            log: self.config.log,
            nonce,
            interest: self.config.interest.clone(),
            digest: greeted.0,
            blocks: greeted.1,
            version,
        }
    }

    pub(crate) fn disconnected(&mut self, link: Link, now: u64, effects: &mut Vec<GossipEffect>) {
        let Some(node) = self.links.remove(&link) else { return };
        let peer = self.peers.get_mut(&node).expect("a link has its peer");
        let link_state = peer.link_state.take().expect("the link was known");
        self.serves -= link_state.serves.len();
        link_state.pulls.iter().for_each(|(id, pull)| self.works.broken(*id, &pull.request));
        self.lookups.forget(link);
        self.plan_all(now, effects);
    }

    pub(crate) fn on_hello(&mut self, node: NodeId, hello: Hello, now: u64, effects: &mut Vec<GossipEffect>) {
        let me = self.config.me;
        let instance = shown(self.config.instance);
        let peer = self.peers.get_mut(&node).expect("a link has its peer");
        let link_state = peer.link_state.as_mut().expect("the message came on it");
        let link = link_state.link;
        if link_state.up() || hello.check().is_err() {
            return self.refused(link, Fault::Malformed, None, now, effects);
        }
        if !hello.speaks() {
            effects.push(GossipEffect::HangUp { link, why: Goodbye::Version });
            return;
        }
        if node == me {
            // The transport has authenticated the other end with this node's own key.
            if hello.instance != instance {
                effects.push(GossipEffect::ClonedNode { link });
            }
            effects.push(GossipEffect::HangUp { link, why: Goodbye::ClonedNode });
            return;
        }
        if self.restrictions.excludes(hello.protocol.1) {
            peer.version = hello.version;
            effects.push(GossipEffect::HangUp { link, why: Goodbye::Version });
            return self.disconnected(link, now, effects);
        }
        link_state.names = Some(Names::new([(me, link_state.nonce), (node, hello.nonce)], &self.logs));
        link_state.received_digest = hello.digest;
        link_state.protocol = hello.protocol.1;
        link_state.catch_up.supported = hello.protocol.1 >= ASK_SINCE;
        let (digest, blocks) = link_state.greeted;
        let theirs = (hello.blocks, node);
        let cloned_node =
            peer.instance_seen(hello.instance).then_some(peer.log).flatten().filter(|log| *log != hello.log);
        peer.interest = hello.interest;
        peer.version = hello.version;
        peer.log = Some(hello.log);
        if let Some(log) = cloned_node
            && let Some(link_state) = &mut peer.link_state
        {
            Gossip::send(link_state, Message::ClonedNode { log }, effects);
        }
        if digest == hello.digest {
            self.agree(node);
        } else if (blocks, me) > theirs {
            self.start_full_frontier(node, now, effects);
        } else {
            let wait = now + 2 * self.config.frontier_ms;
            let link_state = self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("still linked");
            link_state.waits_until = Some(wait);
        }
        self.ask(node, now, effects);
        self.plan(node, now, effects);
    }

    /// Handles equal frontiers: the peer is assumed to hold the same blocks as this node.
    pub(crate) fn agree(&mut self, node: NodeId) {
        let peer = self.peers.get_mut(&node).expect("a link has its peer");
        let mut link_state = peer.link_state.take().expect("only linked peers agree");
        let mut unsure = false;
        for (number, held) in self.logs.iter() {
            let dirty = link_state.dirty.contains(&number);
            let holding = peer.holding_mut(number);
            unsure |= dirty && !holding.known;
            if !dirty && !holding.known {
                *holding = Holding { blocks: held.blocks(), known: true, ..Holding::default() };
            }
            let follows = self.config.interest.follows(&self.config.me, &held.log.node);
            if !held.gaps(follows).0.is_empty() {
                link_state.dirty.insert(number);
            }
        }
        // Logs that changed in the meantime are evaluated in the next round with equal digests.
        link_state.unsure = unsure;
        peer.link_state = Some(link_state);
        // The headers are the same, but the peer may have bodies that are missing here.
        let lacking = self.logs.iter().filter(|(_, held)| held.lacks(ClassSet::ALL));
        let lacking: Vec<LogId> = lacking.map(|(_, held)| held.log).collect();
        lacking.iter().for_each(|log| self.want(node, log));
    }
}

impl Peer {
    /// Records the peer's process instance. Returns true if an earlier one has returned, which means that two are
    /// running.
    fn instance_seen(&mut self, instance: u64) -> bool {
        let before = self.instance.replace(instance);
        let Some(before) = before.filter(|before| *before != instance) else { return false };
        self.former.push_back(before);
        if self.former.len() > FORMER_MAX {
            self.former.pop_front();
        }
        self.runs_twice = self.former.contains(&instance);
        self.runs_twice
    }
}
