//! Handles damage: logs it once, repairs it where possible, and rechecks it until it is repaired.

use std::time::Duration;

use vigil_crdt::LogStore;
use vigil_crdt::audit::{Damage, Part};

use super::Auditor;
use crate::base::clock::Instant;
use crate::base::writing::message::CoreMessage;

/// Interval between rechecks of unrepaired damage.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Number of damage entries rechecked at a time.
const RECHECK_BATCH: usize = 256;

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

/// Records and logs new damage, and asks peers for damaged bodies.
pub(super) fn note(auditor: &Auditor, damages: &[Damage]) {
    // Data that was deleted during a read, or repaired since, is not damaged.
    let is_there = |damage: &&Damage| !matches!(auditor.is_gone(damage), Ok(true));
    for damage in damages.iter().filter(is_there).filter(|damage| auditor.tracker.note(damage)) {
        let log = damage.log.map(|log| log.to_string()).unwrap_or_default();
        tracing::error!(log, seq = damage.seq, part = damage.part.name(), why = damage.why, "the log is damaged");
        fetch(auditor, damage);
        auditor.damage_reports.arrived.raise();
    }
}

impl Repairer {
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
        repair_headers(auditor, batch);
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
    let Some(log) = damage.log else { return };
    let Part::Body(class) = damage.part else { return };
    // If the queue is full, the next recheck retries.
    let _ = auditor.core.try_send(CoreMessage::Damaged { log, seq: damage.seq, class });
}

/// Fetches damaged headers, with one request for each run of them.
fn repair_headers(auditor: &Auditor, damages: &[Damage]) {
    let mut previous = None;
    for damage in damages.iter().filter(|damage| damage.part == Part::Header) {
        let Some(log) = damage.log else { continue };
        let continues_run = previous.is_some_and(|(of, seq)| of == log && seq + 1 == damage.seq);
        previous = Some((log, damage.seq));
        if !continues_run && matches!(auditor.is_gone(damage), Ok(false)) && !auditor.shared.is_stopping() {
            auditor.headers.repair(&auditor.store, log, damage.seq);
        }
    }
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
