//! Determines whether a rule can match at all when some of its fields never occur.

use std::collections::BTreeSet;

use vigil_query::common::SITE_FIELD;
use vigil_query::{Field, Filter, Matcher, NoFields, TIME_FIELD};

/// Returns the fields that a filter references.
pub fn field_names(filter: &Filter) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    crate::view::renamed(filter, &mut |name| {
        names.insert(name.to_owned());
        String::new()
    });
    names.remove(TIME_FIELD);
    names.remove(SITE_FIELD);
    names
}

/// Whether an event without the `missing` fields may pass the filter.
pub fn can_match(filter: &Filter, missing: &BTreeSet<String>) -> bool {
    outcome(filter, missing) != Some(false)
}

/// Returns the filter's result for every event without these fields, or `None` if it depends on the event.
fn outcome(filter: &Filter, missing: &BTreeSet<String>) -> Option<bool> {
    let joined = |parts: &[Filter], decisive: bool| {
        let outcomes: Vec<Option<bool>> = parts.iter().map(|part| outcome(part, missing)).collect();
        match outcomes.contains(&Some(decisive)) {
            true => Some(decisive),
            false => (!outcomes.contains(&None)).then_some(!decisive),
        }
    };
    match filter {
        Filter::All => Some(true),
        Filter::Not(inner) => outcome(inner, missing).map(|holds| !holds),
        Filter::And(parts) => joined(parts, false),
        Filter::Or(parts) => joined(parts, true),
        Filter::Field { field: Field::Named(name), .. } if missing.contains(name) => {
            Some(Matcher::new(filter).matches(&NoFields))
        }
        Filter::Field { .. } | Filter::Fields { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_field_that_every_match_needs_silences_a_rule() {
        let can = |condition: &str| {
            let text =
                format!("id: a\ndetection: {{a: {{a: 1}}, b: {{b: 1}}, n: {{b: null}}, condition: {condition}}}");
            let (rules, _) = crate::read("a.yml", &text);
            can_match(rules[0].source_and_filter().expect("a detection").1, &BTreeSet::from(["b".to_owned()]))
        };
        assert!(can("a") && can("a or b") && can("a and not b") && can("a and n"));
        assert!(!can("b") && !can("a and b") && !can("a and not n"));
    }
}
