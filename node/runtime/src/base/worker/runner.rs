//! The loop that runs the rounds of one worker.

use std::future::pending;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use parking_lot::Mutex;
use tokio::time::{sleep, timeout};
use tracing::Instrument;
use vigil_backend::{Boxed, scrub_secrets};

use super::registry::{Cause, Record};
use super::{BACKOFF, Backoff, Latch, Next, Outcome, Plan, Start, Worker, Workers};

/// [`Worker`] as a trait object, so that the loop is compiled once.
trait DynWorker: Send {
    fn round(&mut self) -> Boxed<'_, Outcome>;
    fn interruption(&mut self) -> Boxed<'_, ()>;
    fn after_panic(&mut self);
}

impl<W: Worker> DynWorker for W {
    fn round(&mut self) -> Boxed<'_, Outcome> {
        Box::pin(Worker::round(self))
    }

    fn interruption(&mut self) -> Boxed<'_, ()> {
        Box::pin(Worker::interruption(self))
    }

    fn after_panic(&mut self) {
        Worker::after_panic(self);
    }
}

struct Runner {
    worker: Box<dyn DynWorker>,
    plan: Plan,
    stop: Latch,
    record: Arc<Mutex<Record>>,
    /// A panic is likely to recur, so its pauses grow even for a worker that retries errors quickly.
    panic_backoff: Backoff,
}

/// Registers a worker, and returns the future that runs it. A round that has begun is finished despite the stop.
pub(crate) fn run(workers: &Workers, plan: Plan, worker: impl Worker) -> Boxed<'static, ()> {
    let record = workers.register(&plan);
    let stop = plan.stop.as_ref().unwrap_or(&workers.stop).clone();
    Box::pin(Runner { worker: Box::new(worker), plan, stop, record, panic_backoff: BACKOFF }.run())
}

impl Runner {
    async fn run(mut self) {
        tokio::select! {
            () = self.stop.wait() => {}
            () = self.plan.wait_for_start() => {}
        }
        while !self.stop.is_open() {
            let next = self.round().await;
            if next == Next::Never {
                return;
            }
            tokio::select! {
                () = self.stop.wait() => {}
                () = self.worker.interruption() => {}
                () = self.plan.wait(next) => {}
            }
        }
    }

    async fn round(&mut self) -> Next {
        // Before the round reads anything, so that a change during it causes another.
        self.plan.changes.iter_mut().for_each(|changes| changes.mark_unchanged());
        self.record.lock().begin(Instant::now());
        let span = tracing::debug_span!("worker", name = self.plan.name);
        let outcome = AssertUnwindSafe(self.worker.round()).catch_unwind().instrument(span).await;
        let (next, failure) = match outcome {
            Ok(Ok(next)) => {
                self.plan.backoff.reset();
                self.panic_backoff.reset();
                (next, None)
            }
            // A node that is stopping refuses writes, which is no fault of the worker.
            Ok(Err(_)) if self.stop.is_open() => (Next::Never, None),
            Ok(Err(error)) => {
                // The status is passed to other members.
                let cause = Cause::Error(scrub_secrets(&error.to_string()));
                (Next::After(self.plan.backoff.fail()), Some(cause))
            }
            Err(_panic) => {
                self.worker.after_panic();
                (Next::After(self.panic_backoff.fail()), Some(Cause::Panic))
            }
        };
        self.record.lock().end(failure, Instant::now());
        next
    }
}

impl Plan {
    async fn wait_for_start(&self) {
        match &self.start {
            Start::After(delay) => pause(*delay).await,
            Start::When(latch) => latch.wait().await,
        }
    }

    async fn wait(&mut self, next: Next) {
        match next {
            Next::Now => pause(Duration::ZERO).await,
            Next::After(time) => pause(time).await,
            Next::OnChange => self.wait_for_change().await,
            Next::OnChangeOrAfter(time) => _ = timeout(time, self.wait_for_change()).await,
            Next::Never => pending().await,
        }
    }

    async fn wait_for_change(&mut self) {
        let mut changes: FuturesUnordered<_> = self.changes.iter_mut().map(|changes| changes.changed()).collect();
        while let Some(change) = changes.next().await {
            // The end of a sender is no change.
            if change.is_ok() {
                return pause(self.debounce).await;
            }
        }
        pending().await
    }
}

/// The timer would round a pause of zero up to a millisecond.
async fn pause(time: Duration) {
    if time.is_zero() { tokio::task::yield_now().await } else { sleep(time).await }
}
