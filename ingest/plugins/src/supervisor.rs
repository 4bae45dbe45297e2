//! Keeps one process of a plugin running: restarts it, pauses after failures, and publishes its state.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use vigil_model::Backoff;

use crate::files::Files;
use crate::process::{Process, Program};
use crate::protocol::{Answer, Request};
use crate::status::{PluginState, PluginStatus};
use crate::{Definition, PluginError};

const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// What a supervisor shares with other threads.
pub(crate) struct Shared {
    pub(crate) program: Arc<Program>,
    pub(crate) files: Files,
    pub(crate) status: Mutex<PluginStatus>,
    /// What the node wants the plugin to be greeted with.
    pub(crate) provided: Mutex<Option<Arc<Value>>>,
    /// What the latest process has accepted.
    pub(crate) provided_in_use: Mutex<Option<Arc<Value>>>,
}

/// A failure, after which requests are refused for a while.
struct Outage {
    error: PluginError,
    retry_at: Instant,
    /// A program that starts well may still fail every request, so then only a served request ends the outage.
    of_request: bool,
}

/// Provided data with which no process has started.
struct Rejected {
    provided: Option<Arc<Value>>,
    error: PluginError,
    retry_at: Instant,
}

pub(crate) struct Supervisor {
    pub(crate) shared: Arc<Shared>,
    process: Option<Process>,
    started: Instant,
    outage: Option<Outage>,
    backoff: Backoff,
    rejected: Option<Rejected>,
    /// Set when the process was ended from outside or got new data, and reset by whoever acts on that.
    pub(crate) may_be_mended: bool,
}

impl Supervisor {
    pub(crate) fn new(shared: Arc<Shared>) -> Supervisor {
        let started = Instant::now();
        Supervisor {
            shared,
            process: None,
            started,
            outage: None,
            backoff: Backoff::doubling(PAUSE_MIN, PAUSE_MAX),
            rejected: None,
            may_be_mended: false,
        }
    }

    pub(crate) fn definition(&self) -> &Definition {
        &self.shared.program.definition
    }

    pub(crate) fn status(&self) -> MutexGuard<'_, PluginStatus> {
        self.shared.status.lock()
    }

    /// Looks after the process. Called before each job, and regularly while there is none.
    pub(crate) fn maintain(&mut self) {
        if let Some(Err(error)) = self.process.as_mut().map(Process::watch) {
            self.note_failure(&error);
            self.process = None;
            self.may_be_mended = true;
            if self.started.elapsed() < PAUSE_MAX {
                self.pause(error, Duration::ZERO, false);
            }
        }
        self.follow_provided();
        if self.process.is_none() && self.check_pause().is_ok() {
            let begun = Instant::now();
            match self.ensure_running() {
                Ok(()) => self.outage = self.outage.take().filter(|outage| outage.of_request),
                Err(error) => self.pause(error, begun.elapsed(), false),
            }
        }
        self.publish();
    }

    /// Replaces the process if the node provides other data. The old one stays until the new one has answered.
    fn follow_provided(&mut self) {
        let wanted = self.shared.provided.lock().clone();
        let is_wanted =
            |other: &Option<Arc<Value>>| other.as_ref().map(Arc::as_ptr) == wanted.as_ref().map(Arc::as_ptr);
        let is_postponed = |rejected: &Rejected| is_wanted(&rejected.provided) && Instant::now() < rejected.retry_at;
        if is_wanted(&self.shared.provided_in_use.lock()) || self.rejected.as_ref().is_some_and(is_postponed) {
            return;
        }
        match self.start(wanted.clone()) {
            Ok(()) => {
                self.outage = None;
                self.may_be_mended = true;
            }
            Err(error) => {
                self.rejected = Some(Rejected { provided: wanted, error, retry_at: Instant::now() + PAUSE_MAX })
            }
        }
    }

    /// Starts a process unless one runs, with the provided data that last worked.
    pub(crate) fn ensure_running(&mut self) -> Result<(), PluginError> {
        if self.process.is_some() {
            return Ok(());
        }
        let in_use = self.shared.provided_in_use.lock().clone();
        let provided = in_use.or_else(|| self.shared.provided.lock().clone());
        self.start(provided)
    }

    fn start(&mut self, provided: Option<Arc<Value>>) -> Result<(), PluginError> {
        self.status().starts += 1;
        let started = Process::start(&self.shared.program, provided.as_deref());
        let process = started.inspect_err(|error| self.note_failure(error))?;
        tracing::debug!(plugin = self.definition().name, "started a plugin");
        self.finish();
        self.process = Some(process);
        self.started = Instant::now();
        if *self.shared.provided.lock() == provided {
            self.rejected = None;
        }
        *self.shared.provided_in_use.lock() = provided;
        Ok(())
    }

    /// Ends the process in good order.
    pub(crate) fn finish(&mut self) {
        if let Some(process) = self.process.take() {
            process.finish();
        }
    }

    /// Runs the requests for one batch. If that fails, batches are refused at once for a growing time.
    pub(crate) fn serve<T>(
        &mut self,
        requests: impl FnOnce(&mut Supervisor) -> Result<T, PluginError>,
    ) -> Result<T, PluginError> {
        self.check_pause()?;
        let begun = Instant::now();
        let result = requests(self);
        match &result {
            Ok(_) => {
                self.backoff.reset();
                if self.outage.take().is_some() {
                    tracing::info!(plugin = self.definition().name, "a plugin works again");
                }
            }
            Err(error) => self.pause(error.clone(), begun.elapsed(), true),
        }
        self.publish();
        result
    }

    /// Sends one request. A process that misbehaves is killed.
    pub(crate) fn ask<T>(
        &mut self,
        request: Request<'_>,
        read: impl FnOnce(&Answer<'_>) -> Result<T, PluginError>,
    ) -> Result<T, PluginError> {
        if self.shared.program.is_stopping() {
            return Err(PluginError::Stopped);
        }
        self.ensure_running()?;
        let result = self.process.as_mut().expect("a process was just ensured").ask(request, read);
        if let Err(error) = &result {
            if error.breaks_process() {
                self.process = None;
            }
            self.note_failure(error);
            // The probe that follows can take long, and events wait meanwhile.
            let mut status = self.status();
            status.state = PluginState::Failing;
            status.problem = Some(error.to_string());
        }
        result
    }

    /// Shows why a batch is held back until another is served. Other batches are not refused.
    pub(crate) fn report_held_batch(&mut self, error: &PluginError) {
        self.outage = Some(Outage { error: error.clone(), retry_at: Instant::now(), of_request: true });
        self.publish();
    }

    fn note_failure(&self, error: &PluginError) {
        if !matches!(error, PluginError::Stopped) {
            self.status().failures += 1;
            tracing::warn!(plugin = self.definition().name, plugin_output = error.to_string(), "a plugin failed");
        }
    }

    fn check_pause(&self) -> Result<(), PluginError> {
        match &self.outage {
            Some(outage) if Instant::now() < outage.retry_at => Err(outage.error.clone()),
            _ => Ok(()),
        }
    }

    /// The pause grows with the time `lost`, or callers would spend nearly all of theirs on a plugin that hangs.
    fn pause(&mut self, error: PluginError, lost: Duration, of_request: bool) {
        let pause = self.backoff.fail().max(lost).min(PAUSE_MAX);
        self.outage = Some(Outage { error, retry_at: Instant::now() + pause, of_request });
    }

    fn publish(&self) {
        let outdated = |rejected: &Rejected| format!("it runs with its previous data: {}", rejected.error);
        let failure = self.outage.as_ref().map(|outage| outage.error.to_string());
        let mut status = self.status();
        status.state = if failure.is_some() { PluginState::Failing } else { PluginState::Running };
        status.problem = failure.or_else(|| self.rejected.as_ref().map(outdated));
        status.memory_bytes = self.process.as_ref().map_or(0, |process| process.resident_bytes);
    }
}
