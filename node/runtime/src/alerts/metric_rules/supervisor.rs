//! Keeps a task running for each enabled group, and ends the alerts that nothing else would end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::watch;
use vigil_lifecycle::{Condition, Lifecycle, Timing};
use vigil_metrics::rules::Group;
use vigil_model::{GroupKey, NodeId, Timestamp};
use vigil_respond::Case;
use vigil_respond::alerts::{
    AlertBook, AlertDetails, AlertKey, AlertReport, AlertSource, Observation, REPEAT_EVERY, Standing,
};

use super::{MetricRules, group};
use crate::alerts::rules::ActiveRules;
use crate::base::clock;
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};

const SWEEP_EVERY: Duration = Duration::from_secs(2);
/// How often a starting node looks whether the reports are loaded.
const LOADING_PAUSE: Duration = Duration::from_millis(100);
/// How long after its removal a rule may still report, from an evaluation that had begun.
const RETIRING_MS: i64 = 2 * 60_000;
/// How long after this node's start a sender may need to repeat its alerts.
const RESEND_MS: i64 = 2 * 60_000;

struct Supervisor {
    shared: Arc<MetricRules>,
    /// `None` until the rules and the reports are loaded. Before, every alert would seem new, and every rule removed.
    active: Option<watch::Receiver<ActiveRules>>,
    /// By file and name. A task ends when its sender is dropped.
    tasks: BTreeMap<(String, String), watch::Sender<Arc<Group>>>,
    /// The identities of the enabled rules.
    enabled: BTreeSet<GroupKey>,
    /// The rules that were enabled until recently, and until when.
    retiring: BTreeMap<GroupKey, Timestamp>,
}

/// Decides which alerts nobody is going to end.
struct Sweep {
    me: NodeId,
    now: Timestamp,
    started: Timestamp,
    enabled: BTreeSet<GroupKey>,
    retiring: BTreeSet<GroupKey>,
    received: Timing,
}

pub(super) fn start(shared: Arc<MetricRules>, tasks: &Tasks) {
    let supervisor = Supervisor {
        shared,
        active: None,
        tasks: BTreeMap::new(),
        enabled: BTreeSet::new(),
        retiring: BTreeMap::new(),
    };
    tasks.worker(Plan::new("metric-rules").stop_when(&tasks.shared.stopped), supervisor);
}

impl Worker for Supervisor {
    async fn round(&mut self) -> Outcome {
        if let Some(active) = &mut self.active {
            if active.borrow_and_update().has_changed() {
                self.follow_rules();
            }
        } else if self.shared.reporter.state.is_book_loaded.load(Ordering::Acquire) {
            let rules = self.shared.rules.clone();
            blocking(move || rules.now()).await?;
            self.active = Some(self.shared.rules.active());
            self.follow_rules();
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
    fn follow_rules(&mut self) {
        let groups = self.shared.active_groups();
        let mut before = std::mem::take(&mut self.tasks);
        for group in groups.iter() {
            let key = (group.file.clone(), group.name.clone());
            let task = before.remove(&key).unwrap_or_else(|| start_task(&self.shared, group.clone()));
            task.send_replace(group.clone());
            self.tasks.insert(key, task);
        }
        let enabled = groups.iter().flat_map(|group| &group.rules).map(|rule| rule.identity).collect();
        self.retiring.extend(self.enabled.difference(&enabled).map(|identity| (*identity, clock::now())));
        self.enabled = enabled;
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

    async fn sweep(&mut self) {
        let now = clock::now();
        self.retiring.retain(|_, removed| now < removed.plus_millis(RETIRING_MS));
        // This spares an idle node a thread for each sweep.
        if self.shared.reporter.state.book.try_lock().is_some_and(|book| book.is_empty()) {
            return;
        }
        let sweep = Sweep {
            me: self.shared.queries.node,
            now,
            started: self.shared.started,
            enabled: self.enabled.clone(),
            retiring: self.retiring.keys().copied().collect(),
            received: self.shared.reporter.state.alerting.routing().settings.received,
        };
        let reporter = &self.shared.reporter;
        let swept = async { reporter.write_reports(reporter.with_book(move |book| sweep.run(book)).await?).await };
        if let Err(refusal) = swept.await {
            tracing::debug!(%refusal, "cannot end alerts; trying again");
        }
    }
}

fn start_task(shared: &Arc<MetricRules>, group: Arc<Group>) -> watch::Sender<Arc<Group>> {
    let (sender, versions) = watch::channel(group);
    tokio::spawn(group::run(shared.clone(), versions));
    sender
}

impl Sweep {
    fn run(&self, book: &mut AlertBook) -> Vec<AlertReport> {
        book.forget(self.now);
        let abandoned = book.open().filter(|(key, standing)| self.is_abandoned(key, standing, book));
        abandoned.filter_map(|(key, standing)| self.clear(key, &standing)).collect()
    }

    fn clear(&self, key: &AlertKey, standing: &Standing) -> Option<AlertReport> {
        let observation = Observation {
            condition: Condition::Clear,
            at: self.now,
            timing: &if key.source == AlertSource::Received { self.received } else { Timing::default() },
            standing: Some(standing),
            settling: Duration::ZERO,
            has_new_details: false,
        };
        let change = observation.apply(&mut Lifecycle::default(), AlertDetails::default)?;
        change.report(key.clone(), self.now, &mut std::iter::empty())
    }

    fn is_abandoned(&self, key: &AlertKey, standing: &Standing, book: &AlertBook) -> bool {
        let Some(last) = standing.last_firing.filter(|last| last.at <= self.now) else { return false };
        match key.source {
            // Only the node that its sender talks to can tell silence from a partition.
            AlertSource::Received => {
                let had_time_to_repeat = last.at >= self.started || self.now >= self.started.plus_millis(RESEND_MS);
                let has_expired = last.expires.is_some_and(|expires| expires <= self.now);
                last.event.log.node == self.me
                    && (standing.occurrence.clear_since.is_some() || has_expired && had_time_to_repeat)
            }
            AlertSource::Rule(identity) if self.enabled.contains(&identity) => false,
            // Checks end their own alerts, also after all nodes were stopped for long.
            AlertSource::Rule(_) if key.rule.starts_with(Case::CHECK_ORIGIN) => false,
            // A rule that this node has never seen may be on its way to it, and then other nodes keep reporting.
            AlertSource::Rule(identity) => {
                let last_sign = book.last_evaluation(key.source).unwrap_or(self.started).max(standing.last_at);
                self.retiring.contains(&identity) || self.now >= last_sign.plus(2 * REPEAT_EVERY)
            }
        }
    }
}
