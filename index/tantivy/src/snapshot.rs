//! Snapshots of the index that any thread can query.

use std::sync::Arc;

use tantivy::SegmentReader;
use tantivy::columnar::Column;
use vigil_index::{Posting, Postings, Prune, SourceError, Supervisor};
use vigil_model::{Class, ClassSet};
use vigil_query::TimeRange;

use crate::IndexError;
use crate::lookup::Lookup;
use crate::partition::PartitionId;
use crate::reach::Reach;
use crate::readers::Readers;
use crate::schema::{self, column};
use crate::segment::OpenSegment;

/// A snapshot of the index. Its results stay the same while it is held, except for bodies that are purged in the
/// meantime.
///
/// As [`Postings`], it covers the blocks that every partition has indexed. While some partitions are being rebuilt, the
/// others cover more; see [`PartitionSnapshot::within_reach`].
pub struct PartitionSnapshot {
    reach: Reach,
    /// All queryable partitions, newest first, with the classes that each may hold.
    partitions: Vec<(PartitionId, ClassSet)>,
    readers: Arc<Readers>,
}

impl PartitionSnapshot {
    pub(crate) fn new(
        readers: &Arc<Readers>,
        reach: Reach,
        classes: impl Fn(&PartitionId) -> ClassSet,
    ) -> PartitionSnapshot {
        let partitions = readers.partitions().iter().rev().map(|id| (*id, classes(id))).collect();
        PartitionSnapshot { reach, partitions, readers: readers.clone() }
    }

    /// Test oracle: returns the number of partitions.
    pub fn partition_count(&self) -> usize {
        self.partitions.len()
    }

    /// Returns what [`PartitionSnapshot::within_reach`] covers.
    pub fn reach(&self) -> &Reach {
        &self.reach
    }

    /// Like [`Postings::postings`], but queries each partition as far as it is complete. The caller must cover the gaps
    /// of partitions being rebuilt. Once the query is stopped, the remaining segments are skipped.
    pub fn within_reach(
        &self,
        prune: &Prune,
        class: Class,
        time: &TimeRange,
        supervisor: &Supervisor,
    ) -> Result<Vec<Posting>, SourceError> {
        self.ask(&Search { prune, class, time, supervisor }, &|partition| self.reach.of(partition))
    }

    fn ask(&self, search: &Search<'_>, upto: &dyn Fn(PartitionId) -> u64) -> Result<Vec<Posting>, SourceError> {
        let mut found = Vec::new();
        if *search.prune == Prune::Nothing {
            return Ok(found);
        }
        for (partition, classes) in self.partitions.iter().filter(|(partition, _)| partition.overlaps(search.time)) {
            let upto = upto(*partition);
            if upto > 0 && classes.has(search.class) && !search.supervisor.is_stopped() {
                match self.of_partition(*partition, search, upto, &mut found) {
                    Err(_) if self.readers.is_retired(*partition) => {}
                    searched => searched?,
                }
            }
        }
        Ok(found)
    }

    fn of_partition(
        &self,
        partition: PartitionId,
        search: &Search<'_>,
        upto: u64,
        found: &mut Vec<Posting>,
    ) -> Result<(), IndexError> {
        for segment in self.readers.segments(partition)?.iter().take_while(|_| !search.supervisor.is_stopped()) {
            search.of_segment(segment, upto, found).map_err(IndexError::partition(partition))?;
        }
        Ok(())
    }
}

/// The parameters of a partition lookup.
struct Search<'a> {
    prune: &'a Prune,
    class: Class,
    time: &'a TimeRange,
    supervisor: &'a Supervisor,
}

impl Search<'_> {
    fn of_segment(&self, segment: &OpenSegment, upto: u64, found: &mut Vec<Posting>) -> tantivy::Result<()> {
        let columns = segment.columns()?;
        if !columns.may_overlap(self.time) {
            return Ok(());
        }
        let lookup = Lookup::new(segment, self.prune)?;
        let documents = lookup.candidates().iter().map(|document| document as u32);
        let documents: Vec<u32> = documents.filter(|document| !segment.reader.is_deleted(*document)).collect();
        let mut candidates = Vec::new();
        columns.each_posting(&documents, |document, posting| {
            // A partition may be ahead of the snapshot; the caller's in-memory buffer has those blocks.
            if posting.local_seq <= upto
                && posting.at.class == self.class
                && self.time.overlaps(posting.first, posting.last)
            {
                candidates.push((document, posting));
            }
        })?;
        lookup.add_passing(segment, &candidates, found)
    }
}

impl Postings for PartitionSnapshot {
    fn postings(&self, prune: &Prune, class: Class, time: &TimeRange) -> Result<Vec<Posting>, SourceError> {
        let local_seq = self.local_seq();
        self.ask(&Search { prune, class, time, supervisor: &Supervisor::default() }, &|_| local_seq)
    }

    fn local_seq(&self) -> u64 {
        self.reach.every
    }

    fn partitions(&self, time: &TimeRange) -> (u64, u64) {
        let pruned = self.partitions.iter().filter(|(partition, _)| !partition.overlaps(time)).count();
        (self.partitions.len() as u64, pruned as u64)
    }
}

/// The columns of a segment.
pub(crate) struct Columns([Column<u64>; column::ALL.len()]);

impl Columns {
    pub(crate) fn open(segment: &SegmentReader) -> tantivy::Result<Columns> {
        let fast = segment.fast_fields();
        let [log, seq, body, first, last, local_seq] = column::ALL;
        Ok(Columns([
            fast.u64(log)?,
            fast.u64(seq)?,
            fast.u64(body)?,
            fast.u64(first)?,
            fast.u64(last)?,
            fast.u64(local_seq)?,
        ]))
    }

    fn may_overlap(&self, time: &TimeRange) -> bool {
        let [.., first, last, _] = &self.0;
        schema::ordered(time.from) <= last.max_value() && first.min_value() <= schema::ordered(time.to)
    }

    pub(crate) fn posting(&self, document: u32) -> tantivy::Result<Posting> {
        decode(document, self.0.each_ref().map(|column| column.first(document)))
    }

    /// Like [`Columns::posting`], but faster for many documents.
    fn each_posting(&self, documents: &[u32], mut visit: impl FnMut(u32, Posting)) -> tantivy::Result<()> {
        const BATCH: usize = 64;
        for batch in documents.chunks(BATCH) {
            let mut values = [[None; BATCH]; column::ALL.len()];
            for (column, values) in self.0.iter().zip(&mut values) {
                column.first_vals(batch, &mut values[..batch.len()]);
            }
            for (n, document) in batch.iter().enumerate() {
                visit(*document, decode(*document, std::array::from_fn(|column| values[column][n]))?);
            }
        }
        Ok(())
    }
}

#[inline]
fn decode(document: u32, values: [Option<u64>; column::ALL.len()]) -> tantivy::Result<Posting> {
    schema::posting(values.map(|value| value.unwrap_or(u64::MAX)))
        .ok_or_else(|| tantivy::TantivyError::InternalError(format!("document {document} has no columns")))
}
