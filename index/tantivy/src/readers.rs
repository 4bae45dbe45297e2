//! Keeps the segments of recently queried partitions open.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, RwLock};
use tantivy::directory::{Directory, META_LOCK};
use tantivy::{Index, Segment};
use vigil_index::Posting;

use crate::IndexError;
use crate::partition::PartitionId;
use crate::segment::OpenSegment;

/// Maximum number of partitions open for reading at once: four months of days.
const READERS_MAX: usize = 128;
/// How long a partition stays open without being read. If it is encrypted, its dictionaries are in memory meanwhile.
const IDLE_MAX: Duration = Duration::from_secs(5 * 60);

/// The segments of a partition as of one commit or merge.
type Segments = Arc<[Arc<OpenSegment>]>;

/// Partition readers, opened on demand and closed when idle.
pub(crate) struct Readers {
    indexes: RwLock<BTreeMap<PartitionId, Index>>,
    /// Partitions that were removed because they held only dropped bodies. Older snapshots still list them.
    retired: RwLock<BTreeSet<PartitionId>>,
    /// The open partitions, with the time of their last use.
    open: Mutex<BTreeMap<PartitionId, (Instant, Segments)>>,
}

impl Readers {
    pub(crate) fn new(indexes: BTreeMap<PartitionId, Index>) -> Readers {
        Readers { indexes: RwLock::new(indexes), retired: RwLock::default(), open: Mutex::default() }
    }

    /// Registers a partition and makes its commits visible.
    pub(crate) fn refresh(&self, partition: PartitionId, index: &Index) -> Result<(), IndexError> {
        self.indexes.write().entry(partition).or_insert_with(|| index.clone());
        self.retired.write().remove(&partition);
        if let Some((_, segments)) = self.open.lock().get_mut(&partition) {
            *segments = open_segments(index, segments).map_err(IndexError::partition(partition))?;
        }
        Ok(())
    }

    /// Closes the partitions that have not been read for [`IDLE_MAX`].
    pub(crate) fn close_idle(&self, now: Instant) {
        self.open.lock().retain(|_, (used, _)| now.duration_since(*used) < IDLE_MAX);
    }

    /// Drops a partition, after which no snapshot can query it.
    pub(crate) fn forget(&self, partition: PartitionId) {
        self.indexes.write().remove(&partition);
        self.open.lock().remove(&partition);
    }

    /// Drops a partition, after which snapshots find nothing in it.
    pub(crate) fn retire(&self, partition: PartitionId) {
        self.retired.write().insert(partition);
        self.forget(partition);
    }

    pub(crate) fn is_retired(&self, partition: PartitionId) -> bool {
        self.retired.read().contains(&partition)
    }

    /// Returns the queryable partitions in ascending order.
    pub(crate) fn partitions(&self) -> Vec<PartitionId> {
        self.indexes.read().keys().copied().collect()
    }

    /// Visits every posting of a partition, including deleted ones whose segment has not been rewritten yet.
    pub(crate) fn each_posting(
        &self,
        partition: PartitionId,
        visit: &mut dyn FnMut(&Posting),
    ) -> Result<(), IndexError> {
        for segment in self.segments(partition)?.iter() {
            let columns = segment.columns().map_err(IndexError::partition(partition))?;
            for document in 0..segment.reader.max_doc() {
                visit(&columns.posting(document).map_err(IndexError::partition(partition))?);
            }
        }
        Ok(())
    }

    /// Returns the segments of a partition, opening them if necessary.
    pub(crate) fn segments(&self, partition: PartitionId) -> Result<Segments, IndexError> {
        let mut open = self.open.lock();
        if let Some((used, segments)) = open.get_mut(&partition) {
            *used = Instant::now();
            return Ok(segments.clone());
        }
        let indexes = self.indexes.read();
        let index = indexes.get(&partition).ok_or_else(|| IndexError::Gone { partition: partition.to_string() })?;
        let segments = open_segments(index, &[]).map_err(IndexError::partition(partition))?;
        if open.len() == READERS_MAX {
            // A longer search visits them in turn, and would close each just before it is needed again if the oldest went.
            let newest = open.iter().max_by_key(|(_, (used, _))| *used).map(|(partition, _)| *partition);
            open.remove(&newest.expect("there are more than none"));
        }
        open.insert(partition, (Instant::now(), segments.clone()));
        Ok(segments)
    }
}

/// Opens the committed segments, reusing those in `open` that have not changed. Tantivy's `IndexReader` would open all
/// of them again after each commit, at a cost that grows with the partition.
fn open_segments(index: &Index, open: &[Arc<OpenSegment>]) -> tantivy::Result<Segments> {
    // Keeps a finished merge from deleting the listed segments.
    let _lock = index.directory().acquire_lock(&META_LOCK)?;
    let reader = |segment: &Segment| {
        let version = (segment.id(), segment.meta().delete_opstamp());
        let same = open.iter().find(|it| (it.reader.segment_id(), it.reader.delete_opstamp()) == version);
        same.cloned().map_or_else(|| OpenSegment::open(segment).map(Arc::new), Ok)
    };
    index.searchable_segments()?.iter().map(reader).collect()
}

#[cfg(test)]
mod tests {
    use tantivy::{IndexWriter, TantivyDocument, Term};

    use super::*;
    use crate::partition;
    use crate::schema::TERMS;

    fn add(writer: &IndexWriter, term: &[u8]) {
        let mut document = TantivyDocument::new();
        document.add_bytes(TERMS, term);
        writer.add_document(document).expect("the writer runs");
    }

    #[test]
    fn only_new_and_changed_segments_are_opened_after_a_commit() {
        let root = tempfile::tempdir().expect("a temporary directory");
        let id = PartitionId::Odd;
        let index = partition::create(id, root.path(), None).expect("the disk is sound");
        let mut writer: IndexWriter = index.writer_with_num_threads(1, 15 << 20).expect("memory");
        let readers = Readers::new(BTreeMap::new());
        let commit = |writer: &mut IndexWriter| {
            writer.commit().expect("the disk is sound");
            readers.refresh(id, &index).expect("readable");
            readers.segments(id).expect("readable")
        };
        let terms = |segment: &OpenSegment| segment.reader.inverted_index(TERMS).expect("readable");
        add(&writer, b"a");
        add(&writer, b"b");
        let first = terms(&commit(&mut writer)[0]);

        add(&writer, b"c");
        let reused = commit(&mut writer).iter().filter(|segment| Arc::ptr_eq(&terms(segment), &first)).count();
        assert_eq!(reused, 1);

        writer.delete_term(Term::from_field_bytes(TERMS, b"a"));
        assert_eq!(commit(&mut writer).iter().map(|it| it.reader.num_docs()).sum::<u32>(), 2);
    }

    #[test]
    fn a_partition_is_closed_when_idle() {
        let root = tempfile::tempdir().expect("a temporary directory");
        let id = PartitionId::Odd;
        let index = partition::create(id, root.path(), None).expect("the disk is sound");
        let readers = Readers::new(BTreeMap::from([(id, index)]));
        let before = Instant::now();
        let segments = Arc::downgrade(&readers.segments(id).expect("readable"));
        readers.close_idle(before + IDLE_MAX / 2);
        assert_eq!(segments.strong_count(), 1);
        readers.close_idle(Instant::now() + IDLE_MAX);
        assert_eq!(segments.strong_count(), 0);
        assert!(readers.segments(id).is_ok(), "it is opened again");
    }
}
