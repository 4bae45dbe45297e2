//! Finds the damaged files of the store, and replaces them once nothing depends on their unreadable parts.

use std::time::Duration;

use vigil_crdt::audit::Damage;
use vigil_crdt_rocksdb::{Replacement, RocksStore, ScanPosition};
use vigil_model::Backoff;

use super::Auditor;
use crate::base::clock::Instant;

/// Bytes read in one step. A background scan takes at most five steps a second.
const STEP_BYTES: usize = 2 << 20;
/// The pause after a failed replacement. It doubles with each further one, up to the maximum.
const RETRY_FIRST: Duration = Duration::from_millis(500);
const RETRY_MAX: Duration = Duration::from_secs(300);

/// Reads all files, for damage in superseded rows and in tables that a walk of the logs does not read.
#[derive(Default)]
pub(super) struct FileScan(Option<ScanPosition>);

impl FileScan {
    pub(super) fn begin(&mut self) {
        self.0 = Some(ScanPosition::default());
    }

    /// A scan may take longer than a pass of the scrubber, and must still reach its end.
    pub(super) fn begin_unless_running(&mut self) {
        self.0.get_or_insert_default();
    }

    /// Takes a step. Returns whether a scan was running.
    pub(super) fn step(&mut self, store: &RocksStore) -> bool {
        let Some(from) = &self.0 else { return false };
        self.0 = store.engine().scan_files(from, STEP_BYTES);
        true
    }
}

/// The state of the replacement.
pub(super) struct FileRepair {
    /// The damage for whose repair it waits.
    blocked_by: Vec<Damage>,
    backoff: Backoff,
    retry_at: Instant,
}

impl FileRepair {
    pub(super) fn new() -> FileRepair {
        FileRepair {
            blocked_by: Vec::new(),
            backoff: Backoff::doubling(RETRY_FIRST, RETRY_MAX),
            retry_at: Instant::now(),
        }
    }

    /// Replaces the damaged files if possible. Returns the damage that must be repaired first.
    pub(super) fn replace_if_due(&mut self, auditor: &Auditor) -> Vec<Damage> {
        let is_waiting = self.blocked_by.iter().any(|damage| auditor.tracker.knows(damage));
        if is_waiting || Instant::now() < self.retry_at || auditor.store.engine().damaged_files().is_empty() {
            return Vec::new();
        }
        match auditor.store.replace_damaged_files(&|| auditor.shared.is_stopping()) {
            Ok(Replacement::Done(files)) if files.is_empty() => self.back_off(),
            Ok(Replacement::Done(files)) => {
                tracing::warn!(files = files.join(", "), "replaced damaged files of the store");
                *self = FileRepair::new();
                // A scan skips the rest of a table after its first damaged file.
                auditor.tracker.request_file_scan();
                auditor.publish();
            }
            Ok(Replacement::Blocked(damages)) => {
                if damages == self.blocked_by {
                    self.back_off();
                }
                self.blocked_by.clone_from(&damages);
                return damages;
            }
            Err(error) => {
                tracing::warn!(%error, "cannot replace a damaged file of the store; retrying");
                self.back_off();
            }
        }
        Vec::new()
    }

    fn back_off(&mut self) {
        self.retry_at = Instant::now() + self.backoff.fail();
    }
}
