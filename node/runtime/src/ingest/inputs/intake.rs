//! Submits events from sockets and files to the node. It waits while the node cannot write, which applies backpressure
//! to senders and keeps files from being read past what is stored.

use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use vigil_backend::{Backend, SubmitOptions};
use vigil_ingest::{Batch, Kubernetes, Transforms};
use vigil_ingest_tokio::{Intake, NotStored, PodApi, Submitted};
use vigil_model::{Backoff, Class, Records, Timestamp};
use vigil_node::Refusal;

use super::kubernetes::ApiServer;
use super::stored_lines::StoredLines;
use crate::base::wait;

/// Maximum backoff between two attempts to submit the same records.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Adapts the node for listeners.
#[derive(Clone)]
pub(super) struct NodeIntake {
    pub(super) backend: Arc<dyn Backend>,
    pub(super) stored_lines: StoredLines,
}

impl NodeIntake {
    async fn store_new(&self, class: Class, records: Records) -> Result<(), NotStored> {
        let records = self.stored_lines.without_stored(records).await;
        if records.is_empty() { Ok(()) } else { submit(&*self.backend, class, records).await }
    }
}

impl Intake for NodeIntake {
    fn submit(&self, class: Class, records: Records) -> Submitted {
        let intake = self.clone();
        Box::pin(async move { intake.store_new(class, records).await })
    }

    fn submit_through(&self, transforms: Transforms, class: Class, records: Records) -> Submitted {
        let intake = self.clone();
        Box::pin(async move {
            let chunks = transform(&*intake.backend, Some(transforms), records).await?;
            try_join_all(chunks.into_iter().map(|records| intake.store_new(class, records))).await.map(drop)
        })
    }

    fn sync(&self) -> Submitted {
        let synced = self.backend.ingest().sync();
        Box::pin(async move { synced.await.map_err(|refusal| NotStored::Refused(refusal.into())) })
    }

    fn affordable_connections(&self, allowed: usize) -> usize {
        crate::base::os::open_files::connections(allowed)
    }

    fn affordable_files(&self) -> usize {
        crate::base::os::open_files::followed_files()
    }

    fn pod_api(&self, settings: &Kubernetes) -> Option<Box<dyn PodApi>> {
        Some(Box::new(ApiServer::new(settings)))
    }

    fn now(&self) -> Timestamp {
        self.backend.now()
    }
}

/// Passes the rest of a batch through the plugins of its source, and waits until it is stored.
pub(crate) async fn store(backend: &dyn Backend, batch: &mut Batch) -> Result<(), NotStored> {
    for records in batch.take_rest() {
        submit_through(backend, batch.transforms(), batch.class(), records).await?;
    }
    Ok(())
}

/// Like [`submit`], but first retries until the plugins have transformed the records.
pub(super) async fn submit_through(
    backend: &dyn Backend,
    transforms: Option<Transforms>,
    class: Class,
    records: Records,
) -> Result<(), NotStored> {
    let chunks = transform(backend, transforms, records).await?;
    try_join_all(chunks.into_iter().map(|records| submit(backend, class, records))).await.map(drop)
}

async fn transform(
    backend: &dyn Backend,
    mut transforms: Option<Transforms>,
    records: Records,
) -> Result<Vec<Records>, NotStored> {
    loop {
        let Some(current) = transforms else { return Ok(vec![records]) };
        match backend.ingest().transform(current.clone(), records.clone()).await {
            Ok(transformed) => return Ok(transformed.chunks),
            Err(Refusal::Busy { retry_after_ms, .. }) => {
                wait::before_retry(Duration::from_millis(retry_after_ms)).await
            }
            Err(refusal) => {
                // The node is stopping, so nobody will see the counters of the source.
                tracing::warn!(
                    events = records.len(),
                    plugins = ?current.plugins(),
                    %refusal,
                    "events that waited for a plugin were not stored; unacknowledged streams lose them"
                );
                return Err(NotStored::Refused(refusal.into()));
            }
        }
        transforms = current.reloaded(&backend.ingest().sources());
    }
}

/// Retries until the records are accepted. Fails only if they never will be.
async fn submit(backend: &dyn Backend, class: Class, mut records: Records) -> Result<(), NotStored> {
    let options = SubmitOptions { class, seal_now: false, idempotent: None };
    let mut backoff = Backoff::doubling(Duration::from_millis(20), PAUSE_MAX);
    loop {
        match backend.ingest().submit(records, options.clone()).await {
            Ok(_) => return Ok(()),
            Err((refusal @ (Refusal::Stopping | Refusal::KeyReused), _)) => {
                return Err(NotStored::Refused(refusal.into()));
            }
            // Retry even if the store fails or the node may not write, so that nothing is lost; senders hold on to the
            // rest.
            Err((_, refused)) => records = refused,
        }
        wait::before_retry(backoff.fail()).await;
    }
}
