//! Numbers distinct byte strings in order of first appearance.

use std::hash::Hasher;

use rustc_hash::FxHasher;
use vigil_model::bytes;

use crate::strings::Strings;

/// Log producers can craft hash collisions. After this many probes a string counts as new, which only costs space.
const PROBES_MAX: usize = 16;

/// A hash set of byte strings that assigns each a number.
pub(crate) struct Interner {
    pub(crate) strings: Strings,
    /// A string's number plus one, or 0 for an empty slot. The length is a power of two.
    slots: Vec<u32>,
}

impl Interner {
    /// Creates a set for at most `capacity` strings.
    pub(crate) fn new(capacity: usize) -> Interner {
        Interner { strings: Strings::default(), slots: vec![0; (2 * capacity).next_power_of_two()] }
    }

    /// Returns the number of `string`, adding it if it is new.
    #[inline]
    pub(crate) fn intern(&mut self, string: &[u8]) -> u32 {
        let mut hasher = FxHasher::default();
        hasher.write(string);
        let hash = hasher.finish() as usize;
        let mask = self.slots.len() - 1;
        let next = self.strings.len() as u32;
        for probe in 0..PROBES_MAX {
            let slot = &mut self.slots[hash.wrapping_add(probe) & mask];
            match slot.checked_sub(1) {
                Some(known) if bytes::equal(self.strings.get(known as usize), string) => return known,
                Some(_) => {}
                None => {
                    *slot = next + 1;
                    break;
                }
            }
        }
        self.strings.push(string);
        next
    }
}
