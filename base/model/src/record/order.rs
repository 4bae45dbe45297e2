//! Sorts the fields of a record by name. Events of one producer have the same fields, so earlier orders are tried first.

use std::cmp::Ordering;

use super::RawField;

/// Number of orders that are remembered, and of the fields in each.
const ORDERS_MAX: usize = 32;
const FIELDS_MAX: usize = 128;

/// The place of a field in the arena of a [`RecordBuilder`](super::RecordBuilder).
#[derive(Clone, Copy)]
pub(super) struct Entry {
    /// The [`first_bytes`] of the name, which distinguish most names without reading the arena.
    pub(super) first: u64,
    pub(super) start: u32,
    pub(super) name_end: u32,
    pub(super) end: u32,
}

impl Entry {
    #[inline(always)]
    pub(super) fn raw<'a>(&self, arena: &'a [u8]) -> RawField<'a> {
        RawField {
            bytes: &arena[self.start as usize..self.end as usize],
            name_len: (self.name_end - self.start) as usize,
        }
    }

    #[inline(always)]
    pub(super) fn name<'a>(&self, arena: &'a [u8]) -> &'a [u8] {
        &arena[self.start as usize..self.name_end as usize]
    }

    #[inline(always)]
    fn compare(&self, other: &Entry, arena: &[u8]) -> Ordering {
        self.first.cmp(&other.first).then_with(|| self.name(arena).cmp(other.name(arena)))
    }

    #[inline(always)]
    fn precedes(&self, other: &Entry, arena: &[u8]) -> bool {
        self.first < other.first || self.compare(other, arena).is_lt()
    }
}

/// Returns the first eight bytes of a name as an order-preserving number, padded with zeros.
#[inline(always)]
pub(super) fn first_bytes(name: &[u8]) -> u64 {
    if let Some(first) = name.first_chunk() {
        return u64::from_be_bytes(*first);
    }
    if let Some((first, last)) = name.first_chunk().zip(name.last_chunk()) {
        let number = |four: &[u8; 4]| u64::from(u32::from_be_bytes(*four));
        return number(first) << 32 | number(last) << (64 - 8 * name.len());
    }
    name.iter().rev().fold(0, |word, byte| word >> 8 | u64::from(*byte) << 56)
}

/// Sorts fields, and remembers how.
#[derive(Default)]
pub(super) struct Sorter {
    /// A hash of the unsorted names, and their indexes in sorted order.
    orders: Vec<(u64, Vec<u32>)>,
    sorted: Vec<Entry>,
}

impl Sorter {
    /// Sorts the fields by name, and keeps the last of each duplicate.
    pub(super) fn settle(&mut self, fields: &mut Vec<Entry>, arena: &[u8]) {
        if is_settled(fields, arena) {
            return;
        }
        let hash = fields.iter().fold(0, |hash: u64, field| hash.rotate_left(7).wrapping_add(field.first));
        let known = self.orders.iter().position(|(of, order)| *of == hash && order.len() == fields.len());
        if let Some(known) = known {
            arrange(fields, &self.orders[known].1, &mut self.sorted);
            if is_settled(&self.sorted, arena) {
                return std::mem::swap(fields, &mut self.sorted);
            }
        }
        let is_full = self.orders.len() == ORDERS_MAX;
        let replaced = known.or(is_full.then_some(0));
        let mut order = replaced.map(|n| self.orders.remove(n).1).unwrap_or_default();
        order.clear();
        order.extend(0..fields.len() as u32);
        // Equal names sort latest first, so that deduplication keeps the last one pushed.
        order.sort_unstable_by(|a, b| {
            let (a, b) = (&fields[*a as usize], &fields[*b as usize]);
            a.compare(b, arena).then(b.start.cmp(&a.start))
        });
        arrange(fields, &order, &mut self.sorted);
        std::mem::swap(fields, &mut self.sorted);
        fields.dedup_by(|later, kept| later.compare(kept, arena).is_eq());
        if order.len() <= FIELDS_MAX {
            self.orders.push((hash, order));
        }
    }
}

#[inline]
fn is_settled(fields: &[Entry], arena: &[u8]) -> bool {
    fields.is_sorted_by(|a, b| a.precedes(b, arena))
}

#[inline]
fn arrange(fields: &[Entry], order: &[u32], out: &mut Vec<Entry>) {
    out.clear();
    out.extend(order.iter().map(|n| fields[*n as usize]));
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use crate::{RecordBuilder, Value};

    proptest! {
        #[test]
        fn earlier_events_do_not_affect_the_order(events in vec(vec("(same|same_start)?[ab\0]{0,3}", 0..5), 1..100)) {
            let mut builder = RecordBuilder::new();
            for names in &events {
                let fields = names.iter().map(String::as_str).zip((0..).map(Value::Int));
                builder.clear();
                fields.clone().for_each(|(name, value)| builder.push(name, value));
                builder.settle();
                prop_assert!(builder.iter().eq(fields.collect::<BTreeMap<_, _>>()));
            }
        }
    }
}
