//! Translates the filter of a [`Permission`] to label matchers.
//!
//! One record holds samples of many series, so the filter cannot be applied to records. A filter without an exact
//! equivalent in matchers denies all series: an approximation would show too much as soon as it is negated.

use std::collections::BTreeSet;

use vigil_model::Class;
use vigil_promql::{LabelMatcher, METRIC_NAME, TextTest, Whole};
use vigil_query::common::{Reference, column_name};
use vigil_query::{BadPattern, Denied, Field, FieldTest, Filter, Permission, PermittedQuery, Query, Set, TimeRange};

/// The series that a caller may see. It can only be made from a [`Permission`].
#[derive(Clone, Debug)]
pub struct SeriesScope {
    matchers: Vec<LabelMatcher>,
    spans: Option<PermittedQuery>,
}

/// Why a permission admits no series.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ScopeError {
    #[error(transparent)]
    Denied(#[from] Denied),
    #[error("it does not name a label in each of its conditions")]
    NoLabel,
    #[error("`{0}` is not a label")]
    NotALabel(String),
    #[error("it tests `{0}` for something other than exact values, a prefix or presence")]
    Test(String),
    #[error("it has alternatives that are not values of one label")]
    Alternatives,
    #[error("it has too many values")]
    TooLarge(#[from] BadPattern),
}

impl SeriesScope {
    /// Returns the scope of the node's own reads, such as those of rules.
    pub fn unlimited() -> SeriesScope {
        SeriesScope::of(&Permission::everything()).expect("it has all classes and no filter")
    }

    /// Returns the series that a permission admits.
    pub fn of(permission: &Permission) -> Result<SeriesScope, ScopeError> {
        let everything = Query { time: TimeRange::ALL, filter: Filter::All, pipes: Vec::new() };
        let spans = permission.allow(everything.clone(), Class::Traces).ok();
        let permitted = permission.allow(everything, Class::Metrics)?;
        let mut scope = SeriesScope { matchers: Vec::new(), spans };
        scope.require(&permitted.query().filter, Outcome::Holds)?;
        Ok(scope)
    }

    /// Returns the matchers that every visible series passes.
    pub fn matchers(&self) -> &[LabelMatcher] {
        &self.matchers
    }

    /// Returns a query for the spans from which series may be computed, unless the caller may see none.
    pub fn spans(&self) -> Option<&PermittedQuery> {
        self.spans.as_ref()
    }

    /// Whether every series is visible.
    pub fn is_unlimited(&self) -> bool {
        self.matchers.is_empty()
    }

    /// Adds matchers that a series passes exactly if `filter` has this outcome.
    fn require(&mut self, filter: &Filter, outcome: Outcome) -> Result<(), ScopeError> {
        let filter = level_as_written(filter);
        match (filter, outcome) {
            (Filter::All, Outcome::Holds) => Ok(()),
            (Filter::Not(inner), Outcome::Holds) => self.require(inner, Outcome::Fails),
            (Filter::Not(inner), Outcome::Fails) => self.require(inner, Outcome::Holds),
            (Filter::And(parts), Outcome::Holds) | (Filter::Or(parts), Outcome::Fails) => {
                parts.iter().try_for_each(|part| self.require(part, outcome))
            }
            _ => {
                self.matchers.extend(Choice::of(filter)?.into_matchers(outcome)?);
                Ok(())
            }
        }
    }
}

/// A search binds `level:=notice` to alternatives in several fields. Of these, a series has only the label `level`.
fn level_as_written(filter: &Filter) -> &Filter {
    let Filter::Or(parts) = filter else { return filter };
    let is_binding = |test| Filter::field("level", FieldTest::clone(test)).with_common_fields() == *filter;
    match parts.get(1) {
        Some(stored @ Filter::Field { test, .. }) if is_binding(test) => stored,
        _ => filter,
    }
}

#[derive(Clone, Copy)]
enum Outcome {
    Holds,
    Fails,
}

/// The condition that a label has one of several values.
struct Choice<'a> {
    label: &'a str,
    values: Vec<LabelValue<'a>>,
}

enum LabelValue<'a> {
    Exact(&'a str),
    /// Any value with this prefix, but not the empty one.
    Prefix(&'a str),
}

impl<'a> Choice<'a> {
    fn of(filter: &'a Filter) -> Result<Choice<'a>, ScopeError> {
        match level_as_written(filter) {
            Filter::Field { field: Field::Named(label), test } => Choice::of_test(label, test),
            Filter::Or(parts) => Choice::of_alternatives(parts),
            Filter::And(_) | Filter::Not(_) => Err(ScopeError::Alternatives),
            Filter::Fields { left, .. } => Err(ScopeError::Test(left.clone())),
            Filter::All | Filter::Field { field: Field::Any, .. } => Err(ScopeError::NoLabel),
        }
    }

    fn of_alternatives(parts: &'a [Filter]) -> Result<Choice<'a>, ScopeError> {
        let (first, others) = parts.split_first().ok_or(ScopeError::NoLabel)?;
        let mut choice = Choice::of(first)?;
        for other in others {
            let mut other = Choice::of(other)?;
            if other.label != choice.label {
                return Err(ScopeError::Alternatives);
            }
            choice.values.append(&mut other.values);
        }
        Ok(choice)
    }

    fn of_test(label: &'a str, test: &'a FieldTest) -> Result<Choice<'a>, ScopeError> {
        // No series has a field such as `_time`, so a filter that excludes some of its values would exclude nothing.
        if label.starts_with('_') && label != METRIC_NAME {
            return Err(ScopeError::NotALabel(label.to_owned()));
        }
        let values = match test {
            FieldTest::Verbatim(test) => return Choice::of_test(label, test),
            FieldTest::Exact(value) => vec![LabelValue::Exact(value)],
            FieldTest::Empty => vec![LabelValue::Exact("")],
            FieldTest::ExactPrefix(prefix) => vec![LabelValue::Prefix(prefix)],
            FieldTest::Exists => vec![LabelValue::Prefix("")],
            FieldTest::In(Set::Values(values)) if !values.is_empty() => {
                values.iter().map(|value| LabelValue::Exact(value)).collect()
            }
            _ => return Err(ScopeError::Test(column_name(label).to_owned())),
        };
        Ok(Choice { label, values })
    }

    fn into_matchers(self, outcome: Outcome) -> Result<Vec<LabelMatcher>, ScopeError> {
        let test = match (&self.values[..], outcome) {
            ([LabelValue::Exact(value)], Outcome::Holds) => TextTest::Equal((*value).to_owned()),
            ([LabelValue::Exact(value)], Outcome::Fails) => TextTest::NotEqual((*value).to_owned()),
            (_, Outcome::Holds) => TextTest::Matches(self.regex()?),
            (_, Outcome::Fails) => TextTest::NotMatches(self.regex()?),
        };
        let matcher = |label: &str| LabelMatcher { label: label.to_owned(), test: test.clone() };
        Ok(self.labels(outcome).into_iter().map(matcher).collect())
    }

    /// Returns the labels to test. Matchers cannot say "the first that is set", so an exclusion
    /// applies to all names of a common field, and anything else to its own name.
    fn labels(&self, outcome: Outcome) -> Vec<&'a str> {
        let has_empty = self.values.iter().any(|value| matches!(value, LabelValue::Exact("")));
        let admits_missing = has_empty == matches!(outcome, Outcome::Holds);
        match Reference::of(self.label) {
            Reference::Stored(label) => vec![label],
            Reference::Common(field) if admits_missing => {
                field.candidates().iter().map(|candidate| candidate.name).collect::<BTreeSet<_>>().into_iter().collect()
            }
            Reference::Common(field) => vec![field.name()],
        }
    }

    fn regex(&self) -> Result<Whole, BadPattern> {
        let pattern = |value: &LabelValue<'_>| match value {
            LabelValue::Exact(value) => regex_syntax::escape(value),
            LabelValue::Prefix("") => ".+".to_owned(),
            LabelValue::Prefix(prefix) => regex_syntax::escape(prefix) + ".*",
        };
        Whole::new(&self.values.iter().map(pattern).collect::<Vec<_>>().join("|"))
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::{ClassSet, RecordBuilder, Records, Timestamp, Value};

    use super::*;

    fn permission(filter: &str) -> Permission {
        Permission::new(ClassSet::ALL, filter, Timestamp(0)).expect(filter)
    }

    fn admits_as_event(permission: &Permission, labels: &[(&str, &str)]) -> bool {
        let mut fields = RecordBuilder::new();
        for (name, value) in labels.iter().filter(|(_, value)| !value.is_empty()) {
            fields.push(name, Value::Str(value));
        }
        let mut records = Records::new();
        records.push(&mut fields, Timestamp(0), false).unwrap();
        permission.admits(Class::Metrics, &records.get(0).unwrap())
    }

    #[test]
    fn matchers_admit_the_labels_that_the_filter_admits_as_fields() {
        let values = ["", "blue", "Blue", "blue-2", "dark blue", "blue\nred", "red", "a.b", "axb"];
        for filter in [
            "",
            "team:=blue",
            "NOT team:=blue",
            "team:=blue* env:*",
            r#"team:in(blue, "a.b", "") NOT env:="""#,
            "(team:=blue) OR (team:=red* OR team:\"\")",
            "NOT (team:=blue* OR env:in(red, blue))",
            "NOT (NOT team:* OR env:=red)",
        ] {
            let permission = permission(filter);
            let scope = SeriesScope::of(&permission).expect(filter);
            for (team, env) in values.iter().flat_map(|team| values.map(|env| (*team, env))) {
                let value_of = |label: &str| if label == "team" { team } else { env };
                let is_admitted = scope.matchers().iter().all(|matcher| matcher.test.holds(value_of(&matcher.label)));
                let expected = admits_as_event(&permission, &[("team", team), ("env", env)]);
                assert_eq!(is_admitted, expected, "{filter} with team {team:?} and env {env:?}");
            }
        }
    }

    #[test]
    fn an_excluded_service_is_hidden_under_all_its_names() {
        let labels = |filter: &str| {
            let scope = SeriesScope::of(&permission(&vigil_query::common::as_search(filter))).expect(filter);
            scope.matchers().iter().map(|matcher| matcher.label.clone()).collect::<Vec<_>>()
        };
        assert_eq!(labels("service:=shop -level:=notice"), ["service", "level"]);
        assert!(labels("-service:=hr").contains(&"service_name".to_owned()));
    }

    #[test]
    fn filters_without_equivalent_matchers_are_denied() {
        for (filter, error) in [
            ("team:blue", ScopeError::Test("team".to_owned())),
            ("NOT status:>499", ScopeError::Test("status".to_owned())),
            ("team:=blue OR env:=test", ScopeError::Alternatives),
            ("NOT (team:=red env:=live)", ScopeError::Alternatives),
            ("team:=blue _time:7d", ScopeError::NotALabel("_time".to_owned())),
            ("*:=blue", ScopeError::NoLabel),
        ] {
            assert_eq!(SeriesScope::of(&permission(filter)).err(), Some(error), "{filter}");
        }
    }

    #[test]
    fn a_permission_for_other_classes_is_denied() {
        let logs = Permission::new(ClassSet::one(Class::Logs), "", Timestamp(0)).unwrap();
        assert!(matches!(SeriesScope::of(&logs), Err(ScopeError::Denied(_))));
    }
}
