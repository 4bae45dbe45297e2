//! `temporal_ordered`: counts how many of the rules matched in the order in which they are listed.

use vigil_model::Timestamp;

use super::present::bits;
use super::{Occurrence, Tally};

/// Tracks chains of events in which each is matched by a later rule than the previous one. For each length, only the
/// chain that starts latest matters, because it stays in the window longest.
pub(super) struct Order {
    rules: usize,
    /// Start time of the latest chain, indexed by the rule of its last event and then by length.
    begins: Vec<Option<Timestamp>>,
}

impl Order {
    pub(super) fn new(rules: usize) -> Order {
        Order { rules, begins: vec![None; rules * rules] }
    }

    /// Appends an event to every chain that it can follow.
    fn add(&mut self, found_by: u64, time: Timestamp) {
        // Later rules first, so that no event follows itself.
        for place in bits(found_by) {
            self.begins[place * self.rules] = self.begins[place * self.rules].max(Some(time));
            for length in 1..=place {
                let shorter = (0..place).filter_map(|earlier| self.begins[earlier * self.rules + length - 1]).max();
                let chain = &mut self.begins[place * self.rules + length];
                *chain = shorter.max(*chain);
            }
        }
    }
}

impl Tally for Order {
    /// The order of simultaneous events is unknown, so each may take the position of any of them.
    fn enter(&mut self, instant: &[Occurrence]) {
        let found_by = instant.iter().fold(0, |rules, occurrence| rules | occurrence.rules);
        let events = instant.chunk_by(|a, b| a.event == b.event).take(self.rules);
        events.for_each(|_| self.add(found_by, instant[0].time));
    }

    /// Chains that start before the window are ignored by [`Order::number`].
    fn leave(&mut self, _: &[Occurrence]) {}

    fn number(&self, from: Timestamp) -> Option<f64> {
        let holds = |length: &usize| {
            (0..self.rules).any(|place| self.begins[place * self.rules + length - 1].is_some_and(|begin| begin >= from))
        };
        Some((1..=self.rules).rev().find(holds).unwrap_or(0) as f64)
    }
}
