//! Keeps a task running for each enabled group, and ends the alerts that nothing else would end.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::watch;
use vigil_metrics::rules::{Group, Sweeper, Swept};
use vigil_node::Refusal;

use super::{MetricRules, group};
use crate::alerts::rules::ActiveRules;
use crate::base::clock;
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};

const SWEEP_EVERY: Duration = Duration::from_secs(2);
/// How often a starting node looks whether the reports are loaded.
const LOADING_PAUSE: Duration = Duration::from_millis(100);

struct Supervisor {
    shared: Arc<MetricRules>,
    /// `None` until the rules and the reports are loaded. Before, every alert would seem new, and every rule removed.
    active: Option<watch::Receiver<ActiveRules>>,
    /// By file and name. A task ends when its sender is dropped.
    tasks: BTreeMap<(String, String), watch::Sender<Arc<Group>>>,
    sweeper: Sweeper,
}

pub(super) fn start(shared: Arc<MetricRules>, tasks: &Tasks) {
    let sweeper = Sweeper::new(shared.queries.node, shared.started);
    let supervisor = Supervisor { shared, active: None, tasks: BTreeMap::new(), sweeper };
    tasks.worker(Plan::new("metric-rules").stop_when(&tasks.shared.stopped), supervisor);
}

impl Worker for Supervisor {
    async fn round(&mut self) -> Outcome {
        if let Some(active) = &mut self.active {
            if active.borrow_and_update().has_changed() {
                self.follow_rules().await;
            }
        } else if self.shared.reporter.state.is_book_loaded.load(Ordering::Acquire) {
            let rules = self.shared.rules.clone();
            blocking(move || rules.now()).await?;
            self.active = Some(self.shared.rules.active());
            self.follow_rules().await;
        } else {
            return Ok(Next::After(LOADING_PAUSE));
        }
        self.restart_failed_tasks();
        self.shared.report_health();
        self.sweep().await;
        Ok(Next::Poll(SWEEP_EVERY))
    }

    async fn interruption(&mut self) {
        // A clone leaves the change for the round to see.
        if let Some(mut active) = self.active.clone()
            && active.changed().await.is_ok()
        {
            return;
        }
        std::future::pending().await
    }

    fn after_panic(&mut self) {
        self.active = None;
    }
}

impl Supervisor {
    async fn follow_rules(&mut self) {
        let groups = self.shared.active_groups();
        self.sweeper.set_rules(groups.clone(), &self.shared.former.lock(), clock::now());
        // A renamed rule must know its alerts before it is evaluated.
        self.sweep().await;
        let mut before = std::mem::take(&mut self.tasks);
        for group in groups.iter() {
            let key = (group.file.clone(), group.name.clone());
            let task = before.remove(&key).unwrap_or_else(|| start_task(&self.shared, group.clone()));
            task.send_replace(group.clone());
            self.tasks.insert(key, task);
        }
    }

    fn restart_failed_tasks(&mut self) {
        for task in self.tasks.values_mut().filter(|task| task.is_closed()) {
            // Then every task ends by itself.
            if self.shared.queries.shared.is_stopping() {
                return;
            }
            let group = task.borrow().clone();
            tracing::error!(file = group.file, "the evaluation of metric rules panicked; starting it again");
            *task = start_task(&self.shared, group);
        }
    }

    async fn sweep(&self) {
        // This spares an idle node a thread for each sweep.
        if self.shared.reporter.state.book.try_lock().is_some_and(|book| book.is_empty()) {
            return;
        }
        if let Err(refusal) = self.try_sweep().await {
            tracing::debug!(%refusal, "cannot end alerts; trying again");
        }
    }

    async fn try_sweep(&self) -> Result<(), Refusal> {
        let reporter = &self.shared.reporter;
        let sweeper = self.sweeper.clone();
        let received = reporter.state.alerting.routing().settings.received;
        let swept = reporter.with_book(move |book| {
            let now = clock::now();
            book.forget(now);
            sweeper.sweep(book, &received, now)
        });
        let Swept { reports, former } = swept.await?;
        *self.shared.former.lock() = former;
        reporter.write_reports(reports).await
    }
}

fn start_task(shared: &Arc<MetricRules>, group: Arc<Group>) -> watch::Sender<Arc<Group>> {
    let (sender, versions) = watch::channel(group);
    tokio::spawn(group::run(shared.clone(), versions));
    sender
}
