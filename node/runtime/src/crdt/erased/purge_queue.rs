//! Hands the bodies that lost events to the index worker, which purges them from the index.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crossbeam_channel::{Receiver, Sender};
use parking_lot::Mutex;
use vigil_crdt::LogStore;
use vigil_fate::DroppedBodies;
use vigil_index::SourceError;
use vigil_index_tantivy::{PartitionName, PurgeSource};
use vigil_model::{BlockRef, Class, LogId, LogNumber, Records, Timestamp, ranges};

use crate::base::clock;
use crate::base::error::source_error;

/// The index work left by one round of erasures.
pub(crate) struct Purge {
    partitions: BTreeSet<PartitionName>,
    bodies: BTreeSet<(BlockRef, Class)>,
    /// The blocks that the requests name, whether or not their bodies are stored locally.
    ranges: Vec<(LogId, Class, Range<u64>)>,
    /// Signalled once the index is purged.
    pub(crate) done: Sender<()>,
}

impl Purge {
    /// Returns the partitions to purge. Includes those of dropped bodies, whose terms may still be in the index.
    pub(crate) fn partitions(&self, store: &dyn LogStore) -> BTreeSet<PartitionName> {
        let dropped = self.ranges.iter().filter_map(|(log, class, seqs)| {
            let dropped = store.log_head(log)?.dropped.remove(class)?;
            let reopened = dropped.reopened.as_ref().filter(|reopened| ranges::touches(&reopened.seqs(), seqs));
            let still_dropped = dropped.time_spans().filter(|_| dropped.touches(seqs));
            Some(still_dropped.chain(reopened.map(|reopened| reopened.times)).collect::<Vec<_>>())
        });
        let spans: Vec<_> = dropped.flatten().collect();
        let of_dropped = spans.into_iter().flat_map(|(first, last)| PartitionName::within(first, last, clock::now()));
        let of_classes = self.ranges.iter().filter_map(|(_, class, _)| PartitionName::of_any_time(*class));
        of_dropped.chain(of_classes).chain(self.partitions.iter().copied()).collect()
    }

    pub(crate) fn source<'a>(&'a self, store: &'a dyn LogStore) -> impl PurgeSource + 'a {
        let ranges =
            self.ranges.iter().filter_map(|(log, class, seqs)| Some(((store.log_number(log)?, *class), seqs.clone())));
        Source { store, bodies: &self.bodies, ranges: ranges.collect(), gone: DroppedBodies::of(store) }
    }
}

struct Source<'a> {
    store: &'a dyn LogStore,
    bodies: &'a BTreeSet<(BlockRef, Class)>,
    ranges: BTreeMap<(LogNumber, Class), Range<u64>>,
    gone: DroppedBodies,
}

impl PurgeSource for Source<'_> {
    fn is_stale(&self, block: BlockRef, class: Class) -> bool {
        let is_named = self.ranges.get(&(block.log, class)).is_some_and(|seqs| seqs.contains(&block.seq));
        self.bodies.contains(&(block, class)) || (is_named && self.gone.was_ever_dropped(block, class))
    }

    #[expect(clippy::disallowed_methods, reason = "the index covers this disk")]
    fn body(&self, block: BlockRef, class: Class) -> Result<Option<(Timestamp, Records)>, SourceError> {
        let Some((_, records)) = self.store.body(block, class).map_err(source_error)? else { return Ok(None) };
        let missing = || SourceError::Corrupt(format!("the header of block {} is missing", block.seq));
        let header = self.store.header(block).map_err(source_error)?.ok_or_else(missing)?;
        Ok(Some((header.header.sealed.time(), records)))
    }
}

/// Work queued for the index worker.
#[derive(Default)]
pub(crate) struct PurgeQueue(Mutex<Waiting>);

#[derive(Default)]
struct Waiting {
    /// Batch counter. Batches of an earlier process no longer have marks.
    batch: u64,
    /// Partitions of batches not yet handed over.
    partitions: BTreeSet<PartitionName>,
    bodies: BTreeSet<(BlockRef, Class)>,
    handed: Vec<Purge>,
}

impl PurgeQueue {
    /// Registers a batch before any of it is destroyed, and returns its number.
    pub(crate) fn note(
        &self,
        partitions: &BTreeSet<PartitionName>,
        bodies: impl IntoIterator<Item = (BlockRef, Class)>,
    ) -> u64 {
        let mut waiting = self.0.lock();
        waiting.batch += 1;
        waiting.partitions.extend(partitions);
        waiting.bodies.extend(bodies);
        waiting.batch
    }

    /// Queues all registered batches for purging; they must already be destroyed in the log. Returns the number of the
    /// last batch and a channel that signals completion.
    pub(crate) fn hand_over(&self, ranges: Vec<(LogId, Class, Range<u64>)>) -> (u64, Receiver<()>) {
        let mut waiting = self.0.lock();
        let (done, purged) = crossbeam_channel::bounded(1);
        let partitions = std::mem::take(&mut waiting.partitions);
        let bodies = std::mem::take(&mut waiting.bodies);
        waiting.handed.push(Purge { partitions, bodies, ranges, done });
        (waiting.batch, purged)
    }

    /// Takes the queued purges.
    pub(crate) fn take(&self) -> Vec<Purge> {
        std::mem::take(&mut self.0.lock().handed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn batches_are_handed_over_together_and_once() {
        let partition = |name: &str| PartitionName::parse(name).expect("a name");
        let body = |seq| (BlockRef { log: LogNumber(0), seq }, Class::Logs);
        let stale = PurgeQueue::default();
        assert_eq!(stale.note(&[partition("odd")].into(), [body(1)]), 1);
        assert_eq!(stale.note(&[partition("odd"), partition("2026-01-31")].into(), [body(2)]), 2);
        let (upto, purged) = stale.hand_over(Vec::new());
        assert_eq!((upto, purged.try_recv().is_err()), (2, true));
        let handed = stale.take();
        assert_eq!(
            (handed.len(), handed[0].partitions.len(), handed[0].bodies.len(), stale.take().len()),
            (1, 2, 2, 0)
        );
        handed[0].done.send(()).expect("the receiver waits");
        assert_eq!(purged.try_recv(), Ok(()));
        assert_eq!((stale.hand_over(Vec::new()).0, stale.take()[0].bodies.len()), (2, 0));
    }
}
