//! The worker that tells the engine the situation, and performs its effects.

use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::task::JoinSet;
use vigil_backend::ClusterFailure;
use vigil_crdt::StoreError;
use vigil_model::Backoff;
use vigil_node::Refusal;
use vigil_workflows::runs::{Change, Ending, Report, RunRecord, StepResult};
use vigil_workflows::steps::Attempt;
use vigil_workflows::{Effect, Engine, Incidents, Job, Situation};

use super::{Workflows, actions};
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// The pause while there are no workflows and no runs. Unreadable ones may return without a change of the log.
pub(super) const IDLE_PAUSE: Duration = Duration::from_secs(10);
/// A round that finds nothing to do is followed by a pause of so many times its duration.
const IDLE_FACTOR: u32 = 10;
/// Incidents also change as time passes, for example when a silence ends.
const INCIDENTS_AGE_MAX: Duration = Duration::from_secs(2);

#[derive(Debug, thiserror::Error)]
enum RoundError {
    #[error("cannot read the runs: {0}")]
    Read(#[from] StoreError),
    #[error("cannot write to the log: {0}")]
    Write(#[from] Refusal),
    #[error(transparent)]
    Incidents(#[from] ClusterFailure),
}

struct Driver {
    workflows: Workflows,
    engine: Engine,
    jobs: JoinSet<(Box<Job>, Report)>,
    /// The jobs whose end the engine has yet to be told.
    ended: Vec<(Box<Job>, Report)>,
    watermarks: PeerWatermarks,
    incidents: Incidents,
    /// The revision of `incidents`, and when they were read.
    incidents_read: Option<(u64, Instant)>,
    /// Whether the last round found neither a workflow nor a run.
    is_idle: bool,
}

pub(super) fn start(workflows: Workflows, tasks: &Tasks) {
    let plan = Plan::new("workflows")
        .start_when(&tasks.shared.startup_barrier)
        .wake_on(tasks.log_changes())
        .wake_on(tasks.control_changes())
        .wake_on(tasks.settings_changes())
        .debounce(PAUSE)
        .retry(Backoff::constant(PAUSE_MAX))
        // A stopping node still reports on the attempts that are under way.
        .stop_when(&tasks.shared.stopped);
    tasks.worker(plan, Runs { workflows, driver: None });
}

struct Runs {
    workflows: Workflows,
    /// `None` at first and after a panic. All that matters is in the log.
    driver: Option<Driver>,
}

impl Worker for Runs {
    async fn round(&mut self) -> Outcome {
        // Until the node's own file is read, every secret and receiver would seem to be missing.
        if self.workflows.uses.incidents.state.alerting.version() == 0 {
            return Ok(Next::OnChange);
        }
        let driver = self.driver.get_or_insert_with(|| Driver::new(self.workflows.clone()));
        Ok(driver.round().await?)
    }

    /// Waits for a job to end.
    async fn interruption(&mut self) {
        if let Some(driver) = &mut self.driver
            && let Some(Ok(ended)) = driver.jobs.join_next().await
        {
            return driver.ended.push(ended);
        }
        std::future::pending().await
    }

    fn after_panic(&mut self) {
        self.driver = None;
    }
}

impl Driver {
    fn new(workflows: Workflows) -> Driver {
        let members = &workflows.uses.incidents.members;
        let engine = Engine::new(members.me(), members.snapshot().cluster(), clock::now());
        Driver {
            workflows,
            engine,
            jobs: JoinSet::new(),
            ended: Vec::new(),
            watermarks: PeerWatermarks::new(),
            incidents: Incidents::default(),
            incidents_read: None,
            is_idle: false,
        }
    }

    async fn round(&mut self) -> Result<Next, RoundError> {
        while let Some(Ok(ended)) = self.jobs.try_join_next() {
            self.ended.push(ended);
        }
        for (job, report) in self.ended.drain(..) {
            self.engine.finish(&job, report, clock::now());
        }

        let begun = Instant::now();
        let effects = self.decide().await?;
        self.workflows.is_busy.store(self.engine.is_busy(), Ordering::Release);
        let mut records = Vec::new();
        for effect in effects {
            match effect {
                Effect::Append(record) => records.push(*record),
                Effect::Perform(job) => _ = self.jobs.spawn(perform(self.workflows.clone(), job)),
            }
        }
        if records.is_empty() {
            if self.is_idle && !self.engine.is_busy() {
                return Ok(Next::Poll(IDLE_PAUSE));
            }
            return Ok(Next::After((begun.elapsed() * IDLE_FACTOR).clamp(PAUSE, PAUSE_MAX)));
        }
        self.workflows.append(&records).await?;
        records.iter().for_each(|record| self.note(record));
        Ok(Next::Now)
    }

    async fn decide(&mut self) -> Result<Vec<Effect>, RoundError> {
        let workflows = self.workflows.clone();
        let has_runs = workflows.with_runs(|runs| runs.unsettled().next().is_some())?;
        self.is_idle = !has_runs && workflows.catalog().active().is_empty();
        let is_restricted = workflows.uses.search.queries.members.is_restricted();
        if self.is_idle || is_restricted || workflows.is_stopping.load(Ordering::Acquire) {
            self.incidents = Incidents::default();
            self.incidents_read = None;
            return Ok(workflows.with_runs(|runs| self.engine.wind_down(runs))?);
        }
        self.refresh_incidents().await?;
        // Before the log is read, so that being in step holds for what was read.
        let peers = roster::build(&workflows.uses.search.queries.rows, clock::now(), &mut self.watermarks);
        let crossed = workflows.crossed.lock().clone();
        Ok(workflows.with_runs(|runs| {
            let situation = Situation {
                now: clock::now(),
                peers: &peers,
                catalog: &workflows.catalog(),
                incidents: &self.incidents,
                routing: &workflows.routing(),
                crossed: &crossed,
                action_result: &|id, phase| actions::result(&*workflows.uses.actions, id, phase),
                action_node: &|ids| actions::node(&*workflows.uses.actions, ids),
                action_lapse: &|ids| actions::lapse(&*workflows.uses.actions, ids),
            };
            self.engine.decide(runs, &situation)
        })?)
    }

    async fn refresh_incidents(&mut self) -> Result<(), ClusterFailure> {
        let service = &self.workflows.uses.incidents;
        let revision = service.state.incident_revision.load(Ordering::Relaxed);
        if self.incidents_read.is_none_or(|(known, at)| known != revision || at.elapsed() > INCIDENTS_AGE_MAX) {
            self.incidents = Incidents::new(service.sightings().await?);
            self.incidents_read = Some((revision, Instant::now()));
        }
        Ok(())
    }

    /// Logs and counts a record of this node. Its content stays out of the diagnostic log.
    fn note(&self, record: &RunRecord) {
        let RunRecord { workflow, run, change, .. } = record;
        tracing::debug!(workflow, run, %change, "a run has changed");
        let state = &self.workflows;
        match change {
            Change::Start => _ = state.runs_started.fetch_add(1, Ordering::Relaxed),
            Change::Report { slot, result: StepResult::Failed, .. } => {
                tracing::warn!(workflow, %slot, "a step has failed; see: vigil workflows show {run}");
                state.steps_failed.fetch_add(1, Ordering::Relaxed);
                state.failing.lock().insert(workflow.clone());
            }
            Change::End { ending: Ending::Succeeded } => _ = state.failing.lock().remove(workflow),
            _ => {}
        }
    }
}

async fn perform(workflows: Workflows, mut job: Box<Job>) -> (Box<Job>, Report) {
    workflows.complete(&mut job.context).await;
    let routing = workflows.routing();
    let own = job.clone();
    let attempt = workflows.with_services(job.step().attempt_time(), move |services| {
        Attempt { job: &own, routing: &routing, services }.perform()
    });
    let report = attempt.await.unwrap_or_else(|error| job.failure(&error));
    (job, report)
}
