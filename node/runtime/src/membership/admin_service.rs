//! The cluster admin service: invite, join, approve, rename, remove, leave and sync.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crossbeam_channel::Sender;
use vigil_backend::{
    ClusterFailure, ClusterStatus, Departure, FailureKind, Handover, Invite, InviteRequest, JoinStatus, LogLag,
    Missing, fail,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Member, MemberState, Op};
use vigil_gossip::Event;
use vigil_model::limits::{INVITE_SECONDS_MAX, PENDING_BLOCKS_MAX};
use vigil_model::ticket::Ticket;
use vigil_model::{Class, LogId, NodeId};
use vigil_node::{Node, Receipt};

use super::changes::{Admin, failure};
use super::identity::{Identity, retire_identity};
use super::join::{JoinEndpoint, Joined, Joining, Undecided, shown_id};
use super::members::{Found, Members};
use crate::access::tokens::Tokens;
use crate::engine::message::{CoreMessage, Denied, send_to_core};
use crate::os::clock;
use crate::replication::copies::Copies;
use crate::replication::peer_status::PeerRows;
use crate::shared::Shared;

/// Duration of a sync round on a low-latency link.
const SYNC_ROUND: Duration = Duration::from_millis(300);
/// How often a sync checks whether it is done.
const SYNC_EVERY: Duration = Duration::from_millis(50);
/// How often a node checks whether the log has its membership and name.
const INTRODUCE_EVERY: Duration = Duration::from_millis(100);
/// Maximum backoff after a record was written but had no effect: every member stores each such record forever.
const REWRITE_BACKOFF_MAX: Duration = Duration::from_secs(60 * 60);
/// Maximum backoff after a failed write.
const RETRY_BACKOFF_MAX: Duration = Duration::from_secs(5);
/// Timeout for inspecting the state machine.
const INSPECT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a leaving node waits for a peer to receive its removal.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of blocks that a leaving node may still write to its log: the removal itself and the blocks in flight.
const LAST_BLOCKS: u64 = 2 * PENDING_BLOCKS_MAX as u64;

/// The cluster admin service.
pub(crate) struct AdminService {
    pub(crate) identity: Arc<Identity>,
    pub(crate) members: Arc<Members>,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) admin: Admin,
    pub(crate) endpoint: Arc<JoinEndpoint>,
    pub(crate) joining: Joining,
    pub(crate) tokens: Tokens,
    pub(crate) copies: Arc<Copies>,
    pub(crate) rows: PeerRows,
    pub(crate) data_dir: PathBuf,
    /// Addresses at which peers reach this node.
    pub(crate) addresses: Vec<String>,
}

fn unknown_peer(text: &str) -> ClusterFailure {
    fail(FailureKind::NotFound, "unknown_peer", &format!("there is no peer `{text}`"), "see: vigil peers")
}

impl AdminService {
    /// Finds a member by name or key prefix.
    pub(crate) fn find(&self, text: &str) -> Result<Member, ClusterFailure> {
        match self.members.find(text) {
            Found::One(member) => Ok(*member),
            Found::NoMatch => Err(unknown_peer(text)),
            Found::Several => {
                let message = format!("several keys begin with `{text}`");
                Err(fail(
                    FailureKind::Conflict,
                    "ambiguous",
                    &message,
                    "give more of the key, or the name: vigil peers",
                ))
            }
        }
    }

    /// Returns the difference between this node and a peer for each log.
    pub(crate) fn lag(&self, text: &str) -> Result<Vec<LogLag>, ClusterFailure> {
        let node = self.find(text)?.node;
        let heads = self.inspect(move |machine| machine.gossip().heads_of(&node));
        let heads = heads.ok_or_else(|| fail(FailureKind::Unavailable, "busy", "the node is busy", "try again"))?;
        Ok(self.rows.lag(&node, &heads))
    }

    /// Returns the current cluster status.
    pub(crate) fn cluster(&self, full: bool) -> ClusterStatus {
        // Callers compare frontiers, so these must be fresh.
        self.refresh();
        self.rows.cluster(full)
    }

    /// Refreshes the snapshot of the peers; a stopping node keeps its last one.
    fn refresh(&self) {
        let shared = self.shared.clone();
        self.inspect(move |machine| shared.peers.refresh(machine));
    }

    /// Runs `read` on the state machine. Returns `None` if it does not respond in time.
    pub(super) fn inspect<T: Send + 'static>(&self, read: impl FnOnce(&Node) -> T + Send + 'static) -> Option<T> {
        let (answer, seen) = crossbeam_channel::bounded(1);
        let read = move |machine: &Node| drop(answer.send(read(machine)));
        self.core.try_send(CoreMessage::Inspect(Box::new(read))).ok()?;
        // Called from async tasks: let other tasks run meanwhile.
        tokio::task::block_in_place(|| seen.recv_timeout(INSPECT_TIMEOUT).ok())
    }

    /// Creates a join ticket.
    pub(crate) fn invite(&self, request: &InviteRequest) -> Result<Invite, ClusterFailure> {
        let wrong = |message: &str, hint: &str| Err(fail(FailureKind::Invalid, "invite", message, hint));
        if !matches!(request.profile.as_str(), "full" | "edge") {
            return wrong(&format!("`{}` is not a profile", request.profile), "the profiles are full and edge");
        }
        if !(1..=INVITE_SECONDS_MAX).contains(&request.for_s) {
            return wrong("a ticket is valid for 1 second to 30 days", "such as --for 1h");
        }
        let expires = clock::now().plus_millis(request.for_s as i64 * 1_000);
        let made = self.endpoint.invite(expires, request);
        let secret =
            made.map_err(|why| fail(FailureKind::NoSpace, "not_written", &why, "free some space, then try again"))?;
        let ticket = Ticket {
            cluster: self.identity.home.cluster,
            inviter: self.identity.log.node,
            addresses: self.addresses.clone(),
            secret,
            expires,
            edge: request.profile == "edge",
        };
        Ok(Invite { ticket: ticket.to_string(), expires: expires.to_string(), id: shown_id(&ticket.id().to_hex()) })
    }

    /// Joins a cluster; on success the process restarts.
    pub(crate) async fn join(&self, target: &str) -> Result<JoinStatus, ClusterFailure> {
        let Joined { result, restart } = self.joining.join(target).await;
        if restart {
            self.restart();
        }
        result
    }

    /// Returns whether the record of this node's admission is here. A founder needs none.
    pub(crate) fn knows_its_admission(&self) -> bool {
        self.members.snapshot().member(&self.identity.log.node).is_some()
    }

    pub(super) fn restart(&self) {
        self.shared.moved.store(true, Ordering::Release);
        self.shared.restart.notify_one();
    }

    /// Approves or rejects a pending node.
    pub(crate) fn decide(&self, text: &str, approve: bool) -> Result<NodeId, ClusterFailure> {
        self.endpoint.decide(text, approve).map_err(|undecided| match undecided {
            Undecided::NoMatch => fail(
                FailureKind::NotFound,
                "not_pending",
                &format!("no node named `{text}` is waiting for approval"),
                "see: vigil peers",
            ),
            Undecided::Several => {
                let message = format!("several pending nodes are named `{text}`");
                fail(FailureKind::Conflict, "ambiguous", &message, "name one by its key: vigil peers show")
            }
        })
    }

    /// Renames a member.
    pub(crate) async fn rename(&self, text: &str, name: String) -> Result<NodeId, ClusterFailure> {
        let node = self.find(text)?.node;
        self.admin.change(Op::Rename { node, name }).await?;
        Ok(node)
    }

    /// Removes a member permanently. Its events count up to the last block held here after the drain, but its control
    /// records only as far as they were held before.
    pub(crate) async fn remove(
        &self,
        node: NodeId,
        reason: &str,
        departure: Departure,
    ) -> Result<Handover, ClusterFailure> {
        let me = self.identity.log.node;
        if node == me {
            return Err(fail(
                FailureKind::Conflict,
                "self",
                "this is the node itself",
                "to take it out of the cluster: vigil leave",
            ));
        }
        // Taken first, so that it has no record beyond the trusted positions.
        let control = self.members.snapshot();
        let trusted = self.positions(&node);
        let admissible = control.admissible(&me, &Op::remove(node, trusted.clone(), reason));
        admissible.map_err(|error| failure(&Denied::Control(error)))?;
        let handover = self.drain(node, departure, &control).await?;
        let positions = if departure == Departure::Now { trusted.clone() } else { self.positions(&node) };
        if positions != trusted {
            self.admin.change(Op::void(node, trusted)).await?;
        }
        self.admin.change(Op::remove(node, positions, reason)).await?;
        Ok(self.with_voided_changes(&node, handover))
    }

    /// Returns the number of blocks held here of each log of a node, sorted by log.
    fn positions(&self, node: &NodeId) -> Vec<(LogId, u64)> {
        let heads = self.store.log_heads();
        let own = heads.iter().filter(|head| head.log.node == *node);
        let mut positions: Vec<_> = own.map(|head| (head.log, head.seq + 1)).collect();
        positions.sort_unstable();
        positions
    }

    /// Removes this node from the cluster. Its data stays, and its key is set aside because a removal is permanent.
    pub(crate) async fn leave(&self, departure: Departure) -> Result<Handover, ClusterFailure> {
        if self.members.snapshot().active_members().count() < 2 {
            return Err(fail(
                FailureKind::Conflict,
                "alone",
                "this node is the only member of its cluster",
                "there is nothing to leave",
            ));
        }
        if self.rows.connected() == 0 {
            let hint = "leave while another member is connected, so that it receives the removal";
            return Err(fail(FailureKind::Conflict, "nobody_hears", "no other member is connected", hint));
        }
        let node = self.identity.log.node;
        let handover = self.drain(node, departure, &self.members.snapshot()).await?;
        let mut positions = self.positions(&node);
        let own = positions.iter_mut().filter(|(log, _)| *log == self.identity.log);
        own.for_each(|(_, blocks)| *blocks += LAST_BLOCKS);
        let op = Op::remove(node, positions, "it left");
        let receipt = self.admin.change(op).await?;
        if !self.removal_received(&receipt).await {
            let hint = "the node stays up to replicate its removal; try again once a member has received it";
            return Err(fail(
                FailureKind::Timeout,
                "nobody_heard",
                "the removal of this node is written, but no member has received it",
                hint,
            ));
        }
        retire_identity(&self.data_dir)
            .map_err(|error| fail(FailureKind::Internal, "not_written", &error.to_string(), "free some space"))?;
        self.restart();
        Ok(handover)
    }

    /// Waits for a member to learn that this node left: it holds the record, or closed the link because of it.
    async fn removal_received(&self, receipt: &Receipt) -> bool {
        let until = Instant::now() + LEAVE_TIMEOUT;
        while Instant::now() < until {
            let holds = self.copies.count(receipt.log, receipt.placed.seq, Class::Control) > 0;
            if holds || self.rows.tracker.removal_reported() {
                return true;
            }
            tokio::time::sleep(SYNC_EVERY).await;
        }
        false
    }

    /// Starts a sync round and waits until this node has everything that connected peers have.
    pub(crate) async fn sync(&self, peer: Option<&str>, time_limit: Duration) -> Result<Vec<Missing>, ClusterFailure> {
        let only = peer.map(|text| self.find(text)).transpose()?.map(|member| member.node);
        send_to_core(&self.core, CoreMessage::Gossip(Box::new(Event::SyncNow))).await;
        let begun = Instant::now();
        // The state is only meaningful after a full round trip.
        tokio::time::sleep(SYNC_ROUND.max(3 * self.rows.longest_round_trip()).min(time_limit)).await;
        loop {
            self.refresh();
            let missing = self.rows.missing(only.as_ref());
            let reachable = missing.iter().any(|one| !one.is_offline());
            if !reachable || begun.elapsed() >= time_limit {
                return Ok(missing);
            }
            tokio::time::sleep(SYNC_EVERY).await;
        }
    }

    /// Publishes this node's name and addresses unless the log already has them.
    pub(crate) async fn introduce(&self) {
        let mut pause = INTRODUCE_EVERY;
        loop {
            let known = self.members.snapshot().member(&self.identity.log.node).cloned();
            // If there is no such member, this node's admission has not replicated yet.
            if let Some(member) = known.filter(|member| member.state == MemberState::Active) {
                let Some(op) = self.missing_introduction(&member) else { return };
                let written = self.admin.change(op).await.is_ok();
                pause = (pause * 2).min(if written { REWRITE_BACKOFF_MAX } else { RETRY_BACKOFF_MAX });
            }
            tokio::time::sleep(pause).await;
        }
    }

    fn missing_introduction(&self, member: &Member) -> Option<Op> {
        let node = self.identity.log.node;
        if !member.named {
            return Some(Op::Rename { node, name: self.members.free_name(&self.identity.name, &node) });
        }
        (member.addresses != self.addresses).then(|| Op::Addresses { addresses: self.addresses.clone() })
    }
}
