//! Reads the blocks that a table lacks, and commits their events with one file for each day.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;
use std::sync::atomic::Ordering;

use vigil_crdt::{LogHead, StoreError};
use vigil_lake::Row;
use vigil_lake::limits::{BATCH_BYTES_MAX, BATCH_DAYS_MAX, BATCH_LOGS_MAX};
use vigil_lake_parquet::{FileWriter, Outcome, TableError};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, EventId, LogId, Records};

use super::backlog::pending;
use super::error::LakeError;
use super::{Lake, OpenTable};

/// Number of seqs that are listed at once.
const PAGE: usize = 256;
/// Blocks without events of a class are worth a commit of their own once there are this many.
const EMPTY_BLOCKS: u64 = 4_096;

/// What one export covers.
pub(super) struct Reach {
    /// The number of blocks of each log.
    pub(super) blocks: BTreeMap<LogId, u64>,
    /// Whether even a few blocks without events are recorded as exported, so that nothing holds back a drop.
    pub(super) is_urgent: bool,
}

/// The content of one commit.
#[derive(Default)]
struct Batch {
    files: BTreeMap<i64, FileWriter<Vec<u8>>>,
    exported: BTreeMap<LogId, Ranges>,
    events: u64,
    bytes: usize,
    /// Why a body was left for later. It does not hold up the others.
    unreadable: Option<StoreError>,
}

impl Batch {
    fn is_full(&self) -> bool {
        self.bytes >= BATCH_BYTES_MAX || self.files.len() >= BATCH_DAYS_MAX || self.exported.len() >= BATCH_LOGS_MAX
    }

    fn add_body(&mut self, first: EventId, records: &Records) -> Result<(), TableError> {
        for (offset, record) in (0..).zip(records.iter()) {
            // Erased events leave holes.
            let Some(record) = record else { continue };
            let row = Row::of(EventId { offset, ..first }, &record);
            self.events += 1;
            self.bytes += row.bytes();
            match self.files.entry(record.time().day()) {
                Entry::Occupied(file) => file.into_mut().push(row)?,
                Entry::Vacant(free) => free.insert(FileWriter::new(Vec::new())?).push(row)?,
            }
        }
        Ok(())
    }

    fn cover(&mut self, log: LogId, seqs: Range<u64>) {
        if !seqs.is_empty() {
            self.exported.entry(log).or_default().push(seqs);
        }
    }

    fn is_worth_a_commit(&self, reach: &Reach) -> bool {
        let blocks: u64 = self.exported.values().map(|seqs| ranges::count(seqs)).sum();
        self.events > 0 || self.is_full() || blocks >= if reach.is_urgent { 1 } else { EMPTY_BLOCKS }
    }
}

impl Lake {
    /// Exports until the table has every block within reach whose body is here. Erasures get their turn between commits.
    pub(super) fn export(&self, class: Class, reach: &Reach) -> Result<(), LakeError> {
        loop {
            let (has_more, unreadable) = self.with_table(class, |open| {
                let mut batch = self.read_batch(open, reach)?;
                let unreadable = batch.unreadable.take();
                let is_full = batch.is_full();
                let is_overtaken = batch.is_worth_a_commit(reach) && self.commit(open, batch)? == Outcome::Overtaken;
                Ok((is_full || is_overtaken, unreadable))
            })?;
            if !has_more {
                return unreadable.map_or(Ok(()), |error| Err(error.into()));
            }
        }
    }

    fn read_batch(&self, open: &OpenTable<'_>, reach: &Reach) -> Result<Batch, LakeError> {
        let mut batch = Batch::default();
        for head in self.store.log_heads() {
            let Some(&blocks) = reach.blocks.get(&head.log) else { continue };
            let pending = pending(&head, open.class, &open.table.snapshot().exported(&head.log));
            for seqs in ranges::clip(&pending, 0..blocks) {
                if batch.is_full() {
                    return Ok(batch);
                }
                self.read_blocks(&mut batch, &head, open.class, seqs)?;
            }
        }
        Ok(batch)
    }

    /// Adds blocks from the start of `seqs` until the batch is full.
    fn read_blocks(&self, batch: &mut Batch, head: &LogHead, class: Class, seqs: Range<u64>) -> Result<(), LakeError> {
        let log = head.log;
        let mut run_start = seqs.start;
        let mut next = seqs.start;
        while next < seqs.end {
            let page = self.store.sequences(head.number, class, next, PAGE)?;
            for &seq in page.iter().take_while(|seq| **seq < seqs.end) {
                self.waiter.check()?;
                if !self.read_block(batch, head, class, seq)? {
                    batch.cover(log, run_start..seq);
                    run_start = seq + 1;
                } else if batch.is_full() {
                    batch.cover(log, run_start..seq + 1);
                    return Ok(());
                }
            }
            next = page.get(PAGE - 1).map_or(seqs.end, |last| last + 1);
        }
        batch.cover(log, run_start..seqs.end);
        Ok(())
    }

    /// Returns `false` if the block must wait for a later export.
    #[expect(clippy::disallowed_methods, reason = "each holder exports what it has, before it may drop it")]
    fn read_block(&self, batch: &mut Batch, head: &LogHead, class: Class, seq: u64) -> Result<bool, LakeError> {
        let block = BlockRef { log: head.number, seq };
        // Until an erasure is carried out here, it is not known which of its events a legal hold keeps.
        let is_being_erased = self.erasure_mask.events().of(block, class).is_some();
        if is_being_erased {
            return Ok(false);
        }
        match self.store.body(block, class) {
            Ok(Some((_, records))) => {
                batch.add_body(EventId { log: head.log, seq, class, offset: 0 }, &records)?;
                return Ok(true);
            }
            Ok(None) => {}
            Err(error) => batch.unreadable = Some(error),
        }
        Ok(false)
    }

    fn commit(&self, open: &mut OpenTable<'_>, batch: Batch) -> Result<Outcome, LakeError> {
        // A body that went during the read looked like a block without events.
        let has_lost_body = |(log, seqs): (&LogId, &Ranges)| {
            let absent = self.store.log_head(log).map(|head| head.absent_seqs(open.class)).unwrap_or_default();
            seqs.iter().any(|seqs| !ranges::overlapping(&absent, seqs).is_empty())
        };
        if batch.exported.iter().any(has_lost_body) {
            return Ok(Outcome::Overtaken);
        }
        let mut change = open.table.begin();
        change.exported = batch.exported;
        for file in batch.files.into_values() {
            open.table.upload(&mut change, file)?;
        }
        let outcome = open.table.commit(&change)?;
        tracing::debug!(class = %open.class, events = batch.events, files = change.added.len(), ?outcome, "exported");
        if outcome == Outcome::Committed {
            self.tracker.exported_events.fetch_add(batch.events, Ordering::Relaxed);
        }
        Ok(outcome)
    }
}
