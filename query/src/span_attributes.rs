//! Extends the filter of an erasure or a legal hold to the attributes of spans.
//!
//! The attribute `user.id` is a field of that name in a log event, but `span.user.id` in a span. A filter about a person
//! must find both.

use vigil_model::Timestamp;
use vigil_model::common::CommonField;

use crate::common::{Reference, parse_policy};
use crate::{Field, FieldTest, Filter, ParseError};

/// The prefixes under which a span stores its own attributes, and those of its events and links.
pub const SPAN_ATTRIBUTE_PREFIXES: [&str; 3] = ["span.", "event.", "link."];

/// Begins a stored filter with its author's scope. To earlier releases that line is a comment.
pub(crate) const SCOPE_MARK: &str = "# within the scope ";

/// Parses the stored filter of an erasure or a hold as it applies to spans.
///
/// The filter includes its author's scope, which the attributes must not widen. So the scope is tested again as written.
pub fn parse_span_filter(text: &str, now: Timestamp) -> Result<Filter, ParseError> {
    let extended = parse_policy(text, now)?.filter.with_span_attributes();
    match text.strip_prefix(SCOPE_MARK).and_then(|rest| rest.lines().next()) {
        Some(scope) => Ok(extended.and(parse_policy(scope, now)?.filter)),
        None => Ok(extended),
    }
}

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

#[cfg(test)]
mod tests {
    use vigil_model::{Class, ClassSet, RecordBuilder, Records, Value};

    use super::*;
    use crate::Permission;

    #[test]
    fn attributes_do_not_widen_the_scope_of_the_author() {
        let now = Timestamp(0);
        let author = Permission::new(ClassSet::ALL, "team:=shop\nOR team:=\"a\\nb\"", now).unwrap();
        let text = author.scope_line() + "user:=ada team:=shop";
        let erasure = Permission::with_span_attributes(ClassSet::ALL, &text, now).unwrap();
        let erases = |team_field: &str| {
            let mut fields = RecordBuilder::new();
            fields.push("span.user", Value::Str("ada"));
            fields.push(team_field, Value::Str("shop"));
            let mut records = Records::new();
            records.push(&mut fields, now, false).unwrap();
            erasure.admits(Class::Traces, &records.get(0).unwrap())
        };
        assert!(erases("team"));
        assert!(!erases("span.team"));
    }
}
