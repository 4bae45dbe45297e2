//! Constructs the subsystems, each from what it needs, and lists them in the order in which they start.

use std::sync::Arc;
use std::time::Instant;

use tokio::sync::broadcast;
use vigil_backend::TailBatch;
use vigil_crdt::Recovered;
use vigil_crdt_rocksdb::RocksStore;
use vigil_documents::kinds;
use vigil_model::cipher::Cipher;

use crate::alerts::actions::Actions;
use crate::alerts::assets::Assets;
use crate::alerts::language_model::LanguageModel;
use crate::alerts::metric_rules::MetricRules;
use crate::alerts::report::Reports;
use crate::alerts::routing::{self, Alerting};
use crate::alerts::rules::DataCheck;
use crate::alerts::rules::service::RuleService;
use crate::alerts::rules::{RuleRunner, Rules};
use crate::alerts::state::AlertState;
use crate::alerts::status_pages::{self, StatusPages};
use crate::alerts::subsystem::Alerts;
use crate::alerts::uptime::board::Board;
use crate::alerts::uptime::{self, Uptime};
use crate::alerts::workflows::{self, Workflows};
use crate::api::backend::LiveNode;
use crate::api::web::Web;
use crate::base::clock;
use crate::base::encryption::{BodyEncryptor, Encryption};
use crate::base::error::RunError;
use crate::base::headers::sealed;
use crate::base::health::Problem;
use crate::base::subsystem::{Foundation, Subsystem};
use crate::base::writing::ingest::Ingest;
use crate::base::writing::memory_buffer::MemoryBuffer;
use crate::crdt::backup::service::BackupService;
use crate::crdt::cold_storage::subsystem::ColdStorageSubsystem;
use crate::crdt::cold_storage::{ColdStorage, ColdStorageService};
use crate::crdt::compaction::Compaction;
use crate::crdt::former_cluster::FormerCluster;
use crate::crdt::integrity::audit::{Auditor, DamageReports, HeaderFetcher, Verifier};
use crate::crdt::integrity::evidence::EvidenceService;
use crate::crdt::placement::PlacementService;
use crate::crdt::pruning::Pruning;
use crate::crdt::rebuild::Refill;
use crate::crdt::retention::RetentionTracker;
use crate::crdt::retention::service::Retention;
use crate::engine::start_record::StartRecord;
use crate::erasure::requests::Privacy;
use crate::erasure::service::ErasureSubsystem;
use crate::erasure::worker::ErasureContext;
use crate::export::forwarding::Forwarding;
use crate::export::lake::{Lake, LakeSubsystem};
use crate::export::subscriptions::{Feeds, Subscriptions};
use crate::gossip::membership::service::Membership;
use crate::gossip::replication::copies::Copies;
use crate::gossip::replication::service::Replication;
use crate::index::indexing::follower::Published;
use crate::index::indexing::progress::IndexProgress;
use crate::index::promql::Promql;
use crate::index::reader::{LogReader, Places};
use crate::index::remote::Remote;
use crate::index::scraping::Scraping;
use crate::index::search::admission::Admission;
use crate::index::search::first_pages::FirstPages;
use crate::index::search::pool::Pool;
use crate::index::search::queries::Queries;
use crate::index::search::query_metrics::Tally;
use crate::index::search::service::SearchService;
use crate::index::search::unindexed::Unindexed;
use crate::index::series::{Downsampling, SeriesStore};
use crate::index::traces::{SpanCache, Traces};
use crate::ingest::fleet::{self, FleetService};
use crate::ingest::inputs::InputState;
use crate::ingest::models::{ModelService, Models};
use crate::ingest::plugins::PluginMonitor;
use crate::ingest::retries::Retries;
use crate::node::access::service::AccessService;
use crate::node::briefing::Briefing;
use crate::node::documents::control_log::ControlLog;
use crate::node::documents::{Documents, ErasableStore};

/// What only some subsystems need of the opened store and of the engine.
pub(crate) struct Parts {
    pub(crate) recovered: Recovered,
    /// See [`crate::crdt::open::Opened::lost_end`].
    pub(crate) lost_end: String,
    pub(crate) rocks: Arc<RocksStore>,
    pub(crate) damage_reports: DamageReports,
    pub(crate) cipher: Option<Arc<dyn Cipher>>,
    pub(crate) encryptor: Option<BodyEncryptor>,
    pub(crate) buffer: Arc<MemoryBuffer>,
    pub(crate) index: Arc<Published>,
    pub(crate) index_progress: Arc<IndexProgress>,
    pub(crate) retention: Arc<RetentionTracker>,
    pub(crate) live: broadcast::Sender<TailBatch>,
    pub(crate) erasing: ErasureContext,
    pub(crate) copies: Arc<Copies>,
    pub(crate) cold_storage: Arc<ColdStorage>,
    pub(crate) lake: Arc<Lake>,
    pub(crate) briefing: Arc<Briefing>,
}

/// The subsystems, before they start.
pub(crate) struct Assembled {
    pub(crate) node: LiveNode,
    /// The inputs report here once they are open.
    pub(crate) input_state: Arc<InputState>,
    /// The inputs also reload the receivers and routes.
    pub(crate) alert_state: Arc<AlertState>,
}

/// Constructs all subsystems. Call it before the core thread runs, so that they see every change that it makes.
pub(crate) fn assemble(foundation: &Foundation, parts: Parts) -> Result<Assembled, RunError> {
    let last_sealed = parts.recovered.heads.iter().map(sealed).max();
    let queries = queries(foundation, &parts)?;
    let verifier = verifier(foundation, &parts);
    let briefing = parts.briefing.clone();
    let privacy =
        Privacy::new(foundation, &queries, &parts.erasing, parts.lake.clone(), briefing.clone(), parts.cipher.clone());
    let series =
        SeriesStore::new(foundation, parts.erasing.erasure_mask.clone(), parts.retention.clone(), parts.cipher.clone());
    let placement = PlacementService::new(foundation, parts.retention.clone());
    let downsampling = Downsampling::new(
        foundation,
        series.clone(),
        queries.reader.clone(),
        parts.retention.clone(),
        placement.clone(),
    );
    series.serve_members(&queries);
    let promql = Promql::new(series.clone(), queries.clone());
    let traces = Traces::new(queries.clone());
    let document_log = ControlLog::new(foundation);
    let rules = Rules::new(document_log.clone());

    let access = AccessService::new(foundation, parts.retention.clone(), briefing.clone());
    let erasable = Arc::new(ErasableStore::new(access.accounts.clone(), foundation.members.clone()));
    let source = routing::Source::new(erasable.clone(), access.accounts.clone(), foundation.members.clone());
    let alerting = Alerting::new(source, crate::base::defaults::is_from_earlier_release(&foundation.settings.data_dir));
    let assets = Assets::new(access.accounts.clone(), foundation.members.clone());
    let alerts = Alerts::new(
        foundation,
        alerting,
        assets,
        briefing.clone(),
        queries.reader.clone(),
        rules.clone(),
        parts.retention.clone(),
        parts.recovered.local_seq,
    );
    let backups =
        BackupService::new(foundation, parts.cold_storage.clone(), queries.reader.clone(), parts.retention.clone());
    let cold_storage = ColdStorageSubsystem { cold_storage: parts.cold_storage.clone(), last_sealed };
    let encryption = Encryption::new(parts.cipher.is_some(), parts.encryptor);
    let erasure = ErasureSubsystem::new(foundation, privacy, &queries);
    let evidence = EvidenceService::new(foundation, queries.reader.clone());
    let input_state = Arc::new(InputState::default());
    let lake = LakeSubsystem(parts.lake.clone());
    let language_model = LanguageModel::new(foundation);
    let membership = Membership::new(foundation, parts.copies.clone(), parts.cold_storage.clone())?;
    let refill = Refill::new(foundation, verifier.auditor.tracker.clone(), parts.rocks.options().clone());
    let replication = Replication::new(foundation, parts.copies);
    let retention = Retention::new(foundation, parts.retention.clone(), last_sealed);
    let retries = Retries::new(foundation, queries.reader.clone());
    let scraping = Scraping::new(foundation, series.clone());
    let search = SearchService::new(queries.clone(), parts.live);

    let alert_state = alerts.state();
    let metric_rules = MetricRules::new(foundation, rules.clone(), series.clone(), queries.clone(), alerts.state());
    let status_store = status_pages::Store::new(document_log.clone(), access.accounts.clone());
    let incident_service = Arc::new(alerts.incident_service(status_store.clone()));
    let actions = Actions::new(foundation, incident_service.clone());
    crate::alerts::briefing::serve(foundation, access.accounts.clone(), incident_service.clone());
    let feeds = Feeds::new(foundation, queries.clone(), incident_service.clone(), parts.cipher.clone())?;
    let forwarding = Forwarding::new(foundation, feeds.clone());
    let subscriptions = Subscriptions::load(feeds.clone(), foundation.calls.clone())?;
    let data_check = DataCheck { rules: rules.clone(), queries: queries.clone(), promql: promql.clone() };
    let reports =
        Reports { data_check: data_check.clone(), queries: queries.clone(), incidents: incident_service.clone() };
    let rule_runner = Arc::new(RuleRunner {
        rules: rules.clone(),
        data_check: data_check.clone(),
        runtime: foundation.runtime.clone(),
        incident_service: incident_service.clone(),
    });
    let secrets = routing::SecretService::new(alert_state.clone(), access.accounts.clone(), foundation.members.clone());
    let mut runners = routing::runners(&alert_state, &secrets);
    runners.push((&kinds::rules::KIND, rule_runner));
    let fleet_ledger = fleet::Ledger::new(document_log.clone(), foundation.admin.clone());
    let dependencies = workflows::Dependencies {
        documents: erasable.clone(),
        incidents: incident_service.clone(),
        search: search.clone(),
        // With a queue of their own, thresholds do not wait behind the queries of a dashboard.
        promql: Promql::new(series.clone(), queries.clone()),
        metric_rules: metric_rules.clone(),
        reports: reports.clone(),
        actions: Arc::new(actions.clone()),
        fleet: Box::new(move || fleet_ledger.fleet()),
    };
    let workflows = Workflows::new(foundation, dependencies);
    runners.push((&kinds::workflows::KIND, Arc::new(workflows.clone())));
    let board = Board::default();
    let status_pages = StatusPages::new(foundation, status_store.clone(), board.clone(), alert_state.clone());
    let dependencies = uptime::Dependencies {
        board: board.clone(),
        maintenance: status_store,
        documents: erasable.clone(),
        accounts: access.accounts.clone(),
        alerts: alert_state.clone(),
        series: series.clone(),
    };
    let uptime = Uptime::new(foundation, dependencies);
    runners.push((&kinds::checks::KIND, Arc::new(uptime.clone())));
    runners.push((&kinds::fleet::KIND, Arc::new(fleet::Validator(document_log.clone()))));
    let models = Models::new(foundation, document_log.clone(), parts.cipher.clone());
    runners.push((&kinds::models::KIND, models.clone()));
    let documents = Documents::new(document_log.clone(), erasable, foundation.rows.clone(), runners);
    let fleet = FleetService::new(foundation, document_log, documents.clone(), retention.clone());
    let web = Web::new(foundation, queries, alert_state.clone(), evidence.clone());

    // They start in this order, and stop in the opposite one.
    let start_record = StartRecord {
        ingest: Ingest::new(foundation),
        node_name: foundation.identity.name.clone(),
        blocks_cut: parts.recovered.cut.len(),
        lost_end: parts.lost_end.clone(),
    };
    let subsystems: Vec<Box<dyn Subsystem>> = vec![
        Box::new(search.clone()),
        Box::new(series.clone()),
        Box::new(traces.clone()),
        Box::new(briefing),
        Box::new(access.clone()),
        Box::new(retention.clone()),
        Box::new(cold_storage),
        // Before erasure, which lets queries through: results must know what a rebuild has not got back.
        Box::new(refill),
        Box::new(verifier.clone()),
        Box::new(alerts),
        Box::new(encryption),
        // Its start imports the erasures of a restored backup, and fails if it cannot. What follows writes records
        // or backups, which a node that is not going to serve should not leave behind.
        Box::new(erasure.clone()),
        // Before the others that write audit records.
        Box::new(start_record),
        Box::new(evidence.clone()),
        Box::new(Pruning::new(foundation)),
        Box::new(Compaction::new(foundation, parts.retention.clone())),
        Box::new(replication.clone()),
        Box::new(membership.clone()),
        Box::new(placement.clone()),
        Box::new(backups.clone()),
        Box::new(lake.clone()),
        Box::new(actions.clone()),
        Box::new(documents.clone()),
        Box::new(language_model.clone()),
        Box::new(PluginMonitor::new(foundation.shared.clone(), parts.retention)),
        Box::new(downsampling),
        Box::new(scraping.clone()),
        Box::new(metric_rules.clone()),
        Box::new(workflows.clone()),
        Box::new(uptime.clone()),
        Box::new(status_pages.clone()),
        Box::new(subscriptions.clone()),
        Box::new(fleet.clone()),
        Box::new(forwarding.clone()),
        Box::new(models.clone()),
        Box::new(retries.clone()),
        Box::new(input_state.clone()),
        // Stops first, so that no call reaches a subsystem that has stopped.
        Box::new(foundation.calls.clone()),
    ];
    let node = LiveNode {
        store: foundation.store.clone(),
        buffer: parts.buffer,
        index_progress: parts.index_progress,
        shared: foundation.shared.clone(),
        identity: foundation.identity.clone(),
        settings: foundation.settings.clone(),
        recovered: parts.recovered,
        started: (clock::now(), Instant::now()),
        subsystems,
        ingest: Ingest::new(foundation),
        retries,
        series,
        promql,
        traces,
        reports,
        language_model,
        scraping,
        forwarding,
        metric_rules,
        search,
        replication,
        membership,
        placement,
        fleet,
        models: ModelService::new(models, documents.clone()),
        erasure,
        access,
        actions: Arc::new(actions),
        verifier,
        evidence,
        retention,
        backups: Arc::new(backups),
        cold_storage: Arc::new(ColdStorageService(parts.cold_storage)),
        lake: Arc::new(lake),
        incident_service,
        rules: RuleService { rules, data_check, documents: documents.clone() },
        documents,
        web,
        uptime,
        secrets,
        status_pages,
        subscriptions,
        workflows,
    };
    Ok(Assembled { node, input_state, alert_state })
}

fn queries(foundation: &Foundation, parts: &Parts) -> Result<Arc<Queries>, RunError> {
    let Foundation { settings, identity, store, shared, .. } = foundation;
    let memory = crate::index::search::queries::memory_budget(&settings.query);
    let erasure_mask = parts.erasing.erasure_mask.clone();
    let remote = Remote::new(foundation, parts.buffer.clone(), parts.retention.clone(), erasure_mask, memory.clone());
    let places = Places {
        buffer: parts.buffer.clone(),
        erasure_mask: parts.erasing.erasure_mask.clone(),
        retention: parts.retention.clone(),
        remote: remote.clone(),
        cold_storage: parts.cold_storage.clone(),
        memory: memory.clone(),
    };
    Ok(Arc::new(Queries {
        reader: LogReader::new(foundation, places),
        pool: Pool::start(settings.query.threads)?,
        store: store.clone(),
        buffer: parts.buffer.clone(),
        index: parts.index.clone(),
        unindexed: Unindexed::default(),
        first_pages: FirstPages::default(),
        erasure_mask: parts.erasing.erasure_mask.clone(),
        members: foundation.members.clone(),
        rows: foundation.rows.clone(),
        shared: shared.clone(),
        cold_storage: parts.cold_storage.clone(),
        former_cluster: FormerCluster::new(foundation, parts.retention.clone()),
        retention: parts.retention.clone(),
        remote,
        node: identity.log.node,
        limits: settings.query.clone(),
        span_cache: SpanCache::new(memory.limit()),
        memory,
        admission: Admission::new(settings.query.concurrency),
        tally: Tally::default(),
    }))
}

fn verifier(foundation: &Foundation, parts: &Parts) -> Verifier {
    let headers = HeaderFetcher { transport: foundation.rows.transport.clone(), runtime: foundation.runtime.clone() };
    let auditor = Auditor::new(
        &foundation.settings,
        parts.rocks.clone(),
        headers,
        foundation.shared.clone(),
        foundation.admin.core.clone(),
        parts.damage_reports.clone(),
    );
    if !parts.lost_end.is_empty() {
        let problem = Problem::warning(&parts.lost_end, "check the disk; a restart ends this warning");
        *auditor.tracker.lost_end.lock() = Some(problem);
    }
    Verifier { auditor: Arc::new(auditor) }
}
