//! An event with fast access to the fields that rules read.

use vigil_model::{Record, Timestamp, Value};
use vigil_query::Fields;
use vigil_query::list_paths::Reached;

use super::names::{Formula, Names, decoded};
use crate::view::{Computed, some_value};

/// Marks a missing field.
const NOWHERE: (u16, u8) = (u16::MAX, u8::MAX);

/// Positions of the current event's fields, indexed by field number. Reused across events.
#[derive(Default)]
pub(super) struct Places {
    /// Index into the values, and the rank of the name under which the field was found.
    places: Vec<(u16, u8)>,
    /// Field numbers that have a position.
    taken: Vec<u32>,
}

/// A record whose fields are looked up by the numbers that [`Names`] assigned.
pub(super) struct Event<'r, 'p> {
    pub(super) record: Record<'r>,
    values: Vec<Value<'r>>,
    places: &'p Places,
    names: &'p Names,
    computed: Computed<u32>,
}

impl Places {
    /// Locates the numbered fields of `record`.
    pub(super) fn find<'r, 'p>(&'p mut self, record: &Record<'r>, names: &'p Names) -> Event<'r, 'p> {
        self.clear(names.len());
        let mut values = Vec::with_capacity(64);
        for field in record.raw_fields() {
            let numbers = names.of(field.name());
            let Some(value) = (!numbers.is_empty()).then(|| field.value()).flatten() else { continue };
            let place = values.len() as u16;
            values.push(value);
            numbers.iter().for_each(|(number, rank)| self.take(*number, place, *rank));
        }
        Event { record: *record, values, places: self, names, computed: Computed::default() }
    }

    fn clear(&mut self, len: usize) {
        for number in self.taken.drain(..) {
            self.places[number as usize] = NOWHERE;
        }
        self.places.resize(len, NOWHERE);
    }

    #[inline]
    fn take(&mut self, number: u32, place: u16, rank: u8) {
        let held = &mut self.places[number as usize];
        if *held == NOWHERE {
            self.taken.push(number);
        }
        if rank < held.1 {
            *held = (place, rank);
        }
    }
}

impl Event<'_, '_> {
    /// Returns the value of the field with this number.
    #[inline]
    pub(super) fn get(&self, number: u32) -> Option<Value<'_>> {
        let (place, rank) = *self.places.places.get(number as usize)?;
        let formula = self.names.formula(number).filter(|formula| formula.expressions[0].0 < rank);
        let computed = formula.and_then(|formula| self.compute(number, formula, rank));
        computed.or_else(|| self.values.get(usize::from(place)).copied())
    }

    /// Computes the field from the expressions that outrank the stored value.
    #[inline(never)]
    fn compute(&self, number: u32, formula: &Formula, stored: u8) -> Option<Value<'_>> {
        let mut better = formula.expressions.iter().take_while(|(rank, _)| *rank < stored);
        self.computed.get(&number, || better.find_map(|(_, expression)| expression.value(&formula.name, &self.record)))
    }

    /// Returns the numbers of the event's stored fields.
    pub(super) fn numbers(&self) -> &[u32] {
        &self.places.taken
    }
}

impl Fields for Event<'_, '_> {
    fn event_time(&self) -> Option<Timestamp> {
        Some(self.record.time())
    }

    #[inline]
    fn value(&self, name: &str) -> Option<Value<'_>> {
        self.get(decoded(name))
    }

    #[inline]
    fn resolve(&self, name: &str) -> Option<Value<'_>> {
        self.value(name)
    }

    /// The lookups of a name include its lists.
    fn in_lists(&self, _: &str) -> Option<Reached> {
        None
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        some_value(&self.record, holds)
    }

    fn raw(&self) -> Option<&[u8]> {
        Some(self.record.bytes())
    }
}
