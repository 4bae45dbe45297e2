//! Splits the bodies of a query into slices for parallel workers, and tracks completion and early termination.
//!
//! This module starts no threads: a shell gives each worker a [`Slice`] and a [`Partial`], and reports each slice's
//! outcome to the [`Work`]. The result equals that of [`crate::execute`] for any number of workers and any completion
//! order; only the point at which a query is cut short may differ.

use std::ops::Range;

use vigil_columns::BodyData;
use vigil_model::limits::BLOCK_RECORDS_MAX;

use crate::evaluate::PackShare;
use crate::{BodySource, Cut, Execution, Partial, Posting};

/// Rows in the first slice: about one page, so that fetching the newest rows reads little more than needed.
const SLICE_FIRST: usize = 128;
/// Maximum rows per slice, not counting the rest of their packs. Queries take turns slice by slice.
const SLICE_MOST: usize = 8_192;
/// A body counts as at least this many rows, for the cost of fetching it.
const BODY_ROWS_MIN: usize = 16;

// Workers on any thread share the `Execution` and own a `Partial`.
const _: () = {
    const fn shared<T: Send + Sync>() {}
    const fn owned<T: Send>() {}
    shared::<Execution>();
    owned::<Partial>();
};

/// The remaining work of one query and the outcome so far. The default has no work left.
#[derive(Debug, Default)]
pub struct Work {
    /// First item of the next slice.
    next: usize,
    /// Size of the next slice, in rows.
    grain: usize,
    /// Number of slices in flight.
    out: usize,
    /// Items from this index on cannot change the result.
    end: usize,
    /// The first item that was left unread, and why.
    cut: Option<(usize, Cut)>,
    /// Bytes of bodies read, excluding those that an earlier page had to read.
    spent: u64,
}

/// A range of consecutive items, to be read by one worker.
#[derive(Debug)]
pub struct Slice {
    items: Range<usize>,
    /// Bytes that the query had read when this slice was taken.
    spent: u64,
}

/// The outcome of reading a slice.
#[derive(Debug)]
pub struct SliceEnd {
    /// Items from this index on cannot change the result.
    settled: usize,
    /// The item that was not read, and why.
    cut: Option<(usize, Cut)>,
    /// Bytes of bodies read, excluding those that an earlier page had to read.
    spent: u64,
}

impl Execution {
    /// Returns the initial work, which covers all postings. An execution can be run only once.
    pub fn work(&self) -> Work {
        let end = self.postings.len();
        Work { next: 0, grain: SLICE_FIRST, out: 0, end, cut: None, spent: 0 }
    }

    /// Reads a slice into the worker's own partial. `stop` is polled before each body.
    pub fn run_slice(
        &self,
        slice: &Slice,
        bodies: &dyn BodySource,
        partial: &mut Partial,
        stop: &dyn Fn() -> bool,
    ) -> SliceEnd {
        let before = partial.fresh_bytes();
        let mut settled = None;
        let mut cut = None;
        for item in slice.items.clone().filter(|item| !self.postings.is_claimed(*item)) {
            let posting = self.postings.get(item);
            if self.evaluator.is_settled(partial, posting) {
                settled = Some(item);
                break;
            }
            let spent = slice.spent + (partial.fresh_bytes() - before);
            cut = self.cut_after(posting.last, spent, stop).map(|cut| (item, cut));
            if cut.is_some() {
                break;
            }
            if self.postings.claim(item) {
                partial.stats.candidates += self.read(item, bodies, partial);
            }
        }
        // Postings are in reading order, so those after a settled one are settled too.
        let is_settled = |posting: &Posting| self.evaluator.is_settled(partial, posting);
        let settled = settled.unwrap_or_else(|| self.postings.first_from(slice.items.end, is_settled));
        SliceEnd { settled, cut, spent: partial.fresh_bytes() - before }
    }

    /// Evaluates a claimed posting, and the others of its pack. Returns how many it evaluated.
    fn read(&self, item: usize, bodies: &dyn BodySource, partial: &mut Partial) -> u64 {
        let evaluator = &self.evaluator;
        let posting = self.postings.get(item);
        if evaluator.eval_unread(posting, partial) {
            return 1;
        }
        let Some(log) = bodies.log_id(posting.at.block.log) else {
            partial.problems.add(format!("log number {} is not known here", posting.at.block.log.0));
            return 1;
        };
        if let Some(unfolding) = bodies.unfolding() {
            evaluator.eval_unfolded(posting, log, unfolding, partial);
            return 1;
        }
        // Another worker may be opening the same pack. The faster one takes all its members, so it is decoded once.
        self.postings.release(item);
        let records = match bodies.data(posting.at) {
            Ok(Some(BodyData::Columns(pack))) => {
                assert!(pack.member(posting.at.block.seq).is_some(), "columns hold the body that was asked for");
                let mut members = self.postings.claim_members(item, &pack);
                let claimed = members.len() as u64;
                members.retain(|(posting, _)| !evaluator.eval_unread(posting, partial));
                let share = PackShare {
                    members: &members,
                    is_all: members.len() == self.postings.count_within(item, &pack),
                    ruled_out: &self.postings.ruled_out(item, &pack),
                };
                evaluator.eval_pack(&pack, &share, log, bodies, partial);
                return claimed;
            }
            Ok(Some(BodyData::Rows(records))) => Ok(Some(records)),
            unread => unread.map(|_| None),
        };
        if !self.postings.claim(item) {
            return 0;
        }
        evaluator.eval_rows(posting, log, records, partial);
        1
    }
}

/// Returns the cost of a posting in rows.
fn weight(posting: &Posting) -> usize {
    if posting.is_opaque() { BLOCK_RECORDS_MAX } else { BODY_ROWS_MIN.max(posting.rows as usize) }
}

impl Work {
    /// Returns the next slice, or `None` if none is left. Other slices may still be in flight; see [`Work::is_done`].
    pub fn take(&mut self, of: &Execution) -> Option<Slice> {
        if !self.has_more() {
            return None;
        }
        let from = self.next;
        let mut rows = 0;
        while self.next < self.end && rows < self.grain {
            if !of.postings.is_claimed(self.next) {
                let posting = of.postings.get(self.next);
                rows += if of.evaluator.only_counts(posting) { 1 } else { weight(posting) };
            }
            self.next += 1;
        }
        self.grain = (self.grain * 2).min(SLICE_MOST);
        self.out += 1;
        Some(Slice { items: from..self.next, spent: self.spent })
    }

    /// Records the outcome of a slice.
    pub fn put_back(&mut self, end: SliceEnd) {
        assert!(self.out > 0, "a slice ends once, after it was taken");
        self.out -= 1;
        self.spent += end.spent;
        self.end = self.end.min(end.settled);
        if let Some((item, cut)) = end.cut
            && self.cut.as_ref().is_none_or(|(first, _)| item < *first)
        {
            self.cut = Some((item, cut));
        }
    }

    /// Whether [`Work::take`] would return a slice.
    pub fn has_more(&self) -> bool {
        self.cut.is_none() && self.next < self.end
    }

    /// Whether nothing is left to take and every slice has ended: the partials can be merged.
    pub fn is_done(&self) -> bool {
        self.out == 0 && !self.has_more()
    }

    /// Returns why reading ended early, if it did, for [`Execution::finish`]. Everything before the cut was read; rows
    /// beyond it that other workers had already read are included where order does not matter.
    pub fn into_cut(self) -> Option<Cut> {
        assert!(self.is_done(), "a slice that is still read may be cut, too");
        let end = self.end;
        self.cut.filter(|(item, _)| *item < end).map(|(_, cut)| cut)
    }
}
