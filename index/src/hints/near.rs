//! Hints about near misses: events that spell their level differently, or whose value differs in letter case.

use std::collections::BTreeSet;

use vigil_model::roles;
use vigil_query::logql::{level_of, level_spellings};
use vigil_query::{Field, FieldTest, Filter, Pattern, PermittedQuery, Set};

use super::{Ask, newest};
use crate::plan::Plan;
use crate::row::is_reserved;

/// Number of events sampled for other spellings of a level.
const SAMPLE: usize = 20;
/// Maximum length of a filter that is shown in a hint.
const SHOWN_BYTES_MAX: usize = 200;
/// Numeric levels of syslog, and of Bunyan and Pino.
const LEVEL_NUMBERS: [(&str, &[&str]); 7] = [
    ("trace", &["10"]),
    ("debug", &["7", "20"]),
    ("info", &["6", "30"]),
    ("warn", &["4", "40"]),
    ("error", &["3", "50"]),
    ("critical", &["2"]),
    ("fatal", &["60"]),
];

/// Suggests other spellings for `level:error` if events that match the rest of the filter have `levelname:ERROR`,
/// `level:err` or `level:3`.
pub(super) fn other_levels(permitted: &PermittedQuery, ask: &mut Ask<'_>) -> Option<String> {
    let Plan { time, filter, .. } = Plan::of(permitted.query());
    let mut rest = if let Filter::And(parts) = filter { parts } else { vec![filter] };
    let level_filter = rest.remove(rest.iter().position(|part| level_words(part).is_some())?);
    let words = level_words(&level_filter)?;
    let others = roles::LEVEL.map(|field| (field, other_values(field, &level_filter, &words)));
    let tests = others.iter().filter(|(_, values)| !values.is_empty());
    let tests = tests.map(|(field, values)| Filter::field(field, FieldTest::ContainsAny(Set::Values(values.clone()))));
    let missed = tests.reduce(Filter::or)?.and(level_filter.clone().negated());
    // Try without the rest of the filter first: it may be slow to evaluate, and usually no such event exists.
    let mut rows = newest(permitted, time, missed.clone(), SAMPLE, ask)?;
    if !rows.is_empty() && !rest.is_empty() {
        let rest = rest.into_iter().filter(|part| !part.has_subqueries());
        rows = newest(permitted, time, rest.fold(missed, Filter::and), SAMPLE, ask)?;
    }
    let forms: BTreeSet<String> = rows
        .iter()
        .filter_map(|row| {
            others.iter().find_map(|(field, values)| {
                let value = row.get(field)?.to_string().to_lowercase();
                values.contains(&value).then(|| format!(" OR {field}:{value}"))
            })
        })
        .collect();
    let forms: String = forms.into_iter().collect();
    (!forms.is_empty())
        .then(|| format!("other events write this level another way; for them, too, write ({level_filter}{forms})"))
}

/// Returns the values that a filter matches, if it tests only level fields.
fn level_words(filter: &Filter) -> Option<Vec<&str>> {
    match filter {
        Filter::Or(parts) => Some(parts.iter().map(level_words).collect::<Option<Vec<_>>>()?.concat()),
        Filter::Field { field: Field::Named(name), test } if roles::LEVEL.contains(&name.as_str()) => match test {
            FieldTest::Phrase(word) | FieldTest::Exact(word) => Some(vec![word.as_str()]),
            FieldTest::In(Set::Values(words)) => Some(words.iter().map(String::as_str).collect()),
            _ => None,
        },
        _ => None,
    }
}

/// Returns the values of `field` that denote one of these levels. Values already in `level_filter` are omitted, so that the
/// index does not return all of their events again.
fn other_values(field: &str, level_filter: &Filter, words: &[&str]) -> Vec<String> {
    let numbers =
        |word: &str| LEVEL_NUMBERS.iter().find(|(level, _)| *level == level_of(word)).map(|(_, numbers)| *numbers);
    let all: BTreeSet<&str> = words
        .iter()
        .flat_map(|word| level_spellings(word).iter().chain(numbers(word).unwrap_or_default()))
        .copied()
        .collect();
    all.into_iter().filter(|value| !asks_for(level_filter, field, value)).map(str::to_owned).collect()
}

fn asks_for(filter: &Filter, field: &str, value: &str) -> bool {
    match filter {
        Filter::Or(parts) => parts.iter().any(|part| asks_for(part, field, value)),
        Filter::Field { field: Field::Named(name), test } if name == field => match test {
            FieldTest::Phrase(word) => word.eq_ignore_ascii_case(value),
            _ => level_words(filter).is_some_and(|words| words.contains(&value)),
        },
        _ => false,
    }
}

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
            let looser = Filter::Field { field, test };
            changed.push(looser.to_string());
            looser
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
