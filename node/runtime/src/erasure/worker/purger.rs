//! The purge thread: removes destroyed events from files. It compacts the log, waits for the index partitions to be
//! purged, and rewrites objects in cold storage.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender};
use vigil_model::{Class, LogId, RequestId};
use vigil_node::WriteFailure;

use super::ErasureContext;
use crate::cold_storage::ColdStorage;
use crate::engine::message::CoreMessage;
use crate::engine::writer::failure;
use crate::shared::Shared;

/// How often to check for shutdown.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// A range of bodies of one class in one log.
type Blocks = (LogId, Class, Range<u64>);

/// See [`vigil_node::Effect::Purge`].
pub(crate) struct PurgeJob {
    /// The ranges in which events were destroyed.
    pub(crate) ranges: Vec<Blocks>,
    /// The requests that destroyed them.
    pub(crate) requests: Vec<RequestId>,
    /// The last batch that this job covers.
    pub(crate) upto: u64,
    /// Signalled when the index is purged and complete again.
    pub(crate) purged: Receiver<()>,
}

/// State of the purge thread.
pub(crate) struct Purger {
    pub(crate) erasing: ErasureContext,
    pub(crate) shared: Arc<Shared>,
    pub(crate) cold_storage: Arc<ColdStorage>,
    pub(crate) core: Sender<CoreMessage>,
}

impl Purger {
    /// Handles jobs until the channel closes.
    pub(crate) fn work(&self, jobs: &Receiver<PurgeJob>) {
        // The next job waits for the index purges of a failed one.
        let mut rebuilds = Vec::new();
        for PurgeJob { ranges, requests, upto, purged } in jobs {
            rebuilds.push(purged);
            let outcome = self.clean(&ranges, &requests, upto, &mut rebuilds);
            if let Err(failure) = &outcome
                && !self.is_stopping()
            {
                tracing::error!(?failure, "erased events are still in files; the purge will be retried");
            }
            // The core thread outlives this one except during shutdown; the job is then repeated after the restart.
            let _ = self.core.send(CoreMessage::Purged { outcome });
        }
    }

    /// The index is purged concurrently; `rebuilds` signal completion. Returns how many events legal holds preserve in
    /// cold storage only.
    fn clean(
        &self,
        ranges: &[Blocks],
        requests: &[RequestId],
        upto: u64,
        rebuilds: &mut Vec<Receiver<()>>,
    ) -> Result<BTreeMap<RequestId, u64>, WriteFailure> {
        let stopping = || WriteFailure::Io("the node is stopping".to_owned());
        if self.is_stopping() {
            return Err(stopping());
        }
        self.erasing.store.purge(ranges).map_err(|error| failure(&error))?;
        while let Some(purged) = rebuilds.last() {
            if !self.wait(purged) {
                return Err(stopping());
            }
            rebuilds.pop();
        }
        let held = self.cold_storage.erase(requests).map_err(WriteFailure::Io)?;
        self.erasing.erasure_mask.forget(upto);
        let taken = self.erasing.marks.take_upto(upto);
        taken.map(|()| held).map_err(|error| WriteFailure::Io(error.to_string()))
    }

    /// Waits for the index; `false` if the node stops first.
    fn wait(&self, purged: &Receiver<()>) -> bool {
        loop {
            match purged.recv_timeout(POLL_INTERVAL) {
                Ok(()) => return true,
                Err(RecvTimeoutError::Disconnected) => return false,
                Err(RecvTimeoutError::Timeout) if self.is_stopping() => return false,
                Err(RecvTimeoutError::Timeout) => {}
            }
        }
    }

    fn is_stopping(&self) -> bool {
        self.shared.stopped.load(Ordering::Acquire)
    }
}
