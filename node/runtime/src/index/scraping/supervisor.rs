//! Starts, updates and ends the scrapers when the settings or the files of targets change.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::Context;
use super::discovery::{Assignment, Discovery, Found, TargetKey};
use super::scraper::Scraper;
use super::state::{Overview, TargetState, TrackedTarget};
use crate::base::task::blocking;

/// How often the files of targets are checked for changes.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

pub(super) struct Supervisor {
    context: Arc<Context>,
    discovery: Arc<Mutex<Discovery>>,
    scrapers: BTreeMap<TargetKey, ScraperHandle>,
    tasks: JoinSet<()>,
}

/// Dropping it tells the scraper that its target is gone.
struct ScraperHandle {
    assignment: watch::Sender<Arc<Assignment>>,
    state: Arc<Mutex<TargetState>>,
}

impl Supervisor {
    pub(super) fn new(context: Arc<Context>) -> Supervisor {
        Supervisor { context, discovery: Arc::default(), scrapers: BTreeMap::new(), tasks: JoinSet::new() }
    }

    /// Runs until the node stops, and all scrapers have written what they hold.
    pub(super) async fn run(mut self) {
        let mut settings = self.context.settings.subscribe();
        let mut member_changes = self.context.members.changes();
        loop {
            self.refresh().await;
            let has_files = self.context.settings.borrow().jobs.iter().any(|job| !job.target_files.is_empty());
            tokio::select! {
                () = self.context.stopping() => break,
                _ = settings.changed() => {}
                // This node may have got another name.
                Ok(()) = member_changes.changed() => {}
                () = tokio::time::sleep(POLL_INTERVAL), if has_files => {}
            }
            while self.tasks.try_join_next().is_some() {}
        }
        while self.tasks.join_next().await.is_some() {}
    }

    async fn refresh(&mut self) {
        let discovery = self.discovery.clone();
        let settings = self.context.settings.borrow().clone();
        let node_name = self.context.members.my_name();
        match blocking(move || discovery.lock().refresh(settings, node_name)).await {
            Ok(Some(found)) => self.apply(found),
            Ok(None) => {}
            Err(error) => tracing::error!(%error, "cannot find the targets to scrape"),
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
