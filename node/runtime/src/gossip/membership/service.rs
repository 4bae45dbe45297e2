//! The membership subsystem: invite, join, approve, rename, remove and leave.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_backend::{
    ClusterFailure, Departure, FailureKind, Handover, Invite, InviteRequest, JoinStatus, ProfileName, Status, fail,
};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Control, Member, MemberRole, MemberState, Op};
use vigil_model::ticket::Ticket;
use vigil_model::{Backoff, Class, LogId, NodeId};
use vigil_node::Receipt;
use vigil_node::limits::PENDING_BLOCKS_MAX;

use super::drain::add_warning;
use super::join::supervision::JoinState;
use super::join::unattended::Standing;
use super::join::{Invites, JoinEndpoint, Joined, Joining, RunningNode, SharedSecrets, Undecided, shown_id};
use super::role_change::IgnoredSince;
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::cluster::identity::{Identity, retire_identity};
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::limits::INVITE_SECONDS_MAX;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::wait::Attempts;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::base::writing::admin::{Admin, failure};
use crate::base::writing::message::Denied;
use crate::crdt::cold_storage::ColdStorage;
use crate::crdt::erased::late_filters;
use crate::crdt::retention::end_holds;
use crate::gossip::replication::addresses::reachable;
use crate::gossip::replication::copies::Copies;

/// How often a node checks whether the log has its membership and name.
const INTRODUCE_EVERY: Duration = Duration::from_millis(100);
/// Maximum backoff after a record was written but had no effect: every member stores each such record forever.
const REWRITE_BACKOFF_MAX: Duration = Duration::from_secs(60 * 60);
/// Maximum backoff after a failed write.
const RETRY_BACKOFF_MAX: Duration = Duration::from_secs(5);
/// How long a leaving node waits for a peer to receive its removal.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
/// How often it checks for that.
const LEAVE_POLL: Duration = Duration::from_millis(50);
/// Number of blocks that a leaving node may still write to its log: the removal itself and the blocks in flight.
const LAST_BLOCKS: u64 = 2 * PENDING_BLOCKS_MAX as u64;

const REMOVED: &str = "a member reports that this node was removed from the cluster, so it refuses new events; those \
    that it accepted while it was cut off are on no other node, so export them if you need them, then join again with \
    a new data directory";

const COLD_STORAGE_STAYS: &str = "cold storage stays with the cluster, so this node no longer finds the events that \
    have left its disk for it; query a member, or extract them with: vigil export --blocks";

const LATE_BLOCKS_STAY: &str = "of its latest events, those that another full member has received are kept";

const LATE_BLOCKS_GO: &str = "its events that the removing node had not received are hidden on every member";

const OBJECTS_STAY: &str = "its objects in cold storage no longer expire by its own rules, but by those of a \
    member that uses the same store";

/// Decides who belongs to the cluster.
#[derive(Clone)]
pub(crate) struct Membership {
    pub(super) identity: Arc<Identity>,
    pub(super) members: Arc<Members>,
    pub(super) store: Arc<dyn LogStore>,
    pub(super) shared: Arc<Shared>,
    pub(super) admin: Admin,
    pub(super) rows: Arc<PeerRows>,
    pub(super) calls: Calls,
    pub(super) endpoint: Arc<JoinEndpoint>,
    pub(super) join_state: Arc<JoinState>,
    pub(super) ignored: Arc<IgnoredSince>,
    joining: Arc<Joining>,
    copies: Arc<Copies>,
    cold_storage: Arc<ColdStorage>,
    data_dir: PathBuf,
    /// Addresses at which peers reach this node.
    addresses: Vec<String>,
}

/// Publishes this node's name and addresses unless the log already has them.
struct Introduction {
    membership: Membership,
    pause: Duration,
}

impl Worker for Introduction {
    async fn round(&mut self) -> Outcome {
        let Membership { members, identity, admin, .. } = &self.membership;
        let known = members.snapshot().member(&identity.log.node).cloned();
        // If there is no such member, this node's admission has not replicated yet.
        if let Some(member) = known.filter(|member| member.state == MemberState::Active) {
            let Some(op) = self.membership.missing_introduction(&member) else { return Ok(Next::Never) };
            let written = admin.change(op).await.is_ok();
            let max = if written { REWRITE_BACKOFF_MAX } else { RETRY_BACKOFF_MAX };
            // The maximum varies, so each step starts from the last pause.
            self.pause = Backoff::doubling(self.pause, max).pause(1);
        }
        Ok(Next::After(self.pause))
    }
}

impl Subsystem for Membership {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        tasks.worker(Plan::new("introduction"), Introduction { membership: self.clone(), pause: INTRODUCE_EVERY });
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        // A node that was not connected at its removal never receives the signed record, so it is not fenced.
        if self.rows.tracker.removal_reported() && self.shared.fenced.lock().is_empty() {
            status.warnings.push(REMOVED.to_owned());
        }
        status.warnings.extend(self.join_state.warning.lock().clone());
        status.warnings.extend(self.role_warnings());
        status.add_problems(self.rows.quota_problems());
        // The node's own name may denote another member, such as the one whose lost volume it replaces.
        let node = self.identity.log.node;
        let is_name_taken = self.members.free_name(&status.name, &node) != status.name;
        if is_name_taken && self.knows_its_admission() {
            status.name = self.members.name(&node);
        }
    }
}

impl Membership {
    pub(crate) fn new(
        foundation: &Foundation,
        copies: Arc<Copies>,
        cold_storage: Arc<ColdStorage>,
    ) -> Result<Membership, RunError> {
        let Foundation { settings, identity, store, admin, members, rows, shared, calls, .. } = foundation;
        let addresses = reachable(settings.peers.advertise.as_deref(), rows.listen);
        let invites = Invites::load(&settings.data_dir)?;
        let standing = Standing::of(identity, &members.snapshot(), settings)?;
        let configured = SharedSecrets::load(&settings.join)?;
        // A node that has left must not draw new nodes into the cluster that it now has to itself.
        let secrets = if standing == Standing::Left { SharedSecrets::default() } else { configured };
        let endpoint = JoinEndpoint::new(rows.clone(), admin.clone(), addresses.clone(), invites, secrets);
        let joining = Joining {
            identity: identity.clone(),
            members: members.clone(),
            store: store.clone(),
            transport: rows.transport.clone(),
            running: Some(RunningNode {
                core: admin.core.clone(),
                shared: shared.clone(),
                peers: rows.snapshots.clone(),
            }),
            data_dir: settings.data_dir.clone(),
            busy: Default::default(),
        };
        super::staying::serve(calls, admin.clone());
        Ok(Membership {
            identity: identity.clone(),
            members: members.clone(),
            store: store.clone(),
            shared: shared.clone(),
            admin: admin.clone(),
            rows: rows.clone(),
            calls: calls.clone(),
            endpoint: Arc::new(endpoint),
            join_state: Arc::default(),
            ignored: Arc::default(),
            joining: Arc::new(joining),
            copies,
            cold_storage,
            data_dir: settings.data_dir.clone(),
            addresses,
        })
    }

    /// Returns the endpoint that answers nodes that are not members yet.
    pub(crate) fn endpoint(&self) -> Arc<JoinEndpoint> {
        self.endpoint.clone()
    }

    /// Whether the node has joined at its start, and has not yet received the records of its admission and of access.
    pub(crate) fn awaits_admission(&self) -> bool {
        self.join_state.awaits_admission.load(Ordering::Relaxed)
    }

    /// Whether a member has told this node that it was removed.
    pub(crate) fn was_removed(&self) -> bool {
        self.rows.tracker.removal_reported()
    }

    /// Creates a join ticket.
    pub(super) fn create_ticket(&self, request: &InviteRequest) -> Result<Invite, ClusterFailure> {
        let wrong = |message: &str, hint: &str| Err(fail(FailureKind::Invalid, "invite", message, hint));
        if matches!(request.profile, ProfileName::Other(_)) {
            return wrong(&format!("`{}` is not a profile", request.profile), "the profiles are full and edge");
        }
        if !(1..=INVITE_SECONDS_MAX).contains(&request.for_s) {
            return wrong("a ticket is valid for 1 second to 30 days", "such as --for 1h");
        }
        self.endpoint.check_can_admit()?;
        if request.restricted {
            self.rows.check_all_know_roles()?;
        }
        let expires = clock::now().plus_millis(request.for_s as i64 * 1_000);
        let made = self.endpoint.invite(expires, request);
        let secret = made.map_err(|why| {
            fail(FailureKind::NoSpace, "not_written", &why.to_string(), "free some space, then try again")
        })?;
        let ticket = Ticket {
            cluster: self.identity.home.cluster,
            inviter: self.identity.log.node,
            addresses: self.addresses.clone(),
            secret,
            expires,
            edge: request.profile == ProfileName::Edge,
        };
        Ok(Invite {
            ticket: ticket.to_string(),
            expires: expires.to_string(),
            id: shown_id(&ticket.id().to_hex()),
            restricted: request.restricted,
        })
    }

    /// Joins a cluster; on success the process restarts.
    pub(super) async fn join_cluster(&self, target: &str) -> Result<JoinStatus, ClusterFailure> {
        let Joined { result, restart } = self.joining.join(target).await;
        if restart {
            self.restart();
        }
        result
    }

    /// Returns whether the record of this node's admission is here. A founder needs none.
    pub(super) fn knows_its_admission(&self) -> bool {
        self.members.snapshot().member(&self.identity.log.node).is_some()
    }

    pub(super) fn restart(&self) {
        self.shared.moved.store(true, Ordering::Release);
        self.shared.restart.notify_one();
    }

    /// Approves or rejects a pending node.
    pub(super) fn decide(&self, text: &str, approve: bool) -> Result<NodeId, ClusterFailure> {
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
    pub(super) async fn rename_member(&self, text: &str, name: String) -> Result<NodeId, ClusterFailure> {
        let node = self.members.named(text)?.node;
        self.admin.change(Op::Rename { node, name }).await?;
        Ok(node)
    }

    /// Removes a member permanently. Its events count up to the last block held here after the drain, but its control
    /// records only as far as they were held before. Other members add the events that they hold, unless the key is
    /// stolen.
    pub(super) async fn remove_member(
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
        let is_stolen = departure == Departure::Stolen;
        if is_stolen && !control.active(&node) {
            return self.mark_stolen(node, Handover::default()).await;
        }
        let departure = if is_stolen { Departure::Now } else { departure };
        let trusted = self.positions(&node);
        let admissible = control.admissible(&me, &Op::remove(node, trusted.clone(), reason));
        admissible.map_err(|error| failure(&Denied::Control(error)))?;
        let mut handover = self.drain(node, departure, &control).await?;
        if departure == Departure::Lossless && !handover.drained {
            let message =
                format!("{} has not confirmed that it has handed over all its events", self.members.name(&node));
            let hint = "nothing was changed; it must be connected, and run a current release (see `vigil peers`)";
            return Err(fail(FailureKind::Conflict, "not_drained", &message, hint));
        }
        warn_of_ended_duties(&mut handover, &control, &node);
        if is_stolen {
            // Before the removal, so that its positions are final for whoever reads this log.
            handover = self.mark_stolen(node, handover).await?;
        } else if !handover.drained && control.full_members().any(|member| ![me, node].contains(member)) {
            add_warning(&mut handover, LATE_BLOCKS_STAY);
        }
        let positions = if departure == Departure::Now { trusted.clone() } else { self.positions(&node) };
        if positions != trusted {
            self.admin.change(Op::void(node, trusted)).await?;
        }
        self.admin.change(Op::remove(node, positions, reason)).await?;
        // Only now, so that a slow store does not delay the removal of a stolen node.
        let stores = self.cold_storage.remaining_stores(node).await;
        tokio::task::block_in_place(|| self.cold_storage.add_stranded_events(&stores, node, &mut handover));
        for strays in self.cold_storage.strays_after_removal().await {
            add_warning(&mut handover, &strays);
        }
        Ok(self.with_voided_changes(&node, handover))
    }

    /// Ends the logs of a member at the positions of its removal, which may have been long ago.
    async fn mark_stolen(&self, node: NodeId, mut handover: Handover) -> Result<Handover, ClusterFailure> {
        if !self.members.snapshot().is_stolen(&node) {
            self.admin.change(Op::Stolen { node }).await?;
        }
        add_warning(&mut handover, LATE_BLOCKS_GO);
        Ok(handover)
    }

    /// Returns the number of blocks held here of each log of a node, sorted by log.
    pub(super) fn positions(&self, node: &NodeId) -> Vec<(LogId, u64)> {
        let heads = self.store.log_heads();
        let own = heads.iter().filter(|head| head.log.node == *node);
        let mut positions: Vec<_> = own.map(|head| (head.log, head.seq + 1)).collect();
        positions.sort_unstable();
        positions
    }

    /// Removes this node from the cluster. Its data stays, and its key is set aside because a removal is permanent.
    pub(super) async fn leave_cluster(&self, departure: Departure) -> Result<Handover, ClusterFailure> {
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
        let control = self.members.snapshot();
        // Before the drain, which pauses ingest.
        if control.active(&node) {
            control.admissible(&node, &Op::remove(node, [], "")).map_err(|error| failure(&Denied::Control(error)))?;
        }
        let stores = self.cold_storage.remaining_stores(node).await;
        let mut handover = self.drain(node, departure, &control).await?;
        tokio::task::block_in_place(|| self.cold_storage.add_stranded_events(&stores, node, &mut handover));
        if control.cold_objects().next().is_some() {
            add_warning(&mut handover, COLD_STORAGE_STAYS);
        }
        warn_of_ended_duties(&mut handover, &control, &node);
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
        end_holds(&control, &self.data_dir).iter().for_each(|warning| add_warning(&mut handover, warning));
        retire_identity(&self.data_dir)
            .map_err(|error| fail(FailureKind::Internal, "not_written", &error.to_string(), "free some space"))?;
        self.restart();
        Ok(handover)
    }

    /// Waits for a member to learn that this node left: it holds the record, or closed the link because of it.
    async fn removal_received(&self, receipt: &Receipt) -> bool {
        let is_held = || self.copies.count(receipt.log, receipt.placed.seq, Class::Control) > 0;
        let is_received = || is_held() || self.rows.tracker.removal_reported();
        Attempts::every(LEAVE_POLL).within(LEAVE_TIMEOUT).until(is_received).await
    }

    fn missing_introduction(&self, member: &Member) -> Option<Op> {
        let node = self.identity.log.node;
        let name = self.members.free_name(&self.identity.name, &node);
        // A package starts the node before it has settings. A name that a person has chosen is never replaced.
        let is_generated = |name: &str| crate::base::cluster::identity::is_generated_name(name, &node);
        let needs_name = !member.named || (is_generated(&member.name) && !is_generated(&name));
        if needs_name && member.role == MemberRole::Full {
            return Some(Op::Rename { node, name });
        }
        (member.addresses != self.addresses).then(|| Op::Addresses { addresses: self.addresses.clone() })
    }
}

/// Names the deletions that no other member takes over from one that goes.
fn warn_of_ended_duties(handover: &mut Handover, control: &Control, member: &NodeId) {
    let mut requests = control.late_filters_only_on(member, clock::now());
    requests.extend(late_filters::last_shared_by(control, member));
    if let Some(first) = requests.first() {
        let warning = format!(
            "late events are no longer erased for the requests whose filters it kept ({} in all, such as {first}); \
             repeat them on a member",
            requests.len()
        );
        add_warning(handover, &warning);
    }
    if control.cold_objects().any(|object| object.log.node == *member) {
        add_warning(handover, OBJECTS_STAY);
    }
    if control.may_quarantine(member) {
        add_warning(handover, "any events in its quarantine files or from a former cluster stay on its disk alone");
    }
}
