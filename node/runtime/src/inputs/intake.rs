//! Submits events from sockets and files to the node. It waits while the node cannot write, which applies backpressure
//! to senders and keeps files from being read past what is stored.

use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{Backend, SubmitOptions};
use vigil_ingest::Kubernetes;
use vigil_ingest_tokio::{Intake, NotStored, PodApi, Submitted};
use vigil_model::{Class, Records, Timestamp};
use vigil_node::Refusal;

use super::kubernetes::ApiServer;

/// Maximum backoff between two attempts to submit the same records.
const PAUSE_MAX: Duration = Duration::from_secs(2);

/// Adapts the node for listeners.
pub(super) struct NodeIntake(pub(super) Arc<dyn Backend>);

impl Intake for NodeIntake {
    fn submit(&self, class: Class, records: Records) -> Submitted {
        let backend = Arc::clone(&self.0);
        Box::pin(async move { submit(&*backend, class, records).await })
    }

    fn affordable_connections(&self, allowed: usize) -> usize {
        crate::os::open_files::connections(allowed)
    }

    fn affordable_files(&self) -> usize {
        crate::os::open_files::followed_files()
    }

    fn pod_api(&self, settings: &Kubernetes) -> Option<Box<dyn PodApi>> {
        Some(Box::new(ApiServer::new(settings)))
    }

    fn now(&self) -> Timestamp {
        self.0.now()
    }
}

/// Retries until the records are accepted. Fails only if they never will be.
pub(super) async fn submit(backend: &dyn Backend, class: Class, mut records: Records) -> Result<(), NotStored> {
    let options = SubmitOptions { class, seal_now: false, idempotent: None };
    let mut pause = Duration::from_millis(20);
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
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(PAUSE_MAX);
    }
}
