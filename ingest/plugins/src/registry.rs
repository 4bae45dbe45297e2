//! The plugins of a node, and all that other subsystems can ask of them.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;
use vigil_ingest::{Sources, Transformed, Transforms};
use vigil_model::limits::BODY_BYTES_MAX;
use vigil_model::{Records, Timestamp};

use crate::events::Events;
use crate::files::Quarantines;
use crate::process::Process;
use crate::protocol::Request;
use crate::status::PluginStatus;
use crate::supervisor::Shared;
use crate::transform::Pass;
use crate::worker::{Pending, Queue, State, Worker, stop_all};
use crate::{Definitions, Kind, OnFailure, PluginError, Pulled, Storage};

/// A handle to the running plugins.
#[derive(Clone, Default)]
pub struct Plugins(Arc<Mutex<Registry>>);

#[derive(Default)]
struct Registry {
    workers: BTreeMap<String, Worker>,
    /// Outlasts the workers, and may precede them.
    provided: BTreeMap<String, Arc<Value>>,
    /// `None` until the settings are known.
    quarantines: Option<Quarantines>,
}

impl Plugins {
    /// Runs exactly these plugins. Those whose settings are unchanged keep their process.
    pub fn configure(&self, definitions: Definitions, storage: &Storage) {
        let mut registry = self.0.lock();
        registry.quarantines.get_or_insert_default().add(&definitions, storage);
        let mut before = std::mem::take(&mut registry.workers);
        for (name, definition) in definitions {
            let worker = match before.remove(&name) {
                Some(worker) if *worker.definition() == definition => worker,
                outdated => Worker::start(definition, storage, registry.provided.get(&name).cloned(), outdated),
            };
            registry.workers.insert(name, worker);
        }
    }

    /// Scrubs what each plugin says about itself by the rules of the sources that use it, too.
    pub fn scrub_like(&self, sources: &Sources) {
        for (name, worker) in &self.0.lock().workers {
            let users = sources.all().filter(|source| {
                source.spec.plugin.as_ref() == Some(name) || source.decoder_config.pipeline.plugins().contains(name)
            });
            let pipelines = users.map(|source| Arc::clone(&source.decoder_config.pipeline)).collect();
            *worker.shared.program.diagnostics.pipelines.lock() = pipelines;
        }
    }

    /// Stops all plugins, and waits for their end.
    pub fn stop(&self) {
        let workers = std::mem::take(&mut self.0.lock().workers);
        stop_all(workers.into_values());
    }

    /// Whether the settings define this plugin.
    pub fn has(&self, name: &str, kind: Kind) -> bool {
        self.shared(name).is_some_and(|shared| shared.program.definition.kind == kind)
    }

    /// Returns the state of each plugin, ordered by name.
    pub fn statuses(&self) -> Vec<PluginStatus> {
        let all: Vec<Arc<Shared>> = self.0.lock().workers.values().map(|worker| Arc::clone(&worker.shared)).collect();
        let status = |shared: &Arc<Shared>| {
            let quarantine = shared.files.occupied_quarantine().map(|path| path.display().to_string());
            PluginStatus { quarantine, ..shared.status.lock().clone() }
        };
        all.iter().map(status).collect()
    }

    /// Whether [`Plugins::configure`] has been called. No quarantine file is known before.
    pub fn is_configured(&self) -> bool {
        self.0.lock().quarantines.is_some()
    }

    /// Returns the quarantine files that hold events, each with the name of its plugin, which may have been removed.
    pub fn quarantines(&self) -> BTreeMap<PathBuf, String> {
        let quarantines = self.0.lock().quarantines.clone();
        quarantines.map(Quarantines::occupied).unwrap_or_default()
    }

    /// Whether a quarantine file holds events, or a transform could write one.
    pub fn may_quarantine(&self) -> bool {
        let could_write = |worker: &Worker| {
            let plugin = worker.definition();
            plugin.kind == Kind::Transform
                && plugin.on_failure == OnFailure::Hold
                && worker.shared.files.has_quarantine()
        };
        let has_writer = self.0.lock().workers.values().any(could_write);
        has_writer || !self.quarantines().is_empty()
    }

    /// Sets the key `provided` of a plugin's greeting, also before it is defined. A new process takes over before the
    /// next batch. If it does not start, the old one goes on, and the status reports that.
    pub fn provide(&self, name: &str, value: Value) {
        let mut registry = self.0.lock();
        if registry.provided.get(name).is_some_and(|current| **current == value) {
            return;
        }
        let value = Arc::new(value);
        if let Some(worker) = registry.workers.get(name) {
            *worker.shared.provided.lock() = Some(Arc::clone(&value));
        }
        registry.provided.insert(name.to_owned(), value);
    }

    /// Returns the provided value that the plugin has last accepted.
    pub fn provided_in_use(&self, name: &str) -> Option<Arc<Value>> {
        self.shared(name)?.provided_in_use.lock().clone()
    }

    /// Tries in a process of its own whether a transform accepts a provided value. Blocks.
    pub fn try_provided(&self, name: &str, value: &Value) -> Result<(), PluginError> {
        let shared = self.shared(name).ok_or_else(|| unknown(name, Kind::Transform))?;
        Process::start(&shared.program, Some(value))?.finish();
        Ok(())
    }

    /// Passes one chunk of events through the plugins of their source.
    pub async fn transform(
        &self,
        transforms: &Transforms,
        records: Records,
        now: Timestamp,
    ) -> Result<Transformed, PluginError> {
        let mut events = Events::new(records);
        for name in transforms.plugins() {
            if events.records.is_empty() {
                break;
            }
            events = self.pass_through(name, Pass::new(events, transforms.clone(), now)).await?;
        }
        Ok(Transformed { chunks: submissions(&events.records), origins: events.origins })
    }

    async fn pass_through(&self, name: &str, mut pass: Pass) -> Result<Events, PluginError> {
        let mut queue = Queue::Ordinary;
        loop {
            let pending = self.enqueue_in(queue, name, Kind::Transform, move |state| pass.take_turn(state))?;
            pass = match pending.result().await? {
                ControlFlow::Break(events) => return Ok(events),
                ControlFlow::Continue(unfinished) => unfinished,
            };
            queue = Queue::Search;
        }
    }

    /// Asks an input for the events after its saved cursor.
    pub async fn pull(&self, name: &str) -> Result<Pulled, PluginError> {
        self.enqueue(name, Kind::Input, |state| state.progress.pull(&mut state.supervisor))?.result().await
    }

    /// Saves the cursor of events that are now durable.
    pub async fn acknowledge(&self, name: &str, pulled: Pulled) -> Result<(), PluginError> {
        let job = |state: &mut State| state.progress.acknowledge(&mut state.supervisor, pulled);
        self.enqueue(name, Kind::Input, job)?.result().await
    }

    /// Hands JSON objects without line breaks to an output, and blocks until it has confirmed them.
    pub fn deliver(&self, name: &str, events: Vec<String>) -> Result<(), PluginError> {
        let pending = self.enqueue(name, Kind::Output, move |state| {
            state.supervisor.serve(|supervisor| supervisor.ask(Request::Events(&events), |_| Ok(())))?;
            state.supervisor.status().events += events.len() as u64;
            Ok(())
        })?;
        pending.blocking_result()
    }

    fn shared(&self, name: &str) -> Option<Arc<Shared>> {
        self.0.lock().workers.get(name).map(|worker| Arc::clone(&worker.shared))
    }

    fn enqueue<T: Send + 'static>(
        &self,
        name: &str,
        kind: Kind,
        job: impl FnOnce(&mut State) -> Result<T, PluginError> + Send + 'static,
    ) -> Result<Pending<T>, PluginError> {
        self.enqueue_in(Queue::Ordinary, name, kind, job)
    }

    fn enqueue_in<T: Send + 'static>(
        &self,
        queue: Queue,
        name: &str,
        kind: Kind,
        job: impl FnOnce(&mut State) -> Result<T, PluginError> + Send + 'static,
    ) -> Result<Pending<T>, PluginError> {
        let registry = self.0.lock();
        let worker = registry.workers.get(name).filter(|worker| worker.definition().kind == kind);
        worker.ok_or_else(|| unknown(name, kind))?.enqueue(queue, job)
    }
}

fn unknown(name: &str, kind: Kind) -> PluginError {
    PluginError::Unknown { name: name.to_owned(), kind }
}

/// Splits records that may have outgrown one submission.
fn submissions(records: &Records) -> Vec<Records> {
    let mut chunks = Vec::new();
    let mut first = 0;
    let mut bytes_before = 0;
    while first < records.len() {
        let end = records.ends().partition_point(|end| *end as usize <= bytes_before + BODY_BYTES_MAX);
        let chunk = records.slice(first..end);
        bytes_before += chunk.bytes().len();
        first = end;
        chunks.push(chunk);
    }
    chunks
}
