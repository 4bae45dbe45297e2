//! Timelines let a sliding rule test the stretches that begin in one aligned window and end in the next.
//!
//! A timeline is a list of marks. For a count or a sum, a mark stands for the events of one slice of the window. Slices
//! are one millisecond long, and double whenever there are too many marks. For distinct values, a mark stands for one
//! value. A mark counts for every stretch that it overlaps, so coarser slices never hide or withdraw an incident.

use std::collections::BTreeMap;

use vigil_model::{Reader, put_varint};

use super::values::estimate_distinct;
use crate::limits::WINDOW_VALUES_MAX;

/// The same as in a sketch of values, so that both give the same estimate.
const MARKS_MAX: usize = WINDOW_VALUES_MAX;

/// What one event adds to a threshold.
#[derive(Clone, Copy, Debug)]
pub(super) enum Contribution {
    Amount(f64),
    /// The hash of a value that counts once, however often it occurs.
    Value(u64),
}

/// When within their window the events of a partial happened. It is empty unless the rule slides.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Timeline {
    /// Sorted by key.
    marks: Vec<Mark>,
    /// A slice has two to the power of this many milliseconds.
    slice_bits: u8,
}

#[derive(Clone, Copy, Debug, PartialEq)]
struct Mark {
    /// The number of the slice, or the hash of the value.
    key: u64,
    /// Milliseconds from the start of the window to the first event, and to the last.
    first: u32,
    last: u32,
    amount: f64,
}

impl Mark {
    fn absorb(&mut self, other: &Mark) {
        self.first = self.first.min(other.first);
        self.last = self.last.max(other.last);
        self.amount += other.amount;
    }
}

impl Timeline {
    /// Adds an event that happened `offset` milliseconds after the start of the window.
    pub(super) fn add(&mut self, offset: u32, contribution: Contribution) {
        match contribution {
            Contribution::Amount(amount) => {
                self.insert(Mark { key: u64::from(offset) >> self.slice_bits, first: offset, last: offset, amount });
                while self.marks.len() > MARKS_MAX {
                    self.double_slices();
                }
            }
            Contribution::Value(hash) => {
                self.insert(Mark { key: hash, first: offset, last: offset, amount: 0.0 });
                self.marks.truncate(MARKS_MAX);
            }
        }
    }

    fn insert(&mut self, mark: Mark) {
        match self.marks.binary_search_by_key(&mark.key, |known| known.key) {
            Ok(at) => self.marks[at].absorb(&mark),
            Err(at) => self.marks.insert(at, mark),
        }
    }

    fn double_slices(&mut self) {
        self.slice_bits += 1;
        for mark in std::mem::take(&mut self.marks) {
            self.insert(Mark { key: mark.key / 2, ..mark });
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.marks.is_empty()
    }

    /// Returns its heap size in bytes.
    pub(super) fn weight(&self) -> usize {
        size_of_val(&self.marks[..])
    }

    /// Returns the bytes that `record.rs` describes.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut out = vec![self.slice_bits];
        for mark in &self.marks {
            put_varint(&mut out, mark.key);
            put_varint(&mut out, mark.first.into());
            put_varint(&mut out, (mark.last - mark.first).into());
            // The low bytes of a small whole number are zero.
            put_varint(&mut out, mark.amount.to_bits().swap_bytes());
        }
        out
    }

    /// Parses untrusted bytes.
    pub(super) fn decode(bytes: &[u8]) -> Option<Timeline> {
        let mut reader = Reader(bytes);
        let slice_bits = reader.u8()?;
        let mut marks = Vec::new();
        while !reader.is_empty() && marks.len() < MARKS_MAX {
            let key = reader.varint()?;
            let first = u32::try_from(reader.varint()?).ok()?;
            let last = first.checked_add(u32::try_from(reader.varint()?).ok()?)?;
            let amount = f64::from_bits(reader.varint()?.swap_bytes());
            marks.push(Mark { key, first, last, amount });
        }
        let is_sorted = marks.is_sorted_by(|a, b| a.key < b.key);
        let is_finite = marks.iter().all(|mark| mark.amount.is_finite());
        (reader.is_empty() && is_sorted && is_finite).then_some(Timeline { marks, slice_bits })
    }
}

/// The timelines of all nodes for two consecutive windows.
pub(super) struct Boundary<'t> {
    pub(super) earlier: Vec<&'t Timeline>,
    pub(super) later: Vec<&'t Timeline>,
}

impl Boundary<'_> {
    /// Returns the greatest count or sum of a stretch that has events of both windows.
    pub(super) fn peak_amount(&self) -> Option<f64> {
        let mut sweep = Sweep::default();
        marks(&self.earlier).for_each(|mark| sweep.leaves(mark.last, mark.amount));
        marks(&self.later).for_each(|mark| sweep.enters(mark.first, mark.amount));
        sweep.peak()
    }

    /// Returns the greatest number of distinct values in such a stretch.
    pub(super) fn peak_distinct(&self) -> Option<f64> {
        // A full timeline knows only the lowest hashes. Those that every timeline knows are a sample of all.
        let timelines = self.earlier.iter().chain(&self.later);
        let cutoff = timelines.filter_map(|timeline| Some(timeline.marks.get(MARKS_MAX - 1)?.key)).min();
        let weight = cutoff.map_or(1.0, |cutoff| estimate_distinct(cutoff) / MARKS_MAX as f64);
        let earlier = values(&self.earlier, cutoff);
        let later = values(&self.later, cutoff);

        let mut sweep = Sweep::default();
        for mark in earlier.values() {
            sweep.leaves(mark.last, weight);
        }
        for (hash, mark) in &later {
            sweep.enters(mark.first, weight);
            // While the stretch has the value in both windows, it counts only once.
            if let Some(before) = earlier.get(hash).filter(|before| mark.first < before.last) {
                sweep.change(mark.first, -weight);
                sweep.change(before.last, weight);
            }
        }
        sweep.peak()
    }
}

fn marks<'t>(timelines: &[&'t Timeline]) -> impl Iterator<Item = &'t Mark> {
    timelines.iter().flat_map(|timeline| &timeline.marks)
}

/// Merges the marks of each value whose hash is at most `cutoff`.
fn values(timelines: &[&Timeline], cutoff: Option<u64>) -> BTreeMap<u64, Mark> {
    let mut values: BTreeMap<u64, Mark> = BTreeMap::new();
    for mark in marks(timelines).filter(|mark| cutoff.is_none_or(|cutoff| mark.key <= cutoff)) {
        values.entry(mark.key).and_modify(|known| known.absorb(mark)).or_insert(*mark);
    }
    values
}

/// Slides a stretch from the earlier window to the later one. At an offset, the stretch has what follows that offset in
/// the earlier window, and everything up to it in the later one.
#[derive(Default)]
struct Sweep {
    /// The total of the earlier window.
    initial: f64,
    changes: BTreeMap<u32, f64>,
    first_entry: Option<u32>,
    last_exit: u32,
}

impl Sweep {
    fn leaves(&mut self, offset: u32, amount: f64) {
        self.initial += amount;
        self.last_exit = self.last_exit.max(offset);
        self.change(offset, -amount);
    }

    fn enters(&mut self, offset: u32, amount: f64) {
        self.first_entry = Some(self.first_entry.map_or(offset, |first| first.min(offset)));
        self.change(offset, amount);
    }

    fn change(&mut self, offset: u32, amount: f64) {
        *self.changes.entry(offset).or_default() += amount;
    }

    fn peak(self) -> Option<f64> {
        let first_entry = self.first_entry?;
        let mut total = self.initial;
        let mut peak = None;
        for (offset, change) in self.changes.range(..self.last_exit) {
            total += change;
            if *offset >= first_entry && peak.is_none_or(|peak| total > peak) {
                peak = Some(total);
            }
        }
        peak
    }
}
