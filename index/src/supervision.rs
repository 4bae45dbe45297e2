//! Ends queries early: when their caller is gone, or when all of them together need more memory than they may have.
//!
//! Every loop of a query polls its [`Supervisor`] and simply leaves off once that is stopped. A stopped query stays
//! stopped, so one check at the end is enough to discard whatever the stages made of their unfinished work.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use vigil_model::NodeId;
use vigil_model::units::size_round;

use crate::QueryError;

/// A reservation is reported to the shared budget once it has changed by this many bytes.
const GRAIN_BYTES: usize = 32 * 1024;

/// On whose behalf work is done. Requesters get equal shares of what is scarce, however many requests each has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Requester {
    /// This node's rules about metrics.
    Rules,
    /// This node's erasures.
    Erasure,
    /// The rest of this node's own work, such as workflows, forwarders and reports.
    #[default]
    Node,
    /// Another member, which asks about the events that this node holds.
    Member(NodeId),
    /// A token or a user, by id. All clients without credentials count as one.
    Client(Option<[u8; 8]>),
}

impl Requester {
    /// Whether this is the node itself.
    pub fn is_own(self) -> bool {
        matches!(self, Requester::Rules | Requester::Erasure | Requester::Node)
    }
}

/// The memory budget that all queries of a node share. When it is exceeded, the requester that holds the most loses its
/// largest query, so small queries go on and at least one of the large ones can finish.
#[derive(Debug)]
pub struct QueryMemory {
    limit: u64,
    ledger: Mutex<Ledger>,
}

#[derive(Debug, Default)]
struct Ledger {
    accounts: BTreeMap<u64, Account>,
    next_number: u64,
    usage: MemoryUsage,
}

/// What one query holds.
#[derive(Debug)]
struct Account {
    requester: Requester,
    held: u64,
    stop: Arc<AtomicBool>,
    exceeded: Option<MemoryExceeded>,
}

/// The state of a [`QueryMemory`], for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemoryUsage {
    /// Bytes that queries hold now.
    pub held: u64,
    /// The most bytes that they have held at once.
    pub peak: u64,
    /// Number of queries that were stopped for their memory.
    pub stopped: u64,
}

/// Why a query was stopped for its memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MemoryExceeded {
    /// It cannot succeed with this budget.
    #[error("the query needs more than {} of memory, the limit set by query.memory", size_round(*limit))]
    Alone {
        /// The budget in bytes.
        limit: u64,
    },
    /// It may succeed when fewer queries run.
    #[error(
        "the running queries need more than {} of memory, the limit set by query.memory, and this one was the largest",
        size_round(*limit)
    )]
    WithOthers {
        /// The budget in bytes.
        limit: u64,
    },
}

impl QueryMemory {
    /// Creates a budget of `limit` bytes.
    pub fn new(limit: u64) -> Arc<QueryMemory> {
        Arc::new(QueryMemory { limit, ledger: Mutex::default() })
    }

    /// Returns the budget in bytes.
    pub fn limit(&self) -> u64 {
        self.limit
    }

    /// Returns the current figures.
    pub fn usage(&self) -> MemoryUsage {
        self.ledger().usage
    }

    /// Returns the supervisor for a new query.
    pub fn supervise(self: &Arc<QueryMemory>, requester: Requester) -> Supervisor {
        self.supervise_within(requester, None)
    }

    /// Like [`QueryMemory::supervise`], for a query whose caller may leave after a time.
    pub fn supervise_within(self: &Arc<QueryMemory>, requester: Requester, time_limit: Option<Duration>) -> Supervisor {
        let stop = Arc::new(AtomicBool::new(false));
        let mut ledger = self.ledger();
        let number = ledger.next_number;
        ledger.next_number += 1;
        ledger.accounts.insert(number, Account { requester, held: 0, stop: Arc::clone(&stop), exceeded: None });
        Supervisor(Some(Arc::new(Supervised { memory: Arc::clone(self), number, requester, time_limit, stop })))
    }

    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Ledger {
    /// Stops queries until the others fit. Those that are already stopped are about to free their memory.
    fn make_room(&mut self, limit: u64) {
        let is_running = |account: &&mut Account| !account.stop.load(Ordering::Relaxed);
        let mut running: Vec<&mut Account> = self.accounts.values_mut().filter(is_running).collect();
        let mut totals = BTreeMap::<Requester, u64>::new();
        for account in &running {
            *totals.entry(account.requester).or_default() += account.held;
        }
        while totals.values().sum::<u64>() > limit {
            running.sort_by_key(|account| (totals[&account.requester], account.held));
            let Some(largest) = running.pop() else { return };
            *totals.entry(largest.requester).or_default() -= largest.held;
            largest.exceeded = Some(match largest.held > limit {
                true => MemoryExceeded::Alone { limit },
                false => MemoryExceeded::WithOthers { limit },
            });
            largest.stop.store(true, Ordering::Relaxed);
            self.usage.stopped += 1;
        }
    }
}

/// Tells one query when to stop, and accounts for its memory. The default never stops and has no limit.
#[derive(Clone, Debug, Default)]
pub struct Supervisor(Option<Arc<Supervised>>);

#[derive(Debug)]
struct Supervised {
    memory: Arc<QueryMemory>,
    /// Its key in the ledger.
    number: u64,
    requester: Requester,
    time_limit: Option<Duration>,
    stop: Arc<AtomicBool>,
}

impl Drop for Supervised {
    fn drop(&mut self) {
        self.memory.ledger().accounts.remove(&self.number);
    }
}

impl Supervisor {
    /// Whether the query must leave off.
    #[inline]
    pub fn is_stopped(&self) -> bool {
        self.0.as_ref().is_some_and(|query| query.stop.load(Ordering::Relaxed))
    }

    /// Returns the bytes that all queries may hold together, if there is a limit.
    pub fn memory_limit(&self) -> Option<u64> {
        self.0.as_ref().map(|query| query.memory.limit)
    }

    /// Returns for whom the query runs.
    pub fn requester(&self) -> Requester {
        self.0.as_ref().map_or(Requester::Node, |query| query.requester)
    }

    /// Returns how long its caller was still going to wait when it began, if that is known.
    pub fn time_limit(&self) -> Option<Duration> {
        self.0.as_ref()?.time_limit
    }

    /// Stops the query.
    pub fn stop(&self) {
        self.stop_flag().store(true, Ordering::Relaxed);
    }

    /// Returns the flag that is set when the query is stopped, for code that knows nothing of queries.
    pub fn stop_flag(&self) -> Arc<AtomicBool> {
        self.0.as_ref().map_or_else(Arc::default, |query| Arc::clone(&query.stop))
    }

    /// Returns a guard that stops the query when its caller goes away.
    pub fn stop_on_drop(&self) -> StopOnDrop {
        StopOnDrop(self.clone())
    }

    /// Returns the reason, if the query was stopped for its memory.
    fn exceeded(&self) -> Option<MemoryExceeded> {
        let query = self.0.as_ref()?;
        if !self.is_stopped() {
            return None;
        }
        query.memory.ledger().accounts.get(&query.number)?.exceeded
    }

    /// Fails if the query is stopped.
    pub fn check(&self) -> Result<(), QueryError> {
        match self.is_stopped() {
            true => Err(self.exceeded().map_or(QueryError::Cancelled, QueryError::Memory)),
            false => Ok(()),
        }
    }

    /// Accounts for `bytes` until the reservation is dropped. If they do not fit, some query is stopped.
    pub fn reserve(&self, bytes: usize) -> Reservation {
        let mut reservation = Reservation { supervisor: self.clone(), bytes: 0, reported: 0 };
        reservation.set(bytes);
        reservation
    }

    /// Replaces `before` bytes of this query's account with `now` bytes.
    fn report(&self, before: u64, now: u64) {
        let Some(query) = &self.0 else { return };
        let mut ledger = query.memory.ledger();
        let account = ledger.accounts.get_mut(&query.number).expect("an account lives as long as its supervisor");
        account.held = account.held - before + now;
        ledger.usage.held = ledger.usage.held - before + now;
        ledger.usage.peak = ledger.usage.peak.max(ledger.usage.held);
        if now > before && ledger.usage.held > query.memory.limit {
            ledger.make_room(query.memory.limit);
        }
    }
}

/// See [`Supervisor::stop_on_drop`].
#[derive(Debug)]
pub struct StopOnDrop(Supervisor);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.stop();
    }
}

/// Memory that a query holds. It is released on drop.
#[derive(Debug, Default)]
pub struct Reservation {
    supervisor: Supervisor,
    bytes: usize,
    /// The figure that the budget knows.
    reported: usize,
}

impl Reservation {
    /// Changes the size. This is cheap enough to call for every row.
    #[inline]
    pub fn set(&mut self, bytes: usize) {
        self.bytes = bytes;
        if bytes.abs_diff(self.reported) >= GRAIN_BYTES {
            self.supervisor.report(self.reported as u64, bytes as u64);
            self.reported = bytes;
        }
    }

    /// Adds to the size.
    #[inline]
    pub fn grow(&mut self, bytes: usize) {
        self.set(self.bytes.saturating_add(bytes));
    }

    /// Returns the size.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the supervisor of the query that holds the memory.
    pub fn supervisor(&self) -> &Supervisor {
        &self.supervisor
    }

    /// Whether the query must leave off.
    #[inline]
    pub fn is_stopped(&self) -> bool {
        self.supervisor.is_stopped()
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        if self.reported > 0 {
            self.supervisor.report(self.reported as u64, 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: usize = 1 << 20;

    #[test]
    fn the_largest_query_is_stopped_whichever_asks() {
        let memory = QueryMemory::new(10 * MIB as u64);
        let [large, medium, small] = [(); 3].map(|()| memory.supervise(Requester::Node));
        let held = [large.reserve(6 * MIB), medium.reserve(3 * MIB), small.reserve(2 * MIB)];
        assert_eq!(large.exceeded(), Some(MemoryExceeded::WithOthers { limit: memory.limit() }));

        // The stopped query has not freed its memory yet, which must not cost another its life.
        let more = medium.reserve(MIB);
        assert!(!medium.is_stopped() && !small.is_stopped());
        drop((held, more));
        assert_eq!(memory.usage(), MemoryUsage { held: 0, peak: 12 * MIB as u64, stopped: 1 });
    }

    #[test]
    fn a_query_that_cannot_fit_is_told_apart_from_a_cancelled_one() {
        let memory = QueryMemory::new(MIB as u64);
        let [huge, cancelled] = [(); 2].map(|()| memory.supervise(Requester::Node));
        drop(huge.reserve(2 * MIB));
        drop(cancelled.stop_on_drop());
        assert_eq!(huge.exceeded(), Some(MemoryExceeded::Alone { limit: memory.limit() }));
        assert!(cancelled.is_stopped() && cancelled.exceeded().is_none());
        drop((huge, cancelled));
        assert!(memory.ledger().accounts.is_empty());
    }

    #[test]
    fn many_small_queries_of_one_client_do_not_stop_a_larger_one_of_a_rule() {
        let memory = QueryMemory::new(10 * MIB as u64);
        let of_client = [(); 9].map(|()| memory.supervise(Requester::Client(None)).reserve(MIB));
        let of_rule = memory.supervise(Requester::Rules).reserve(3 * MIB);
        assert!(!of_rule.is_stopped());
        assert_eq!(of_client.iter().filter(|query| query.is_stopped()).count(), 2);
    }
}
