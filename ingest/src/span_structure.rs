//! Protects the fields that hold a trace together from the stages. An id may happen to look like a card number, or match
//! an operator's pattern for keys.

use vigil_model::RecordBuilder;
use vigil_traces::fields::{DURATION, IDS, KIND, STATUS};

/// A copy of the protected fields of a span.
pub(crate) struct SpanStructure(RecordBuilder);

impl SpanStructure {
    pub(crate) fn of(span: &RecordBuilder) -> SpanStructure {
        let mut copy = RecordBuilder::new();
        for field in IDS.into_iter().chain([KIND, STATUS, DURATION]) {
            if let Some(value) = span.get(field) {
                copy.push(field, value);
            }
        }
        SpanStructure(copy)
    }

    /// Undoes what a stage has done to these fields.
    pub(crate) fn restore(&self, span: &mut RecordBuilder) {
        for (field, value) in self.0.iter() {
            if span.get(field) != Some(value) {
                span.set(field, value);
            }
        }
    }
}
