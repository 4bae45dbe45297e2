//! `temporal`: counts how many of the rules matched.

use vigil_model::Timestamp;

use super::{Occurrence, Tally};

/// The number of matching events for each rule.
pub(super) struct Present(Vec<usize>);

impl Present {
    pub(super) fn new(rules: usize) -> Present {
        Present(vec![0; rules])
    }
}

impl Tally for Present {
    fn enter(&mut self, instant: &[Occurrence]) {
        places(instant).for_each(|place| self.0[place] += 1);
    }

    fn leave(&mut self, instant: &[Occurrence]) {
        places(instant).for_each(|place| self.0[place] -= 1);
    }

    fn number(&self, _: Timestamp) -> Option<f64> {
        Some(self.0.iter().filter(|found| **found > 0).count() as f64)
    }
}

fn places(instant: &[Occurrence]) -> impl Iterator<Item = usize> {
    instant.iter().flat_map(|occurrence| bits(occurrence.rules))
}

/// Iterates over the indexes of the set bits, highest first.
pub(super) fn bits(mut set: u64) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let highest = set.checked_ilog2()?;
        set ^= 1 << highest;
        Some(highest as usize)
    })
}
