//! The rounds of one target: looks whose turn it is, scrapes, and writes the samples.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;
use vigil_metrics::scrape::turns::{Health, Lease};
use vigil_metrics::scrape::{Gathering, ResponseError, Rounds, Scraped, Target, read_response};
use vigil_metrics::{Samples, WriteReport};
use vigil_node::Refusal;

use super::Context;
use super::discovery::Assignment;
use super::fetch::{Fetch, FetchError, Fetched};
use super::state::{Attempt, ShownError, TargetState};
use crate::base::task::TaskError;
use crate::base::{clock, wait};

/// Smaller responses take less time to process than to hand to another thread.
const INLINE_BYTES_MAX: usize = 32 * 1024;
const INLINE_SERIES_MAX: usize = 1_000;
/// So many samples are worth a block of their own.
const WAITING_SAMPLES_MAX: usize = 10_000;

/// Why a scrape has failed.
#[derive(Debug, thiserror::Error)]
enum ScrapeError {
    #[error(transparent)]
    Fetch(#[from] FetchError),
    #[error(transparent)]
    Response(#[from] ResponseError),
    #[error("the job has more targets than its `target_limit` ({0})")]
    TargetLimit(usize),
    #[error(transparent)]
    Internal(#[from] TaskError),
}

pub(super) struct Scraper {
    context: Arc<Context>,
    assignment: Arc<Assignment>,
    state: Arc<Mutex<TargetState>>,
    rounds: Arc<Mutex<Rounds>>,
    gathering: Gathering,
    /// When the gathered rounds are to be written, if they are complete.
    write_at: Option<i64>,
    /// The lease that this node has last renewed, unless it has released it.
    lease: Option<Lease>,
}

/// What a node finds when a round is due.
enum Round {
    /// Another node goes first.
    Standby { recorder: Lease, attempt: Option<Attempt> },
    /// This node records its scrape. `scraped` is `None` if it has failed.
    Own { recorder: Lease, attempt: Attempt, scraped: Box<Option<Scraped>> },
}

impl Scraper {
    pub(super) fn new(context: Arc<Context>, assignment: Arc<Assignment>, state: Arc<Mutex<TargetState>>) -> Scraper {
        Scraper {
            context,
            assignment,
            state,
            rounds: Arc::default(),
            gathering: Gathering::default(),
            write_at: None,
            lease: None,
        }
    }

    fn target(&self) -> &Target {
        &self.assignment.target
    }

    /// Runs until the node stops, or the sender of `assignments` is dropped.
    pub(super) async fn run(mut self, mut assignments: watch::Receiver<Arc<Assignment>>) {
        let context = self.context.clone();
        let mut due = self.target().next_time(now());
        loop {
            let wake_at = self.write_at.map_or(due, |write_at| write_at.min(due));
            let wait = Duration::from_millis(u64::try_from(wake_at - now()).unwrap_or(0));
            tokio::select! {
                biased;
                () = context.stopping.wait() => break,
                changed = assignments.changed() => {
                    if changed.is_err() {
                        return self.end_series().await;
                    }
                    let assignment = assignments.borrow_and_update().clone();
                    due = self.reassign(assignment, due).await;
                    continue;
                }
                () = clock::timer(wait) => {}
            }
            if self.write_at.is_some() {
                self.write().await;
                continue;
            }
            // A scrape that the shutdown interrupts says nothing about the target.
            let round = tokio::select! {
                biased;
                () = context.stopping.wait() => break,
                round = self.take_turn(due) => round,
            };
            self.finish(round).await;
            due = self.next_due(due);
        }
        // The series get no stale markers, because they go on after a restart or on another node.
        self.step_down().await;
    }

    fn next_due(&self, previous: i64) -> i64 {
        let due = self.target().time_after(previous, now());
        let missed = (due - previous) / self.target().interval_ms() - 1;
        self.context.counts.missed_rounds.fetch_add(u64::try_from(missed).unwrap_or(0), Ordering::Relaxed);
        due
    }

    /// Takes the job's new settings, and returns when the next round is due.
    async fn reassign(&mut self, assignment: Arc<Assignment>, due: i64) -> i64 {
        let has_same_id = assignment.target.id == self.target().id;
        if !has_same_id || assignment.target.is_shared != self.target().is_shared {
            self.step_down().await;
        }
        self.assignment = assignment;
        if has_same_id { due } else { self.target().next_time(now()) }
    }

    /// Scrapes, unless another node would go first even if the scrape succeeded.
    async fn take_turn(&self, due: i64) -> Round {
        let node = self.context.members.my_name();
        let others = self.leases_of_others(&node).await;
        let hoped_for = Lease { node, health: Health::Up };
        if let Some(recorder) = hoped_for.preceded_by(&others, self.target()) {
            return Round::Standby { recorder: recorder.clone(), attempt: None };
        }
        let (attempt, scraped) = self.scrape(due).await;
        let own = if scraped.is_some() { hoped_for } else { Lease { health: Health::Down, ..hoped_for } };
        match own.preceded_by(&others, self.target()) {
            Some(recorder) => Round::Standby { recorder: recorder.clone(), attempt: Some(attempt) },
            None => Round::Own { recorder: own, attempt, scraped: Box::new(scraped) },
        }
    }

    /// Whether other members may scrape the same target.
    fn takes_turns(&self) -> bool {
        let members = &self.context.members;
        self.target().is_shared && members.snapshot().active_members().any(|node| *node != members.me())
    }

    async fn leases_of_others(&self, own_name: &str) -> Vec<Lease> {
        if !self.takes_turns() {
            return Vec::new();
        }
        let mut leases = self.context.leases.on(self.target(), &self.context.series).await;
        let members = &self.context.members;
        // The writer has checked that a lease names its origin, which may also be a recording rule.
        let is_member = |name: &str| members.snapshot().active_members().any(|node| members.name(node) == name);
        leases.retain(|lease| lease.node != own_name && is_member(&lease.node));
        leases
    }

    async fn scrape(&self, due: i64) -> (Attempt, Option<Scraped>) {
        let _connection = self.context.connections.acquire().await;
        let time = self.target().sample_time(due, now());
        let begun = Instant::now();
        let fetched = self.fetch().await;
        let duration = begun.elapsed();
        let outcome = match fetched {
            Ok(fetched) => self.parse(fetched, time).await,
            Err(error) => Err(error),
        };
        let is_up = outcome.is_ok();
        self.context.counts.scrapes.fetch_add(1, Ordering::Relaxed);
        self.context.counts.failures.fetch_add(u64::from(!is_up), Ordering::Relaxed);
        tracing::debug!(job = self.assignment.pool.job.name, id = %self.target().id, ?duration, is_up, "scraped");
        let error = outcome.as_ref().err().map(|error| ShownError {
            message: error.to_string(),
            names_series: matches!(error, ScrapeError::Response(error) if error.names_series()),
        });
        (Attempt { time, duration, error }, outcome.ok())
    }

    async fn fetch(&self) -> Result<Fetched, ScrapeError> {
        let Assignment { pool, target, exceeds_target_limit, .. } = &*self.assignment;
        if *exceeds_target_limit {
            return Err(ScrapeError::TargetLimit(pool.job.target_limit));
        }
        let fetch = Fetch { pool, target, context: &self.context };
        // Its state is large, and most scrapers are asleep.
        Ok(Box::pin(fetch.run()).await?)
    }

    async fn parse(&self, fetched: Fetched, time: i64) -> Result<Scraped, ScrapeError> {
        let job = &self.assignment.pool.job;
        if let Ok(body) = fetched.body(INLINE_BYTES_MAX.min(job.http.body_bytes_max))
            && body.len() <= INLINE_BYTES_MAX
        {
            return Ok(read_response(&body, fetched.format, job, self.target(), time)?);
        }
        let assignment = self.assignment.clone();
        self.context
            .compute(move || {
                let job = &assignment.pool.job;
                let body = fetched.body(job.http.body_bytes_max)?;
                Ok(read_response(&body, fetched.format, job, &assignment.target, time)?)
            })
            .await?
    }

    /// Writes what the round calls for, and then publishes its outcome.
    async fn finish(&mut self, round: Round) {
        match round {
            Round::Standby { recorder, attempt } => {
                self.step_down().await;
                *self.rounds.lock() = Rounds::default();
                self.publish(TargetState { recorder: Some(recorder), is_standby: true, attempt, write_error: None });
            }
            Round::Own { recorder, attempt, scraped } => {
                self.record(&recorder, &attempt, *scraped).await;
                let write_error = self.state.lock().write_error.clone();
                let attempt = Some(attempt);
                self.publish(TargetState { recorder: Some(recorder), is_standby: false, attempt, write_error });
            }
        }
    }

    fn publish(&self, new: TargetState) {
        let mut state = self.state.lock();
        if state.is_standby != new.is_standby {
            let job = &self.assignment.pool.job.name;
            let scraper = new.recorder.as_ref().map(|recorder| recorder.node.as_str());
            tracing::debug!(job, id = %self.target().id, scraper, "a target has changed hands");
        }
        *state = new;
    }

    async fn record(&mut self, own: &Lease, attempt: &Attempt, scraped: Option<Scraped>) {
        let Attempt { time, duration, .. } = *attempt;
        let rounds = self.rounds.clone();
        let assignment = self.assignment.clone();
        let series = rounds.lock().series().max(scraped.as_ref().map_or(0, Scraped::series));
        let complete = move || rounds.lock().record(&assignment.target, scraped, time, duration);
        let completed = if series <= INLINE_SERIES_MAX { Ok(complete()) } else { self.context.compute(complete).await };
        let mut round = match completed {
            Ok(round) => round,
            Err(error) => return self.note_write_error(Some(not_stored(error))),
        };
        let rounds_per_write =
            Gathering::rounds_per_write(self.assignment.pool.rounds_per_batch, self.target().interval_ms());
        let lease = if self.takes_turns() { Some(own.clone()) } else { None };
        // Rules and the other members learn at once that a target has come up or gone down.
        let is_news = lease != self.lease || self.state.lock().recorder.as_ref() != Some(own);
        if let Some(previous) = self.lease.as_ref().filter(|previous| Some(*previous) != lease.as_ref()) {
            previous.release(&mut round, self.target(), time);
        }
        if let Some(lease) = &lease {
            lease.renew(&mut round, self.target(), time, rounds_per_write);
        }
        self.lease = lease;
        self.gathering.add(round);
        let is_complete = self.gathering.rounds() >= rounds_per_write;
        let now = now();
        let write_at = if self.gathering.samples() < WAITING_SAMPLES_MAX { self.target().write_time(now) } else { now };
        if is_news || (is_complete && write_at == now) {
            self.write().await;
        } else if is_complete {
            self.write_at = Some(write_at);
        }
    }

    /// Marks the series of a target that is gone as stale.
    async fn end_series(mut self) {
        let is_recording = {
            let state = self.state.lock();
            state.recorder.is_some() && !state.is_standby
        };
        if is_recording {
            let rounds = std::mem::take(&mut *self.rounds.lock());
            self.gathering.add(rounds.end(&self.assignment.target, now()));
        }
        self.step_down().await;
    }

    /// Writes the gathered rounds, and lets the next node take over without waiting for the lease to end.
    async fn step_down(&mut self) {
        if let Some(lease) = self.lease.take() {
            let mut release = Samples::default();
            lease.release(&mut release, self.target(), now());
            self.gathering.add(release);
        }
        if self.gathering.rounds() > 0 {
            self.write().await;
        }
    }

    async fn write(&mut self) {
        self.write_at = None;
        let mut samples = self.gathering.take();
        samples.origin = self.context.members.my_name();
        let samples = Arc::new(samples);
        let error = match self.write_when_not_busy(&samples).await {
            Ok(WriteReport { refusal: None, .. }) => None,
            Ok(WriteReport { refusal: Some(refusal), .. }) => {
                Some(ShownError { message: refusal.message, names_series: true })
            }
            Err(refusal) => {
                self.context.counts.lost_samples.fetch_add(samples.counts().samples() as u64, Ordering::Relaxed);
                tracing::debug!(id = %self.target().id, %refusal, "cannot store scraped samples");
                Some(not_stored(refusal))
            }
        };
        self.note_write_error(error);
    }

    /// Tries for up to one interval.
    async fn write_when_not_busy(&self, samples: &Arc<Samples>) -> Result<WriteReport, Refusal> {
        let _write = self.context.writes.acquire().await;
        let deadline = Instant::now() + self.target().interval;
        loop {
            match self.context.series.write(samples.clone()).await {
                Err(Refusal::Busy { retry_after_ms, .. }) if Instant::now() < deadline => {
                    wait::before_retry(Duration::from_millis(retry_after_ms)).await;
                }
                outcome => return outcome,
            }
        }
    }

    fn note_write_error(&self, error: Option<ShownError>) {
        self.state.lock().write_error = error;
    }
}

fn not_stored(cause: impl std::fmt::Display) -> ShownError {
    ShownError { message: format!("this node cannot store the samples: {cause}"), names_series: false }
}

fn now() -> i64 {
    clock::now().millis()
}
