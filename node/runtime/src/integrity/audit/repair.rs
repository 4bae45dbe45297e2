//! Handles damage: logs it once, repairs it where possible, and rechecks it until it is repaired.

use std::time::{Duration, Instant};

use vigil_crdt::audit::{Damage, Part};

use super::Auditor;
use crate::engine::message::CoreMessage;

/// Interval between rechecks of unrepaired damage.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Number of damage entries rechecked at a time.
const RECHECK_BATCH: usize = 64;

/// Progress of the rechecks.
pub(super) struct Repairer {
    due: Instant,
    next: usize,
}

impl Default for Repairer {
    fn default() -> Repairer {
        Repairer { due: Instant::now(), next: 0 }
    }
}

impl Repairer {
    /// Logs new damage and starts the repairs that are possible.
    pub(super) fn note(&mut self, auditor: &Auditor, damages: Vec<Damage>) {
        let mut rows = Vec::new();
        // Data that was deleted during a read, or repaired since, is not damaged.
        let is_there = |damage: &&Damage| !matches!(auditor.is_gone(damage), Ok(true));
        for damage in damages.iter().filter(is_there).filter(|damage| auditor.tracker.note(damage)) {
            let log = damage.log.map(|log| log.to_string()).unwrap_or_default();
            tracing::error!(log, seq = damage.seq, part = damage.part.name(), why = damage.why, "the log is damaged");
            rows.extend(row_of(damage));
            fetch(auditor, damage);
        }
        repair_rows(auditor, &rows);
    }

    /// Clears repaired damage and retries the repair of the rest.
    pub(super) fn recheck_if_due(&mut self, auditor: &Auditor) {
        if Instant::now() < self.due {
            return;
        }
        self.due = Instant::now() + RECHECK_INTERVAL;
        let open = auditor.tracker.open();
        if self.next >= open.len() {
            self.next = 0;
        }
        let batch = &open[self.next..open.len().min(self.next + RECHECK_BATCH)];
        self.next += batch.len();
        let mut rows = Vec::new();
        for damage in batch {
            match auditor.is_gone(damage) {
                Ok(true) => {
                    auditor.tracker.mark_repaired(damage);
                    tracing::warn!(
                        seq = damage.seq,
                        part = damage.part.name(),
                        "a damaged part of the log is repaired"
                    );
                }
                Ok(false) => {
                    rows.extend(row_of(damage));
                    fetch(auditor, damage);
                }
                Err(error) => tracing::debug!(%error, "cannot check whether damage is repaired"),
            }
        }
        repair_rows(auditor, &rows);
        if auditor.tracker.open().is_empty() {
            auditor.shared.damage.lock().clear();
        }
    }
}

fn row_of(damage: &Damage) -> Option<u64> {
    match damage.part {
        Part::LocalSeq(local_seq) => Some(local_seq),
        _ => None,
    }
}

/// Requests a damaged body from peers. The state machine deduplicates the requests.
fn fetch(auditor: &Auditor, damage: &Damage) {
    let (Some(log), Part::Body(class)) = (damage.log, damage.part) else { return };
    // If the queue is full, the next recheck retries.
    let _ = auditor.core.try_send(CoreMessage::Damaged { log, seq: damage.seq, class });
}

fn repair_rows(auditor: &Auditor, rows: &[u64]) {
    if rows.is_empty() {
        return;
    }
    match auditor.store.repair_local_seqs(rows) {
        Ok(mended) => tracing::warn!(mended, "rebuilt rows of the local sequence"),
        Err(error) => tracing::warn!(%error, "cannot repair rows of the local sequence; retrying"),
    }
}
