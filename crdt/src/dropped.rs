//! Describes the bodies of one class of a log that this node has deleted.

use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Reader, Timestamp};

use crate::reopening::Reopened;

/// Flags of the stored form.
const EARLY_ABOVE: u8 = 1;
const REOPENED: u8 = 2;

/// The deleted bodies of a class of a log: a prefix, and ranges between later bodies that stay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dropped {
    /// The bodies below this seq are gone.
    pub floor: u64,
    /// The bodies below this seq were deleted by a retention rule; at most `floor`. Those between `retired` and `floor`
    /// were deleted early, to free disk space.
    pub retired: u64,
    /// Further deleted ranges, ascending. The first starts after `floor`.
    pub above: Arc<[Range<u64>]>,
    /// Whether any of `above` was deleted early.
    pub is_early_above: bool,
    /// Number of records in the deleted bodies; 0 if no longer known.
    pub records: u64,
    /// The earliest event time, according to the headers.
    pub first: Timestamp,
    /// The latest event time. Events in `future` count with the time at which they were sealed.
    pub last: Timestamp,
    /// The first and last time of events that were dated far ahead. They are kept apart, because one wrong clock would
    /// otherwise make `first..=last` cover all current events for years.
    pub future: Option<(Timestamp, Timestamp)>,
    /// Bodies that were deleted here once, and then wanted again.
    pub reopened: Option<Arc<Reopened>>,
}

/// Why bodies are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deletion {
    /// A retention rule says so, or cold storage has them.
    Planned,
    /// The disk is nearly full, or other members keep them.
    Early,
}

impl Default for Dropped {
    fn default() -> Dropped {
        Dropped {
            floor: 0,
            retired: 0,
            above: Arc::default(),
            is_early_above: false,
            records: 0,
            first: Timestamp::MAX,
            last: Timestamp::MIN,
            future: None,
            reopened: None,
        }
    }
}

impl Dropped {
    /// Whether nothing was deleted early.
    pub fn is_retired(&self) -> bool {
        self.retired >= self.floor && !self.is_early_above
    }

    /// Whether the body at `seq` was deleted, if there ever was one.
    pub fn contains(&self, seq: u64) -> bool {
        seq < self.floor || ranges::containing(&self.above, seq).is_some()
    }

    /// Whether any body within `seqs` was deleted.
    pub fn touches(&self, seqs: &Range<u64>) -> bool {
        !seqs.is_empty() && (seqs.start < self.floor || !ranges::overlapping(&self.above, seqs).is_empty())
    }

    /// Returns the first deleted seq within `seqs`.
    pub(crate) fn first_within(&self, seqs: &Range<u64>) -> Option<u64> {
        if self.contains(seqs.start) {
            return Some(seqs.start);
        }
        ranges::overlapping(&self.above, seqs).first().map(|range| range.start)
    }

    /// Returns all deleted seqs.
    pub fn ranges(&self) -> Ranges {
        let prefix = (self.floor > 0).then_some(0..self.floor);
        prefix.into_iter().chain(self.above.iter().cloned()).collect()
    }

    /// Returns the spans, with inclusive ends, in which the times of all deleted events lie.
    pub fn time_spans(&self) -> impl Iterator<Item = (Timestamp, Timestamp)> {
        let past = (self.first <= self.last).then_some((self.first, self.last));
        past.into_iter().chain(self.future)
    }

    /// Adds deleted seqs. Ranges that reach the floor raise it.
    pub(crate) fn add(&mut self, seqs: &[Range<u64>], deletion: Deletion) {
        let was_retired = self.is_retired();
        let mut all = ranges::union(&self.ranges(), seqs);
        if all.first().is_some_and(|first| first.start == 0) {
            self.floor = all.remove(0).end;
        }
        match deletion {
            Deletion::Planned if was_retired => self.retired = self.floor,
            Deletion::Planned => {
                let continued = ranges::containing(seqs, self.retired);
                self.retired = continued.map_or(self.retired, |range| range.end);
            }
            Deletion::Early => self.is_early_above |= seqs.iter().any(|range| range.start > self.floor),
        }
        self.is_early_above &= !all.is_empty();
        self.above = all.into();
    }

    /// Forgets the seqs from `end` on, which are no longer in the log.
    pub(crate) fn truncate(&mut self, end: u64) {
        self.floor = self.floor.min(end);
        self.retired = self.retired.min(end);
        self.above = ranges::clip(&self.above, 0..end).into();
        self.is_early_above &= !self.above.is_empty();
    }

    /// Includes the times from `first` to `last`.
    pub(crate) fn cover(&mut self, first: Timestamp, last: Timestamp) {
        self.first = self.first.min(first);
        self.last = self.last.max(last);
    }

    /// Includes the time of an event that is dated far ahead.
    pub(crate) fn cover_future(&mut self, time: Timestamp) {
        let (first, last) = self.future.unwrap_or((time, time));
        self.future = Some((first.min(time), last.max(time)));
    }

    /// Returns the stored form; `rows.rs` specifies it.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        out.extend_from_slice(&self.floor.to_le_bytes());
        out.extend_from_slice(&self.records.to_le_bytes());
        out.extend_from_slice(&self.first.0.to_le_bytes());
        out.extend_from_slice(&self.last.0.to_le_bytes());
        out.extend_from_slice(&self.retired.to_le_bytes());
        let early_above = if self.is_early_above { EARLY_ABOVE } else { 0 };
        out.push(early_above | if self.reopened.is_some() { REOPENED } else { 0 });
        ranges::encode(&self.above, &mut out);
        if let Some(reopened) = &self.reopened {
            reopened.encode(&mut out);
        }
        if let Some((first, last)) = self.future {
            out.extend_from_slice(&first.0.to_le_bytes());
            out.extend_from_slice(&last.0.to_le_bytes());
        }
        out
    }

    /// Parses the output of [`Dropped::encode`], and the shorter rows of older formats.
    pub(crate) fn decode(mut reader: Reader<'_>) -> Option<Dropped> {
        let mut dropped = Dropped {
            floor: reader.u64()?,
            records: reader.u64()?,
            first: Timestamp(reader.i64()?),
            last: Timestamp(reader.i64()?),
            ..Dropped::default()
        };
        if !reader.is_empty() {
            dropped.retired = reader.u64()?;
        }
        if !reader.is_empty() {
            let flags = reader.u8()?;
            dropped.is_early_above = flags & EARLY_ABOVE != 0;
            dropped.above = ranges::decode(&mut reader)?.into();
            if flags & REOPENED != 0 {
                dropped.reopened = Some(Arc::new(Reopened::decode(&mut reader)?));
            }
        }
        if !reader.is_empty() {
            dropped.future = Some((Timestamp(reader.i64()?), Timestamp(reader.i64()?)));
        }
        reader.is_empty().then_some(dropped)
    }
}
