//! Runs the rounds of a worker on threads that may block.

use std::panic::resume_unwind;
use std::sync::Arc;

use crossbeam_channel::{Sender, bounded};
use parking_lot::Mutex;
use tokio::sync::oneshot;
use vigil_backend::Boxed;

use super::{Outcome, Plan, Threading, Worker, Workers, run};
use crate::base::error::RunError;
use crate::base::os::cpu::lower_priority;
use crate::base::task::spawn;

/// Background work that reads the disk or computes. The shutdown waits for a round, so a long one must end early once
/// the node is stopping.
pub(crate) trait BlockingWorker: Send + 'static {
    fn round(&mut self) -> Outcome;

    /// See [`Worker::after_panic`].
    fn after_panic(&mut self) {}

    /// Saves its state after the last round.
    fn finish(&mut self) {}
}

struct Adapter {
    worker: Arc<Mutex<dyn BlockingWorker>>,
    name: String,
    threading: Threading,
    /// The queue of its thread, while it has one. Dropping it ends the thread.
    thread: Option<Sender<Job>>,
}

type Job = Box<dyn FnOnce() + Send>;

/// Like [`run`], for work that blocks.
pub(crate) fn run_blocking(workers: &Workers, plan: Plan, worker: impl BlockingWorker) -> Boxed<'static, ()> {
    let worker: Arc<Mutex<dyn BlockingWorker>> = Arc::new(Mutex::new(worker));
    let adapter = Adapter { worker, name: plan.name.clone(), threading: plan.threading, thread: None };
    run(workers, plan, adapter)
}

impl Worker for Adapter {
    async fn round(&mut self) -> Outcome {
        let outcome = self.call(|worker| worker.round())?.await;
        if matches!(self.threading, Threading::Nice(_)) {
            self.thread = None;
        }
        // Only a panic or the end of the process keeps a thread from replying.
        outcome.unwrap_or_else(|no_reply| resume_unwind(Box::new(no_reply)))
    }

    fn after_panic(&mut self) {
        self.thread = None;
        self.worker.lock().after_panic();
    }

    async fn finish(mut self) {
        let has_finished = match self.call(|worker| worker.finish()) {
            Ok(reply) => reply.await.is_ok(),
            Err(_) => false,
        };
        if !has_finished {
            tracing::error!(worker = self.name, "background work did not save its state");
        }
    }
}

impl Adapter {
    fn call<T: Send + 'static>(
        &mut self,
        work: fn(&mut dyn BlockingWorker) -> T,
    ) -> Result<oneshot::Receiver<T>, RunError> {
        let worker = self.worker.clone();
        let span = tracing::Span::current();
        let (reply, result) = oneshot::channel();
        let job: Job = Box::new(move || {
            let done = span.in_scope(|| work(&mut *worker.lock()));
            // Once the runner has the reply, the shutdown must not find the store still in use.
            drop(worker);
            drop(reply.send(done));
        });
        if matches!(self.threading, Threading::Pool) {
            tokio::task::spawn_blocking(job);
        } else {
            let thread = self.thread.take().map_or_else(|| self.start_thread(), Ok)?;
            // There is room, because the previous job has replied.
            drop(self.thread.insert(thread).try_send(job));
        }
        Ok(result)
    }

    fn start_thread(&self) -> Result<Sender<Job>, RunError> {
        let (sender, jobs) = bounded::<Job>(1);
        let threading = self.threading;
        spawn(&format!("vigil-{}", self.name), move || {
            if let Threading::Nice(niceness) = threading {
                lower_priority(niceness);
            }
            jobs.iter().for_each(|job| job());
        })?;
        Ok(sender)
    }
}
