//! Metric samples: writes them into this node's log, and keeps the series index of all logs for queries.

mod downsampling;
mod files;
mod follower;
mod inheritance;
mod loans;
mod losses;
mod manifest;
mod status;
mod writing;

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{Boxed, Metrics, SeriesBackend, Status};
use vigil_fate::mask::ErasureMask;
use vigil_index::Supervisor;
use vigil_metrics::index::IndexReader;
use vigil_metrics::{Samples, WriteReport};
use vigil_model::cipher::Cipher;
use vigil_model::{Class, ranges};
use vigil_node::Refusal;
use vigil_promql::StorageError;

pub(crate) use self::downsampling::Downsampling;
pub(crate) use self::follower::IndexFollower;
use self::follower::Merger;
pub(crate) use self::loans::Lenders;
use self::writing::SampleWriter;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::task::{blocking, spawned};
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};
use crate::crdt::retention::RetentionTracker;

/// How long new blocks gather before the index adds them. A query does not wait for this.
const GATHER: Duration = Duration::from_millis(250);
/// How often the index looks for retries and checkpoints that are due.
const UPKEEP_EVERY: Duration = Duration::from_secs(10);

/// The handle through which samples are written and read.
#[derive(Clone)]
pub(crate) struct SeriesStore {
    writer: Arc<SampleWriter>,
    follower: Arc<IndexFollower>,
    members: Arc<Members>,
}

impl SeriesStore {
    pub(crate) fn new(
        foundation: &Foundation,
        mask: Arc<ErasureMask>,
        retention: Arc<RetentionTracker>,
        cipher: Option<Arc<dyn Cipher>>,
    ) -> SeriesStore {
        let follower = Arc::new(IndexFollower::new(foundation, mask, retention, cipher));
        let writer = Arc::new(SampleWriter::new(foundation, follower.clone()));
        SeriesStore { writer, follower, members: foundation.members.clone() }
    }

    pub(crate) fn follower(&self) -> Arc<IndexFollower> {
        self.follower.clone()
    }

    /// Returns a reader of what the index has now, without waiting for it and without warnings.
    pub(crate) fn current_reader(&self) -> IndexReader {
        self.follower.current_reader()
    }

    /// Like [`SeriesStore::current_reader`], without the samples of restricted members, which may carry any label.
    pub(crate) fn trusted_reader(&self) -> IndexReader {
        let control = self.members.snapshot();
        if !control.has_roles() {
            return self.current_reader();
        }
        let heads = self.follower.store.log_heads();
        let trusted = heads.iter().filter(|head| !control.is_restricted(&head.log.node));
        self.current_reader().of_logs(trusted.map(|head| head.number).collect())
    }

    /// Returns the stages that scrub the labels of series.
    pub(crate) fn label_pipeline(&self) -> Arc<vigil_ingest::Pipeline> {
        writing::pipeline(&self.follower.shared.sources.read())
    }

    /// Returns once the accepted samples are durable. After an error, some may be; writing them again is harmless.
    pub(crate) async fn write(&self, samples: impl Into<Arc<Samples>>) -> Result<WriteReport, Refusal> {
        // A write that its sender gives up must still end before a new numbering begins.
        let written = spawned(self.writer.clone().write(samples.into())).await;
        written.unwrap_or_else(|error| Err(Refusal::Store(error.to_string())))
    }

    /// Like [`SeriesStore::index_reader`], for a query. Its selectors count against `query.memory`, and end with it.
    pub(crate) async fn reader(&self, supervisor: Supervisor) -> IndexReader {
        metered(self.index_reader().await, supervisor)
    }

    /// Returns a reader that sees every write that has returned, or else says so in its warnings.
    pub(crate) async fn index_reader(&self) -> IndexReader {
        self.follower.shared.startup_barrier.wait().await;
        let follower = self.follower.clone();
        let warnings = blocking(move || follower.catch_up()).await.unwrap_or_else(|error| vec![error.to_string()]);
        self.reader_with(warnings)
    }

    /// Like [`SeriesStore::index_reader`], on a thread that may block.
    fn caught_up_reader(&self) -> IndexReader {
        self.reader_with(self.follower.catch_up())
    }

    fn reader_with(&self, warnings: Vec<String>) -> IndexReader {
        let store = self.follower.store.clone();
        let members = self.members.clone();
        let author_if_absent = move |log, seqs| {
            let head = store.log_head(&store.log_id(log)?)?;
            ranges::touches(&head.absent_seqs(Class::Metrics), &seqs).then(|| members.name(&head.log.node))
        };
        IndexReader::new(self.follower.index.clone(), Arc::new(author_if_absent), warnings)
            .offering_hours(self.follower.has_hours())
    }
}

/// Makes the selectors of a reader count against `query.memory`, and end with the query.
fn metered(reader: IndexReader, supervisor: Supervisor) -> IndexReader {
    let held = Mutex::new(supervisor.reserve(0));
    reader.with_meter(
        supervisor.stop_flag(),
        Arc::new(move |bytes| {
            held.lock().set(bytes);
            supervisor.check().map_err(StorageError::from)
        }),
    )
}

impl SeriesBackend for SeriesStore {
    fn write_samples(&self, samples: Samples) -> Boxed<'_, Result<WriteReport, Refusal>> {
        Box::pin(self.write(samples))
    }

    fn resource_labels(&self) -> Vec<String> {
        self.writer.settings.resource_labels.clone()
    }
}

impl BlockingWorker for Arc<IndexFollower> {
    fn round(&mut self) -> Outcome {
        let has_more = self.work();
        Ok(if has_more { Next::Now } else { Next::Poll(UPKEEP_EVERY) })
    }

    fn finish(&mut self) {
        self.close();
    }
}

impl Subsystem for SeriesStore {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        let plan = Plan::new("series-index").wake_on(tasks.log_changes()).debounce(GATHER);
        tasks.blocking_worker(plan, self.follower.clone());
        tasks.blocking_worker(Plan::new("series-merge").long_rounds(), Merger(self.follower.clone()));
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.series = self.series_status();
        status.warnings.extend(self.warnings());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        self.collect_metrics(metrics);
    }
}
