//! The joining node's side of the join protocol.
//!
//! Everything that can fail is tried while the node is still running normally. Then it stops writing so that the ends
//! of its logs are final, proves its ticket, is admitted, stores its new cluster, and restarts in it. If the last step
//! fails, it restarts in its old cluster. A node that joins at its start has not begun to write.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::Sender;
use vigil_backend::{ClusterFailure, FailureKind, JoinState, JoinStatus, fail, run_blocking};
use vigil_crdt::LogStore;
use vigil_crdt::control::{Adopted, Control};
use vigil_encryption::random;
use vigil_gossip_libp2p::{DialFailure, Transport};
use vigil_model::ticket::{self, JoinContext, JoinSide, Ticket, TicketError};
use vigil_model::{ClusterId, Hash, NodeId};

use super::messages::{Answer, Hello, Request, VERSION, WrittenLog, decode, encode};
use super::{erasures, pass, words};
use crate::base::cluster::home_cluster::{Contact, Home};
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_snapshot::PeerTracker;
use crate::base::limits::JOIN_PENDING_MAX;
use crate::base::shared::Shared;
use crate::base::writing::message::{CoreMessage, send_to_core};
use crate::base::{clock, wait};
use crate::crdt::erased::late_filters::forget_late_filters;

const LATE_FILTERS: &str = "the erasures that were requested on this node no longer watch for late events, and do not \
    reach the events of the cluster; repeat those that should";

/// How long the node may take to write the events that it has accepted.
const DRAIN: Duration = Duration::from_secs(20);
/// Number of retries, and the delay between them, when the response to an admission request is lost.
const REDEEM_TRIES: usize = 3;
const REDEEM_PAUSE: Duration = Duration::from_secs(1);

/// The parts of the node that joining needs.
pub(crate) struct Joining {
    pub(crate) identity: Arc<Identity>,
    pub(crate) members: Arc<Members>,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) transport: Transport,
    /// `None` while the node joins at its start.
    pub(crate) running: Option<RunningNode>,
    pub(crate) data_dir: PathBuf,
    /// Held during a join, so that only one runs at a time.
    pub(crate) busy: tokio::sync::Mutex<Option<Shown>>,
}

/// The parts of a node that writes and has peers.
pub(crate) struct RunningNode {
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) peers: Arc<PeerTracker>,
}

/// The peer and cluster whose verification words the operator was shown. Only their approval counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Shown {
    peer: NodeId,
    cluster: ClusterId,
}

/// The outcome of a join.
pub(crate) struct Joined {
    /// The response for the operator.
    pub(crate) result: Result<JoinStatus, ClusterFailure>,
    /// Whether the process must restart.
    pub(crate) restart: bool,
}

/// The addresses to contact, and the ticket if there is one.
struct Target {
    addresses: Vec<String>,
    ticket: Option<Ticket>,
}

impl From<Ticket> for Target {
    fn from(ticket: Ticket) -> Target {
        Target { addresses: ticket.addresses.clone(), ticket: Some(ticket) }
    }
}

/// The other node, after the initial exchange.
struct ContactedPeer {
    peer: NodeId,
    address: String,
    cluster: ClusterId,
    by: String,
    redeem: Option<Redeem>,
}

/// The proof that authorizes the admission.
struct Redeem {
    invite: Option<Hash>,
    proof: Hash,
}

/// The outcome of the initial exchange.
enum Greeting {
    Contacted(Box<ContactedPeer>),
    Pending(JoinStatus),
    Admitted(Box<ContactedPeer>, Home),
}

impl Joining {
    /// Joins with a ticket or an address.
    pub(crate) async fn join(&self, target: &str) -> Joined {
        let target = target.trim();
        match if is_ticket(target) { read_ticket(target) } else { read_address(target) } {
            Ok(target) => self.join_at(&target).await,
            Err(failure) => Joined { result: Err(failure), restart: false },
        }
    }

    /// Joins with a ticket that is already parsed.
    pub(super) async fn join_with(&self, ticket: Ticket) -> Joined {
        self.join_at(&Target::from(ticket)).await
    }

    async fn join_at(&self, target: &Target) -> Joined {
        let Ok(mut shown) = self.busy.try_lock() else {
            let failure = fail(
                FailureKind::Conflict,
                "joining",
                "this node is joining a cluster already",
                "wait until it has finished",
            );
            return Joined { result: Err(failure), restart: false };
        };
        let greeted = match self.check(target).await {
            Ok(()) => self.greet(target, &mut shown).await,
            Err(failure) => Err(failure),
        };
        match greeted {
            Err(failure) => Joined { result: Err(failure), restart: false },
            Ok(Greeting::Pending(status)) => Joined { result: Ok(status), restart: false },
            Ok(Greeting::Contacted(contacted)) => {
                Joined { result: self.complete_join(*contacted).await, restart: true }
            }
            // It was a member already, and the other side does not admit it again.
            Ok(Greeting::Admitted(contacted, home)) => {
                let warning = "this node was admitted at an earlier attempt; events that it has accepted since then \
                               can be queried only on this node";
                let warning = (home.cluster != self.identity.home.cluster).then(|| warning.to_owned());
                Joined { result: self.save_cluster(&contacted, &home, warning), restart: true }
            }
        }
    }

    /// Only a node that is alone may change clusters. So may one that only considers itself a member: its admission was
    /// lost with a disk that was restored from a backup, and no member accepts it, not even to leave.
    fn check_alone(&self, is_rejoining: bool) -> Result<(), ClusterFailure> {
        let snapshot = self.members.snapshot();
        let active = snapshot.active_members().count();
        if active > 1 && snapshot.active(&self.identity.log.node) && !is_rejoining {
            let message = format!("this node is already in a cluster with {} others", active - 1);
            let hint = match self.has_link() {
                true => "leave it first: vigil leave",
                false => {
                    "if the members have new addresses, join with a ticket from `vigil invite` on one of them; to \
                     change clusters, run `vigil leave` first"
                }
            };
            return Err(fail(FailureKind::Conflict, "already_in_cluster", &message, hint));
        }
        Ok(())
    }

    /// Returns whether the ticket is for this node's own cluster while no member is connected.
    fn is_cut_off(&self, ticket: &Ticket) -> bool {
        ticket.cluster == self.identity.home.cluster && ticket.inviter != self.identity.log.node && !self.has_link()
    }

    fn has_link(&self) -> bool {
        let peers = self.running.as_ref().map(|node| node.peers.snapshot());
        peers.is_some_and(|snapshot| snapshot.peers.values().any(|peer| peer.view.link.is_some()))
    }

    async fn check(&self, target: &Target) -> Result<(), ClusterFailure> {
        self.check_alone(target.ticket.as_ref().is_some_and(|ticket| self.is_cut_off(ticket)))?;
        if target.ticket.as_ref().is_some_and(|ticket| ticket.inviter == self.identity.log.node) {
            return Err(fail(
                FailureKind::Invalid,
                "own_ticket",
                "this node made that ticket itself",
                "use it on the node that is to join",
            ));
        }
        // A node that joins at its start does not erase yet, so it would wait forever.
        if self.running.is_some() {
            erasures::check_finished(&self.members).await?;
        }
        Ok(())
    }

    async fn greet(&self, target: &Target, shown: &mut Option<Shown>) -> Result<Greeting, ClusterFailure> {
        let nonce: [u8; 32] =
            random().map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?;
        let invite = target.ticket.as_ref().map(Ticket::id);
        let hello = Request::Hello(Hello {
            version: VERSION,
            software: crate::base::cluster::software::VERSION.to_owned(),
            cluster: target.ticket.as_ref().map(|ticket| ticket.cluster),
            invite,
            nonce,
            name: self.identity.name.clone(),
            clock_ms: clock::now().millis(),
        });
        let pinned = target.ticket.as_ref().map(|ticket| ticket.inviter);
        let (peer, address, answer) = self.join_request(target.addresses.clone(), pinned, &hello).await?;
        let contacted =
            |cluster, by, redeem| Box::new(ContactedPeer { peer, address: address.clone(), cluster, by, redeem });
        match (answer, &target.ticket) {
            (Answer::Challenge { nonce: theirs, proof, by }, Some(ticket)) => {
                let redeem = self.redeem(ticket, &peer, &nonce, &theirs, &proof)?;
                Ok(Greeting::Contacted(contacted(ticket.cluster, by, Some(redeem))))
            }
            (Answer::Approved { cluster, by }, None) if *shown == Some(Shown { peer, cluster }) => {
                let redeem = Redeem { invite: None, proof: Hash::ZERO };
                Ok(Greeting::Contacted(contacted(cluster, by, Some(redeem))))
            }
            (Answer::Pending { cluster, by } | Answer::Approved { cluster, by }, None) => {
                *shown = Some(Shown { peer, cluster });
                Ok(Greeting::Pending(self.waiting(cluster, peer, by).await))
            }
            (Answer::Admitted { cluster, founder, by, addresses, edge }, ticket)
                if ticket.is_some() || *shown == Some(Shown { peer, cluster }) =>
            {
                let contacted = contacted(cluster, by, None);
                let home = self.home(&contacted, founder, addresses, edge, ticket.as_ref())?;
                Ok(Greeting::Admitted(contacted, home))
            }
            (Answer::Admitted { cluster, by, .. }, None) => {
                *shown = Some(Shown { peer, cluster });
                Ok(Greeting::Pending(self.waiting(cluster, peer, by).await))
            }
            (Answer::Refused(refused), _) => Err(refused.into()),
            _ => Err(unexpected_response()),
        }
    }

    /// Checks that the issuer knows the secret, and proves that this node does too.
    fn redeem(
        &self,
        ticket: &Ticket,
        peer: &NodeId,
        ours: &[u8; 32],
        theirs: &[u8; 32],
        proof: &Hash,
    ) -> Result<Redeem, ClusterFailure> {
        let context = JoinContext {
            cluster: ticket.cluster,
            joiner: self.identity.log.node,
            inviter: *peer,
            joiner_nonce: *ours,
            inviter_nonce: *theirs,
        };
        if !ticket::same(&ticket::mac(&ticket.secret, &context, JoinSide::Inviter), proof) {
            let message = "the other side does not know the secret of the ticket";
            return Err(fail(
                FailureKind::Conflict,
                "issuer_unproved",
                message,
                "ask for a new ticket; someone may be in the middle",
            ));
        }
        let proof = ticket::mac(&ticket.secret, &context, JoinSide::Joiner);
        Ok(Redeem { invite: Some(ticket.id()), proof })
    }

    async fn waiting(&self, cluster: ClusterId, peer: NodeId, by: String) -> JoinStatus {
        let me = self.identity.log.node;
        let words = run_blocking(move || words(&cluster, &me, &peer)).await;
        JoinStatus {
            state: JoinState::Pending,
            cluster: cluster.to_string(),
            words: words.unwrap_or_default(),
            message: format!(
                "waiting for approval: on {by}, compare the four words in `vigil peers` and run `vigil peers approve \
                 {}`",
                self.identity.name
            ),
            by,
            warning: None,
            pass: None,
        }
    }

    /// Stops writing, gets admitted, and stores the new cluster.
    async fn complete_join(&self, contacted: ContactedPeer) -> Result<JoinStatus, ClusterFailure> {
        self.stop_writing().await?;
        // For its own cluster, only a node that was found to be cut off gets this far.
        self.check_alone(contacted.cluster == self.identity.home.cluster)?;
        let Redeem { invite, proof } = contacted.redeem.as_ref().expect("a contacted peer comes with a proof");
        let mut own_logs = self.own_logs();
        own_logs.retain(|log| log.cluster != contacted.cluster);
        let warning = keep_newest(&mut own_logs);
        let logs: Vec<WrittenLog> = own_logs.iter().map(WrittenLog::from).collect();
        let request = Request::Redeem { invite: *invite, proof: *proof, logs };
        let answer = self.redeem_at(&contacted, &request).await?;
        match answer {
            Answer::Admitted { cluster, founder, addresses, edge, .. } if cluster == contacted.cluster => {
                let home = self.home(&contacted, founder, addresses, edge, None)?;
                self.save_cluster(&contacted, &home, warning)
            }
            Answer::Refused(refused) => Err(refused.into()),
            _ => Err(unexpected_response()),
        }
    }

    /// Retries if the response is lost; an issuer that already wrote the admission confirms it.
    async fn redeem_at(&self, contacted: &ContactedPeer, request: &Request) -> Result<Answer, ClusterFailure> {
        let mut answered = self.join_request(vec![contacted.address.clone()], Some(contacted.peer), request).await;
        for _ in 0..REDEEM_TRIES {
            if answered.as_ref().err().is_none_or(|failure| failure.code != "unreachable") {
                break;
            }
            wait::before_retry(REDEEM_PAUSE).await;
            answered = self.join_request(vec![contacted.address.clone()], Some(contacted.peer), request).await;
        }
        answered.map(|(_, _, answer)| answer)
    }

    async fn stop_writing(&self) -> Result<(), ClusterFailure> {
        let Some(node) = &self.running else { return Ok(()) };
        send_to_core(&node.core, CoreMessage::Stop).await;
        let late = |_| {
            fail(
                FailureKind::Unavailable,
                "busy",
                "the node could not write what it had accepted in time",
                "join again",
            )
        };
        tokio::time::timeout(DRAIN, node.shared.stopped.wait()).await.map_err(late)
    }

    /// Returns the ends of the logs that this node wrote.
    fn own_logs(&self) -> Vec<Adopted> {
        let heads = self.store.log_heads();
        let own = heads.iter().filter(|head| head.log.node == self.identity.log.node);
        own.map(|head| Adopted { log: head.log, seq: head.seq, hash: head.hash, cluster: head.cluster }).collect()
    }

    fn home(
        &self,
        contacted: &ContactedPeer,
        founder: NodeId,
        mut addresses: Vec<String>,
        edge: bool,
        ticket: Option<&Ticket>,
    ) -> Result<Home, ClusterFailure> {
        let promised = ticket.is_none_or(|ticket| ticket.cluster == contacted.cluster);
        if Control::cluster_of(&founder) != contacted.cluster || !promised {
            return Err(fail(
                FailureKind::Conflict,
                "wrong_cluster",
                "the other node reports an unexpected cluster",
                "ask for a new ticket",
            ));
        }
        addresses.retain(|address| *address != contacted.address);
        addresses.insert(0, contacted.address.clone());
        Ok(Home {
            cluster: contacted.cluster,
            founder,
            contacts: vec![Contact { node: contacted.peer, addresses }],
            edge,
        })
    }

    fn save_cluster(
        &self,
        contacted: &ContactedPeer,
        home: &Home,
        mut warning: Option<String>,
    ) -> Result<JoinStatus, ClusterFailure> {
        let failed = |why: String| {
            fail(FailureKind::Internal, "not_written", &why, "free some space, then join again with the same ticket")
        };
        if home.cluster != self.identity.home.cluster {
            let filters = forget_late_filters(&self.data_dir).map_err(|error| failed(error.to_string()))?;
            let late = (filters > 0).then(|| LATE_FILTERS.to_owned());
            let holds = crate::crdt::retention::end_holds(&self.members.snapshot(), &self.data_dir);
            let warnings = [warning, late, holds, erasures::warning(&self.members)].into_iter().flatten();
            warning = warnings.reduce(|all, next| format!("{all}; {next}"));
        }
        home.save(&self.data_dir).map_err(|error| failed(error.to_string()))?;
        Ok(JoinStatus {
            state: JoinState::Joined,
            cluster: contacted.cluster.to_string(),
            by: contacted.by.clone(),
            words: String::new(),
            warning,
            pass: Some(pass::issue(&self.identity, &contacted.cluster, clock::now())),
            message: format!("joined; the node restarts in the cluster of {} and receives its data", contacted.by),
        })
    }

    async fn join_request(
        &self,
        addresses: Vec<String>,
        pinned: Option<NodeId>,
        request: &Request,
    ) -> Result<(NodeId, String, Answer), ClusterFailure> {
        let answered = self.transport.join(&addresses, pinned, &encode(request)).await;
        let (peer, address, bytes) = answered.map_err(|failures| unreachable(&failures))?;
        let answer = decode::<Answer>(&bytes).ok_or_else(unexpected_response)?;
        Ok((peer, address, answer))
    }
}

/// Keeps as many logs as a join can bring along; the newest come last. Returns a warning if any are left out.
fn keep_newest(logs: &mut Vec<Adopted>) -> Option<String> {
    let left_out = logs.drain(..logs.len().saturating_sub(JOIN_PENDING_MAX)).count();
    if left_out == 0 {
        return None;
    }
    let warning = format!(
        "a join replicates the events of this node's last {JOIN_PENDING_MAX} starts; those of {left_out} earlier starts \
         can be queried only on this node"
    );
    tracing::warn!("{warning}");
    Some(warning)
}

fn unexpected_response() -> ClusterFailure {
    fail(
        FailureKind::Upstream,
        "protocol",
        "unexpected response from the other node",
        "upgrade the older of the two programs",
    )
}

/// Returns whether the text looks like a ticket; parsing it then reports any error.
fn is_ticket(text: &str) -> bool {
    text.starts_with("vigil") && !text.contains(':')
}

fn read_ticket(text: &str) -> Result<Target, ClusterFailure> {
    let ticket: Ticket = text.parse().map_err(|error: TicketError| {
        let code = match error {
            TicketError::Foreign => "not_a_ticket",
            TicketError::Newer(_) => "ticket_newer",
            TicketError::Truncated { .. } => "ticket_truncated",
            TicketError::Mistyped(_) => "ticket_mistyped",
        };
        fail(FailureKind::Invalid, code, &error.to_string(), "or ask for a new one: vigil invite")
    })?;
    // Expiry is checked by the issuer, because this node's clock may be wrong.
    Ok(Target::from(ticket))
}

fn read_address(text: &str) -> Result<Target, ClusterFailure> {
    let port = text.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    if !port || text.chars().any(char::is_whitespace) {
        let message = format!("`{text}` is neither a ticket (vigil1…) nor an address (host:port)");
        return Err(fail(
            FailureKind::Invalid,
            "not_a_ticket",
            &message,
            "make a ticket on the other node: vigil invite",
        ));
    }
    Ok(Target { addresses: vec![text.to_owned()], ticket: None })
}

/// Converts dial failures into an error. A wrong key takes precedence over no response.
fn unreachable(failures: &[DialFailure]) -> ClusterFailure {
    let words: Vec<String> = failures.iter().map(ToString::to_string).collect();
    let words = words.join("; ");
    if failures.iter().any(|failure| matches!(failure, DialFailure::WrongKey { .. })) {
        let hint = "the ticket is from another node, or someone is in the middle; ask for a new ticket";
        return fail(
            FailureKind::Conflict,
            "wrong_key",
            &format!("the key of the peer does not match the ticket: {words}"),
            hint,
        );
    }
    if failures.iter().any(|failure| matches!(failure, DialFailure::Protocol { .. })) {
        return fail(FailureKind::Conflict, "version", &words, "upgrade the older of the two programs");
    }
    let hint = "is the node up, is its peer port (UDP) open, is the address right?";
    fail(FailureKind::Timeout, "unreachable", &format!("no address answers: {words}"), hint)
}
