//! Implements the `Backend` of the HTTP API: answers for the node as a whole, and hands out its subsystems.

use std::sync::Arc;
use std::time::Instant;

use vigil_backend::{
    AccountStore, AlertBackend, Backend, BackupBackend, ErasureBackend, Evidence, IngestBackend, MembershipBackend,
    Metrics, ModeCode, ReplicationBackend, RetentionBackend, SearchBackend, Status, TokenBackend, Unavailable,
    VerifyBackend, WebBackend,
};
use vigil_crdt::{LogStore, Recovered};
use vigil_model::Timestamp;
use vigil_settings::Settings;

use crate::alerts::actions::Actions;
use crate::alerts::language_model::LanguageModel;
use crate::alerts::metric_rules::MetricRules;
use crate::alerts::notifying::IncidentService;
use crate::alerts::report::Reports;
use crate::alerts::rules::service::RuleService;
use crate::api::web::Web;
use crate::base::cluster::identity::Identity;
use crate::base::shared::Shared;
use crate::base::subsystem::Subsystem;
use crate::base::writing::ingest::Ingest;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::base::{clock, metrics};
use crate::crdt::backup::service::BackupService;
use crate::crdt::cold_storage::ColdStorageService;
use crate::crdt::integrity::audit::Verifier;
use crate::crdt::integrity::evidence::EvidenceService;
use crate::crdt::placement::PlacementService;
use crate::crdt::retention::service::Retention;
use crate::erasure::service::ErasureSubsystem;
use crate::export::forwarding::Forwarding;
use crate::export::lake::LakeSubsystem;
use crate::gossip::membership::service::Membership;
use crate::gossip::replication::service::Replication;
use crate::index::indexing::progress::IndexProgress;
use crate::index::promql::Promql;
use crate::index::scraping::Scraping;
use crate::index::search::service::SearchService;
use crate::index::series::SeriesStore;
use crate::index::traces::Traces;
use crate::node::access::service::AccessService;
use crate::node::documents::Documents;

/// A running node.
pub(crate) struct LiveNode {
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) index_progress: Arc<IndexProgress>,
    pub(crate) shared: Arc<Shared>,
    pub(crate) identity: Arc<Identity>,
    pub(crate) settings: Settings,
    pub(crate) recovered: Recovered,
    pub(crate) started: (Timestamp, Instant),
    /// All subsystems, in the order in which they start.
    pub(crate) subsystems: Vec<Box<dyn Subsystem>>,

    // The implementations of the backend traits.
    pub(crate) ingest: Ingest,
    pub(crate) retries: crate::ingest::retries::Retries,
    pub(crate) series: SeriesStore,
    pub(crate) promql: Promql,
    pub(crate) traces: Traces,
    pub(crate) reports: Reports,
    pub(crate) language_model: LanguageModel,
    pub(crate) scraping: Scraping,
    pub(crate) forwarding: Forwarding,
    pub(crate) metric_rules: Arc<MetricRules>,
    pub(crate) search: SearchService,
    pub(crate) replication: Replication,
    pub(crate) membership: Membership,
    pub(crate) erasure: ErasureSubsystem,
    pub(crate) access: AccessService,
    pub(crate) actions: Arc<Actions>,
    pub(crate) verifier: Verifier,
    pub(crate) evidence: EvidenceService,
    pub(crate) retention: Retention,
    pub(crate) fleet: crate::ingest::fleet::FleetService,
    pub(crate) models: crate::ingest::models::ModelService,
    pub(crate) placement: PlacementService,
    pub(crate) backups: Arc<BackupService>,
    pub(crate) cold_storage: Arc<ColdStorageService>,
    pub(crate) lake: Arc<LakeSubsystem>,
    pub(crate) incident_service: Arc<IncidentService>,
    pub(crate) rules: RuleService,
    pub(crate) documents: Arc<Documents>,
    pub(crate) web: Arc<Web>,
    pub(crate) uptime: crate::alerts::uptime::Uptime,
    pub(crate) secrets: crate::alerts::routing::SecretService,
    pub(crate) status_pages: crate::alerts::status_pages::StatusPages,
    pub(crate) subscriptions: crate::export::subscriptions::Subscriptions,
    pub(crate) workflows: crate::alerts::workflows::Workflows,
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
            started: clock::after_corrections(self.started.0, self.started.1.elapsed()).to_string(),
            uptime_s: self.started.1.elapsed().as_secs(),
            mode: self.mode(),
            mode_code: self.mode_code(),
            warnings: self.warnings(),
            problems: self.shared.health.status(),
            storage: self.storage_status(&stats),
            index: self.index_progress.status(self.buffer.bytes()),
            ingest: self.ingest_status(),
            resources: crate::api::resources::measure(&self.settings, &*self.store, &stats, &self.shared),
            security: Some(self.security_status()),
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
        if let Some(why) = self.shared.machine.lock().misses_control.clone() {
            return Err(Unavailable::MissesControl(why));
        }
        if self.access.is_offline_too_long() { Err(Unavailable::CutOff) } else { Ok(()) }
    }

    fn now(&self) -> Timestamp {
        clock::now()
    }

    fn ingest(&self) -> &dyn IngestBackend {
        &self.ingest
    }

    fn retries(&self) -> Option<&dyn vigil_backend::RetryBackend> {
        Some(&self.retries)
    }

    fn series(&self) -> &dyn vigil_backend::SeriesBackend {
        &self.series
    }

    fn detection(&self) -> &dyn vigil_backend::RuleBackend {
        &self.rules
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
        self.shared.plugins.statuses().into_iter().map(crate::ingest::plugins::describe).collect()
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

    fn secrets(&self) -> Option<&dyn vigil_backend::SecretBackend> {
        Some(&self.secrets)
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
