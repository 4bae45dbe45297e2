//! Runs background work in rounds.
//!
//! A subsystem says what one round does and when it wants the next. This module does the rest: it waits for a change, a
//! deadline or the stop, retries after an error or a panic, and reports work that is stuck. A waiting worker needs no
//! thread.

mod blocking;
mod latch;
mod registry;
mod runner;
#[cfg(test)]
mod tests;

use std::time::Duration;

use tokio::sync::watch;
use vigil_model::Backoff;

pub(crate) use self::blocking::{BlockingWorker, run_blocking};
pub(crate) use self::latch::Latch;
pub(crate) use self::registry::Workers;
pub(crate) use self::runner::run;

/// How long a round may take before the worker counts as stuck.
const ROUND_TIME_MAX: Duration = Duration::from_secs(10 * 60);
const BACKOFF: Backoff = Backoff::doubling(Duration::from_secs(1), Duration::from_secs(5 * 60));
const PANIC_BACKOFF: Backoff = Backoff::doubling(Duration::from_secs(15), Duration::from_secs(5 * 60));

/// The result of a round. The status shows the error, so it must not quote events.
pub(crate) type Outcome = Result<Next, Box<dyn std::error::Error + Send + Sync>>;

/// When a worker wants its next round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    Now,
    /// After this time, whatever changes meanwhile.
    After(Duration),
    /// When something that its [`Plan`] names has changed since this round began.
    OnChange,
    OnChangeOrAfter(Duration),
    /// On a change, or to look for what nothing announces, at least this often. The period should be whole seconds:
    /// all such rounds then begin together, and wake an idle node only once.
    Poll(Duration),
    /// Its work is done.
    Never,
}

/// Background work that does not block. The shutdown may drop a round at any `await`.
pub(crate) trait Worker: Sized + Send + 'static {
    fn round(&mut self) -> impl Future<Output = Outcome> + Send;

    /// Resolves at an event of its own that ends any pause. It must be safe to cancel.
    fn interruption(&mut self) -> impl Future<Output = ()> + Send {
        std::future::pending()
    }

    /// Discards the state that a round may have left inconsistent.
    fn after_panic(&mut self) {}

    /// Saves its state after the last round. The shutdown waits for it only if its subsystem does.
    fn finish(self) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }
}

/// Tells workers that something has changed.
#[derive(Clone, Default)]
pub(crate) struct Signal(watch::Sender<()>);

impl Signal {
    pub(crate) fn raise(&self) {
        self.0.send_replace(());
    }

    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.0.subscribe()
    }
}

/// How a worker is run.
pub(crate) struct Plan {
    name: String,
    changes: Vec<watch::Receiver<()>>,
    requests: Vec<watch::Receiver<()>>,
    debounce: Duration,
    start: Start,
    stop: Option<Latch>,
    backoff: Backoff,
    /// A panic is likely to recur, so its pauses grow even for a worker that retries errors quickly.
    panic_backoff: Backoff,
    round_time_max: Duration,
    threading: Threading,
}

/// Where the rounds of a [`BlockingWorker`] run.
#[derive(Clone, Copy)]
enum Threading {
    Pool,
    Own,
    /// On a new thread for each round. Without privileges it cannot raise its priority again, so it cannot come from the pool.
    Nice(i32),
}

/// When the first round begins.
enum Start {
    After(Duration),
    When(Latch),
}

impl Plan {
    /// The name appears in the status, the log and the metrics.
    pub(crate) fn new(name: impl Into<String>) -> Plan {
        Plan {
            name: name.into(),
            requests: Vec::new(),
            changes: Vec::new(),
            debounce: Duration::ZERO,
            start: Start::After(Duration::ZERO),
            stop: None,
            backoff: BACKOFF,
            panic_backoff: PANIC_BACKOFF,
            round_time_max: ROUND_TIME_MAX,
            threading: Threading::Pool,
        }
    }

    pub(crate) fn wake_on(mut self, changes: watch::Receiver<()>) -> Plan {
        self.changes.push(changes);
        self
    }

    /// Like [`Plan::wake_on`], but without the debounce, because somebody waits for the round.
    pub(crate) fn wake_at_once_on(mut self, requests: watch::Receiver<()>) -> Plan {
        self.requests.push(requests);
        self
    }

    /// Waits this long after a change, so that one round takes all changes of that time.
    pub(crate) fn debounce(self, debounce: Duration) -> Plan {
        Plan { debounce, ..self }
    }

    pub(crate) fn start_after(self, delay: Duration) -> Plan {
        Plan { start: Start::After(delay), ..self }
    }

    pub(crate) fn start_when(self, latch: &Latch) -> Plan {
        Plan { start: Start::When(latch.clone()), ..self }
    }

    /// Goes on until this latch opens, instead of ending when the node begins to stop.
    pub(crate) fn stop_when(self, latch: &Latch) -> Plan {
        Plan { stop: Some(latch.clone()), ..self }
    }

    /// Sets the pauses after errors. Changes do not shorten them.
    pub(crate) fn retry(self, backoff: Backoff) -> Plan {
        Plan { backoff, ..self }
    }

    /// For rounds whose time grows with the data, and so says nothing about being stuck.
    pub(crate) fn long_rounds(self) -> Plan {
        Plan { round_time_max: Duration::MAX, ..self }
    }

    /// Lowers the priority of a [`BlockingWorker`].
    pub(crate) fn niceness(self, niceness: i32) -> Plan {
        Plan { threading: Threading::Nice(niceness), ..self }
    }

    /// Keeps a thread for a [`BlockingWorker`]: one that requests wait for while they occupy the pool, or one whose round may
    /// hang when the process ends.
    pub(crate) fn own_thread(self) -> Plan {
        Plan { threading: Threading::Own, ..self }
    }
}
