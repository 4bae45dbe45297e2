//! Hands the submissions of all inputs to the core thread.

use std::sync::Arc;

use crossbeam_channel::{Sender, TrySendError};
use tokio::sync::oneshot;
use vigil_backend::{Boxed, IngestBackend, SubmitOptions};
use vigil_crdt::{IdempotencyRow, LogStore};
use vigil_ingest::{Transformed, Transforms};
use vigil_model::{Hash, Records};
use vigil_node::{Receipt, Refusal, Submission, SubmissionId};
use vigil_settings::Sync;

use super::message::CoreMessage;
use crate::base::clock;
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;
use crate::base::task::blocking;

/// How long a client should wait when the queue of the core thread is full.
const CORE_BUSY_RETRY_MS: u64 = 100;
/// A sender is not told the cause, in which the plugin may quote the events of others.
const PLUGIN_UNAVAILABLE: Refusal =
    Refusal::Busy { reason: "a plugin of this source is unavailable (see `vigil plugin list`)", retry_after_ms: 1_000 };

pub(crate) struct Ingest {
    core: Sender<CoreMessage>,
    store: Arc<dyn LogStore>,
    shared: Arc<Shared>,
    sync: Sync,
}

impl Ingest {
    pub(crate) fn new(foundation: &Foundation) -> Ingest {
        Ingest {
            core: foundation.admin.core.clone(),
            store: foundation.store.clone(),
            shared: foundation.shared.clone(),
            sync: foundation.settings.storage.sync,
        }
    }
}

impl IngestBackend for Ingest {
    fn submit(&self, records: Records, options: SubmitOptions) -> Boxed<'static, Result<Receipt, (Refusal, Records)>> {
        let (reply, answer) = oneshot::channel();
        let submission = Box::new(Submission {
            id: SubmissionId(0),
            class: options.class,
            records: records.len() as u32,
            bytes: records.bytes().len() as u32,
            seal_now: options.seal_now,
            idempotent: options.idempotent,
        });
        let sent = self.core.try_send(CoreMessage::Submit { submission, records, reply });
        Box::pin(async move {
            match sent {
                Ok(()) => answer.await.unwrap_or_else(|_| Err((Refusal::Stopping, Records::new()))),
                Err(TrySendError::Full(CoreMessage::Submit { records, .. })) => Err((core_busy(), records)),
                Err(_) => Err((Refusal::Stopping, Records::new())),
            }
        })
    }

    fn transform(&self, transforms: Transforms, records: Records) -> Boxed<'static, Result<Transformed, Refusal>> {
        let shared = Arc::clone(&self.shared);
        Box::pin(async move {
            let transformed = shared.plugins.transform(&transforms, records, clock::now()).await;
            transformed.map_err(|_| if shared.is_stopping() { Refusal::Stopping } else { PLUGIN_UNAVAILABLE })
        })
    }

    fn acknowledged_is_durable(&self) -> bool {
        self.sync == Sync::Always
    }

    fn sync(&self) -> Boxed<'static, Result<(), Refusal>> {
        if self.acknowledged_is_durable() {
            return Box::pin(async { Ok(()) });
        }
        let store = self.store.clone();
        Box::pin(async move {
            let synced = blocking(move || store.sync()).await;
            let synced = synced.map_err(|error| Refusal::Store(error.to_string()))?;
            synced.map_err(|error| Refusal::Store(error.to_string()))
        })
    }

    fn idempotency(&self, key: Hash) -> Boxed<'static, Result<Option<IdempotencyRow>, Refusal>> {
        let store = self.store.clone();
        Box::pin(async move {
            let read = blocking(move || store.idempotency(&key)).await;
            let read = read.map_err(|error| Refusal::Store(error.to_string()))?;
            read.map_err(|error| Refusal::Store(error.to_string()))
        })
    }

    fn sources(&self) -> Arc<vigil_ingest::Sources> {
        Arc::clone(&self.shared.sources.read())
    }
}

fn core_busy() -> Refusal {
    Refusal::Busy { reason: "the queue of submissions is full", retry_after_ms: CORE_BUSY_RETRY_MS }
}
