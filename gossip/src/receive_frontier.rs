//! Processes the frontier messages received from a peer.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Hash, LogId, NodeId};

use crate::entry::{Entry, Fold, Frontier, Name, State};
use crate::limits::LINK_CLAIMS_MAX;
use crate::logs::Number;
use crate::machine::Gossip;
use crate::message::Message;
use crate::peer::{Holding, LinkState};
use crate::types::{Fault, GossipEffect, Link};

/// Minimum interval between two full frontiers from one peer. Senders use a longer one.
const WHOLE_MS: u64 = 500;
/// Maximum number of short names requested per message and per round.
pub(crate) const WHO_MAX: usize = 4_096;

impl Gossip {
    pub(crate) fn message(&mut self, link: Link, message: Message, now: u64, effects: &mut Vec<GossipEffect>) {
        let Some(peer) = self.peer_of(link) else { return };
        let node = peer.node;
        peer.last_heard = Some(now);
        let up = peer.up().is_some();
        match message {
            Message::Hello(hello) => self.on_hello(node, *hello, now, effects),
            _ if !up => self.refused(link, Fault::Malformed, None, now, effects),
            Message::Same => self.on_round_end(node, now),
            Message::Digest(digest) => {
                self.on_digest(node, digest);
                self.on_round_end(node, now);
            }
            // Handled by the node itself.
            Message::Pause | Message::Keeps { .. } | Message::Kept { .. } => {}
            Message::Ask => self.on_ask(node, effects),
            Message::Answer { blocks } => self.on_answer(node, blocks, now, effects),
            Message::Frontier(bytes) => match Frontier::unpack(&bytes) {
                Some(frontier) => self.on_frontier(node, frontier, now, effects),
                None => self.refused(link, Fault::Malformed, None, now, effects),
            },
            Message::Who(shorts) => {
                self.link_state(node).catch_up.names_requested();
                self.send_names(node, &shorts, effects);
            }
            Message::Unfold(shorts) => {
                self.link_state(node).catch_up.names_requested();
                self.unfold(node, &shorts, effects);
            }
            Message::Resend => self.resend(node, now, effects),
            Message::Probe { log, seq } => self.on_probe(link, log, seq, effects),
            Message::Probed { log, seq, hash } => self.on_probed(link, log, seq, hash, effects),
            Message::Show { log, seq } => self.on_show(link, log, seq, effects),
            Message::Shown { log, seq, header } => self.on_shown(link, log, seq, &header, now, effects),
            // Unverified claim: the other process's log is pulled like any other once a frontier lists it, and its
            // signature then provides the proof.
            Message::ClonedNode { log: _ } => {}
        }
    }

    fn on_digest(&mut self, node: NodeId, digest: Hash) {
        let ours = self.logs.refresh();
        let link_state = self.link_state(node);
        link_state.received_digest = digest;
        if digest == ours {
            link_state.differing = 0;
            if link_state.unsure {
                self.agree(node);
            }
        }
    }

    pub(crate) fn link_state(&mut self, node: NodeId) -> &mut LinkState {
        self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("the message came on it")
    }

    fn on_frontier(&mut self, node: NodeId, frontier: Frontier, now: u64, effects: &mut Vec<GossipEffect>) {
        if frontier.start && !self.start_receiving_frontier(node, now) {
            let link = self.link_state(node).link;
            return self.refused(link, Fault::Replay, None, now, effects);
        }
        let mut unknown = Vec::new();
        for entry in frontier.entries {
            let log = self.named(node, entry.name);
            match log {
                Some(log) => self.on_entry(node, &log, entry, now, effects),
                None => unknown.extend(short_of(entry.name)),
            }
        }
        self.on_folds(node, &frontier.folds, now, effects);
        if !unknown.is_empty() {
            self.link_state(node).catch_up.names_requested();
        }
        self.ask_names(node, unknown, effects);
        if frontier.end {
            self.finish_receiving_frontier(node, now, effects);
        }
        self.plan(node, now, effects);
    }

    fn named(&self, node: NodeId, name: Name) -> Option<LogId> {
        match name {
            Name::Full(log) => Some(log),
            Name::Short(short) => {
                let names = self.peers[&node].up().and_then(|link_state| link_state.names.as_ref())?;
                names.find(short).map(|number| self.logs.get(number).log)
            }
        }
    }

    /// Requests the full ids for these short names. Names already requested in this round, and those over the limit,
    /// are deferred to the next round, because the peer does not repeat an entry on its own.
    pub(crate) fn ask_names(&mut self, node: NodeId, unknown: Vec<u32>, effects: &mut Vec<GossipEffect>) {
        let link_state = self.link_state(node);
        let (mut later, mut now): (Vec<u32>, Vec<u32>) =
            unknown.into_iter().partition(|short| link_state.requested_names.contains(short));
        later.extend(now.split_off(now.len().min(WHO_MAX.saturating_sub(link_state.requested_names.len()))));
        if !now.is_empty() {
            let sent = Gossip::send(link_state, Message::Who(now.clone()), effects);
            if sent { link_state.requested_names.extend(now) } else { later.extend(now) }
        }
        later.truncate(WHO_MAX.saturating_sub(link_state.ask_later.len()));
        link_state.ask_later.extend(later);
    }

    /// Records what the peer holds of one log.
    fn on_entry(&mut self, node: NodeId, log: &LogId, entry: Entry, now: u64, effects: &mut Vec<GossipEffect>) {
        let gaps = (!entry.gaps.0.is_empty()).then(|| Box::new(entry.gaps));
        let number = self.logs.number(log);
        let peer = self.peers.get_mut(&node).expect("the message came from it");
        let holding = match number {
            Some(number) => peer.holding_mut(number),
            None => match claim(peer.link_state.as_mut().expect("linked"), log) {
                Some(holding) => holding,
                None => return,
            },
        };
        let grew = entry.state.blocks() > holding.blocks || gaps != holding.gaps;
        *holding = Holding {
            blocks: entry.state.blocks(),
            listed: entry.state.blocks(),
            known: true,
            sure: true,
            given: holding.given,
            named: true,
            gaps,
            backoff: if grew { None } else { holding.backoff.take() },
        };
        if let Some(number) = number {
            self.compare(node, number, entry.state, now, effects);
            self.report_copies(node, number, effects);
        }
        self.want(node, log);
    }

    /// Checks that the local and the peer's copies of a log can belong to the same chain.
    fn compare(&mut self, node: NodeId, number: Number, theirs: State, now: u64, effects: &mut Vec<GossipEffect>) {
        let held = self.logs.get(number);
        let log = held.log;
        let link_state = self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("linked");
        let names = link_state.names.as_ref().expect("received after the greeting");
        let ours = held.state(|hash| names.hash(hash));
        let (State::Grows { blocks, hash }, State::Grows { blocks: here, hash: our_hash }) = (theirs, ours) else {
            return;
        };
        if blocks == 0 || blocks > here {
            return;
        }
        if blocks < here {
            link_state.doubt(log, blocks - 1, hash);
        } else if hash != our_hash {
            self.search(node, log, blocks - 1, now, effects);
        }
    }

    fn on_folds(&mut self, node: NodeId, folds: &[Fold], now: u64, effects: &mut Vec<GossipEffect>) {
        if folds.is_empty() {
            return;
        }
        let names = self.link_state(node).names.clone().expect("received after the greeting");
        let nodes: BTreeMap<u32, NodeId> =
            self.logs.nodes().into_iter().map(|node| (names.node(&node), node)).collect();
        let mut differing = Vec::new();
        for fold in folds {
            let author = nodes.get(&fold.node).copied();
            let ours = author.map(|author| self.logs.fold(author));
            let equal = ours.is_some_and(|(count, root)| count == fold.logs && names.hash(&root) == fold.root);
            let closed: Vec<Number> = author.map_or_else(Vec::new, |author| self.closed(author));
            closed.into_iter().for_each(|number| self.on_fold(node, number, equal, now));
            if !equal {
                differing.push(fold.node);
            }
        }
        differing.truncate(WHO_MAX);
        if !differing.is_empty() {
            self.link_state(node).catch_up.names_requested();
            Gossip::send(self.link_state(node), Message::Unfold(differing), effects);
        }
    }

    fn closed(&self, author: NodeId) -> Vec<Number> {
        self.logs.closed(author).map(|(number, _)| number).collect()
    }

    /// Handles a locally closed log: either the peer's copy is equal, or both sides exchange its entry soon.
    fn on_fold(&mut self, node: NodeId, number: Number, equal: bool, now: u64) {
        let log = self.logs.get(number).log;
        let blocks = self.logs.get(number).blocks();
        let peer = self.peers.get_mut(&node).expect("the message came from it");
        let holding = peer.holding_mut(number);
        holding.known = true;
        if equal {
            // A node that lacks a body of a closed log does not include that log in the summary entry.
            holding.blocks = blocks;
            holding.listed = blocks;
            holding.gaps = None;
            holding.sure = true;
            self.want(node, &log);
        } else if let Some(link_state) = &mut peer.link_state {
            link_state.dirty.insert(number);
            link_state.soon(now);
        }
    }

    /// Starts receiving a full frontier. That requires a pass over all logs, so it is rejected if repeated too often.
    fn start_receiving_frontier(&mut self, node: NodeId, now: u64) -> bool {
        let link_state = self.link_state(node);
        if link_state.whole_at.is_some_and(|at| now < at + WHOLE_MS) {
            return false;
        }
        link_state.whole_at = Some(now);
        let peer = self.peers.get_mut(&node).expect("the message came from it");
        peer.holdings.iter_mut().for_each(|holding| {
            holding.known = false;
            holding.sure = false;
            holding.listed = 0;
        });
        let link_state = peer.link_state.as_mut().expect("the message came on it");
        link_state.claims.clear();
        link_state.lacking.clear();
        link_state.backfillable.clear();
        link_state.overflowed = false;
        link_state.receiving_frontier = true;
        link_state.unsure = true;
        true
    }

    /// After a full frontier, the peer does not hold the logs that it did not list. After a reply to ours, the unlisted
    /// logs are as we reported them.
    fn finish_receiving_frontier(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        let whole = std::mem::take(&mut self.link_state(node).receiving_frontier);
        if !whole {
            return self.agree(node);
        }
        let peer = self.peers.get_mut(&node).expect("the message came from it");
        let mut link_state = peer.link_state.take().expect("the message came on it");
        let mut ahead = BTreeSet::new();
        for (number, held) in self.logs.iter().filter(|(_, held)| held.blocks() > 0) {
            let holding = peer.holding_mut(number);
            if !holding.known {
                *holding = Holding { known: true, ..Holding::default() };
            }
            // Send the logs in which this node is ahead now, and the rest in the next round: that keeps them from
            // delaying data, and most will have grown by then.
            let gaps = !held.gaps(self.config.interest.follows(&self.config.me, &held.log.node)).0.is_empty();
            if holding.blocks != held.blocks() || gaps || link_state.dirty.contains(&number) {
                link_state.dirty.insert(number);
            }
            if holding.blocks < held.blocks() {
                ahead.insert(number);
            }
        }
        let leads = link_state.waits_until.take().is_none();
        link_state.replies |= !leads;
        peer.link_state = Some(link_state);
        let _ = now;
        self.send_changes_now(node, ahead, effects);
    }

    /// Converts peers' claims into holdings when a claimed log is added to the table.
    pub(crate) fn claims_become(&mut self, number: Number, log: &LogId) {
        for peer in self.peers.values_mut() {
            let Some(link_state) = &mut peer.link_state else { continue };
            if let Some(names) = &mut link_state.names {
                names.add(number, log);
            }
            if let Some(claim) = link_state.claims.remove(log) {
                *peer.holding_mut(number) = claim;
            }
        }
    }
}

fn short_of(name: Name) -> Option<u32> {
    match name {
        Name::Short(short) => Some(short),
        Name::Full(_) => None,
    }
}

/// Returns the slot for a peer's claim about a locally unknown log, or `None` if it has too many claims.
pub(crate) fn claim<'a>(link_state: &'a mut LinkState, log: &LogId) -> Option<&'a mut Holding> {
    if link_state.claims.len() >= LINK_CLAIMS_MAX && !link_state.claims.contains_key(log) {
        link_state.overflowed = true;
        return None;
    }
    Some(link_state.claims.entry(*log).or_default())
}
