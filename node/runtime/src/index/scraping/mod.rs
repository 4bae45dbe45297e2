//! Scrapes the targets of the setting `scrape`.
//!
//! The [`Supervisor`] follows the settings and what they discover, and runs one [`scraper::Scraper`] for each target.
//! `vigil_metrics::scrape` decides what a response means, and which member scrapes a target that several have.

pub(crate) mod connect;
mod credentials;
mod discovery;
mod fetch;
mod leases;
mod listing;
mod scraper;
mod sources;
mod state;
mod supervisor;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use tokio::runtime::Handle;
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinHandle;
use vigil_backend::{Boxed, Covered, Metrics, QueryFailure, ScrapeBackend, Status, TargetList};
use vigil_metrics::query::SeriesScope;
use vigil_settings::ScrapeSettings;

use self::leases::Leases;
use self::state::Overview;
use self::supervisor::Supervisor;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::limits::{SCRAPE_CONNECTIONS_MAX, SCRAPE_LOOKUPS_MAX, SCRAPE_RESPONSES_BYTES_MAX, SCRAPE_WRITES_MAX};
use crate::base::os::open_files;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::{TaskError, blocking};
use crate::base::worker::{Latch, Plan};
use crate::index::series::SeriesStore;

/// How long the shutdown waits for gathered samples to be written.
const STOP_TIME_LIMIT: Duration = Duration::from_secs(3);

/// The scraping subsystem.
#[derive(Clone)]
pub(crate) struct Scraping {
    context: Arc<Context>,
    supervisor: Arc<Mutex<Option<JoinHandle<()>>>>,
    runtime: Handle,
}

/// What the supervisor and all scrapers share.
struct Context {
    series: SeriesStore,
    members: Arc<Members>,
    settings: watch::Sender<Arc<ScrapeSettings>>,
    stopping: Latch,
    overview: RwLock<Arc<Overview>>,
    /// One permit for each scrape in progress.
    connections: Semaphore,
    /// One permit for each lookup of a name in progress.
    lookups: Arc<Semaphore>,
    /// One permit for each byte of a response that has not been parsed yet.
    response_bytes: Arc<Semaphore>,
    /// One permit for each core.
    cores: Semaphore,
    /// One permit for each write in progress.
    writes: Semaphore,
    leases: Leases,
    counts: Counts,
}

/// What has happened since the process started.
#[derive(Default)]
struct Counts {
    scrapes: AtomicU64,
    failures: AtomicU64,
    missed_rounds: AtomicU64,
    lost_samples: AtomicU64,
}

impl Scraping {
    pub(crate) fn new(foundation: &Foundation, series: SeriesStore) -> Scraping {
        let context = Context {
            series,
            members: foundation.members.clone(),
            settings: watch::Sender::default(),
            stopping: Latch::default(),
            overview: RwLock::default(),
            connections: Semaphore::new(open_files::connections(SCRAPE_CONNECTIONS_MAX)),
            lookups: Arc::new(Semaphore::new(SCRAPE_LOOKUPS_MAX)),
            response_bytes: Arc::new(Semaphore::new(SCRAPE_RESPONSES_BYTES_MAX)),
            cores: Semaphore::new(std::thread::available_parallelism().map_or(1, usize::from)),
            writes: Semaphore::new(SCRAPE_WRITES_MAX),
            leases: Leases::default(),
            counts: Counts::default(),
        };
        Scraping { context: Arc::new(context), supervisor: Arc::default(), runtime: foundation.runtime.clone() }
    }

    /// Replaces the jobs. A target that stays keeps its rhythm and its series.
    pub(crate) fn configure(&self, settings: ScrapeSettings) {
        self.context.settings.send_replace(Arc::new(settings));
    }
}

impl Context {
    fn overview(&self) -> Arc<Overview> {
        self.overview.read().clone()
    }

    /// Runs work on at most one thread per core. With more, an overloaded node would be too slow to read responses,
    /// and would report their targets as down.
    async fn compute<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, TaskError> {
        let _core = self.cores.acquire().await;
        blocking(work).await
    }
}

impl ScrapeBackend for Scraping {
    fn targets(&self, scope: SeriesScope) -> Boxed<'static, Result<Covered<TargetList>, QueryFailure>> {
        let overview = self.context.overview();
        let pipeline = self.context.series.label_pipeline();
        Box::pin(async move { Ok(blocking(move || listing::list(&overview, &scope, &pipeline)).await?) })
    }
}

impl Subsystem for Scraping {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let supervisor = Supervisor::new(self.context.clone());
        // A change of the control records may give this node another name.
        let plan = Plan::new("scrape-targets").wake_on(tasks.control_changes()).stop_when(&self.context.stopping);
        *self.supervisor.lock() = Some(tasks.worker(plan, supervisor));
        Ok(())
    }

    fn stop(&self) {
        self.context.stopping.open();
        let Some(supervisor) = self.supervisor.lock().take() else { return };
        if self.runtime.block_on(async { tokio::time::timeout(STOP_TIME_LIMIT, supervisor).await }).is_err() {
            tracing::warn!("timed out storing the last scraped samples");
        }
    }

    fn status(&self, status: &mut Status) {
        if self.context.settings.borrow().jobs.is_empty() {
            return;
        }
        let scraping = self.context.overview().status();
        status.warnings.extend(scraping.warning());
        status.scraping = Some(scraping);
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let status = self.context.overview().status();
        metrics.gauge("vigil_scrape_targets", "Targets in this node's settings.", status.targets);
        metrics.gauge("vigil_scrape_targets_standby", "Targets that this node leaves to another.", status.standby);
        metrics.gauge("vigil_scrape_targets_down", "Targets whose last scrape failed.", status.down);
        let help = "Files, servers and addresses that yield no targets because of an error.";
        metrics.gauge("vigil_scrape_discovery_problems", help, status.discovery_problems);

        let counts = &self.context.counts;
        let mut counter = |name, help, count: &AtomicU64| metrics.counter(name, help, count.load(Ordering::Relaxed));
        counter("vigil_scrapes_total", "Scrapes by this node.", &counts.scrapes);
        counter("vigil_scrape_failures_total", "Scrapes by this node that failed.", &counts.failures);
        let help = "Scrapes that were left out because the one before ended too late.";
        counter("vigil_scrape_missed_total", help, &counts.missed_rounds);
        let help = "Scraped samples that were lost because this node could not write.";
        counter("vigil_scrape_lost_samples_total", help, &counts.lost_samples);
    }
}
