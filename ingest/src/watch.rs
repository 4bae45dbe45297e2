//! Buffers selected fields until the whole event is parsed, because time, message and source may appear anywhere in it.

use vigil_model::{Reader, RecordBuilder, Value, bytes};

use crate::partial_input::empty;

/// A set of names, each with the last value seen under it.
#[derive(Default)]
pub(crate) struct Watch {
    names: Vec<String>,
    /// Encoded values; empty if none was seen.
    held: Vec<Vec<u8>>,
    /// The values that later ones have replaced.
    pub(crate) replaced: RecordBuilder,
    /// The [`signature`] of each name, which rules out most others.
    signatures: [u32; 32],
}

/// Index of a name in the set.
pub(crate) type Slot = usize;

impl Watch {
    /// Adds a name unless it is present, and returns its slot.
    pub(crate) fn add(&mut self, name: &str) -> Slot {
        if let Some(slot) = self.slot(name) {
            return slot;
        }
        let (word, bit) = signature(name);
        self.signatures[word] |= bit;
        self.names.push(name.to_owned());
        self.held.push(Vec::new());
        self.names.len() - 1
    }

    /// Returns the slot of a watched name.
    #[inline]
    pub(crate) fn slot(&self, name: &str) -> Option<Slot> {
        let (word, bit) = signature(name);
        if self.signatures[word] & bit == 0 {
            return None;
        }
        self.names.iter().position(|watched| bytes::equal(watched.as_bytes(), name.as_bytes()))
    }

    /// Stores the value, replacing the previous one.
    pub(crate) fn hold(&mut self, slot: Slot, value: Value<'_>) {
        if !self.held[slot].is_empty()
            && let Some(earlier) = Value::decode(&mut Reader(&self.held[slot]))
        {
            self.replaced.push(&self.names[slot], earlier);
        }
        self.held[slot].clear();
        value.encode(&mut self.held[slot]);
    }

    /// Returns the stored value, if any.
    #[inline]
    pub(crate) fn value(&self, slot: Slot) -> Option<Value<'_>> {
        let held = &self.held[slot];
        if held.is_empty() { None } else { Value::decode(&mut Reader(held)) }
    }

    /// Yields all names that have a value, in slot order.
    pub(crate) fn held(&self) -> impl Iterator<Item = (&str, Value<'_>)> {
        self.slots().map(|(_, held)| held)
    }

    /// Like [`Watch::held`], with the slots.
    pub(crate) fn slots(&self) -> impl Iterator<Item = (Slot, (&str, Value<'_>))> {
        (0..self.names.len()).filter_map(|slot| Some((slot, (self.names[slot].as_str(), self.value(slot)?))))
    }

    /// Clears every value whose name fails `keeps`.
    pub(crate) fn retain(&mut self, mut keeps: impl FnMut(&str) -> bool) {
        for (name, held) in self.names.iter().zip(&mut self.held) {
            if !held.is_empty() && !keeps(name) {
                held.clear();
            }
        }
    }

    /// Clears one value.
    pub(crate) fn release(&mut self, slot: Slot) {
        self.held[slot].clear();
    }

    /// Clears all values.
    pub(crate) fn clear(&mut self) {
        self.held.iter_mut().for_each(empty);
        if !self.replaced.is_empty() {
            self.replaced = RecordBuilder::new();
        }
    }
}

/// Returns an index from a name's last byte, and a bit from its length.
#[inline]
fn signature(name: &str) -> (usize, u32) {
    (name.as_bytes().last().map_or(0, |last| usize::from(last % 32)), 1 << (name.len() % 32))
}
