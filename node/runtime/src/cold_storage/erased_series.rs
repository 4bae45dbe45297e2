//! Finds the samples and exemplars in cold storage whose definitions an erasure took before they were known to it.

use std::ops::Range;

use vigil_crdt::LogStore;
use vigil_crdt::control::{ColdObject, Request};
use vigil_metrics::erasure::OrphanSweep;
use vigil_metrics::rows::numbering_of_body;
use vigil_model::{BlockRef, Class, ClassSet, EventId, LogId, Records};

/// Reads the bodies of metrics of each log in ascending order.
pub(super) struct ColdOrphans<'a> {
    store: &'a dyn LogStore,
    open: Option<OpenNumbering>,
}

struct OpenNumbering {
    log: LogId,
    first_seq: u64,
    /// Every body of the numbering before this seq was read.
    read_until: u64,
    sweep: OrphanSweep<'static>,
}

impl<'a> ColdOrphans<'a> {
    pub(super) fn new(store: &'a dyn LogStore) -> ColdOrphans<'a> {
        ColdOrphans { store, open: None }
    }

    /// Returns the batches of a body that have no series, if `request` names records of their numbering.
    pub(super) fn add(
        &mut self,
        object: &ColdObject,
        seq: u64,
        records: &Records,
        request: Option<&Request>,
    ) -> Vec<EventId> {
        let log = object.log;
        let open = self.open.take().filter(|open| open.log == log);
        let Some(first_seq) = numbering_of_body(records).or(open.as_ref().map(|open| open.first_seq)) else {
            return Vec::new();
        };
        let new = || OpenNumbering { log, first_seq, read_until: first_seq, sweep: OrphanSweep::new(&[]) };
        let open = self.open.insert(open.filter(|open| open.first_seq == first_seq).unwrap_or_else(new));
        // An object has every body of its range, so only one before it can have been skipped.
        if may_have_series(self.store, &log, open.read_until..object.from) {
            return Vec::new();
        }
        open.read_until = open.read_until.max(seq + 1);
        let orphans = open.sweep.add(log, seq, records);
        let names = |request: &Request| request.touches(&log, first_seq..seq + 1, ClassSet::one(Class::Metrics));
        if request.is_some_and(names) { orphans } else { Vec::new() }
    }
}

/// Whether any of these blocks has a body of metrics, or is unknown.
fn may_have_series(store: &dyn LogStore, log: &LogId, mut seqs: Range<u64>) -> bool {
    seqs.any(|seq| {
        let signed = store.log_number(log).and_then(|log| store.header(BlockRef { log, seq }).ok()?);
        signed.is_none_or(|signed| signed.header.body(Class::Metrics).is_some())
    })
}
