//! Looks up many keys at once.
//!
//! Among many groups, each lookup waits for memory several times in a row. Taking one step for all keys before the next
//! lets those waits overlap.

use vigil_model::bytes;

use super::lookup::hash_of;
use super::{Groups, Part, key_of};
use crate::aggregates::Aggregate;
use crate::value::Cell;

/// Number of keys that are looked up together.
pub(crate) const BATCH_KEYS: usize = 128;

impl Groups {
    /// Adds rows to groups whose tasks only count rows. Their keys are `cells`, with each value in place of the one
    /// at `varying`.
    pub(crate) fn count_all<'a>(
        &mut self,
        cells: &mut [Option<Cell<'a>>],
        varying: usize,
        counts: impl Iterator<Item = (Option<Cell<'a>>, u64)> + Clone,
    ) {
        let mut keys = Vec::new();
        let mut ends = Vec::with_capacity(BATCH_KEYS);
        for (value, _) in counts.clone() {
            cells[varying] = value;
            for (by, cell) in self.shape.by.iter().zip(&*cells) {
                Part::of(by, cell.as_ref(), &mut self.scratch.text).write(&mut keys);
            }
            ends.push(keys.len() as u32);
        }
        let slots = self.slots_of((0..ends.len()).map(|n| key_of(&keys, &ends, n)));
        let width = self.shape.tasks.len();
        for (slot, (_, rows)) in slots.into_iter().zip(counts) {
            let Some(slot) = slot else {
                self.budget.refuse(rows);
                continue;
            };
            for aggregate in &mut self.aggregates[slot * width..][..width] {
                let Aggregate::Count(count) = aggregate else { unreachable!("the tasks only count") };
                *count = count.saturating_add(rows);
            }
        }
    }

    /// Finds or creates the group of each encoded key. It is `None` for a new one that does not fit.
    pub(super) fn slots_of<'k>(&mut self, keys: impl Iterator<Item = &'k [u8]> + Clone) -> Vec<Option<usize>> {
        let hashes: Vec<u64> = keys.clone().map(hash_of).collect();
        let guesses: Vec<_> = hashes.iter().map(|hash| self.lookup.guess(*hash)).collect();
        let known_key = |guess: &Option<usize>| guess.map_or(&[][..], |number| key_of(&self.keys, &self.ends, number));
        let guessed_keys: Vec<&[u8]> = guesses.iter().map(known_key).collect();
        let are_right: Vec<bool> =
            keys.clone().zip(guessed_keys).map(|(key, guessed)| bytes::equal(key, guessed)).collect();
        let slot = |(n, key): (usize, &[u8])| {
            guesses[n].filter(|_| are_right[n]).or_else(|| self.find_or_make_hashed(key, hashes[n]))
        };
        keys.enumerate().map(slot).collect()
    }
}
