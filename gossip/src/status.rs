//! Replication status for display: each peer's lag, and the reason if there is no progress.

use std::collections::BTreeMap;

use vigil_model::ranges::count;
use vigil_model::{ClassSet, LogId, NodeId};

use crate::config::Interest;
use crate::limits::PULL_BYTES_MIN;
use crate::logs::{Held, Number};
use crate::machine::Gossip;
use crate::message::Message;
use crate::peer::{Holding, LinkState, Peer};
use crate::types::{Bound, Fault, GossipEffect, Link, Part};

/// The state of replication with a peer, including the reason for a stall.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    /// Both nodes hold the same data within their interests.
    InStep,
    /// Blocks are being pulled from the peer.
    Pulling,
    /// The peer is behind, knows what this node holds, and pulls at its own pace.
    PeerBehind,
    /// No link.
    NotLinked,
    /// The link is open, but the peer has not yet sent its greeting or frontier.
    Greeting,
    /// This node cannot accept more blocks: its queues, disk or index are full.
    WaitingForCapacity,
    /// The send queue to the peer is not draining: the link is slow.
    LinkSlow,
    /// The peer declined a pull as busy.
    PeerBusy {
        /// Time of the retry, in milliseconds of the state machine's clock.
        until: u64,
    },
    /// The peer violated the protocol, and pulls from it are suspended.
    Faulted {
        /// End of the suspension.
        until: u64,
    },
    /// The peer did not deliver what it claims to hold.
    NotBrought {
        /// Time of the retry.
        until: u64,
    },
    /// The only differences are bodies that the peer or this node does not replicate.
    NotFollowed,
    /// The peer has logs of nodes that are not (yet) known as members here.
    AuthorUnknown,
    /// All differences lie beyond the end of a log that forked or whose author was removed.
    Bounded,
    /// The missing data is being pulled from other peers.
    PullingElsewhere,
    /// The two chains of a log are being compared block by block.
    Auditing,
    /// The peer is restricted, and its own blocks are refused because it has used up its quota of control records.
    OverQuota,
}

/// Blocks and bodies that one side has and the other needs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Lag {
    /// Blocks whose headers are missing.
    pub blocks: u64,
    /// Upper bound on the number of missing bodies of blocks whose headers are present.
    pub bodies: u64,
}

/// The replication status of one peer.
#[derive(Clone, PartialEq, Debug)]
pub struct PeerView {
    pub peer: NodeId,
    /// The link, if there is one.
    pub link: Option<Link>,
    /// State of replication.
    pub progress: Progress,
    /// The peer's human-readable program version; empty before the first greeting.
    pub version: String,
    /// The log that the peer currently writes.
    pub log: Option<LogId>,
    /// Two processes have alternately greeted with the peer's key. Cleared when the peer restarts.
    pub runs_twice: bool,
    /// What the peer replicates.
    pub interest: Interest,
    /// What the peer has and this node lacks.
    pub behind: Lag,
    /// What this node has and the peer lacks, according to the peer's reports.
    pub ahead: Lag,
    /// Time of the last message, in milliseconds of the state machine's clock.
    pub last_heard: Option<u64>,
    /// Number of active pulls.
    pub pulls: usize,
    /// Total byte credit of the active pulls.
    pub pull_bytes: u64,
    /// Number of the peer's pulls being served.
    pub serves: usize,
    /// Bytes queued on the link and not yet sent.
    pub queued: usize,
    /// Faults counted since the start.
    pub faults: BTreeMap<Fault, u64>,
}

impl Gossip {
    /// Whether all these peers are linked and in sync on all logs.
    pub fn is_in_step_with<'a>(&self, mut peers: impl Iterator<Item = &'a NodeId>) -> bool {
        let digest = self.digest();
        peers.all(|peer| {
            let link_state = self.peers.get(peer).and_then(Peer::up);
            link_state.is_some_and(|link_state| !link_state.receiving_frontier && link_state.received_digest == digest)
        })
    }

    /// Returns the status of every peer that was ever linked, by key. Scans all logs, so use it for display and not per
    /// block.
    pub fn status(&self, now: u64) -> Vec<PeerView> {
        self.peers.values().map(|peer| self.view_of(peer, now)).collect()
    }

    /// Returns the number of blocks that a peer has reported for each log, including logs unknown locally.
    pub fn heads_of(&self, peer: &NodeId) -> BTreeMap<LogId, u64> {
        let Some(peer) = self.peers.get(peer) else { return BTreeMap::new() };
        let known = peer.holdings.iter().enumerate().filter(|(_, holding)| holding.blocks > 0);
        let known = known.map(|(number, holding)| (self.logs.get(number as Number).log, holding.blocks));
        let claims = peer
            .link_state
            .iter()
            .flat_map(|link_state| &link_state.claims)
            .map(|(log, holding)| (*log, holding.blocks));
        known.chain(claims).collect()
    }

    /// Returns the logs of which linked peers have reported blocks that are neither stored nor on their way, each with
    /// the number of blocks reported.
    pub fn unfetched(&self) -> impl Iterator<Item = (LogId, u64)> {
        self.peers.values().flat_map(move |peer| {
            let logs = peer.link_state.iter().flat_map(|link_state| &link_state.lacking);
            logs.filter_map(move |log| Some((*log, peer.holding_of(self.logs.number(log), log)?.blocks)))
        })
    }

    /// Whether a linked peer has headers that are missing here, or may yet report some.
    pub fn wants_headers(&self) -> bool {
        let wants = |link_state: &LinkState| {
            let is_greeting = !link_state.up() || link_state.receiving_frontier || link_state.waits_until.is_some();
            let is_pulling = link_state.pulls.values().any(|pull| pull.request.part == Part::Blocks);
            is_greeting || is_pulling || !link_state.lacking.is_empty()
        };
        self.peers.values().filter_map(|peer| peer.link_state.as_ref()).any(wants)
    }

    fn view_of(&self, peer: &Peer, now: u64) -> PeerView {
        let link_state = peer.link_state.as_ref();
        let behind = self.behind(peer);
        let ahead = self.ahead(peer);
        PeerView {
            peer: peer.node,
            link: link_state.map(|link_state| link_state.link),
            progress: self.progress(peer, behind, ahead, now),
            version: peer.version.clone(),
            log: peer.log,
            runs_twice: peer.runs_twice,
            interest: peer.interest.clone(),
            behind,
            ahead,
            last_heard: peer.last_heard,
            pulls: link_state.map_or(0, |link_state| link_state.pulls.len()),
            pull_bytes: link_state.map_or(0, LinkState::credit_with_late),
            serves: link_state.map_or(0, |link_state| link_state.serves.len()),
            queued: link_state.map_or(0, |link_state| link_state.queued),
            faults: peer.peer_score.faults.clone(),
        }
    }

    /// Returns what a peer has that this node needs.
    fn behind(&self, peer: &Peer) -> Lag {
        let is_needed = |log: &LogId| self.pullable(log) && !self.restrictions.disregards(&peer.node, &log.node);
        let mut lag = Lag::default();
        for (number, held) in self.logs.iter() {
            let Some(holding) = peer.holding(number) else { continue };
            if !is_needed(&held.log) {
                continue;
            }
            lag.blocks += holding.blocks.min(held.bound.blocks()).saturating_sub(held.stored());
            let followed = self.fetches(&held.log.node).common(peer.follows(&held.log.node));
            lag.bodies += bodies(held, holding, followed);
        }
        let claims = peer.link_state.iter().flat_map(|link_state| &link_state.claims);
        let pullable = claims.filter(|(log, _)| is_needed(log));
        lag.blocks = pullable.fold(lag.blocks, |sum, (_, holding)| sum.saturating_add(holding.blocks));
        lag
    }

    /// Returns what this node has that a peer replicates but lacks.
    fn ahead(&self, peer: &Peer) -> Lag {
        let mut lag = Lag::default();
        for (number, held) in self.logs.iter() {
            let holding = peer.holding(number).cloned().unwrap_or_default();
            lag.blocks += held.blocks().saturating_sub(holding.blocks);
            let followed = self.fetches(&held.log.node).common(self.peer_fetches(peer, &held.log.node));
            lag.bodies += lacking(held, &holding, followed, held.log.node == peer.node);
        }
        lag
    }

    fn progress(&self, peer: &Peer, behind: Lag, ahead: Lag, now: u64) -> Progress {
        let Some(link_state) = &peer.link_state else { return Progress::NotLinked };
        let backoff_end = peer.peer_score.backoff_until;
        let pulling = link_state.pulls.values().any(|pull| !pull.late);
        match () {
            () if !link_state.up() || link_state.receiving_frontier || link_state.waits_until.is_some() => {
                Progress::Greeting
            }
            () if backoff_end > now => Progress::Faulted { until: backoff_end },
            () if pulling => Progress::Pulling,
            () if !link_state.searches.is_empty() => Progress::Auditing,
            () if behind != Lag::default() => self.why_not_pulling(peer, link_state, now),
            () if link_state.claims.keys().any(|log| !self.authors.contains(&log.node)) => Progress::AuthorUnknown,
            () if !link_state.takes(Message::Same.size() as usize + 64 * 1024) => Progress::LinkSlow,
            () if ahead != Lag::default() => Progress::PeerBehind,
            () if link_state.received_digest == self.digest() => Progress::InStep,
            () => self.why_different(peer),
        }
    }

    /// Explains why nothing is being pulled although the peer has data that is needed.
    fn why_not_pulling(&self, peer: &Peer, link_state: &LinkState, now: u64) -> Progress {
        let wants_nothing = link_state.lacking.is_empty() && link_state.backfillable.is_empty();
        if wants_nothing && self.restrictions.over_quota.contains(&peer.node) {
            return Progress::OverQuota;
        }
        let wanted = link_state.lacking.iter().chain(&link_state.backfillable);
        let backing_off = wanted.filter_map(|log| peer.holding_of(self.logs.number(log), log));
        let until =
            backing_off.filter(|holding| holding.is_backing_off(now)).filter_map(|holding| holding.backoff.as_ref());
        let until = until.map(|backoff| backoff.until).min();
        match until {
            _ if link_state.busy_until > now => Progress::PeerBusy { until: link_state.busy_until },
            _ if self.data_paused => Progress::WaitingForCapacity,
            _ if self.out_of_capacity || self.capacity_bytes < PULL_BYTES_MIN as u64 || self.capacity_blocks == 0 => {
                Progress::WaitingForCapacity
            }
            Some(until) => Progress::NotBrought { until },
            None => Progress::PullingElsewhere,
        }
    }

    /// Explains why the digests differ, or are still in transit, although neither side lacks anything that it may hold.
    fn why_different(&self, peer: &Peer) -> Progress {
        let bounded = |(number, held): (Number, &Held)| {
            let beyond = peer.holding(number).is_some_and(|holding| holding.blocks > held.bound.blocks());
            held.bound != Bound::Open && (beyond || held.stored() > held.bound.blocks())
        };
        if self.logs.iter().any(bounded) { Progress::Bounded } else { Progress::InStep }
    }

    /// Emits an effect if a peer now holds more blocks of one of this node's logs, for requests that wait for copies.
    pub(crate) fn report_copies(&mut self, node: NodeId, number: Number, effects: &mut Vec<GossipEffect>) {
        let log = self.logs.get(number).log;
        if log.node != self.config.me {
            return;
        }
        let peer = &self.peers[&node];
        if !self.counts_as_copy(peer) {
            return;
        }
        let classes = self.peer_fetches(peer, &log.node).common(ClassSet::ALL);
        let Some(holding) = peer.holding(number) else { return };
        // What the peer has deleted on purpose must not hold back the confirmation of later blocks.
        let first = |class| {
            let gaps = holding.gaps.as_ref()?;
            let floor = gaps.floor(class);
            gaps.of(class).iter().find(|gap| gap.end > floor).map(|gap| gap.start.max(floor))
        };
        let whole = classes.iter().filter_map(first).min().unwrap_or(u64::MAX).min(holding.blocks);
        let before = self.copies.entry((node, log)).or_default();
        if whole > *before {
            *before = whole;
            effects.push(GossipEffect::Held { peer: node, blocks: whole, log, classes });
        }
    }
}

/// Returns the number of locally missing bodies that the peer has.
fn bodies(held: &Held, holding: &Holding, classes: ClassSet) -> u64 {
    classes.iter().map(|class| count(&holding.has(class, &held.missing(class)))).sum()
}

/// Returns the number of local bodies that the peer lacks and will fetch.
fn lacking(held: &Held, holding: &Holding, classes: ClassSet, is_author: bool) -> u64 {
    let Some(gaps) = &holding.gaps else { return 0 };
    let lacks = |class| {
        // Older versions do not send their floor. For the author, a gap from the first block is what it dropped; any
        // other peer may still be fetching those bodies.
        let dropped = gaps.of(class).first().filter(|gap| is_author && gap.start == 0 && !ClassSet::ALWAYS.has(class));
        let from = held.retired(class).max(gaps.floor(class)).max(dropped.map_or(0, |gap| gap.end));
        let here = vigil_model::ranges::clip(gaps.of(class), from..held.blocks());
        count(&vigil_model::ranges::subtract(&here, &held.missing(class)))
    };
    classes.iter().map(lacks).sum()
}
