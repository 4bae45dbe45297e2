//! Indexes records as events: by the words and values of all their fields, in the partition of their day.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_index::{Posting, TermCollector};
use vigil_model::{Class, Record, Records, Timestamp, Value};
use vigil_query::TimeRange;

use super::{Indexer, Source};
use crate::partition::{PartitionId, Place};
use crate::schema::{BodyDocument, Gauge};

/// Makes one document for each partition that has some of a body's events.
pub(super) struct EventIndexer {
    collector: TermCollector,
    gauge: Arc<Gauge>,
}

impl EventIndexer {
    pub(super) fn new(gauge: Arc<Gauge>) -> EventIndexer {
        EventIndexer { collector: TermCollector::default(), gauge }
    }

    fn document(&mut self, Source { at, local_seq, .. }: Source, records: &[Record<'_>]) -> BodyDocument {
        let mut first = Timestamp::MAX;
        let mut last = Timestamp::MIN;
        for record in records {
            first = first.min(record.time());
            last = last.max(record.time());
        }
        self.collector.add(records.iter().copied());
        let posting = Posting { at, clip: TimeRange::ALL, first, last, rows: records.len() as u32, local_seq };
        BodyDocument::new(&posting, self.collector.take(), &self.gauge)
    }
}

impl Indexer for EventIndexer {
    fn documents(
        &mut self,
        source: Source,
        records: &Records,
        wants: &dyn Fn(PartitionId) -> bool,
    ) -> Vec<(PartitionId, BodyDocument)> {
        let records: Vec<Record<'_>> = records.iter().flatten().collect();
        if source.at.class == Class::Metrics && records.iter().any(is_bound) {
            let document = wants(PartitionId::Odd).then(|| (PartitionId::Odd, self.document(source, &records)));
            return Vec::from_iter(document);
        }
        // Nearly always there is only one place.
        let mut places: BTreeMap<Place, Vec<Record<'_>>> = BTreeMap::new();
        for of_day in records.chunk_by(|a, b| a.time().day() == b.time().day()) {
            places.entry(Place::of(of_day[0].time(), source.sealed)).or_default().extend(of_day);
        }
        let wanted = places.into_iter().filter(|(place, _)| wants(place.partition));
        wanted.map(|(place, records)| (place.partition, self.document(source, &records))).collect()
    }
}

/// Whether a record of metrics marks a body with histories (`docs/internals/formats/metrics.md`). Their samples may be
/// of any day between the body's records, and years of them must not need a directory for each day.
fn is_bound(record: &Record<'_>) -> bool {
    matches!(record.get("__bound__"), Some(Value::Int(_)))
}
