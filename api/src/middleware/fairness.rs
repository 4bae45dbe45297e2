//! Keeps one client's requests from taking the server away from the others.
//!
//! A handler parses and renders on the few async threads, which ingest, rules and replication need too. That is usually
//! too short to be worth a change of threads. A client whose handlers do take long is *demanding* for a while: its
//! handlers then take turns, and leave the async threads while they compute.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;
use std::time::{Duration, Instant};

use axum::response::Response;
use tokio::runtime::{Handle, RuntimeFlavor};
use vigil_backend::{Access, Boxed, FairShare, Portion, requester, run_detached};
use vigil_index::Requester;
use vigil_query::RegexBudget;

use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::limits::REQUESTS_HELD_BYTES_MAX;

/// A shorter step of a handler is not counted.
const SHORT_STEP: Duration = Duration::from_micros(500);
/// A client is demanding once its steps have taken `STEPS_TIME_MAX` within one `PERIOD`.
const STEPS_TIME_MAX: Duration = Duration::from_millis(250);
const PERIOD: Duration = Duration::from_secs(1);
const DEMANDING_FOR: Duration = Duration::from_secs(60);

/// Returns who pays for a request.
pub(crate) fn requester_of(access: Option<&Access>) -> Requester {
    Requester::Client(access.and_then(Access::key).map(|key| key.0))
}

/// What clients share of the server itself.
pub(crate) struct Fairness {
    /// Open requests, each of which may hold a connection.
    requests: FairShare,
    request_bytes: FairShare,
    /// Turns for the steps of demanding clients.
    steps: FairShare,
    demands: Mutex<BTreeMap<Requester, Demand>>,
    /// Turns for filtering the events of tails.
    pub(crate) tails: WorkQueue,
    /// Turns for reading and checking documents, one of which can take hundreds of megabytes.
    pub(crate) checks: WorkQueue,
}

/// The time that a client's steps have taken in the current period.
struct Demand {
    time: Duration,
    period_ends: Instant,
    demanding_until: Instant,
}

impl Fairness {
    pub(crate) fn new(connections: usize) -> Fairness {
        let half_of_cores = std::thread::available_parallelism().map_or(1, usize::from).div_ceil(2);
        Fairness {
            requests: FairShare::new(connections - connections / 4),
            request_bytes: FairShare::new(REQUESTS_HELD_BYTES_MAX),
            steps: FairShare::new(half_of_cores),
            demands: Mutex::default(),
            tails: WorkQueue(FairShare::new(half_of_cores)),
            checks: WorkQueue(FairShare::new(1)),
        }
    }

    /// Counts an open request of a token or user. Those that write have slots of their own.
    pub(crate) fn open_request(&self, client: Requester, need: Need) -> Result<OpenRequest, Failure> {
        let mut portions = Vec::new();
        if need != Need::Write && client != Requester::Client(None) {
            let busy =
                || Failure::QueryBusy("this client has too many open requests; see limits.connections".to_owned());
            portions.push(self.requests.try_take(client, 1).ok_or_else(busy)?);
        }
        Ok(OpenRequest { client, bytes: self.request_bytes.clone(), portions: Arc::new(Mutex::new(portions)) })
    }

    /// Runs a handler that readers may call, within the share of its client.
    pub(crate) async fn read(&self, open: &OpenRequest, mut handler: Boxed<'_, Response>) -> Result<Response, Failure> {
        let mut regexes = RegexBudget::of_request();
        loop {
            let before = regexes.bytes();
            let step = self.step(open.client, &mut handler, &mut regexes).await;
            open.hold(regexes.bytes() - before)?;
            match step {
                Poll::Ready(response) => return Ok(response),
                // The handler has arranged for this task to be woken.
                Poll::Pending => futures::pending!(),
            }
        }
    }

    /// Polls a handler once.
    async fn step(
        &self,
        client: Requester,
        handler: &mut Boxed<'_, Response>,
        regexes: &mut RegexBudget,
    ) -> Poll<Response> {
        let can_leave = || Handle::current().runtime_flavor() == RuntimeFlavor::MultiThread;
        let turn = if self.is_demanding(client) && can_leave() { Some(self.steps.take(client).await) } else { None };
        let began = Instant::now();
        let step = poll_fn(|context| {
            let mut poll = || regexes.cover(|| handler.as_mut().poll(context));
            Poll::Ready(if turn.is_some() { tokio::task::block_in_place(poll) } else { poll() })
        });
        let step = step.await;
        self.count_step(client, began.elapsed());
        step
    }

    fn is_demanding(&self, client: Requester) -> bool {
        self.demands().get(&client).is_some_and(|it| Instant::now() < it.demanding_until)
    }

    fn count_step(&self, client: Requester, took: Duration) {
        if took < SHORT_STEP {
            return;
        }
        let now = Instant::now();
        let mut demands = self.demands();
        demands.retain(|_, demand| now < demand.period_ends.max(demand.demanding_until));
        let demand =
            demands.entry(client).or_insert(Demand { time: Duration::ZERO, period_ends: now, demanding_until: now });
        if now >= demand.period_ends {
            demand.time = Duration::ZERO;
            demand.period_ends = now + PERIOD;
        }
        demand.time += took;
        if demand.time >= STEPS_TIME_MAX {
            tracing::debug!(took_ms = took.as_millis(), "the handlers of this client take turns");
            demand.demanding_until = now + DEMANDING_FOR;
        }
    }

    fn demands(&self) -> MutexGuard<'_, BTreeMap<Requester, Demand>> {
        self.demands.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What a request has of its client's share, until the last clone is dropped. It is an extension of the request.
#[derive(Clone)]
pub(crate) struct OpenRequest {
    client: Requester,
    bytes: FairShare,
    portions: Arc<Mutex<Vec<Portion>>>,
}

impl OpenRequest {
    /// Reserves more memory.
    pub(crate) fn hold(&self, bytes: usize) -> Result<(), Failure> {
        if bytes > 0 {
            let busy = || Failure::QueryBusy("this client's open requests take too much memory".to_owned());
            let portion = self.bytes.try_take(self.client, bytes + size_of::<Portion>()).ok_or_else(busy)?;
            self.portions.lock().unwrap_or_else(PoisonError::into_inner).push(portion);
        }
        Ok(())
    }
}

/// Limits how much work of one kind a client has under way.
#[derive(Clone)]
pub(crate) struct WorkQueue(FairShare);

impl WorkQueue {
    /// Runs `work` in the current requester's turn. If the future is dropped before that, the work never begins.
    ///
    /// It is a task of its own, so it keeps the turn until it ends, and no longer: also if the client leaves or stalls.
    pub(crate) async fn run<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, Failure> {
        let turns = self.0.clone();
        let (_wanted, abandoned) = tokio::sync::oneshot::channel::<()>();
        let task = run_detached(async move {
            let _turn = tokio::select! {
                turn = turns.take(requester::current()) => turn,
                _ = abandoned => return None,
            };
            Some(work.await)
        });
        Ok(task.await?.expect("it is abandoned only when this future is dropped"))
    }
}
