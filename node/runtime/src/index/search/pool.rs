//! The query thread pool, which shares the CPUs among all queries.
//!
//! Running queries form one queue. A worker takes a slice of the first query, which then moves to the back with all
//! others of its requester. So a short query finishes quickly, however long and however many another's are. Workers have
//! a lower priority than the ingest threads.
//!
//! The caller of a query waits on its own thread, never on a worker, so no query can starve another or its own
//! subqueries. A slice can take seconds if its pipes multiply rows. While all workers are held up like that, a query
//! that waits for its turn gets a thread of its own.

use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::{Builder, JoinHandle};
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard};
use vigil_index::{Answer, BodySource, Cut, Execution, Partial, Slice, Work};

use crate::base::error::RunError;
use crate::base::os::cpu;

/// Niceness of the workers: they get a third of the CPU under contention.
pub(crate) const NICE: i32 = 5;
/// The workers count as held up if none has begun a slice for this long.
const HELD_UP: Duration = Duration::from_millis(40);

/// A worker panicked while it read for a query.
#[derive(Debug, thiserror::Error)]
#[error("internal error in a query; see the node's log for details")]
pub(crate) struct QueryPanicked;

/// The worker threads and their queue of queries.
pub(crate) struct Pool {
    queue: Arc<JobQueue>,
    threads: Vec<JoinHandle<()>>,
}

/// The queries that have work left.
#[derive(Default)]
struct JobQueue {
    inner: Mutex<Waiting>,
    more: Condvar,
    /// Number of slices that the workers have begun.
    turns: AtomicU64,
}

#[derive(Default)]
struct Waiting {
    jobs: VecDeque<Arc<Job>>,
    closed: bool,
}

/// A running query.
struct Job {
    execution: Arc<Execution>,
    bodies: Arc<dyn BodySource>,
    state: Mutex<State>,
    done: Condvar,
}

#[derive(Default)]
struct State {
    work: Work,
    /// Partial results, one per concurrent worker; those in use are taken out.
    partials: Vec<Partial>,
    /// Number of slices being read.
    reading: usize,
    /// CPU time of the finished slices.
    cpu: Duration,
    panicked: bool,
}

impl Pool {
    /// Starts `threads` workers; 0 means one per core.
    pub(crate) fn start(threads: usize) -> Result<Pool, RunError> {
        let threads = if threads == 0 { std::thread::available_parallelism().map_or(1, usize::from) } else { threads };
        let mut pool = Pool { queue: Arc::default(), threads: Vec::with_capacity(threads) };
        for _ in 0..threads {
            let queue = pool.queue.clone();
            let spawned = Builder::new().name("vigil-query".to_owned()).spawn(move || queue.work());
            pool.threads.push(spawned.map_err(RunError::Threads)?);
        }
        Ok(pool)
    }

    /// Runs `execution` and blocks until its result is ready or its supervisor has stopped it.
    pub(crate) fn run(&self, execution: Execution, bodies: Arc<dyn BodySource>) -> Result<Answer, QueryPanicked> {
        let execution = Arc::new(execution);
        Ok(self.read(&execution, bodies.clone())?.finish(&execution, &*bodies))
    }

    /// Like [`Pool::run`], but stops at the partial result.
    pub(crate) fn read(&self, execution: &Arc<Execution>, bodies: Arc<dyn BodySource>) -> Result<Read, QueryPanicked> {
        let _postings = execution.supervisor().reserve(execution.postings_bytes());
        let state = State { work: execution.work(), ..State::default() };
        let job =
            Arc::new(Job { execution: execution.clone(), bodies, state: Mutex::new(state), done: Condvar::new() });
        self.queue.join(&job);
        let State { work, mut partials, cpu, panicked, .. } = job.wait(&self.queue);
        if panicked {
            return Err(QueryPanicked);
        }
        let mut partial = partials.pop().unwrap_or_else(|| execution.evaluator.partial());
        partials.into_iter().for_each(|other| partial.merge(other));
        Ok(Read { partial, cut: work.into_cut(), cpu })
    }
}

/// What the workers have read for a query.
pub(crate) struct Read {
    pub(crate) partial: Partial,
    pub(crate) cut: Option<Cut>,
    /// The CPU time of the workers.
    pub(crate) cpu: Duration,
}

impl Read {
    /// See [`Execution::finish`].
    pub(crate) fn finish(self, execution: &Execution, bodies: &dyn BodySource) -> Answer {
        let mut answer = execution.finish(self.partial, self.cut, bodies);
        answer.stats.cpu_us += self.cpu.as_micros() as u64;
        answer
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.queue.inner.lock().closed = true;
        self.queue.more.notify_all();
        for thread in self.threads.drain(..) {
            if thread.join().is_err() {
                tracing::error!("a query thread panicked");
            }
        }
    }
}

impl JobQueue {
    fn join(&self, job: &Arc<Job>) {
        if job.state.lock().has_more() {
            self.inner.lock().jobs.push_back(job.clone());
            self.more.notify_all();
        }
    }

    fn turns(&self) -> u64 {
        self.turns.load(Ordering::Relaxed)
    }

    fn work(&self) {
        cpu::lower_priority(NICE);
        while let Some((job, slice, partial)) = self.next() {
            self.turns.fetch_add(1, Ordering::Relaxed);
            job.read(&slice, partial);
        }
    }

    /// Takes the next slice of the first query; `None` when the pool is closed.
    fn next(&self) -> Option<(Arc<Job>, Slice, Partial)> {
        let mut waiting = self.inner.lock();
        loop {
            while let Some(job) = waiting.jobs.pop_front() {
                let mut state = job.state.lock();
                let taken = state.take(&job.execution);
                let more = state.has_more();
                drop(state);
                if more {
                    waiting.jobs.push_back(job.clone());
                }
                if let Some((slice, partial)) = taken {
                    let served = job.execution.supervisor().requester();
                    waiting.jobs.make_contiguous().sort_by_key(|job| job.execution.supervisor().requester() == served);
                    return Some((job, slice, partial));
                }
            }
            if waiting.closed {
                return None;
            }
            self.more.wait(&mut waiting);
        }
    }
}

impl Job {
    /// Reads a slice. A panic fails only this query.
    fn read(&self, slice: &Slice, mut partial: Partial) {
        let begun = cpu::of_this_thread();
        let read = || self.execution.run_slice(slice, &*self.bodies, &mut partial, &|| false);
        let ended = catch_unwind(AssertUnwindSafe(read));
        let mut state = self.state.lock();
        state.reading = state.reading.saturating_sub(1);
        state.cpu += cpu::of_this_thread().saturating_sub(begun);
        match ended {
            Ok(_) if state.panicked => {}
            Ok(end) => {
                state.work.put_back(end);
                state.partials.push(partial);
            }
            Err(_) => state.panicked = true,
        }
        if state.is_done() {
            self.done.notify_all();
        }
    }

    /// Waits until all reading is done and takes the job's state.
    fn wait(&self, queue: &JobQueue) -> State {
        let mut state = self.state.lock();
        while !state.is_done() {
            let turns = queue.turns();
            self.done.wait_for(&mut state, HELD_UP);
            // A stopped query does not wait for a turn only to end.
            let needs_thread = || queue.turns() == turns || self.execution.supervisor().is_stopped();
            if state.reading == 0 && state.has_more() && needs_thread() {
                MutexGuard::unlocked(&mut state, || self.read_aside(&needs_thread));
            }
        }
        let panicked = state.panicked;
        // A worker still reading for a failed query then finds no more work.
        let over = State { panicked, ..State::default() };
        std::mem::replace(&mut *state, over)
    }

    /// Reads slices on an extra thread while `goes_on`. The caller's own thread would not have a worker's low priority.
    fn read_aside(&self, goes_on: &(dyn Fn() -> bool + Sync)) {
        let read = || {
            cpu::lower_priority(NICE);
            while goes_on() {
                let Some((slice, partial)) = self.state.lock().take(&self.execution) else { return };
                self.read(&slice, partial);
            }
        };
        std::thread::scope(|scope| {
            if let Err(error) = Builder::new().name("vigil-query".to_owned()).spawn_scoped(scope, read) {
                tracing::debug!(%error, "cannot start a thread; the query waits for a worker");
            }
        });
    }
}

impl State {
    fn has_more(&self) -> bool {
        !self.panicked && self.work.has_more()
    }

    fn take(&mut self, execution: &Execution) -> Option<(Slice, Partial)> {
        if self.panicked {
            return None;
        }
        let slice = self.work.take(execution)?;
        self.reading += 1;
        Some((slice, self.partials.pop().unwrap_or_else(|| execution.evaluator.partial())))
    }

    fn is_done(&self) -> bool {
        self.panicked || self.work.is_done()
    }
}

#[cfg(test)]
mod tests;
