//! The worker that follows the log, performs the queue's steps and records the executor's replies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::runtime::Handle;
use vigil_action_queue::{ActionRecord, Book, Mode, Queue, Step};
use vigil_actions::protocol::{Call, Outcome, Receipt, Reply, Status, Submission};
use vigil_actions::{RefusalKind, Request};
use vigil_backend::ClusterFailure;
use vigil_crdt::StoreError;
use vigil_model::Backoff;

use super::Desk;
use super::executor::{self, CallError};
use crate::alerts::roster::{self, PeerWatermarks};
use crate::base::audit_log::Followed;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{self, BlockingWorker, Next, Plan};

/// How long new blocks gather before a round reads them.
const GATHER: Duration = Duration::from_millis(100);
/// The pause between rounds on a node that was never asked to act.
const IDLE: Duration = Duration::from_secs(10);
/// How often the executor and the deadlines are checked while no record arrives. Also the pause after an error.
const ROUND_INTERVAL: Duration = Duration::from_millis(500);
/// How long new actions wait for an executor that is starting, or for this node to catch up with its peers.
const GRACE: Duration = Duration::from_secs(10);
/// How often blocks are offered again that the executor's rate limit has held back.
const RETRY_HELD_EVERY: Duration = Duration::from_secs(3);

/// What the node's status says about the executor.
#[derive(Clone, Default)]
pub(super) struct HostStatus {
    pub(super) is_used: bool,
    pub(super) failure: Option<String>,
    /// The number of actions in force whose records were erased or have expired.
    pub(super) unrecorded: usize,
}

#[derive(Debug, thiserror::Error)]
enum WorkError {
    #[error("cannot read the log: {0}")]
    Read(#[from] StoreError),
    #[error(transparent)]
    Write(#[from] ClusterFailure),
    #[error(transparent)]
    Call(#[from] CallError),
}

pub(super) struct Worker {
    desk: Arc<Desk>,
    runtime: Handle,
    /// The id and revision of the executor's journal, as far as the book has its receipts.
    listed: Option<(String, u64)>,
    unrecorded: BTreeSet<String>,
    watermarks: PeerWatermarks,
    last_round: Instant,
    last_reply: Instant,
    last_retry: Instant,
    /// Since when this node is known to lack records of its peers.
    behind_since: Option<Instant>,
}

impl BlockingWorker for Worker {
    fn round(&mut self) -> worker::Outcome {
        self.follow().map_err(WorkError::Read)?;
        let due_in = ROUND_INTERVAL.saturating_sub(self.last_round.elapsed());
        if !self.desk.has_news.swap(false, Ordering::AcqRel) && !due_in.is_zero() {
            return Ok(Next::OnChangeOrAfter(due_in));
        }
        self.step()?;
        if self.desk.has_news.load(Ordering::Acquire) {
            return Ok(Next::Now);
        }
        let is_idle = !self.desk.host.lock().is_used && self.behind_since.is_none();
        Ok(if is_idle { Next::Poll(IDLE) } else { Next::OnChangeOrAfter(ROUND_INTERVAL) })
    }
}

impl Worker {
    pub(super) fn start(desk: Arc<Desk>, tasks: &mut Tasks) {
        let now = Instant::now();
        let worker = Worker {
            desk,
            runtime: tasks.runtime.clone(),
            listed: None,
            unrecorded: BTreeSet::new(),
            watermarks: PeerWatermarks::new(),
            last_round: now,
            last_reply: now,
            last_retry: now,
            behind_since: None,
        };
        let plan = Plan::new("actions").wake_on(tasks.log_changes()).wake_on(tasks.control_changes());
        tasks.blocking_worker(plan.debounce(GATHER).retry(Backoff::constant(ROUND_INTERVAL)), worker);
    }

    /// Takes one step. The log, the stops and the executor's receipts are read again before each.
    fn step(&mut self) -> Result<(), WorkError> {
        self.last_round = Instant::now();
        let is_catching_up = self.is_catching_up();
        // Again, for what has arrived before the node was found to be in step.
        self.follow()?;
        let stops = self.desk.stops();
        let is_stopped = stops.since().is_some();
        let host = self.has_own_actions().then(|| self.greet(is_stopped));
        if !stops.are_confirmed_by(self.desk.members.me()) {
            // Nobody waits for the confirmation of a member that may not write one.
            if !self.desk.members.snapshot().is_full(&self.desk.members.me()) {
                return Ok(());
            }
            self.runtime.block_on(self.desk.confirm(&stops))?;
        }
        let Some(host) = host else { return Ok(()) };
        self.desk.host.lock().failure = host.as_ref().err().map(ToString::to_string);
        if let Ok(status) = &host {
            self.last_reply = Instant::now();
            self.take_receipts(status)?;
        }
        let retries_held = self.last_retry.elapsed() >= RETRY_HELD_EVERY;
        if retries_held {
            self.last_retry = Instant::now();
        }
        let mode = Mode { is_stopped, knows_host: host.is_ok(), has_majority: self.has_majority(), retries_held };
        let step = self.with_queue(|queue| queue.next(mode));
        // A stop or a resume may have come while the executor answered, and with it new requests.
        if self.desk.stops().since().is_some() != is_stopped {
            return Ok(());
        }
        let records = match step {
            Step::Idle => return Ok(()),
            Step::Record(records) => records,
            Step::Plan(requests) => self.plan(requests, host)?,
            // A denial or a stop may be among what has not arrived.
            Step::Execute(_) if is_catching_up => return Ok(()),
            Step::Execute(submissions) => {
                let outcomes = submissions.iter().zip(self.execute(&submissions)?);
                self.with_queue(|queue| outcomes.filter_map(|(sent, outcome)| queue.executed(sent, outcome)).collect())
            }
            Step::Revert(ids, cause) => {
                let outcomes = ids.iter().zip(self.outcomes(&Call::Revert { ids: ids.clone(), cause })?);
                self.with_queue(|queue| outcomes.filter_map(|(id, outcome)| queue.reverted(id, outcome)).collect())
            }
        };
        tracing::debug!(records = records.len(), "the queue of actions took a step");
        Ok(self.runtime.block_on(self.desk.write(records))?)
    }

    /// Adds new records to the book. A replay takes a while, so it fills a book of its own.
    fn follow(&mut self) -> Result<(), StoreError> {
        let mut replayed = None;
        let mut result = read_log(&self.desk, &mut replayed);
        if replayed.is_some() {
            result?;
            let mut book = self.desk.book.lock();
            // What requests have written during the replay must not vanish from the book, even for a moment.
            result = read_log(&self.desk, &mut replayed);
            book.replace(replayed.unwrap_or_default());
            self.listed = None;
            self.desk.announce_change();
        }
        self.desk.is_loaded.store(true, Ordering::Release);
        result
    }

    /// A node that was never asked to act leaves the executor alone, which may serve another node on the same host.
    fn has_own_actions(&self) -> bool {
        let mut host = self.desk.host.lock();
        host.is_used = host.is_used || self.with_queue(|queue| queue.book.has_any_of(queue.me));
        host.is_used
    }

    fn has_majority(&self) -> bool {
        let control = self.desk.members.snapshot();
        let reached = control.full_members().filter(|node| self.desk.reaches(**node)).count();
        2 * reached > control.full_members().count()
    }

    fn is_catching_up(&mut self) -> bool {
        if roster::build(&self.desk.rows, clock::now(), &mut self.watermarks).in_step {
            self.behind_since = None;
            return false;
        }
        self.behind_since.get_or_insert_with(Instant::now).elapsed() < GRACE
    }

    /// Returns the executor's status, after telling it whether actions are stopped.
    fn greet(&self, is_stopped: bool) -> Result<Status, CallError> {
        let Reply::Status(status) = self.call(&Call::Status)? else { return Err(CallError::Unexpected) };
        if status.stopped_by_node != is_stopped {
            self.call(if is_stopped { &Call::Stop } else { &Call::Resume })?;
        }
        Ok(status)
    }

    /// Records what the executor has done by itself, or in a call whose reply was lost.
    fn take_receipts(&mut self, status: &Status) -> Result<(), WorkError> {
        let after = match &self.listed {
            Some((journal, revision)) if *journal == status.executor && *revision == status.revision => return Ok(()),
            Some((journal, revision)) if *journal == status.executor && *revision < status.revision => *revision,
            _ => 0,
        };
        let Reply::Receipts(receipts) = self.call(&Call::List { after })? else {
            return Err(CallError::Unexpected.into());
        };
        let mut records: Vec<_> = self.with_queue(|queue| receipts.iter().filter_map(|it| queue.listed(it)).collect());
        if after == 0 {
            records.extend(self.with_queue(|queue| queue.missing_from(&receipts)));
            self.unrecorded.clear();
        }
        self.runtime.block_on(self.desk.write(records))?;
        self.listed = Some((status.executor.clone(), status.revision));
        self.note_unrecorded(receipts);
        Ok(())
    }

    fn note_unrecorded(&mut self, receipts: Vec<Receipt>) {
        for Receipt { request, state, .. } in receipts {
            if state.has_ended() || self.desk.book.lock().get(&request.id).is_some() {
                self.unrecorded.remove(&request.id);
            } else {
                self.unrecorded.insert(request.id);
            }
        }
        self.desk.host.lock().unrecorded = self.unrecorded.len();
    }

    fn plan(
        &self,
        mut requests: Vec<Request>,
        host: Result<Status, CallError>,
    ) -> Result<Vec<ActionRecord>, CallError> {
        let ids: Vec<String> = requests.iter().map(|request| request.id.clone()).collect();
        if let Ok(status) = &host {
            self.with_queue(|queue| {
                requests.iter_mut().for_each(|request| queue.lengthen(request, &status.max_seconds))
            });
        }
        let (plans, keys) = match host {
            Ok(status) => match self.call(&Call::Plan { requests, context: self.desk.context() }) {
                Ok(Reply::Plans(plans)) => (plans, status.approvers),
                Ok(_) => return Err(CallError::Unexpected),
                Err(CallError::Refused(refusal)) => (vec![Err(refusal); ids.len()], BTreeMap::new()),
                Err(error) => return Err(error),
            },
            Err(_) if self.last_reply.elapsed() < GRACE => return Ok(Vec::new()),
            Err(error) => (vec![Err(RefusalKind::Unavailable.because(error)); ids.len()], BTreeMap::new()),
        };
        let plans = ids.iter().zip(plans);
        Ok(self.with_queue(|queue| plans.filter_map(|(id, plan)| queue.planned(id, plan, &keys)).collect()))
    }

    /// A refusal of the whole call, such as for a mistake in the executor's file, is the answer for each action.
    fn execute(&self, submissions: &[Submission]) -> Result<Vec<Outcome>, CallError> {
        match self.outcomes(&Call::Execute { submissions: submissions.to_vec(), context: self.desk.context() }) {
            Err(CallError::Refused(refusal)) => Ok(vec![Outcome::Refused(refusal); submissions.len()]),
            other => other,
        }
    }

    fn outcomes(&self, call: &Call) -> Result<Vec<Outcome>, CallError> {
        match self.call(call)? {
            Reply::Outcomes(outcomes) => Ok(outcomes),
            _ => Err(CallError::Unexpected),
        }
    }

    fn call(&self, call: &Call) -> Result<Reply, CallError> {
        executor::call(&self.desk.socket, &self.desk.rows.shared, call)
    }

    fn with_queue<T>(&self, ask: impl FnOnce(Queue<'_>) -> T) -> T {
        ask(Queue { book: &self.desk.book.lock(), me: self.desk.members.me(), now_ms: clock::now().millis() })
    }
}

/// Adds new records to the desk's book, or to `replayed` once the log is read from its start.
fn read_log(desk: &Desk, replayed: &mut Option<Book>) -> Result<(), StoreError> {
    desk.log.lock().follow(&mut |followed| match followed {
        Followed::Reset => *replayed = Some(Book::default()),
        Followed::Record(id, event) => {
            let Some(record) = ActionRecord::read(event, id.log.node) else { return };
            if let Some(book) = replayed.as_mut() {
                book.add(record);
            } else {
                desk.book.lock().add(record);
                desk.announce_change();
            }
        }
    })
}
