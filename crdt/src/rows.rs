//! The encoding of keys and rows, shared by all stores.
//!
//! This is store format 10. The layout is the same in memory and in RocksDB, where each table is a column family.
//! Numbers in keys are big-endian, so that byte order equals numeric order; numbers in rows are little-endian. Every
//! row except a body starts with a checksum: the first 8 bytes of the BLAKE3 hash of `table name ‖ key ‖ row`. This
//! also detects a row under the wrong key.
//!
//! A log number is a u32 assigned when this store first sees a log, and never leaves the store. The local sequence
//! number starts at 1, has no gaps, and is shared by blocks and backfills.
//!
//! # Tables
//!
//! - `headers`, by log number u32 ‖ seq u64: local sequence number, 7 bytes ‖ layout u8 = 1 ‖ classes of the bodies
//!   that came with it, a bit each, u8 ‖ the header's bytes, signature included. Only a repair rewrites these rows.
//! - `body_control`, `body_audit`, `body_findings`, `body_logs`, `body_metrics` and `body_traces`, by log number u32 ‖
//!   seq u64: a stored body (`docs/internals/formats/body.md`), with its own checksums; or a row of a pack
//!   (`packs.rs`).
//! - `arrival`, by local sequence number u64: log number u32 ‖ seq u64 ‖ n u8 ‖ n × { class u8 ‖ records u32 ‖ raw
//!   bytes u32 }. The highest bit of n is set for a backfill.
//! - `fills`, by local sequence number u64: a copy of each backfill's `arrival` row.
//! - `frontier`, by log number u32: the log's end; see below.
//! - `idempotency`, by the hash of token and key, 32: a receipt; see below.
//!
//! The table `meta` has these keys:
//!
//! - `format`: the store format, u32.
//! - `committed`: the local sequence number of the last commit, u64.
//! - `merged`: the local sequence number up to which bodies were merged into packs, u64.
//! - `dropped` ‖ log number u32 ‖ class u8: what was dropped of this class and log, as floor u64 ‖ records u64 ‖ their
//!   earliest and latest event time, i64 nanoseconds each ‖ the seq below which they were deleted by a rule, u64 ‖ flags
//!   (1: a range above the floor was deleted early, 2: bodies were reopened) ‖ those ranges, encoded like the missing ones
//!   below. With flag 2 follow the reopened events' earliest and latest time ‖ n varint ‖ n × { local sequence number
//!   varint ‖ ranges }. If events were dated far ahead, their earliest and latest time come last.
//! - `erased` ‖ log number u32 ‖ class u8: empty. Bodies of this class and log may have erased records, so headers
//!   alone do not give the record count.
//!
//! A log's end (`frontier`):
//!
//! ```text
//!      0     32  node
//!     32     16  epoch
//!     48      8  seq of the last block
//!     56     32  hash of its header
//!     88      8  its seal time
//!     96     48  records of all bodies held, for each class by number, u64
//!    144      8  number of headers = seq + 1
//!    152   32·p  roots of the complete subtrees over the header hashes, from the left; p is the
//!                number of bits set in the number of headers
//!      …     32  the cluster that its headers name
//!      …      1  1 when its first header names an epoch before, else 0; with 1 follow
//!      …     56  that epoch 16 ‖ seq of its last block 8 ‖ hash of that block's header 32
//!      …      …  what is missing: for each class by number n varint ‖ n × { seqs between the end of the
//!                range before, or 0, and this one, varint ‖ seqs in it, varint }
//! ```
//!
//! A receipt (`idempotency`):
//!
//! ```text
//!      0     32  hash of the request's body
//!     32      8  when it was first seen, i64 nanoseconds
//!     40      8  records of it that are durable
//!     48      1  1 when these are all, else 0
//!     49     48  the log: node 32 ‖ epoch 16
//!     97      4  number of blocks, b
//!    101   49·b  { seq u64 ‖ header hash 32 ‖ class u8 ‖ first offset u32 ‖ records u32 }
//! ```
//!
//! # Erased bodies
//!
//! A body with erased records is overwritten in place with storage version 2 or 4, in one write with the `erased` row and
//! the log's end, whose record count decreases. Its header, `arrival` and `fills` rows do not change, because they
//! describe what was signed. Holes in a body received from a peer are not counted. When startup rebuilds a log's end,
//! it counts from the headers and, if the `erased` row exists, subtracts the holes in the bodies.
//!
//! # Pruned headers
//!
//! A run of pruned headers has no rows in `headers`. Its summary is stored twice: in `meta` under `pruned` ‖ log number
//! u32 ‖ first seq u64, and in `frontier` under the same key without the prefix. The row is: the seq after the last, u64 ‖
//! hash of the last header 32 ‖ its seal time u64 ‖ the roots of the largest complete subtrees that cover the run, from
//! the left, 32 each. With a waiver, the row begins with 0, u64 ‖ the waiver 160 ‖ the first seq of the first subtree,
//! u64, and the run has no rows in `body_control` either.
//!
//! Consecutive `arrival` rows of pruned blocks are replaced by one, under the last of their numbers: the first of them,
//! u64 ‖ the `headers` key of some pruned block. Its checksum covers the key followed by `gap`. Their `fills` rows go too.
//!
//! # Older formats
//!
//! - Format 9: packs keep the ids within texts as ordinary variables. An older version must not open format 10: it would take
//!   the new packs for damaged ones.
//! - Format 8: also no waivers, and packs without summaries. An older version must not open format 9: it would take the
//!   summaries of waivers and the new packs for damaged ones.
//! - Format 7: also no pruned headers. An older version must not open format 8: it would take them for damaged ones.
//! - Format 6: also, a pack is one piece in one row. An older version must not open format 7: it would take the new packs for
//!   damaged bodies.
//! - Format 5: also, only prefixes are dropped, and a `dropped` row ends before the flag. An older version must not open
//!   format 6: it would take the bodies deleted above the floor for damaged ones.
//! - Format 4: also no columnar bodies and no packs.
//! - Format 3: also no `erased` rows and no version 2 bodies. An older version must not open format 4: it would treat such a
//!   body as damaged, fetch it from a peer and restore the erased records.
//! - Format 2: also no `dropped` rows.
//! - Format 1: also no backfills: every body came with its header. A header row had the local sequence number as a u64
//!   and no classes. Since sequence numbers stay below 2^56, its layout byte reads as 0, meaning that all listed bodies
//!   are held. A log's end stopped after the roots. Startup reads both layouts, completes log ends from the headers,
//!   and leaves header rows unchanged.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_model::{
    BlockRef, Class, ClassSet, ClusterId, Epoch, Hash, Hlc, LogId, LogNumber, NodeId, PreviousEpoch, Reader,
    SignedHeader, Timestamp, ranges,
};

use crate::chain::ChainState;
use crate::dropped::Dropped;
use crate::engine::Table;
use crate::error::HeaderRowError;
use crate::merkle::Peaks;
use crate::missing::Missing;
use crate::pruning::PrunedHeaders;
use crate::store::{BlockEntry, IdempotencyRow, LogHead, PlacedBlock};
use crate::stored::checksum;

pub(crate) mod older;
pub(crate) mod pruned;

pub(crate) const COMMITTED: &[u8] = b"committed";
pub(crate) const MERGED: &[u8] = b"merged";
pub(crate) const FORMAT: &[u8] = b"format";
/// Key prefix of drop records, followed by the log number and class number.
pub(crate) const DROPPED: &[u8] = b"dropped";
/// Key prefix of erasure markers, followed by the log number and class number.
pub(crate) const ERASED: &[u8] = b"erased";

/// The key of a block's header and bodies.
pub(crate) fn block_key(block: BlockRef) -> [u8; 12] {
    let mut key = [0; 12];
    key[..4].copy_from_slice(&block.log.0.to_be_bytes());
    key[4..].copy_from_slice(&block.seq.to_be_bytes());
    key
}

pub(crate) fn parse_block_key(key: &[u8]) -> Option<BlockRef> {
    let (log, seq) = key.split_first_chunk::<4>()?;
    Some(BlockRef { log: LogNumber(u32::from_be_bytes(*log)), seq: u64::from_be_bytes(seq.try_into().ok()?) })
}

pub(crate) fn local_seq_key(local_seq: u64) -> [u8; 8] {
    local_seq.to_be_bytes()
}

pub(crate) fn parse_local_seq_key(key: &[u8]) -> Option<u64> {
    Some(u64::from_be_bytes(key.try_into().ok()?))
}

pub(crate) fn log_key(number: LogNumber) -> [u8; 4] {
    number.0.to_be_bytes()
}

/// Prepends the checksum to a row.
fn seal(table: Table, key: &[u8], row: &[u8]) -> Vec<u8> {
    [&checksum(&[table.name().as_bytes(), key, row])[..], row].concat()
}

/// Returns the row after its checksum, or `None` if the checksum does not match.
fn open<'a>(table: Table, key: &[u8], value: &'a [u8]) -> Option<Reader<'a>> {
    let (sum, row) = value.split_first_chunk::<8>()?;
    (checksum(&[table.name().as_bytes(), key, row]) == *sum).then_some(Reader(row))
}

/// The top byte of a header's local sequence number holds the row layout. Store format 1 had no such byte, and the
/// numbers never grow that large.
const HEADER_LAYOUT_SHIFT: u32 = 56;
const HEADER_LAYOUT: u64 = 1;

/// A header as stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HeaderRow {
    /// Local sequence number.
    pub(crate) local_seq: u64,
    /// The bodies that arrived with the header.
    pub(crate) brought: ClassSet,
    pub(crate) signed: SignedHeader,
}

pub(crate) fn put_header(key: &[u8], local_seq: u64, brought: ClassSet, header: &SignedHeader) -> Vec<u8> {
    assert!(local_seq >> HEADER_LAYOUT_SHIFT == 0, "local sequence numbers stay below 2^56");
    let front = (local_seq | HEADER_LAYOUT << HEADER_LAYOUT_SHIFT).to_le_bytes();
    seal(Table::Headers, key, &[&front[..], &[brought.0], header.bytes()].concat())
}

pub(crate) fn get_header(key: &[u8], value: &[u8]) -> Result<HeaderRow, HeaderRowError> {
    let mut reader = open(Table::Headers, key, value).ok_or(HeaderRowError::Checksum)?;
    let front = reader.u64().ok_or(HeaderRowError::CutOff)?;
    let local_seq = front & ((1 << HEADER_LAYOUT_SHIFT) - 1);
    let brought = match front >> HEADER_LAYOUT_SHIFT {
        0 => ClassSet::ALL,
        HEADER_LAYOUT => ClassSet(reader.u8().ok_or(HeaderRowError::CutOff)?),
        layout => return Err(HeaderRowError::UnknownLayout(layout)),
    };
    let signed = SignedHeader::decode(reader.0)?;
    Ok(HeaderRow { local_seq, brought: brought.common(listed(&signed)), signed })
}

/// The classes that a header lists.
pub(crate) fn listed(signed: &SignedHeader) -> ClassSet {
    signed.header.bodies.iter().map(|body| body.class).collect()
}

/// Flag in the body count: the row is a backfill.
const BACKFILL: u8 = 0x80;

/// `table` is [`Table::LocalSeq`] or, for a backfill, also [`Table::Backfills`].
pub(crate) fn put_entry(table: Table, key: &[u8], entry: &BlockEntry) -> Vec<u8> {
    let mut row = Vec::with_capacity(64);
    row.extend_from_slice(&entry.block.log.0.to_le_bytes());
    row.extend_from_slice(&entry.block.seq.to_le_bytes());
    row.push(entry.bodies.len() as u8 | if entry.backfill { BACKFILL } else { 0 });
    for (class, count, raw_len) in &entry.bodies {
        row.push(class.number());
        row.extend_from_slice(&count.to_le_bytes());
        row.extend_from_slice(&raw_len.to_le_bytes());
    }
    seal(table, key, &row)
}

pub(crate) fn get_entry(table: Table, key: &[u8], value: &[u8]) -> Option<BlockEntry> {
    let mut reader = open(table, key, value)?;
    let block = BlockRef { log: LogNumber(reader.u32()?), seq: reader.u64()? };
    let count = reader.u8()?;
    let bodies = (0..count & !BACKFILL)
        .map(|_| Some((Class::from_number(reader.u8()?)?, reader.u32()?, reader.u32()?)))
        .collect::<Option<Vec<_>>>()?;
    Some(BlockEntry { local_seq: parse_local_seq_key(key)?, block, backfill: count & BACKFILL != 0, bodies })
}

/// Derives the local sequence row from a header.
pub(crate) fn entry_of(local_seq: u64, log: LogNumber, brought: ClassSet, signed: &SignedHeader) -> BlockEntry {
    let bodies = signed.header.bodies.iter().filter(|body| brought.has(body.class));
    let bodies = bodies.map(|body| (body.class, body.count, body.raw_len)).collect();
    BlockEntry { local_seq, block: BlockRef { log, seq: signed.header.seq }, backfill: false, bodies }
}

/// The stored state of one log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LogRow {
    pub(crate) chain: ChainState,
    /// Records of all bodies held, by class number.
    pub(crate) records: [u64; 6],
    pub(crate) missing: Missing,
    /// Stored in separate rows, because it cannot be derived from headers.
    pub(crate) dropped: BTreeMap<Class, Dropped>,
    pub(crate) cluster: ClusterId,
    pub(crate) previous_epoch: Option<PreviousEpoch>,
}

impl LogRow {
    pub(crate) fn genesis(log: LogId) -> LogRow {
        LogRow {
            chain: ChainState::genesis(log),
            records: [0; 6],
            missing: Missing::default(),
            dropped: BTreeMap::new(),
            cluster: ClusterId::default(),
            previous_epoch: None,
        }
    }

    pub(crate) fn extent(&self, number: LogNumber, class: Class, pruned: Option<&PrunedHeaders>) -> crate::LogExtent {
        let dropped = self.dropped.get(&class).map(crate::Dropped::ranges).unwrap_or_default();
        let missing = &self.missing.ranges()[usize::from(class.number())];
        let waived = pruned.filter(|_| !missing.is_empty()).map(PrunedHeaders::waived).unwrap_or_default();
        let absent = ranges::union(&dropped, &ranges::subtract(missing, &waived));
        crate::LogExtent { log: self.chain.log(), number, blocks: self.chain.next_seq(), absent }
    }

    pub(crate) fn head(&self, number: LogNumber) -> LogHead {
        let chain = &self.chain;
        let seq = chain.next_seq().checked_sub(1).expect("a log is known from its first block on");
        LogHead {
            log: chain.log(),
            number,
            seq,
            hash: chain.last(),
            sealed: chain.sealed(),
            peaks: chain.peaks().clone(),
            missing: self.missing.ranges().clone(),
            dropped: self.dropped.clone(),
            cluster: self.cluster,
            previous_epoch: self.previous_epoch,
        }
    }

    /// Records the next header, of which the bodies `held` are stored.
    pub(crate) fn note(&mut self, signed: &SignedHeader, held: ClassSet) {
        self.name(signed);
        let seq = signed.header.seq;
        let gone = self.dropped_at(seq);
        for body in signed.header.bodies.iter().filter(|body| held.without(gone).has(body.class)) {
            self.count(body.class, body.count);
        }
        self.missing.append(seq, listed(signed), held.union(gone));
    }

    /// Records that the next headers are pruned, and so list no body that is held or missing.
    pub(crate) fn note_pruned(&mut self, seqs: &Range<u64>) {
        for class in Class::ALL {
            let first_dropped = self.dropped.get(&class).and_then(|dropped| dropped.first_within(seqs));
            self.missing.skip(class, seqs.start..first_dropped.unwrap_or(seqs.end));
        }
    }

    fn dropped_at(&self, seq: u64) -> ClassSet {
        self.dropped.keys().copied().filter(|class| self.has_dropped(*class, seq)).collect()
    }

    /// Records the header's cluster and, for the first header, the previous epoch.
    pub(crate) fn name(&mut self, signed: &SignedHeader) {
        self.cluster = signed.header.cluster;
        if signed.header.seq == 0 {
            self.previous_epoch = signed.header.previous_epoch;
        }
    }

    /// The bodies of `class` below this seq were dropped here.
    pub(crate) fn floor(&self, class: Class) -> u64 {
        self.dropped.get(&class).map_or(0, |dropped| dropped.floor)
    }

    /// Whether the body of `class` at `seq` was dropped here, if there ever was one.
    pub(crate) fn has_dropped(&self, class: Class, seq: u64) -> bool {
        self.dropped.get(&class).is_some_and(|dropped| dropped.contains(seq))
    }

    pub(crate) fn count(&mut self, class: Class, records: u32) {
        self.records[usize::from(class.number())] += u64::from(records);
    }

    /// Subtracts the erased records of the body at `seq`. Dropped bodies are not counted at all.
    pub(crate) fn uncount(&mut self, class: Class, seq: u64, records: u32) {
        if !self.has_dropped(class, seq) {
            let held = &mut self.records[usize::from(class.number())];
            *held = held.saturating_sub(u64::from(records));
        }
    }
}

pub(crate) fn put_log(number: LogNumber, log: &LogRow) -> Vec<u8> {
    let head = log.head(number);
    let mut row = Vec::with_capacity(256 + 32 * 20);
    put_log_id(&mut row, &head.log);
    row.extend_from_slice(&head.seq.to_le_bytes());
    row.extend_from_slice(&head.hash.0);
    row.extend_from_slice(&head.sealed.0.to_le_bytes());
    log.records.iter().for_each(|count| row.extend_from_slice(&count.to_le_bytes()));
    head.peaks.encode(&mut row);
    row.extend_from_slice(&head.cluster.0);
    row.push(u8::from(head.previous_epoch.is_some()));
    if let Some(previous) = head.previous_epoch {
        row.extend_from_slice(&previous.epoch.0);
        row.extend_from_slice(&previous.seq.to_le_bytes());
        row.extend_from_slice(&previous.hash.0);
    }
    log.missing.encode(&mut row);
    seal(Table::Frontier, &log_key(number), &row)
}

/// Parses a log row and returns whether it is complete. Store format 1 lacked the cluster, the previous epoch and
/// missing bodies.
pub(crate) fn get_log(key: &[u8], value: &[u8]) -> Option<(LogNumber, LogRow, bool)> {
    let number = LogNumber(u32::from_be_bytes(key.try_into().ok()?));
    let mut reader = open(Table::Frontier, key, value)?;
    let mut row = LogRow::genesis(get_log_id(&mut reader)?);
    let seq = reader.u64()?;
    let last = Hash(reader.array()?);
    let sealed = Hlc(reader.u64()?);
    for count in &mut row.records {
        *count = reader.u64()?;
    }
    let peaks = Peaks::decode(&mut reader)?;
    if seq.checked_add(1)? != peaks.count() {
        return None;
    }
    row.chain = ChainState::restore(row.chain.log(), last, sealed, peaks);
    let whole = !reader.is_empty();
    if whole {
        row.cluster = ClusterId(reader.array()?);
        row.previous_epoch = if reader.u8()? == 0 { None } else { Some(get_previous_epoch(&mut reader)?) };
        row.missing = Missing::decode(&mut reader)?;
    }
    reader.is_empty().then_some((number, row, whole))
}

fn get_previous_epoch(reader: &mut Reader<'_>) -> Option<PreviousEpoch> {
    Some(PreviousEpoch { epoch: Epoch(reader.array()?), seq: reader.u64()?, hash: Hash(reader.array()?) })
}

/// The key of the drop record for a class of a log.
pub(crate) fn dropped_key(number: LogNumber, class: Class) -> Vec<u8> {
    [DROPPED, &log_key(number), &[class.number()]].concat()
}

/// Log and class of a [`dropped_key`].
pub(crate) fn parse_dropped_key(key: &[u8]) -> Option<(LogNumber, Class)> {
    let (number, class) = key.strip_prefix(DROPPED)?.split_first_chunk::<4>()?;
    let [class] = class else { return None };
    Some((LogNumber(u32::from_be_bytes(*number)), Class::from_number(*class)?))
}

pub(crate) fn put_dropped(key: &[u8], dropped: &Dropped) -> Vec<u8> {
    seal(Table::Meta, key, &dropped.encode())
}

pub(crate) fn get_dropped(key: &[u8], value: &[u8]) -> Option<Dropped> {
    Dropped::decode(open(Table::Meta, key, value)?)
}

/// The key of the marker that bodies of a class of a log may have erased records.
pub(crate) fn erased_key(number: LogNumber, class: Class) -> Vec<u8> {
    [ERASED, &log_key(number), &[class.number()]].concat()
}

pub(crate) fn put_erased(key: &[u8]) -> Vec<u8> {
    seal(Table::Meta, key, &[])
}

fn put_log_id(out: &mut Vec<u8>, log: &LogId) {
    out.extend_from_slice(&log.node.0);
    out.extend_from_slice(&log.epoch.0);
}

fn get_log_id(reader: &mut Reader<'_>) -> Option<LogId> {
    Some(LogId { node: NodeId(reader.array()?), epoch: Epoch(reader.array()?) })
}

pub(crate) fn put_receipt(key: &Hash, receipt: &IdempotencyRow) -> Vec<u8> {
    let mut row = Vec::with_capacity(101 + 49 * receipt.blocks.len());
    row.extend_from_slice(&receipt.body.0);
    row.extend_from_slice(&receipt.at.0.to_le_bytes());
    row.extend_from_slice(&receipt.records.to_le_bytes());
    row.push(u8::from(receipt.complete));
    put_log_id(&mut row, &receipt.log);
    row.extend_from_slice(&(receipt.blocks.len() as u32).to_le_bytes());
    for block in &receipt.blocks {
        row.extend_from_slice(&block.seq.to_le_bytes());
        row.extend_from_slice(&block.hash.0);
        row.push(block.class.number());
        row.extend_from_slice(&block.first.to_le_bytes());
        row.extend_from_slice(&block.count.to_le_bytes());
    }
    seal(Table::Idempotency, &key.0, &row)
}

pub(crate) fn get_receipt(key: &[u8], value: &[u8]) -> Option<IdempotencyRow> {
    let mut reader = open(Table::Idempotency, key, value)?;
    let body = Hash(reader.array()?);
    let at = Timestamp(reader.i64()?);
    let records = reader.u64()?;
    let complete = reader.u8()? != 0;
    let log = get_log_id(&mut reader)?;
    let blocks = (0..reader.u32()?).map(|_| get_placed(&mut reader)).collect::<Option<Vec<_>>>()?;
    Some(IdempotencyRow { body, at, records, complete, blocks, log })
}

fn get_placed(reader: &mut Reader<'_>) -> Option<PlacedBlock> {
    Some(PlacedBlock {
        seq: reader.u64()?,
        hash: Hash(reader.array()?),
        class: Class::from_number(reader.u8()?)?,
        first: reader.u32()?,
        count: reader.u32()?,
    })
}

pub(crate) fn put_merged(local_seq: u64) -> Vec<u8> {
    seal(Table::Meta, MERGED, &local_seq.to_le_bytes())
}

pub(crate) fn get_merged(value: &[u8]) -> Option<u64> {
    open(Table::Meta, MERGED, value)?.u64()
}

/// Encodes the mark that ends every commit: the last local sequence number.
pub(crate) fn put_committed(local_seq: u64) -> Vec<u8> {
    seal(Table::Meta, COMMITTED, &local_seq.to_le_bytes())
}

pub(crate) fn get_committed(value: &[u8]) -> Option<u64> {
    open(Table::Meta, COMMITTED, value)?.u64()
}

pub(crate) fn put_format(format: u32) -> Vec<u8> {
    seal(Table::Meta, FORMAT, &format.to_le_bytes())
}

pub(crate) fn get_format(value: &[u8]) -> Option<u32> {
    open(Table::Meta, FORMAT, value)?.u32()
}

#[cfg(test)]
mod tests;
