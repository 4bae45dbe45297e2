//! Peer status for operators: the rows of `vigil peers`, what a query result may be missing, and why replication is
//! stalled.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{
    ClusterStatus, Coverage, ForkStatus, LogEnd, LogLag, LogState, Missing, MissingKind, PeerCause, PeerState,
    PeerStatus,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Member, MemberState};
use vigil_gossip::{Interest, Lag, Progress};
use vigil_gossip_libp2p::Transport;
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{Class, LogId, NodeId, Timestamp};
use vigil_node::Mode;
use vigil_respond::MemberProblem;

use super::block_rate::BlockRate;
use super::last_contact::LastContacts;
use super::link_status::{LinkTracker, PeerLinkState};
use super::oldest_missing;
use super::peer_snapshot::{Peer, PeerTracker, PeersSnapshot};
use crate::base::clock;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::headers::sealed;
use crate::base::shared::Shared;

/// Offset in milliseconds beyond which a clock is certainly wrong. Up to `CLOCK_AHEAD_MAX_MS`, a clock that is ahead
/// advances the others too.
const CLOCK_OFF_MS: i64 = CLOCK_AHEAD_MAX_MS as i64 + 60_000;
/// How long after its removal a member is reported.
const REMOVED_MS: u64 = 3_600_000;

/// The sources of peer status.
pub(crate) struct PeerRows {
    pub(crate) identity: Arc<Identity>,
    pub(crate) members: Arc<Members>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) tracker: Arc<LinkTracker>,
    pub(crate) store: Arc<dyn LogStore>,
    /// The replication state of the peers, which the core thread refreshes.
    pub(crate) snapshots: Arc<PeerTracker>,
    /// The rate of incoming peer blocks, which the core thread counts.
    pub(crate) block_rate: Arc<BlockRate>,
    /// When members were last heard from, also before this start.
    pub(crate) last_contacts: LastContacts,
    /// The peer port.
    pub(crate) listen: SocketAddr,
    /// The classes and nodes that this node replicates.
    pub(crate) interest: Interest,
    /// Provides the byte counts of links.
    pub(crate) transport: Transport,
    /// The members that have reported a full disk. The notifying worker takes them from the open incidents.
    pub(crate) full_members: Mutex<Vec<NodeId>>,
    /// The members that have answered that they are too full to report it.
    pub(crate) out_of_reserve: Mutex<BTreeSet<NodeId>>,
}

/// A peer's state and the reason for it.
pub(crate) struct PeerSyncState {
    state: PeerState,
    reason: String,
    /// Whether the peer may hold data that this node lacks.
    incomplete: bool,
}

/// Milliseconds of silence after which a linked peer may have data unknown to this node. Peers send a message every
/// second, and the connection itself takes longer to time out.
const SILENT_MS: i64 = 2_500;

/// Describes a peer's replication progress.
fn sync_state(peer: Option<&Peer>, seen: &PeerLinkState, now: Timestamp) -> PeerSyncState {
    let state_of = |state, reason: &str, incomplete| PeerSyncState { state, reason: reason.to_owned(), incomplete };
    let Some(peer) = peer else { return offline(seen) };
    let silent = peer.silent_ms(now);
    match peer.view.progress {
        Progress::NotLinked => offline(seen),
        _ if silent > SILENT_MS => state_of(
            PeerState::Offline,
            &format!("no message from it for {} s, although it is connected", silent / 1_000),
            true,
        ),
        Progress::InStep => state_of(PeerState::InStep, "", false),
        Progress::NotFollowed => {
            state_of(PeerState::InStep, "it differs only in data that this node does not replicate", false)
        }
        Progress::Bounded => {
            state_of(PeerState::InStep, "the logs differ only after the end of a forked or removed log", false)
        }
        Progress::PeerBehind => state_of(PeerState::Behind, "it is still downloading events from this node", false),
        Progress::LinkSlow => state_of(PeerState::Behind, "data for it is queuing up: the link is slow", false),
        Progress::Pulling => state_of(PeerState::CatchingUp, "this node is still downloading events from it", true),
        Progress::PullingElsewhere => {
            state_of(PeerState::CatchingUp, "the missing blocks are being requested from other peers", true)
        }
        Progress::Auditing => state_of(
            PeerState::CatchingUp,
            "its copy of a log differs from this node's, and the two are being compared",
            true,
        ),
        Progress::Greeting => state_of(PeerState::Connecting, "it has not yet reported what it holds", true),
        Progress::WaitingForCapacity => state_of(
            PeerState::CatchingUp,
            "this node cannot accept more now: its queues, disk or index are full",
            true,
        ),
        Progress::PeerBusy { .. } => state_of(PeerState::CatchingUp, "the peer is busy; retrying", true),
        Progress::NotBrought { .. } => {
            state_of(PeerState::CatchingUp, "it did not deliver the blocks that it reported; retrying", true)
        }
        Progress::Faulted { .. } => {
            state_of(PeerState::CatchingUp, "it violated the protocol; requests to it are paused", true)
        }
        Progress::OverQuota => state_of(
            PeerState::CatchingUp,
            "it has used up its quota of control records, so its events are refused; see `vigil doctor`",
            true,
        ),
        Progress::AuthorUnknown => {
            state_of(PeerState::CatchingUp, "it has logs of nodes that are not known as members here yet", true)
        }
    }
}

/// Prepends a clock warning to a member's reason.
fn clock_off(ahead_ms: i64, reason: &str) -> String {
    let minutes = ahead_ms.unsigned_abs().div_ceil(60_000);
    // Only the seal time of its newest block is known, and later blocks are never dated earlier.
    let what = match ahead_ms > 0 {
        true => format!("its clock is {minutes} min ahead of this node's, or was until lately"),
        false => format!("its clock is {minutes} min behind those of most others"),
    };
    let warning = format!("clock_off: {what}; run a time service (chrony, systemd-timesyncd)");
    if reason.is_empty() { warning } else { format!("{warning}; {reason}") }
}

fn offline(seen: &PeerLinkState) -> PeerSyncState {
    let reason = if seen.failure.is_empty() { "no connection yet" } else { &seen.failure };
    PeerSyncState { state: PeerState::Offline, reason: reason.to_owned(), incomplete: true }
}

impl PeerRows {
    /// Returns all members, this node first.
    pub(crate) fn peers(&self) -> Vec<PeerStatus> {
        let me = self.identity.log.node;
        let members = self.members.snapshot();
        let mut rows: Vec<PeerStatus> = members.members().values().map(|member| self.row(member)).collect();
        for (node, ahead_ms) in self.clocks_off() {
            let row = rows.iter_mut().find(|row| row.node == node.to_string());
            if let Some(row) = row {
                row.reason = clock_off(ahead_ms, &row.reason);
                row.causes.push(PeerCause::ClockOff);
            }
        }
        rows.sort_by_key(|row| (row.node != me.to_string(), row.state == PeerState::Removed, row.name.clone()));
        rows
    }

    /// Returns the problems of members as seen from this node.
    pub(crate) fn member_problems(&self) -> Vec<(NodeId, MemberProblem)> {
        let members = self.members.snapshot();
        let snapshot = self.snapshots.snapshot();
        let now = clock::now();
        let me = self.identity.log.node;
        let others = members.active_members().filter(|node| **node != me);
        // During ingest a peer always lacks something.
        let is_stuck = |peer: &Peer| now.millis() - peer.taken.at.millis() > SILENT_MS;
        let of = |node: &NodeId| {
            let peer = snapshot.peers.get(node);
            match sync_state(peer, &self.tracker.seen(node), now).state {
                PeerState::Offline => Some((*node, MemberProblem::Offline)),
                PeerState::Behind if peer.is_some_and(is_stuck) => Some((*node, MemberProblem::Behind)),
                _ => None,
            }
        };
        let clocks = self.clocks_off().into_keys().map(|node| (node, MemberProblem::Clock));
        let copied = snapshot.peers.iter().filter(|(node, peer)| peer.view.runs_twice && members.active(node));
        let copied = copied.map(|(node, _)| (*node, MemberProblem::Copied));
        let is_full = matches!(self.shared.machine.lock().mode, Mode::NoSpace(_));
        let full_peers = self.out_of_reserve.lock().clone();
        let full = full_peers.into_iter().chain(is_full.then_some(me)).map(|node| (node, MemberProblem::Full));
        let is_lately_removed = |member: &&Member| match &member.state {
            MemberState::Removed { at, .. } => member.node != me && now.millis().abs_diff(at.millis()) < REMOVED_MS,
            MemberState::Active => false,
        };
        let removed =
            members.members().values().filter(is_lately_removed).map(|member| (member.node, MemberProblem::Removed));
        let quotas = self.quotas_running_out().into_iter().map(|it| (it.member, MemberProblem::Quota));
        others.filter_map(of).chain(clocks).chain(quotas).chain(copied).chain(full).chain(removed).collect()
    }

    /// Returns the members whose clocks are off, with the milliseconds by which they are ahead of this node. A slow
    /// clock is detected on its own node, which sees most others as ahead and reports itself.
    fn clocks_off(&self) -> BTreeMap<NodeId, i64> {
        let now = clock::now();
        let members = self.members.snapshot();
        let me = self.identity.log.node;
        let mut ahead: BTreeMap<NodeId, i64> = BTreeMap::new();
        for head in self.store.log_heads().iter().filter(|head| members.active(&head.log.node)) {
            let by = sealed(head).millis().saturating_sub(now.millis());
            if head.log.node != me && by > CLOCK_OFF_MS {
                let most = ahead.entry(head.log.node).or_default();
                *most = by.max(*most);
            }
        }
        let others = members.active_members().count().saturating_sub(1);
        match ahead.values().min() {
            Some(least) if others > 1 && 2 * ahead.len() > others => BTreeMap::from([(me, -least)]),
            _ => ahead,
        }
    }

    fn row(&self, member: &Member) -> PeerStatus {
        let base = PeerStatus {
            node: member.node.to_string(),
            name: self.members.name(&member.node),
            profile: member.profile.into(),
            role: member.role.name().into(),
            grants: self.members.shown_grants(&member.node),
            addresses: member.addresses.clone(),
            since: Some(member.since.to_string()),
            behind_exact: true,
            ..PeerStatus::default()
        };
        match &member.state {
            MemberState::Removed { at, by, .. } => PeerStatus {
                state: PeerState::Removed,
                reason: format!("removed on {at} by {}", self.members.name(by)),
                ..base
            },
            MemberState::Active if member.node == self.identity.log.node => {
                let version = super::software::VERSION.to_owned();
                PeerStatus { state: PeerState::ThisNode, version, ..base }
            }
            MemberState::Active => self.peer_row(member, base),
        }
    }

    fn peer_row(&self, member: &Member, base: PeerStatus) -> PeerStatus {
        let snapshot = self.snapshots.snapshot();
        let peer = snapshot.peers.get(&member.node);
        let seen = self.tracker.seen(&member.node);
        let PeerSyncState { state, reason, .. } = self.sync_state(&member.node, &snapshot);
        let last_heard = self.last_heard(&member.node, peer);
        let moved = peer.and_then(|peer| self.transport.stats(peer.view.link?)).unwrap_or_default();
        let linked = PeerStatus {
            state,
            reason,
            rtt_ms: seen.rtt_us.map(|micros| micros as f64 / 1_000.0),
            path: seen.path,
            causes: seen.causes,
            received_bytes: moved.received,
            sent_bytes: moved.sent,
            last_heard: last_heard.map(|at| at.to_string()),
            last_heard_ms: last_heard.map(|at| clock::now().millis().abs_diff(at.millis())),
            ..base
        };
        let Some(peer) = peer else { return PeerStatus { behind_exact: false, ..linked } };
        let behind = peer.view.behind;
        let ahead = peer.view.ahead;
        PeerStatus {
            behind_events: Some(self.events(behind)),
            behind_blocks: Some(behind.blocks + behind.bodies),
            behind_exact: behind == Lag::default(),
            ahead_events: Some(self.events(ahead)),
            ahead_blocks: Some(ahead.blocks + ahead.bodies),
            oldest_missing: self.oldest_missing(peer, &linked.state).map(|at| at.to_string()),
            version: peer.view.version.clone(),
            eta_s: self.eta(behind),
            faults: peer
                .view
                .faults
                .iter()
                .map(|(fault, count)| (format!("{fault:?}").to_lowercase(), *count))
                .collect(),
            ..linked
        }
    }

    /// Estimates the seconds until this node has caught up, at the recent rate.
    fn eta(&self, behind: Lag) -> Option<u64> {
        let blocks = behind.blocks.max(behind.bodies);
        let block_rate = self.block_rate.blocks_per_second();
        (blocks > 0 && block_rate > 0.0).then(|| (blocks as f64 / block_rate).ceil() as u64)
    }

    /// Estimates the number of events from the average size of the local blocks.
    pub(crate) fn events(&self, lag: Lag) -> u64 {
        let stats = self.store.stats();
        let blocks = lag.blocks.max(lag.bodies);
        if blocks == 0 || stats.blocks == 0 {
            return blocks;
        }
        (blocks as f64 * (stats.records as f64 / stats.blocks as f64).max(1.0)).round() as u64
    }

    /// Returns a lower bound for the seal time of the first missing block.
    fn oldest_missing(&self, peer: &Peer, state: &PeerState) -> Option<Timestamp> {
        let by_headers = oldest_missing::by_headers(&*self.store, &peer.lagging);
        match state {
            // Without a bound, clients take the last contact for one.
            PeerState::Offline if by_headers.is_none() => {
                oldest_missing::by_admissions(&self.members.snapshot(), &peer.lagging)
            }
            _ => by_headers,
        }
    }

    /// Whether a member is connected and has sent something lately.
    pub(crate) fn is_reachable(&self, node: &NodeId) -> bool {
        self.sync_state(node, &self.snapshots.snapshot()).state != PeerState::Offline
    }

    /// Returns the time of a member's last message.
    pub(crate) fn last_contact(&self, node: &NodeId) -> Option<Timestamp> {
        self.last_heard(node, self.snapshots.snapshot().peers.get(node))
    }

    /// Returns the number of connected peers.
    pub(crate) fn connected(&self) -> usize {
        self.snapshots.snapshot().peers.values().filter(|peer| peer.view.link.is_some()).count()
    }

    /// Returns the longest round-trip time to a connected peer that is not restricted.
    pub(crate) fn longest_round_trip(&self) -> Duration {
        let snapshot = self.snapshots.snapshot();
        let control = self.members.snapshot();
        let peers = snapshot.peers.keys().filter(|node| !control.is_restricted(node));
        let micros = peers.filter_map(|node| self.tracker.seen(node).rtt_us).max();
        Duration::from_micros(micros.unwrap_or(0))
    }

    /// Returns what a query of `class` covers if it reads its data after this call.
    pub(crate) fn coverage(&self, class: Class) -> Coverage {
        let snapshot = self.snapshots.snapshot();
        let mut coverage = self.coverage_as_of(&snapshot, class, class);
        let members = self.members.snapshot();
        let not_followed = members.members().values().filter(|member| {
            let me = &self.identity.log.node;
            let other = &member.node;
            me != other && !self.interest.follows(me, other).has(class) && members.readable(me, other).has(class)
        });
        coverage.missing.extend(not_followed.map(|member| Missing {
            node: self.members.name(&member.node),
            reason: format!("not followed: this node does not fetch its {class} (peers.classes, peers.nodes, edge)"),
            ..Missing::default()
        }));
        coverage.missing.extend(crate::base::cluster::not_here::not_here(
            &*self.store,
            &self.members,
            &snapshot.placement,
            class,
        ));
        coverage
    }

    /// Like [`PeerRows::coverage`], for a query that asks other members for every body that is not here. This node then
    /// needs only the headers and control records, which it fetches even while it is full.
    pub(crate) fn coverage_with_holders(&self, class: Class) -> Coverage {
        self.coverage_as_of(&self.snapshots.snapshot(), class, Class::Control)
    }

    /// `needed` is the class whose bodies must have arrived here.
    fn coverage_as_of(&self, snapshot: &PeersSnapshot, class: Class, needed: Class) -> Coverage {
        // After the snapshot, so that every member whose admission it vouches for is known.
        let members = self.members.snapshot();
        let mut coverage = snapshot.freshness.coverage(&members, needed, clock::now());
        coverage.missing.retain(|node| members.readable(&self.members.me(), node).has(class));
        let mut missing: Vec<Missing> = coverage.missing.iter().map(|node| self.describe(node, snapshot)).collect();
        missing.extend(self.withheld(&members, class));
        missing.extend(self.restored().map(|until| Missing {
            node: self.members.name(&self.identity.log.node),
            reason: format!(
                "restored: events that were erased after {until} may be included until this node syncs with a member"
            ),
            ..Missing::default()
        }));
        missing.extend(self.shared.rebuild_gaps.missing(class, &self.identity.name));
        Coverage { as_of: coverage.as_of, missing }
    }

    /// Like [`PeerRows::coverage`], but a member is missing as soon as it is known to hold more.
    pub(crate) fn strict_coverage(&self, class: Class) -> Coverage {
        self.made_strict(self.coverage(class), false)
    }

    /// Adds the members that are known to hold more. If the query `asks_members`, that means more headers.
    pub(crate) fn made_strict(&self, mut coverage: Coverage, asks_members: bool) -> Coverage {
        let snapshot = self.snapshots.snapshot();
        let has_only_more_bodies = |node: &NodeId| {
            let view = snapshot.peers.get(node).map(|peer| &peer.view);
            view.is_some_and(|view| matches!(view.progress, Progress::WaitingForCapacity) && view.behind.blocks == 0)
                && self.is_reachable(node)
        };
        for member in self.missing_among(&snapshot, |node| !(asks_members && has_only_more_bodies(node))) {
            if !coverage.missing.iter().any(|known| known.node == member.node) {
                coverage.missing.push(member);
            }
        }
        coverage
    }

    /// For a restored node that has not synced with a member yet, returns the time up to which erasures are known.
    pub(crate) fn restored(&self) -> Option<String> {
        let known_until = self.shared.restored.known_until()?;
        if self.others() > 0 { Some(known_until) } else { None }
    }

    /// Returns whether this node has everything that some other member holds, in particular its control records.
    pub(crate) fn is_in_sync_with_a_peer(&self) -> bool {
        self.sources_of_control().iter().any(|node| self.missing(Some(node)).is_empty())
    }

    /// Returns whether some other member has delivered all its control records, or there is no other member. Headers
    /// and control records arrive before other data.
    pub(crate) fn has_control_of_a_peer(&self) -> bool {
        let snapshot = self.snapshots.snapshot();
        let has_delivered = |peer: &Peer| {
            let view = &peer.view;
            let has_no_more = view.behind.blocks == 0 || view.progress == Progress::OverQuota;
            view.link.is_some() && !matches!(view.progress, Progress::Greeting) && has_no_more
        };
        let sources = self.sources_of_control();
        sources.is_empty() || sources.iter().filter_map(|node| snapshot.peers.get(node)).any(has_delivered)
    }

    fn others(&self) -> usize {
        let members = self.members.snapshot();
        members.active_members().filter(|node| **node != self.identity.log.node).count()
    }

    /// Returns the members that may hold data that this node lacks at this instant, optionally `only` one.
    pub(crate) fn missing(&self, only: Option<&NodeId>) -> Vec<Missing> {
        self.missing_among(&self.snapshots.snapshot(), |node| only.is_none_or(|only| only == node))
    }

    /// Like [`PeerRows::missing`], without the members whose blocks under way are all newer than `time`. Under steady
    /// ingest, some blocks are under way at every instant.
    pub(crate) fn missing_as_of(&self, time: Timestamp, only: Option<&NodeId>) -> Vec<Missing> {
        let snapshot = self.snapshots.snapshot();
        let now = clock::now();
        let has_only_newer = |node: &NodeId| {
            let is_pulling = |peer: &Peer| matches!(peer.view.progress, Progress::Pulling | Progress::PullingElsewhere);
            let has_caught_up = |class| snapshot.freshness.caught_up_at(node, class, now) > Some(time.plus_millis(1));
            snapshot.peers.get(node).is_some_and(is_pulling) && Class::ALL.into_iter().all(has_caught_up)
        };
        self.missing_among(&snapshot, |node| only.is_none_or(|only| only == node) && !has_only_newer(node))
    }

    fn missing_among(&self, snapshot: &PeersSnapshot, is_wanted: impl Fn(&NodeId) -> bool) -> Vec<Missing> {
        let members = self.members.snapshot();
        let others = members.active_members().filter(|node| **node != self.identity.log.node && is_wanted(node));
        let ahead = others.filter(|node| self.sync_state(node, snapshot).incomplete);
        ahead.map(|node| self.describe(node, snapshot)).collect()
    }

    /// Describes the replication with a member. It is not in step before it has confirmed what it holds.
    fn sync_state(&self, node: &NodeId, snapshot: &PeersSnapshot) -> PeerSyncState {
        let now = clock::now();
        let state = sync_state(snapshot.peers.get(node), &self.tracker.seen(node), now);
        if state.incomplete || snapshot.freshness.caught_up_at(node, Class::Control, now).is_some() {
            return state;
        }
        let reason = "it has not recently confirmed what it holds".to_owned();
        PeerSyncState { state: PeerState::CatchingUp, reason, incomplete: true }
    }

    /// Explains why data of a member may be missing.
    fn describe(&self, node: &NodeId, snapshot: &PeersSnapshot) -> Missing {
        let peer = snapshot.peers.get(node);
        let PeerSyncState { state, reason, incomplete } = self.sync_state(node, snapshot);
        let reason = match incomplete {
            true => format!("{state}: {reason}"),
            false => "unavailable: it cannot deliver some of its events; run `vigil audit verify` there".to_owned(),
        };
        let behind_events = match peer {
            Some(peer) if incomplete && state != PeerState::Offline => Some(self.events(peer.view.behind)),
            _ => None,
        };
        Missing {
            node: self.members.name(node),
            behind_events,
            oldest_missing: peer.and_then(|peer| self.oldest_missing(peer, &state)).map(|at| at.to_string()),
            last_heard: self.last_heard(node, peer).map(|at| at.to_string()),
            reason,
            kind: if state == PeerState::Offline { MissingKind::Offline } else { MissingKind::Other },
        }
    }

    /// Returns the time of a member's last message, to this process or an earlier one.
    fn last_heard(&self, node: &NodeId, peer: Option<&Peer>) -> Option<Timestamp> {
        peer.and_then(|peer| peer.last_message).or_else(|| self.last_contacts.of(node))
    }

    /// Returns the difference between this node and a peer for each log.
    pub(crate) fn lag(&self, peer: &NodeId, theirs: &BTreeMap<LogId, u64>) -> Vec<LogLag> {
        let heads: BTreeMap<LogId, _> = self.store.log_heads().into_iter().map(|head| (head.log, head)).collect();
        let mut logs: Vec<LogId> = heads.keys().chain(theirs.keys()).copied().collect();
        logs.sort_unstable();
        logs.dedup();
        let snapshot = self.snapshots.snapshot();
        let peer_state = self.sync_state(peer, &snapshot);
        let row = |log: LogId| {
            let head = heads.get(&log);
            let ours = head.map_or(0, |head| head.seq + 1);
            let readable = self.members.snapshot().readable(&self.identity.log.node, &log.node);
            let fetched = readable.without(snapshot.placement.skipped(&self.identity.log.node, &log.node));
            let gaps =
                head.iter().flat_map(|head| fetched.iter().map(|class| &head.missing[usize::from(class.number())]));
            let missing = gaps.flatten().map(|gap| gap.end - gap.start).sum();
            LogLag {
                author: self.members.name(&log.node),
                log: log.to_string(),
                ours,
                theirs: theirs.get(&log).copied(),
                missing_bodies: missing,
                explanation: explain(ours, theirs.get(&log).copied(), missing, &peer_state),
            }
        };
        let differs = |row: &LogLag| row.missing_bodies > 0 || row.theirs.is_some_and(|theirs| theirs != row.ours);
        logs.into_iter().map(row).filter(differs).collect()
    }

    /// Returns the cluster status.
    pub(crate) fn cluster(&self, full: bool) -> ClusterStatus {
        let members = self.members.snapshot();
        let snapshot = self.snapshots.snapshot();
        ClusterStatus {
            cluster: self.identity.home.cluster.to_string(),
            node: self.identity.log.node.to_string(),
            name: self.members.name(&self.identity.log.node),
            members: members.active_members().count(),
            connected: self.connected(),
            frontier: snapshot.frontier.to_hex(),
            logs: if full { self.log_ends() } else { Vec::new() },
            forks: members.forks().map(|fork| self.fork(fork)).collect(),
            listen: self.listen.to_string(),
            fenced: self.shared.fenced.lock().clone(),
        }
    }

    fn log_ends(&self) -> Vec<LogEnd> {
        let members = self.members.snapshot();
        let state = |log: &LogId| {
            let frozen = members.fork(log).is_some();
            let member = members.member(&log.node);
            match (frozen, member.map(|member| &member.state)) {
                (true, _) => LogState::Frozen,
                (false, Some(MemberState::Active)) => LogState::Open,
                (false, _) => LogState::Ended,
            }
        };
        let end = |head: vigil_crdt::LogHead| LogEnd {
            log: head.log.to_string(),
            author: self.members.name(&head.log.node),
            blocks: head.seq + 1,
            hash: head.hash.to_hex(),
            state: state(&head.log),
        };
        self.store.log_heads().into_iter().map(end).collect()
    }

    fn fork(&self, fork: &vigil_crdt::replica::ForkProof) -> ForkStatus {
        ForkStatus {
            log: fork.log().to_string(),
            author: self.members.name(&fork.log().node),
            seq: fork.seq(),
            hashes: fork.headers().map(|header| header.hash.to_hex()),
        }
    }
}

fn explain(ours: u64, theirs: Option<u64>, missing: u64, sync_state: &PeerSyncState) -> String {
    match theirs {
        Some(theirs) if theirs > ours => format!("{} blocks to fetch; {}", theirs - ours, sync_state.reason),
        Some(theirs) if theirs < ours => format!("it still has to download {} blocks from this node", ours - theirs),
        _ if missing > 0 => format!("{missing} bodies to fetch; {}", sync_state.reason),
        _ => sync_state.reason.clone(),
    }
}
