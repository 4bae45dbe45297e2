//! The log store interface and the guarantees of every implementation.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use vigil_columns::BodyData;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{
    BlockRef, BodyRef, Class, ClassSet, ClusterId, Hash, Hlc, LogId, LogNumber, PreviousEpoch, Records, SignedHeader,
    Timestamp,
};

use crate::body::Salts;
use crate::dropped::{Deletion, Dropped};
use crate::error::BlockError;
use crate::merkle::Peaks;
use crate::pruning::{Prunable, PrunedHeaders, Summary};
use crate::stored::Layout;

/// Version of the layout of tables, keys and rows (`rows.rs`). Incremented when an older program would misread
/// what a newer one wrote. Older stores are upgraded when opened.
pub const STORE_FORMAT: u32 = 10;

/// A body in its stored form ([`crate::stored`]). Produced by [`LogStore::encode`], and opaque to callers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncodedBody(pub Vec<u8>);

/// One atomic write.
#[derive(Clone, Debug, Default)]
pub struct Commit {
    /// Blocks by ascending local sequence number; within each log in `seq` order.
    pub blocks: Vec<CommitBlock>,
    /// Backfills for headers that are stored or in `blocks`, by ascending local sequence number. The numbers of blocks
    /// and backfills together have no gaps.
    pub backfills: Vec<CommitBackfill>,
    /// Receipts that change with these blocks.
    pub idempotency: Vec<(IdempotencyKey, IdempotencyRow)>,
}

/// One block of a [`Commit`].
#[derive(Clone, Debug)]
pub struct CommitBlock {
    /// Local sequence number, counted from 1 without gaps.
    pub local_seq: u64,
    /// Stands for the blocks between the end of the log and this one.
    pub waived: Option<Arc<Summary>>,
    /// The signed header. The store asserts that it links to the previous one.
    pub header: SignedHeader,
    /// The bodies that arrived with it, sorted by class. The others are missing until a [`CommitBackfill`] supplies them.
    pub bodies: Vec<(Class, EncodedBody)>,
}

/// A backfill: bodies that arrive after their header or replace damaged ones.
#[derive(Clone, Debug)]
pub struct CommitBackfill {
    /// The backfill's own local sequence number, higher than that of the header.
    pub local_seq: u64,
    pub log: LogId,
    /// Seq of the block.
    pub seq: u64,
    /// At least one of the bodies that the header lists, verified against it and sorted by class.
    pub bodies: Vec<(Class, EncodedBody)>,
}

/// Hash of the token and the key that a client gave.
pub type IdempotencyKey = Hash;

/// The stored state of a request that carried an idempotency key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdempotencyRow {
    /// Hash of the request's body.
    pub body: Hash,
    /// When it was first seen, for expiry.
    pub at: Timestamp,
    /// Records of the request that are durable.
    pub records: u64,
    /// Whether all records of the request are durable.
    pub complete: bool,
    /// The blocks that hold them: (seq, header hash, class, first offset, count).
    pub blocks: Vec<PlacedBlock>,
    /// The log of these blocks.
    pub log: LogId,
}

/// A run of consecutive records in one body, as listed in a receipt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlacedBlock {
    /// Seq of the block.
    pub seq: u64,
    /// Hash of its header.
    pub hash: Hash,
    /// Class of the body.
    pub class: Class,
    /// Offset of the first record.
    pub first: u32,
    /// Number of records.
    pub count: u32,
}

/// One row of the local sequence: a block or a backfill.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockEntry {
    /// Local sequence number, counted from 1.
    pub local_seq: u64,
    /// The block's location in this store.
    pub block: BlockRef,
    /// Whether this is a backfill, whose header has an earlier row.
    pub backfill: bool,
    /// Class, record count and unencoded size of each body that arrived with this entry.
    pub bodies: Vec<(Class, u32, u32)>,
}

impl BlockEntry {
    /// Returns the classes of the bodies that arrived with this entry.
    pub fn classes(&self) -> ClassSet {
        self.bodies.iter().map(|(class, _, _)| *class).collect()
    }
}

/// The head of one log as stored on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogHead {
    pub log: LogId,
    /// The log's number in this store.
    pub number: LogNumber,
    /// Seq of the last block.
    pub seq: u64,
    /// Hash of that block's header.
    pub hash: Hash,
    /// Seal time of the last block.
    pub sealed: Hlc,
    /// Merkle peaks over all header hashes, so that startup need not read the headers.
    pub peaks: Peaks,
    /// By class number, the ranges of seqs with missing bodies: few, ascending and non-adjacent. Each starts at a
    /// missing body and extends to the next stored body of the class or to the end of the log, so it may include blocks
    /// without a body of the class.
    pub missing: [Vec<Range<u64>>; Class::ALL.len()],
    /// Classes with bodies that were dropped here, because other nodes hold them or because they expired.
    pub dropped: BTreeMap<Class, Dropped>,
    /// The cluster that its headers name.
    pub cluster: ClusterId,
    /// The previous epoch, as referenced by the first header.
    pub previous_epoch: Option<PreviousEpoch>,
}

impl LogHead {
    /// Returns the seqs at which a body of the class was dropped, if there ever was one.
    pub fn dropped_seqs(&self, class: Class) -> Ranges {
        self.dropped.get(&class).map(Dropped::ranges).unwrap_or_default()
    }

    /// Returns the seqs at which no body of the class is stored because it is dropped or missing.
    pub fn absent_seqs(&self, class: Class) -> Ranges {
        ranges::union(&self.dropped_seqs(class), &self.missing[usize::from(class.number())])
    }
}

/// The part of a [`LogHead`] that says which bodies of one class are stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogExtent {
    pub log: LogId,
    /// The log's number in this store.
    pub number: LogNumber,
    /// The number of blocks.
    pub blocks: u64,
    /// See [`LogHead::absent_seqs`]. Waived blocks are never missing.
    pub absent: Ranges,
}

/// The result of [`LogStore::retire`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Retired {
    /// Everything that is now deleted of the class and log.
    pub dropped: Dropped,
    /// The requested ranges that are deleted.
    pub cleared: Vec<Cleared>,
}

/// A range of blocks in which no body counts as missing any more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cleared {
    pub seqs: Range<u64>,
    /// If bodies are missing right after the range, the first block from there on that lists one; otherwise its end.
    pub listed: u64,
}

/// The result of recovering a store when it is opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// All logs, sorted by number.
    pub heads: Vec<LogHead>,
    /// The last local sequence number; 0 in an empty store.
    pub local_seq: u64,
    /// Torn blocks and backfills that were truncated, newest first, each with the reason. A block that lost a backfill
    /// keeps its header, and its bodies are missing again.
    pub cut: Vec<(LogId, u64, String)>,
    /// Records held, by class number.
    pub records: [u64; 6],
}

/// Size and health, for status and limits.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoreStats {
    /// Bytes on disk (of the memory store: bytes held).
    pub disk_bytes: u64,
    /// Records held, all classes.
    pub records: u64,
    /// Blocks whose headers are held.
    pub blocks: u64,
}

/// A failed write. None of it is visible, and the store still serves reads.
#[derive(Clone, Debug, thiserror::Error)]
pub enum CommitError {
    /// Out of space: free some, or raise `storage.max_disk`. A later retry may succeed.
    #[error("the disk is full: {0}")]
    Full(String),
    /// The store rejects writes and must be reopened.
    #[error("the store cannot write: {0}")]
    Io(String),
    /// A body with records to erase is damaged. Retry after it has been fetched again from a peer.
    #[error("nothing was erased: {0}")]
    Damaged(String),
}

/// A failed read or open.
#[derive(Clone, Debug, thiserror::Error)]
pub enum StoreError {
    /// A stored value does not match its checksum or its header. It is never served.
    #[error("corrupt {what} of log {log} at seq {seq}: {why}")]
    Corrupt {
        /// `header`, or the class of the body.
        what: String,
        log: String,
        seq: u64,
        /// What does not match.
        why: String,
    },
    /// The directory was written by a newer version; it was not touched.
    #[error("the store has format {found}, this program knows up to {known}; use the newer vigil that wrote it")]
    Newer {
        /// The store's format version.
        found: u32,
        /// The newest format version that this program supports.
        known: u32,
    },
    /// Another process has it open.
    #[error("the store is in use by another process: {0}")]
    InUse(String),
    /// The engine's own files are damaged, in a place that belongs to no single block.
    #[error("a file of the store is damaged: {0}")]
    Damaged(String),
    /// Opening the store needs to write, and the disk is full.
    #[error("the store cannot be read: {0}")]
    Full(String),
    /// The engine failed.
    #[error("the store cannot be read: {0}")]
    Io(String),
}

/// Storage for logs. All calls block, so none may be made on an async thread.
///
/// Guarantees, tested by the shared suite in [`crate::suite`]: a commit is atomic and durable on return; committed data
/// is read back unchanged or reported as corrupt; local sequence numbers have no gaps.
pub trait LogStore: Send + Sync {
    /// Encodes a body for [`LogStore::commit`]. Pure; runs on the workers rather than the writer.
    fn encode(&self, class: Class, records: &Records, salts: &Salts) -> EncodedBody {
        self.encode_as(class, records, salts, Layout::Any)
    }

    /// Like [`LogStore::encode`], for a reader that understands `layout`.
    fn encode_as(&self, class: Class, records: &Records, salts: &Salts, layout: Layout) -> EncodedBody;

    /// Writes the commit atomically; durable on return. With `sync` false it survives a process crash, but not a
    /// machine crash until [`LogStore::sync`].
    fn commit(&self, commit: &Commit, sync: bool) -> Result<(), CommitError>;

    /// Makes all earlier commits survive a machine crash.
    fn sync(&self) -> Result<(), CommitError>;

    /// Returns the result of recovery on opening.
    fn recovered(&self) -> Recovered;

    /// Returns the current head of every log, sorted by number.
    fn log_heads(&self) -> Vec<LogHead>;

    /// Like [`LogStore::log_heads`], but cheap enough for every query.
    fn log_extents(&self, class: Class) -> Vec<LogExtent>;

    /// Returns the current head of one log.
    fn log_head(&self, log: &LogId) -> Option<LogHead>;

    /// Returns a log's number in this store, if the log is known.
    fn log_number(&self, log: &LogId) -> Option<LogNumber>;

    /// Returns the log with this number.
    fn log_id(&self, number: LogNumber) -> Option<LogId>;

    /// The header of a block, checked against its checksum and decoded. Returns `None` for a block that has not arrived,
    /// and for one whose header is [pruned](LogStore::pruned).
    fn header(&self, block: BlockRef) -> Result<Option<SignedHeader>, StoreError>;

    /// Returns the local sequence number of a block's header. Its bodies arrived with it or later.
    fn header_local_seq(&self, block: BlockRef) -> Result<Option<u64>, StoreError>;

    /// Returns a whole body with its salts, as needed for verification. Erased records have no bytes
    /// ([`Records::is_erased`]).
    ///
    /// Returns `None` if there is no such body, or if it is missing ([`LogHead::missing`]) or dropped
    /// ([`LogHead::dropped`]). A body that should be here and is not is corrupt.
    fn body(&self, block: BlockRef, class: Class) -> Result<Option<(Salts, Records)>, StoreError>;

    /// Like [`LogStore::body`], but returns columns where they exist. Those are checked only as they are read.
    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, StoreError>;

    /// Like [`LogStore::body`], but returns the body checked and encoded, for a reader that understands `layout`.
    fn encoded(&self, block: BlockRef, class: Class, layout: Layout) -> Result<Option<EncodedBody>, StoreError>;

    /// Decodes an untrusted [`LogStore::encoded`] body; see [`crate::stored::decode`]. Pure; runs on the workers.
    fn decode(&self, class: Class, bytes: &[u8]) -> Result<(Salts, Records), BlockError>;

    /// Returns up to `limit` ascending seqs, starting at `from`, whose body of this class is stored.
    fn sequences(&self, log: LogNumber, class: Class, from: u64, limit: usize) -> Result<Vec<u64>, StoreError>;

    /// Returns up to `limit` rows of the local sequence, starting at `from`. Omits bodies that were dropped since, and
    /// replacements of damaged bodies, whose records arrived earlier. The row of a pruned block may name another
    /// pruned block.
    fn local_seqs(&self, from: u64, limit: usize) -> Result<Vec<BlockEntry>, StoreError>;

    /// Returns the classes of the bodies that arrived at a local sequence number, even if they were dropped since.
    fn arrived_at(&self, local_seq: u64) -> Result<ClassSet, StoreError>;

    /// Returns the current last local sequence number; 0 in an empty store.
    fn last_local_seq(&self) -> u64;

    /// Checks that the row with this local sequence number exists and matches its header or backfill. Reports the
    /// damage that [`LogStore::local_seqs`] silently works around.
    fn check_local_seq(&self, local_seq: u64) -> Result<(), StoreError>;

    /// Rebuilds damaged rows of the local sequence from other rows, without needing a peer. Returns the number
    /// repaired.
    fn repair_local_seqs(&self, local_seqs: &[u64]) -> Result<u64, CommitError>;

    /// Returns the state stored under an idempotency key.
    fn idempotency(&self, key: &IdempotencyKey) -> Result<Option<IdempotencyRow>, StoreError>;

    /// Visits every readable receipt.
    fn each_idempotency(&self, visit: &mut dyn FnMut(IdempotencyKey, IdempotencyRow)) -> Result<(), StoreError>;

    /// Stores receipts apart from their blocks. They survive a machine crash once a later commit does.
    fn put_idempotency(&self, receipts: &[(IdempotencyKey, IdempotencyRow)]) -> Result<(), CommitError>;

    /// Drops about `bytes` of the oldest bodies of a class from the front of a log. The class must not be one that all
    /// nodes replicate. Stops before `until` and at the first missing body; headers remain. Durable on return, together
    /// with the new floor, which is returned: no body of the class below it is stored. [`LogStore::reclaim`] frees the
    /// space.
    ///
    /// The caller must have ensured that other nodes hold these bodies durably.
    fn drop_bodies(&self, log: &LogId, class: Class, until: u64, bytes: u64) -> Result<u64, CommitError>;

    /// Deletes the bodies of a class within the ascending ranges `seqs` of a log, including missing ones, so that they
    /// are never fetched again. Headers remain. This is one durable write, whose cost depends on the headers. Ranges
    /// are clamped to the end of the log, and left out beyond `DROPPED_RANGES_MAX`. Not allowed for the control class.
    /// [`LogStore::reclaim`] frees the space.
    fn retire(
        &self,
        log: &LogId,
        class: Class,
        seqs: &[Range<u64>],
        deletion: Deletion,
    ) -> Result<Retired, CommitError>;

    /// Prunes those of the chosen headers whose events are all dropped, and returns their number. The ranges of a log
    /// must ascend. Its first header and its newest ones stay. Slow; reads and writes continue meanwhile.
    ///
    /// This store can then no longer serve these headers, or receive their bodies.
    fn prune_headers(&self, chosen: &[Prunable], is_stopping: &dyn Fn() -> bool) -> Result<u64, CommitError>;

    /// Returns what stands for the pruned headers of a log.
    fn pruned(&self, log: LogNumber) -> PrunedHeaders;

    /// Like [`LogStore::pruned`], for all logs.
    fn pruned_logs(&self) -> BTreeMap<LogNumber, PrunedHeaders>;

    /// Makes the dropped bodies of a class within `seqs` missing, so that they can be backfilled. Those that stay
    /// dropped count as deleted by a rule from then on. Durable on return, and harmless to repeat.
    fn reopen(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Result<(), CommitError>;

    /// Erases records of a stored body: their bytes and salts are removed, as is the body's seed; leaves and
    /// offsets remain. Durable on return. Returns the number of newly erased records: 0 if they were already
    /// erased or the body is not stored. Offsets may be in any order, and those out of range are ignored. Succeeds even
    /// if there is no space for new blocks. The old bytes remain in files until [`LogStore::purge`].
    fn erase(&self, block: BlockRef, class: Class, offsets: &[u32]) -> Result<u32, CommitError>;

    /// Returns the ascending offsets of a body's erased records, or `None` in the same cases as
    /// [`LogStore::body`]. Does not decompress.
    fn erased(&self, block: BlockRef, class: Class) -> Result<Option<Vec<u32>>, StoreError>;

    /// Purges from all files every byte that was previously erased from these bodies. Slow; reads and writes continue
    /// meanwhile.
    fn purge(&self, bodies: &[(LogId, Class, Range<u64>)]) -> Result<(), CommitError>;

    /// Does a fraction of a second's work on merging the bodies up to local sequence number `upto` into packs, which are
    /// smaller and faster to search. Returns the number up to which that is done. Reads and writes continue meanwhile.
    fn merge_bodies(&self, upto: u64) -> Result<u64, CommitError>;

    /// Merges the small files that frequent flushes leave behind. Call periodically; reads and writes continue
    /// meanwhile.
    fn merge_small_files(&self) -> Result<(), CommitError>;

    /// Frees the decoded packs that nobody has read since the last call, so that an idle node does not keep them.
    fn release_unused_packs(&self);

    /// Records held, by class number. Unlike [`LogStore::stats`] it does not touch the disk.
    fn record_counts(&self) -> [u64; Class::ALL.len()];

    /// Returns the drop records of all logs, sorted by log number and class.
    fn dropped(&self) -> Vec<(LogNumber, Class, Dropped)>;

    /// Frees the disk space of those dropped ranges of a class of a log that overlap `seqs`. Slow; reads and writes
    /// continue meanwhile.
    fn reclaim(&self, log: &LogId, class: Class, seqs: Range<u64>) -> Result<(), CommitError>;

    /// Deletes the receipts first seen before `before` and returns their number.
    fn expire_idempotency(&self, before: Timestamp) -> Result<u64, CommitError>;

    /// Moves everything from the write-ahead log, where one damaged record loses all later ones, to the store's files.
    fn flush(&self) -> Result<(), CommitError> {
        Ok(())
    }

    /// Creates an independent copy of the current store in `dir`, which must not exist yet. Reads and writes continue
    /// meanwhile. Fails for stores without a directory.
    fn checkpoint(&self, _dir: &Path) -> Result<(), CommitError> {
        Err(CommitError::Io("the store has no directory".to_owned()))
    }

    /// Tells the store of damage that was found in a copy of its files, such as a checkpoint.
    fn note_file_damage(&self, _why: &str) {}

    /// Size and health.
    fn stats(&self) -> StoreStats;
}
