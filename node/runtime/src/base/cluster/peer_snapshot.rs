//! A periodically refreshed snapshot of the replication state of all peers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use vigil_gossip::{Lag, PeerView, Placement};
use vigil_model::{Hash, LogId, NodeId, Timestamp};
use vigil_node::{Freshness, Node};

use crate::base::clock;

/// Minimum interval between snapshots.
pub(crate) const REFRESH_EVERY: Duration = Duration::from_millis(100);

/// A peer that has been connected since the process started.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    /// The state machine's view of the peer.
    pub(crate) view: PeerView,
    /// Time of its last message.
    pub(crate) last_message: Option<Timestamp>,
    /// Logs in which it holds blocks that this node lacks.
    pub(crate) lagging: Vec<LogId>,
    /// Its progress in replicating this node's data.
    pub(crate) taken: PeerProgress,
    /// When a snapshot first had its last message.
    heard_at: Instant,
}

impl Peer {
    pub(crate) fn silent_ms(&self, now: Timestamp) -> i64 {
        if clock::jumps::are_possible() {
            return self.heard_at.elapsed().as_millis() as i64;
        }
        // Unlike `heard_at`, the wall clock includes the time for which this machine was suspended.
        self.last_message.map_or(0, |last_message| now.millis().saturating_sub(last_message.millis()))
    }
}

/// How much a peer has replicated, and when it last made progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PeerProgress {
    blocks: u64,
    lacks: u64,
    /// When it last made progress.
    pub(crate) at: Timestamp,
}

impl PeerProgress {
    /// Updates the progress of a peer that lacks `ahead` out of the local `blocks`.
    fn note(before: Option<PeerProgress>, blocks: u64, ahead: Lag, now: Timestamp) -> PeerProgress {
        let blocks = blocks.saturating_sub(ahead.blocks);
        let lacks = ahead.bodies;
        let stalled = before.filter(|before| blocks <= before.blocks && lacks >= before.lacks);
        PeerProgress { blocks, lacks, at: stalled.map_or(now, |before| before.at) }
    }
}

/// A snapshot of all peers.
#[derive(Debug, Default)]
pub(crate) struct PeersSnapshot {
    /// Every peer that has been connected since the process started.
    pub(crate) peers: BTreeMap<NodeId, Peer>,
    /// Digest of the frontier.
    pub(crate) frontier: Hash,
    /// How far this node has caught up with the connected peers.
    pub(crate) freshness: Freshness,
    /// Who keeps which bodies. `freshness` covers only those that it assigns to this node.
    pub(crate) placement: Arc<Placement>,
}

/// Holds the latest snapshot.
#[derive(Debug, Default)]
pub(crate) struct PeerTracker {
    snapshot: Mutex<Arc<PeersSnapshot>>,
    refreshed: Mutex<Option<Instant>>,
}

impl PeerTracker {
    /// Returns the latest snapshot.
    pub(crate) fn snapshot(&self) -> Arc<PeersSnapshot> {
        self.snapshot.lock().clone()
    }

    /// Takes a new snapshot.
    pub(crate) fn refresh(&self, node: &Node) {
        let before = self.snapshot();
        let peers = node.peers().into_iter().map(|view| (view.peer, peer(node, view, &before)));
        let snapshot = PeersSnapshot {
            peers: peers.collect(),
            frontier: node.gossip().digest(),
            freshness: node.freshness(),
            placement: node.gossip().placement().clone(),
        };
        *self.snapshot.lock() = Arc::new(snapshot);
        *self.refreshed.lock() = Some(Instant::now());
    }

    /// Takes a new snapshot unless the last one is recent. Returns whether it did.
    pub(crate) fn refresh_if_due(&self, node: &Node) -> bool {
        let due = self.refreshed.lock().is_none_or(|refreshed| refreshed.elapsed() >= REFRESH_EVERY);
        if due {
            self.refresh(node);
        }
        due
    }
}

fn peer(node: &Node, view: PeerView, before: &PeersSnapshot) -> Peer {
    let last_message = view.last_heard.map(|ms| node.wall_of(ms));
    let mut lagging = if view.behind == Lag::default() { Vec::new() } else { lagging(node, &view.peer) };
    if view.link.is_none() {
        // The state machine forgets the logs that only this peer has told it of.
        let earlier = before.peers.get(&view.peer).into_iter().flat_map(|peer| &peer.lagging);
        lagging.extend(earlier.filter(|log| node.view(log).is_none()));
    }
    let taken = before.peers.get(&view.peer).map(|peer| peer.taken);
    let taken = PeerProgress::note(taken, node.gossip().blocks(), view.ahead, clock::now());
    let unchanged = before.peers.get(&view.peer).filter(|peer| peer.view.last_heard == view.last_heard);
    let heard_at = unchanged.map_or_else(Instant::now, |peer| peer.heard_at);
    Peer { view, last_message, lagging, taken, heard_at }
}

fn lagging(node: &Node, peer: &NodeId) -> Vec<LogId> {
    let held = |log: &LogId| node.view(log).and_then(|view| view.head).map_or(0, |(seq, _)| seq + 1);
    let heads = node.gossip().heads_of(peer);
    let counts = |log: &LogId| node.view(log).map_or(u64::MAX, |view| view.bound.blocks());
    heads.into_iter().filter(|(log, blocks)| counts(log).min(*blocks) > held(log)).map(|(log, _)| log).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lagging_peer_that_makes_progress_is_not_stalled() {
        let note = |before, here, (blocks, bodies), second: i64| {
            PeerProgress::note(before, here, Lag { blocks, bodies }, Timestamp::from_millis(second * 1_000))
        };
        let first = note(None, 100, (5, 0), 1);
        let busy = note(Some(first), 200, (5, 0), 2);
        assert_eq!(busy.at, Timestamp::from_millis(2_000));
        let stuck = note(Some(busy), 300, (105, 0), 3);
        assert_eq!(stuck.at, busy.at);
        let without_bodies = note(Some(stuck), 300, (0, 100), 4);
        assert_eq!(note(Some(without_bodies), 300, (0, 100), 5).at, without_bodies.at);
        assert_eq!(note(Some(without_bodies), 300, (0, 90), 6).at, Timestamp::from_millis(6_000));
    }
}
