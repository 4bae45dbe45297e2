//! Implements the `Backend` of the HTTP API: answers for the node as a whole, and hands out its subsystems.

use std::sync::Arc;
use std::time::Instant;

use tokio::task::JoinError;
use vigil_backend::{
    AccountStore, AlertBackend, Backend, BackupBackend, ClusterFailure, ErasureBackend, Evidence, FailureKind,
    IngestBackend, MembershipBackend, Metrics, ModeCode, QueryFailure, ReplicationBackend, RetentionBackend,
    SearchBackend, Status, TokenBackend, Unavailable, VerifyBackend, WebBackend, fail, run_blocking, run_detached,
};
use vigil_crdt::{LogStore, Recovered};
use vigil_model::Timestamp;
use vigil_settings::Settings;

use super::access::service::AccessService;
use super::alerts::metric_rules::MetricRules;
use super::alerts::notifying::IncidentService;
use super::alerts::rules::Rules;
use super::backup::service::BackupService;
use super::cold_storage::ColdStorageService;
use super::documents::Documents;
use super::engine::ingest::Ingest;
use super::erasure::service::ErasureSubsystem;
use super::forwarding::Forwarding;
use super::indexing::memory_buffer::MemoryBuffer;
use super::indexing::progress::IndexProgress;
use super::integrity::audit::Verifier;
use super::integrity::evidence::EvidenceService;
use super::lake::LakeSubsystem;
use super::language_model::LanguageModel;
use super::membership::identity::Identity;
use super::membership::service::Membership;
use super::monitoring::metrics;
use super::os::clock;
use super::placement::PlacementService;
use super::promql::Promql;
use super::replication::service::Replication;
use super::report::Reports;
use super::retention::service::Retention;
use super::scraping::Scraping;
use super::search::service::SearchService;
use super::series::SeriesStore;
use super::shared::Shared;
use super::subsystem::Subsystem;
use super::traces::Traces;
use super::web::Web;
use crate::actions::Actions;

/// A running node.
pub(crate) struct LiveNode {
    pub(super) store: Arc<dyn LogStore>,
    pub(super) buffer: Arc<MemoryBuffer>,
    pub(super) index_progress: Arc<IndexProgress>,
    pub(super) shared: Arc<Shared>,
    pub(super) identity: Arc<Identity>,
    pub(super) settings: Settings,
    pub(super) recovered: Recovered,
    pub(super) started: (Timestamp, Instant),
    /// All subsystems, in the order in which they start.
    pub(super) subsystems: Vec<Box<dyn Subsystem>>,

    // The implementations of the backend traits.
    pub(super) ingest: Ingest,
    pub(super) series: SeriesStore,
    pub(super) promql: Promql,
    pub(super) traces: Traces,
    pub(super) reports: Reports,
    pub(super) language_model: LanguageModel,
    pub(super) scraping: Scraping,
    pub(super) forwarding: Forwarding,
    pub(super) metric_rules: Arc<MetricRules>,
    pub(super) search: SearchService,
    pub(super) replication: Replication,
    pub(super) membership: Membership,
    pub(super) erasure: ErasureSubsystem,
    pub(super) access: AccessService,
    pub(super) actions: Arc<Actions>,
    pub(super) verifier: Verifier,
    pub(super) evidence: EvidenceService,
    pub(super) retention: Retention,
    pub(super) fleet: crate::fleet::FleetService,
    pub(super) models: crate::models::ModelService,
    pub(super) placement: PlacementService,
    pub(super) backups: Arc<BackupService>,
    pub(super) cold_storage: Arc<ColdStorageService>,
    pub(super) lake: Arc<LakeSubsystem>,
    pub(super) incident_service: Arc<IncidentService>,
    pub(super) rules: Arc<Rules>,
    pub(super) documents: Arc<Documents>,
    pub(super) web: Arc<Web>,
    pub(super) uptime: crate::uptime::Uptime,
    pub(super) status_pages: crate::status_pages::StatusPages,
    pub(super) subscriptions: crate::subscriptions::Subscriptions,
    pub(super) workflows: crate::workflows::Workflows,
}

impl Backend for LiveNode {
    fn status(&self) -> Status {
        let stats = self.store.stats();
        let mut status = Status {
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
            warnings: self.warnings(),
            problems: self.shared.health.status(),
            storage: self.storage_status(&stats),
            index: self.index_progress.status(self.buffer.bytes()),
            ingest: self.ingest_status(),
            resources: super::monitoring::resources::measure(&self.settings, &*self.store, &stats, &self.shared),
            ..Status::default()
        };
        status.add_problems(self.shared.workers.problems(Instant::now()));
        self.subsystems.iter().for_each(|subsystem| subsystem.status(&mut status));
        status
    }

    fn collect_metrics(&self, metrics: &mut Metrics) {
        metrics::collect_status(metrics, &self.status());
        self.shared.health.collect_metrics(metrics);
        self.shared.workers.collect_metrics(metrics);
        self.subsystems.iter().for_each(|subsystem| subsystem.metrics(metrics));
        metrics.gauge("vigil_serving", "0 while this node refuses to serve data.", self.serving().is_ok());
        let is_fenced = !self.shared.fenced.lock().is_empty();
        metrics.gauge("vigil_fenced", "1 while this node is fenced because another copy of it is running.", is_fenced);
    }

    fn in_cluster(&self) -> Result<(), Unavailable> {
        if self.membership.awaits_admission() {
            return Err(Unavailable::AwaitsAdmission);
        }
        if self.membership.was_removed() {
            return Err(Unavailable::Removed);
        }
        Ok(())
    }

    fn ready(&self) -> Result<(), Unavailable> {
        self.in_cluster()?;
        match self.mode_code() {
            ModeCode::Ok => Ok(()),
            _ => Err(Unavailable::RefusesEvents(self.mode())),
        }
    }

    fn serving(&self) -> Result<(), Unavailable> {
        let Some(why) = self.shared.machine.lock().misses_control.clone() else { return Ok(()) };
        Err(Unavailable::MissesControl(why))
    }

    fn now(&self) -> Timestamp {
        clock::now()
    }

    fn ingest(&self) -> &dyn IngestBackend {
        &self.ingest
    }

    fn series(&self) -> &dyn vigil_backend::SeriesBackend {
        &self.series
    }

    fn metric_rules(&self) -> Option<&dyn vigil_backend::MetricRuleBackend> {
        Some(&*self.metric_rules)
    }

    fn traces(&self) -> Option<&dyn vigil_backend::TraceBackend> {
        Some(&self.traces)
    }

    fn promql(&self) -> Option<&dyn vigil_backend::PromqlBackend> {
        Some(&self.promql)
    }

    fn reports(&self) -> Option<&dyn vigil_backend::ReportBackend> {
        Some(&self.reports)
    }

    fn language_model(&self) -> Option<Arc<dyn vigil_backend::ModelBackend>> {
        Some(Arc::new(self.language_model.clone()))
    }

    fn plugins(&self) -> Vec<vigil_backend::PluginStatus> {
        self.shared.plugins.statuses()
    }

    fn forwarding(&self) -> Option<&dyn vigil_backend::ForwardingBackend> {
        Some(&self.forwarding)
    }

    fn scraping(&self) -> Option<&dyn vigil_backend::ScrapeBackend> {
        Some(&self.scraping)
    }

    fn search(&self) -> &dyn SearchBackend {
        &self.search
    }

    fn replication(&self) -> &dyn ReplicationBackend {
        &self.replication
    }

    fn membership(&self) -> &dyn MembershipBackend {
        &self.membership
    }

    fn erasure(&self) -> &dyn ErasureBackend {
        &self.erasure
    }

    fn token_store(&self) -> &dyn TokenBackend {
        &self.access
    }

    fn verifier(&self) -> &dyn VerifyBackend {
        &self.verifier
    }

    fn evidence(&self) -> &dyn Evidence {
        &self.evidence
    }

    fn models(&self) -> Option<&dyn vigil_backend::ScoringBackend> {
        Some(&self.models)
    }

    fn fleet(&self) -> Option<&dyn vigil_backend::FleetBackend> {
        Some(&self.fleet)
    }

    fn placement(&self) -> Option<&dyn vigil_backend::PlacementBackend> {
        Some(&self.placement)
    }

    fn retention(&self) -> &dyn RetentionBackend {
        &self.retention
    }

    fn actions(&self) -> Option<Arc<dyn vigil_backend::ActionBackend>> {
        Some(self.actions.clone())
    }

    fn accounts(&self) -> Option<Arc<dyn AccountStore>> {
        Some(self.access.accounts.clone())
    }

    fn lake(&self) -> Option<Arc<dyn vigil_backend::LakeBackend>> {
        Some(self.lake.clone())
    }

    fn cold_storage(&self) -> Option<Arc<dyn vigil_backend::ColdStorage>> {
        Some(self.cold_storage.clone())
    }

    fn backups(&self) -> Option<Arc<dyn BackupBackend>> {
        Some(self.backups.clone())
    }

    fn escalation(&self) -> Option<Arc<dyn vigil_backend::EscalationBackend>> {
        Some(self.incident_service.clone())
    }

    fn alerts(&self) -> Option<Arc<dyn AlertBackend>> {
        Some(self.incident_service.clone())
    }

    fn checks(&self) -> Option<&dyn vigil_backend::CheckBackend> {
        Some(&self.uptime)
    }

    fn status_pages(&self) -> Option<&dyn vigil_backend::status_pages::StatusPageBackend> {
        Some(&self.status_pages)
    }

    fn subscriptions(&self) -> Option<&dyn vigil_backend::subscriptions::SubscriptionBackend> {
        Some(&self.subscriptions)
    }

    fn workflows(&self) -> Option<&dyn vigil_backend::WorkflowBackend> {
        Some(&self.workflows)
    }

    fn assets(&self) -> Option<Arc<dyn vigil_backend::AssetBackend>> {
        Some(self.incident_service.clone())
    }

    fn paging(&self) -> Option<Arc<dyn vigil_backend::PagingBackend>> {
        Some(self.incident_service.clone())
    }

    fn documents(&self) -> Option<Arc<dyn vigil_backend::DocumentBackend>> {
        Some(self.documents.clone())
    }

    fn web(&self) -> Option<Arc<dyn WebBackend>> {
        Some(self.web.clone())
    }
}

/// A task panicked, or was cancelled because the node stops. A panic's message may quote an event, so it is left out.
#[derive(Debug, thiserror::Error)]
#[error("internal error; see the node's log")]
pub(crate) struct TaskError(#[from] JoinError);

impl From<TaskError> for ClusterFailure {
    fn from(error: TaskError) -> ClusterFailure {
        fail(FailureKind::Internal, "internal", &error.to_string(), "the node keeps running; see its log for the cause")
    }
}

impl From<TaskError> for QueryFailure {
    fn from(error: TaskError) -> QueryFailure {
        QueryFailure::Failed(error.to_string())
    }
}

/// Runs `work` to completion even if the caller stops waiting.
pub(super) async fn spawned<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> Result<T, TaskError> {
    Ok(run_detached(work).await?)
}

/// Turns a panic of the task into an ordinary failure.
pub(super) fn flat<T>(done: Result<Result<T, ClusterFailure>, TaskError>) -> Result<T, ClusterFailure> {
    done?
}

/// Runs blocking work off the async threads.
pub(super) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, TaskError> {
    Ok(run_blocking(work).await?)
}
