//! Records how each worker fares, for the status, the metrics and the barrier of tests.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use vigil_backend::{Metrics, ProblemStatus};
use vigil_model::units::span_round;

use super::{Latch, Next, Plan, Start};
use crate::base::clock;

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
    phase: Phase,
    /// When the last round that has ended began.
    last_began: Option<Instant>,
    /// What wakes the worker. They count as seen from the beginning of a round.
    changes: Vec<watch::Receiver<()>>,
    /// Ends the worker's current wait.
    pub(super) hurry: Arc<Notify>,
    /// Set while rounds fail.
    failure: Option<Failure>,
}

/// Where a worker is in its loop.
#[derive(Default)]
enum Phase {
    /// Its runner has not begun to wait yet.
    #[default]
    New,
    /// The first round begins when this opens.
    AwaitingLatch(Latch),
    Running {
        began: Instant,
    },
    Waiting {
        next: Next,
        since: clock::Instant,
    },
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
        let record = Record {
            name: plan.name.clone(),
            round_time_max: plan.round_time_max,
            changes: plan.changes.iter().chain(&plan.requests).cloned().collect(),
            ..Record::default()
        };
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

    /// Starts the rounds that are due, without their debounce, and names the workers that still owe a round which
    /// begins after `since`.
    ///
    /// A worker that has no reason for a round owes none. Waking it would hide from tests that it misses a change or a
    /// deadline.
    pub(crate) fn hurry_rounds(&self, since: Instant) -> Vec<String> {
        let mut owing = Vec::new();
        for record in self.records.lock().values() {
            let record = record.lock();
            let has_finished_one = record.last_began.is_some_and(|began| began >= since);
            if has_finished_one {
                continue;
            }
            let is_due = record.is_due();
            if is_due {
                record.hurry.notify_waiters();
            }
            if is_due || matches!(record.phase, Phase::New | Phase::Running { .. }) {
                owing.push(record.name.clone());
            }
        }
        owing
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
    pub(super) fn await_start(&mut self, start: &Start) {
        self.phase = match start {
            Start::After(delay) => Phase::Waiting { next: Next::After(*delay), since: clock::Instant::now() },
            Start::When(latch) => Phase::AwaitingLatch(latch.clone()),
        };
    }

    pub(super) fn begin(&mut self, now: Instant) {
        self.changes.iter_mut().for_each(watch::Receiver::mark_unchanged);
        self.phase = Phase::Running { began: now };
    }

    pub(super) fn end(&mut self, next: Next, cause: Option<Cause>, now: Instant) {
        self.rounds += 1;
        self.last_began = self.began();
        self.busy += self.last_began.map_or(Duration::ZERO, |began| now - began);
        self.phase = Phase::Waiting { next, since: clock::Instant::now() };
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

    /// Notes that the runner begins no further round.
    pub(super) fn retire(&mut self) {
        self.phase = Phase::Waiting { next: Next::Never, since: clock::Instant::now() };
    }

    /// When the current round began; `None` between rounds.
    fn began(&self) -> Option<Instant> {
        match self.phase {
            Phase::Running { began } => Some(began),
            _ => None,
        }
    }

    /// Whether it waits although it has a reason for a round.
    fn is_due(&self) -> bool {
        // The end of a sender is no change.
        let has_changes = || self.changes.iter().any(|changes| matches!(changes.has_changed(), Ok(true)));
        match &self.phase {
            Phase::New | Phase::Running { .. } => false,
            Phase::AwaitingLatch(latch) => latch.is_open(),
            Phase::Waiting { next, since } => match *next {
                Next::Now | Next::Poll(_) => true,
                Next::After(time) => since.elapsed() >= time,
                Next::OnChange => has_changes(),
                Next::OnChangeOrAfter(time) => has_changes() || since.elapsed() >= time,
                Next::Never => false,
            },
        }
    }

    fn problem(&self, now: Instant) -> Option<ProblemStatus> {
        let stuck = |why: String, fix: &str| ProblemStatus {
            rule: RULE.to_owned(),
            detail: format!("the background work `{}` is stuck: {why}", self.name),
            fix: fix.to_owned(),
            failed: false,
        };
        if self.began().is_some_and(|began| now - began > self.round_time_max) {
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
