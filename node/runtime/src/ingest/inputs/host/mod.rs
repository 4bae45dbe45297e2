//! The input `host`: metrics and events of the machine that the node runs on.
//!
//! The node always takes the metrics itself. Events come from `vigil-sensor` while that is connected, and from the
//! node's own watchers, which have no privileges, for whatever the sensor does not cover.

mod events;
mod metrics;
mod sensor;
mod state;

use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::watch;
use tokio::task::JoinSet;
use vigil_backend::Backend;
use vigil_data_dir::HOST_DIR;
use vigil_host::InputSettings;
use vigil_ingest::{Source, Sources};

pub(super) use self::state::HostState;
use super::{InputState, TIME_LIMIT};
use crate::base::subsystem::Foundation;
use crate::index::series::SeriesStore;

pub(crate) struct HostInput {
    node: Arc<Node>,
    running: Option<Running>,
}

/// What the input needs of the node.
struct Node {
    name: String,
    directory: PathBuf,
    backend: Arc<dyn Backend>,
    series: SeriesStore,
    state: Arc<HostState>,
}

struct Running {
    settings: InputSettings,
    /// Dropping it stops the tasks.
    source: watch::Sender<Arc<Source>>,
    tasks: JoinSet<()>,
}

/// What each task of a running input has.
#[derive(Clone)]
struct Job {
    node: Arc<Node>,
    settings: InputSettings,
    /// Its labels and stages may change while the tasks go on.
    source: watch::Receiver<Arc<Source>>,
}

impl Job {
    fn source(&self) -> Arc<Source> {
        self.source.borrow().clone()
    }

    async fn stopping(&self) {
        let mut source = self.source.clone();
        while source.changed().await.is_ok() {}
    }
}

impl HostInput {
    pub(crate) fn new(
        foundation: &Foundation,
        series: SeriesStore,
        backend: &Arc<dyn Backend>,
        inputs: &InputState,
    ) -> HostInput {
        let directory = foundation.settings.data_dir.join(HOST_DIR);
        let directory = std::path::absolute(&directory).unwrap_or(directory);
        let backend = backend.clone();
        let node =
            Node { name: foundation.identity.name.clone(), directory, backend, series, state: inputs.host.clone() };
        HostInput { node: Arc::new(node), running: None }
    }

    /// Starts, changes or stops the input. Nothing here can fail: what cannot be read becomes a gap.
    pub(super) async fn configure(&mut self, sources: &Sources) {
        let mut enabled = sources.all().filter(|source| source.spec.enabled);
        let wanted = enabled.find_map(|source| Some((source, source.spec.host.as_ref()?)));
        if let (Some(running), Some((source, settings))) = (&self.running, wanted)
            && running.settings == *settings
        {
            running.source.send_replace(source.clone());
            return;
        }
        self.stop().await;
        let Some((source, settings)) = wanted else { return };
        let (sender, receiver) = watch::channel(source.clone());
        let job = Job { node: self.node.clone(), settings: settings.clone(), source: receiver };
        let mut tasks = JoinSet::new();
        tasks.spawn(metrics::run(job.clone()));
        tasks.spawn(events::run(job));
        self.running = Some(Running { settings: settings.clone(), source: sender, tasks });
    }

    /// Stores what has been received. The sensor keeps the rest for the next connection.
    pub(super) async fn stop(&mut self) {
        let Some(Running { source, mut tasks, .. }) = self.running.take() else { return };
        drop(source);
        let ended = async { while tasks.join_next().await.is_some() {} };
        if tokio::time::timeout(TIME_LIMIT, ended).await.is_err() {
            tracing::warn!("the last events of the host could not be stored in time, and are lost");
        }
        tasks.shutdown().await;
        self.node.state.clear();
    }
}
