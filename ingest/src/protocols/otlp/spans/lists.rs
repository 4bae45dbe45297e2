//! Collects the events or the links of a span as parallel lists: one for each field, with one item for each event.

use std::collections::BTreeMap;

use vigil_model::{List, Value, tag};

use crate::Refusal;
use crate::draft::Draft;
use crate::limits::LINE_BYTES_MAX;

#[derive(Default)]
pub(super) struct ParallelLists {
    lists: BTreeMap<String, Items>,
    /// The nulls in all lists. Events that each have other attributes need the square of their number.
    nulls: usize,
}

#[derive(Default)]
struct Items {
    encoded: Vec<u8>,
    count: usize,
}

impl ParallelLists {
    /// Sets an item, with nulls for the earlier positions that have none. Of two values for a position, the first wins.
    pub(super) fn set(&mut self, field: &str, position: usize, value: Value<'_>) -> Result<(), Refusal> {
        let items = self.lists.entry(field.to_owned()).or_default();
        let Some(gap) = position.checked_sub(items.count) else { return Ok(()) };
        self.nulls += gap;
        if self.nulls > LINE_BYTES_MAX {
            return Err(Refusal::TooLong);
        }
        items.encoded.extend(std::iter::repeat_n(tag::NULL, gap));
        value.encode(&mut items.encoded);
        items.count = position + 1;
        Ok(())
    }

    pub(super) fn add_to(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        for (field, items) in &self.lists {
            draft.put(field, Value::List(List::from_encoded(&items.encoded)))?;
        }
        Ok(())
    }
}
