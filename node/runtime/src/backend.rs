//! Implements the `Backend` of the HTTP API for a running node.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crossbeam_channel::{Sender, TrySendError};
use tokio::sync::{broadcast, oneshot};
use vigil_backend::{
    Access, AlertBackend, Backend, BackupBackend, Boxed, ClusterFailure, ClusterStatus, Departure, ErasureOrder,
    ErasureStarted, ErasureStatus, FailureKind, Handover, Invite, InviteRequest, InviteStatus, JoinOffer,
    JoinOfferRequest, JoinRequest, JoinStatus, LogLag, Missing, PeerStatus, QueryAnswer, QueryFailure, QueryRequest,
    Removed, Status, SubmitOptions, TailBatch, TailReceiver, TokenRequest, TokenStatus, VerifyRequest, VerifyStatus,
    fail,
};
use vigil_crdt::{IdempotencyRow, LogStore, PlacedBlock, Recovered};
use vigil_index::Row;
use vigil_model::{EventId, Hash, LogId, NodeId, Records, Timestamp};
use vigil_node::{Receipt, Refusal, Submission, SubmissionId};
use vigil_query::Permission;
use vigil_settings::{Settings, Sync};

use super::access::accounts::Accounts;
use super::alerts::detection::IncidentService;
use super::alerts::rules::Rules;
use super::backup::service::BackupService;
use super::cold_storage::ColdStorageService;
use super::engine::message::CoreMessage;
use super::erasure::requests::Privacy;
use super::indexing::memory_buffer::MemoryBuffer;
use super::integrity::audit::AuditTracker;
use super::membership::admin_service::AdminService;
use super::membership::identity::Identity;
use super::membership::join::pass;
use super::monitoring::metrics;
use super::os::clock;
use super::search::queries::Queries;
use super::search::source::FoundEvent;
use super::shared::Shared;
use super::web::Web;

/// How long a client should wait when the queue of the core thread is full.
const CORE_BUSY_RETRY_MS: u64 = 100;

/// A running node.
pub(crate) struct LiveNode {
    pub(super) core: Sender<CoreMessage>,
    pub(super) store: Arc<dyn LogStore>,
    pub(super) buffer: Arc<MemoryBuffer>,
    pub(super) live: broadcast::Sender<TailBatch>,
    pub(super) shared: Arc<Shared>,
    pub(super) identity: Arc<Identity>,
    pub(super) settings: Settings,
    pub(super) recovered: Recovered,
    /// See [`super::open::Opened::lost_end`].
    pub(super) lost_end: String,
    pub(super) started: (Timestamp, Instant),
    pub(super) queries: Arc<Queries>,
    /// Erasure requests.
    pub(super) privacy: Arc<Privacy>,
    /// Peers, membership, access.
    pub(super) admin_service: Arc<AdminService>,
    /// Status of log damage, scrub and verification.
    pub(super) audit: Arc<AuditTracker>,
    /// Incidents and silences.
    pub(super) incident_service: Arc<IncidentService>,
    /// Detection rules.
    pub(super) rules: Arc<Rules>,
    /// Users and their personal data.
    pub(super) accounts: Arc<Accounts>,
    /// Dashboards, and what else the web interface asks for.
    pub(super) web: Arc<Web>,
}

impl Backend for LiveNode {
    fn submit(&self, records: Records, options: SubmitOptions) -> Boxed<'static, Result<Receipt, (Refusal, Records)>> {
        let (reply, answer) = oneshot::channel();
        let submission = Box::new(Submission {
            id: SubmissionId(0),
            class: options.class,
            records: records.len() as u32,
            bytes: records.bytes().len() as u32,
            seal_now: options.seal_now,
            idempotent: options.idempotent,
        });
        let sent = self.core.try_send(CoreMessage::Submit { submission, records, reply });
        Box::pin(async move {
            match sent {
                Ok(()) => answer.await.unwrap_or_else(|_| Err((Refusal::Stopping, Records::new()))),
                Err(TrySendError::Full(CoreMessage::Submit { records, .. })) => Err((core_busy(), records)),
                Err(_) => Err((Refusal::Stopping, Records::new())),
            }
        })
    }

    fn idempotency(&self, key: Hash) -> Boxed<'static, Result<Option<IdempotencyRow>, String>> {
        let store = self.store.clone();
        Box::pin(async move { blocking(move || store.idempotency(&key).map_err(|error| error.to_string())).await? })
    }

    fn sources(&self) -> Arc<vigil_ingest::Sources> {
        Arc::clone(&self.shared.sources.read())
    }

    fn query(&self, request: QueryRequest) -> Boxed<'static, Result<QueryAnswer, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move { queries.answer(request).await })
    }

    fn supervise_query(&self) -> vigil_index::Supervisor {
        self.queries.memory.supervise()
    }

    fn events(
        &self,
        ids: Vec<EventId>,
        permission: Permission,
    ) -> Boxed<'static, Result<Vec<Option<Row>>, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move {
            let source = queries.source_when_ready().await;
            let rows = move || {
                let found = source.find_all(&ids).map_err(|error| QueryFailure::Failed(error.to_string()))?;
                let row = |(id, found): (EventId, Option<FoundEvent>)| match found.as_ref().map(FoundEvent::record) {
                    Some(None) if permission.admits_all(id.class) => Err(QueryFailure::Erased),
                    record => Ok(record.flatten().and_then(|record| Row::event(id, &record, &permission))),
                };
                ids.into_iter().zip(found).map(row).collect()
            };
            blocking(rows).await.map_err(QueryFailure::Failed)?
        })
    }

    fn context(
        &self,
        id: EventId,
        before: usize,
        after: usize,
        permission: Permission,
    ) -> Boxed<'static, Result<Option<Vec<Row>>, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move {
            let source = queries.source_when_ready().await;
            let rows = blocking(move || vigil_index::context(&source, id, before as u64, after as u64, &permission));
            rows.await.map_err(QueryFailure::Failed)?.map_err(|error| QueryFailure::Failed(error.to_string()))
        })
    }

    fn batches_after(&self, local_seq: u64, bytes: usize) -> Boxed<'static, Result<Vec<TailBatch>, QueryFailure>> {
        let queries = self.queries.clone();
        Box::pin(async move {
            let source = queries.source_when_ready().await;
            let batches = blocking(move || source.batches_after(local_seq, bytes));
            batches.await.map_err(QueryFailure::Failed)?.map_err(|error| QueryFailure::Failed(error.to_string()))
        })
    }

    fn tail(&self) -> TailReceiver {
        self.live.subscribe()
    }

    fn status(&self) -> Status {
        let stats = self.store.stats();
        Status {
            name: self.identity.name.clone(),
            node: self.identity.log.node.to_string(),
            cluster: self.identity.home.cluster.to_string(),
            log: self.identity.log.to_string(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            data_dir: self.settings.data_dir.display().to_string(),
            started: self.started.0.to_string(),
            uptime_s: self.started.1.elapsed().as_secs(),
            mode: self.mode(),
            mode_code: self.mode_code(),
            settings_problem: self.settings_problem(),
            warnings: self.warnings(),
            certificates: self.shared.certificates.lock().clone(),
            backup: self.shared.backup_schedule.lock().clone(),
            problems: self.shared.health.status(),
            storage: self.storage_status(&stats),
            index: self.index_status(),
            ingest: self.ingest_status(),
            resources: super::monitoring::resources::measure(&self.settings, &*self.store, &stats, &self.shared),
            sessions: self.accounts.status(),
            config_file: self.shared.config_file.lock().as_ref().map(|file| file.display().to_string()),
        }
    }

    fn metrics(&self) -> String {
        let mut text = metrics::render(&self.status());
        self.queries.tally.render(&self.queries.memory, &mut text);
        self.audit.render(&mut text);
        self.shared.health.render(&mut text);
        metrics::put_certificates(&mut text, &self.shared.certificates.lock());
        self.shared.backup_schedule.lock().iter().for_each(|schedule| metrics::put_backups(&mut text, schedule));
        self.shared.retention.render(&mut text);
        self.rules.render(&mut text);
        self.shared.overflow.render(&mut text);
        self.queries.cold_storage.render(&mut text);
        metrics::put_peers(&mut text, &self.admin_service.rows.peers(&[]));
        let member_problems = self.shared.member_problems.lock().clone();
        let member_problems =
            member_problems.iter().map(|(node, problem)| (self.admin_service.members.name(node), problem.rule()));
        metrics::put_member_problems(&mut text, &member_problems.collect());
        let serving = u64::from(self.serving().is_ok());
        metrics::put(&mut text, "vigil_serving", "gauge", "0 while this node refuses to serve data.", serving);
        let fenced = u64::from(!self.shared.fenced.lock().is_empty());
        metrics::put(
            &mut text,
            "vigil_fenced",
            "gauge",
            "1 while this node is fenced because another copy of it is running.",
            fenced,
        );
        text
    }

    fn alerts(&self) -> Option<Arc<dyn AlertBackend>> {
        Some(self.incident_service.clone())
    }

    fn web(&self) -> Option<Arc<dyn vigil_backend::WebBackend>> {
        Some(self.web.clone())
    }

    fn ready(&self) -> Result<(), String> {
        if self.shared.awaits_admission.load(Ordering::Relaxed) {
            return Err("this node has joined, and waits for the cluster's members and tokens".to_owned());
        }
        match self.mode() {
            mode if mode == "ok" => Ok(()),
            mode => Err(mode),
        }
    }

    fn serving(&self) -> Result<(), String> {
        let Some(why) = self.shared.machine.lock().misses_control.clone() else { return Ok(()) };
        Err(format!("this node cannot store its peers' revocations and erasures, because {why}"))
    }

    fn peers(&self) -> Vec<PeerStatus> {
        self.admin_service.rows.peers(&self.admin_service.endpoint.pending())
    }

    fn lag(&self, peer: String) -> Result<Vec<LogLag>, ClusterFailure> {
        self.admin_service.lag(&peer)
    }

    fn cluster(&self, full: bool) -> ClusterStatus {
        self.admin_service.cluster(full)
    }

    fn missing(&self) -> Vec<Missing> {
        self.admin_service.rows.missing(None)
    }

    fn coverage(&self, class: vigil_model::Class) -> vigil_backend::Coverage {
        self.admin_service.rows.coverage(class)
    }

    fn deleted_within(&self, log: &LogId, class: vigil_model::Class, seqs: std::ops::Range<u64>) -> Option<Missing> {
        self.shared.retention.gaps.missing_blocks(&*self.store, &self.admin_service.members, log, class, seqs)
    }

    fn copies(
        &self,
        log: LogId,
        blocks: Vec<PlacedBlock>,
        copies: usize,
        time_limit: Duration,
    ) -> Boxed<'static, usize> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move { admin_service.copies.wait_all(log, &blocks, copies, time_limit).await })
    }

    fn invite(&self, request: InviteRequest, _: Access) -> Boxed<'static, Result<Invite, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move { flat(blocking(move || admin_service.invite(&request)).await) })
    }

    fn invites(&self) -> Vec<InviteStatus> {
        self.admin_service.endpoint.invites.lock().list(clock::now())
    }

    fn revoke_invite(&self, id: String, _: Access) -> Boxed<'static, Result<InviteStatus, ClusterFailure>> {
        let endpoint = self.admin_service.endpoint.clone();
        Box::pin(async move { flat(blocking(move || endpoint.invites.lock().revoke(&id, clock::now())).await) })
    }

    fn join_offer(&self, request: &JoinOfferRequest) -> Result<JoinOffer, ClusterFailure> {
        self.admin_service.endpoint.offer(request)
    }

    fn is_join_pass(&self, secret: &str) -> bool {
        // Before its admission arrives, the node does not know whom it has to catch up with.
        pass::is_valid(&self.identity, secret, clock::now()) && self.admin_service.knows_its_admission()
    }

    fn join(&self, request: JoinRequest, _: Access) -> Boxed<'static, Result<JoinStatus, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        // Spawned so that a client disconnect does not leave the node half joined.
        Box::pin(async move { flat(spawned(async move { admin_service.join(&request.target).await }).await) })
    }

    fn approve(&self, peer: String, _: Access) -> Boxed<'static, Result<PeerStatus, ClusterFailure>> {
        let decided = self.admin_service.decide(&peer, true).map(|node| self.peer(&node));
        Box::pin(async move { decided })
    }

    fn reject(&self, peer: String, _: Access) -> Boxed<'static, Result<(), ClusterFailure>> {
        let decided = self.admin_service.decide(&peer, false).map(drop);
        Box::pin(async move { decided })
    }

    fn rename(&self, peer: String, name: String, _: Access) -> Boxed<'static, Result<PeerStatus, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move {
            let node = admin_service.rename(&peer, name).await?;
            Ok(peer_of(&admin_service, &node))
        })
    }

    fn remove(
        &self,
        peer: String,
        reason: String,
        departure: Departure,
        _: Access,
    ) -> Boxed<'static, Result<Removed, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move {
            let node = admin_service.find(&peer)?.node;
            let handover = admin_service.remove(node, &reason, departure).await?;
            Ok(Removed { peer: peer_of(&admin_service, &node), handover })
        })
    }

    fn leave(&self, departure: Departure, _: Access) -> Boxed<'static, Result<Handover, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move { flat(spawned(async move { admin_service.leave(departure).await }).await) })
    }

    fn sync(&self, peer: Option<String>, time_limit: Duration) -> Boxed<'static, Result<Vec<Missing>, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move { admin_service.sync(peer.as_deref(), time_limit).await })
    }

    fn held(&self, ids: Vec<EventId>) -> Boxed<'static, Result<u64, QueryFailure>> {
        let (privacy, source) = (self.privacy.clone(), self.queries.source());
        Box::pin(async move {
            let held = blocking(move || privacy.held(&source, &ids)).await.map_err(QueryFailure::Failed)?;
            held.map_err(|error| QueryFailure::Failed(error.to_string()))
        })
    }

    fn has_deleted(&self, query: &vigil_backend::LateOrder) -> bool {
        self.privacy.has_deleted(query)
    }

    fn erase(&self, order: ErasureOrder, _: Access) -> Boxed<'static, Result<ErasureStarted, ClusterFailure>> {
        let privacy = self.privacy.clone();
        // Spawned so that a client disconnect does not leave a request half written.
        Box::pin(async move { flat(spawned(async move { privacy.erase(order).await }).await) })
    }

    fn erasures(&self, prefix: &str) -> Vec<ErasureStatus> {
        self.privacy.erasures(prefix)
    }

    fn create_token(&self, request: TokenRequest, _: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move { admin_service.tokens.create(request).await })
    }

    fn tokens(&self) -> Vec<TokenStatus> {
        self.admin_service.tokens.list()
    }

    fn revoke_token(&self, token: String, _: Access) -> Boxed<'static, Result<TokenStatus, ClusterFailure>> {
        let admin_service = self.admin_service.clone();
        Box::pin(async move { admin_service.tokens.revoke(&token).await })
    }

    fn verification(&self) -> VerifyStatus {
        self.audit.status()
    }

    fn verify(&self, request: VerifyRequest, _: Access) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>> {
        let (audit, store) = (self.audit.clone(), self.store.clone());
        if request.log.is_empty() && !request.resume {
            audit.request_file_scan();
        }
        let start = move || audit.verification.start(&*store, &request).map(|()| audit.status());
        Box::pin(async move { flat(blocking(start).await) })
    }

    fn stop_verification(&self) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>> {
        let audit = self.audit.clone();
        Box::pin(async move { flat(blocking(move || audit.verification.stop().map(|()| audit.status())).await) })
    }

    fn access(&self, secret: &str) -> Option<Access> {
        self.admin_service.tokens.access(secret)
    }

    fn has_tokens(&self) -> bool {
        self.admin_service.tokens.any()
    }

    fn accounts(&self) -> Option<Arc<dyn vigil_backend::AccountStore>> {
        Some(self.accounts.clone())
    }

    fn cold_storage(&self) -> Option<Arc<dyn vigil_backend::ColdStorage>> {
        Some(Arc::new(ColdStorageService(self.queries.cold_storage.clone())))
    }

    fn backups(&self) -> Option<Arc<dyn BackupBackend>> {
        Some(Arc::new(self.backup_service()))
    }

    fn acknowledged_is_durable(&self) -> bool {
        self.settings.storage.sync == Sync::Always
    }

    fn now(&self) -> Timestamp {
        clock::now()
    }
}

impl LiveNode {
    pub(super) fn backup_service(&self) -> BackupService {
        BackupService {
            identity: self.identity.clone(),
            store: self.store.clone(),
            shared: self.shared.clone(),
            members: self.admin_service.members.clone(),
            core: self.core.clone(),
            data_dir: self.settings.data_dir.clone(),
            cold_storage: self.queries.cold_storage.clone(),
        }
    }

    fn peer(&self, node: &NodeId) -> PeerStatus {
        peer_of(&self.admin_service, node)
    }
}

/// Returns a peer's entry in the peer list.
fn peer_of(admin_service: &AdminService, node: &NodeId) -> PeerStatus {
    let text = node.to_string();
    let peers = admin_service.rows.peers(&admin_service.endpoint.pending());
    peers.into_iter().find(|peer| peer.node == text).unwrap_or_default()
}

/// Runs `work` to completion even if the caller stops waiting.
pub(super) async fn spawned<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> Result<T, String> {
    tokio::spawn(work).await.map_err(|error| format!("internal error in a request: {error}"))
}

/// Turns a panic of the task into an ordinary failure.
pub(super) fn flat<T>(done: Result<Result<T, ClusterFailure>, String>) -> Result<T, ClusterFailure> {
    done.unwrap_or_else(|why| {
        Err(fail(FailureKind::Internal, "internal", &why, "the node keeps running; see its log for the cause"))
    })
}

fn core_busy() -> Refusal {
    Refusal::Busy { reason: "the queue of submissions is full", retry_after_ms: CORE_BUSY_RETRY_MS }
}

/// Runs blocking work off the async threads. A panic becomes an error message.
pub(super) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, String> {
    tokio::task::spawn_blocking(work).await.map_err(|error| format!("internal error in a request: {error}"))
}
