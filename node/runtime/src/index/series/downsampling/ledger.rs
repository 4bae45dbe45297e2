//! Remembers which blocks were downsampled.
//!
//! If its file is lost, the raw samples that are still there are downsampled again, and queries merge the duplicates.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use vigil_crdt::control::{Control, Erasures};
use vigil_crdt::{LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, Timestamp};
use vigil_os::Durability;

use crate::base::error::RunError;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Blocks {
    pub(super) log: LogId,
    pub(super) seqs: Ranges,
}

impl Blocks {
    pub(super) fn erased_records(&self, erasures: &Erasures) -> u64 {
        self.seqs.iter().map(|seqs| erasures.count_within(&self.log, seqs.clone(), Class::Metrics)).sum()
    }

    fn add_to(&self, all: &mut BTreeMap<LogId, Ranges>) {
        let known = all.entry(self.log).or_default();
        *known = ranges::union(known, &self.seqs);
    }
}

/// What a job has done.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Replacement {
    pub(super) raw: Blocks,
    /// The records of `raw` that were erased when the job began.
    pub(super) erased: u64,
    pub(super) result: Blocks,
    /// In nanoseconds since 1970.
    pub(super) written_at: i64,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct State {
    /// The blocks that no job needs to read.
    done: BTreeMap<LogId, Ranges>,
    settling: Vec<Replacement>,
    /// The blocks whose metrics retention may delete, until it has.
    replaced: BTreeMap<LogId, Ranges>,
}

pub(super) struct Ledger {
    file: PathBuf,
    state: State,
    saved: State,
}

impl Ledger {
    pub(super) fn open(file: PathBuf, store: &dyn LogStore) -> Ledger {
        let decode = |bytes: Vec<u8>| {
            let (checksum, encoded) = bytes.split_first_chunk()?;
            postcard::from_bytes::<State>(encoded).ok().filter(|_| blake3::hash(encoded).as_bytes() == checksum)
        };
        // A store that was restored from an older backup may lack the results.
        let is_stored = |(log, seqs): (&LogId, &Ranges)| {
            seqs.last().is_none_or(|last| store.log_head(log).is_some_and(|head| last.end <= head.seq + 1))
        };
        let state = std::fs::read(&file).ok().and_then(decode).filter(|state| state.done.iter().all(is_stored));
        let state = state.unwrap_or_default();
        Ledger { file, saved: state.clone(), state }
    }

    pub(super) fn save(&mut self) -> Result<(), RunError> {
        if self.state == self.saved {
            return Ok(());
        }
        let encoded = postcard::to_vec(&self.state).expect("it has only numbers and lists");
        let bytes = [blake3::hash(&encoded).as_bytes(), &encoded[..]].concat();
        vigil_os::replace(&self.file, &bytes, vigil_os::PRIVATE, Durability::Durable)
            .map_err(|error| RunError::file("write", &self.file, error))?;
        self.saved = self.state.clone();
        Ok(())
    }

    /// Returns the blocks of a log that may have raw samples without downsampled ones.
    pub(super) fn open_seqs(&self, head: &LogHead) -> Ranges {
        let done = self.state.done.get(&head.log).map_or(&[][..], Vec::as_slice);
        ranges::subtract(std::slice::from_ref(&(0..head.seq + 1)), done)
    }

    /// Notes that no block before `end` needs a job.
    pub(super) fn skip(&mut self, log: LogId, end: u64) {
        Blocks { log, seqs: std::iter::once(0..end).collect() }.add_to(&mut self.state.done);
    }

    pub(super) fn add(&mut self, replacement: Replacement) {
        replacement.result.add_to(&mut self.state.done);
        self.state.settling.push(replacement);
    }

    /// Has the result of a job deleted, because the job will be repeated.
    pub(super) fn discard(&mut self, result: &Blocks) {
        result.add_to(&mut self.state.done);
        result.add_to(&mut self.state.replaced);
    }

    /// Releases the raw blocks of the jobs that ended before a time and have a copy. If an erasure has named some of
    /// them since, its search may have missed the result, so that goes instead.
    pub(super) fn settle(
        &mut self,
        control: &Control,
        before: Timestamp,
        mut has_copy: impl FnMut(&Replacement) -> bool,
    ) {
        for job in std::mem::take(&mut self.state.settling) {
            if job.raw.erased_records(control.erasures()) != job.erased {
                self.discard(&job.result);
                let done = self.state.done.entry(job.raw.log).or_default();
                *done = ranges::subtract(done, &job.raw.seqs);
            } else if job.written_at < before.0 && has_copy(&job) {
                job.raw.add_to(&mut self.state.replaced);
            } else {
                self.state.settling.push(job);
            }
        }
        self.state.replaced.retain(|log, seqs| {
            *seqs = ranges::subtract(seqs, &control.expired(log, Class::Metrics));
            !seqs.is_empty()
        });
    }

    pub(super) fn replaced(&self) -> &BTreeMap<LogId, Ranges> {
        &self.state.replaced
    }
}
