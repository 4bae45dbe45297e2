//! The mergeable aggregate of one group's events in one window.

use vigil_model::{EventId, Timestamp};

use super::numbers::{Histogram, Numbers};
use super::values::ValueSketch;
use crate::limits::WINDOW_EVIDENCE_MAX;

/// An event and its time, ordered by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TimedEvent {
    pub time: Timestamp,
    pub event: EventId,
}

/// An aggregate of events. Tallies of disjoint events can be merged in any order.
#[derive(Clone, Debug, PartialEq)]
pub struct Tally {
    /// Number of events.
    pub count: u64,
    /// The event times of the first and last event.
    pub times: (Timestamp, Timestamp),
    /// The earliest events, in order; at most [`WINDOW_EVIDENCE_MAX`].
    pub evidence: Vec<TimedEvent>,
    /// The rule-specific aggregation state.
    pub(super) gathered: Gathered,
}

/// What a rule aggregates in addition to the event count.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Gathered {
    Nothing,
    /// Sum, minimum and maximum of a field.
    Numbers(Numbers),
    /// A histogram of a field.
    Spread(Histogram),
    /// The number of events that match a second filter.
    Passing(u64),
    /// Distinct values.
    Seen(ValueSketch),
}

impl Tally {
    /// Creates an empty tally whose first event will be at `time`.
    pub(super) fn new(time: Timestamp, nothing: Gathered) -> Tally {
        Tally { count: 0, times: (time, time), evidence: Vec::new(), gathered: nothing }
    }

    /// Adds an event, without updating `gathered`.
    pub(super) fn add(&mut self, timed_event: TimedEvent) {
        self.count += 1;
        self.times = (self.times.0.min(timed_event.time), self.times.1.max(timed_event.time));
        let place = self.evidence.partition_point(|other| *other < timed_event);
        if place < WINDOW_EVIDENCE_MAX {
            self.evidence.insert(place, timed_event);
            self.evidence.truncate(WINDOW_EVIDENCE_MAX);
        }
    }

    pub(super) fn merge(&mut self, other: &Tally) {
        self.count = self.count.saturating_add(other.count);
        self.times = (self.times.0.min(other.times.0), self.times.1.max(other.times.1));
        if self.evidence.len() < WINDOW_EVIDENCE_MAX || other.evidence.first() < self.evidence.last() {
            self.evidence.extend_from_slice(&other.evidence);
            self.evidence.sort_unstable();
            self.evidence.dedup();
            self.evidence.truncate(WINDOW_EVIDENCE_MAX);
        }
        self.gathered.merge(&other.gathered);
    }

    /// Returns its approximate heap size in bytes.
    pub(super) fn weight(&self) -> usize {
        let gathered = match &self.gathered {
            Gathered::Nothing | Gathered::Passing(_) | Gathered::Numbers(_) => 0,
            Gathered::Spread(spread) => tree(spread.0.len(), 10),
            Gathered::Seen(seen) => tree(seen.values.len(), 16 + size_of::<TimedEvent>()),
        };
        size_of_val(&self.evidence[..]) + gathered
    }
}

/// Estimates the bytes of a `BTreeMap` with `entries` of `size` each. A node has space for eleven and may be half full.
pub(super) fn tree(entries: usize, size: usize) -> usize {
    if entries == 0 { 0 } else { (2 * entries).max(11) * size }
}

impl Gathered {
    /// Tallies of one rule have the same variant; mismatches were rejected earlier.
    fn merge(&mut self, other: &Gathered) {
        match (self, other) {
            (Gathered::Numbers(mine), Gathered::Numbers(other)) => mine.merge(other),
            (Gathered::Spread(mine), Gathered::Spread(other)) => mine.merge(other),
            (Gathered::Passing(mine), Gathered::Passing(other)) => *mine = mine.saturating_add(*other),
            (Gathered::Seen(mine), Gathered::Seen(other)) => mine.merge(other),
            (Gathered::Nothing, Gathered::Nothing) => {}
            _ => debug_assert!(false, "tallies of one rule gather the same"),
        }
    }
}
