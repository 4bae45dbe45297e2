//! Implements [`LogStore`] on top of ordered tables.
//!
//! Row layout, write order, checks and recovery are implemented here once; an [`Engine`] only stores bytes.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::{Mutex, RwLock};
use vigil_columns::BodyData;
use vigil_model::{BlockRef, BodyRef, Class, ClassSet, LogId, LogNumber, Records, SignedHeader, Timestamp};

use crate::body::Salts;
use crate::dropped::{Deletion, Dropped};
use crate::engine::{Engine, EngineError, Op, Table};
use crate::error::BlockError;
use crate::error::HeaderRowError;
use crate::packs::{Merger, PackCache};
use crate::plan::{Plan, State, Stored};
use crate::pruning::{Gap, Prunable, PrunedHeaders};
use crate::recovery;
use crate::rows::{self, LogRow};
use crate::store::{
    BlockEntry, Commit, CommitError, EncodedBody, IdempotencyKey, IdempotencyRow, LogExtent, LogHead, LogStore,
    Recovered, Retired, StoreError, StoreStats,
};
use crate::stored::{self, Codec, Layout};

/// Number of rows read per page when scanning a table.
const PAGE: usize = 1_000;

/// A log store over the tables of `E`.
pub struct KeyedStore<E> {
    /// Shared with the columns that queries are reading.
    pub(crate) engine: Arc<E>,
    pub(crate) codec: &'static dyn Codec,
    /// Held during a write; the state changes only under this lock. True if the engine has reopened and its content has
    /// not yet been compared with the state.
    pub(crate) writing: Mutex<bool>,
    pub(crate) state: RwLock<State>,
    /// Held for writing while packs change or bodies are dropped, and for reading by a read that must not overlap that.
    pub(crate) moving: RwLock<()>,
    pub(crate) pack_cache: Mutex<PackCache>,
    pub(crate) merger: Mutex<Merger>,
    /// The last result of [`KeyedStore::reconstruct_gap`].
    pub(crate) reconstructed_gap: Mutex<Option<Gap>>,
    recovered: Recovered,
}

impl<E: Engine> KeyedStore<E> {
    /// Recovers the engine's content. A torn tail is truncated and reported. `cache_bytes` bounds the decoded packs in
    /// memory.
    pub fn recover(engine: E, codec: &'static dyn Codec, cache_bytes: usize) -> Result<KeyedStore<E>, StoreError> {
        let (state, cut) = match recovery::run(&engine, codec, None) {
            // A compaction that meets a damaged file fails the next write, and would do so at every start.
            Err(_) if matches!(engine.heal(), Ok(true)) => recovery::run(&engine, codec, None)?,
            recovered => recovered?,
        };
        Ok(KeyedStore::with_state(engine, codec, cache_bytes, state, cut))
    }

    pub(crate) fn with_state(
        engine: E,
        codec: &'static dyn Codec,
        cache_bytes: usize,
        state: State,
        cut: Vec<(LogId, u64, String)>,
    ) -> KeyedStore<E> {
        KeyedStore {
            recovered: state.recovered(cut),
            engine: Arc::new(engine),
            codec,
            writing: Mutex::new(false),
            state: RwLock::new(state),
            moving: RwLock::new(()),
            pack_cache: Mutex::new(PackCache::new(cache_bytes)),
            merger: Mutex::new(Merger::new(usize::MAX)),
            reconstructed_gap: Mutex::new(None),
        }
    }

    /// Keeps new packs of class `logs` below this many bytes of records, for a store with little memory or disk space.
    #[must_use]
    pub fn with_pack_bytes(self, bytes: usize) -> KeyedStore<E> {
        KeyedStore { merger: Mutex::new(Merger::new(bytes)), ..self }
    }

    pub fn engine(&self) -> &E {
        &self.engine
    }

    /// Runs `work` with all other writes blocked. It may re-encode rows but must not change their meaning.
    pub fn alone<T>(&self, work: impl FnOnce(&E) -> Result<T, CommitError>) -> Result<T, CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        work(&self.engine)
    }

    /// After a failed write the engine may have reopened, and may contain the rejected write.
    pub(crate) fn heal(&self, unchecked: &mut bool) -> Result<(), CommitError> {
        *unchecked |= self.engine.heal()?;
        if !*unchecked {
            return Ok(());
        }
        let expected = self.state.read().clone();
        let found = recovery::run(self.engine(), self.codec, Some(expected.local_seq));
        match found {
            Ok((state, _)) if state.equals_but_for_drops(&expected) => {
                *self.state.write() = state;
                *unchecked = false;
                Ok(())
            }
            Ok(_) => Err(CommitError::Io(
                "after reopening, the store lacks blocks that were written; restart the node".to_owned(),
            )),
            Err(error) => Err(CommitError::Io(error.to_string())),
        }
    }

    pub(crate) fn corrupt(&self, what: &str, block: BlockRef, why: impl ToString) -> StoreError {
        let log = self.log_id(block.log).map_or_else(|| format!("number {}", block.log.0), |log| log.to_string());
        StoreError::Corrupt { what: what.to_owned(), log, seq: block.seq, why: why.to_string() }
    }

    pub(crate) fn engine_error(&self, what: &str, block: BlockRef, error: EngineError) -> StoreError {
        if error.damaged { self.corrupt(what, block, error.why) } else { StoreError::Io(error.why) }
    }

    /// Takes the bodies that a commit replaces out of their packs.
    fn split_replaced(&self, commit: &Commit) -> Result<(), CommitError> {
        for backfill in &commit.backfills {
            let Some(log) = self.log_number(&backfill.log) else { continue };
            let block = BlockRef { log, seq: backfill.seq };
            for (class, _) in &backfill.bodies {
                let is_stored = {
                    let state = self.state.read();
                    state.logs.get(&log).is_some_and(|row| block.seq < row.chain.next_seq())
                        && !state.is_absent(block, *class)
                };
                // After a lost frontier row, a body may count as missing although its pack has it.
                let has_row = || self.engine.read(Table::Body(*class), &rows::block_key(block), |_| ());
                if is_stored || !matches!(has_row(), Ok(None)) {
                    self.split_pack(BodyRef { block, class: *class }, 1)?;
                }
            }
        }
        Ok(())
    }

    pub(crate) fn readable_header(&self, block: BlockRef) -> Option<SignedHeader> {
        let key = rows::block_key(block);
        let read = self.engine.read(Table::Headers, &key, |value| rows::get_header(&key, value).ok());
        read.ok().flatten().flatten().map(|row| row.signed)
    }

    /// Rows within a missing range are leftovers of an unfinished commit and are skipped.
    fn held_sequences(&self, log: LogNumber, class: Class, from: u64, limit: usize) -> Result<Vec<u64>, EngineError> {
        let mut held = Vec::new();
        let mut from = BlockRef { log, seq: from };
        while held.len() < limit {
            let wanted = (limit - held.len()).min(PAGE);
            let keys = self.engine.keys(Table::Body(class), &rows::block_key(from), wanted)?;
            let blocks = keys.iter().filter_map(|key| rows::parse_block_key(key)).take_while(|block| block.log == log);
            let blocks: Vec<_> = blocks.collect();
            let state = self.state.read();
            held.extend(blocks.iter().filter(|block| !state.is_absent(**block, class)).map(|block| block.seq));
            match blocks.last() {
                Some(last) if blocks.len() == wanted => from.seq = last.seq + 1,
                _ => break,
            }
        }
        Ok(held)
    }

    fn expired(&self, before: Timestamp) -> Result<Vec<Op<'static>>, EngineError> {
        let mut expired = Vec::new();
        recovery::walk(self.engine(), Table::Idempotency, &[], |key, value| {
            if rows::get_receipt(key, value).is_none_or(|receipt| receipt.at < before) {
                expired.push(Op::delete(Table::Idempotency, key));
            }
            true
        })?;
        Ok(expired)
    }

    fn header_row(&self, block: BlockRef) -> Result<Option<rows::HeaderRow>, StoreError> {
        let key = rows::block_key(block);
        let read = self.engine.read(Table::Headers, &key, |value| rows::get_header(&key, value));
        match read {
            // Verification passes over a row that a summary covers, so it is never served.
            _ if self.state.read().is_pruned(block) => Ok(None),
            Ok(Some(Ok(row))) => Ok(Some(row)),
            Ok(Some(Err(why))) => Err(self.corrupt("header", block, why)),
            Ok(None) if self.state.read().logs.get(&block.log).is_some_and(|log| block.seq < log.chain.next_seq()) => {
                Err(self.corrupt("header", block, HeaderRowError::Missing))
            }
            Ok(None) => Ok(None),
            Err(error) => Err(self.engine_error("header", block, error)),
        }
    }
}

impl<E: Engine> Stored for KeyedStore<E> {
    fn stored_header(&self, block: BlockRef) -> Option<SignedHeader> {
        self.readable_header(block)
    }

    fn stored_erased(&self, block: BlockRef, class: Class) -> u32 {
        let read = self.engine.read(Table::Body(class), &rows::block_key(block), stored::erased);
        read.ok().flatten().unwrap_or(0)
    }
}

impl<E: Engine> LogStore for KeyedStore<E> {
    fn encode_as(&self, class: Class, records: &Records, salts: &Salts, layout: Layout) -> EncodedBody {
        stored::encode(class, records, salts, layout, self.codec)
    }

    fn commit(&self, commit: &Commit, sync: bool) -> Result<(), CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        self.split_replaced(commit)?;
        let mut plan = Plan::of(&self.state.read(), self, commit);
        self.engine.write(&std::mem::take(&mut plan.ops), sync)?;
        plan.apply(&mut self.state.write());
        Ok(())
    }

    fn sync(&self) -> Result<(), CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        self.engine.sync()
    }

    fn recovered(&self) -> Recovered {
        self.recovered.clone()
    }

    fn log_heads(&self) -> Vec<LogHead> {
        self.state.read().heads()
    }

    fn log_extents(&self, class: Class) -> Vec<LogExtent> {
        let state = self.state.read();
        state.logs.iter().map(|(number, row)| row.extent(*number, class, state.pruned.get(number))).collect()
    }

    fn log_head(&self, log: &LogId) -> Option<LogHead> {
        self.state.read().head(log)
    }

    fn log_number(&self, log: &LogId) -> Option<LogNumber> {
        self.state.read().numbers.get(log).copied()
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.state.read().logs.get(&number).map(|row| row.chain.log())
    }

    fn header(&self, block: BlockRef) -> Result<Option<SignedHeader>, StoreError> {
        Ok(self.header_row(block)?.map(|row| row.signed))
    }

    fn header_local_seq(&self, block: BlockRef) -> Result<Option<u64>, StoreError> {
        Ok(self.header_row(block)?.map(|row| row.local_seq))
    }

    fn body(&self, block: BlockRef, class: Class) -> Result<Option<(Salts, Records)>, StoreError> {
        self.read_records(BodyRef { block, class })
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, StoreError> {
        self.read_data(at)
    }

    fn encoded(&self, block: BlockRef, class: Class, layout: Layout) -> Result<Option<EncodedBody>, StoreError> {
        self.read_encoded(BodyRef { block, class }, layout)
    }

    fn decode(&self, class: Class, bytes: &[u8]) -> Result<(Salts, Records), BlockError> {
        stored::decode(class, bytes, self.codec)
    }

    fn sequences(&self, log: LogNumber, class: Class, from: u64, limit: usize) -> Result<Vec<u64>, StoreError> {
        self.held_sequences(log, class, from, limit).map_err(StoreError::from)
    }

    fn local_seqs(&self, from: u64, limit: usize) -> Result<Vec<BlockEntry>, StoreError> {
        let mut entries = self.read_entries(from.max(1), limit)?;
        let state = self.state.read();
        for BlockEntry { block, bodies, local_seq, .. } in &mut entries {
            bodies.retain(|(class, _, _)| !state.is_void(*block, *class, *local_seq) && !state.is_pruned(*block));
        }
        Ok(entries)
    }

    fn arrived_at(&self, local_seq: u64) -> Result<ClassSet, StoreError> {
        let entries = self.read_entries(local_seq.max(1), 1)?;
        Ok(entries.first().filter(|entry| entry.local_seq == local_seq).map_or(ClassSet::NONE, BlockEntry::classes))
    }

    fn last_local_seq(&self) -> u64 {
        self.state.read().local_seq
    }

    fn check_local_seq(&self, local_seq: u64) -> Result<(), StoreError> {
        self.check_local_seq_row(local_seq)
    }

    fn repair_local_seqs(&self, local_seqs: &[u64]) -> Result<u64, CommitError> {
        self.repair_local_seq_rows(local_seqs)
    }

    fn drop_bodies(&self, log: &LogId, class: Class, until: u64, bytes: u64) -> Result<u64, CommitError> {
        self.drop_front(log, class, until, bytes)
    }

    fn retire(
        &self,
        log: &LogId,
        class: Class,
        seqs: &[Range<u64>],
        deletion: Deletion,
    ) -> Result<Retired, CommitError> {
        self.retire_ranges(log, class, seqs, deletion)
    }

    fn prune_headers(&self, chosen: &[Prunable], is_stopping: &dyn Fn() -> bool) -> Result<u64, CommitError> {
        self.prune(chosen, is_stopping)
    }

    fn pruned_logs(&self) -> BTreeMap<LogNumber, PrunedHeaders> {
        self.state.read().pruned.clone()
    }

    fn pruned(&self, log: LogNumber) -> PrunedHeaders {
        self.state.read().pruned.get(&log).cloned().unwrap_or_default()
    }

    fn reopen(&self, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Result<(), CommitError> {
        self.reopen_ranges(log, class, seqs)
    }

    fn erase(&self, block: BlockRef, class: Class, offsets: &[u32]) -> Result<u32, CommitError> {
        self.erase_records(block, class, offsets)
    }

    fn erased(&self, block: BlockRef, class: Class) -> Result<Option<Vec<u32>>, StoreError> {
        self.read_erased(BodyRef { block, class })
    }

    fn purge(&self, bodies: &[(LogId, Class, Range<u64>)]) -> Result<(), CommitError> {
        self.purge_bodies(bodies)
    }

    fn merge_bodies(&self, upto: u64) -> Result<u64, CommitError> {
        self.merge_step(upto)
    }

    fn merge_small_files(&self) -> Result<(), CommitError> {
        self.engine.merge_small_files()
    }

    fn release_unused_packs(&self) {
        self.pack_cache.lock().release_unused();
    }

    fn record_counts(&self) -> [u64; Class::ALL.len()] {
        self.state.read().records()
    }

    fn dropped(&self) -> Vec<(LogNumber, Class, Dropped)> {
        let state = self.state.read();
        let of = |(number, row): (&LogNumber, &LogRow)| -> Vec<_> {
            row.dropped.iter().map(|(class, dropped)| (*number, *class, dropped.clone())).collect()
        };
        state.logs.iter().flat_map(of).collect()
    }

    fn reclaim(&self, log: &LogId, class: Class, seqs: Range<u64>) -> Result<(), CommitError> {
        self.reclaim_dropped(log, class, seqs)
    }

    fn idempotency(&self, key: &IdempotencyKey) -> Result<Option<IdempotencyRow>, StoreError> {
        let read = self.engine.read(Table::Idempotency, &key.0, |value| rows::get_receipt(&key.0, value));
        match read {
            Ok(Some(None)) => Err(StoreError::Io(format!("the receipt {key} does not match its checksum"))),
            Ok(receipt) => Ok(receipt.flatten()),
            Err(error) => Err(StoreError::Io(error.why)),
        }
    }

    fn each_idempotency(&self, visit: &mut dyn FnMut(IdempotencyKey, IdempotencyRow)) -> Result<(), StoreError> {
        let walked = recovery::walk(self.engine(), Table::Idempotency, &[], |key, value| {
            if let (Ok(hash), Some(receipt)) = (key.try_into(), rows::get_receipt(key, value)) {
                visit(vigil_model::Hash(hash), receipt);
            }
            true
        });
        walked.map_err(|error| StoreError::Io(error.why))
    }

    fn put_idempotency(&self, receipts: &[(IdempotencyKey, IdempotencyRow)]) -> Result<(), CommitError> {
        let ops = receipts.iter().map(|(key, row)| Op::put(Table::Idempotency, key.0, rows::put_receipt(key, row)));
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        self.engine.write(&ops.collect::<Vec<_>>(), false)
    }

    fn expire_idempotency(&self, before: Timestamp) -> Result<u64, CommitError> {
        let mut writing = self.writing.lock();
        self.heal(&mut writing)?;
        let expired = self.expired(before).map_err(|error| CommitError::Io(error.why))?;
        for page in expired.chunks(PAGE) {
            self.engine.write(page, false)?;
        }
        Ok(expired.len() as u64)
    }

    fn stats(&self) -> StoreStats {
        let state = self.state.read();
        StoreStats {
            disk_bytes: self.engine.disk_bytes(),
            records: state.records().iter().sum(),
            blocks: state.blocks(),
        }
    }
}
