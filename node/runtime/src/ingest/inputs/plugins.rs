//! The input `plugin`: a task for each such source asks its plugin for events, stores them, and only then acknowledges.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::{JoinHandle, block_in_place};
use tokio::time::{Instant, timeout_at};
use vigil_backend::Backend;
use vigil_ingest::{Batch, Decoder, Source, Sources};
use vigil_ingest_tokio::NotStored;
use vigil_model::Class;
use vigil_plugins::Plugins;

use super::{TIME_LIMIT, intake};
use crate::base::clock;

/// How often a failing plugin is asked. Its supervisor decides when it is really tried again.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// How much is decoded before it is stored.
const WAITING_BYTES_MAX: usize = 1 << 20;

/// The tasks, by the name of their plugin.
#[derive(Default)]
pub(super) struct PluginInputs(BTreeMap<String, Task>);

struct Task {
    /// Dropping it asks the task to end.
    source: watch::Sender<Arc<Source>>,
    handle: JoinHandle<()>,
}

impl PluginInputs {
    pub(super) async fn configure(&mut self, sources: &Sources, plugins: &Plugins, backend: &Arc<dyn Backend>) {
        let mut before = std::mem::take(self);
        for source in sources.all().filter(|source| source.spec.enabled) {
            let Some(name) = &source.spec.plugin else { continue };
            let task = before.0.remove(name).unwrap_or_else(|| {
                let (sender, receiver) = watch::channel(Arc::clone(source));
                let handle = tokio::spawn(read(name.clone(), receiver, plugins.clone(), Arc::clone(backend)));
                Task { source: sender, handle }
            });
            task.source.send_replace(Arc::clone(source));
            self.0.insert(name.clone(), task);
        }
        before.stop().await;
    }

    /// Lets the tasks store what they have. What takes too long is not acknowledged, and so is read again.
    pub(super) async fn stop(self) {
        let handles: Vec<JoinHandle<()>> = self.0.into_values().map(|task| task.handle).collect();
        let deadline = Instant::now() + TIME_LIMIT;
        for mut handle in handles {
            if timeout_at(deadline, &mut handle).await.is_err() {
                handle.abort();
            }
        }
    }
}

async fn read(name: String, mut source: watch::Receiver<Arc<Source>>, plugins: Plugins, backend: Arc<dyn Backend>) {
    let mut pause = Duration::ZERO;
    loop {
        let next = async {
            clock::timer(pause).await;
            plugins.pull(&name).await
        };
        let pulled = tokio::select! {
            () = async { while source.changed().await.is_ok() {} } => return,
            pulled = next => pulled,
        };
        pause = RETRY_INTERVAL;
        // The supervisor logs and reports failures.
        let Ok(pulled) = pulled else { continue };
        let current = Arc::clone(&source.borrow());
        if store(&current, &pulled.events, &*backend).await.is_err() {
            continue;
        }
        pause = pulled.pause;
        if let Err(error) = plugins.acknowledge(&name, pulled).await {
            tracing::warn!(plugin = name, %error, "cannot save the cursor of a plugin; events may be stored twice");
        }
    }
}

async fn store(source: &Source, events: &[String], backend: &dyn Backend) -> Result<(), NotStored> {
    let mut events = events.iter();
    while events.len() > 0 {
        let mut batch = Batch::new(Class::Logs);
        block_in_place(|| {
            let now = backend.now();
            let mut decoder = Decoder::new(source.decoder_config.clone());
            while batch.waiting_bytes() < WAITING_BYTES_MAX
                && let Some(event) = events.next()
            {
                decoder.feed(event.as_bytes(), now, &mut batch);
                decoder.feed(b"\n", now, &mut batch);
            }
            decoder.finish(now, &mut batch);
        });
        intake::store(backend, &mut batch).await?;
    }
    Ok(())
}
