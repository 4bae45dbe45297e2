//! The replication state machine: event dispatch and wake-up times.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_model::{Hash, LogId, NodeId};

use crate::audit::Lookups;
use crate::config::Config;
use crate::limits::{LINK_QUEUE_BYTES_MAX, PENDING_BYTES_MAX, RECEIVED_BLOCKS_MAX};
use crate::logs::Logs;
use crate::message::Message;
use crate::peer::{LinkState, Peer};
use crate::placement::Placement;
use crate::restrictions::Restrictions;
use crate::types::{Event, Goodbye, GossipEffect, Link, PullId};
use crate::work::Works;

/// Tracks which peer holds what and decides what to send next.
#[derive(Clone, Debug)]
pub struct Gossip {
    pub(crate) config: Config,
    pub(crate) logs: Logs,
    pub(crate) authors: BTreeSet<NodeId>,
    pub(crate) placement: Arc<Placement>,
    pub(crate) restrictions: Restrictions,
    pub(crate) peers: BTreeMap<NodeId, Peer>,
    pub(crate) links: BTreeMap<Link, NodeId>,
    pub(crate) works: Works,
    pub(crate) lookups: Lookups,
    /// Bytes of pulled blocks that the node can accept.
    pub(crate) capacity_bytes: u64,
    /// Number of pulled blocks that the node can accept.
    pub(crate) capacity_blocks: u64,
    /// See [`Event::DataPaused`].
    pub(crate) data_paused: bool,
    /// Whether a pull was skipped for lack of capacity.
    pub(crate) out_of_capacity: bool,
    pub(crate) serves: usize,
    pub(crate) pulls_made: u64,
    pub(crate) links_made: u64,
    pub(crate) stopped: bool,
    /// For each peer and each of this node's logs, the number of blocks reported as held.
    pub(crate) copies: BTreeMap<(NodeId, LogId), u64>,
}

impl Gossip {
    /// Creates a state machine without peers or logs. Initialize it with [`Event::Log`] for every log and with
    /// [`Event::Authors`].
    pub fn new(config: Config, now: u64) -> Gossip {
        let _ = now;
        Gossip {
            config,
            logs: Logs::default(),
            authors: BTreeSet::new(),
            placement: Arc::default(),
            restrictions: Restrictions::default(),
            peers: BTreeMap::new(),
            links: BTreeMap::new(),
            works: Works::default(),
            lookups: Lookups::default(),
            capacity_bytes: PENDING_BYTES_MAX as u64 / 2,
            capacity_blocks: RECEIVED_BLOCKS_MAX as u64,
            data_paused: false,
            out_of_capacity: false,
            serves: 0,
            pulls_made: 0,
            links_made: 0,
            stopped: false,
            copies: BTreeMap::new(),
        }
    }

    /// Handles an event at `now` (milliseconds of a monotonic clock) and appends the effects to perform, in order.
    /// Never panics on peer input, and the cost of that input is confined to the peer's own link.
    pub fn handle(&mut self, event: Event, now: u64, effects: &mut Vec<GossipEffect>) {
        match event {
            Event::Connected { link, peer } => self.connected(link, peer, now, effects),
            Event::Disconnected { link } => self.disconnected(link, now, effects),
            Event::Message { link, message } => self.message(link, message, now, effects),
            Event::Sent { link, bytes } => self.sent(link, bytes, now, effects),
            Event::Log { log, view, newest_bytes, from } => self.log(log, view, newest_bytes, from, now, effects),
            Event::Authors(authors) => self.authors(authors, now, effects),
            Event::Placement(placement) => self.set_placement(placement, now, effects),
            Event::Restrictions(restrictions) => self.set_restrictions(restrictions, now, effects),
            Event::Tell { link, message } => self.tell(link, message, effects),
            Event::Announced { link, log, seq, hash, taken } => {
                self.announced(link, log, seq, &hash, taken, now, effects);
            }
            Event::PullAdvanced { link, pull } => self.pull_advanced(link, pull, now),
            Event::PullEnded { link, pull, next, end } => self.pull_ended(link, pull, next, end, now, effects),
            Event::Refused { link, fault, at } => self.refused(link, fault, at, now, effects),
            Event::Withdrawn { log } => self.withdrawn(&log, now, effects),
            Event::PullRequest { link, serve, pull } => self.on_pull_request(link, serve, pull, effects),
            Event::Served { link, serve, bytes: _ } => self.served(link, serve),
            Event::Found { log, seq, header } => self.found(log, seq, header, now, effects),
            Event::Confirm { log } => self.confirm(&log, effects),
            Event::Capacity { bytes, blocks } => self.set_capacity(bytes, blocks, now, effects),
            Event::DataPaused(paused) => self.pause_data(paused, now, effects),
            Event::Overflow { link, pull } => self.overflowing(link, pull),
            Event::PausePeer(peer) => self.pause_peer(&peer, now, effects),
            Event::SyncNow => self.sync_now(now, effects),
            Event::Wake => self.wake(now, effects),
            Event::Stop => self.stop(effects),
        }
    }

    /// Returns when [`Event::Wake`] is due, or `None` if there are no links.
    pub fn wake_at(&self) -> Option<u64> {
        let due = |link_state: &LinkState| {
            link_state.soon_at.map_or(link_state.round_at, |soon| soon.min(link_state.round_at))
        };
        self.peers.values().filter_map(|peer| peer.link_state.as_ref()).map(due).min()
    }

    /// Returns a digest that is equal on two nodes exactly when they hold the same blocks of all logs or, for ended
    /// logs, agree on the end.
    pub fn digest(&self) -> Hash {
        self.logs.digest()
    }

    /// Returns the total number of stored blocks that count.
    pub fn blocks(&self) -> u64 {
        self.logs.blocks()
    }

    /// Queues a message on a link. Returns false if the link's queue is full.
    pub(crate) fn send(link_state: &mut LinkState, message: Message, effects: &mut Vec<GossipEffect>) -> bool {
        let bytes = message.size() as usize;
        if !link_state.takes(bytes) {
            return false;
        }
        link_state.queued += bytes;
        assert!(link_state.queued <= LINK_QUEUE_BYTES_MAX, "what is given to a link is bounded");
        effects.push(GossipEffect::Send { link: link_state.link, message });
        true
    }

    /// Returns the peer of a link, if the link is still current.
    pub(crate) fn peer_of(&mut self, link: Link) -> Option<&mut Peer> {
        let node = self.links.get(&link)?;
        let peer = self.peers.get_mut(node).expect("a link has its peer");
        assert!(peer.link_state.as_ref().is_some_and(|link_state| link_state.link == link), "a peer has one link");
        Some(peer)
    }

    /// Returns all linked peers, ordered by link number.
    pub(crate) fn linked(&self) -> Vec<NodeId> {
        self.links.values().copied().collect()
    }

    pub(crate) fn next_pull(&mut self) -> PullId {
        self.pulls_made += 1;
        PullId(self.pulls_made)
    }

    fn sent(&mut self, link: Link, bytes: u32, now: u64, effects: &mut Vec<GossipEffect>) {
        let Some(peer) = self.peer_of(link) else { return };
        let node = peer.node;
        let Some(link_state) = &mut peer.link_state else { return };
        link_state.queued = link_state.queued.saturating_sub(bytes as usize);
        if link_state.sending_from.is_some() {
            self.continue_full_frontier(node, now, effects);
        }
    }

    fn stop(&mut self, effects: &mut Vec<GossipEffect>) {
        self.stopped = true;
        effects.extend(self.links.keys().map(|link| GossipEffect::HangUp { link: *link, why: Goodbye::Stopping }));
    }
}
