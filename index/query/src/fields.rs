//! The input of a filter: an event in its record, or a row modified by pipes.

use vigil_model::{Record, Timestamp, Value};

use crate::common::Reference;
use crate::list_paths::{self, Reached};
use crate::stream::STREAM_FIELDS;

/// Field access for one event or row. Filters give the same result for any implementation.
pub trait Fields {
    /// The event time; `None` for a row that is no event and has no column `_time`.
    fn event_time(&self) -> Option<Timestamp>;

    /// Returns the value of a field. Never called for `_time`.
    fn value(&self, name: &str) -> Option<Value<'_>>;

    /// Like [`Fields::value`], for a name that may be `common(…)` or `literal(…)`.
    #[inline]
    fn resolve(&self, name: &str) -> Option<Value<'_>> {
        match Reference::of(name) {
            Reference::Stored(name) => self.value(name),
            Reference::Common(field) => field.find(|name| self.value(name)).map(|(_, value)| value),
        }
    }

    /// Returns what the event's lists have at a path. It counts only if there is no field of that name.
    fn in_lists(&self, path: &str) -> Option<Reached> {
        list_paths::reach(path, |name| if name == crate::TIME_FIELD { None } else { self.value(name) })
    }

    /// Whether the value of any field satisfies `holds`. Columns that are not fields of the event (`_time`, `_id`) and
    /// the names of its stream labels are skipped.
    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool;

    /// Returns bytes that contain every string of every field, if available. Searching them can rule out a text.
    /// Numbers and other types need not appear.
    fn raw(&self) -> Option<&[u8]> {
        None
    }
}

/// An event without any field.
pub struct NoFields;

impl Fields for NoFields {
    fn event_time(&self) -> Option<Timestamp> {
        None
    }

    fn value(&self, _: &str) -> Option<Value<'_>> {
        None
    }

    fn some(&self, _: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        false
    }
}

impl Fields for Record<'_> {
    fn event_time(&self) -> Option<Timestamp> {
        Some(self.time())
    }

    #[inline]
    fn value(&self, name: &str) -> Option<Value<'_>> {
        self.get(name)
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        self.fields().any(|(name, value)| holds(&value) && name != STREAM_FIELDS)
    }

    fn raw(&self) -> Option<&[u8]> {
        Some(self.bytes())
    }
}
