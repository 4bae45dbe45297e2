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
use crate::base::wait;

/// Maximum backoff between two attempts to submit the same records.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Adapts the node for listeners.
pub(super) struct NodeIntake(pub(super) Arc<dyn Backend>);

impl Intake for NodeIntake {
    fn submit(&self, class: Class, records: Records) -> Submitted {
        let backend = Arc::clone(&self.0);
        Box::pin(async move { submit(&*backend, class, records).await })
    }

    fn submit_through(&self, transforms: Transforms, class: Class, records: Records) -> Submitted {
        let backend = Arc::clone(&self.0);
        Box::pin(async move { submit_through(&*backend, Some(transforms), class, records).await })
    }

    fn sync(&self) -> Submitted {
        let synced = self.0.ingest().sync();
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
        self.0.now()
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
    mut transforms: Option<Transforms>,
    class: Class,
    records: Records,
) -> Result<(), NotStored> {
    let chunks = loop {
        let Some(current) = transforms else { break vec![records] };
        match backend.ingest().transform(current.clone(), records.clone()).await {
            Ok(transformed) => break transformed.chunks,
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
    };
    try_join_all(chunks.into_iter().map(|records| submit(backend, class, records))).await.map(drop)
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
