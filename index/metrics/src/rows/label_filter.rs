//! The part of a VQL filter that the labels of a series decide.
//!
//! A test that needs more than labels is taken to hold, so the result admits every series of which the whole filter
//! may match a sample.

use vigil_model::{Class, Record};
use vigil_promql::{Label, METRIC_NAME};
use vigil_query::{Field, FieldTest, Filter, Matcher, Permission, Query, TIME_FIELD, TimeRange};

use super::{COUNT_FIELD, ORIGIN_FIELD, SUM_FIELD};
use crate::SeriesKey;
use crate::format::{self, Entry};
use crate::row::{SampleRow, VALUE_FIELD};

/// The characters that occur in the text of a number, with `NaN` and `inf`.
const NUMBER_CHARACTERS: &str = "0123456789+-.eEnNaAiIfF";

/// A condition on the labels of a series.
#[derive(Clone, Debug)]
pub struct LabelFilter {
    filter: Filter,
    matcher: Matcher,
}

/// Whether a test cannot be decided from labels.
type IsOpen<'a> = &'a dyn Fn(&Field, Option<&FieldTest>) -> bool;

impl LabelFilter {
    /// For a query, in which a word without a field may also match the value of a sample.
    pub fn of_query(filter: &Filter) -> LabelFilter {
        LabelFilter::new(filter, &|field, test| match field {
            Field::Named(name) => !is_label(name),
            Field::Any => test.is_none_or(may_match_number),
        })
    }

    /// For a legal hold or a keep rule, whose words are searched for in labels only.
    pub fn of_guard(guard: &Permission) -> LabelFilter {
        let everything = Query { time: TimeRange::ALL, filter: Filter::All, pipes: Vec::new() };
        let permitted = guard.allow(everything, Class::Metrics);
        LabelFilter::of_subject(permitted.as_ref().map_or(&Filter::All, |permitted| &permitted.query().filter))
    }

    /// For a report on a person, whose number or address is searched for in labels only, and not in every sample.
    pub fn of_subject(filter: &Filter) -> LabelFilter {
        LabelFilter::new(filter, &|field, _| matches!(field, Field::Named(name) if !is_label(name)))
    }

    /// For an erasure, which sees no values: erasing the customer 4711 must not erase a counter that passes 4711.
    pub(crate) fn of_erasure(filter: &Filter) -> LabelFilter {
        LabelFilter::new(filter, &|field, _| matches!(field, Field::Named(name) if name == TIME_FIELD))
    }

    fn new(filter: &Filter, is_open: IsOpen<'_>) -> LabelFilter {
        let filter = relaxed(filter, is_open);
        LabelFilter { matcher: Matcher::new(&filter), filter }
    }

    /// Returns a filter for the index, which the record of every admitted definition matches.
    pub fn for_definitions(&self) -> Filter {
        // The record has the origin under another name.
        let is_origin =
            |field: &Field, _: Option<&FieldTest>| matches!(field, Field::Named(name) if name == ORIGIN_FIELD);
        Filter::field(METRIC_NAME, FieldTest::Exists).and(relaxed(&self.filter, &is_origin))
    }

    pub(crate) fn filter(&self) -> &Filter {
        &self.filter
    }

    /// Whether a record is the definition of an admitted series.
    pub fn admits_definition(&self, record: &Record<'_>) -> bool {
        format::is_definition(record)
            && matches!(format::decode(record), Ok(Entry::Definition(it)) if self.admits_series(it.key(), it.origin))
    }

    pub(crate) fn admits_series(&self, key: SeriesKey<'_>, origin: &str) -> bool {
        self.filter == Filter::All || self.admits(&LabelFilter::fields_of(key, origin))
    }

    pub(crate) fn admits(&self, labels: &[Label<'_>]) -> bool {
        self.matcher.matches(&SampleRow { labels, time: 0, value: None })
    }

    /// Returns the fields that all rows of a series share.
    pub(crate) fn fields_of<'a>(key: SeriesKey<'a>, origin: &'a str) -> Vec<Label<'a>> {
        let mut labels: Vec<Label<'a>> = key.labels().collect();
        if !origin.is_empty() {
            labels.push((ORIGIN_FIELD, origin));
        }
        labels
    }
}

/// Whether a filter names a field that holds the value of a sample.
pub fn tests_values(filter: &Filter) -> bool {
    let is_value = |name: &str| [VALUE_FIELD, COUNT_FIELD, SUM_FIELD].contains(&name);
    has_open_test(filter, &|field, _| matches!(field, Field::Named(name) if is_value(name)))
}

/// Whether a field has the same value in all rows of a series.
fn is_label(name: &str) -> bool {
    !name.starts_with('_') || name == METRIC_NAME || name == ORIGIN_FIELD
}

fn may_match_number(test: &FieldTest) -> bool {
    match test {
        FieldTest::Phrase(text)
        | FieldTest::Prefix(text)
        | FieldTest::CasedPhrase(text)
        | FieldTest::CasedPrefix(text)
        | FieldTest::Substring(text, _)
        | FieldTest::Exact(text)
        | FieldTest::ExactPrefix(text) => {
            !text.chars().any(|character| character.is_alphabetic() && !NUMBER_CHARACTERS.contains(character))
        }
        FieldTest::Verbatim(test) => may_match_number(test),
        _ => true,
    }
}

/// Returns a filter without open tests that holds whenever `filter` does.
fn relaxed(filter: &Filter, is_open: IsOpen<'_>) -> Filter {
    match filter {
        Filter::And(parts) => parts.iter().map(|part| relaxed(part, is_open)).fold(Filter::All, Filter::and),
        Filter::Or(parts) if !parts.is_empty() => {
            parts.iter().map(|part| relaxed(part, is_open)).reduce(Filter::or).unwrap_or(Filter::All)
        }
        _ if has_open_test(filter, is_open) => Filter::All,
        _ => filter.clone(),
    }
}

fn has_open_test(filter: &Filter, is_open: IsOpen<'_>) -> bool {
    match filter {
        Filter::All => false,
        Filter::Not(inner) => has_open_test(inner, is_open),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(|part| has_open_test(part, is_open)),
        Filter::Field { field, test } => is_open(field, Some(test)),
        Filter::Fields { left, right, .. } => {
            [left, right].into_iter().any(|name| is_open(&Field::Named(name.clone()), None))
        }
    }
}
