//! Binds tests of the level, which name levels in any spelling and compare them by severity.

use vigil_model::Level;
use vigil_model::common::CommonField;

use super::{common_name, literal_name};
use crate::{Bound, Comparison, Field, FieldTest, Filter, GlobPart, Matcher, NoFields, Set};

/// Returns the filter that `level:TEST` means in a search.
pub(super) fn bound(test: &FieldTest) -> Filter {
    let mut of_names = of_names(test);
    let words = words_mut(&mut of_names);
    let has_only_levels = !words.is_empty() && words.iter().all(|word| Level::of_word(word).is_some());
    let by_name = Filter::field(&common_name(CommonField::Level), of_names);
    let is_about_presence = *test == FieldTest::Exists || Matcher::new(&by_name).matches(&NoFields);
    if has_only_levels || levels_in_range(test).is_some() || is_about_presence || by_name.has_subqueries() {
        return by_name;
    }
    // `level:>=40` and `level:~"^ERR"` mean what the sender wrote.
    by_name.or(Filter::field(&literal_name(CommonField::Level.name()), test.clone()))
}

/// Applies [`of_names`] to each test of `common(level)`.
pub(crate) fn with_level_names(filter: Filter) -> Filter {
    match filter {
        Filter::Not(inner) => with_level_names(*inner).negated(),
        Filter::And(parts) => Filter::And(parts.into_iter().map(with_level_names).collect()),
        Filter::Or(parts) => Filter::Or(parts.into_iter().map(with_level_names).collect()),
        Filter::Field { field: Field::Named(name), test } if name == common_name(CommonField::Level) => {
            Filter::field(&name, of_names(&test))
        }
        filter => filter,
    }
}

/// Returns the test in terms of the six names: `WARNING` becomes `warn`, and `>warn` becomes `in(error, fatal)`.
fn of_names(test: &FieldTest) -> FieldTest {
    if let Some(levels) = levels_in_range(test) {
        return FieldTest::In(Set::Values(levels.iter().map(|level| level.name().to_owned()).collect()));
    }
    if let FieldTest::Like(glob, _) = test
        && let [GlobPart::Text(word)] = glob.parts()
        && let Some(level) = Level::of_word(word)
    {
        return FieldTest::Exact(level.name().to_owned());
    }
    let mut test = test.clone();
    for word in words_mut(&mut test) {
        if let Some(level) = Level::of_word(word) {
            level.name().clone_into(word);
        }
    }
    test
}

/// Returns the whole words that a test looks for.
fn words_mut(test: &mut FieldTest) -> &mut [String] {
    match test {
        FieldTest::Phrase(word) | FieldTest::CasedPhrase(word) | FieldTest::Exact(word) => std::slice::from_mut(word),
        FieldTest::In(Set::Values(words)) | FieldTest::ContainsAny(Set::Values(words)) => words,
        _ => &mut [],
    }
}

/// Returns the levels that a comparison or range admits, if its bounds are levels.
pub(crate) fn levels_in_range(test: &FieldTest) -> Option<Vec<Level>> {
    let mut conditions = Vec::new();
    match test {
        FieldTest::Compare(comparison, bound) => conditions.push((*comparison, bound)),
        FieldTest::Range { low, high } if low.is_some() || high.is_some() => {
            if let Some((bound, inclusive)) = low {
                conditions.push((if *inclusive { Comparison::GreaterOrEqual } else { Comparison::Greater }, bound));
            }
            if let Some((bound, inclusive)) = high {
                conditions.push((if *inclusive { Comparison::LessOrEqual } else { Comparison::Less }, bound));
            }
        }
        _ => return None,
    }
    let mut levels = Level::ALL.to_vec();
    for (comparison, bound) in conditions {
        let Bound::Text(word) = bound else { return None };
        let bound = Level::of_word(word)?;
        levels.retain(|level| crate::eval::satisfies(level.cmp(&bound), comparison));
    }
    Some(levels)
}
