//! Removes the documents of dropped bodies, one partition at a time and without reading the log.
//!
//! A partition that holds nothing else is deleted. Most days also have control records, audit events or findings, which
//! outlive the logs, so their segments are rewritten: when a whole class has gone, or more rows have than remain. The
//! index thus covers at most about twice the stored rows, and only the loss of a whole class rewrites more rows
//! than were dropped.

use std::collections::BTreeMap;

use tantivy::Index;
use vigil_index::SourceError;
use vigil_model::{BlockRef, BodyRef, Class, ClassSet, LogNumber, Records, Timestamp};

use super::{Partition, Partitions};
use crate::partition::{PartitionId, PartitionName};
use crate::{IndexError, PurgeSource, opening};

/// The outcome of [`Partitions::retire`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Retired {
    Done,
    /// Holds the reason. The partition stays usable, and [`Partitions::with_dropped`] returns it again.
    RewriteFailed(String),
}

/// The first seq of each log and class among some bodies.
#[derive(Default)]
pub(crate) struct FirstSeqs(BTreeMap<(LogNumber, Class), u64>);

impl FirstSeqs {
    pub(super) fn add(&mut self, BodyRef { block, class }: BodyRef) {
        let first = self.0.entry((block.log, class)).or_insert(block.seq);
        *first = block.seq.min(*first);
    }

    pub(super) fn classes(&self) -> ClassSet {
        self.0.keys().map(|(_, class)| *class).collect()
    }

    fn any(&self, is_dropped: IsDropped<'_>) -> bool {
        self.0.iter().any(|(&(log, class), &seq)| is_dropped(BlockRef { log, seq }, class))
    }
}

/// Whether a body was dropped. If it was, so were all earlier bodies of its log and class.
type IsDropped<'a> = &'a dyn Fn(BlockRef, Class) -> bool;

/// How much of a partition is dropped.
#[derive(Default)]
struct Contents {
    held: FirstSeqs,
    held_rows: u64,
    dropped: FirstSeqs,
    dropped_rows: u64,
}

impl Contents {
    fn is_worth_rewriting(&self) -> bool {
        let lost_class = self.dropped.classes().iter().any(|class| !self.held.classes().has(class));
        lost_class || self.dropped_rows > self.held_rows
    }
}

/// Presents dropped bodies to a purge.
struct Dropped<'a>(IsDropped<'a>);

impl PurgeSource for Dropped<'_> {
    fn is_stale(&self, block: BlockRef, class: Class) -> bool {
        self.0(block, class)
    }

    fn body(&self, _: BlockRef, _: Class) -> Result<Option<(Timestamp, Records)>, SourceError> {
        Ok(None)
    }
}

impl Partitions {
    /// Returns the partitions that may have lost bodies since [`Partitions::retire`] last read them, newest first.
    /// Bodies must be dropped from the front of a log's class.
    pub fn with_dropped(&self, is_dropped: &dyn Fn(BlockRef, Class) -> bool) -> Vec<PartitionName> {
        let has_lost =
            |partition: &Partition| partition.first_seqs.as_ref().is_none_or(|first_seqs| first_seqs.any(is_dropped));
        self.partitions
            .iter()
            .rev()
            .filter(|(_, partition)| has_lost(partition))
            .map(|(id, _)| PartitionName(*id))
            .collect()
    }

    /// Deletes or rewrites a partition if it has lost enough. The index must be [at rest](Partitions::is_at_rest).
    pub fn retire(
        &mut self,
        PartitionName(id): PartitionName,
        is_dropped: &dyn Fn(BlockRef, Class) -> bool,
    ) -> Result<Retired, IndexError> {
        assert!(self.is_at_rest(), "only committed and complete partitions are retired");
        let Some(index) = self.partitions.get(&id).and_then(|partition| partition.index.clone()) else {
            return Ok(Retired::Done);
        };
        self.guarded(|all| {
            let contents = all.contents(id, is_dropped)?;
            if contents.held.0.is_empty() {
                return all.remove(id).map(|()| Retired::Done);
            }
            let retired =
                if contents.is_worth_rewriting() { all.rewrite(id, &index, is_dropped)? } else { Retired::Done };
            let first_seqs = (retired == Retired::Done).then_some(contents.held);
            all.partitions.get_mut(&id).expect("it was just read").first_seqs = first_seqs;
            all.show();
            Ok(retired)
        })
    }

    /// Whether everything added is committed and no partition is being rebuilt.
    pub fn is_at_rest(&self) -> bool {
        let sound = self
            .partitions
            .values()
            .all(|partition| !partition.lacking && !partition.unverified && partition.index.is_some());
        sound && self.committed == self.added && self.waiting.is_empty() && !self.failed
    }

    /// A full disk is no reason to give up the partition: queries skip dropped bodies.
    fn rewrite(&mut self, id: PartitionId, index: &Index, is_dropped: IsDropped<'_>) -> Result<Retired, IndexError> {
        let Err(error) = self.purge_documents(id, index, &Dropped(is_dropped)) else { return Ok(Retired::Done) };
        self.clean_up(id, index).map(|()| Retired::RewriteFailed(error.to_string()))
    }

    fn contents(&self, id: PartitionId, is_dropped: IsDropped<'_>) -> Result<Contents, IndexError> {
        let mut contents = Contents::default();
        self.readers.each_posting(id, &mut |posting| {
            let (first_seqs, rows) = match is_dropped(posting.at.block, posting.at.class) {
                true => (&mut contents.dropped, &mut contents.dropped_rows),
                false => (&mut contents.held, &mut contents.held_rows),
            };
            first_seqs.add(posting.at);
            *rows += u64::from(posting.rows);
        })?;
        Ok(contents)
    }

    /// A crash midway leaves an unlisted directory, which is found at the next start and removed again.
    fn remove(&mut self, id: PartitionId) -> Result<(), IndexError> {
        self.writers.forget(id)?;
        self.readers.retire(id);
        self.partitions.remove(&id);
        self.progress().write(&self.root)?;
        self.show();
        opening::remove(&self.root, id)
    }
}
