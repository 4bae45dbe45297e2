//! Manages a small pool of Tantivy writers, one for each partition being written.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tantivy::indexer::{IndexWriterOptions, LogMergePolicy};
use tantivy::{Index, IndexWriter};

use crate::IndexError;
use crate::paged::Pager;
use crate::partition::{self, PartitionId};
use crate::schema::BodyDocument;

/// Maximum number of partitions written at once. Each has a thread and a memory budget.
pub(crate) const WRITERS_MAX: usize = 3;

pub(crate) type Writer = IndexWriter<Box<BodyDocument>>;

/// The writer of one partition.
struct PartitionWriter {
    writer: Writer,
    dirty: bool,
    used: u64,
}

/// The currently open partition writers.
pub(crate) struct Writers {
    root: PathBuf,
    bytes: usize,
    pager: Option<Arc<Pager>>,
    open: BTreeMap<PartitionId, PartitionWriter>,
    clock: u64,
}

impl Writers {
    pub(crate) fn new(root: &Path, bytes: usize, pager: Option<Arc<Pager>>) -> Writers {
        Writers { root: root.to_owned(), bytes, pager, open: BTreeMap::new(), clock: 0 }
    }

    /// Whether a document can be added without closing another partition's writer.
    pub(crate) fn has_room_for(&self, partition: PartitionId) -> bool {
        self.open.contains_key(&partition) || self.open.len() < WRITERS_MAX
    }

    /// Frees a writer slot by closing the least recently used clean writer. Returns `false` if all are dirty.
    pub(crate) fn make_room(&mut self) -> Result<bool, IndexError> {
        if self.open.len() < WRITERS_MAX {
            return Ok(true);
        }
        let idle = self.open.iter().filter(|(_, writer)| !writer.dirty).min_by_key(|(_, writer)| writer.used);
        let Some(partition) = idle.map(|(partition, _)| *partition) else { return Ok(false) };
        let closed = self.open.remove(&partition).expect("it was just found");
        closed.writer.wait_merging_threads().map_err(IndexError::partition(partition))?;
        Ok(true)
    }

    /// Adds a document to its partition. A writer slot must be available.
    pub(crate) fn add(
        &mut self,
        partition: PartitionId,
        index: &mut Option<Index>,
        document: BodyDocument,
    ) -> Result<(), IndexError> {
        self.clock += 1;
        let clock = self.clock;
        let bytes = self.bytes;
        if !self.open.contains_key(&partition) {
            assert!(self.open.len() < WRITERS_MAX, "room was made before");
            let index = match index {
                Some(index) => index,
                None => index.insert(partition::create(partition, &self.root, self.pager.as_ref())?),
            };
            self.open.insert(
                partition,
                PartitionWriter { writer: new_writer(index, bytes, partition)?, dirty: false, used: 0 },
            );
        }
        let entry = self.open.get_mut(&partition).expect("it is open");
        entry.writer.add_document(Box::new(document)).map_err(IndexError::partition(partition))?;
        entry.dirty = true;
        entry.used = clock;
        Ok(())
    }

    /// Returns the partitions with uncommitted documents.
    pub(crate) fn dirty(&self) -> Vec<PartitionId> {
        self.open.iter().filter(|(_, writer)| writer.dirty).map(|(partition, _)| *partition).collect()
    }

    /// Commits a partition.
    pub(crate) fn commit(&mut self, partition: PartitionId, local_seq: u64) -> Result<(), IndexError> {
        let entry = self.open.get_mut(&partition).expect("only open partitions are dirty");
        let mut prepared = entry.writer.prepare_commit().map_err(IndexError::partition(partition))?;
        prepared.set_payload(&partition::payload(local_seq, self.pager.is_some()));
        prepared.commit().map_err(IndexError::partition(partition))?;
        entry.dirty = false;
        Ok(())
    }

    /// Closes a partition's writer, which must be clean, before its files are removed.
    pub(crate) fn forget(&mut self, partition: PartitionId) -> Result<(), IndexError> {
        let Some(entry) = self.open.remove(&partition) else { return Ok(()) };
        assert!(!entry.dirty, "what was added is committed before a partition is released");
        entry.writer.wait_merging_threads().map_err(IndexError::partition(partition))
    }

    /// Returns a caller-owned writer for a partition that is not open in the pool.
    pub(crate) fn standalone(&self, partition: PartitionId, index: &Index) -> Result<Writer, IndexError> {
        new_writer(index, self.bytes, partition)
    }

    /// Waits for merges and closes all writers.
    pub(crate) fn close(&mut self) -> Result<(), IndexError> {
        for (partition, entry) in std::mem::take(&mut self.open) {
            entry.writer.wait_merging_threads().map_err(IndexError::partition(partition))?;
        }
        Ok(())
    }
}

fn new_writer(index: &Index, bytes: usize, partition: PartitionId) -> Result<Writer, IndexError> {
    let least = 15 * 1024 * 1024 + 1024;
    let options = IndexWriterOptions::builder()
        .num_worker_threads(1)
        .num_merge_threads(1)
        .memory_budget_per_thread((bytes / WRITERS_MAX).max(least))
        .build();
    let writer = index.writer_with_options(options).map_err(IndexError::partition(partition))?;
    writer.set_merge_policy(Box::new(merge_policy()));
    Ok(writer)
}

/// Merges ten segments of similar size into one. This leaves few segments to search, and rewrites each document once
/// per tenfold growth of its partition.
fn merge_policy() -> LogMergePolicy {
    let mut policy = LogMergePolicy::default();
    policy.set_min_num_segments(10);
    policy.set_min_layer_size(64);
    policy.set_level_log_size(2.0);
    policy.set_del_docs_ratio_before_merge(0.1);
    policy
}
