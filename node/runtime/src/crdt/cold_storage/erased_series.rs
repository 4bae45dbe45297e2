//! Searches the archived metrics of one log for the series of an erasure.

use vigil_crdt::control::{ColdObject, Request};
use vigil_crdt::{LogStore, StoreError};
use vigil_metrics::erasure::{ArchiveSweep, LocalBodies, LocalBody, Orphan};
use vigil_model::{BlockRef, Class, ClassSet, EventId, LogId, Records};
use vigil_query::Query;

pub(super) struct ArchivedSeries<'a>(ArchiveSweep<Disk<'a>>);

struct Disk<'a>(&'a dyn LogStore);

impl<'a> ArchivedSeries<'a> {
    pub(super) fn new(query: &Query, log: LogId, store: &'a dyn LogStore) -> ArchivedSeries<'a> {
        ArchivedSeries(ArchiveSweep::new(query, log, Disk(store)))
    }

    pub(super) fn add(&mut self, object: &ColdObject, seq: u64, records: &Records) -> Result<(), StoreError> {
        self.0.add(object.from, seq, records)
    }

    /// Returns the records of the matching series, and the batches whose definitions `request` may have taken already.
    pub(super) fn finish(self, request: Option<&Request>) -> Result<Vec<EventId>, StoreError> {
        let mut matches = self.0.finish()?;
        for Orphan { id, numbering } in matches.orphans {
            let metrics = ClassSet::one(Class::Metrics);
            if request.is_some_and(|request| request.touches(&id.log, numbering..id.seq + 1, metrics)) {
                matches.ids.push(id);
            }
        }
        Ok(matches.ids)
    }
}

impl LocalBodies for Disk<'_> {
    type Error = StoreError;

    #[expect(clippy::disallowed_methods, reason = "the caller reads the other bodies from cold storage")]
    fn read(&self, log: LogId, seq: u64) -> Result<LocalBody, StoreError> {
        let Some(log) = self.0.log_number(&log) else { return Ok(LocalBody::UnknownBlock) };
        let block = BlockRef { log, seq };
        let Some(signed) = self.0.header(block)? else { return Ok(LocalBody::UnknownBlock) };
        if signed.header.body(Class::Metrics).is_none() {
            return Ok(LocalBody::NoMetrics);
        }
        let body = self.0.body(block, Class::Metrics)?;
        Ok(body.map_or(LocalBody::Absent, |(_, records)| LocalBody::Stored(records)))
    }
}
