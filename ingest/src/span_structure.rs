//! Protects the fields that hold a trace together from the stages. An id may happen to look like a card number, or match
//! an operator's pattern for keys.

use vigil_model::{List, RecordBuilder, Value};
use vigil_query::SPAN_ATTRIBUTE_PREFIXES;
use vigil_traces::fields::{DURATION, EVENT_PREFIX, IDS, KIND, LINK_PREFIX, STATUS};

/// Returns the name that the sender gave to an attribute of a span, or of one of its events or links.
pub(crate) fn attribute_key(field: &[u8]) -> Option<&[u8]> {
    SPAN_ATTRIBUTE_PREFIXES.iter().find_map(|prefix| field.strip_prefix(prefix.as_bytes()))
}

/// Copies of fields of a span, from before the stages.
pub(crate) struct SpanStructure {
    protected: RecordBuilder,
    /// The attributes of events and links, whose positions say to which one a value belongs.
    lists: RecordBuilder,
}

impl SpanStructure {
    pub(crate) fn of(span: &RecordBuilder) -> SpanStructure {
        let mut structure = SpanStructure { protected: RecordBuilder::new(), lists: RecordBuilder::new() };
        for (field, value) in span.iter() {
            if IDS.contains(&field) || [KIND, STATUS, DURATION].contains(&field) {
                structure.protected.push(field, value);
            } else if field.starts_with(EVENT_PREFIX) || field.starts_with(LINK_PREFIX) {
                structure.lists.push(field, value);
            }
        }
        structure
    }

    /// Undoes what a stage has done to the protected fields. If it has masked a whole list, masks each item instead.
    pub(crate) fn restore(&self, span: &mut RecordBuilder) {
        for (field, value) in self.protected.iter() {
            if span.get(field) != Some(value) {
                span.set(field, value);
            }
        }
        for (field, original) in self.lists.iter() {
            let (Value::List(items), Some(mask @ Value::Str(_))) = (original, span.get(field)) else { continue };
            let mut masked = Vec::new();
            for item in items.iter() {
                let shown = if item == Value::Null { item } else { mask };
                shown.encode(&mut masked);
            }
            span.set(field, Value::List(List::from_encoded(&masked)));
        }
    }
}
