//! Holds the windows of a group in about 45 bytes per node, because a rule about anomalies needs thousands of them.
//!
//! An entry is one partial: varint place of its window in the chunk ‖ varint position of its log ‖ varint `from` ‖
//! varint `upto` ‖ varint count ‖ varint length ‖ its tally as in `record.rs`, with the first event as its evidence.

use std::collections::BTreeMap;
use std::ops::Range;

use vigil_model::{LogId, Reader, put_varint};

use super::record::{put_tally, tally};
use super::series::{Cell, Part};
use super::tally::tree;
use super::{Partial, Timeline};

/// Windows that share one allocation.
const CHUNK_WINDOWS: i64 = 32;

#[derive(Clone, Debug, Default)]
pub(super) struct PackedCells {
    logs: Vec<LogId>,
    /// The entries of each chunk in any order, by its first window. No chunk is empty.
    chunks: BTreeMap<i64, Vec<u8>>,
}

struct Entry<'a> {
    number: i64,
    log: usize,
    from: u64,
    upto: u64,
    count: u64,
    tally: &'a [u8],
    /// Its bytes within the chunk.
    place: Range<usize>,
}

impl PackedCells {
    /// Adds a partial. Returns the growth in bytes, or `None` if it was already known.
    pub(super) fn add(&mut self, number: i64, partial: &Partial) -> Option<usize> {
        let mut before = self.own_weight();
        let log = self.logs.iter().rposition(|known| *known == partial.log).unwrap_or_else(|| {
            self.logs.push(partial.log);
            self.logs.len() - 1
        });
        let first = number - number.rem_euclid(CHUNK_WINDOWS);
        let chunk = self.chunks.entry(first).or_default();
        before += chunk.len();
        let known = entries(first, chunk).find(|it| (it.number, it.log, it.from) == (number, log, partial.from));
        if let Some(Entry { upto, count, place, .. }) = known {
            if (upto, count) >= (partial.upto, partial.tally.count) {
                return None;
            }
            chunk.drain(place);
        }
        let entry = encode(number - first, log, partial);
        chunk.reserve_exact(entry.len());
        chunk.extend(entry);
        Some((chunk.len() + self.own_weight()).saturating_sub(before))
    }

    /// Returns the cells of the windows before `end`.
    pub(super) fn unpack(&self, end: i64) -> BTreeMap<i64, Box<Cell>> {
        let mut cells = BTreeMap::new();
        let all = self.chunks.range(..end).flat_map(|(first, chunk)| entries(*first, chunk));
        for entry in all.filter(|entry| entry.number < end) {
            let log = self.logs[entry.log];
            let Some(tally) = tally(&mut Reader(entry.tally), log, entry.count) else { continue };
            let part = Part { key: (log, entry.from), upto: entry.upto, tally, timeline: Timeline::default() };
            part.add_to(&mut cells, entry.number);
        }
        cells
    }

    /// Evicts the windows before `end`, and returns the bytes of their entries.
    pub(super) fn forget(&mut self, end: i64) -> usize {
        let mut freed = 0;
        for (first, chunk) in self.chunks.range_mut(..end) {
            let kept = entries(*first, chunk).filter(|entry| entry.number >= end);
            let kept: Vec<u8> = kept.flat_map(|entry| &chunk[entry.place]).copied().collect();
            freed += chunk.len() - kept.len();
            *chunk = kept;
        }
        self.chunks.retain(|_, chunk| !chunk.is_empty());
        freed
    }

    /// Returns each window with the bytes of its entries, in ascending order.
    pub(super) fn windows(&self) -> impl Iterator<Item = (i64, usize)> {
        self.chunks.iter().flat_map(|(first, chunk)| {
            let mut weights = [0; CHUNK_WINDOWS as usize];
            for entry in entries(*first, chunk) {
                weights[(entry.number - first) as usize] += entry.place.len();
            }
            (*first..).zip(weights).filter(|(_, weight)| *weight > 0)
        })
    }

    /// Returns the approximate size in memory, without the entries.
    pub(super) fn own_weight(&self) -> usize {
        size_of::<PackedCells>() + size_of_val(&self.logs[..]) + tree(self.chunks.len(), size_of::<(i64, Vec<u8>)>())
    }
}

fn encode(offset: i64, log: usize, partial: &Partial) -> Vec<u8> {
    let mut short = partial.tally.clone();
    short.evidence.truncate(1);
    let mut tally = Vec::new();
    put_tally(&mut tally, &short);
    let mut entry = Vec::new();
    for number in [offset as u64, log as u64, partial.from, partial.upto, short.count, tally.len() as u64] {
        put_varint(&mut entry, number);
    }
    entry.extend(tally);
    entry
}

fn entries(first: i64, chunk: &[u8]) -> impl Iterator<Item = Entry<'_>> {
    let mut reader = Reader(chunk);
    std::iter::from_fn(move || {
        let start = chunk.len() - reader.0.len();
        Some(Entry {
            number: first + reader.varint()? as i64,
            log: reader.varint()? as usize,
            from: reader.varint()?,
            upto: reader.varint()?,
            count: reader.varint()?,
            tally: reader.varint().and_then(|length| reader.take(length as usize))?,
            place: start..chunk.len() - reader.0.len(),
        })
    })
}
