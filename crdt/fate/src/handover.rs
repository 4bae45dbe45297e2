//! Chooses the bodies to hand over from those that their keepers have reported holding.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;
use std::time::Duration;

use vigil_crdt::{LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, Timestamp};
use vigil_node::BodyRanges;

use crate::bodies::{Bodies, BodyInfo};
use crate::numberings::Numberings;

/// Bodies chosen in one pass; the next takes more.
const BODIES_MAX: usize = 16 * 1024;
/// Bodies wait until the oldest exceeds the age by this fraction, because each drop may rewrite a pack.
const AGE_SLACK: u32 = 20;
/// Bytes of records to drop for each byte too many on the disk. Most take less than half of their size there, and the
/// next pass takes the rest.
const RAW_BYTES_PER_EXCESS_BYTE: u64 = 2;

/// The bodies that may go.
pub struct HandoverChoice<'a> {
    store: &'a dyn LogStore,
    now: Timestamp,
    surplus: Vec<Surplus>,
}

/// Those of one class of a log.
struct Surplus {
    head: LogHead,
    class: Class,
    /// Each range has a body.
    seqs: Ranges,
}

impl<'a> HandoverChoice<'a> {
    pub fn new(store: &'a dyn LogStore, surplus: Vec<BodyRanges>, now: Timestamp) -> HandoverChoice<'a> {
        let mut choice = HandoverChoice { store, now, surplus: Vec::new() };
        let records = store.record_counts();
        for BodyRanges { log, class, mut seqs } in surplus {
            let Some(head) = store.log_head(&log).filter(|_| records[usize::from(class.number())] > 0) else {
                continue;
            };
            seqs.retain(|seqs| choice.has_body(&head, class, seqs));
            if !seqs.is_empty() {
                choice.surplus.push(Surplus { head, class, seqs });
            }
        }
        choice
    }

    /// Chooses everything, on a node that fetches no more of these logs.
    pub fn all(&self) -> Vec<BodyRanges> {
        let all_of = |surplus: &Surplus| {
            let is_last = |seqs: &Range<u64>| !self.has_body(&surplus.head, surplus.class, &(seqs.end..u64::MAX));
            let cut = |seqs: &Range<u64>| if is_last(seqs) { seqs.clone() } else { self.whole(surplus, seqs) };
            self.chosen(surplus, surplus.seqs.iter().map(cut).collect())
        };
        self.surplus.iter().filter_map(all_of).collect()
    }

    /// Chooses the bodies beyond an age, and further ones, oldest first, to free `excess` bytes.
    pub fn oldest(&self, age: Option<Duration>, excess: u64) -> Vec<BodyRanges> {
        if age.is_none() && excess == 0 {
            return Vec::new();
        }
        let mut logs: Vec<_> = self.surplus.iter().map(|surplus| self.bodies(surplus)).collect();
        let entry = |log: usize, body: BodyInfo| Reverse((body.aged_from(), log, body.seq, body.bytes));
        let mut next: BinaryHeap<_> =
            logs.iter_mut().enumerate().filter_map(|(log, bodies)| Some(entry(log, bodies.next()?))).collect();

        let oldest = next.peek().map_or(Timestamp::MAX, |Reverse((aged_from, ..))| *aged_from);
        let age = age.filter(|age| oldest < self.now.minus(*age + *age / AGE_SLACK));
        let cutoff = age.map_or(Timestamp::MIN, |age| self.now.minus(age));
        let mut wanted = excess.saturating_mul(RAW_BYTES_PER_EXCESS_BYTE);
        let mut ends = vec![0; logs.len()];
        for _ in 0..BODIES_MAX {
            let Some(Reverse((aged_from, log, seq, bytes))) = next.pop() else { break };
            if aged_from >= cutoff && wanted == 0 {
                break;
            }
            wanted = wanted.saturating_sub(bytes);
            ends[log] = seq + 1;
            next.extend(logs[log].next().map(|body| entry(log, body)));
        }
        let before = |(surplus, end): (&Surplus, u64)| {
            // For space, a numbering that has been reached goes whole. Otherwise the oldest might never be large enough.
            let end = if excess > 0 && end > 0 { self.numbering_end(surplus, end - 1) } else { end };
            let seqs = ranges::clip(&surplus.seqs, 0..end);
            self.chosen(surplus, seqs.iter().map(|seqs| self.whole(surplus, seqs)).collect())
        };
        self.surplus.iter().zip(ends).filter_map(before).collect()
    }

    /// Iterates over the bodies that can go now, in the order of their log.
    fn bodies<'s>(&'s self, surplus: &'s Surplus) -> impl Iterator<Item = BodyInfo> + 's {
        surplus.seqs.iter().flat_map(move |seqs| {
            let end = self.whole(surplus, seqs).end;
            Bodies::from(self.store, surplus.head.number, surplus.class, seqs.start)
                .take_while(move |body| body.seq < end)
        })
    }

    /// Shortens a range of metrics so that no sample that stays, or is yet to come, loses the definition of its series.
    fn whole(&self, Surplus { head, class, .. }: &Surplus, seqs: &Range<u64>) -> Range<u64> {
        if *class != Class::Metrics {
            return seqs.clone();
        }
        let missing = &head.missing[usize::from(class.number())];
        let next_missing = missing.iter().map(|range| range.start).find(|start| *start >= seqs.end);
        let may_go_on = next_missing.is_some_and(|start| !self.has_body(head, *class, &(seqs.end..start)));
        let last =
            || Bodies::from(self.store, head.number, *class, seqs.start).take_while(|it| it.seq < seqs.end).last();
        let until = if may_go_on { last().map_or(seqs.start, |last| last.seq) } else { seqs.end };
        seqs.start..self.numberings(head).boundary_before(until)
    }

    /// Returns the seq after the bodies that stay or go with the one at `seq`.
    fn numbering_end(&self, Surplus { head, class, .. }: &Surplus, seq: u64) -> u64 {
        let end = if *class == Class::Metrics { self.numberings(head).end_of(seq) } else { None };
        end.unwrap_or(seq + 1)
    }

    fn numberings<'s>(&'s self, head: &'s LogHead) -> Numberings<'s> {
        Numberings { store: self.store, head, now: self.now }
    }

    fn has_body(&self, head: &LogHead, class: Class, seqs: &Range<u64>) -> bool {
        let first = self.store.sequences(head.number, class, seqs.start, 1);
        !first.is_ok_and(|first| first.first().is_none_or(|seq| *seq >= seqs.end))
    }

    fn chosen(&self, Surplus { head, class, .. }: &Surplus, mut seqs: Ranges) -> Option<BodyRanges> {
        seqs.retain(|seqs| !seqs.is_empty() && self.has_body(head, *class, seqs));
        (!seqs.is_empty()).then_some(BodyRanges { log: head.log, class: *class, seqs })
    }
}
