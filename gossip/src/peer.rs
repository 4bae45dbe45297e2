//! Per-peer state: the logs that it holds, its link and its peer score.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use vigil_model::ranges::{Ranges, subtract};
use vigil_model::{Backoff, Class, ClassSet, Hash, LogId, NodeId};

use crate::audit::Search;
use crate::catch_up::CatchUp;
use crate::config::Interest;
use crate::entry::Gaps;
use crate::limits::LINK_QUEUE_BYTES_MAX;
use crate::logs::Number;
use crate::names::Names;
use crate::types::{Fault, Link, Pull, PullId, ServeId};

/// Maximum number of positions per link that await comparison.
pub(crate) const DOUBTS_MAX: usize = 64;

/// What a peer has reported holding of one log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holding {
    /// Number of blocks.
    pub blocks: u64,
    /// Number of blocks in its last frontier entry on this link. Unlike `blocks`, no relayed announcement raises it.
    pub listed: u64,
    /// Whether the peer's state of this log is known on this link.
    pub known: bool,
    /// Whether the peer reported it explicitly, for this log or for all closed logs of the node. False if it is only
    /// inferred from equal digests, which do not cover bodies.
    pub sure: bool,
    /// Number of our blocks that were sent to the peer with all their bodies.
    pub given: u64,
    /// Whether either side has sent the log's full id on this link.
    pub named: bool,
    /// Bodies that the peer replicates but lacks.
    pub gaps: Option<Box<Gaps>>,
    /// Backoff for this log after the peer failed to deliver what it claims to hold.
    pub backoff: Option<Box<PullBackoff>>,
}

const PULL_RETRY: Backoff = Backoff::doubling_ms(1_000, 256_000);

/// Backoff for pulls of one log.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PullBackoff {
    pub until: u64,
    pub times: u32,
}

impl Holding {
    /// Returns the part of `seqs` that the peer holds, for a class that it replicates.
    pub(crate) fn has(&self, class: Class, seqs: &[Range<u64>]) -> Ranges {
        let held = vigil_model::ranges::clip(seqs, 0..self.blocks);
        match &self.gaps {
            Some(gaps) => subtract(&held, gaps.of(class)),
            None => held,
        }
    }

    pub(crate) fn is_backing_off(&self, now: u64) -> bool {
        self.backoff.as_ref().is_some_and(|backoff| backoff.until > now)
    }

    /// Records that the peer delivered nothing that it claims, and increases the backoff. Concurrent pulls fail for the
    /// same reason and count once.
    pub(crate) fn fails(&mut self, now: u64) {
        if self.is_backing_off(now) {
            return;
        }
        let earlier = self.backoff.as_ref().map_or(0, |backoff| backoff.times);
        let until = now + PULL_RETRY.pause_ms(earlier);
        self.backoff = Some(Box::new(PullBackoff { until, times: earlier.saturating_add(1) }));
    }
}

/// A pull in progress.
#[derive(Clone, Debug)]
pub(crate) struct Pulling {
    pub request: Pull,
    pub since: u64,
    /// When it last received bytes, or else began.
    pub advanced_at: u64,
    /// The pull is overdue: its range may be requested from other peers, and it no longer reserves capacity.
    pub late: bool,
    /// The node dropped part of the response for lack of capacity.
    pub overflowing: bool,
}

/// The state of a link.
#[derive(Clone, Debug)]
pub(crate) struct LinkState {
    pub link: Link,
    /// The digest and block count in this side's greeting.
    pub greeted: (Hash, u64),
    pub nonce: [u8; 16],
    /// The newest protocol version that the peer supports; 0 until it has greeted.
    pub protocol: u16,
    /// Short names, once both have greeted.
    pub names: Option<Names>,
    /// Changed logs that have not yet been reported on this link.
    pub dirty: BTreeSet<Number>,
    /// Deadline for reporting dirty logs ahead of the next round.
    pub soon_at: Option<u64>,
    pub round_at: u64,
    /// The last digest sent.
    pub sent_digest: Hash,
    /// The last digest received.
    pub received_digest: Hash,
    /// Number of rounds in which the digests should have matched but did not.
    pub differing: u32,
    /// The peer sends its full frontier first. Nothing is sent until then, or until this deadline.
    pub waits_until: Option<u64>,
    /// While a full frontier is being sent, the short name at which to continue.
    pub sending_from: Option<u32>,
    /// The peer's full frontier was received first, so the following changes are the complete reply.
    pub replies: bool,
    /// The peer's state of some logs is unknown.
    pub unsure: bool,
    /// A full frontier is being received.
    pub receiving_frontier: bool,
    /// When the peer's last full frontier started.
    pub whole_at: Option<u64>,
    /// When the full frontier was last sent.
    pub resent_at: Option<u64>,
    /// The peer's holdings of logs that are unknown locally.
    pub claims: BTreeMap<LogId, Holding>,
    /// The number of claims exceeded the limit.
    pub overflowed: bool,
    /// Short names already requested in this round.
    pub requested_names: BTreeSet<u32>,
    /// Short names to request in the next round.
    pub ask_later: BTreeSet<u32>,
    /// Logs of which the peer has blocks that are neither stored nor requested.
    pub lacking: BTreeSet<LogId>,
    /// Logs of which bodies are missing here that the peer may hold.
    pub backfillable: BTreeSet<LogId>,
    /// The log at which the scan of these sets resumes.
    pub cursor: LogId,
    pub pulls: BTreeMap<PullId, Pulling>,
    pub serves: BTreeSet<ServeId>,
    pub busy_until: u64,
    pub busy_times: u32,
    /// Searches for a first difference.
    pub searches: BTreeMap<LogId, Search>,
    /// Positions awaiting comparison, oldest first, with the peer's keyed short hash.
    pub doubts: VecDeque<(LogId, u64, u64)>,
    pub lookups: usize,
    /// For logs that end in a fork, the seq up to which both sides hold the same chain.
    pub agreed: BTreeMap<Number, u64>,
    pub forks_at: u64,
    pub audit_at: u64,
    pub audit_next: Number,
    /// Bytes queued on the link and not yet sent.
    pub queued: usize,
    pub catch_up: CatchUp,
}

impl LinkState {
    pub(crate) fn new(link: Link, nonce: [u8; 16], greeted: (Hash, u64), now: u64) -> LinkState {
        LinkState {
            link,
            greeted,
            nonce,
            protocol: 0,
            names: None,
            dirty: BTreeSet::new(),
            soon_at: None,
            round_at: now,
            sent_digest: greeted.0,
            received_digest: Hash::ZERO,
            differing: 0,
            waits_until: None,
            sending_from: None,
            replies: false,
            unsure: true,
            receiving_frontier: false,
            whole_at: None,
            resent_at: None,
            claims: BTreeMap::new(),
            overflowed: false,
            requested_names: BTreeSet::new(),
            ask_later: BTreeSet::new(),
            lacking: BTreeSet::new(),
            backfillable: BTreeSet::new(),
            cursor: LogId::default(),
            pulls: BTreeMap::new(),
            serves: BTreeSet::new(),
            busy_until: 0,
            busy_times: 0,
            searches: BTreeMap::new(),
            doubts: VecDeque::new(),
            lookups: 0,
            agreed: BTreeMap::new(),
            forks_at: now,
            audit_at: now,
            audit_next: 0,
            queued: 0,
            catch_up: CatchUp::default(),
        }
    }

    /// Whether `bytes` more fit in the link's queue.
    pub(crate) fn takes(&self, bytes: usize) -> bool {
        self.queued + bytes <= LINK_QUEUE_BYTES_MAX
    }

    /// Returns the byte credit of the active pulls that are not overdue.
    pub(crate) fn credit(&self) -> u64 {
        self.pulls.values().filter(|pull| !pull.late).map(|pull| u64::from(pull.request.bytes)).sum()
    }

    /// Returns the byte credit of all active pulls.
    pub(crate) fn credit_with_late(&self) -> u64 {
        self.pulls.values().map(|pull| u64::from(pull.request.bytes)).sum()
    }

    /// Returns the number of blocks requested by the active pulls that are not overdue.
    pub(crate) fn blocks_requested(&self) -> u64 {
        let seqs = self.pulls.values().filter(|pull| !pull.late).map(|pull| &pull.request);
        seqs.map(|request| request.until - request.from).sum()
    }

    /// Whether both sides have greeted.
    pub(crate) fn up(&self) -> bool {
        self.names.is_some()
    }

    /// Whether the peer has been sent every change.
    pub(crate) fn has_sent_all(&self) -> bool {
        self.dirty.is_empty() && self.sending_from.is_none() && self.waits_until.is_none()
    }

    /// Queues a position for comparison, evicting the oldest if the queue is full.
    pub(crate) fn doubt(&mut self, log: LogId, seq: u64, hash: u64) {
        if self.doubts.len() >= DOUBTS_MAX {
            self.doubts.pop_front();
        }
        self.doubts.push_back((log, seq, hash));
    }

    /// Schedules dirty logs to be reported no later than `at`.
    pub(crate) fn soon(&mut self, at: u64) {
        self.soon_at = Some(self.soon_at.map_or(at, |soon| soon.min(at)));
    }
}

/// A peer's score, which outlives its links.
#[derive(Clone, Debug, Default)]
pub(crate) struct PeerScore {
    /// Weighted sum of the peer's faults. Decays over time.
    pub score: u32,
    pub score_at: u64,
    /// Nothing is pulled from the peer until this time.
    pub backoff_until: u64,
    pub faults: BTreeMap<Fault, u64>,
}

/// A peer, linked or not.
#[derive(Clone, Debug)]
pub(crate) struct Peer {
    pub node: NodeId,
    pub link_state: Option<LinkState>,
    pub interest: Interest,
    pub version: String,
    pub log: Option<LogId>,
    pub instance: Option<u64>,
    /// Instances that a later one replaced, newest last.
    pub former: VecDeque<u64>,
    /// Whether an earlier instance came back; until the next new one.
    pub runs_twice: bool,
    /// The peer's holdings by log number. Shorter than the table if the remaining logs were not reported.
    pub holdings: Vec<Holding>,
    pub peer_score: PeerScore,
    pub last_heard: Option<u64>,
}

impl Peer {
    pub(crate) fn new(node: NodeId) -> Peer {
        Peer {
            node,
            link_state: None,
            interest: Interest::ALL,
            version: String::new(),
            log: None,
            instance: None,
            former: VecDeque::new(),
            runs_twice: false,
            holdings: Vec::new(),
            peer_score: PeerScore::default(),
            last_heard: None,
        }
    }

    /// Returns what the peer holds of a log in the table.
    pub(crate) fn holding(&self, number: Number) -> Option<&Holding> {
        self.holdings.get(number as usize)
    }

    /// Returns a mutable reference to the holding, creating it if needed.
    pub(crate) fn holding_mut(&mut self, number: Number) -> &mut Holding {
        let needed = number as usize + 1;
        if self.holdings.len() < needed {
            self.holdings.resize_with(needed, Holding::default);
        }
        &mut self.holdings[number as usize]
    }

    /// Returns the classes of `author`'s logs that the peer replicates.
    pub(crate) fn follows(&self, author: &NodeId) -> ClassSet {
        self.interest.follows(&self.node, author)
    }

    /// The link, once both have greeted.
    pub(crate) fn up(&self) -> Option<&LinkState> {
        self.link_state.as_ref().filter(|link_state| link_state.up())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pulls_that_fail_together_back_off_once() {
        let mut holding = Holding::default();
        (0..20).for_each(|now| holding.fails(now));
        assert!(holding.is_backing_off(999) && !holding.is_backing_off(1_000));
        holding.fails(1_000);
        assert!(holding.is_backing_off(2_999) && !holding.is_backing_off(3_000), "the next time it takes longer");
    }
}
