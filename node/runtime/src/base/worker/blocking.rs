//! Runs the rounds of a worker on threads that may block.

use std::panic::resume_unwind;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::oneshot;
use vigil_backend::Boxed;

use super::{Outcome, Plan, Worker, Workers, run};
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
    name: &'static str,
    niceness: Option<i32>,
}

/// Like [`run`], and then lets the worker finish.
pub(crate) fn run_blocking(workers: &Workers, plan: Plan, worker: impl BlockingWorker) -> Boxed<'static, ()> {
    let worker: Arc<Mutex<dyn BlockingWorker>> = Arc::new(Mutex::new(worker));
    let name = plan.name;
    let adapter = Adapter { worker: worker.clone(), name, niceness: plan.niceness };
    let rounds = run(workers, plan, adapter);
    Box::pin(async move {
        rounds.await;
        if let Err(error) = vigil_backend::run_blocking(move || worker.lock().finish()).await {
            tracing::error!(worker = name, %error, "background work did not save its state");
        }
    })
}

impl Worker for Adapter {
    async fn round(&mut self) -> Outcome {
        let worker = self.worker.clone();
        let span = tracing::Span::current();
        let round = move || span.in_scope(|| worker.lock().round());
        let Some(niceness) = self.niceness else {
            return match vigil_backend::run_blocking(round).await {
                Ok(outcome) => outcome,
                Err(error) => resume_unwind(error.try_into_panic()?),
            };
        };

        // Without privileges a thread cannot raise its priority again, so it cannot come from the pool.
        let (reply, outcome) = oneshot::channel();
        spawn(&format!("vigil-{}", self.name), move || {
            lower_priority(niceness);
            drop(reply.send(round()));
        })?;
        // Only a panic keeps the thread from replying.
        outcome.await.unwrap_or_else(|no_reply| resume_unwind(Box::new(no_reply)))
    }

    fn after_panic(&mut self) {
        self.worker.lock().after_panic();
    }
}
