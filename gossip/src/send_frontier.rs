//! Sends this node's frontier to a peer: only the changes, or all of it if the two differ.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{ClassSet, NodeId};

use crate::entry::{Entry, Fold, Frontier, Name, PACK_BYTES};
use crate::limits::GOSSIP_MESSAGE_BYTES_MAX;
use crate::logs::{Held, Number};
use crate::machine::Gossip;
use crate::message::Message;
use crate::names::Names;
use crate::peer::LinkState;
use crate::types::GossipEffect;

/// Maximum size of the entries in one message. The remainder is reserved for summaries of closed epochs.
const PAGE_BYTES: usize = PACK_BYTES / 2;
/// Maximum size of one node's summary.
const FOLD_BYTES: usize = 24;
/// Maximum number of nodes whose closed epochs are summarized. The others are sent individually.
const FOLDS_MAX: usize = (PACK_BYTES - PAGE_BYTES) / FOLD_BYTES;
/// Minimum interval between resends of the full frontier.
const RESEND_MS: u64 = 5_000;

/// The entries of one message: short names in sorted order, then full ids.
#[derive(Default)]
struct Page {
    shorts: BTreeMap<u32, Entry>,
    fulls: Vec<Entry>,
    bytes: usize,
}

impl Page {
    fn push(&mut self, entry: Entry) {
        self.bytes += entry.cost();
        match entry.name {
            Name::Short(short) => drop(self.shorts.insert(short, entry)),
            Name::Full(_) => self.fulls.push(entry),
        }
    }

    fn full(&self) -> bool {
        self.bytes >= PAGE_BYTES
    }

    fn frontier(self, start: bool, end: bool, folds: Vec<Fold>) -> Message {
        let entries = self.shorts.into_values().chain(self.fulls).collect();
        Message::Frontier(Frontier { start, end, entries, folds }.pack())
    }
}

/// Builds the frontier entry of a log.
fn entry(name: Name, held: &Held, names: &Names, follows: ClassSet) -> Entry {
    let gaps = held.gaps(follows).with_floors(|class| held.settled(class));
    Entry { name, state: held.state(|hash| names.hash(hash)), gaps }
}

impl Gossip {
    /// Returns the summary of each node's closed epochs, by short name. Omits nodes with absent bodies in closed
    /// epochs, because a summary cannot express gaps.
    fn folds(&self, names: &Names) -> BTreeMap<u32, (NodeId, Fold)> {
        let mut folds = BTreeMap::new();
        for node in self.logs.nodes() {
            let follows = self.follows(&node);
            let whole = self.logs.closed(node).all(|(_, held)| held.gaps(follows).0.is_empty());
            let (logs, root) = self.logs.fold(node);
            let short = names.node(&node);
            if logs > 0 && whole && folds.len() < FOLDS_MAX {
                folds.entry(short).or_insert((node, Fold { node: short, logs, root: names.hash(&root) }));
            }
        }
        folds
    }
}

impl Gossip {
    /// Starts sending the full frontier.
    pub(crate) fn start_full_frontier(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        let link_state =
            self.peers.get_mut(&node).and_then(|peer| peer.link_state.as_mut()).expect("the peer is linked");
        link_state.dirty.clear();
        link_state.soon_at = None;
        link_state.waits_until = None;
        link_state.replies = false;
        link_state.sending_from = Some(0);
        link_state.resent_at = Some(now);
        self.continue_full_frontier(node, now, effects);
    }

    /// Continues sending the full frontier while the link has capacity.
    pub(crate) fn continue_full_frontier(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        let _ = now;
        let Some(mut link_state) = self.peers.get_mut(&node).and_then(|peer| peer.link_state.take()) else { return };
        while link_state.takes(GOSSIP_MESSAGE_BYTES_MAX)
            && let Some(from) = link_state.sending_from
        {
            let names = link_state.names.as_ref().expect("the peer has greeted");
            let folds = self.folds(names);
            let (page, next) = self.page_from(from, names, &folds);
            let is_last_page = next.is_none();
            let folds = if is_last_page { folds.into_values().map(|(_, fold)| fold).collect() } else { Vec::new() };
            let message = page.frontier(from == 0, is_last_page, folds);
            link_state.sending_from = next;
            Gossip::send(&mut link_state, message, effects);
        }
        self.peers.get_mut(&node).expect("still there").link_state = Some(link_state);
    }

    /// Returns a page of logs in ascending order of short name, and the start of the next page.
    fn page_from(&self, from: u32, names: &Names, folds: &BTreeMap<u32, (NodeId, Fold)>) -> (Page, Option<u32>) {
        let mut page = Page::default();
        let folded: BTreeSet<NodeId> = folds.values().map(|(node, _)| *node).collect();
        let put = |page: &mut Page, name, number| {
            let held = self.logs.get(number);
            if held.blocks() > 0 && !(held.closed && folded.contains(&held.log.node)) {
                page.push(entry(name, held, names, self.follows(&held.log.node)));
            }
        };
        for (short, number) in names.shorts_from(from) {
            if page.full() {
                return (page, Some(short));
            }
            put(&mut page, Name::Short(short), number);
        }
        for number in names.clashing() {
            put(&mut page, Name::Full(self.logs.get(number).log), number);
        }
        (page, None)
    }

    /// Sends the changed logs while the link has capacity.
    pub(crate) fn send_changes(&mut self, node: NodeId, effects: &mut Vec<GossipEffect>) {
        let peer = self.peers.get_mut(&node).expect("the peer is linked");
        let Some(mut link_state) = peer.link_state.take() else { return };
        link_state.soon_at = None;
        while link_state.may_send_changes()
            && !link_state.dirty.is_empty()
            && link_state.takes(GOSSIP_MESSAGE_BYTES_MAX)
        {
            let names = link_state.names.as_ref().expect("the peer has greeted");
            let mut page = Page::default();
            while let Some(number) = link_state.dirty.pop_first() {
                let held = self.logs.get(number);
                let peer = self.peers.get_mut(&node).expect("still there");
                let name = peer.name_of(number, held, names);
                page.push(entry(name, held, names, self.config.interest.follows(&self.config.me, &held.log.node)));
                if page.full() {
                    break;
                }
            }
            let last = link_state.dirty.is_empty() && std::mem::take(&mut link_state.replies);
            Gossip::send(&mut link_state, page.frontier(false, last, Vec::new()), effects);
        }
        self.peers.get_mut(&node).expect("still there").link_state = Some(link_state);
    }

    /// Sends these changed logs now, and the others in the next round.
    pub(crate) fn send_changes_now(&mut self, node: NodeId, first: BTreeSet<Number>, effects: &mut Vec<GossipEffect>) {
        let split = |link_state: &mut LinkState| {
            let rest = link_state.dirty.difference(&first).copied().collect::<BTreeSet<_>>();
            link_state.dirty = first.clone();
            (rest, std::mem::take(&mut link_state.replies))
        };
        let Some((rest, replies)) = self.link_state_mut(&node).map(split) else { return };
        self.send_changes(node, effects);
        if let Some(link_state) = self.link_state_mut(&node) {
            link_state.dirty.extend(rest);
            link_state.replies = replies;
        }
    }

    fn link_state_mut(&mut self, node: &NodeId) -> Option<&mut LinkState> {
        self.peers.get_mut(node)?.link_state.as_mut()
    }

    /// Sends these logs with their full ids, as the peer requested.
    pub(crate) fn send_names(&mut self, node: NodeId, shorts: &[u32], effects: &mut Vec<GossipEffect>) {
        let Some(names) = self.peers[&node].up().and_then(|link_state| link_state.names.as_ref()) else { return };
        let numbers: BTreeSet<Number> = shorts.iter().filter_map(|short| names.find(*short)).collect();
        self.send_with_full_ids(node, numbers, effects);
    }

    /// Sends the closed epochs of these nodes individually.
    pub(crate) fn unfold(&mut self, node: NodeId, shorts: &[u32], effects: &mut Vec<GossipEffect>) {
        let Some(names) = self.peers[&node].up().and_then(|link_state| link_state.names.as_ref()) else { return };
        let shorts: BTreeSet<u32> = shorts.iter().copied().collect();
        let nodes = self.logs.nodes().into_iter().filter(|node| shorts.contains(&names.node(node)));
        let closed = nodes.flat_map(|node| self.logs.closed(node));
        let numbers = closed.map(|(number, _)| number).collect();
        self.send_with_full_ids(node, numbers, effects);
    }

    /// Entries that do not fit in the link's queue are sent when the peer requests a full resend.
    fn send_with_full_ids(&mut self, node: NodeId, mut numbers: BTreeSet<Number>, effects: &mut Vec<GossipEffect>) {
        let Some(mut link_state) = self.peers.get_mut(&node).and_then(|peer| peer.link_state.take()) else { return };
        while !numbers.is_empty()
            && let Some(names) = &link_state.names
        {
            let mut page = Page::default();
            while let Some(number) = if page.full() { None } else { numbers.pop_first() } {
                let held = self.logs.get(number);
                page.push(entry(Name::Full(held.log), held, names, self.follows(&held.log.node)));
            }
            if !Gossip::send(&mut link_state, page.frontier(false, false, Vec::new()), effects) {
                break;
            }
        }
        self.peers.get_mut(&node).expect("still there").link_state = Some(link_state);
    }

    /// Handles a peer's request to resend the full frontier.
    pub(crate) fn resend(&mut self, node: NodeId, now: u64, effects: &mut Vec<GossipEffect>) {
        let link_state = self.peers[&node].link_state.as_ref().expect("the message came on it");
        let early = link_state.resent_at.is_some_and(|at| now < at + RESEND_MS) || link_state.sending_from.is_some();
        if !early {
            self.start_full_frontier(node, now, effects);
        }
    }
}

impl LinkState {
    /// Whether changes may be sent: no full frontier is in progress in either direction.
    fn may_send_changes(&self) -> bool {
        self.up() && self.sending_from.is_none() && self.waits_until.is_none()
    }
}

impl crate::peer::Peer {
    /// Returns the full id the first time if the peer may not know the log, and the short name afterwards.
    fn name_of(&mut self, number: Number, held: &Held, names: &Names) -> Name {
        let holding = self.holding_mut(number);
        let is_known = holding.named || (holding.known && holding.blocks > 0);
        holding.named = true;
        if is_known { names.name(number, &held.log) } else { Name::Full(held.log) }
    }
}
