//! Extends the filter of an erasure or a legal hold to the attributes of spans.
//!
//! The attribute `user.id` is a field of that name in a log event, but `span.user.id` in a span. A filter about a person
//! must find both.

use vigil_model::common::CommonField;

use crate::common::Reference;
use crate::{Field, FieldTest, Filter};

/// The prefixes under which a span stores its own attributes, and those of its events and links.
pub const SPAN_ATTRIBUTE_PREFIXES: [&str; 3] = ["span.", "event.", "link."];

impl Filter {
    /// Returns a filter for spans in which a field's name also refers to the attributes of that name.
    #[must_use]
    pub fn with_span_attributes(&self) -> Filter {
        match self {
            Filter::Not(inner) => inner.with_span_attributes().negated(),
            Filter::And(parts) => Filter::And(parts.iter().map(Filter::with_span_attributes).collect()),
            Filter::Or(parts) => Filter::Or(parts.iter().map(Filter::with_span_attributes).collect()),
            Filter::Field { field: Field::Named(name), test } if is_attribute(name) => in_any_place(name, test),
            Filter::All | Filter::Field { .. } | Filter::Fields { .. } => self.clone(),
        }
    }
}

/// Common fields describe the span itself. Other members get them spelled out, which must mean the same.
fn is_attribute(name: &str) -> bool {
    let is_read_by = |field: &CommonField| field.name() == name || field.candidates().iter().any(|it| it.name == name);
    !name.starts_with('_') && Reference::of(name) == Reference::Stored(name) && !CommonField::ALL.iter().any(is_read_by)
}

/// Some tests pass for a missing field. It counts as missing only if it is in none of the places.
fn in_any_place(name: &str, test: &FieldTest) -> Filter {
    let exists = |field: &str| Filter::field(field, FieldTest::Exists);
    let passes = |field: &str| Filter::field(field, test.clone());
    let attributes = SPAN_ATTRIBUTE_PREFIXES.map(|prefix| format!("{prefix}{name}"));
    let has_no_attribute = Filter::Or(attributes.iter().map(|field| exists(field)).collect()).negated();
    let as_written = passes(name).and(exists(name).or(has_no_attribute));
    attributes.iter().map(|field| passes(field).and(exists(field))).fold(as_written, Filter::or)
}
