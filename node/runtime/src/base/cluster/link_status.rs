//! Link status for display: address, round-trip time, bytes and the last failure.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use vigil_backend::PeerCause;
use vigil_crdt::Layout;
use vigil_gossip::{Goodbye, Link};
use vigil_gossip_libp2p::{DialFailure, LinkInfo};
use vigil_model::NodeId;

/// The transport's view of one peer.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct PeerLinkState {
    /// How the peer is reached; empty while disconnected.
    pub(crate) path: String,
    /// Round-trip time in microseconds.
    pub(crate) rtt_us: Option<u64>,
    /// Why the peer is unreachable; empty while connected.
    pub(crate) failure: String,
    /// What `failure` says, for programs.
    pub(crate) causes: Vec<PeerCause>,
    /// What its last greeting said; `None` if it has not greeted this process.
    pub(crate) reads_columns: Option<bool>,
}

/// Link status of all peers.
#[derive(Debug, Default)]
pub(crate) struct LinkTracker(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    links: BTreeMap<Link, LinkInfo>,
    peers: BTreeMap<NodeId, PeerLinkState>,
    /// Whether a peer reported that this node was removed.
    removed: bool,
    /// The members whose word on that does not count, because the report takes this node out of service.
    restricted: BTreeSet<NodeId>,
}

impl LinkTracker {
    pub(crate) fn set_restricted(&self, members: BTreeSet<NodeId>) {
        self.0.lock().restricted = members;
    }

    pub(crate) fn connected(&self, info: LinkInfo) {
        let mut inner = self.0.lock();
        inner.links.insert(info.link, info.clone());
        let seen = inner.peers.entry(info.peer).or_default();
        seen.path = format!("quic {}", info.path);
        seen.reads_columns = Some(info.reads_columns);
        seen.failure.clear();
        seen.causes.clear();
        tracing::info!(peer = %info.peer, path = info.path, dialled = info.dialled, "a peer is connected");
    }

    pub(crate) fn disconnected(&self, link: Link, goodbye: Option<Goodbye>, why: &str) {
        let mut inner = self.0.lock();
        let is_believed = inner.links.get(&link).is_none_or(|info| !inner.restricted.contains(&info.peer));
        inner.removed |= is_believed && goodbye == Some(Goodbye::Removed);
        let Some(LinkInfo { peer, .. }) = inner.links.remove(&link) else { return };
        let linked = inner.links.values().any(|other| other.peer == peer);
        let seen = inner.peers.entry(peer).or_default();
        if !linked {
            seen.path.clear();
            seen.rtt_us = None;
            seen.failure = goodbye.map_or_else(|| why.to_owned(), |goodbye| describe(goodbye).to_owned());
            seen.causes = goodbye.and_then(cause).into_iter().collect();
        }
        tracing::info!(%peer, why, "a peer is gone");
    }

    pub(crate) fn round_trip(&self, link: Link, micros: u64) {
        self.with(link, |seen| seen.rtt_us = Some(micros));
    }

    fn with(&self, link: Link, change: impl FnOnce(&mut PeerLinkState)) {
        let mut inner = self.0.lock();
        let Some(peer) = inner.links.get(&link).map(|info| info.peer) else { return };
        change(inner.peers.entry(peer).or_default());
    }

    pub(crate) fn dial_failed(&self, peer: NodeId, failures: &[DialFailure]) {
        let mut inner = self.0.lock();
        let is_believed = !inner.restricted.contains(&peer);
        inner.removed |= is_believed && failures.iter().any(is_removal);
        let linked = inner.links.values().any(|other| other.peer == peer);
        if !linked {
            let reasons = failures.iter().map(|failure| match failure {
                DialFailure::Refused { address, goodbye } => format!("{address}: {}", describe(*goodbye)),
                other => other.to_string(),
            });
            let causes = failures.iter().filter_map(|failure| match failure {
                DialFailure::Refused { goodbye, .. } => cause(*goodbye),
                DialFailure::WrongKey { .. } => Some(PeerCause::WrongKey),
                _ => None,
            });
            let seen = inner.peers.entry(peer).or_default();
            seen.failure = reasons.collect::<Vec<String>>().join("; ");
            tracing::debug!(%peer, why = seen.failure, "cannot reach a peer");
            seen.causes = causes.collect();
            seen.causes.dedup();
        }
    }

    /// Returns whether a peer reported that this node was removed, which shows that it received the removal.
    pub(crate) fn removal_reported(&self) -> bool {
        self.0.lock().removed
    }

    /// Returns the peer at the other end of a link.
    pub(crate) fn peer(&self, link: Link) -> Option<NodeId> {
        self.0.lock().links.get(&link).map(|info| info.peer)
    }

    /// Returns the layout of bodies that the peer at the other end of a link reads.
    pub(crate) fn layout(&self, link: Link) -> Layout {
        if self.0.lock().links.get(&link).is_some_and(|info| info.reads_columns) { Layout::Any } else { Layout::Frames }
    }

    /// Whether the peer at the other end of a link takes summaries in place of waived blocks.
    pub(crate) fn reads_summaries(&self, link: Link) -> bool {
        self.0.lock().links.get(&link).is_some_and(|info| info.reads_summaries)
    }

    /// Whether the peer at the other end of a link reads groups of blocks.
    pub(crate) fn reads_groups(&self, link: Link) -> bool {
        self.0.lock().links.get(&link).is_some_and(|info| info.reads_groups)
    }

    /// Returns the link status of a peer.
    pub(crate) fn seen(&self, peer: &NodeId) -> PeerLinkState {
        self.0.lock().peers.get(peer).cloned().unwrap_or_default()
    }
}

/// Whether the peer refused the connection because this node was removed.
pub(crate) fn is_removal(failure: &DialFailure) -> bool {
    matches!(failure, DialFailure::Refused { goodbye: Goodbye::Removed, .. })
}

fn cause(goodbye: Goodbye) -> Option<PeerCause> {
    match goodbye {
        Goodbye::Removed => Some(PeerCause::ReportsRemoval),
        Goodbye::NotMember => Some(PeerCause::UnknownToPeer),
        Goodbye::Replaced => Some(PeerCause::ConnectionReplaced),
        _ => None,
    }
}

/// Describes a goodbye for the node that receives it.
pub(crate) fn describe(goodbye: Goodbye) -> &'static str {
    match goodbye {
        Goodbye::Stopping => "it was stopped",
        Goodbye::Version => "the versions of the two programs are too far apart; upgrade the older one",
        Goodbye::Cluster => "it belongs to another cluster now",
        Goodbye::NotMember => "it does not know this node as a member; the admission may not have reached it yet",
        Goodbye::Removed => "it says that this node was removed from the cluster",
        Goodbye::Faults => "it repeatedly rejected data from this node",
        Goodbye::ClonedNode => "another process with the same identity is connected",
        Goodbye::Replaced => "a newer connection took over",
        Goodbye::Silent => "the connection timed out",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn info(link: u64, peer: u8) -> LinkInfo {
        LinkInfo {
            link: Link(link),
            peer: NodeId([peer; 32]),
            path: "10.0.0.5:7701".to_owned(),
            dialled: true,
            reads_columns: true,
            reads_summaries: true,
            reads_groups: true,
        }
    }

    #[test]
    fn a_link_that_was_replaced_does_not_make_a_peer_offline() {
        let tracker = LinkTracker::default();
        tracker.connected(info(1, 7));
        tracker.connected(info(2, 7));
        tracker.round_trip(Link(2), 10);
        tracker.disconnected(Link(1), Some(Goodbye::Replaced), "");
        let seen = tracker.seen(&NodeId([7; 32]));
        assert_eq!((seen.path.as_str(), seen.rtt_us), ("quic 10.0.0.5:7701", Some(10)));
        assert!(!tracker.removal_reported());
        tracker.disconnected(Link(2), None, "timed out");
        assert_eq!(tracker.seen(&NodeId([7; 32])).failure, "timed out");
        assert_eq!(tracker.peer(Link(2)), None);
        tracker.disconnected(Link(3), Some(Goodbye::Removed), "");
        assert!(tracker.removal_reported());
    }
}
