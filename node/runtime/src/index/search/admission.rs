//! Decides when a query may run, and at which priority.
//!
//! The node's own work has slots that no client can take, and clients share theirs fairly. The more queries a client
//! runs, the lower their priority, so that together they get about as much CPU time as another client's few.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::runtime::{Builder, Handle, Runtime};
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
        let node = Handle::current();
        let current = requester::current();
        let running = threads_at(niceness)?.spawn_blocking(move || {
            let _node = node.enter();
            requester::sync_scope(current, work)
        });
        running.await.map_err(|_| QueryFailure::Failed(QueryPanicked.to_string()))
    }
}

/// Returns a pool of blocking threads. A thread cannot regain its priority, so each niceness has its own.
fn threads_at(niceness: i32) -> Result<Handle, QueryFailure> {
    static POOLS: Mutex<BTreeMap<i32, Runtime>> = Mutex::new(BTreeMap::new());
    match POOLS.lock().entry(niceness) {
        Entry::Occupied(pool) => Ok(pool.get().handle().clone()),
        Entry::Vacant(place) => {
            let pool = Builder::new_current_thread()
                .thread_name("vigil-query")
                .thread_stack_size(QUERY_STACK_BYTES)
                .on_thread_start(move || cpu::lower_priority(niceness))
                .build()
                .map_err(|error| QueryFailure::Failed(format!("cannot start threads for queries: {error}")))?;
            Ok(place.insert(pool).handle().clone())
        }
    }
}
