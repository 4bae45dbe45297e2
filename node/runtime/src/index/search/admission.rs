//! Decides when a query may run, and at which priority.
//!
//! The node's own work has slots that no client can take, and clients share theirs fairly. The more queries a client
//! runs, the lower their priority, so that together they get about as much CPU time as another client's few.

use std::thread::Builder;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::oneshot;
use vigil_backend::{FairShare, Portion, QueryFailure, requester};
use vigil_index::Requester;

use super::pool::{NICE, QueryPanicked};
use crate::base::limits::{QUERIES_WAITING_MAX, QUERY_STACK_BYTES, SERIES_READS_WAITING_MAX};
use crate::base::os::cpu;
use crate::base::task::blocking;

/// How long a client's query of events may wait for a slot before it is refused.
const TIME_LIMIT: Duration = Duration::from_secs(2);
/// This much more niceness halves a thread's share of the CPU.
const NICE_PER_HALVING: i32 = 3;

/// What a query reads. Each has its own queue, so that a search does not wait behind the same client's dashboard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Lane {
    Events,
    /// A dashboard sends hundreds of these at once, and shows an error for each that is refused. So they wait in a long
    /// queue, until their request's own timeout.
    Series,
}

/// The slots of running queries.
pub(crate) struct Admission {
    concurrency: usize,
    cores: usize,
    own: FairShare<(Requester, Lane)>,
    clients: FairShare<(Requester, Lane)>,
}

/// The right to run one query.
pub(crate) struct Slot {
    portion: Portion<(Requester, Lane)>,
    /// The niceness of the query's own thread, if it needs one.
    niceness: Option<i32>,
}

impl Admission {
    pub(crate) fn new(concurrency: usize) -> Admission {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        Admission { concurrency, cores, own: FairShare::new(concurrency), clients: FairShare::new(concurrency) }
    }

    /// Waits for a slot for the current requester. The node's own work is never refused.
    pub(crate) async fn admit(&self, lane: Lane) -> Result<Slot, QueryFailure> {
        let requester = requester::current();
        let holder = (requester, lane);
        if requester.is_own() {
            let niceness = (lane == Lane::Series).then_some(NICE);
            return Ok(Slot { portion: self.own.take(holder).await, niceness });
        }
        let (waiting_max, time_limit) = match lane {
            Lane::Events => (QUERIES_WAITING_MAX, TIME_LIMIT),
            Lane::Series => (SERIES_READS_WAITING_MAX, Duration::MAX),
        };
        let busy = QueryFailure::Busy { running: self.concurrency };
        if self.clients.waiting(holder) >= waiting_max {
            return Err(busy);
        }
        let portion = tokio::time::timeout(time_limit, self.clients.take(holder)).await.map_err(|_| busy)?;
        let halvings = self.clients.held(holder).div_ceil(self.cores).ilog2() as i32;
        // PromQL cannot pause between slices, so it does all its work on this thread instead of in the pool.
        let needs_thread = lane == Lane::Series || halvings > 0;
        Ok(Slot { portion, niceness: needs_thread.then_some(NICE + NICE_PER_HALVING * halvings) })
    }
}

impl Slot {
    /// Runs `work` on a thread that may block. The slot is held until it ends, even if the future is dropped.
    pub(crate) async fn run<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, QueryFailure> {
        let Slot { portion, niceness } = self;
        let work = move || {
            let _portion = portion;
            work()
        };
        let Some(niceness) = niceness else { return Ok(blocking(work).await?) };
        let (sender, receiver) = oneshot::channel();
        // The receiver is gone if the caller has left.
        start_thread(niceness, Box::new(move || drop(sender.send(work()))))?;
        receiver.await.map_err(|_| QueryFailure::Failed(QueryPanicked.to_string()))
    }
}

/// A thread cannot regain its priority, so it is not reused.
fn start_thread(niceness: i32, work: Box<dyn FnOnce() + Send>) -> Result<(), QueryFailure> {
    let runtime = Handle::current();
    let current = requester::current();
    let run = move || {
        let _runtime = runtime.enter();
        cpu::lower_priority(niceness);
        requester::sync_scope(current, work);
    };
    let started = Builder::new().name("vigil-query".to_owned()).stack_size(QUERY_STACK_BYTES).spawn(run);
    started.map(drop).map_err(|error| QueryFailure::Failed(format!("cannot start a thread for the query: {error}")))
}
