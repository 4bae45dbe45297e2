//! Prunes the headers of blocks whose bodies are all deleted, and keeps a [`Summary`] of each run of them.
//!
//! One write stores a summary and removes its headers. The rows of the local sequence follow later (`gaps.rs`); until
//! then they name blocks without bodies, which every reader skips.
//!
//! Under a [`Waiver`], routine control records go with their headers.

mod gaps;
mod summary;
mod waiver;

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, BodyDigest, Class, LogId, LogNumber};

use crate::control;
use crate::engine::{Engine, Op, Table};
use crate::limits::{PRUNE_NEWEST_KEPT, PRUNE_STEP_ROWS};
use crate::rows::{self, LogRow};
use crate::store::{CommitError, LogStore};
use crate::table_store::KeyedStore;

pub(crate) use gaps::Gap;
pub use summary::{PrunedHeaders, Summary};
pub use waiver::Waiver;

/// The approximate size of a header on disk, to judge whether a compaction is worth its cost.
const HEADER_BYTES: u64 = 300;

/// Blocks whose headers may go, once this node has deleted their events.
#[derive(Clone, Debug)]
pub enum Prunable {
    /// Other members keep these headers.
    KeptElsewhere(LogId, Ranges),
    /// No member needs these blocks.
    Waived(Waiver),
}

/// Consecutive blocks that are about to be pruned.
struct Run {
    summary: Summary,
    control_records: u64,
}

impl<E: Engine> KeyedStore<E> {
    /// See [`LogStore::prune_headers`].
    pub(crate) fn prune(&self, chosen: &[Prunable], is_stopping: &dyn Fn() -> bool) -> Result<u64, CommitError> {
        let mut changed: BTreeMap<LogNumber, Ranges> = BTreeMap::new();
        for prunable in chosen.iter().take_while(|_| !is_stopping()) {
            let (log, seqs, waiver) = match prunable {
                Prunable::KeptElsewhere(log, seqs) => (log, self.with_dropped_bodies(log, seqs), None),
                Prunable::Waived(waiver) => (&waiver.log, vec![waiver.seqs.clone()], Some(waiver)),
            };
            let Some((number, row)) = self.row(log) else { continue };
            if let Some(waiver) = waiver {
                self.alone(|_| self.renew_summaries(number, waiver))?;
            }
            for step in self.steps(number, &row, &seqs).take_while(|_| !is_stopping()) {
                changed.entry(number).or_default().extend(self.alone(|_| self.prune_step(log, step, waiver))?);
            }
        }
        let blocks = changed.values().map(|seqs| ranges::count(seqs)).sum();
        if blocks > 0 && !is_stopping() {
            let span = |(log, seqs): (&LogNumber, &Ranges)| {
                Some(key_of(*log, seqs.first()?.start)..key_of(*log, seqs.last()?.end))
            };
            let keys: Vec<_> = changed.iter().filter_map(span).collect();
            for table in [Table::Headers, Table::Body(Class::Control)] {
                self.engine.compact(table, &keys, blocks * HEADER_BYTES, false)?;
            }
            self.remove_pruned_entries(is_stopping)?;
        }
        Ok(blocks)
    }

    fn with_dropped_bodies(&self, log: &LogId, seqs: &[Range<u64>]) -> Ranges {
        let Some((_, row)) = self.row(log) else { return Ranges::new() };
        let dropped = ranges::normalise(row.dropped.values().flat_map(|dropped| dropped.ranges()).collect());
        ranges::common(seqs, &dropped)
    }

    /// Returns the parts of `seqs` that may have headers to prune, in pieces that are quick to read.
    fn steps(&self, log: LogNumber, row: &LogRow, seqs: &[Range<u64>]) -> impl Iterator<Item = Range<u64>> + use<E> {
        // The first header names the previous log, and recovery checks the newest ones.
        let inner = 1..row.chain.next_seq().saturating_sub(PRUNE_NEWEST_KEPT).max(1);
        let pruned = self.pruned(log);
        let candidates: Ranges = ranges::clip(seqs, inner).into_iter().flat_map(|seqs| pruned.kept(seqs)).collect();
        candidates.into_iter().flat_map(|range| {
            let end = range.end;
            range.step_by(PRUNE_STEP_ROWS).map(move |start| start..end.min(start + PRUNE_STEP_ROWS as u64))
        })
    }

    /// Gives a waiver to the summaries that it covers, so that they merge. The caller must hold the write lock.
    fn renew_summaries(&self, log: LogNumber, waiver: &Waiver) -> Result<(), CommitError> {
        let renewed = self.pruned(log).renewed_by(waiver);
        let ops: Vec<_> = renewed.into_iter().filter_map(|summary| self.add_summary(log, summary)).flatten().collect();
        if ops.is_empty() { Ok(()) } else { self.engine.write(&ops, false) }
    }

    /// Prunes within `seqs`, and returns the seqs that it pruned. The caller must hold the write lock.
    fn prune_step(&self, log: &LogId, seqs: Range<u64>, waiver: Option<&Waiver>) -> Result<Ranges, CommitError> {
        let Some((number, mut row)) = self.row(log) else { return Ok(Ranges::new()) };
        let mut changed = Ranges::new();
        let mut ops = Vec::new();
        for Run { summary, control_records } in self.prunable_runs(number, &row, seqs, waiver) {
            let new = summary.seqs.clone();
            let Some(summary_ops) = self.add_summary(number, summary) else { continue };
            ops.extend(summary_ops);
            let remove = |table| Op::delete_range(table, key_of(number, new.start), key_of(number, new.end));
            if control_records > 0 {
                let held = &mut row.records[usize::from(Class::Control.number())];
                *held = held.saturating_sub(control_records);
                ops.push(Op::put(Table::Frontier, rows::log_key(number), rows::put_log(number, &row)));
                ops.push(remove(Table::Body(Class::Control)));
            }
            ops.push(remove(Table::Headers));
            changed.push(new);
        }
        if !ops.is_empty() {
            let _no_readers = self.moving.write();
            self.engine.write(&ops, false)?;
            self.state.write().insert(number, row);
        }
        Ok(changed)
    }

    /// Adds a summary to the state, and returns the writes that store it; `None` if it is not worth keeping.
    ///
    /// The state changes before the write, so that no reader takes a pruned header for a lost one. If the write fails,
    /// the headers only take up space.
    fn add_summary(&self, log: LogNumber, summary: Summary) -> Option<Vec<Op<'static>>> {
        let new = summary.seqs.clone();
        let merged = self.state.write().pruned.entry(log).or_default().insert(summary)?;
        let mut ops = Vec::from(rows::pruned::summary_rows(log, &merged));
        // A summary that began at one of these is now part of the merged one.
        for seq in [new.start, new.end].into_iter().filter(|seq| merged.seqs.start < *seq && *seq < merged.seqs.end) {
            ops.extend(rows::pruned::summary_keys(BlockRef { log, seq }).map(|(table, key)| Op::delete(table, key)));
        }
        Some(ops)
    }

    /// Summarises the consecutive blocks within `seqs` that have a readable header and no body that must stay.
    fn prunable_runs(&self, log: LogNumber, row: &LogRow, seqs: Range<u64>, waiver: Option<&Waiver>) -> Vec<Run> {
        let mut runs: Vec<Run> = Vec::new();
        for block in self.pruned(log).kept(seqs).into_iter().flatten().map(|seq| BlockRef { log, seq }) {
            let Some(signed) = self.readable_header(block) else { continue };
            let may_go = |body: &BodyDigest| match body.class {
                Class::Control => waiver.is_some() && self.has_only_routine_records(block),
                class => row.has_dropped(class, block.seq),
            };
            if !signed.header.bodies.iter().all(may_go) {
                continue;
            }
            let summary = Summary::of(&signed, waiver);
            let control_records = signed.header.body(Class::Control).map_or(0, |body| u64::from(body.count));
            match runs.last_mut() {
                Some(run) if run.summary.is_continued_by(&summary) => {
                    run.summary.extend(&summary);
                    run.control_records += control_records;
                }
                _ => runs.push(Run { summary, control_records }),
            }
        }
        runs
    }

    /// No waiver takes a lasting record, or one of a later release, from a node that has it.
    fn has_only_routine_records(&self, block: BlockRef) -> bool {
        let Ok(Some((_, records))) = self.body(block, Class::Control) else { return false };
        let entries = control::read(&records);
        entries.len() == records.len() && entries.iter().all(|entry| entry.record.op.is_routine())
    }
}

fn key_of(log: LogNumber, seq: u64) -> Vec<u8> {
    rows::block_key(BlockRef { log, seq }).to_vec()
}

#[cfg(test)]
mod tests;
