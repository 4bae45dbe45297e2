//! Hints about near misses: events whose value differs in letter case.

use vigil_query::common::column_name;
use vigil_query::{Field, FieldTest, Filter, Pattern, PermittedQuery, Set};

use super::{Ask, newest};
use crate::plan::Plan;
use crate::row::is_reserved;

/// Maximum length of a filter that is shown in a hint.
const SHOWN_BYTES_MAX: usize = 200;

/// Suggests `user:Alice` if it has matches and `user:=Alice` has none.
pub(super) fn looser_filter(permitted: &PermittedQuery, ask: &mut Ask<'_>) -> Option<String> {
    let Plan { time, filter, .. } = Plan::of(permitted.query());
    let mut changed = Vec::new();
    let looser = loosened(filter, &mut changed);
    let shown = changed.join(" and ");
    if changed.is_empty() || shown.len() > SHOWN_BYTES_MAX || looser.has_subqueries() {
        return None;
    }
    let rows = newest(permitted, time, looser, 1, ask)?;
    (!rows.is_empty()).then(|| format!("no value is exactly this, in this letter case; there are events with {shown}"))
}

/// Replaces exact matches in the filter with case-insensitive word matches. The new tests are appended to `changed`.
fn loosened(filter: Filter, changed: &mut Vec<String>) -> Filter {
    match filter {
        Filter::And(parts) => Filter::And(parts.into_iter().map(|part| loosened(part, changed)).collect()),
        Filter::Or(parts) => Filter::Or(parts.into_iter().map(|part| loosened(part, changed)).collect()),
        Filter::Field { field, test } => {
            let is_stored = !matches!(&field, Field::Named(name) if is_reserved(name));
            let Some(test) = loose_test(&test) else { return Filter::Field { field, test } };
            if !is_stored {
                return Filter::Field { field, test };
            }
            let shown = match &field {
                Field::Named(name) => Filter::field(column_name(name), test.clone()),
                Field::Any => Filter::any(test.clone()),
            };
            changed.push(shown.to_string());
            Filter::Field { field, test }
        }
        other => other,
    }
}

fn loose_test(test: &FieldTest) -> Option<FieldTest> {
    Some(match test {
        FieldTest::Exact(text) => FieldTest::Phrase(text.clone()),
        FieldTest::ExactPrefix(text) => FieldTest::Prefix(text.clone()),
        FieldTest::In(set @ Set::Values(_)) => FieldTest::ContainsAny(set.clone()),
        FieldTest::Regex(pattern) if !pattern.text().starts_with("(?i)") => {
            // Selectors anchor the regex to the whole value; strip the anchors.
            let part = pattern.text().strip_prefix("^(?:").and_then(|text| text.strip_suffix(")$"));
            FieldTest::Regex(Pattern::new(&format!("(?i){}", part.unwrap_or(pattern.text()))).ok()?)
        }
        _ => return None,
    })
}
