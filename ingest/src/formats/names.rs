//! Assigns field names when a sender repeats a name.
//!
//! The first value keeps the name and later ones become `name_2`, `name_3` …, so no value is lost or overwritten.

use std::collections::BTreeMap;

use vigil_model::Value;

use super::mapping::{self, Kind};
use crate::Refusal;
use crate::draft::Draft;

/// Size of the filter in words. 4,096 bits distinguish most names of an event.
const WORDS: usize = 4_096 / 64;

/// The names of the current event. Reused between events.
pub(super) struct Names {
    /// A one-hash Bloom filter: if a name's bit is clear, it is new and the event need not be searched.
    seen: [u64; WORDS],
    /// Repeated names, with the last number assigned.
    again: BTreeMap<String, u32>,
}

impl Default for Names {
    fn default() -> Names {
        Names { seen: [0; WORDS], again: BTreeMap::new() }
    }
}

impl Names {
    /// Resets for the next event.
    pub(super) fn clear(&mut self) {
        self.seen = [0; WORDS];
        self.again.clear();
    }

    /// Registers names of fields that may have been added directly to the draft.
    pub(super) fn reserve(&mut self, names: &[&str]) {
        for name in names {
            let (word, mask) = place(name);
            self.seen[word] |= mask;
        }
    }

    /// Registers the name, and returns whether the event already has it.
    pub(super) fn take(&mut self, draft: &Draft<'_>, name: &str) -> bool {
        let (word, mask) = place(name);
        let maybe = self.seen[word] & mask != 0;
        self.seen[word] |= mask;
        maybe && draft.has(name)
    }

    /// Adds a field, with a numbered name if its own is taken. Returns whether it was taken.
    pub(super) fn put(&mut self, draft: &mut Draft<'_>, name: &str, value: Value<'_>) -> Result<bool, Refusal> {
        if self.take(draft, name) {
            self.put_again(draft, name, value)?;
            return Ok(true);
        }
        draft.put(name, value)?;
        Ok(false)
    }

    /// Adds a vendor's key under its mapped name if the value fits and the name is free, otherwise under its own.
    /// `repeated` reports whether the key occurred earlier.
    pub(super) fn put_mapped(
        &mut self,
        draft: &mut Draft<'_>,
        key: &str,
        value: &str,
        rule: Option<(&'static str, Kind)>,
        repeated: impl FnOnce() -> bool,
    ) -> Result<(), Refusal> {
        if let Some((name, value)) = rule.and_then(|(name, kind)| mapping::fitting(name, kind, value)) {
            if !self.take(draft, name) {
                return draft.put(name, value);
            }
            if repeated() {
                return self.put_again(draft, key, value);
            }
        }
        self.put(draft, key, Value::Str(value)).map(|_| ())
    }

    /// Adds a field whose name is known to be taken.
    #[cold]
    pub(super) fn put_again(&mut self, draft: &mut Draft<'_>, name: &str, value: Value<'_>) -> Result<(), Refusal> {
        loop {
            let number = self.again.entry(name.to_owned()).or_insert(1);
            *number += 1;
            let numbered = format!("{name}_{number}");
            if !self.take(draft, &numbered) {
                return draft.put(&numbered, value);
            }
        }
    }

    /// Returns the repeated names, sorted.
    pub(super) fn repeated(&self) -> impl Iterator<Item = &str> {
        self.again.keys().map(String::as_str)
    }
}

/// Returns a name's filter bit, hashed from its length and its first and last eight bytes.
fn place(name: &str) -> (usize, u64) {
    const MIX: u64 = 0x9e37_79b9_7f4a_7c15;
    let bytes = name.as_bytes();
    let word = |chunk: Option<&[u8; 8]>| chunk.map_or_else(|| short(bytes), |chunk| u64::from_le_bytes(*chunk));
    let first = word(bytes.first_chunk());
    let last = word(bytes.last_chunk());
    let mixed = (first ^ bytes.len() as u64).wrapping_mul(MIX) ^ last.rotate_left(29).wrapping_mul(MIX.rotate_left(17));
    let bit = (mixed.wrapping_mul(MIX) >> 52) as usize;
    (bit / 64, 1 << (bit % 64))
}

/// Packs up to eight bytes into an integer.
fn short(bytes: &[u8]) -> u64 {
    bytes.iter().take(8).fold(0, |word, byte| word << 8 | u64::from(*byte))
}
