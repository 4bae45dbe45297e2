//! Records how each worker fares, for the status and the metrics.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use vigil_backend::{Metrics, ProblemStatus};
use vigil_model::units::span_round;

use super::{Latch, Plan};

/// How long errors must recur to be a problem. A busy node refuses writes for a moment now and then.
const ERROR_PATIENCE: Duration = Duration::from_secs(15);
/// Names the kind of problem in the status and in `vigil doctor`.
const RULE: &str = "vigil.member.worker";

/// The workers of a node.
pub(crate) struct Workers {
    pub(super) stop: Latch,
    records: Mutex<BTreeMap<String, Arc<Mutex<Record>>>>,
}

#[derive(Default)]
pub(super) struct Record {
    name: String,
    round_time_max: Duration,
    rounds: u64,
    failures: u64,
    busy: Duration,
    /// When the current round began; `None` between rounds.
    began: Option<Instant>,
    /// Set while rounds fail.
    failure: Option<Failure>,
}

struct Failure {
    since: Instant,
    latest: Cause,
    latest_at: Instant,
}

/// Why a round failed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Cause {
    #[error("{0}")]
    Error(String),
    /// Its message may quote an event, so only the node's log has it.
    #[error("an internal error occurred")]
    Panic,
}

impl Workers {
    /// Workers end when `stop` opens.
    pub(crate) fn new(stop: Latch) -> Workers {
        Workers { stop, records: Mutex::default() }
    }

    pub(super) fn register(&self, plan: &Plan) -> Arc<Mutex<Record>> {
        let record = Record { name: plan.name.clone(), round_time_max: plan.round_time_max, ..Record::default() };
        let record = Arc::new(Mutex::new(record));
        let namesake = self.records.lock().insert(plan.name.clone(), record.clone());
        assert!(namesake.is_none(), "two workers are named {}", plan.name);
        record
    }

    /// Frees the name of a worker that has ended.
    pub(crate) fn forget(&self, name: &str) {
        self.records.lock().remove(name);
    }

    /// Says why the last round of a worker failed, if it did.
    pub(crate) fn last_error(&self, name: &str) -> Option<String> {
        let records = self.records.lock();
        let record = records.get(name)?.lock();
        record.failure.as_ref().map(|failure| failure.latest.to_string())
    }

    /// Returns a problem for each worker that is stuck.
    pub(crate) fn problems(&self, now: Instant) -> Vec<ProblemStatus> {
        self.records.lock().values().filter_map(|record| record.lock().problem(now)).collect()
    }

    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let now = Instant::now();
        for record in self.records.lock().values() {
            let record = record.lock();
            let labels = &[("worker", record.name.as_str())];
            let help = "Rounds of background work that have ended.";
            metrics.labelled_counter("vigil_worker_rounds_total", help, labels, record.rounds);
            let help = "Rounds of background work that have failed.";
            metrics.labelled_counter("vigil_worker_failures_total", help, labels, record.failures);
            let help = "Time that the ended rounds of background work have taken.";
            metrics.labelled_counter("vigil_worker_busy_seconds_total", help, labels, record.busy);
            let help = "1 while the rounds of background work keep failing, or one does not end.";
            metrics.labelled_gauge("vigil_worker_stuck", help, labels, record.problem(now).is_some());
        }
    }
}

impl Record {
    pub(super) fn begin(&mut self, now: Instant) {
        self.began = Some(now);
    }

    pub(super) fn end(&mut self, cause: Option<Cause>, now: Instant) {
        self.rounds += 1;
        self.busy += self.began.take().map_or(Duration::ZERO, |began| now - began);
        let failing_since = self.failure.take().map(|failure| failure.since);
        let Some(latest) = cause else {
            if failing_since.is_some() {
                tracing::info!(worker = self.name, "background work has recovered");
            }
            return;
        };
        match &latest {
            Cause::Panic => tracing::error!(worker = self.name, "background work panicked; retrying"),
            Cause::Error(why) if failing_since.is_none() => {
                tracing::warn!(worker = self.name, why, "background work failed; retrying");
            }
            Cause::Error(why) => tracing::debug!(worker = self.name, why, "background work failed again"),
        }
        self.failures += 1;
        self.failure = Some(Failure { since: failing_since.unwrap_or(now), latest, latest_at: now });
    }

    fn problem(&self, now: Instant) -> Option<ProblemStatus> {
        let stuck = |why: String, fix: &str| ProblemStatus {
            rule: RULE.to_owned(),
            detail: format!("the background work `{}` is stuck: {why}", self.name),
            fix: fix.to_owned(),
            failed: false,
        };
        if self.began.is_some_and(|began| now - began > self.round_time_max) {
            let why = format!("a round has not ended within {}", span_round(self.round_time_max));
            return Some(stuck(why, "check the disk and the load; if this stays, restart the node"));
        }
        let Failure { since, latest, latest_at } = self.failure.as_ref()?;
        let fix = match latest {
            Cause::Panic => "report it with `vigil doctor --bundle`; the node keeps trying",
            Cause::Error(_) if *latest_at - *since >= ERROR_PATIENCE => "remove the cause; the node keeps trying",
            Cause::Error(_) => return None,
        };
        Some(stuck(latest.to_string(), fix))
    }
}
