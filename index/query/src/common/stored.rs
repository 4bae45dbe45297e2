//! Spells out tests of common fields as tests of stored fields.
//!
//! Holds and erasures are stored in this form. Members of earlier releases then select the same events, and no later
//! change to the common fields alters what they cover.

use std::collections::BTreeMap;

use vigil_model::common::{CommonField, LINE_KEY, PYTHON_KEY, Reading, Scale};
use vigil_model::{Level, Timestamp};

use super::{Reference, SEARCH_MARK};
use crate::{Case, Field, FieldTest, Filter, Pattern, Query, Set, parse_stored};

/// With more tests of common fields, the spelled-out form would be too long, so no time is spent on it.
const TESTS_MAX: usize = 256;

/// Returns the text in which to store a bound query without pipes.
///
/// If the spelled-out form exceeds `bytes_max` or a limit of the language, the text has `common(…)` instead. An earlier
/// release cannot parse that, so its holds keep everything and its erasures stay open.
pub fn portable_text(query: &Query, bytes_max: usize) -> String {
    let written = query.to_string() + SEARCH_MARK;
    if written.matches("common(").count() > TESTS_MAX {
        return written;
    }
    let spelled_out = Query { filter: query.filter.on_stored_fields(), ..query.clone() }.to_string() + SEARCH_MARK;
    let is_usable = spelled_out.len() <= bytes_max && parse_stored(&spelled_out, Timestamp(0)).is_ok();
    if is_usable { spelled_out } else { written }
}

impl Filter {
    /// Returns an equivalent filter with plain names. Subqueries and comparisons of two fields stay as they are.
    #[must_use]
    pub fn on_stored_fields(&self) -> Filter {
        match self {
            Filter::Not(inner) => inner.on_stored_fields().negated(),
            Filter::And(parts) => Filter::And(parts.iter().map(Filter::on_stored_fields).collect()),
            Filter::Or(parts) => Filter::Or(parts.iter().map(Filter::on_stored_fields).collect()),
            Filter::Field { field: Field::Named(name), test } if !self.has_subqueries() => match Reference::of(name) {
                Reference::Stored(name) => Filter::field(name, test.clone()),
                Reference::Common(field) => of_candidates(field, test),
            },
            Filter::All | Filter::Field { .. } | Filter::Fields { .. } => self.clone(),
        }
    }
}

/// Returns "the first candidate matches, or it does not count and the second matches, or …".
fn of_candidates(field: CommonField, test: &FieldTest) -> Filter {
    let matching = test.matching_levels();
    let mut level_tests = BTreeMap::new();
    let mut filter = Filter::field(field.name(), test.clone());
    for candidate in field.candidates().iter().rev() {
        let of = |test: &FieldTest| Filter::field(candidate.name, test.clone());
        filter = match candidate.reading {
            Reading::Any => continue,
            Reading::NotEmpty => of(test).and(of(&FieldTest::Exists)).or(of(&FieldTest::Empty).and(filter)),
            Reading::Level(scale) => {
                let (is_match, is_level) = level_tests
                    .entry(scale)
                    .or_insert_with(|| (one_of_levels(scale, &matching), one_of_levels(scale, &Level::ALL)));
                let is_single = of(&FieldTest::ValueType("list".to_owned())).negated();
                let is_readable = is_single.and(is_on_scale(candidate.name, scale));
                let counts = of(is_level).and(is_readable.clone());
                of(is_match).and(is_readable).or(counts.negated().and(filter))
            }
        };
    }
    filter
}

fn one_of_levels(scale: Scale, levels: &[Level]) -> FieldTest {
    spelled_as(scale, levels.iter().flat_map(|level| scale.spellings(*level)).collect())
}

/// Returns what a field must satisfy besides [`spelled_as`].
pub(crate) fn is_on_scale(name: &str, scale: Scale) -> Filter {
    if scale != Scale::Line {
        return Filter::All;
    }
    Filter::field(name, FieldTest::Substring(PYTHON_KEY.to_owned(), Case::Exact)).negated()
}

/// Returns a test for the values that a scale reads as one of these of its spellings.
pub(crate) fn spelled_as(scale: Scale, spellings: Vec<String>) -> FieldTest {
    let choice = spellings.join("|");
    let expression = match scale {
        Scale::Words if !spellings.is_empty() => format!(r"(?i-u)^[ \t\n\f\r]*(?:{choice})[ \t\n\f\r]*$"),
        Scale::Line if !spellings.is_empty() => format!(r"^\{{(?:[^{{]*,)?{LINE_KEY}(?:{choice})[,}}]"),
        _ => return FieldTest::In(Set::Values(spellings)),
    };
    FieldTest::Regex(Pattern::built_in(&expression).expect("levels are plain words"))
}
