//! Copies everything that can still be read from a damaged store into an empty one.
//!
//! The copy does not depend on recovery of the damaged store, and gets a new local sequence. An unreadable body becomes
//! a missing one, which replication fetches like any other. An unreadable header stays in place as a damaged row, to be
//! repaired from a peer, if the end of its log is known. Otherwise the log is cut before it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};
use std::ops::Range;
use std::sync::Arc;

use vigil_model::{BlockRef, Class, ClassSet, LogId, LogNumber, Records, SignedHeader};

use crate::dropped::Dropped;
use crate::engine::{Engine, Op, Table};
use crate::plan::State;
use crate::pruning::PrunedHeaders;
use crate::repairing::readable_keys;
use crate::rows::{self, HeaderRow, LogRow};
use crate::store::{BlockEntry, CommitError, EncodedBody, LogStore, STORE_FORMAT, StoreError};
use crate::stored::{self, Codec, Layout, StoredBody};
use crate::table_store::KeyedStore;
use crate::{body, packs};

/// Memory for decoded packs. The logs are read in turns, each in order.
const CACHE_BYTES: usize = 128 << 20;
/// Log numbers have few gaps, so this many unused ones in a row mean that there are no more.
const UNUSED_NUMBERS_MAX: u32 = 256;
/// How far to look for readable headers after an unreadable one, if the end of the log is unknown.
const HEADER_GAP_MAX: u64 = 65_536;

/// What was copied, and what was not.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Salvaged {
    /// Records of all classes that were copied.
    pub records: u64,
    /// Bodies that were held and cannot be read.
    pub lost_bodies: Vec<LostBody>,
    /// Headers that cannot be read, in logs that were not cut.
    pub lost_headers: Vec<(LogId, u64)>,
    pub cut_logs: Vec<CutLog>,
}

/// A body that was not copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostBody {
    pub log: LogId,
    pub seq: u64,
    pub class: Class,
    pub records: u32,
}

/// A log whose later blocks were not copied, because they cannot be chained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CutLog {
    pub log: LogId,
    /// Its number in the damaged store.
    pub number: LogNumber,
    /// The number of blocks that were copied.
    pub from: u64,
    /// The number of blocks that it is known to have had.
    pub blocks: u64,
    /// Readable records of all classes in the blocks that were not copied.
    pub records: u64,
}

/// What is left of a block that was not copied.
#[derive(Clone, Debug, Default)]
pub struct CutBlock {
    pub header: Option<SignedHeader>,
    /// The readable bodies, by ascending class. Without a header, only their checksums vouch for them.
    pub bodies: Vec<(Class, EncodedBody)>,
    /// The bodies that the header lists, that were held and that cannot be read.
    pub lost_bodies: Vec<LostBody>,
}

/// The rows of a damaged store, read without recovery.
pub struct Remains<E>(KeyedStore<E>);

/// One log while it is copied.
struct LogCopy {
    /// Its row in the damaged store, if that is readable and up to date.
    old: Option<LogRow>,
    new: LogRow,
    /// The summaries among the blocks to copy.
    pruned: PrunedHeaders,
    /// The seq of the next block to copy.
    next: u64,
    /// The number of blocks to copy.
    blocks: u64,
    /// The old local sequence number of its first readable header.
    arrived: u64,
}

impl<E: Engine> Remains<E> {
    pub fn new(engine: E, codec: &'static dyn Codec) -> Remains<E> {
        let state = State { pruned: PrunedHeaders::by_log(&rows::pruned::read_summaries(&engine)), ..State::default() };
        Remains(KeyedStore::with_state(engine, codec, CACHE_BYTES, state, Vec::new()))
    }

    /// Copies into the empty engine `to`. `on_progress` receives the blocks done and their total.
    pub fn copy_to(&self, to: &impl Engine, mut on_progress: impl FnMut(u64, u64)) -> Result<Salvaged, CommitError> {
        let mut salvaged = Salvaged::default();
        let mut logs = self.survey(&mut salvaged)?;
        let total = logs.values().map(|log| log.blocks - log.pruned.blocks()).sum();
        // Blocks keep the order in which they arrived, in which a log follows the admission of its author.
        let mut queue: BinaryHeap<_> = logs.iter().map(|(number, log)| Reverse((log.arrived, *number))).collect();
        let mut last = None;
        while let Some(Reverse((arrived, number))) = queue.pop() {
            let log = logs.get_mut(&number).expect("the queue holds numbers of these logs");
            let block = BlockRef { log: number, seq: log.next };
            let local_seq = last.map_or(1, |(local_seq, _)| local_seq + 1);
            to.write(&self.block_rows(block, local_seq, log, &mut salvaged)?, false)?;
            last = Some((local_seq, block));
            on_progress(local_seq, total);
            log.next += 1;
            log.pass_pruned();
            if log.next < log.blocks {
                let next = self.header(BlockRef { seq: log.next, ..block })?;
                queue.push(Reverse((next.map_or(arrived, |row| row.local_seq), number)));
            }
        }
        let mut ops = self.receipt_rows(&logs, &salvaged);
        for (number, log) in logs {
            salvaged.records += log.new.records.iter().sum::<u64>();
            ops.extend(log.end_rows(number));
        }
        let mut committed = 0;
        if let Some((local_seq, block)) = last {
            // Recovery takes a last block without a header for a torn write, so the sequence ends with an empty backfill.
            committed = local_seq + 1;
            let entry = BlockEntry { local_seq: committed, block, backfill: true, bodies: Vec::new() };
            ops.extend([Table::Backfills, Table::LocalSeq].map(|table| entry_row(table, &entry)));
        }
        ops.push(Op::put(Table::Meta, rows::FORMAT, rows::put_format(STORE_FORMAT)));
        ops.push(Op::put(Table::Meta, rows::COMMITTED, rows::put_committed(committed)));
        to.write(&ops, true)?;
        Ok(salvaged)
    }

    /// Reads a block that was not copied. `copy` is its header from a peer, in case this store has lost it.
    pub fn cut_block(&self, block: BlockRef, copy: Option<SignedHeader>) -> Result<CutBlock, CommitError> {
        let header = self.header(block)?.map(|row| row.signed).or(copy);
        let mut bodies = Vec::new();
        let mut lost_bodies = Vec::new();
        for class in header.as_ref().map_or(ClassSet::ALL, rows::listed).iter() {
            if let Some(body) = self.body(block, class, header.as_ref())? {
                bodies.push((class, body));
            } else if let Some(SignedHeader { header, .. }) = &header
                && let Some(digest) = header.body(class)
                && self.was_held(header.log, block, class)?
            {
                lost_bodies.push(LostBody { log: header.log, seq: block.seq, class, records: digest.count });
            }
        }
        Ok(CutBlock { header, bodies, lost_bodies })
    }

    /// Decodes a body of a [`CutBlock`].
    pub fn records(&self, class: Class, body: &EncodedBody) -> Result<Records, CommitError> {
        let decoded = self.0.decode(class, &body.0);
        decoded.map(|(_, records)| records).map_err(|error| CommitError::Io(error.to_string()))
    }

    /// Whether the store had a body that its header lists, as far as the readable rows tell.
    fn was_held(&self, log: LogId, block: BlockRef, class: Class) -> Result<bool, CommitError> {
        let row = self.log_row(block.log)?.unwrap_or_else(|| LogRow::genesis(log));
        let row = LogRow { dropped: self.dropped(block.log, u64::MAX)?, ..row };
        Ok(!row.has_dropped(class, block.seq) && row.missing.range(class, block.seq).is_none())
    }

    fn log_row(&self, number: LogNumber) -> Result<Option<LogRow>, CommitError> {
        let key = rows::log_key(number);
        let row = self.row(Table::Frontier, &key, |value| rows::get_log(&key, value))?;
        Ok(row.filter(|(_, _, is_whole)| *is_whole).map(|(_, row, _)| row))
    }

    /// Returns the seq after the last body of a log that can be listed. Bodies may outlast its headers and its row.
    fn bodies_end(&self, number: LogNumber) -> u64 {
        let bound = rows::block_key(BlockRef { log: number, seq: u64::MAX });
        let end = |class| {
            let (key, _) = self.0.engine.last(Table::Body(class), Some(&bound)).ok()??;
            rows::parse_block_key(&key).filter(|block| block.log == number).map(|block| block.seq + 1)
        };
        Class::ALL.into_iter().filter_map(end).max().unwrap_or(0)
    }

    fn count_records(&self, number: LogNumber, seqs: Range<u64>) -> Result<u64, CommitError> {
        let mut records = 0;
        for seq in seqs {
            for (_, body) in self.cut_block(BlockRef { log: number, seq }, None)?.bodies {
                records += StoredBody::parse(&body.0).map_or(0, |parsed| u64::from(parsed.live()));
            }
        }
        Ok(records)
    }

    /// Finds the logs, and decides how much of each is copied.
    fn survey(&self, salvaged: &mut Salvaged) -> Result<BTreeMap<LogNumber, LogCopy>, CommitError> {
        let mut logs = BTreeMap::new();
        let mut number = LogNumber(0);
        let mut unused = 0;
        while unused < UNUSED_NUMBERS_MAX {
            unused += 1;
            if let Some(log) = self.survey_log(number, salvaged)? {
                unused = 0;
                if log.blocks > 0 {
                    logs.insert(number, log);
                }
            }
            number.0 += 1;
        }
        Ok(logs)
    }

    fn survey_log(&self, number: LogNumber, salvaged: &mut Salvaged) -> Result<Option<LogCopy>, CommitError> {
        let row = self.log_row(number)?;
        let known_end = row.as_ref().map_or(0, |row| row.chain.next_seq());
        let stored_end = known_end.max(self.bodies_end(number));
        let mut first = None;
        let mut readable_end = 0;
        let mut unreadable = Vec::new();
        let pruned = self.0.pruned(number);
        for seq in pruned.kept(0..u64::MAX).into_iter().flatten() {
            let block = BlockRef { log: number, seq };
            if pruned.kept_end(seq) < seq {
                readable_end = seq;
            }
            match self.header(block)? {
                Some(header) => {
                    first.get_or_insert(header);
                    readable_end = seq + 1;
                }
                None if seq < stored_end => unreadable.push(seq),
                None if seq < readable_end + HEADER_GAP_MAX && self.may_continue(block) => unreadable.push(seq),
                None => break,
            }
        }
        let end = stored_end.max(readable_end);
        unreadable.retain(|seq| *seq < end);
        let of_header = first.as_ref().map(|first| first.signed.header.log);
        let Some(log) = row.as_ref().map(|row| row.chain.log()).or(of_header) else { return Ok(None) };
        let old = if known_end == end { row } else { None };
        // Without its header, only the stored bodies tell what a block lists.
        let can_bridge = |seq: &u64| old.is_some() && self.has_all_bodies(BlockRef { log: number, seq: *seq });
        let blocks = if unreadable.iter().all(can_bridge) { end } else { unreadable[0] };
        // A log ends with a header.
        let blocks = pruned.kept_end(blocks);
        if blocks < end {
            let records = self.count_records(number, blocks..end)?;
            salvaged.cut_logs.push(CutLog { log, number, from: blocks, blocks: end, records });
        }
        let new = LogRow { dropped: self.dropped(number, blocks)?, ..LogRow::genesis(log) };
        let arrived = first.map_or(u64::MAX, |first| first.local_seq);
        Ok(Some(LogCopy { old, new, pruned: pruned.within(blocks), next: 0, blocks, arrived }))
    }

    /// Whether the log may have headers after this absent one.
    fn may_continue(&self, block: BlockRef) -> bool {
        let is_same_log = |key: &Vec<u8>| rows::parse_block_key(key).is_some_and(|next| next.log == block.log);
        let key = rows::block_key(block);
        let is_damaged = self.0.engine.read(Table::Headers, &key, |_| ()).is_err();
        is_damaged || self.0.engine.keys(Table::Headers, &key, 1).is_ok_and(|keys| keys.iter().any(is_same_log))
    }

    fn has_all_bodies(&self, block: BlockRef) -> bool {
        Class::ALL.into_iter().all(|class| {
            match self.0.engine.read(Table::Body(class), &rows::block_key(block), |_| ()) {
                Ok(None) => true,
                Ok(Some(())) => matches!(self.body(block, class, None), Ok(Some(_))),
                Err(_) => false,
            }
        })
    }

    /// Returns what was dropped from the first `blocks` of a log.
    fn dropped(&self, number: LogNumber, blocks: u64) -> Result<BTreeMap<Class, Dropped>, CommitError> {
        let mut all = BTreeMap::new();
        for class in Class::ALL {
            let key = rows::dropped_key(number, class);
            if let Some(mut dropped) = self.row(Table::Meta, &key, |value| rows::get_dropped(&key, value))? {
                dropped.truncate(blocks);
                // The copy has a local sequence of its own, in which each body arrives once.
                dropped.reopened.iter_mut().for_each(|reopened| Arc::make_mut(reopened).truncate(0));
                all.insert(class, dropped);
            }
        }
        Ok(all)
    }

    /// Returns the rows of one block, and adds it to the new row of its log.
    fn block_rows(
        &self,
        block: BlockRef,
        local_seq: u64,
        log: &mut LogCopy,
        salvaged: &mut Salvaged,
    ) -> Result<Vec<Op<'static>>, CommitError> {
        let header = self.header(block)?.map(|row| row.signed);
        let id = log.new.chain.log();
        let seq = block.seq;
        let key = rows::block_key(block);
        let mut entry = BlockEntry { local_seq, block, backfill: false, bodies: Vec::new() };
        let mut ops = Vec::new();
        let mut lacking = ClassSet::NONE;
        for class in header.as_ref().map_or(ClassSet::ALL, rows::listed).iter() {
            if log.new.has_dropped(class, seq) {
                continue;
            }
            let was_missing = log.old.as_ref().is_some_and(|old| old.missing.range(class, seq).is_some());
            let digest = header.as_ref().and_then(|signed| signed.header.body(class));
            let Some(body) = self.body(block, class, header.as_ref())? else {
                if was_missing || digest.is_some() {
                    lacking = lacking.with(class);
                }
                if !was_missing && let Some(digest) = digest {
                    salvaged.lost_bodies.push(LostBody { log: id, seq, class, records: digest.count });
                }
                continue;
            };
            let parsed = StoredBody::parse(&body.0).expect("it was just encoded");
            entry.bodies.push((class, parsed.count, digest.map_or(parsed.raw_len, |digest| digest.raw_len)));
            log.new.count(class, parsed.live());
            if stored::erased(&body.0) > 0 {
                let marker = rows::erased_key(block.log, class);
                ops.push(Op::put(Table::Meta, marker.clone(), rows::put_erased(&marker)));
            }
            ops.push(Op::put(Table::Body(class), key, body.0));
        }
        let dropped: ClassSet = Class::ALL.into_iter().filter(|class| log.new.has_dropped(*class, seq)).collect();
        let listed = header.as_ref().map_or(entry.classes().union(lacking), rows::listed);
        log.new.missing.append(seq, listed, entry.classes().union(dropped));
        match &header {
            Some(signed) => {
                log.new.name(signed);
                log.new.chain.push(signed.hash, signed.header.sealed);
                ops.push(Op::put(Table::Headers, key, rows::put_header(&key, local_seq, entry.classes(), signed)));
            }
            None => {
                salvaged.lost_headers.push((id, seq));
                ops.push(Op::put(Table::Headers, key, Vec::new()));
            }
        }
        ops.push(entry_row(Table::LocalSeq, &entry));
        Ok(ops)
    }

    /// Returns the receipts whose events were all copied. A sender that repeats another request has it stored again.
    fn receipt_rows(&self, logs: &BTreeMap<LogNumber, LogCopy>, salvaged: &Salvaged) -> Vec<Op<'static>> {
        let ends: BTreeMap<LogId, u64> = logs.values().map(|log| (log.new.chain.log(), log.blocks)).collect();
        let lost: BTreeSet<(LogId, u64)> = salvaged.lost_bodies.iter().map(|body| (body.log, body.seq)).collect();
        let is_copied =
            |log: LogId, seq: u64| ends.get(&log).is_some_and(|end| seq < *end) && !lost.contains(&(log, seq));
        let row = |key: Vec<u8>| {
            let value = self.0.engine.read(Table::Idempotency, &key, <[u8]>::to_vec).ok()??;
            let receipt = rows::get_receipt(&key, &value)?;
            let is_true = receipt.blocks.iter().all(|block| is_copied(receipt.log, block.seq));
            is_true.then(|| Op::put(Table::Idempotency, key, value))
        };
        readable_keys(self.0.engine(), Table::Idempotency).into_iter().filter_map(row).collect()
    }

    fn header(&self, block: BlockRef) -> Result<Option<HeaderRow>, CommitError> {
        let key = rows::block_key(block);
        self.row(Table::Headers, &key, |value| rows::get_header(&key, value).ok())
    }

    /// Returns a body on its own, if it is readable and is what `header` signs.
    fn body(
        &self,
        block: BlockRef,
        class: Class,
        header: Option<&SignedHeader>,
    ) -> Result<Option<EncodedBody>, CommitError> {
        let Some(row) = self.row(Table::Body(class), &rows::block_key(block), |row| Some(row.to_vec()))? else {
            return Ok(None);
        };
        let (salts, records) = match self.0.body(block, class) {
            Ok(Some(body)) => body,
            Ok(None) | Err(StoreError::Corrupt { .. }) => return Ok(None),
            Err(error) => return Err(CommitError::Io(error.to_string())),
        };
        let digest = header.and_then(|signed| signed.header.body(class));
        if digest.is_some_and(|digest| body::verify(digest, &records, &salts).is_err()) {
            return Ok(None);
        }
        let is_packed = packs::pack_seq(block.seq, &row).is_some();
        Ok(Some(if is_packed { self.0.encode_as(class, &records, &salts, Layout::Any) } else { EncodedBody(row) }))
    }

    /// Reads a row; a damaged one counts as absent. Any other failure ends the copy, lest intact data be given up.
    fn row<T>(
        &self,
        table: Table,
        key: &[u8],
        read: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<Option<T>, CommitError> {
        match self.0.engine.read(table, key, read) {
            Ok(row) => Ok(row.flatten()),
            Err(error) if error.damaged => Ok(None),
            Err(error) => Err(CommitError::Io(error.why)),
        }
    }
}

impl LogCopy {
    /// Advances over the pruned headers that come next.
    fn pass_pruned(&mut self) {
        while let Some(summary) = self.pruned.containing(self.next) {
            // After a lost header, the chain is taken from the old row instead.
            if self.new.chain.next_seq() == summary.seqs.start {
                self.new.chain.push_summary(summary);
            }
            self.new.note_pruned(&summary.seqs);
            self.next = summary.seqs.end;
        }
    }

    fn end_rows(self, number: LogNumber) -> Vec<Op<'static>> {
        let mut row = self.new;
        // The chain of a log with unreadable headers cannot be computed again.
        if let Some(old) = self.old.filter(|old| old.chain.next_seq() == self.blocks) {
            row = LogRow { chain: old.chain, cluster: old.cluster, previous_epoch: old.previous_epoch, ..row };
        }
        let mut ops = vec![Op::put(Table::Frontier, rows::log_key(number), rows::put_log(number, &row))];
        ops.extend(self.pruned.summaries().iter().flat_map(|summary| rows::pruned::summary_rows(number, summary)));
        for (class, dropped) in &row.dropped {
            let key = rows::dropped_key(number, *class);
            ops.push(Op::put(Table::Meta, key.clone(), rows::put_dropped(&key, dropped)));
        }
        ops
    }
}

fn entry_row(table: Table, entry: &BlockEntry) -> Op<'static> {
    let key = rows::local_seq_key(entry.local_seq);
    Op::put(table, key, rows::put_entry(table, &key, entry))
}
