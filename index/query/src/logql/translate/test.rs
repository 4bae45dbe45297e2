//! Translates LogQL label tests into filters.

use super::{DETECTED_LEVEL, Labels, SERVICE_NAME, UNKNOWN_SERVICE, is_error_label, level, regex};
use crate::logql::ast::{LabelFilter, LabelMatcher, NumberOperator, TextTest};
use crate::{Bound, Comparison, FieldTest, Filter};

/// The fields of a label, each with a filter for the events in which it counts.
pub(super) type Fields<'a> = [(&'a str, Filter)];

/// Returns a filter for events whose first existing field among `fields` matches `test`. `missing` applies to events
/// that have none of them. `test` must not match an empty value.
pub(super) fn first_of(fields: &Fields<'_>, test: &dyn Fn(&str) -> Filter, missing: Option<Filter>) -> Filter {
    let mut rest = missing;
    for (field, counts) in fields.iter().rev() {
        let passes = test(field).and(counts.clone());
        rest = Some(match rest {
            Some(rest) => passes.or(lacks(field, counts).and(rest)),
            None => passes,
        });
    }
    rest.expect("a label has a field")
}

/// Returns a filter for events that lack the field, or in which it does not count.
fn lacks(field: &str, counts: &Filter) -> Filter {
    let empty = Filter::field(field, FieldTest::Empty);
    if *counts == Filter::All { empty } else { empty.or(counts.clone().negated()) }
}

/// Returns the disjunction of the filters.
pub(super) fn any_of(filters: impl Iterator<Item = Filter>) -> Filter {
    filters.reduce(Filter::or).unwrap_or(Filter::Or(Vec::new()))
}

pub(super) fn exists(field: &str) -> Filter {
    Filter::field(field, FieldTest::Exists)
}

/// Translates a selector matcher, or a text test after the selector.
pub(super) fn matcher(LabelMatcher { label, test }: &LabelMatcher, labels: &Labels, in_selector: bool) -> Filter {
    // Only parsers and later stages set these.
    if is_error_label(label) {
        return if test.holds("") { Filter::All } else { Filter::All.negated() };
    }
    let lookup = labels.lookup(label);
    let fields = lookup.conditions(in_selector);
    if label == DETECTED_LEVEL {
        return level::filter(test, &fields);
    }
    if label == SERVICE_NAME {
        return service(test, &fields);
    }
    match test {
        TextTest::Equal(text) => equal(text, &fields),
        TextTest::NotEqual(text) => equal(text, &fields).negated(),
        TextTest::Matches(whole) => regex::whole(whole, &fields),
        TextTest::NotMatches(whole) => regex::whole(whole, &fields).negated(),
        TextTest::Listed(list) => regex::listed(list, &fields),
        TextTest::NotListed(list) => regex::listed(list, &fields).negated(),
    }
}

/// Translates a test of the service label, which is [`UNKNOWN_SERVICE`] for events that specify no service.
fn service(test: &TextTest, fields: &Fields<'_>) -> Filter {
    let known = match test {
        TextTest::Equal(text) => equal(text, fields),
        TextTest::NotEqual(text) if text.is_empty() => return Filter::All,
        TextTest::NotEqual(text) => first_of(fields, &|field| differs(field, text), None),
        TextTest::Matches(whole) if matches!(whole.text(), ".+" | ".*") => return Filter::All,
        TextTest::Matches(whole) => regex::whole(whole, fields),
        TextTest::NotMatches(whole) => regex::whole(whole, fields).negated().and(missing(fields).negated()),
        TextTest::Listed(list) => regex::listed(list, fields),
        TextTest::NotListed(list) => regex::listed(list, fields).negated().and(missing(fields).negated()),
    };
    if test.holds(UNKNOWN_SERVICE) { known.or(missing(fields)) } else { known }
}

fn differs(field: &str, text: &str) -> Filter {
    exists(field).and(Filter::field(field, FieldTest::Exact(text.to_owned())).negated())
}

fn equal(text: &str, fields: &Fields<'_>) -> Filter {
    if text.is_empty() {
        return missing(fields);
    }
    first_of(fields, &|field| Filter::field(field, FieldTest::Exact(text.to_owned())), None)
}

/// Returns a filter for events that have none of the fields.
fn missing(fields: &Fields<'_>) -> Filter {
    fields.iter().fold(Filter::All, |all, (field, counts)| all.and(lacks(field, counts)))
}

/// Translates a label filter expression.
pub(super) fn label_filter(filter: &LabelFilter, labels: &Labels) -> Filter {
    match filter {
        LabelFilter::And(parts) => parts.iter().fold(Filter::All, |all, part| all.and(label_filter(part, labels))),
        LabelFilter::Or(parts) => any_of(parts.iter().map(|part| label_filter(part, labels))),
        LabelFilter::Text(test) => matcher(test, labels, false),
        LabelFilter::Number { label, operator, quantity } => {
            let test = |field: &str| number(*operator, quantity.value, field);
            first_of(&labels.lookup(label).conditions(false), &test, None)
        }
        LabelFilter::Ip { label, negated, range, .. } => {
            let inside = |field: &str| Filter::field(field, FieldTest::IpRange(*range));
            let test = |field: &str| if *negated { exists(field).and(inside(field).negated()) } else { inside(field) };
            first_of(&labels.lookup(label).conditions(false), &test, None)
        }
    }
}

/// Translates a numeric comparison. Non-numeric values never match, not even `!=`.
fn number(operator: NumberOperator, value: f64, field: &str) -> Filter {
    let bound = Bound::Number(value);
    let same = || Some((bound.clone(), true));
    let compare = |comparison| Filter::field(field, FieldTest::Compare(comparison, bound.clone()));
    match operator {
        NumberOperator::Equal => Filter::field(field, FieldTest::Range { low: same(), high: same() }),
        NumberOperator::NotEqual => compare(Comparison::Less).or(compare(Comparison::Greater)),
        NumberOperator::Less => compare(Comparison::Less),
        NumberOperator::LessOrEqual => compare(Comparison::LessOrEqual),
        NumberOperator::Greater => compare(Comparison::Greater),
        NumberOperator::GreaterOrEqual => compare(Comparison::GreaterOrEqual),
    }
}
