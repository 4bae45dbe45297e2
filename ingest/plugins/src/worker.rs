//! The thread of one plugin, which runs its jobs from two queues that take turns.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread::{self, JoinHandle};

use crossbeam_channel::{Receiver, Select, Sender, TrySendError, bounded};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::sync::oneshot;

use crate::files::Files;
use crate::input::Progress;
use crate::limits::{DEFERRED_MAX, QUEUE_MAX};
use crate::process::{Program, WATCH_INTERVAL};
use crate::status::{PluginState, PluginStatus};
use crate::supervisor::{Shared, Supervisor};
use crate::transform::History;
use crate::{Definition, Kind, PluginError, Storage};

type Job = Box<dyn FnOnce(&mut State) + Send>;

/// Where a job waits.
#[derive(Clone, Copy)]
pub(crate) enum Queue {
    Ordinary,
    /// Steps of the search for poison events. Each may cost restarts, so all waiting ordinary jobs run between two.
    Search,
}

/// What the thread owns.
pub(crate) struct State {
    pub(crate) supervisor: Supervisor,
    pub(crate) history: History,
    pub(crate) progress: Progress,
}

/// The handle of a thread. Dropping it stops the plugin.
pub(crate) struct Worker {
    pub(crate) shared: Arc<Shared>,
    jobs: Sender<Job>,
    searches: Sender<Job>,
    thread: Option<JoinHandle<()>>,
}

/// The future result of a job. If it is dropped before the job's turn, the job is skipped.
pub(crate) struct Pending<T>(oneshot::Receiver<Result<T, PluginError>>);

impl<T> Pending<T> {
    pub(crate) async fn result(self) -> Result<T, PluginError> {
        self.0.await.unwrap_or(Err(PluginError::Stopped))
    }

    pub(crate) fn blocking_result(self) -> Result<T, PluginError> {
        self.0.blocking_recv().unwrap_or(Err(PluginError::Stopped))
    }
}

impl Worker {
    /// Starts the plugin once the one that it `replaces` has ended, so that they never compete for a port or a file.
    pub(crate) fn start(
        definition: Definition,
        storage: &Storage,
        provided: Option<Arc<Value>>,
        replaces: Option<Worker>,
    ) -> Worker {
        let plugin = definition.name.clone();
        // A field of its own, because it may quote events, and support bundles mask it by name.
        let log = move |line: &str| tracing::warn!(plugin, plugin_output = line, "a plugin wrote to stderr");
        let shared = Arc::new(Shared {
            files: Files::of(&definition, storage),
            status: Mutex::new(first_status(&definition)),
            provided: Mutex::new(provided),
            provided_in_use: Mutex::default(),
            program: Program::new(definition, log),
        });
        let (jobs, queue) = bounded(QUEUE_MAX);
        let (searches, search_queue) = bounded(DEFERRED_MAX);
        let supervisor = Supervisor::new(Arc::clone(&shared));
        let spawned = thread::Builder::new().name("plugin".to_owned()).spawn(move || {
            stop_all(replaces);
            work(supervisor, &queue, &search_queue);
        });
        if let Err(error) = &spawned {
            let mut status = shared.status.lock();
            status.state = PluginState::Failing;
            status.problem = Some(format!("cannot start its thread: {error}"));
        }
        Worker { shared, jobs, searches, thread: spawned.ok() }
    }

    pub(crate) fn definition(&self) -> &Definition {
        &self.shared.program.definition
    }

    pub(crate) fn enqueue<T: Send + 'static>(
        &self,
        queue: Queue,
        job: impl FnOnce(&mut State) -> Result<T, PluginError> + Send + 'static,
    ) -> Result<Pending<T>, PluginError> {
        let (reply, result) = oneshot::channel();
        let job = move |state: &mut State| {
            if !reply.is_closed() {
                // The caller may give up meanwhile.
                let _ = reply.send(job(state));
            }
        };
        let sender = match queue {
            Queue::Ordinary => &self.jobs,
            Queue::Search => &self.searches,
        };
        match sender.try_send(Box::new(job)) {
            Ok(()) => Ok(Pending(result)),
            Err(TrySendError::Full(_)) => Err(PluginError::Busy),
            Err(TrySendError::Disconnected(_)) => Err(PluginError::Stopped),
        }
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        self.shared.program.stopping.store(true, Ordering::Relaxed);
    }
}

/// Stops plugins side by side, and waits until their processes have ended.
pub(crate) fn stop_all(workers: impl IntoIterator<Item = Worker>) {
    let threads: Vec<_> = workers.into_iter().filter_map(|mut worker| worker.thread.take()).collect();
    for thread in threads {
        if thread.join().is_err() {
            tracing::error!("the thread of a plugin had panicked");
        }
    }
}

fn work(supervisor: Supervisor, queue: &Receiver<Job>, searches: &Receiver<Job>) {
    let mut state = State { supervisor, history: History::default(), progress: Progress::default() };
    let mut arrivals = Select::new();
    arrivals.recv(queue);
    arrivals.recv(searches);
    let program = Arc::clone(&state.supervisor.shared.program);
    let mut deferred: Vec<Job> = Vec::new();
    while !program.is_stopping() {
        state.supervisor.maintain();
        if deferred.is_empty() {
            // After a timeout, the round is empty.
            let _ = arrivals.ready_timeout(WATCH_INTERVAL);
        }
        for _ in 0..deferred.len() + queue.len() {
            let Some(job) = deferred.pop().or_else(|| queue.try_recv().ok()) else { break };
            let has_restarted = run(job, &mut state);
            // Poison comes in bursts, so the batches right behind it are suspect, and the newest go first. The order
            // of a sender's batches stays, since it waits for each.
            if has_restarted && program.definition.kind == Kind::Transform {
                deferred.extend(queue.try_iter().take(DEFERRED_MAX - deferred.len()));
            }
        }
        if let Ok(job) = searches.try_recv() {
            run(job, &mut state);
        }
    }
    state.supervisor.finish();
}

/// Runs a job unless the plugin is stopping, and returns whether it has cost a restart.
fn run(job: Job, state: &mut State) -> bool {
    if state.supervisor.shared.program.is_stopping() {
        return false;
    }
    state.supervisor.maintain();
    let starts = state.supervisor.status().starts;
    job(state);
    state.supervisor.status().starts > starts
}

fn first_status(definition: &Definition) -> PluginStatus {
    PluginStatus {
        name: definition.name.clone(),
        kind: definition.kind,
        state: PluginState::Starting,
        events: 0,
        dropped: 0,
        untransformed: 0,
        quarantined: 0,
        failures: 0,
        starts: 0,
        memory_bytes: 0,
        problem: None,
        quarantine: None,
    }
}
