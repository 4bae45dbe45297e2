//! Recognises the retry of a request whose first attempt went to another member.
//!
//! Full members copy each other's receipts beside the log, so that they can expire. Such a copy is only a hint: it counts
//! as far as this node can read the events that it lists.

mod attempts;
mod holders;
mod sharing;
mod stored;
mod thaw;

use std::sync::Arc;
use std::time::Duration;

use vigil_backend::{Boxed, Metrics, RetryBackend};
use vigil_crdt::{IdempotencyRow, LogStore, PlacedBlock};
use vigil_model::{Hash, LogId};
use vigil_node::Refusal;

use self::stored::StoredReceipts;
use self::thaw::Thaw;
use crate::base::calls::Calls;
use crate::base::cluster::members::Members;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::index::reader::LogReader;

#[derive(Clone)]
pub(crate) struct Retries {
    /// The log that this process writes.
    log: LogId,
    receipts: Arc<StoredReceipts>,
    store: Arc<dyn LogStore>,
    reader: Arc<LogReader>,
    members: Arc<Members>,
    calls: Calls,
    shared: Arc<Shared>,
    thaw: Arc<Thaw>,
}

impl Retries {
    pub(crate) fn new(foundation: &Foundation, reader: Arc<LogReader>) -> Retries {
        let retries = Retries {
            log: foundation.identity.log,
            receipts: Arc::new(StoredReceipts::open(foundation)),
            store: foundation.store.clone(),
            reader,
            members: foundation.members.clone(),
            calls: foundation.calls.clone(),
            shared: foundation.shared.clone(),
            thaw: Arc::default(),
        };
        sharing::serve(foundation);
        holders::serve(&retries);
        retries
    }
}

impl Subsystem for Retries {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        sharing::start(self.clone(), tasks);
        Ok(())
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let help = "Receipts of idempotent requests that were copied from other members.";
        metrics.counter("vigil_receipts_copied_total", help, self.receipts.copied());
    }
}

impl RetryBackend for Retries {
    fn attempts(
        &self,
        key: Hash,
        request: Vec<u8>,
        own: Option<IdempotencyRow>,
    ) -> Boxed<'static, Result<Vec<IdempotencyRow>, Refusal>> {
        Box::pin(self.clone().find_attempts(key, request, own))
    }

    fn current_log(&self) -> LogId {
        self.log
    }

    fn copies(&self, log: LogId, runs: Vec<PlacedBlock>, wanted: usize, time_limit: Duration) -> Boxed<'static, usize> {
        Box::pin(self.clone().wait_for_copies(log, runs, wanted, time_limit))
    }
}
