//! Binds tests of the level, which name levels in any spelling and compare them by severity.

use vigil_model::Level;
use vigil_model::common::{CommonField, Reading, Scale};

use super::{STORED_LEVEL, common_name, literal_name};
use crate::{Bound, Case, Comparison, Field, FieldTest, Filter, GlobPart, Matcher, NoFields, Pipe, Set};

/// The words that stand for a whole level in a filter, besides its name. Others, such as `notice` or `emerg`, may be
/// only a part of one, and a rule or an erasure that names them must not take all of it.
const SYNONYMS: [&str; 4] = ["information", "informational", "warning", "err"];

/// Returns the filter that `level:TEST` means in a search. If it has alternatives, the common field comes first and
/// the stored one second.
pub(crate) fn bound(test: &FieldTest) -> Filter {
    let by_name = Filter::field(&common_name(CommonField::Level), of_names(test));
    let words = words(test);
    let is_name = |word: &String| Level::ALL.iter().any(|level| level.name() == word);
    let has_only_names = !words.is_empty() && words.iter().all(is_name);
    let is_about_presence = matches!(test, FieldTest::Exists | FieldTest::Empty);
    if has_only_names || levels_in_range(test).is_some() || is_about_presence || by_name.has_subqueries() {
        return by_name;
    }
    // `level:>=40` and `level:~"^ERR"` mean what the sender wrote.
    let mut alternatives = vec![by_name, as_written(STORED_LEVEL, test)];
    alternatives.extend(in_other_fields(test, &words));
    Filter::Or(alternatives)
}

/// For `severity:in(… | fields level)`, returns the same test of the stored levels, since `severity` is not normalised.
pub(super) fn in_stored_levels(name: &str, test: &FieldTest) -> Option<Filter> {
    let FieldTest::In(Set::Query(inner)) = test else { return None };
    let level = common_name(CommonField::Level);
    // Copies of nested subqueries would multiply.
    if name == level || inner.has_subqueries() {
        return None;
    }
    let mut inner = inner.clone();
    let columns = match inner.pipes.last_mut()? {
        Pipe::Fields(columns) => columns,
        Pipe::Uniq(uniq) => &mut uniq.by,
        _ => return None,
    };
    STORED_LEVEL.clone_into(columns.first_mut().filter(|column| **column == level)?);
    Some(Filter::field(name, FieldTest::In(Set::Query(inner))).and(Filter::field(name, FieldTest::Exists)))
}

/// Tests a stored field, which must have a value: the level may come from another one.
fn as_written(name: &str, test: &FieldTest) -> Filter {
    let filter = Filter::field(name, test.clone());
    if Matcher::new(&filter).matches(&NoFields) { filter.and(Filter::field(name, FieldTest::Exists)) } else { filter }
}

/// Finds words such as `notice` in any field that holds levels, if the event has the level that they belong to.
fn in_other_fields(test: &FieldTest, words: &[String]) -> Option<Filter> {
    let narrow_words = words.iter().filter(|word| whole_level(word, test).is_none());
    let levels: Vec<String> = narrow_words.filter_map(|word| Some(Level::of_word(word)?.name().to_owned())).collect();
    if levels.is_empty() {
        return None;
    }
    let has_level = Filter::field(&common_name(CommonField::Level), FieldTest::In(Set::Values(levels)));
    let fields = CommonField::Level.candidates().iter().filter(|field| field.reading == Reading::Level(Scale::Words));
    let has_word = fields.map(|field| as_written(&literal_name(field.name), test));
    Some(has_level.and(Filter::Or(has_word.collect())))
}

/// Returns the level whose name or synonym a word of this test is.
fn whole_level(word: &str, test: &FieldTest) -> Option<Level> {
    // `level:!=ERROR` excludes one spelling, as on any other field.
    let is_cased = matches!(
        test,
        FieldTest::Exact(_) | FieldTest::CasedPhrase(_) | FieldTest::In(_) | FieldTest::Like(_, Case::Exact)
    );
    let is = |known: &str| if is_cased { known == word } else { known.eq_ignore_ascii_case(word) };
    Level::of_word(word).filter(|level| is(level.name()) || SYNONYMS.into_iter().any(is))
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
    if let Some(level) = plain_glob(test).and_then(|word| whole_level(word, test)) {
        return FieldTest::Exact(level.name().to_owned());
    }
    let mut renamed = test.clone();
    for word in words_mut(&mut renamed) {
        if let Some(level) = whole_level(word, test) {
            level.name().clone_into(word);
        }
    }
    renamed
}

/// Returns the text of a pattern without wildcards, as Sigma rules have them.
fn plain_glob(test: &FieldTest) -> Option<&str> {
    let FieldTest::Like(glob, _) = test else { return None };
    if let [GlobPart::Text(word)] = glob.parts() { Some(word) } else { None }
}

/// Returns the whole words that a test looks for.
fn words(test: &FieldTest) -> Vec<String> {
    plain_glob(test).map_or_else(|| words_mut(&mut test.clone()).to_vec(), |word| vec![word.to_owned()])
}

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
