//! Hides erased events from queries until neither the log nor the index has them.
//!
//! Hiding happens in memory and is immediate. The index still has the bodies' old counts, so a body with hidden events
//! is always read, as rows, and its hidden events are skipped.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::{Mutex, RwLock};
use vigil_index::Posting;
use vigil_model::{BlockRef, BodyRef, Class, Records, RequestId, Timestamp};
use vigil_node::HiddenEvents;
use vigil_query::TimeRange;

/// Hides events from queries.
#[derive(Default)]
pub struct ErasureMask {
    events: RwLock<Arc<HiddenEvents>>,
    /// Requests whose local events are all hidden, with their event counts at that time.
    requests: Mutex<BTreeMap<RequestId, u64>>,
    span_changes: AtomicU64,
}

/// Some events of one body.
pub struct BodyEvents {
    pub block: BlockRef,
    pub class: Class,
    /// Offsets in ascending order.
    pub offsets: Vec<u32>,
    /// The earliest event time of the body.
    pub first: Timestamp,
    /// The latest event time of the body.
    pub last: Timestamp,
}

impl ErasureMask {
    /// Returns the currently hidden events. A query must take this snapshot before it reads anything else.
    pub fn events(&self) -> Arc<HiddenEvents> {
        self.events.read().clone()
    }

    /// Counts how often spans were hidden or brought back. What was computed from spans is valid until it grows.
    pub fn span_changes(&self) -> u64 {
        self.span_changes.load(Ordering::SeqCst)
    }

    fn note_change(&self, class: Class) {
        if class == Class::Traces {
            self.span_changes.fetch_add(1, Ordering::SeqCst);
        }
    }

    /// Hides events that are to be destroyed.
    pub fn hide(&self, events: &[BodyEvents]) {
        let mut hidden = self.events.write();
        let hidden = Arc::make_mut(&mut hidden);
        for it in events.iter().filter(|it| !it.offsets.is_empty()) {
            hidden.hide((it.block, it.class), (it.first, it.last), &it.offsets);
            self.note_change(it.class);
        }
    }

    /// Hides events that have just been destroyed, until [`ErasureMask::forget`] is called for their batch.
    pub fn destroy(&self, it: &BodyEvents, batch: u64) {
        let mut hidden = self.events.write();
        Arc::make_mut(&mut hidden).destroy((it.block, it.class), (it.first, it.last), &it.offsets, batch);
        self.note_change(it.class);
    }

    /// Unhides events that a legal hold protects from destruction.
    pub fn keep(&self, block: BlockRef, class: Class, offsets: &[u32]) {
        if !offsets.is_empty() {
            Arc::make_mut(&mut self.events.write()).keep((block, class), offsets);
            self.note_change(class);
        }
    }

    /// Drops the batches up to `batch`, whose events are gone from both index and log.
    pub fn forget(&self, batch: u64) {
        Arc::make_mut(&mut self.events.write()).forget(batch);
    }

    /// Records that a request with this number of events is fully hidden.
    pub fn note(&self, request: RequestId, events: u64) {
        self.requests.lock().insert(request, events);
    }

    /// Returns whether all local events of a request with this number of events are or were hidden.
    pub fn hides(&self, request: &RequestId, events: u64) -> bool {
        // A request that names no events is never noted, because there is nothing to hide.
        let hidden = self.requests.lock().get(request).copied().unwrap_or(0);
        hidden >= events
    }
}

/// Makes the postings of bodies with hidden events cover the whole body, without a count of rows.
pub fn read_whole(events: &HiddenEvents, found: &mut [Posting]) {
    for posting in found {
        if let Some(hidden) = events.of(posting.at.block, posting.at.class) {
            *posting = Posting::unindexed(posting.at, posting.local_seq, TimeRange::ALL, (hidden.first, hidden.last));
        }
    }
}

/// Returns the records of a body without its hidden events.
pub fn masked(events: &HiddenEvents, at: BodyRef, records: Arc<Records>) -> Arc<Records> {
    let Some(hidden) = events.of(at.block, at.class) else { return records };
    Arc::new(records.erase(&hidden.offsets().collect::<Vec<_>>()))
}

#[cfg(test)]
mod tests {
    use vigil_model::{LogNumber, RecordBuilder, Value};

    use super::*;

    fn block(seq: u64) -> BlockRef {
        BlockRef { log: LogNumber(1), seq }
    }

    fn at(seq: u64) -> BodyRef {
        BodyRef { block: block(seq), class: Class::Logs }
    }

    fn events(seq: u64, offsets: &[u32]) -> BodyEvents {
        let first = Timestamp(seq as i64);
        let last = Timestamp(seq as i64 + 9);
        BodyEvents { block: block(seq), class: Class::Logs, offsets: offsets.to_vec(), first, last }
    }

    #[test]
    fn nobody_waits_for_a_request_without_events_to_be_hidden() {
        let erasure_mask = ErasureMask::default();
        let request = RequestId([7; 16]);
        assert!(erasure_mask.hides(&request, 0));
        assert!(!erasure_mask.hides(&request, 1));
    }

    #[test]
    fn a_body_with_something_hidden_is_read_whole() {
        let erasure_mask = ErasureMask::default();
        erasure_mask.hide(&[events(1, &[3])]);
        let clip = TimeRange { from: Timestamp(2), to: Timestamp(5) };
        let part = |seq| Posting { at: at(seq), clip, first: clip.from, last: Timestamp(4), rows: 9, local_seq: seq };
        let mut found = [part(1), part(2)];
        read_whole(&erasure_mask.events(), &mut found);
        let whole = Posting { clip: TimeRange::ALL, first: Timestamp(1), last: Timestamp(10), rows: 0, ..part(1) };
        assert_eq!(found, [whole, part(2)]);
    }

    #[test]
    fn a_body_is_shown_without_what_is_hidden() {
        let mut records = Records::new();
        let mut builder = RecordBuilder::new();
        for n in 0..4 {
            builder.clear();
            builder.push("n", Value::Int(n));
            records.push(&mut builder, Timestamp(n), false).expect("small");
        }
        let records = Arc::new(records);
        let erasure_mask = ErasureMask::default();
        erasure_mask.hide(&[events(1, &[0, 2, 14])]);
        let hidden = erasure_mask.events();
        let seen = masked(&hidden, at(1), records.clone());
        let left: Vec<bool> = seen.iter().map(|record| record.is_some()).collect();
        assert_eq!(left, [false, true, false, true]);
        assert_eq!(masked(&hidden, at(2), records.clone()), records);
    }
}
