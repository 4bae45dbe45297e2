//! The loop that runs the rounds of one worker.

use std::future::pending;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use parking_lot::Mutex;
use tokio::sync::watch;
use tracing::Instrument;
use vigil_backend::{Boxed, scrub_secrets};

use super::registry::{Cause, Record};
use super::{Latch, Next, Outcome, Plan, Start, Worker, Workers};
use crate::base::clock;

/// [`Worker`] as a trait object, so that the loop is compiled once.
trait DynWorker: Send {
    fn round(&mut self) -> Boxed<'_, Outcome>;
    fn interruption(&mut self) -> Boxed<'_, ()>;
    fn after_panic(&mut self);
    fn finish(self: Box<Self>) -> Boxed<'static, ()>;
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

    fn finish(self: Box<Self>) -> Boxed<'static, ()> {
        Box::pin(Worker::finish(*self))
    }
}

struct Runner {
    worker: Box<dyn DynWorker>,
    plan: Plan,
    stop: Latch,
    record: Arc<Mutex<Record>>,
}

/// Registers a worker, and returns the future that runs it. A round that has begun is finished despite the stop.
pub(crate) fn run(workers: &Workers, plan: Plan, worker: impl Worker) -> Boxed<'static, ()> {
    let record = workers.register(&plan);
    let stop = plan.stop.as_ref().unwrap_or(&workers.stop).clone();
    Box::pin(Runner { worker: Box::new(worker), plan, stop, record }.run())
}

impl Runner {
    async fn run(mut self) {
        let hurry = self.record.lock().hurry.clone();
        self.record.lock().await_start(&self.plan.start);
        tokio::select! {
            () = self.stop.wait() => {}
            () = hurry.notified() => {}
            () = self.plan.wait_for_start() => {}
        }
        while !self.stop.is_open() {
            let next = self.round().await;
            if next == Next::Never {
                break;
            }
            tokio::select! {
                () = self.stop.wait() => {}
                () = hurry.notified() => {}
                () = self.worker.interruption() => {}
                () = self.plan.wait(next) => {}
            }
        }
        self.record.lock().retire();
        self.worker.finish().await;
    }

    async fn round(&mut self) -> Next {
        // Before the round reads anything, so that a change during it causes another.
        self.plan.changes.iter_mut().chain(&mut self.plan.requests).for_each(|changes| changes.mark_unchanged());
        self.record.lock().begin(Instant::now());
        let span = tracing::debug_span!("worker", name = self.plan.name);
        let outcome = AssertUnwindSafe(self.worker.round()).catch_unwind().instrument(span).await;
        let (next, failure) = match outcome {
            Ok(Ok(next)) => {
                self.plan.backoff.reset();
                self.plan.panic_backoff.reset();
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
                (Next::After(self.plan.panic_backoff.fail()), Some(Cause::Panic))
            }
        };
        self.record.lock().end(next, failure, Instant::now());
        next
    }
}

impl Plan {
    async fn wait_for_start(&self) {
        match &self.start {
            Start::After(delay) => clock::timer(*delay).await,
            Start::When(latch) => latch.wait().await,
        }
    }

    async fn wait(&mut self, next: Next) {
        match next {
            Next::Now => clock::timer(Duration::ZERO).await,
            Next::After(time) => clock::timer(time).await,
            Next::OnChange => self.wait_for_change().await,
            Next::OnChangeOrAfter(time) => self.wait_for_change_within(time).await,
            Next::Poll(period) => self.wait_for_change_within(clock::until_next_multiple(period)).await,
            Next::Never => pending().await,
        }
    }

    async fn wait_for_change_within(&mut self, time: Duration) {
        tokio::select! {
            () = clock::timer(time) => {}
            () = self.wait_for_change() => {}
        }
    }

    async fn wait_for_change(&mut self) {
        let debounced = async {
            any_change(&mut self.changes).await;
            clock::timer(self.debounce).await;
        };
        tokio::select! {
            () = debounced => {}
            () = any_change(&mut self.requests) => {}
        }
    }
}

async fn any_change(receivers: &mut [watch::Receiver<()>]) {
    let mut changes: FuturesUnordered<_> = receivers.iter_mut().map(|receiver| receiver.changed()).collect();
    while let Some(change) = changes.next().await {
        // The end of a sender is no change.
        if change.is_ok() {
            return;
        }
    }
    pending().await
}
