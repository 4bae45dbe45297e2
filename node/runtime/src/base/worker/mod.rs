//! Runs background work in rounds.
//!
//! A subsystem says what one round does and when it wants the next. This module does the rest: it waits for a change, a
//! deadline or the stop, retries after an error or a panic, and reports work that is stuck. A waiting worker has no
//! thread.

mod backoff;
mod blocking;
mod latch;
mod registry;
mod runner;
#[cfg(test)]
mod tests;

use std::time::Duration;

use tokio::sync::watch;

pub(crate) use self::backoff::Backoff;
pub(crate) use self::blocking::{BlockingWorker, run_blocking};
pub(crate) use self::latch::Latch;
pub(crate) use self::registry::Workers;
pub(crate) use self::runner::run;

/// How long a round may take before the worker counts as stuck.
const ROUND_TIME_MAX: Duration = Duration::from_secs(10 * 60);
const BACKOFF: Backoff = Backoff::doubling(Duration::from_secs(1), Duration::from_secs(5 * 60));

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
    /// Its work is done.
    Never,
}

/// Background work that does not block. The shutdown may drop a round at any `await`.
pub(crate) trait Worker: Send + 'static {
    fn round(&mut self) -> impl Future<Output = Outcome> + Send;

    /// Resolves at an event of its own that ends any pause. It must be safe to cancel.
    fn interruption(&mut self) -> impl Future<Output = ()> + Send {
        std::future::pending()
    }

    /// Discards the state that a round may have left inconsistent.
    fn after_panic(&mut self) {}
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
    name: &'static str,
    changes: Vec<watch::Receiver<()>>,
    debounce: Duration,
    start: Start,
    stop: Option<Latch>,
    backoff: Backoff,
    round_time_max: Duration,
    niceness: Option<i32>,
}

/// When the first round begins.
enum Start {
    After(Duration),
    When(Latch),
}

impl Plan {
    /// The name appears in the status, the log and the metrics.
    pub(crate) fn new(name: &'static str) -> Plan {
        Plan {
            name,
            changes: Vec::new(),
            debounce: Duration::ZERO,
            start: Start::After(Duration::ZERO),
            stop: None,
            backoff: BACKOFF,
            round_time_max: ROUND_TIME_MAX,
            niceness: None,
        }
    }

    pub(crate) fn wake_on(mut self, changes: watch::Receiver<()>) -> Plan {
        self.changes.push(changes);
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
        Plan { niceness: Some(niceness), ..self }
    }
}
