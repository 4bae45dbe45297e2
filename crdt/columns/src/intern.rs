//! Numbers distinct byte strings in order of first appearance.

use std::hash::Hasher;

use rustc_hash::FxHasher;
use vigil_model::bytes;

use crate::strings::Strings;

/// Log producers can craft hash collisions. After this many probes a string counts as new, which only costs space.
const PROBES_MAX: usize = 16;

/// A hash set of byte strings that copies each and assigns it a number.
pub(crate) struct Interner {
    pub(crate) strings: Strings,
    numbering: Numbering,
}

impl Interner {
    /// Creates a set for at most `capacity` strings.
    pub(crate) fn new(capacity: usize) -> Interner {
        Interner { strings: Strings::default(), numbering: Numbering::new(capacity) }
    }

    /// Returns the number of `string`, adding it if it is new.
    #[inline]
    pub(crate) fn intern(&mut self, string: &[u8]) -> u32 {
        let number = self.numbering.number(string, |known| self.strings.get(known));
        if number as usize == self.strings.len() {
            self.strings.push(string);
        }
        number
    }
}

/// A hash table of the numbers of strings that the caller keeps.
pub(crate) struct Numbering {
    /// A string's number plus one, or 0 for an empty slot. The length is a power of two.
    slots: Vec<u32>,
    count: u32,
}

impl Numbering {
    /// Creates a table for at most `capacity` strings.
    pub(crate) fn new(capacity: usize) -> Numbering {
        Numbering { slots: vec![0; (2 * capacity).next_power_of_two()], count: 0 }
    }

    /// Returns the number of `string`. A new one gets the next number, for which `kept` must return it from then on.
    #[inline]
    pub(crate) fn number<'a>(&mut self, string: &[u8], kept: impl Fn(usize) -> &'a [u8]) -> u32 {
        let hash = hash(string);
        let mask = self.slots.len() - 1;
        let next = self.count;
        for probe in 0..PROBES_MAX {
            let slot = &mut self.slots[hash.wrapping_add(probe) & mask];
            match slot.checked_sub(1) {
                Some(known) if bytes::equal(kept(known as usize), string) => return known,
                Some(_) => {}
                None => {
                    *slot = next + 1;
                    break;
                }
            }
        }
        self.count += 1;
        next
    }
}

#[inline]
pub(crate) fn hash(string: &[u8]) -> usize {
    let mut hasher = FxHasher::default();
    hasher.write(string);
    hasher.finish() as usize
}
