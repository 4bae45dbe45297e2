//! Writes erasure receipts, which state what this node did for each request.
//!
//! A receipt is written once the bytes are gone. One that turns out to be wrong is corrected while the remaining events
//! are destroyed: a durable receipt that does not account for every event makes this node process the request again,
//! even after a crash.

use vigil_crdt::control::{Entry, Op};
use vigil_model::RequestId;

use crate::clock::Elapsed;
use crate::effect::{Effect, Effects};
use crate::limits::RECEIPTS_AT_ONCE_MAX;
use crate::logs::Placement;
use crate::node::Node;

/// Milliseconds after which a receipt that did not become durable is written again.
const AGAIN_MS: u64 = 10_000;

/// The event counts in a receipt.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Counts {
    pub(super) destroyed: u64,
    pub(super) absent: u64,
    pub(super) held: u64,
}

/// A receipt that is not durable yet.
#[derive(Debug)]
pub(super) struct UnwrittenReceipt {
    pub(super) counts: Counts,
    /// When to write it, or to write it again.
    pub(super) write_at: Elapsed,
}

impl Counts {
    fn accounted(self) -> u64 {
        self.destroyed.saturating_add(self.absent).saturating_add(self.held)
    }
}

impl Node {
    /// Returns the counts in this node's receipt for a request.
    fn receipt(&self, request: &RequestId) -> Option<Counts> {
        let receipt = self.own_receipt(request)?;
        Some(Counts { destroyed: receipt.destroyed, absent: receipt.absent, held: receipt.held })
    }

    /// Handles the discovery that `left` events that this node's receipt reports as destroyed are still in the log.
    pub(crate) fn erasure_undone(&mut self, request: RequestId, left: u64) {
        assert!(left > 0, "a receipt that is true needs no correction");
        let Some(recorded) = self.receipt(&request) else { return };
        if self.erasing.is_under_way(&request) {
            return;
        }
        // The corrected receipt no longer accounts for these events. They come off the destroyed ones first.
        let beyond_destroyed = left.saturating_sub(recorded.destroyed);
        let counts = Counts {
            destroyed: recorded.destroyed.saturating_sub(left),
            absent: recorded.absent.saturating_sub(beyond_destroyed),
            held: recorded.held,
        };
        self.erasing.unwritten_receipts.insert(request, UnwrittenReceipt { counts, write_at: self.clock.elapsed() });
        // Schedule immediately: on a full disk no receipt can be written, but events can be destroyed.
        self.erasing.want(request);
    }

    /// Marks the receipts in a newly durable block as written, regardless of which of several wins by timestamp, since
    /// the clock may have been set back.
    pub(crate) fn on_receipts_written(&mut self, place: &Placement, control: &[Entry]) {
        if place.from.is_some() {
            return;
        }
        for entry in control {
            let Op::Erased { request, destroyed, absent, held } = &entry.record.op else { continue };
            let recorded = Counts { destroyed: *destroyed, absent: *absent, held: *held };
            if self.erasing.unwritten_receipts.get(request).is_some_and(|receipt| receipt.counts == recorded) {
                self.erasing.unwritten_receipts.remove(request);
            }
            let events = self.control.erasures().request(request).map_or(0, |known| known.events());
            // A correction may become durable after the work is done, and is then itself outdated.
            let follows = self.erasing.is_under_way(request) || self.erasing.unwritten_receipts.contains_key(request);
            if recorded.accounted() < events && !follows {
                self.erasing.want(*request);
            }
        }
    }

    /// Returns when the next receipt is to be written; never while this node's records would not count.
    pub(super) fn receipts_due_at(&self) -> Option<Elapsed> {
        let earliest = self.erasing.unwritten_receipts.values().map(|receipt| receipt.write_at).min()?;
        self.own_records_count().then_some(earliest)
    }

    /// Writes the receipts that are due, unless an identical one is durable.
    pub(super) fn write_receipts(&mut self, effects: &mut Effects) {
        let now = self.clock.elapsed();
        let mut unwritten = std::mem::take(&mut self.erasing.unwritten_receipts);
        let is_known = |id: &RequestId| self.control.erasures().request(id).is_some();
        unwritten.retain(|id, receipt| is_known(id) && self.receipt(id) != Some(receipt.counts));
        if self.own_records_count() {
            let due = unwritten.iter_mut().filter(|(_, receipt)| receipt.write_at <= now);
            for (id, receipt) in due.take(RECEIPTS_AT_ONCE_MAX) {
                receipt.write_at = now.plus_millis(AGAIN_MS);
                let Counts { destroyed, absent, held } = receipt.counts;
                effects.push(Effect::Author(Box::new(Op::Erased { request: *id, destroyed, absent, held })));
            }
        }
        self.erasing.unwritten_receipts = unwritten;
    }
}
