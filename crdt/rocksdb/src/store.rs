//! The RocksDB log store: the generic row store, which also reports corruption to a watcher.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::OnceLock;

use vigil_columns::BodyData;
use vigil_crdt::body::Salts;
use vigil_crdt::engine::Table;
use vigil_crdt::{
    BlockEntry, BlockError, Commit, CommitError, Deletion, Dropped, EncodedBody, IdempotencyKey, IdempotencyRow,
    KeyedStore, Layout, LogExtent, LogHead, LogStore, Prunable, PrunedHeaders, Recovered, Retired, StoreError,
    StoreStats,
};
use vigil_model::{BlockRef, BodyRef, Class, ClassSet, LogId, LogNumber, Records, SignedHeader, Timestamp};

use crate::engine::log_dropped;
use crate::{EncryptionBatch, Options, RocksEngine, ZstdCodec};

/// A log store on RocksDB.
pub struct RocksStore {
    pub(crate) rows: KeyedStore<RocksEngine>,
    pub(crate) options: Options,
    watcher: OnceLock<Watcher>,
}

/// Callback for corruption found by a read. It must not block or read from the store.
pub type Watcher = Box<dyn Fn(&StoreError) + Send + Sync>;

impl RocksStore {
    /// Opens or creates the store in `dir` and recovers it: a torn tail is cut and reported in
    /// [`LogStore::recovered`].
    pub fn open(dir: impl AsRef<Path>, options: &Options) -> Result<RocksStore, StoreError> {
        let engine = RocksEngine::open(dir.as_ref(), options)?;
        log_dropped(engine.write_ahead_damage());
        crate::replace::clean(dir.as_ref());
        RocksStore::recover(engine, options)
    }

    /// Opens the store in `dir` read-only, without modifying the directory. Fails if the directory is in use. Recovery
    /// writes to a scratch directory under the system's temporary directory, which is deleted when the store is
    /// dropped.
    pub fn open_apart(dir: impl AsRef<Path>, options: &Options) -> Result<RocksStore, StoreError> {
        let options = Options { max_disk: None, min_free: 0, compact: false, ..options.clone() };
        RocksStore::recover(RocksEngine::open_apart(dir.as_ref(), &options)?, &options)
    }

    fn recover(engine: RocksEngine, options: &Options) -> Result<RocksStore, StoreError> {
        let rows =
            KeyedStore::recover(engine, &ZstdCodec, options.cache_bytes / 2)?.with_pack_bytes(options.pack_bytes());
        Ok(RocksStore { rows, options: options.clone(), watcher: OnceLock::new() })
    }

    /// Registers `watcher` to be called whenever a read finds corruption. Only the first registration takes effect.
    pub fn watch(&self, watcher: Watcher) {
        let _ = self.watcher.set(watcher);
    }

    fn report_corruption<T>(&self, read: Result<T, StoreError>) -> Result<T, StoreError> {
        if let Err(error @ StoreError::Corrupt { .. }) = &read
            && let Some(watcher) = self.watcher.get()
        {
            watcher(error);
        }
        read
    }

    /// Returns the options with which it was opened.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Returns the underlying engine.
    pub fn engine(&self) -> &RocksEngine {
        self.rows.engine()
    }

    /// Encrypts a batch of the bodies of a class that were written before the store had a cipher, starting at key
    /// `from` (empty for the first batch).
    pub fn encrypt_some(&self, class: Class, from: &[u8]) -> Result<EncryptionBatch, CommitError> {
        self.rows.alone(|engine| engine.encrypt_some(Table::Body(class), from))
    }

    /// See [`KeyedStore::repair_headers`].
    pub fn repair_headers(&self, log: &LogId, copies: &[SignedHeader]) -> Result<usize, CommitError> {
        self.rows.repair_headers(log, copies)
    }

    /// Purges the superseded values of all bodies of a class from all files.
    pub fn purge_class(&self, class: Class) -> Result<(), CommitError> {
        self.rows.purge_class(class)
    }
}

impl LogStore for RocksStore {
    fn encode_as(&self, class: Class, records: &Records, salts: &Salts, layout: Layout) -> EncodedBody {
        self.rows.encode_as(class, records, salts, layout)
    }

    fn commit(&self, commit: &Commit, sync: bool) -> Result<(), CommitError> {
        self.rows.commit(commit, sync)
    }

    fn sync(&self) -> Result<(), CommitError> {
        self.rows.sync()
    }

    fn recovered(&self) -> Recovered {
        self.rows.recovered()
    }

    fn log_heads(&self) -> Vec<LogHead> {
        self.rows.log_heads()
    }

    fn log_extents(&self, class: Class) -> Vec<LogExtent> {
        self.rows.log_extents(class)
    }

    fn log_head(&self, log: &LogId) -> Option<LogHead> {
        self.rows.log_head(log)
    }

    fn log_number(&self, log: &LogId) -> Option<LogNumber> {
        self.rows.log_number(log)
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.rows.log_id(number)
    }

    fn header(&self, block: BlockRef) -> Result<Option<SignedHeader>, StoreError> {
        self.report_corruption(self.rows.header(block))
    }

    fn header_local_seq(&self, block: BlockRef) -> Result<Option<u64>, StoreError> {
        self.report_corruption(self.rows.header_local_seq(block))
    }

    fn body(&self, block: BlockRef, class: Class) -> Result<Option<(Salts, Records)>, StoreError> {
        self.report_corruption(self.rows.body(block, class))
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, StoreError> {
        self.report_corruption(self.rows.data(at))
    }

    fn encoded(&self, block: BlockRef, class: Class, layout: Layout) -> Result<Option<EncodedBody>, StoreError> {
        self.report_corruption(self.rows.encoded(block, class, layout))
    }

    fn decode(&self, class: Class, bytes: &[u8]) -> Result<(Salts, Records), BlockError> {
        self.rows.decode(class, bytes)
    }

    fn sequences(&self, log: LogNumber, class: Class, from: u64, limit: usize) -> Result<Vec<u64>, StoreError> {
        self.rows.sequences(log, class, from, limit)
    }

    fn local_seqs(&self, from: u64, limit: usize) -> Result<Vec<BlockEntry>, StoreError> {
        self.rows.local_seqs(from, limit)
    }

    fn arrived_at(&self, local_seq: u64) -> Result<ClassSet, StoreError> {
        self.rows.arrived_at(local_seq)
    }

    fn last_local_seq(&self) -> u64 {
        self.rows.last_local_seq()
    }

    fn check_local_seq(&self, local_seq: u64) -> Result<(), StoreError> {
        self.rows.check_local_seq(local_seq)
    }

    fn repair_local_seqs(&self, local_seqs: &[u64]) -> Result<u64, CommitError> {
        self.rows.repair_local_seqs(local_seqs)
    }

    fn drop_bodies(&self, log: &LogId, class: Class, until: u64, bytes: u64) -> Result<u64, CommitError> {
        self.rows.drop_bodies(log, class, until, bytes)
    }

    fn retire(
        &self,
        log: &LogId,
        class: Class,
        seqs: &[Range<u64>],
        deletion: Deletion,
    ) -> Result<Retired, CommitError> {
        self.rows.retire(log, class, seqs, deletion)
    }

    fn prune_headers(&self, chosen: &[Prunable], is_stopping: &dyn Fn() -> bool) -> Result<u64, CommitError> {
        self.rows.prune_headers(chosen, is_stopping)
    }

    fn pruned_logs(&self) -> BTreeMap<LogNumber, PrunedHeaders> {
        self.rows.pruned_logs()
    }

    fn pruned(&self, log: LogNumber) -> PrunedHeaders {
        self.rows.pruned(log)
    }

    fn reopen(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Result<(), CommitError> {
        self.rows.reopen(log, class, seqs)
    }

    fn erase(&self, block: BlockRef, class: Class, offsets: &[u32]) -> Result<u32, CommitError> {
        self.rows.erase(block, class, offsets)
    }

    fn erased(&self, block: BlockRef, class: Class) -> Result<Option<Vec<u32>>, StoreError> {
        self.report_corruption(self.rows.erased(block, class))
    }

    fn purge(&self, bodies: &[(LogId, Class, Range<u64>)]) -> Result<(), CommitError> {
        self.rows.purge(bodies)
    }

    fn merge_bodies(&self, upto: u64) -> Result<u64, CommitError> {
        self.rows.merge_bodies(upto)
    }

    fn merge_small_files(&self) -> Result<(), CommitError> {
        self.rows.merge_small_files()
    }

    fn release_unused_packs(&self) {
        self.rows.release_unused_packs();
    }

    fn record_counts(&self) -> [u64; Class::ALL.len()] {
        self.rows.record_counts()
    }

    fn dropped(&self) -> Vec<(LogNumber, Class, Dropped)> {
        self.rows.dropped()
    }

    fn reclaim(&self, log: &LogId, class: Class, seqs: Range<u64>) -> Result<(), CommitError> {
        self.rows.reclaim(log, class, seqs)
    }

    fn idempotency(&self, key: &IdempotencyKey) -> Result<Option<IdempotencyRow>, StoreError> {
        self.rows.idempotency(key)
    }

    fn each_idempotency(&self, visit: &mut dyn FnMut(IdempotencyKey, IdempotencyRow)) -> Result<(), StoreError> {
        self.rows.each_idempotency(visit)
    }

    fn put_idempotency(&self, receipts: &[(IdempotencyKey, IdempotencyRow)]) -> Result<(), CommitError> {
        self.rows.put_idempotency(receipts)
    }

    fn expire_idempotency(&self, before: Timestamp) -> Result<u64, CommitError> {
        self.rows.expire_idempotency(before)
    }

    fn flush(&self) -> Result<(), CommitError> {
        self.rows.engine().flush()
    }

    fn checkpoint(&self, dir: &Path) -> Result<(), CommitError> {
        self.rows.engine().checkpoint(dir)
    }

    fn note_file_damage(&self, why: &str) {
        self.engine().damaged_files.note(why);
    }

    fn stats(&self) -> StoreStats {
        self.rows.stats()
    }
}
