//! Checks that nothing is acknowledged or followed before it is as durable as promised, and that acknowledged records
//! survive every crash, byte for byte, at the position in their receipt.
//!
//! With `sync: interval` an acknowledgement only covers a process crash: acknowledged but unsynced records may be lost
//! on power loss, but only from the end of the log. A flipped bit may hide a record, but the store must report it with
//! log and seq; recovery may truncate a damaged block from the end, and must report it. Not verified: the order of
//! acknowledgements between clients; bits flipped in memory.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_crdt::StoreError;
use vigil_model::LogId;
use vigil_node::Receipt;

use super::{CheckResult, Violation, ensure};
use crate::sample_records;
use crate::survey::Survey;

const SURVIVES: &str = "an acknowledged record survives every crash";

/// An acknowledged submission with its record numbers.
#[derive(Debug)]
struct Acknowledged {
    receipt: Receipt,
    numbers: Range<u64>,
}

/// Tracks all receipts, and how far the disk has reported each log as written and synced.
#[derive(Debug, Default)]
pub(crate) struct Durability {
    receipts: Vec<Acknowledged>,
    /// By log: the seq after the last one written, and after the last one synced.
    reach: BTreeMap<LogId, (u64, u64)>,
    local_seq_written: u64,
    local_seq_synced: u64,
    followed: u64,
    pub(crate) flips: u64,
}

impl Durability {
    pub(crate) fn wrote(&mut self, log: LogId, seq: u64, local_seq: u64) {
        let reach = self.reach.entry(log).or_default();
        assert_eq!(reach.0, seq, "the store asserts the chain, so blocks are written in order");
        reach.0 = seq + 1;
        self.local_seq_written = local_seq;
    }

    pub(crate) fn synced(&mut self) {
        self.reach.values_mut().for_each(|reach| reach.1 = reach.0);
        self.local_seq_synced = self.local_seq_written;
    }

    pub(crate) fn acknowledged(&mut self, receipt: Receipt, numbers: Range<u64>, always: bool) -> CheckResult {
        let (written, synced) = self.reach.get(&receipt.log).copied().unwrap_or_default();
        let promised = if always { synced } else { written };
        ensure(receipt.placed.seq < promised, "nothing is acknowledged before it is durable", || {
            format!("{receipt:?} while the disk holds {written} blocks, {synced} of them synced")
        })?;
        ensure(
            u64::from(receipt.placed.count) == numbers.end - numbers.start,
            "a receipt covers the submission",
            || format!("{receipt:?} for records {numbers:?}"),
        )?;
        self.receipts.push(Acknowledged { receipt, numbers });
        Ok(())
    }

    pub(crate) fn followed(&mut self, local_seq: u64) -> CheckResult {
        let before = self.followed;
        let synced = self.local_seq_synced;
        ensure(local_seq > before && local_seq <= synced, "nothing is followed before it is synced", || {
            format!("local seq {local_seq} after {before}, the disk has synced up to {synced}")
        })?;
        self.followed = local_seq;
        Ok(())
    }

    /// Checks a reopened store. `power` is set if there was a power loss in between.
    pub(crate) fn recovered(&mut self, survey: &Survey, always: bool, power: bool) -> CheckResult {
        let local_seq = survey.recovered.local_seq;
        ensure(self.flips > 0 || local_seq >= self.followed, "what was followed is never lost", || {
            format!("the store ends at local seq {local_seq}, {} was followed", self.followed)
        })?;
        ensure(
            self.flips > 0 || survey.recovered.cut.iter().all(|(log, seq, _)| self.may_cut(log, *seq)),
            SURVIVES,
            || format!("recovery cut synced blocks: {:?}", survey.recovered.cut),
        )?;
        let mut receipts = std::mem::take(&mut self.receipts);
        for known in std::mem::take(&mut receipts) {
            if self.still_there(survey, &known, always, power)? {
                receipts.push(known);
            }
        }
        self.receipts = receipts;
        self.restart(survey);
        Ok(())
    }

    fn may_cut(&self, log: &LogId, seq: u64) -> bool {
        self.reach.get(log).is_none_or(|(_, synced)| seq >= *synced)
    }

    /// Resets the tracked state to what recovery found.
    fn restart(&mut self, survey: &Survey) {
        self.reach = survey.recovered.heads.iter().map(|head| (head.log, (head.seq + 1, head.seq + 1))).collect();
        self.local_seq_written = survey.recovered.local_seq;
        self.local_seq_synced = survey.recovered.local_seq;
        self.followed = self.followed.min(survey.recovered.local_seq);
    }

    /// Checks that the records of a receipt are at its position. Returns false if they are lost and that is allowed.
    fn still_there(&self, survey: &Survey, known: &Acknowledged, always: bool, power: bool) -> Result<bool, Violation> {
        let log = known.receipt.log;
        let placed = known.receipt.placed;
        let unsynced = !always && power && self.may_cut(&log, placed.seq);
        let Some(block) = survey.block(&log, placed.seq) else {
            let cut = self.flips > 0 && survey.was_cut(&log, placed.seq);
            return allowed(unsynced || cut, known, "the block is not there");
        };
        if let Ok(Some(header)) = &block.header {
            ensure(header.hash == placed.hash, SURVIVES, || format!("{known:?}: another block stands there"))?;
        }
        match block.bodies.get(&placed.class) {
            Some(Ok(Some((_, records)))) => {
                let first = placed.first as usize;
                let count = placed.count as usize;
                let held = (first..first + count).map(|n| records.raw(n));
                let sent = sample_records::records(known.numbers.clone());
                let equal = held.eq(sent.iter_raw().map(Some));
                ensure(equal, SURVIVES, || format!("{known:?}: other records stand there"))?;
                Ok(true)
            }
            Some(Err(error)) => self.damaged(known, error),
            Some(Ok(None)) | None => allowed(false, known, "the body is not there"),
        }
    }

    /// A flipped bit may hide records, provided that the store reports log and seq.
    fn damaged(&self, known: &Acknowledged, error: &StoreError) -> Result<bool, Violation> {
        let named = names(error, &known.receipt.log, known.receipt.placed.seq);
        ensure(self.flips > 0 && named, "damage is named by log and seq", || format!("{known:?}: {error}"))?;
        Ok(true)
    }
}

/// Whether the error identifies this block as corrupt.
pub(crate) fn names(error: &StoreError, at_log: &LogId, at_seq: u64) -> bool {
    matches!(error, StoreError::Corrupt { log, seq, .. } if *log == at_log.to_string() && *seq == at_seq)
}

fn allowed(allowed: bool, known: &Acknowledged, why: &str) -> Result<bool, Violation> {
    ensure(allowed, SURVIVES, || format!("{known:?}: {why}"))?;
    Ok(false)
}
