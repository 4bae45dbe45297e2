//! Evaluates VQL filters from the settings on events that are not in the log yet.

use vigil_model::Timestamp;
use vigil_model::tree::{Fault, Place};
use vigil_query::common::{SITE_WARNING, parse_policy};
use vigil_query::{Field, Filter, Matcher, ParseError, Query};

use crate::fields::OWN_NAMES;
use crate::stage::Event;

/// A compiled filter.
#[derive(Debug)]
pub(crate) struct Condition {
    matcher: Matcher,
    tests_site: bool,
}

/// Why a text is not a condition.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConditionError {
    /// The lines after the first mark the position in `text`.
    #[error("not a filter\n{}", source.render(text))]
    Syntax { text: String, source: ParseError },
    #[error("pipes are not allowed here; remove `|` and everything after it")]
    Pipes,
    #[error("subqueries are not allowed here; remove the subquery")]
    Subquery,
    #[error("relative times are not allowed here; write a fixed date, or remove the time filter")]
    RelativeTime,
    #[error("`{0}` is not available before an event is stored; remove it")]
    StoredField(String),
}

impl Condition {
    /// Parses a filter.
    pub(crate) fn read(text: &str) -> Result<Condition, ConditionError> {
        let syntax = |source| ConditionError::Syntax { text: text.to_owned(), source };
        let query = parse_policy(text, Timestamp(0)).map_err(syntax)?;
        if !query.pipes.is_empty() {
            return Err(ConditionError::Pipes);
        }
        if query.has_subqueries() {
            return Err(ConditionError::Subquery);
        }
        if is_relative(text, &query) {
            return Err(ConditionError::RelativeTime);
        }
        if let Some(name) = own_name(&query.filter) {
            return Err(ConditionError::StoredField(name.to_owned()));
        }
        Ok(Condition { matcher: Matcher::for_query(&query), tests_site: query.filter.tests_site() })
    }

    /// Returns a warning if the filter of the stage at `at` may not mean what its author expects.
    pub(crate) fn warning(&self, stage: &str, at: Place) -> Option<Fault> {
        self.tests_site.then(|| Fault { at, message: format!("{stage}: {SITE_WARNING}") })
    }

    /// Whether the event matches.
    pub(crate) fn holds(&self, event: &Event<'_>) -> bool {
        self.matcher.matches(event)
    }
}

/// Whether the filter depends on the current time. A shift of one nanosecond detects that and cannot saturate.
fn is_relative(text: &str, query: &Query) -> bool {
    parse_policy(text, Timestamp(-1)).as_ref() != Ok(query)
}

/// Returns the first referenced field that only stored events have.
fn own_name(filter: &Filter) -> Option<&str> {
    let own = |name: &String| name != "_time" && OWN_NAMES.contains(&name.as_str());
    match filter {
        Filter::All => None,
        Filter::Not(inner) => own_name(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().find_map(own_name),
        Filter::Field { field: Field::Any, .. } => None,
        Filter::Field { field: Field::Named(name), .. } => own(name).then_some(name),
        Filter::Fields { left, right, .. } => [left, right].into_iter().find(|name| own(name)).map(String::as_str),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::Condition;

    #[test]
    fn unsupported_conditions_are_refused() {
        let texts = [
            "level:",
            "* | limit 5",
            "a:in(error | fields b)",
            "_time:5m",
            "a NOT _time:>now-2h",
            "x OR _class:data",
            "a:eq_field(_id)",
        ];
        let output: String = texts.iter().map(|text| format!("{}\n", Condition::read(text).expect_err(text))).collect();
        expect![[r#"
            not a filter
            error: a value is missing after `level:`
            1 | level:
              | ^^^^^^
              = hint: write field:* for events that have the field
            pipes are not allowed here; remove `|` and everything after it
            subqueries are not allowed here; remove the subquery
            relative times are not allowed here; write a fixed date, or remove the time filter
            relative times are not allowed here; write a fixed date, or remove the time filter
            `_class` is not available before an event is stored; remove it
            `_id` is not available before an event is stored; remove it
        "#]]
        .assert_eq(&output);
        for text in ["*", "level:debug AND service:chatty", "_time:>2026-08-01", "_time:day_range[08:00, 18:00)"] {
            Condition::read(text).expect(text);
        }
    }
}
