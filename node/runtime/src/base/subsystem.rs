//! The interface that every subsystem has towards the node, and what the node gives it to start with.
//!
//! `subsystems.rs` lists them. A subsystem that answers requests also implements its own trait of `vigil_backend`.

use std::sync::Arc;
use std::thread::JoinHandle;

use tokio::runtime::Handle;
use tokio::sync::watch;
use vigil_backend::{Boxed, Metrics, Status};
use vigil_crdt::LogStore;
use vigil_settings::Settings;

use crate::base::calls::Calls;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::worker::{self, BlockingWorker, Plan, Worker};
use crate::base::writing::admin::Admin;

/// A part of the node with its own state and background work.
pub(crate) trait Subsystem: Send + Sync {
    /// Starts its workers. The log accepts writes already, and no request is served yet.
    fn start(&mut self, _tasks: &mut Tasks) -> Result<(), RunError> {
        Ok(())
    }

    /// Finishes what must be written before the log closes. Work that only has to end needs nothing here.
    fn stop(&self) {}

    /// Adds its fields and warnings to the node's status.
    fn status(&self, _status: &mut Status) {}

    /// Adds its metrics.
    fn metrics(&self, _metrics: &mut Metrics) {}
}

/// What exists before any subsystem. A constructor borrows it and keeps only the parts that it needs.
pub(crate) struct Foundation {
    pub(crate) settings: Settings,
    pub(crate) identity: Arc<Identity>,
    /// Reads the logs.
    pub(crate) store: Arc<dyn LogStore>,
    /// Writes to this node's log.
    pub(crate) admin: Admin,
    /// The current control state.
    pub(crate) members: Arc<Members>,
    /// What the peers hold, and which of them are connected.
    pub(crate) rows: Arc<PeerRows>,
    /// Asks other members, and answers them.
    pub(crate) calls: Calls,
    pub(crate) shared: Arc<Shared>,
    pub(crate) runtime: Handle,
}

/// Starts background work, and remembers what the shutdown waits for.
pub(crate) struct Tasks {
    pub(crate) runtime: Handle,
    pub(crate) shared: Arc<Shared>,
    members: Arc<Members>,
    threads: Vec<JoinHandle<()>>,
    blocking_workers: Vec<tokio::task::JoinHandle<()>>,
}

impl Tasks {
    /// `threads` are those of the engine.
    pub(crate) fn new(foundation: &Foundation, threads: Vec<JoinHandle<()>>) -> Tasks {
        Tasks {
            runtime: foundation.runtime.clone(),
            shared: foundation.shared.clone(),
            members: foundation.members.clone(),
            threads,
            blocking_workers: Vec::new(),
        }
    }

    /// The handle resolves once the worker has finished.
    pub(crate) fn worker(&self, plan: Plan, worker: impl Worker) -> tokio::task::JoinHandle<()> {
        self.runtime.spawn(worker::run(&self.shared.workers, plan, worker))
    }

    pub(crate) fn blocking_worker(&mut self, plan: Plan, worker: impl BlockingWorker) {
        let work = worker::run_blocking(&self.shared.workers, plan, worker);
        self.blocking_workers.push(self.runtime.spawn(work));
    }

    pub(crate) fn log_changes(&self) -> watch::Receiver<()> {
        self.shared.log_changed.changes()
    }

    pub(crate) fn control_changes(&self) -> watch::Receiver<()> {
        self.members.changes()
    }

    pub(crate) fn settings_changes(&self) -> watch::Receiver<()> {
        self.shared.settings_changed.changes()
    }

    /// Waits for the blocking workers and the threads, once the node is stopping.
    pub(crate) fn join(self) {
        for worker in self.blocking_workers {
            if let Err(error) = self.runtime.block_on(worker) {
                tracing::error!(%error, "a worker did not end cleanly");
            }
        }
        for thread in self.threads {
            let name = thread.thread().name().unwrap_or("?").to_owned();
            if thread.join().is_err() {
                tracing::error!(name, "a thread panicked");
            }
        }
    }

    /// Starts a task, which is dropped at the shutdown.
    pub(crate) fn task(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(Box::pin(work) as Boxed<'static, ()>);
    }
}
