//! Keeps the index in sync with the log: adds blocks, commits them and tracks where to resume.

mod purge;
mod rebuild;
mod retiring;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use parking_lot::RwLock;
use tantivy::Index;
use vigil_model::{BlockRef, BodyRef, ClassSet, Timestamp};

pub use self::retiring::Retired;
use self::retiring::SeqSpans;
use crate::IndexError;
use crate::indexers::{Indexers, Source};
use crate::input::{Body, PartitionOptions};
use crate::opening::{Opened, Opening};
use crate::paged::Pager;
use crate::partition::PartitionId;
use crate::progress::Progress;
use crate::reach::Reach;
use crate::readers::Readers;
use crate::schema::BodyDocument;
use crate::snapshot::PartitionSnapshot;
use crate::writer::Writers;

/// Maximum bytes of documents queued for Tantivy before backpressure applies.
const WAITING_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The index of one node, written by one thread.
pub struct Partitions {
    root: PathBuf,
    indexers: Indexers,
    writers: Writers,
    partitions: BTreeMap<PartitionId, Partition>,
    /// Documents for partitions that have no writer yet.
    waiting: BTreeMap<PartitionId, Vec<BodyDocument>>,
    /// Local sequence number of the last block added.
    added: u64,
    /// Last block of the last commit. Every partition is complete up to here.
    committed: u64,
    /// Partitions that are not being rebuilt are complete up to here. At least `committed`, and equal to it if none is
    /// being rebuilt.
    whole: u64,
    /// How far the index had got when it was opened, if that was beyond the end of the log.
    ahead: Option<u64>,
    failed: bool,
    readers: Arc<Readers>,
    current: Arc<RwLock<Arc<PartitionSnapshot>>>,
}

#[derive(Default)]
pub(crate) struct Partition {
    pub(crate) index: Option<Index>,
    /// Local sequence number up to which blocks are durably indexed.
    pub(crate) committed: u64,
    /// Whether the partition was lost, and so is complete only up to `committed` instead of `whole`.
    pub(crate) lacking: bool,
    /// Whether its files are still to be verified.
    pub(crate) unverified: bool,
    /// Why it could not be opened, if the error may be temporary.
    pub(crate) unreadable: Option<String>,
    /// Where its bodies that are not known to be dropped begin; `None` until [`Partitions::retire`] has read it.
    pub(crate) seq_spans: Option<SeqSpans>,
}

impl Partition {
    /// Returns how far this partition can be queried, given that intact ones are complete up to `whole` and the rebuild
    /// has got to `rebuilt`.
    fn reach(&self, whole: u64, rebuilt: u64) -> u64 {
        match self {
            Partition { unverified: true, .. } => 0,
            Partition { lacking: true, .. } => rebuilt,
            _ => whole,
        }
    }
}

/// Gives any thread access to the latest snapshot.
#[derive(Clone)]
pub struct PartitionReader {
    current: Arc<RwLock<Arc<PartitionSnapshot>>>,
}

impl PartitionReader {
    /// Returns the snapshot of the last commit.
    pub fn snapshot(&self) -> Arc<PartitionSnapshot> {
        self.current.read().clone()
    }
}

impl Partitions {
    /// Opens or creates the index in `root`. Unusable partitions are removed and will be rebuilt; see
    /// [`Partitions::resume`].
    pub fn open(root: &Path, options: &PartitionOptions) -> Result<Partitions, IndexError> {
        fs::create_dir_all(root).map_err(IndexError::io("create", root))?;
        let pager = options.cipher.clone().map(Pager::new);
        let Opened { progress, partitions, ahead } = Opening { root, options, pager: pager.as_ref() }.run()?;
        let indexes = partitions.iter().filter_map(|(id, partition)| Some((*id, partition.index.clone()?))).collect();
        let readers = Arc::new(Readers::new(indexes));
        let current =
            Arc::new(RwLock::new(Arc::new(PartitionSnapshot::new(&readers, Reach::default(), |_| ClassSet::ALL))));
        let index = Partitions {
            root: root.to_owned(),
            indexers: Indexers::new(),
            writers: Writers::new(root, options.writer_bytes, pager),
            partitions,
            waiting: BTreeMap::new(),
            added: progress.from,
            committed: progress.from,
            whole: progress.local_seq,
            ahead,
            failed: false,
            readers,
            current,
        };
        index.show();
        Ok(index)
    }

    /// Whether any partition still needs a block whose rows lie within `times`. During a rebuild of a few partitions,
    /// other blocks need not be read: pass them to [`Partitions::skip`].
    pub fn wants(&self, local_seq: u64, times: &[(Timestamp, Timestamp)]) -> bool {
        let wants = |(id, partition): (&PartitionId, &Partition)| {
            let touches = |(first, last): &(Timestamp, Timestamp)| id.touches(*first, *last);
            partition.lacking && partition.committed < local_seq && times.iter().any(touches)
        };
        local_seq > self.whole || self.partitions.iter().any(wants)
    }

    /// Skips a block for which [`Partitions::wants`] returned `false`.
    pub fn skip(&mut self, local_seq: u64) -> Result<(), IndexError> {
        self.add_with(local_seq, |_| Ok(()))
    }

    /// Returns the number of partitions.
    pub fn len(&self) -> usize {
        self.partitions.len()
    }

    /// Whether there are no partitions.
    pub fn is_empty(&self) -> bool {
        self.partitions.is_empty()
    }

    /// Returns the index's last local sequence number if, on opening, it was beyond [`PartitionOptions::log_arrival`]: the
    /// log has lost its end or is a different log. Reported only by the open that detects this, which also resets the
    /// index.
    pub fn was_ahead(&self) -> Option<u64> {
        self.ahead
    }

    /// Returns the next local sequence number to add.
    pub fn resume(&self) -> u64 {
        self.added + 1
    }

    /// Adds a durable block with all its classes. Blocks must come in local sequence order. `sealed` is the seal time
    /// from the header, which is the same on every replay.
    pub fn add(
        &mut self,
        block: BlockRef,
        local_seq: u64,
        sealed: Timestamp,
        bodies: &[Body<'_>],
    ) -> Result<(), IndexError> {
        self.add_with(local_seq, |index| {
            bodies.iter().try_for_each(|body| {
                let source = Source { at: BodyRef { block, class: body.class }, local_seq, sealed };
                let documents = match body.records {
                    Some(records) => {
                        index.indexers.of(body.class).documents(source, records, &wanting(&index.partitions, local_seq))
                    }
                    None => index.opaque(source),
                };
                index.put(documents)
            })
        })
    }

    fn add_with(
        &mut self,
        local_seq: u64,
        add: impl FnOnce(&mut Partitions) -> Result<(), IndexError>,
    ) -> Result<(), IndexError> {
        if local_seq <= self.added {
            return Err(IndexError::OutOfOrder { local_seq, after: self.added });
        }
        assert!(self.is_verified(), "partitions are verified before blocks are added");
        self.guarded(|index| {
            index.make_room()?;
            add(index)?;
            index.added = local_seq;
            Ok(())
        })
    }

    /// Makes everything added so far durable and visible. Returns the local sequence number of the last committed
    /// block.
    pub fn commit(&mut self) -> Result<u64, IndexError> {
        self.readers.close_idle(Instant::now());
        self.guarded(|index| {
            while index.commit_one()? {}
            index.publish()?;
            Ok(index.committed)
        })
    }

    /// Commits at most `count` partitions and then stops, to simulate a crash.
    #[doc(hidden)]
    pub fn commit_some(&mut self, count: usize) -> Result<(), IndexError> {
        self.guarded(|index| (0..count).try_for_each(|_| index.commit_one().map(drop)))
    }

    /// Commits, waits for merges, closes.
    pub fn close(mut self) -> Result<(), IndexError> {
        self.commit()?;
        self.writers.close()
    }

    /// Returns the snapshot of the last commit.
    pub fn snapshot(&self) -> Arc<PartitionSnapshot> {
        self.reader().snapshot()
    }

    /// Returns a handle through which other threads get snapshots.
    pub fn reader(&self) -> PartitionReader {
        PartitionReader { current: self.current.clone() }
    }

    /// Runs `work` unless an earlier operation failed, which leaves the writers in an unknown state.
    fn guarded<T>(&mut self, work: impl FnOnce(&mut Partitions) -> Result<T, IndexError>) -> Result<T, IndexError> {
        if self.failed {
            return Err(IndexError::Failed);
        }
        let result = work(self);
        self.failed = result.is_err();
        result
    }

    /// Bounds the memory of queued documents. Called between blocks.
    fn make_room(&mut self) -> Result<(), IndexError> {
        if self.indexers.gauge().bytes() < WAITING_BYTES_MAX {
            return Ok(());
        }
        if self.waiting.is_empty() {
            self.indexers.gauge().wait_below(WAITING_BYTES_MAX);
            return Ok(());
        }
        while self.commit_one()? {}
        self.publish()
    }

    /// An unreadable body may contain any time, so it belongs in the `odd` partition. If that partition already
    /// indexed the block while it was intact, the body goes to every partition being rebuilt instead.
    fn opaque(&self, source: Source) -> Vec<(PartitionId, BodyDocument)> {
        let wants = wanting(&self.partitions, source.local_seq);
        let lacking = || self.partitions.iter().filter(|(_, partition)| partition.lacking).map(|(id, _)| *id).collect();
        let mut partitions: Vec<PartitionId> = if wants(PartitionId::Odd) { vec![PartitionId::Odd] } else { lacking() };
        partitions.retain(|partition| wants(*partition));
        partitions.into_iter().map(|partition| (partition, self.indexers.opaque(source))).collect()
    }

    fn put(&mut self, documents: Vec<(PartitionId, BodyDocument)>) -> Result<(), IndexError> {
        for (partition, document) in documents {
            if self.writers.has_room_for(partition) || self.writers.make_room()? {
                self.write(partition, document)?;
            } else {
                self.waiting.entry(partition).or_default().push(document);
            }
        }
        Ok(())
    }

    fn write(&mut self, id: PartitionId, document: BodyDocument) -> Result<(), IndexError> {
        let partition = self.partitions.entry(id).or_default();
        partition.seq_spans.iter_mut().for_each(|seq_spans| seq_spans.add(document.at));
        self.writers.add(id, &mut partition.index, document)
    }

    /// Commits one dirty partition. Returns `false` if there is none.
    fn commit_one(&mut self) -> Result<bool, IndexError> {
        let dirty = match self.writers.dirty().first() {
            Some(partition) => Some(*partition),
            None => self.write_waiting()?,
        };
        let Some(id) = dirty else { return Ok(false) };
        self.writers.commit(id, self.added)?;
        let partition = self.partitions.get_mut(&id).expect("a partition that was written is known");
        partition.committed = self.added;
        let index = partition.index.as_ref().expect("a partition that was written has an index");
        self.readers.refresh(id, index)?;
        Ok(true)
    }

    /// Writes the waiting documents of one partition. All open writers must be clean, so that one can be closed.
    fn write_waiting(&mut self) -> Result<Option<PartitionId>, IndexError> {
        let Some((id, documents)) = self.waiting.pop_first() else { return Ok(None) };
        if !self.writers.has_room_for(id) {
            assert!(self.writers.make_room()?, "no writer holds anything new");
        }
        for document in documents {
            self.write(id, document)?;
        }
        Ok(Some(id))
    }

    fn publish(&mut self) -> Result<(), IndexError> {
        if self.committed == self.added {
            return Ok(());
        }
        self.committed = self.added;
        if self.committed >= self.whole {
            self.whole = self.committed;
            // Drop lost partitions that turned out to be empty.
            self.partitions.retain(|_, partition| !partition.lacking || partition.index.is_some());
            self.partitions.values_mut().for_each(|partition| partition.lacking = false);
        }
        self.progress().write(&self.root)?;
        self.show();
        Ok(())
    }

    fn progress(&self) -> Progress {
        let of = |wanted: fn(&Partition) -> bool| {
            self.partitions.iter().filter(|(_, partition)| wanted(partition)).map(|(id, _)| *id).collect()
        };
        let partitions = of(|partition| (partition.index.is_some() || partition.unverified) && !partition.lacking);
        Progress { local_seq: self.whole, from: self.committed, partitions, lost: of(|partition| partition.lacking) }
    }

    /// Publishes a new snapshot to readers.
    fn show(&self) {
        let reach = |(id, partition): (&PartitionId, &Partition)| (*id, partition.reach(self.whole, self.committed));
        let reach = Reach::new(self.whole, self.committed, self.partitions.iter().map(reach).collect());
        // Past days remain for their control records, and a search of the logs must not open them all.
        let classes = |id: &PartitionId| {
            let seq_spans = self.partitions.get(id).and_then(|partition| partition.seq_spans.as_ref());
            seq_spans.map_or(ClassSet::ALL, SeqSpans::classes)
        };
        *self.current.write() = Arc::new(PartitionSnapshot::new(&self.readers, reach, classes));
    }
}

/// Returns a predicate for the partitions that have not yet indexed this block.
fn wanting(partitions: &BTreeMap<PartitionId, Partition>, local_seq: u64) -> impl Fn(PartitionId) -> bool + '_ {
    move |partition| partitions.get(&partition).is_none_or(|partition| partition.committed < local_seq)
}
