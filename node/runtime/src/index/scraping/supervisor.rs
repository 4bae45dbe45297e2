//! Starts, updates and ends the scrapers when the settings or the discovered targets change.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinSet;
use vigil_settings::ScrapeSettings;

use super::Context;
use super::discovery::{Assignment, Discovery, Found, TargetKey};
use super::scraper::Scraper;
use super::state::{Overview, TargetState, TrackedTarget};
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};

/// How often the files and sources of targets are checked for changes.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// A large cluster changes all the time. Pausing this many times as long as an update took leaves the core to others.
const PAUSE_PER_UPDATE: u32 = 10;
const PAUSE_MAX: Duration = Duration::from_secs(30);

pub(super) struct Supervisor {
    context: Arc<Context>,
    settings: watch::Receiver<Arc<ScrapeSettings>>,
    discovery: Arc<Mutex<Discovery>>,
    scrapers: BTreeMap<TargetKey, ScraperHandle>,
    tasks: JoinSet<()>,
}

/// Dropping it tells the scraper that its target is gone.
struct ScraperHandle {
    assignment: watch::Sender<Arc<Assignment>>,
    state: Arc<Mutex<TargetState>>,
}

impl Worker for Supervisor {
    async fn round(&mut self) -> Outcome {
        while self.tasks.try_join_next().is_some() {}
        let discovery = self.discovery.clone();
        let settings = self.settings.borrow_and_update().clone();
        let is_static = settings.jobs.iter().all(|job| job.target_files.is_empty() && job.sources.is_empty());
        let context = self.context.clone();
        let begun = Instant::now();
        if let Some(found) = blocking(move || discovery.lock().refresh(settings, &context)).await? {
            self.apply(found);
        }
        if is_static {
            return Ok(Next::OnChange);
        }
        let pause = (begun.elapsed() * PAUSE_PER_UPDATE).min(PAUSE_MAX);
        Ok(if pause > POLL_INTERVAL { Next::OnChangeOrAfter(pause) } else { Next::Poll(POLL_INTERVAL) })
    }

    async fn interruption(&mut self) {
        // It cannot fail, because the context has the sender.
        let _ = self.settings.changed().await;
    }

    /// Waits until all scrapers have written what they hold.
    async fn finish(mut self) {
        while self.tasks.join_next().await.is_some() {}
    }
}

impl Supervisor {
    pub(super) fn new(context: Arc<Context>) -> Supervisor {
        Supervisor {
            settings: context.settings.subscribe(),
            context,
            discovery: Arc::default(),
            scrapers: BTreeMap::new(),
            tasks: JoinSet::new(),
        }
    }

    fn apply(&mut self, found: Found) {
        let mut previous = std::mem::take(&mut self.scrapers);
        let mut active = Vec::with_capacity(found.active.len());
        for (key, assignment) in found.active {
            let assignment = Arc::new(assignment);
            let handle = previous.remove(&key).unwrap_or_else(|| self.start_scraper(assignment.clone()));
            handle.assignment.send_replace(assignment.clone());
            active.push(TrackedTarget { assignment, state: handle.state.clone() });
            self.scrapers.insert(key, handle);
        }
        let known = self.context.overview();
        for problem in found.problems.iter().filter(|problem| !known.problems.contains(problem)) {
            // A field, because it may quote a misplaced secret, and support bundles mask it by name.
            tracing::warn!(settings_problem = %problem, "cannot find all targets to scrape");
        }
        tracing::debug!(targets = active.len(), removed = previous.len(), "updated the targets to scrape");
        *self.context.overview.write() =
            Arc::new(Overview { active, dropped: found.dropped, problems: found.problems });
    }

    fn start_scraper(&mut self, assignment: Arc<Assignment>) -> ScraperHandle {
        let (sender, receiver) = watch::channel(assignment.clone());
        let state = Arc::<Mutex<TargetState>>::default();
        self.tasks.spawn(Scraper::new(self.context.clone(), assignment, state.clone()).run(receiver));
        ScraperHandle { assignment: sender, state }
    }
}
