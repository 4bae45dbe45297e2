//! Runs workflows.
//!
//! `vigil_workflows` makes the decisions. The [`driver`] feeds it and writes its records, each attempt has a thread
//! with its [`services`], and [`thresholds`] opens the incidents of workflows that watch a metric.

mod actions;
mod catalog;
mod driver;
mod measure;
mod requests;
mod responses;
mod services;
mod sites;
mod thresholds;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use vigil_backend::{ActionBackend, Metrics, Status};
use vigil_crdt::StoreError;
use vigil_model::Class;
use vigil_node::Refusal;
use vigil_workflows::limits::HISTORY_DAYS_MAX;
use vigil_workflows::runs::{ACTION_PREFIX, RunRecord, Runs};

use self::catalog::CatalogCache;
use crate::alerts::metric_rules::MetricRules;
use crate::alerts::metric_rules::reporter::Reporter;
use crate::alerts::notifying::IncidentService;
use crate::alerts::report::Reports;
use crate::base::audit_log::{AuditLog, Followed};
use crate::base::class_reader::DAY_MS;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::wait::Attempts;
use crate::index::promql::Promql;
use crate::index::search::service::SearchService;
use crate::node::documents::ErasableStore;

/// How long a shutdown waits for attempts under way. The next process must doubt those that it cuts off.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// The other subsystems that workflows use.
pub(crate) struct Dependencies {
    pub(crate) documents: Arc<ErasableStore>,
    pub(crate) incidents: Arc<IncidentService>,
    pub(crate) search: SearchService,
    pub(crate) promql: Promql,
    pub(crate) metric_rules: Arc<MetricRules>,
    pub(crate) reports: Reports,
    pub(crate) actions: Arc<dyn ActionBackend>,
    /// Reads the fleet settings, which define the groups of members. It may block.
    pub(crate) fleet: Box<dyn Fn() -> Arc<vigil_fleet::Fleet> + Send + Sync>,
}

/// The subsystem. A clone is cheap.
#[derive(Clone)]
pub(crate) struct Workflows(Arc<State>);

pub(crate) struct State {
    uses: Dependencies,
    runtime: Handle,
    reporter: Reporter,
    history: Mutex<History>,
    /// Held from the check of a person's order until it is written, so that a question gets one answer.
    ordering: tokio::sync::Mutex<()>,
    catalog: CatalogCache,
    /// The ids of the workflows whose thresholds all hold.
    crossed: Mutex<BTreeSet<String>>,
    /// Why the thresholds of a workflow cannot be evaluated, by its id.
    threshold_problems: Mutex<BTreeMap<String, String>>,
    /// The workflows whose latest run on this node has failed in whole or in part.
    failing: Mutex<BTreeSet<String>>,
    is_stopping: AtomicBool,
    is_busy: AtomicBool,
    runs_started: AtomicU64,
    steps_failed: AtomicU64,
}

struct History {
    log: AuditLog,
    runs: Runs,
}

impl Deref for Workflows {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

impl Workflows {
    pub(crate) fn new(foundation: &Foundation, uses: Dependencies) -> Workflows {
        let log = AuditLog::new(foundation, ACTION_PREFIX, HISTORY_DAYS_MAX * DAY_MS);
        Workflows(Arc::new(State {
            reporter: Reporter { admin: foundation.admin.clone(), state: uses.incidents.state.clone() },
            uses,
            runtime: foundation.runtime.clone(),
            history: Mutex::new(History { log, runs: Runs::default() }),
            catalog: CatalogCache::default(),
            ordering: tokio::sync::Mutex::default(),
            crossed: Mutex::default(),
            threshold_problems: Mutex::default(),
            failing: Mutex::default(),
            is_stopping: AtomicBool::default(),
            is_busy: AtomicBool::default(),
            runs_started: AtomicU64::default(),
            steps_failed: AtomicU64::default(),
        }))
    }

    /// Brings the runs up to date with the log, and hands them to `work`.
    fn with_runs<T>(&self, work: impl FnOnce(&mut Runs) -> T) -> Result<T, StoreError> {
        tokio::task::block_in_place(|| {
            let History { log, runs } = &mut *self.history.lock();
            log.follow(&mut |followed| {
                // Pages show runs with their incidents, and follow the same topic.
                self.reporter.state.incident_revision.fetch_add(1, Ordering::Relaxed);
                match followed {
                    Followed::Reset => *runs = Runs::default(),
                    Followed::Record(id, event) => {
                        if let Some(record) = RunRecord::read(event) {
                            runs.apply(record, id.log.node);
                        }
                    }
                }
            })?;
            Ok(work(runs))
        })
    }

    /// Resolves once the records are durable, and [`Workflows::with_runs`] sees them.
    async fn append(&self, records: &[RunRecord]) -> Result<(), Refusal> {
        let events = records.iter().map(RunRecord::to_records).collect();
        for submission in crate::alerts::metric_rules::reporter::submissions(events) {
            let receipt = self.reporter.admin.append(Class::Audit, submission).await?;
            self.uses.search.queries.shared.wait_until_durable(receipt.local_seq).await;
        }
        Ok(())
    }

    fn routing(&self) -> Arc<vigil_respond::routing::Routing> {
        self.uses.incidents.state.alerting.routing()
    }
}

impl Subsystem for Workflows {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        driver::start(self.clone(), tasks);
        thresholds::start(self.clone(), tasks);
        Ok(())
    }

    fn stop(&self) {
        self.is_stopping.store(true, Ordering::Release);
        let attempts = Attempts::every(Duration::from_millis(10)).within(STOP_TIMEOUT);
        attempts.until_blocking(|| !self.is_busy.load(Ordering::Acquire));
    }

    /// The status is passed around, and the problems may name people, so it only counts them.
    fn status(&self, status: &mut Status) {
        let catalog = self.catalog.last();
        let failing = self.failing.lock().clone();
        let troubled = catalog.active().iter().filter(|it| failing.contains(&it.id) || !self.problems(it).is_empty());
        let count = troubled.count() + catalog.unreadable.len();
        if count > 0 {
            status
                .warnings
                .push(format!("workflows that have a problem or a failed run: {count}; see `vigil workflows`"));
        }
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let started = self.runs_started.load(Ordering::Relaxed);
        metrics.counter("vigil_workflow_runs_total", "Runs of workflows that this node has started.", started);
        let failed = self.steps_failed.load(Ordering::Relaxed);
        metrics.counter("vigil_workflow_step_failures_total", "Steps that have failed for good on this node.", failed);
    }
}
