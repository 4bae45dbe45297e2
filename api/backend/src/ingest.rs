//! The interface through which inputs submit events.

use std::sync::Arc;
use std::time::Duration;

use vigil_crdt::{IdempotencyRow, PlacedBlock};
use vigil_ingest::{Transformed, Transforms};
use vigil_model::{Class, Hash, LogId, Records};
use vigil_node::{Idempotent, Receipt, Refusal};

use crate::Boxed;

/// Options for submitting records.
#[derive(Clone, Debug)]
pub struct SubmitOptions {
    /// The class of the records.
    pub class: Class,
    /// Do not wait for the seal interval.
    pub seal_now: bool,
    /// Set when the request carries an idempotency key.
    pub idempotent: Option<Idempotent>,
}

/// Takes in events.
pub trait IngestBackend: Send + Sync {
    /// Submits records. Resolves when they are committed, or returns them with the reason if they are refused.
    fn submit(&self, records: Records, options: SubmitOptions) -> Boxed<'static, Result<Receipt, (Refusal, Records)>>;

    /// Passes records through the plugins of their source. While one fails, the node is [`Refusal::Busy`].
    fn transform(&self, transforms: Transforms, records: Records) -> Boxed<'static, Result<Transformed, Refusal>>;

    /// Returns whether records are on disk once [`Self::submit`] accepts them. False if the node syncs later
    /// (`storage.sync: interval`): a machine crash can then still lose them, and receipts must not claim otherwise.
    fn acknowledged_is_durable(&self) -> bool {
        true
    }

    /// Resolves once all that [`Self::submit`] has accepted is on disk.
    fn sync(&self) -> Boxed<'static, Result<(), Refusal>> {
        Box::pin(async { Ok(()) })
    }

    /// Looks up the row stored under an idempotency key.
    fn idempotency(&self, key: Hash) -> Boxed<'static, Result<Option<IdempotencyRow>, Refusal>>;

    /// Returns all sources according to the current settings.
    fn sources(&self) -> Arc<vigil_ingest::Sources>;
}

/// Knows what the earlier attempts of a request have stored, wherever they were made.
pub trait RetryBackend: Send + Sync {
    /// Returns the attempts that together hold the start of a request, in its order. A retry continues the last.
    ///
    /// `request` is the prefix of [`IdempotencyRow::body`] that identifies the request, and `own` is this node's row.
    fn attempts(
        &self,
        key: Hash,
        request: Vec<u8>,
        own: Option<IdempotencyRow>,
    ) -> Boxed<'static, Result<Vec<IdempotencyRow>, Refusal>>;

    /// Returns the log that this process writes.
    fn current_log(&self) -> LogId;

    /// Like [`crate::ReplicationBackend::copies`], for any other log: counts the holders beyond the first.
    fn copies(&self, log: LogId, runs: Vec<PlacedBlock>, wanted: usize, time_limit: Duration) -> Boxed<'static, usize>;
}
