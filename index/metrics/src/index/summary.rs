//! What a head or segment holds, as far as the index needs to know without reading it.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use vigil_model::ranges::Ranges;
use vigil_promql::Downsampled;

use crate::format::chunk::Outline;

/// The first and last of some times.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct TimeSpan {
    pub(super) first: i64,
    pub(super) last: i64,
}

impl Default for TimeSpan {
    /// Returns the span of no times.
    fn default() -> TimeSpan {
        TimeSpan { first: i64::MAX, last: i64::MIN }
    }
}

impl TimeSpan {
    pub(super) const ALL: TimeSpan = TimeSpan { first: i64::MIN, last: i64::MAX };

    /// Returns the times of the queries that need a chunk.
    pub(super) fn of_chunk(outline: Outline) -> TimeSpan {
        TimeSpan { first: outline.first, last: outline.last }.widened(Downsampled::margin(outline.interval))
    }

    pub(super) fn at(time: i64) -> TimeSpan {
        TimeSpan { first: time, last: time }
    }

    pub(super) fn union(self, other: TimeSpan) -> TimeSpan {
        TimeSpan { first: self.first.min(other.first), last: self.last.max(other.last) }
    }

    pub(super) fn overlaps(self, other: TimeSpan) -> bool {
        self.first.max(other.first) <= self.last.min(other.last)
    }

    pub(super) fn middle(self) -> i64 {
        self.first.midpoint(self.last)
    }

    pub(super) fn contains(self, time: i64) -> bool {
        self.first <= time && time <= self.last
    }

    pub(super) fn covers(self, other: TimeSpan) -> bool {
        self.first <= other.first && other.last <= self.last
    }

    pub(super) fn widened(self, margin: i64) -> TimeSpan {
        TimeSpan { first: self.first.saturating_sub(margin), last: self.last.saturating_add(margin) }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Summary {
    /// All its records are from these blocks.
    pub(super) seqs: Range<u64>,
    pub(super) sample_times: TimeSpan,
    pub(super) description_times: TimeSpan,
    pub(super) rows: u64,
    /// The numbers that it defines. In a head, they may overlap and be in any order.
    pub(super) defined: Ranges,
    /// All its rows have lower numbers.
    pub(super) numbers_end: u64,
    pub(super) is_downsampled: bool,
}

impl Summary {
    /// Returns the times of its samples and descriptions.
    pub(super) fn times(&self) -> TimeSpan {
        self.sample_times.union(self.description_times)
    }

    pub(super) fn add_seq(&mut self, seq: u64) {
        let start = if self.seqs.is_empty() { seq } else { self.seqs.start.min(seq) };
        self.seqs = start..self.seqs.end.max(seq + 1);
    }

    pub(super) fn add_defined(&mut self, number: u32) {
        let number = u64::from(number);
        match self.defined.last_mut() {
            Some(last) if last.end == number => last.end += 1,
            _ => self.defined.push(number..number + 1),
        }
    }
}
