//! The join endpoint: answers join requests and tracks pending nodes.
//!
//! A non-member can change nothing here but a small table of pending nodes. A ticket is durably marked as used before
//! the admission is written, and the admission is durable before the joiner is told.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{
    ClusterFailure, FailureKind, InviteRequest, JoinOffer, JoinOfferRequest, ProfileName, fail, run_blocking,
};
use vigil_crdt::control::{Adopted, MemberState, Op, Profile};
use vigil_encryption::random;
use vigil_model::ticket::{self, JoinContext, JoinSide};
use vigil_model::{Hash, NodeId, Timestamp};

use super::invites::{InviteError, Invites, shown_id};
use super::messages::{Answer, Hello, Refused, Request, VERSION, WrittenLog, decode, encode};
use super::shared_secret::{Offer, SharedSecrets};
use super::words;
use crate::base::clock;
use crate::base::cluster::home_cluster::Home;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::cluster::software;
use crate::base::limits::{JOIN_CLOCK_OFF_MAX_MS, JOIN_PENDING_MAX};
use crate::base::writing::admin::Admin;

/// How long a challenge stays valid.
const CHALLENGE: Duration = Duration::from_secs(60);
/// How long a pending node is remembered after its last join request.
const WAITING: Duration = Duration::from_secs(24 * 3_600);

/// A node waiting for approval.
#[derive(Clone, Debug)]
pub(crate) struct Pending {
    pub(crate) node: NodeId,
    /// The name that it asked for.
    pub(crate) name: String,
    /// The source address of its join request.
    pub(crate) address: String,
    /// Its program version.
    pub(crate) software: String,
    /// The verification words that operators compare.
    pub(crate) words: String,
    /// Times of its first and last join request.
    pub(crate) since: Timestamp,
    last: Timestamp,
    outcome: JoinDecision,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum JoinDecision {
    Open,
    Approved,
    Rejected,
}

/// A pending challenge for a ticket.
struct Challenge {
    hello: Hello,
    nonce: [u8; 32],
    at: Timestamp,
}

/// What a ticket or an approval makes of a node.
struct Admission {
    profile: Profile,
    restricted: bool,
}

/// The join endpoint.
pub(crate) struct JoinEndpoint {
    identity: Arc<Identity>,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    admin: Admin,
    /// Addresses at which peers reach this node.
    addresses: Vec<String>,
    pub(crate) invites: Mutex<Invites>,
    /// This node admits their holders.
    pub(super) shared_secrets: SharedSecrets,
    pending: Mutex<BTreeMap<NodeId, Pending>>,
    challenges: Mutex<BTreeMap<NodeId, Challenge>>,
}

impl JoinEndpoint {
    pub(crate) fn new(
        rows: Arc<PeerRows>,
        admin: Admin,
        addresses: Vec<String>,
        invites: Invites,
        shared_secrets: SharedSecrets,
    ) -> JoinEndpoint {
        JoinEndpoint {
            identity: rows.identity.clone(),
            members: rows.members.clone(),
            rows,
            admin,
            addresses,
            invites: Mutex::new(invites),
            shared_secrets,
            pending: Mutex::default(),
            challenges: Mutex::default(),
        }
    }

    /// Answers a join request; `None` if it cannot be decoded.
    pub(crate) async fn answer(&self, peer: NodeId, address: String, request: &[u8]) -> Option<Vec<u8>> {
        let answer = match decode::<Request>(request)? {
            Request::Hello(hello) => self.hello(peer, address, hello).await,
            Request::Redeem { invite, proof, logs } => match self.proved(peer, invite, &proof) {
                Ok(name) => self.admit(peer, name, invite, &logs).await,
                Err(refused) => Err(refused),
            },
        };
        Some(encode(&answer.unwrap_or_else(Answer::Refused)))
    }

    /// Tells a holder of the shared secret where to join.
    pub(crate) fn offer(&self, request: &JoinOfferRequest) -> Result<JoinOffer, ClusterFailure> {
        if self.shared_secrets.iter().next().is_none() {
            let message = "this node admits no one by a shared secret";
            return Err(fail(
                FailureKind::NotFound,
                "no_join_secret",
                message,
                "set join.secret_file on it, or use a ticket",
            ));
        }
        let Some(secret) = self.shared_secrets.iter().find(|secret| secret.is_proved_by(request)) else {
            return Err(fail(
                FailureKind::Forbidden,
                "secret_refused",
                "the shared secrets differ",
                "compare join.secret_file, or join.restricted_secret_file, on both nodes",
            ));
        };
        let control = self.members.snapshot();
        let node = self.identity.log.node;
        if !control.active(&node) {
            let message = "this node was removed from its cluster, or has only just joined it";
            return Err(fail(FailureKind::Conflict, "not_member", message, "ask another member"));
        }
        self.check_can_admit()?;
        let members = control.authors().len() as u64;
        Ok(secret
            .answer(request, Offer { cluster: control.cluster(), node, addresses: self.addresses.clone(), members }))
    }

    pub(crate) fn has_full_join_secret(&self) -> bool {
        self.shared_secrets.full.is_some()
    }

    pub(crate) fn check_can_admit(&self) -> Result<(), ClusterFailure> {
        if self.members.snapshot().is_restricted(&self.identity.log.node) {
            let message = "this node is a restricted member, and admits no one";
            return Err(fail(FailureKind::Forbidden, "restricted_member", message, "join through a full member"));
        }
        // A new member learns of the others from the logs of the node that admits it, and needs all their headers.
        if !self.members.snapshot().prunes_headers(&self.identity.log.node) {
            return Ok(());
        }
        let message = "this node prunes headers, so a new member could not verify the logs from it";
        Err(fail(FailureKind::Conflict, "headers_pruned", message, "join through a member that keeps all headers"))
    }

    /// Returns the secret and the terms of a ticket, if it derives from a shared secret.
    fn shared_ticket(&self, invite: &Hash) -> Option<([u8; 16], Admission)> {
        let candidates = [(&self.shared_secrets.full, false), (&self.shared_secrets.restricted, true)];
        candidates.into_iter().find_map(|(shared, restricted)| {
            let (secret, profile) = shared.as_ref()?.find_ticket(&self.identity.log.node, invite)?;
            Some((secret, Admission { profile, restricted }))
        })
    }

    async fn hello(&self, peer: NodeId, address: String, hello: Hello) -> Result<Answer, Refused> {
        self.check_hello(&peer, &hello)?;
        if self.is_member(&peer) && !hello.invite.is_some_and(|invite| self.may_admit_again(&peer, &invite)) {
            return Ok(self.admitted(&peer));
        }
        self.check_can_admit()?;
        match hello.invite {
            Some(invite) => self.challenge(peer, invite, hello),
            None => self.wait(peer, address, hello).await,
        }
    }

    /// Whether a member may bring the logs that it wrote while it had forgotten its cluster. That takes a ticket, because
    /// a further admission keeps a member in even if its first one turns out to be void.
    fn may_admit_again(&self, peer: &NodeId, invite: &Hash) -> bool {
        let is_for_full_member = match self.shared_ticket(invite) {
            Some((_, admission)) => !admission.restricted,
            None => self.invites.lock().valid(invite, peer, clock::now()).is_ok_and(|ticket| !ticket.restricted),
        };
        let keeps_rights = self.members.snapshot().may_admit_again(&self.identity.log.node, peer);
        is_for_full_member && keeps_rights && self.check_can_admit().is_ok()
    }

    fn home(&self) -> &Home {
        &self.identity.home
    }

    fn check_hello(&self, peer: &NodeId, hello: &Hello) -> Result<(), Refused> {
        if hello.version != VERSION {
            let message = format!("this node speaks version {VERSION} of joining, you speak {}", hello.version);
            return Err(Refused::new("version", message, "upgrade the older of the two programs"));
        }
        if hello.cluster.is_some_and(|cluster| cluster != self.home().cluster) {
            let message = format!("this node belongs to another cluster ({})", &self.home().cluster.to_string()[..8]);
            return Err(Refused::new(
                "wrong_cluster",
                message,
                "the ticket was made for another cluster; ask for a new one",
            ));
        }
        self.check_removed(peer)?;
        self.check_releases(peer, hello)?;
        check_clock(hello.clock_ms)
    }

    /// Refuses a join that would put an earlier release into a cluster with compacted logs or restricted members.
    fn check_releases(&self, peer: &NodeId, hello: &Hello) -> Result<(), Refused> {
        if software::is_earlier(&hello.software) && self.members.snapshot().has_waivers() {
            let message = "this cluster has compacted its logs, which your release cannot fetch";
            return Err(Refused::new("version", message, "upgrade the joining node"));
        }
        let is_restricted = |id: Hash| match self.shared_ticket(&id) {
            Some((_, admission)) => admission.restricted,
            None => self.invites.lock().valid(&id, peer, clock::now()).is_ok_and(|it| it.restricted),
        };
        if !self.members.snapshot().has_roles() && !hello.invite.is_some_and(is_restricted) {
            return Ok(());
        }
        if software::is_outdated(&hello.software) {
            let message = "this cluster uses restricted members, which your release does not know";
            return Err(Refused::new("version", message, "upgrade the joining node"));
        }
        // An earlier release may have joined since the ticket was made.
        Ok(self.rows.check_all_know_roles()?)
    }

    fn check_removed(&self, peer: &NodeId) -> Result<(), Refused> {
        match self.members.snapshot().member(peer).map(|member| member.state.clone()) {
            Some(MemberState::Removed { at, by, .. }) => {
                let message = format!("this node was removed on {at} by {}", self.members.name(&by));
                let hint = "removal is permanent; join again with an empty data directory, which makes a new key";
                Err(Refused::new("removed", message, hint))
            }
            _ => Ok(()),
        }
    }

    fn is_member(&self, peer: &NodeId) -> bool {
        self.members.snapshot().active(peer)
    }

    fn challenge(&self, peer: NodeId, invite: Hash, hello: Hello) -> Result<Answer, Refused> {
        let now = clock::now();
        let secret = self.secret(&invite, &peer, now)?;
        let nonce: [u8; 32] = random().map_err(|error| Refused::new("internal", error.to_string(), "try again"))?;
        let proof = self.mac(&secret, &peer, (&hello.nonce, &nonce), JoinSide::Inviter);
        let mut challenges = self.challenges.lock();
        challenges.retain(|_, challenge| challenge.at.plus_millis(CHALLENGE.as_millis() as i64) > now);
        if challenges.len() >= JOIN_PENDING_MAX {
            return Err(Refused::new("busy", "too many nodes are joining", "try again in a minute"));
        }
        challenges.insert(peer, Challenge { hello, nonce, at: now });
        Ok(Answer::Challenge { nonce, proof, by: self.name() })
    }

    fn secret(&self, invite: &Hash, peer: &NodeId, now: Timestamp) -> Result<[u8; 16], Refused> {
        if let Some((secret, _)) = self.shared_ticket(invite) {
            return Ok(secret);
        }
        let invites = self.invites.lock();
        let secret = invites.valid(invite, peer, now)?.secret();
        secret
            .ok_or_else(|| Refused::new("ticket_unknown", "the ticket is no longer readable here", "ask for a new one"))
    }

    fn mac(&self, secret: &[u8; 16], peer: &NodeId, nonces: (&[u8; 32], &[u8; 32]), side: JoinSide) -> Hash {
        let context = JoinContext {
            cluster: self.home().cluster,
            joiner: *peer,
            inviter: self.identity.log.node,
            joiner_nonce: *nonces.0,
            inviter_nonce: *nonces.1,
        };
        ticket::mac(secret, &context, side)
    }

    async fn wait(&self, peer: NodeId, address: String, hello: Hello) -> Result<Answer, Refused> {
        let now = clock::now();
        let by = self.name();
        let cluster = self.home().cluster;
        let me = self.identity.log.node;
        let known = self.pending.lock().get(&peer).map(|one| one.words.clone());
        let words = match known {
            Some(words) => words,
            None => run_blocking(move || words(&cluster, &me, &peer)).await.unwrap_or_default(),
        };
        let mut pending = self.pending.lock();
        pending.retain(|_, one| one.last.plus_millis(WAITING.as_millis() as i64) > now);
        let waiting = pending.values().filter(|one| one.outcome != JoinDecision::Rejected).count();
        if pending.len() >= JOIN_PENDING_MAX && !pending.contains_key(&peer) {
            // Rejected nodes are evicted to make space for new ones.
            pending.retain(|_, one| one.outcome != JoinDecision::Rejected);
        }
        if waiting >= JOIN_PENDING_MAX && !pending.contains_key(&peer) {
            return Err(Refused::new(
                "busy",
                "too many nodes wait for approval",
                "approve or reject some: vigil peers",
            ));
        }
        let fresh = Pending {
            node: peer,
            name: self.members.free_name(&hello.name, &peer),
            address: address.clone(),
            software: hello.software.clone(),
            words,
            since: now,
            last: now,
            outcome: JoinDecision::Open,
        };
        let one = pending.entry(peer).or_insert(fresh);
        // Keep the name from the first request: it is the one that operators were shown.
        one.last = now;
        one.address = address;
        match one.outcome {
            JoinDecision::Open => Ok(Answer::Pending { cluster, by }),
            JoinDecision::Approved => Ok(Answer::Approved { cluster, by }),
            JoinDecision::Rejected => {
                Err(Refused::new("rejected", format!("{by} does not let this node in"), "ask whoever runs it"))
            }
        }
    }

    /// Checks whether the joiner may be admitted, and returns its name.
    fn proved(&self, peer: NodeId, invite: Option<Hash>, proof: &Hash) -> Result<String, Refused> {
        self.check_removed(&peer)?;
        let Some(invite) = invite else {
            let pending = self.pending.lock();
            let approved = pending.get(&peer).filter(|one| one.outcome == JoinDecision::Approved);
            return approved.map(|one| one.name.clone()).ok_or_else(|| {
                Refused::new(
                    "waiting",
                    "this node has not been approved yet",
                    "compare the four words, then: vigil peers approve",
                )
            });
        };
        let Some(Challenge { hello, nonce, .. }) = self.challenges.lock().remove(&peer) else {
            return Err(Refused::new("expired", "the proof came too late", "try again"));
        };
        let secret = self.secret(&invite, &peer, clock::now())?;
        if !ticket::same(&self.mac(&secret, &peer, (&hello.nonce, &nonce), JoinSide::Joiner), proof) {
            return Err(Refused::new("secret_refused", "the secret of the ticket is wrong", "ask for a new ticket"));
        }
        if self.shared_ticket(&invite).is_some() {
            return Ok(hello.name);
        }
        let given = self.invites.lock().valid(&invite, &peer, clock::now())?.name.clone();
        Ok(if given.is_empty() { hello.name } else { given })
    }

    async fn admit(
        &self,
        peer: NodeId,
        name: String,
        invite: Option<Hash>,
        logs: &[WrittenLog],
    ) -> Result<Answer, Refused> {
        let mut adopted: Vec<Adopted> = logs.iter().map(Adopted::from).filter(|log| log.log.node == peer).collect();
        adopted.sort_unstable();
        adopted.dedup_by_key(|log| log.log);
        if self.is_member(&peer) {
            self.admit_again(peer, invite, adopted).await?;
            return Ok(self.admitted(&peer));
        }
        let free_name = self.members.free_name(&name, &peer);
        let Admission { profile, restricted } = self.redeem(&peer, &free_name, invite)?;
        let op = Op::Admit { node: peer, name: free_name.clone(), profile, adopted, restricted };
        self.admin.change(op).await?;
        self.pending.lock().remove(&peer);
        if profile == Profile::Edge && !restricted && invite.is_some_and(|it| self.shared_ticket(&it).is_some()) {
            tracing::warn!(name = %free_name, "the shared secret has made an edge node a full member; see `vigil status`");
        }
        self.report_admission(&peer, &name, &free_name, invite).await;
        Ok(self.admitted(&peer))
    }

    /// Adopts those logs of a member that the cluster does not know yet.
    async fn admit_again(&self, peer: NodeId, invite: Option<Hash>, mut adopted: Vec<Adopted>) -> Result<(), Refused> {
        let control = self.members.snapshot();
        adopted.retain(|log| control.would_adopt(log));
        let is_allowed = invite.is_some_and(|invite| self.may_admit_again(&peer, &invite));
        let Some(member) = control.member(&peer).filter(|_| is_allowed && !adopted.is_empty()) else { return Ok(()) };
        let name = self.members.name(&peer);
        self.redeem(&peer, &name, invite)?;
        let op = Op::Admit { node: peer, name: name.clone(), profile: member.profile, adopted, restricted: false };
        self.admin.change(op).await?;
        self.report_admission(&peer, &name, &name, invite).await;
        Ok(())
    }

    /// Logs and audits an admission, since no person may be watching it. A node that returns with an empty data
    /// directory has a new key, so only its name tells that it was here before.
    async fn report_admission(&self, peer: &NodeId, wanted_name: &str, name: &str, invite: Option<Hash>) {
        let (method, ticket) = match invite {
            None => ("approval", None),
            Some(invite) if self.shared_ticket(&invite).is_some() => ("secret", None),
            Some(invite) => ("ticket", Some(shown_id(&invite.to_hex()))),
        };
        let control = self.members.snapshot();
        let namesakes = control.members().values().filter(|member| member.node != *peer && member.name == wanted_name);
        let namesake = match namesakes.map(|member| member.state == MemberState::Active).max() {
            None => {
                tracing::info!(name, method, "admitted a node");
                None
            }
            Some(false) => {
                tracing::warn!(name, method, "admitted a node with the name of a removed member");
                Some("removed")
            }
            Some(true) => {
                let advice = "if that member has lost its data, remove it: vigil peers remove";
                tracing::warn!(name, method, "admitted a node with the name of the member {wanted_name}; {advice}");
                Some("member")
            }
        };
        let key = peer.to_string();
        let mut details = vec![("peer.name", name), ("peer.id", &key), ("join.method", method)];
        details.extend(ticket.as_deref().map(|id| ("invite.id", id)));
        details.extend(control.is_restricted(peer).then_some(("peer.role", "restricted")));
        details.extend(namesake.map(|state| ("join.namesake", state)));
        self.admin.audit("cluster.admit", &details).await;
    }

    /// Marks the ticket as used before anything is written.
    fn redeem(&self, peer: &NodeId, name: &str, invite: Option<Hash>) -> Result<Admission, Refused> {
        let Some(invite) = invite else { return Ok(Admission { profile: Profile::Full, restricted: false }) };
        if let Some((_, admission)) = self.shared_ticket(&invite) {
            return Ok(admission);
        }
        let mut invites = self.invites.lock();
        let ticket = invites.redeem(&invite, peer, name, clock::now())?;
        let profile = if ticket.profile == ProfileName::Edge { Profile::Edge } else { Profile::Full };
        Ok(Admission { profile, restricted: ticket.restricted })
    }

    fn name(&self) -> String {
        self.members.name(&self.identity.log.node)
    }

    fn admitted(&self, peer: &NodeId) -> Answer {
        let Home { cluster, founder, .. } = *self.home();
        let snapshot = self.members.snapshot();
        let edge = snapshot.member(peer).is_some_and(|member| member.profile == Profile::Edge);
        Answer::Admitted { cluster, founder, by: self.name(), addresses: self.addresses.clone(), edge }
    }

    /// Creates a ticket and returns its secret.
    pub(crate) fn invite(&self, expires: Timestamp, request: &InviteRequest) -> Result<[u8; 16], InviteError> {
        let secret = random()?;
        self.invites.lock().add(&secret, expires, request, clock::now())?;
        Ok(secret)
    }

    /// Returns the pending nodes.
    pub(crate) fn pending(&self) -> Vec<Pending> {
        self.pending.lock().values().filter(|one| one.outcome != JoinDecision::Rejected).cloned().collect()
    }

    /// Approves or rejects a pending node and returns its id. A full key takes precedence over a name, which anyone can
    /// choose. An ambiguous match is an error.
    pub(crate) fn decide(&self, text: &str, approve: bool) -> Result<NodeId, Undecided> {
        let mut pending = self.pending.lock();
        let open = |one: &&Pending| one.outcome != JoinDecision::Rejected;
        let of = |fits: &dyn Fn(&Pending) -> bool| -> Vec<NodeId> {
            pending.values().filter(open).filter(|one| fits(one)).map(|one| one.node).collect()
        };
        let tests: [&dyn Fn(&Pending) -> bool; 3] =
            [&|one| one.node.to_string() == text, &|one| one.name == text, &|one| {
                text.len() >= 4 && one.node.to_string().starts_with(text)
            }];
        let found = tests.into_iter().map(of).find(|found| !found.is_empty()).ok_or(Undecided::NoMatch)?;
        let [node] = found[..] else { return Err(Undecided::Several) };
        let one = pending.get_mut(&node).expect("it was just found");
        one.outcome = if approve { JoinDecision::Approved } else { JoinDecision::Rejected };
        Ok(node)
    }
}

/// Why no node was approved or rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Undecided {
    /// No pending node matches.
    NoMatch,
    /// Several pending nodes match.
    Several,
}

/// Rejects a node whose clock is far off, because its seal times would be flagged everywhere.
fn check_clock(theirs_ms: i64) -> Result<(), Refused> {
    let off_ms = theirs_ms.saturating_sub(clock::now().millis());
    if off_ms.unsigned_abs() <= JOIN_CLOCK_OFF_MAX_MS {
        return Ok(());
    }
    let direction = if off_ms > 0 { "ahead of" } else { "behind" };
    let message = format!("your clock is {} min {direction} this node's", off_ms.unsigned_abs().div_ceil(60_000));
    Err(Refused::new("clock_off", message, "set the clock (chrony, systemd-timesyncd), then join again"))
}
