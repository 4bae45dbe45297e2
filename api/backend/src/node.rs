//! The main interface that the HTTP API needs from a node.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use vigil_crdt::PlacedBlock;
use vigil_model::{Class, EventId, Hash, LogId, Records, Timestamp};
use vigil_node::{Idempotent, Receipt, Refusal};
use vigil_query::Permission;

use crate::{
    Access, AccountStore, AlertBackend, BackupBackend, ClusterFailure, ClusterStatus, ColdStorage, Departure,
    ErasureOrder, ErasureStarted, ErasureStatus, Evidence, Handover, Invite, InviteRequest, InviteStatus, JoinOffer,
    JoinOfferRequest, JoinRequest, JoinStatus, LogLag, Missing, PeerStatus, QueryAnswer, QueryFailure, QueryRequest,
    Removed, RetentionBackend, RuleBackend, Status, TailBatch, TailReceiver, TokenRequest, TokenStatus, VerifyRequest,
    VerifyStatus, WebBackend,
};

/// A boxed future, so that [`Backend`] can be a trait object.
pub type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Options for submitting records.
#[derive(Clone, Debug)]
pub struct SubmitOptions {
    /// The class of the records.
    pub class: Class,
    /// Do not wait for the seal interval.
    pub seal_now: bool,
    /// Set when the request carries an idempotency key.
    pub idempotent: Option<Idempotent>,
}

/// A node, as seen by the HTTP API.
pub trait Backend: Evidence + RetentionBackend + RuleBackend + Send + Sync + 'static {
    /// Submits records. Resolves when they are committed, or returns them with the reason if they are refused.
    fn submit(&self, records: Records, options: SubmitOptions) -> Boxed<'static, Result<Receipt, (Refusal, Records)>>;

    /// Returns whether records are on disk once [`Backend::submit`] accepts them. False if the node syncs later
    /// (`storage.sync: interval`): a machine crash can then still lose them, and receipts must not claim otherwise.
    fn acknowledged_is_durable(&self) -> bool {
        true
    }

    /// Looks up the row stored under an idempotency key.
    fn idempotency(&self, key: Hash) -> Boxed<'static, Result<Option<vigil_crdt::IdempotencyRow>, String>>;

    /// Returns all sources according to the current settings.
    fn sources(&self) -> Arc<vigil_ingest::Sources>;

    /// Runs a query. Dropping the future cancels it.
    fn query(&self, request: QueryRequest) -> Boxed<'static, Result<QueryAnswer, QueryFailure>>;

    /// Returns a supervisor that charges `query.memory` for what a front end holds between queries.
    fn supervise_query(&self) -> vigil_index::Supervisor {
        vigil_index::QueryMemory::new(u64::MAX).supervise()
    }

    /// Returns one event as a row, with `_id`. Returns `None` if this node does not hold it or `permission` does not
    /// admit it; the two must be indistinguishable (see [`vigil_index::Row::event`]). An erased event is
    /// [`QueryFailure::Erased`] only for callers who may see its whole class, since for others it is no longer known
    /// whether they could see it.
    fn event(
        &self,
        id: EventId,
        permission: Permission,
    ) -> Boxed<'static, Result<Option<vigil_index::Row>, QueryFailure>> {
        let rows = self.events(vec![id], permission);
        Box::pin(async move { Ok(rows.await?.pop().flatten()) })
    }

    /// Like [`Backend::event`], for each of these ids. Sorted ids are faster, because neighbours are read together.
    fn events(
        &self,
        ids: Vec<EventId>,
        permission: Permission,
    ) -> Boxed<'static, Result<Vec<Option<vigil_index::Row>>, QueryFailure>>;

    /// Returns an event with up to `before` preceding and `after` following events of the same class, in log order.
    /// Returns `None` as [`Backend::event`] does.
    fn context(
        &self,
        id: EventId,
        before: usize,
        after: usize,
        permission: Permission,
    ) -> Boxed<'static, Result<Option<Vec<vigil_index::Row>>, QueryFailure>>;

    /// Subscribes to records that become durable from now on.
    fn tail(&self) -> TailReceiver;

    /// Returns the bodies of blocks after this local sequence number, in order, up to about `bytes`. Used to resume an
    /// interrupted tail. Empty if there are none.
    fn batches_after(&self, local_seq: u64, bytes: usize) -> Boxed<'static, Result<Vec<TailBatch>, QueryFailure>>;

    /// Returns the node's identity and health.
    fn status(&self) -> Status;

    /// Returns all metrics except those of HTTP itself, in Prometheus text format.
    fn metrics(&self) -> String;

    /// Returns all members, including pending ones, with this node first.
    fn peers(&self) -> Vec<PeerStatus>;

    /// Returns the per-log differences between this node and a peer, given by name or key prefix.
    fn lag(&self, peer: String) -> Result<Vec<LogLag>, ClusterFailure>;

    /// Returns a summary of the replica. Lists the logs only if `full` is set.
    fn cluster(&self, full: bool) -> ClusterStatus;

    /// Returns the members that may hold data that this node lacks at this instant.
    fn missing(&self) -> Vec<Missing>;

    /// Returns what a result about `class` covers if it is read after this call.
    fn coverage(&self, _class: vigil_model::Class) -> crate::Coverage {
        crate::Coverage { as_of: self.now(), missing: self.missing() }
    }

    /// Returns what is missing from these blocks of a log because this node has deleted their bodies of `class`.
    fn deleted_within(&self, _log: &LogId, _class: vigil_model::Class, _seqs: std::ops::Range<u64>) -> Option<Missing> {
        None
    }

    /// Counts the peers, excluding this node, that durably hold all these blocks of `log` and their bodies of the named
    /// classes. Resolves when the count reaches `copies` or on timeout.
    fn copies(
        &self,
        log: LogId,
        blocks: Vec<PlacedBlock>,
        copies: usize,
        time_limit: Duration,
    ) -> Boxed<'static, usize>;

    /// Creates a ticket.
    fn invite(&self, request: InviteRequest, by: Access) -> Boxed<'static, Result<Invite, ClusterFailure>>;

    /// Returns the tickets that this node issued, oldest first.
    fn invites(&self) -> Vec<InviteStatus>;

    /// Revokes a ticket that this node issued, given by its id or a prefix of it.
    fn revoke_invite(&self, id: String, by: Access) -> Boxed<'static, Result<InviteStatus, ClusterFailure>>;

    /// Tells a holder of the shared secret where to join.
    fn join_offer(&self, request: &JoinOfferRequest) -> Result<JoinOffer, ClusterFailure>;

    /// Returns whether this is a valid [`JoinStatus::pass`] of this node.
    fn is_join_pass(&self, _secret: &str) -> bool {
        false
    }

    /// Joins a cluster. The node restarts right after responding with `joined`.
    fn join(&self, request: JoinRequest, by: Access) -> Boxed<'static, Result<JoinStatus, ClusterFailure>>;

    /// Approves a pending node.
    fn approve(&self, peer: String, by: Access) -> Boxed<'static, Result<PeerStatus, ClusterFailure>>;

    /// Rejects a pending node.
    fn reject(&self, peer: String, by: Access) -> Boxed<'static, Result<(), ClusterFailure>>;

    /// Renames a member.
    fn rename(&self, peer: String, name: String, by: Access) -> Boxed<'static, Result<PeerStatus, ClusterFailure>>;

    /// Removes a member permanently, with a human-readable reason.
    fn remove(
        &self,
        peer: String,
        reason: String,
        departure: Departure,
        by: Access,
    ) -> Boxed<'static, Result<Removed, ClusterFailure>>;

    /// Leaves the cluster by removing this node. Its data is kept.
    fn leave(&self, departure: Departure, by: Access) -> Boxed<'static, Result<Handover, ClusterFailure>>;

    /// Starts a sync round with all peers or with one. Resolves when in sync with all connected peers, or on timeout
    /// with what is still missing.
    fn sync(&self, peer: Option<String>, time_limit: Duration) -> Boxed<'static, Result<Vec<Missing>, ClusterFailure>>;

    /// Counts how many of these events are under a legal hold.
    fn held(&self, ids: Vec<EventId>) -> Boxed<'static, Result<u64, QueryFailure>>;

    /// Requests a cluster-wide erasure. Resolves when the request is durable here and local queries no longer find the
    /// events. [`Backend::erasures`] reports the progress of each member.
    fn erase(&self, order: ErasureOrder, by: Access) -> Boxed<'static, Result<ErasureStarted, ClusterFailure>>;

    /// Whether this node has deleted events that the query covers, and that other members may not have deleted yet.
    fn has_deleted(&self, query: &crate::LateOrder) -> bool;

    /// Returns the erasure requests whose id starts with `prefix`, newest last.
    fn erasures(&self, prefix: &str) -> Vec<ErasureStatus>;

    /// Creates a token. Only this result contains the secret.
    fn create_token(&self, request: TokenRequest, by: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>>;

    /// Returns all tokens, without secrets.
    fn tokens(&self) -> Vec<TokenStatus>;

    /// Revokes a token (by id or name).
    fn revoke_token(&self, token: String, by: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>>;

    /// Returns the status of log verification.
    fn verification(&self) -> VerifyStatus;

    /// Starts or resumes verification of all retained data and returns its status. Only one runs at a time.
    fn verify(&self, request: VerifyRequest, by: Access) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>>;

    /// Pauses the running verification, so that it can be resumed, and returns its status.
    fn stop_verification(&self) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>>;

    /// Returns the access of the token with this secret, or `None` if it is unknown, expired or revoked.
    fn access(&self, secret: &str) -> Option<Access>;

    /// Returns whether any token or user was ever created. Until then loopback needs no credentials.
    fn has_tokens(&self) -> bool;

    /// Returns the account store, if the node has one.
    fn accounts(&self) -> Option<Arc<dyn AccountStore>> {
        None
    }

    /// Returns the cold storage interface, if the node has one.
    fn cold_storage(&self) -> Option<Arc<dyn ColdStorage>> {
        None
    }

    /// Returns the backup and archive interface, if the node has one.
    fn backups(&self) -> Option<Arc<dyn BackupBackend>> {
        None
    }

    /// Returns the incident and silence interface, if the node runs alerts.
    fn alerts(&self) -> Option<Arc<dyn AlertBackend>> {
        None
    }

    /// Returns the operations for the web interface, if the node has one.
    fn web(&self) -> Option<Arc<dyn WebBackend>> {
        None
    }

    /// Succeeds if the node accepts events. Otherwise returns the reason.
    fn ready(&self) -> Result<(), String>;

    /// Succeeds if the node may serve data. It may not while it cannot apply its peers' control records, since it would
    /// honour revoked credentials and show erased events. Returns the reason then.
    fn serving(&self) -> Result<(), String> {
        Ok(())
    }

    /// Returns the current time.
    fn now(&self) -> Timestamp;
}
