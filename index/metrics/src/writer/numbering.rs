//! The numbers that a writer has given out, and which of their definitions the log is known to have.

use rustc_hash::{FxHashMap, FxHashSet}; // lookup only: see the fields

use super::Unconfirmed;
use super::reserve::{Claim, Reserves};

/// A keyed hash of 128 bits. It stands for the raw labels, which need not stay in memory.
pub(super) type Fingerprint = [u64; 2];

/// What is known about an active series.
#[derive(Clone, Copy, Debug)]
struct Slot {
    /// The rest is void unless this is the current generation.
    generation: u32,
    number: u32,
    /// The last write that carried the definition.
    defined_by: u32,
    is_confirmed: bool,
    /// Whether it was admitted beyond the limit.
    is_in_reserve: bool,
}

/// The state of a series at a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// The log or this write has its definition.
    Defined(u32),
    /// It is active, but this write must define it.
    Undefined,
    /// It was written neither in this hour nor in the last.
    New,
}

#[derive(Default)]
pub(super) struct Numbering {
    first_seq: u64,
    /// The hour since 1970 in which it began.
    hour: i64,
    /// Counts how often all series had to be defined anew.
    generation: u32,
    next_number: u32,
    /// Counts the writes.
    write: u32,
    // lookup only: by fingerprint
    this_hour: FxHashMap<Fingerprint, Slot>,
    // lookup only: the series of the last hour that have not come again yet
    last_hour: FxHashMap<Fingerprint, Slot>,
    // lookup only: the series of earlier processes that have not come again yet, by their stored labels, with the hour
    inherited: FxHashMap<Fingerprint, i64>,
    // lookup only: the confirmed descriptions of this generation
    described: FxHashSet<Fingerprint>,
    pub(super) reserves: Reserves,
}

impl Numbering {
    pub(super) fn first_seq(&self) -> u64 {
        self.first_seq
    }

    pub(super) fn generation(&self) -> u32 {
        self.generation
    }

    pub(super) fn active_series(&self) -> usize {
        self.own_series() + self.inherited.len()
    }

    /// Returns the number of active series that this process has written.
    pub(super) fn own_series(&self) -> usize {
        self.this_hour.len() + self.last_hour.len()
    }

    pub(super) fn inherit(&mut self, stored: Fingerprint, hour: i64) {
        let latest = self.inherited.entry(stored).or_insert(hour);
        *latest = hour.max(*latest);
    }

    pub(super) fn has_inherited(&self) -> bool {
        !self.inherited.is_empty()
    }

    /// Frees the place of an inherited series, and returns whether it had one.
    pub(super) fn take_inherited(&mut self, stored: &Fingerprint) -> bool {
        let was_inherited = self.inherited.remove(stored).is_some();
        if self.inherited.len() < self.inherited.capacity() / 4 {
            self.inherited.shrink_to_fit();
        }
        was_inherited
    }

    pub(super) fn descriptions(&self) -> usize {
        self.described.len()
    }

    pub(super) fn is_described(&self, description: &Fingerprint) -> bool {
        self.described.contains(description)
    }

    pub(super) fn begin_write(&mut self) {
        self.write = self.write.wrapping_add(1);
    }

    /// If the hour has changed, forgets the series that were silent during the whole last one.
    pub(super) fn begin_hour(&mut self, hour: i64) {
        if hour == self.hour {
            return;
        }
        self.last_hour = std::mem::take(&mut self.this_hour);
        self.reserves.begin_hour();
        if hour > self.hour + 1 {
            self.last_hour.clear();
            self.last_hour.shrink_to_fit();
            self.reserves.begin_hour();
        }
        #[expect(clippy::disallowed_methods, reason = "the result does not depend on the order")]
        self.inherited.retain(|_, written| *written + 1 >= hour);
        self.inherited.shrink_to_fit();
        self.hour = hour;
    }

    pub(super) fn renumber(&mut self, next_seq: u64) {
        self.generation = self.generation.wrapping_add(1);
        self.described.clear();
        // If the log has not grown, the numbering keeps its name, so it must not use its numbers a second time.
        if next_seq > self.first_seq {
            self.first_seq = next_seq;
            self.next_number = 0;
        }
    }

    pub(super) fn standing(&self, series: &Fingerprint) -> Standing {
        match self.this_hour.get(series) {
            Some(slot) if self.is_defined(slot) => Standing::Defined(slot.number),
            Some(_) => Standing::Undefined,
            None if self.last_hour.contains_key(series) => Standing::Undefined,
            None => Standing::New,
        }
    }

    fn is_defined(&self, slot: &Slot) -> bool {
        slot.generation == self.generation && (slot.is_confirmed || slot.defined_by == self.write)
    }

    /// Returns the number that [`Numbering::define`] must be called with; `None` if all numbers are used.
    pub(super) fn number_for(&self, series: &Fingerprint) -> Option<u32> {
        match self.this_hour.get(series) {
            Some(slot) if slot.generation == self.generation => Some(slot.number),
            _ => (self.next_number < u32::MAX).then_some(self.next_number),
        }
    }

    /// Notes that the current write defines a series.
    pub(super) fn define(&mut self, series: Fingerprint, number: u32, claim: Claim, needs_reserve: bool) {
        self.next_number = self.next_number.max(number + 1);
        let current = self.this_hour.get(&series).copied();
        let earlier = self.last_hour.remove(&series);
        let is_in_reserve = current.or(earlier).map_or(needs_reserve, |slot| slot.is_in_reserve);
        if current.is_none() {
            self.reserves.add(claim, is_in_reserve, earlier.is_some());
        }
        let slot =
            Slot { generation: self.generation, number, defined_by: self.write, is_confirmed: false, is_in_reserve };
        self.this_hour.insert(series, slot);
    }

    pub(super) fn confirm(&mut self, definitions: &Unconfirmed) {
        if definitions.generation != self.generation {
            return;
        }
        for series in &definitions.series {
            if let Some(slot) = self.this_hour.get_mut(series) {
                slot.is_confirmed = true;
            }
        }
        self.described.extend(&definitions.descriptions);
    }
}
