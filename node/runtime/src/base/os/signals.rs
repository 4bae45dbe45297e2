//! Receives SIGTERM, Ctrl-C and SIGHUP.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::watch;

use crate::base::error::RunError;

/// Starts receiving SIGHUP, the request to reload. Until then it ends the process, so a node calls this first.
pub(crate) fn listen_for_reload(runtime: &tokio::runtime::Runtime) -> Result<Signal, RunError> {
    let _context = runtime.enter();
    signal(SignalKind::hangup()).map_err(RunError::Threads)
}

/// The handlers of the signals that stop a node. They stay until the process ends.
pub(crate) struct Signals {
    /// Becomes true soon after a signal.
    pub(crate) stop_requested: watch::Receiver<bool>,
    /// Set by the handler itself.
    received: Arc<AtomicBool>,
    exit_at_once: Arc<AtomicBool>,
}

impl Signals {
    pub(crate) fn listen() -> Result<Signals, RunError> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(RunError::Threads)?;
        // Registered here, not in the thread: until then a signal kills the process.
        let (mut terminate, mut interrupt) = {
            let _context = runtime.enter();
            (
                signal(SignalKind::terminate()).map_err(RunError::Threads)?,
                signal(SignalKind::interrupt()).map_err(RunError::Threads)?,
            )
        };
        let (sender, stop_requested) = watch::channel(false);
        let signals = Signals { stop_requested, received: Arc::default(), exit_at_once: Arc::default() };
        for number in [SIGTERM, SIGINT] {
            flag::register(number, signals.received.clone()).map_err(RunError::Threads)?;
            flag::register_conditional_shutdown(number, 0, signals.exit_at_once.clone()).map_err(RunError::Threads)?;
        }
        crate::base::task::spawn("vigil-signals", move || {
            runtime.block_on(async {
                tokio::select! {
                    _ = interrupt.recv() => {}
                    _ = terminate.recv() => {}
                }
            });
            sender.send_replace(true);
        })?;
        Ok(signals)
    }

    /// Returns whether the stopped node may restart, because no signal has arrived. A later one ends the process at
    /// once, since `exec` would forget it.
    pub(crate) fn prepare_restart(&self) -> bool {
        self.exit_at_once.store(true, Ordering::SeqCst);
        !self.received.load(Ordering::SeqCst)
    }
}
