//! Merges stored bodies into packs, following the local sequence.
//!
//! The `merged` row of the table `meta` records how far that has got. It starts at 0, so the bodies that an older
//! release stored as frames are rewritten too.
//!
//! One step does the following:
//!
//! 1. It collects *runs* from the entries of the local sequence alone, without reading a body.
//! 2. It reads the bodies of each finished run and encodes them as packs, without the write lock. Small packs before
//!    the run may join it (`growth.rs`).
//! 3. Under the write lock, it checks that the rows have not changed since, and replaces them.
//! 4. It stores its progress, and offers the engine the replaced rows for compaction.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_columns::Size;
use vigil_model::limits::{PACK_BYTES_MAX, PACK_RECORDS_MAX};
use vigil_model::{BlockRef, BodyRef, Class, LogNumber};

use super::encode::rows_of;
use super::split::PreparedSplit;
use super::{PlainBody, at_seq, blocks_max, read_row};
use crate::body::Salts;
use crate::engine::{Engine, EngineError, Op, Table};
use crate::limits::LOGS_PACK_BYTES_MAX;
use crate::rows;
use crate::store::{BlockEntry, CommitError, LogStore};
use crate::stored::StoredBody;
use crate::table_store::KeyedStore;

/// Entries of the local sequence that one step reads, and the unencoded bytes after which it ends early.
const STEP_ENTRIES: usize = 1_024;
const STEP_BYTES: usize = 16 << 20;
/// A run that is not full is merged once this many entries follow its first. Otherwise a quiet log would hold back the
/// stored progress, and a restart would read everything again.
pub(super) const OPEN_ENTRIES_MAX: u64 = 4_096;
/// The average size from which records count as wide, as those of Windows do.
const WIDE_RECORD_BYTES: usize = 1_024;

/// The progress of merging.
pub(crate) struct Merger {
    /// Bytes of records in a pack of class `logs`.
    logs_pack_bytes: usize,
    /// The local sequence has been read up to here; `None` before the first step.
    read: Option<u64>,
    /// The bodies for the next pack of each log and class.
    open: BTreeMap<(LogNumber, Class), Run>,
    /// The rows of each log and class that were replaced and are not compacted yet.
    replaced: BTreeMap<(LogNumber, Class), ReplacedRows>,
}

/// Bodies of one log and class that arrived in order.
struct Run {
    first: BodyRef,
    last_seq: u64,
    /// Local sequence number of the first.
    local_seq: u64,
    size: Size,
    /// What one pack can hold.
    limit: Size,
    /// Whether it ends with the latest body of its log and class.
    is_newest: bool,
}

/// Rows whose old values still take space in the engine's files.
struct ReplacedRows {
    /// A range that contains them all.
    seqs: Range<u64>,
    /// The size of their old values.
    bytes: u64,
}

/// A body that can join a pack, and its current row.
pub(super) struct Candidate {
    pub(super) body: PlainBody,
    pub(super) row: Vec<u8>,
}

/// What one block of a run has for a pack.
pub(super) enum Found {
    /// The block has no body of the class, so a pack may span it.
    NoBody,
    /// No pack may span the block: its body is missing, dropped, damaged, partly erased or in a pack already.
    Barrier,
    Candidate(Candidate),
}

/// The consecutive candidates for one pack.
#[derive(Default)]
struct Group {
    candidates: Vec<Candidate>,
    size: Size,
}

impl Run {
    fn key(&self) -> (LogNumber, Class) {
        (self.first.block.log, self.first.class)
    }

    fn seqs(&self) -> Range<u64> {
        self.first.block.seq..self.last_seq + 1
    }

    /// Whether the body at `seq` comes after the run's bodies and fits into one pack with them.
    fn can_take(&self, seq: u64, size: Size) -> bool {
        // A backfill or a repair may bring a body from before the end of the run.
        let is_in_order = self.last_seq < seq;
        is_in_order
            && seq - self.first.block.seq < blocks_max(self.first.class)
            && self.size.plus(size).fits(self.limit)
    }
}

impl Group {
    /// The run has limited the number of blocks already. Its size must be checked again, because bodies that arrived
    /// out of order lie within the run without having been counted.
    fn has_room_for(&self, candidate: &Candidate, limit: Size) -> bool {
        self.size.plus(Size::of(&candidate.body.records)).fits(limit)
    }

    fn push(&mut self, candidate: Candidate) {
        self.size = self.size.plus(Size::of(&candidate.body.records));
        self.candidates.push(candidate);
    }
}

/// Returns where to divide the newest bodies so that their end is a small pack, or 0 if they are few.
fn start_of_newest(bodies: &[PlainBody]) -> usize {
    let mut bytes_left: usize = bodies.iter().map(|body| body.records.bytes().len()).sum();
    let is_large = bytes_left > 2 * PACK_BYTES_MAX;
    let mut start = 0;
    while is_large && bytes_left > PACK_BYTES_MAX {
        bytes_left -= bodies[start].records.bytes().len();
        start += 1;
    }
    start
}

impl Merger {
    pub(crate) fn new(logs_pack_bytes: usize) -> Merger {
        let logs_pack_bytes = logs_pack_bytes.clamp(PACK_BYTES_MAX, LOGS_PACK_BYTES_MAX);
        Merger { logs_pack_bytes, read: None, open: BTreeMap::new(), replaced: BTreeMap::new() }
    }

    /// Returns what a pack that begins with such a body can hold, or `None` if this class is not merged.
    fn limit(&self, class: Class, body: Size) -> Option<Size> {
        match class {
            // Control records are few, and read only at startup.
            Class::Control => None,
            // Large packs mainly spare queries work on many rows. For few, wide ones they are not worth their memory.
            Class::Logs if body.bytes >= body.rows * WIDE_RECORD_BYTES => {
                Some(Size { rows: usize::MAX, bytes: self.logs_pack_bytes.min(LOGS_PACK_BYTES_MAX / 2) })
            }
            Class::Logs => Some(Size { rows: usize::MAX, bytes: self.logs_pack_bytes }),
            // These are mostly read by body or by id, which is fastest from one small piece.
            Class::Audit | Class::Findings | Class::Metrics | Class::Traces => {
                Some(Size { rows: PACK_RECORDS_MAX, bytes: PACK_BYTES_MAX })
            }
        }
    }

    /// Adds the bodies of an entry to their runs, and returns the runs that this completes.
    fn add(&mut self, entry: &BlockEntry) -> Vec<Run> {
        let BlockEntry { block, local_seq, .. } = *entry;
        let mut complete = Vec::new();
        for &(class, records, bytes) in &entry.bodies {
            let size = Size { rows: records as usize, bytes: bytes as usize };
            let Some(limit) = self.limit(class, size) else { continue };
            match self.open.get_mut(&(block.log, class)) {
                Some(run) if run.can_take(block.seq, size) => {
                    run.last_seq = block.seq;
                    run.size = run.size.plus(size);
                }
                _ => {
                    // The body begins a new run, which completes the open one.
                    let first = BodyRef { block, class };
                    let run = Run { first, last_seq: block.seq, local_seq, size, limit, is_newest: false };
                    let previous = self.open.insert(run.key(), run);
                    complete.extend(previous);
                }
            }
        }
        self.read = Some(local_seq);
        complete
    }

    /// Returns the local sequence number up to which everything is merged.
    fn merged(&self) -> u64 {
        // Open runs exist only in memory, so a restart must read them again from their first entry.
        let before_open_runs = self.open.values().map(|run| run.local_seq - 1);
        before_open_runs.chain(self.read).min().unwrap_or(0)
    }

    /// Removes the runs that begin up to a local sequence number although they are not full, at most a step's worth.
    fn take_open(&mut self, upto: u64) -> Vec<Run> {
        let mut due = Vec::new();
        let mut bytes = 0;
        for run in self.open.values().filter(|run| run.local_seq <= upto) {
            if bytes >= STEP_BYTES {
                break;
            }
            bytes += run.size.bytes;
            due.push(run.key());
        }
        due.iter().filter_map(|key| self.open.remove(key)).collect()
    }

    /// Remembers for compaction that merging a run replaced these rows.
    fn note_replaced(&mut self, run: &Run, ReplacedRows { seqs, bytes }: ReplacedRows) {
        let replaced = self.replaced.entry(run.key()).or_insert(ReplacedRows { seqs: seqs.clone(), bytes: 0 });
        replaced.seqs.start = replaced.seqs.start.min(seqs.start);
        replaced.seqs.end = replaced.seqs.end.max(seqs.end);
        replaced.bytes += bytes;
    }

    /// Makes the next step start from the stored position. The replaced rows still await compaction.
    fn restart(&mut self) {
        self.read = None;
        self.open.clear();
    }
}

impl<E: Engine> KeyedStore<E> {
    /// See [`LogStore::merge_bodies`].
    pub(crate) fn merge_step(&self, upto: u64) -> Result<u64, CommitError> {
        let mut merger = self.merger.lock();
        let upto = upto.min(self.last_local_seq());
        let step = self.try_merge_step(&mut merger, upto);
        if step.is_err() {
            // The failed step has taken runs out of the merger that it did not merge.
            merger.restart();
        }
        // Also after an error: old values may be what fills the disk.
        let more_follows = step.as_ref().is_ok_and(|merged| *merged < upto);
        let compacted = self.compact_replaced(&mut merger, more_follows);
        let merged = step?;
        compacted?;
        Ok(merged)
    }

    fn try_merge_step(&self, merger: &mut Merger, upto: u64) -> Result<u64, CommitError> {
        let read = *merger.read.get_or_insert_with(|| self.stored_merge_position().min(self.last_local_seq()));
        let merged_before = merger.merged();
        for run in self.next_runs(merger, read, upto)? {
            self.merge_run(&run, merger)?;
        }
        let merged = merger.merged();
        if merged > merged_before {
            // Not synced: if this row is lost, the next process only repeats some reading.
            let progress = Op::put(Table::Meta, rows::MERGED, rows::put_merged(merged));
            self.alone(|engine| engine.write(&[progress], false))?;
        }
        Ok(merged)
    }

    /// Returns the runs to merge in this step, when the local sequence has been read up to `read`.
    fn next_runs(&self, merger: &mut Merger, read: u64, upto: u64) -> Result<Vec<Run>, CommitError> {
        if read >= upto {
            // No more entries will fill the open runs in this pass.
            return Ok(merger.take_open(read).into_iter().map(|run| Run { is_newest: true, ..run }).collect());
        }
        let overdue = merger.take_open(read.saturating_sub(OPEN_ENTRIES_MAX));
        if !overdue.is_empty() {
            return Ok(overdue);
        }
        self.complete_runs(merger, read + 1..upto + 1)
    }

    /// If the row is unreadable, merging starts over, and passes what is merged already.
    fn stored_merge_position(&self) -> u64 {
        match self.engine.read(Table::Meta, rows::MERGED, rows::get_merged) {
            Ok(Some(Some(position))) => position,
            _ => 0,
        }
    }

    /// Reads a step's worth of the local sequence, and returns the runs that are complete.
    fn complete_runs(&self, merger: &mut Merger, local_seqs: Range<u64>) -> Result<Vec<Run>, CommitError> {
        let count = (local_seqs.end - local_seqs.start).min(STEP_ENTRIES as u64) as usize;
        let entries = self.local_seqs(local_seqs.start, count).map_err(|error| CommitError::Io(error.to_string()))?;
        let mut runs = Vec::new();
        let mut bytes = 0;
        for entry in &entries {
            for run in merger.add(entry) {
                bytes += run.size.bytes;
                runs.push(run);
            }
            if bytes >= STEP_BYTES {
                break;
            }
        }
        Ok(runs)
    }

    /// Merges the bodies of a run, as far as they are single and intact.
    fn merge_run(&self, run: &Run, merger: &mut Merger) -> Result<(), CommitError> {
        let mut group = Group::default();
        for seq in run.seqs() {
            match self.find_candidate(at_seq(run.first, seq)).map_err(io)? {
                Found::NoBody => {}
                Found::Candidate(candidate) if group.has_room_for(&candidate, run.limit) => group.push(candidate),
                // The pack ends before this body, which stays as it is.
                Found::Candidate(_) | Found::Barrier => self.merge_group(run, std::mem::take(&mut group), merger)?,
            }
        }
        self.merge_group(run, group, merger)
    }

    fn merge_group(&self, run: &Run, group: Group, merger: &mut Merger) -> Result<(), CommitError> {
        let (Some(first), Some(last)) = (group.candidates.first(), group.candidates.last()) else { return Ok(()) };
        let last_seq = last.body.seq;
        let first = at_seq(run.first, first.body.seq);
        let earlier = self.absorbed(first, last_seq, group.size.bytes, run.limit.bytes).unwrap_or_default();
        let absorbed = earlier.len();
        let (bodies, old_rows): (Vec<_>, Vec<_>) =
            earlier.into_iter().chain(group.candidates).map(|candidate| (candidate.body, candidate.row)).unzip();
        // Most searches show the latest events, which a large pack would scatter over all its pieces.
        let is_newest = run.is_newest && last_seq == run.last_seq;
        let replace_from = |start: usize| {
            let bodies = &bodies[start..];
            let (older, newest) = bodies.split_at(if is_newest { start_of_newest(bodies) } else { 0 });
            // Encoding is slow, so it happens before the write lock is taken.
            let new_rows = [older, newest].into_iter().flat_map(|bodies| rows_of(first, bodies, self.codec)).collect();
            self.replace(first, bodies, &old_rows[start..], new_rows)
        };
        let bytes = match replace_from(0)? {
            // The earlier packs may have changed meanwhile.
            0 if absorbed > 0 => replace_from(absorbed)?,
            bytes => bytes,
        };
        merger.note_replaced(run, ReplacedRows { seqs: bodies[0].seq..last_seq + 1, bytes });
        Ok(())
    }

    pub(super) fn find_candidate(&self, at: BodyRef) -> Result<Found, EngineError> {
        if self.state.read().is_absent(at.block, at.class) {
            return Ok(Found::Barrier);
        }
        let key = rows::block_key(at.block);
        match self.engine.read_uncached(Table::Body(at.class), &key, |row| self.decode_candidate(at, row)) {
            Ok(Some(found)) => Ok(found),
            Ok(None) => Ok(Found::NoBody),
            Err(error) if error.damaged => Ok(Found::Barrier),
            Err(error) => Err(error),
        }
    }

    fn decode_candidate(&self, at: BodyRef, row: &[u8]) -> Found {
        // Packs and stubs do not parse as single bodies.
        let Ok(stored) = StoredBody::parse(row) else { return Found::Barrier };
        if stored.class != at.class {
            return Found::Barrier;
        }
        // A pack stores one seed for each member. A body loses its seed when one of its records is erased.
        let Salts::Seed(seed) = stored.salts else { return Found::Barrier };
        let Ok(records) = stored.records(self.codec) else { return Found::Barrier };
        let body = PlainBody { seq: at.block.seq, seed, records };
        Found::Candidate(Candidate { body, row: row.to_vec() })
    }

    /// Replaces the rows of consecutive bodies if that makes them smaller and they have not changed meanwhile. Returns
    /// the bytes replaced.
    fn replace(
        &self,
        of: BodyRef,
        bodies: &[PlainBody],
        old_rows: &[Vec<u8>],
        new_rows: Vec<Vec<u8>>,
    ) -> Result<u64, CommitError> {
        let old_bytes = total_size(old_rows);
        if total_size(&new_rows) >= old_bytes {
            return Ok(0);
        }
        let mut ops = Vec::new();
        for (body, row) in bodies.iter().zip(new_rows) {
            ops.push(Op::put(Table::Body(of.class), rows::block_key(at_seq(of, body.seq).block), row));
        }
        let replaced_bytes = self.alone(|engine| {
            if !self.is_unchanged(engine, of, bodies, old_rows)? {
                return Ok(0);
            }
            self.write_packs(&ops)?;
            Ok(old_bytes)
        })?;
        // Outside the write lock, so that ingest does not wait for this sync.
        self.engine.sync()?;
        Ok(replaced_bytes)
    }

    /// Whether the blocks from the first to the last of `bodies` still have exactly `old_rows`. Otherwise the pack could
    /// bring back what was erased or dropped since they were read. The caller must hold the write lock.
    fn is_unchanged(
        &self,
        engine: &E,
        of: BodyRef,
        bodies: &[PlainBody],
        old_rows: &[Vec<u8>],
    ) -> Result<bool, CommitError> {
        let first_seq = bodies[0].seq;
        let last_seq = bodies[bodies.len() - 1].seq;
        let mut members = bodies.iter().zip(old_rows).peekable();
        // The blocks between the members are checked too: a repair may have added a row there, where it would hide the
        // pack from a split.
        for seq in first_seq..=last_seq {
            let at = at_seq(of, seq);
            let expected = members.next_if(|(body, _)| body.seq == seq).map(|(_, row)| &row[..]);
            let is_as_expected = match read_row(engine, at, |row| Some(row) == expected).map_err(io)? {
                Some(is_same_row) => is_same_row,
                None => expected.is_none(),
            };
            if !is_as_expected || self.state.read().is_absent(at.block, at.class) {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Offers the engine the ranges in which rows were replaced, those of all logs at once.
    fn compact_replaced(&self, merger: &mut Merger, more_follows: bool) -> Result<(), CommitError> {
        for class in Class::ALL {
            let mut keys = Vec::new();
            let mut bytes = 0;
            for (&(log, of), replaced) in &merger.replaced {
                if of == class && replaced.bytes > 0 {
                    let key = |seq| rows::block_key(BlockRef { log, seq }).to_vec();
                    keys.push(key(replaced.seqs.start)..key(replaced.seqs.end));
                    bytes += replaced.bytes;
                }
            }
            // The engine may decline. The ranges are then offered again after the next step.
            let is_done = bytes == 0 || self.engine.compact(Table::Body(class), &keys, bytes, more_follows)?;
            if is_done {
                merger.replaced.retain(|(_, of), _| *of != class);
            }
        }
        Ok(())
    }

    /// Splits the pack of a body, if it has one; see [`super::split`]. The caller must hold the write lock.
    pub(crate) fn split_pack(&self, at: BodyRef, apart: u64) -> Result<(), CommitError> {
        let ops = super::split(self.engine(), self.codec, at, apart).map_err(io)?;
        if ops.is_empty() {
            return Ok(());
        }
        self.write_packs(&ops)?;
        self.engine.sync()
    }

    /// Does the slow part of [`KeyedStore::split_pack`] without the write lock. That must still follow, under the lock.
    pub(crate) fn split_pack_early(&self, at: BodyRef, apart: u64) -> Result<(), CommitError> {
        let Some(split) = PreparedSplit::of(self.engine(), self.codec, at, apart) else { return Ok(()) };
        self.alone(|engine| if split.is_current(engine).map_err(io)? { self.write_packs(&split.ops) } else { Ok(()) })?;
        self.engine.sync()
    }

    /// Writes rows that create or change packs.
    fn write_packs(&self, ops: &[Op<'_>]) -> Result<(), CommitError> {
        // A reader must not follow a stub to a pack that has changed meanwhile.
        let _no_readers = self.moving.write();
        let written = self.engine.write(ops, false);
        // Also after an error, since the write may have been applied.
        self.pack_cache.lock().clear();
        written
    }
}

fn total_size(rows: &[Vec<u8>]) -> u64 {
    rows.iter().map(|row| row.len() as u64).sum()
}

fn io(error: EngineError) -> CommitError {
    CommitError::Io(error.why)
}
