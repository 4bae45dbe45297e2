//! Policies: the stored filters that grant access, keep, drop or delete.
//!
//! An upgrade may correct a search, but must not give a policy a new meaning. Its text therefore records what it means:
//!
//! | text | common fields | without colours, and with objects decoded | paths into lists |
//! |---|---|---|---|
//! | inside `search(…)` | yes | yes | yes |
//! | before [`SEARCH_MARK`] | spelled out | yes | yes |
//! | before [`COLOURS_MARK`] alone | spelled out | yes | no |
//! | any other | no | no | no |
//!
//! Earlier releases refuse `search(…)`. Filters of different meanings can be joined, as a user's grants are.

use std::collections::BTreeSet;

use vigil_model::Timestamp;
use vigil_model::common::CommonField;

use super::Reference;
use crate::columns::each_field;
use crate::parse::parse_tests_as;
use crate::{Field, FieldTest, Filter, Matcher, NoFields, ParseError, Query, TIME_FIELD, parse_stored};

/// Ends the filter of a hold or an erasure that covers what a search shows.
pub const SEARCH_MARK: &str = "\n# also inside lists\n# with or without colours";
/// The end of [`SEARCH_MARK`], which is all that `375b0c6` writes and reads. To earlier releases it is a comment.
const COLOURS_MARK: &str = "\n# with or without colours";
/// Precedes a condition with which earlier releases spare the events whose lists they cannot read. This one ignores it.
const GUARD_MARK: &str = "\n# only for releases that follow no lists\n";
/// What [`as_search`] puts around a filter. The line break ends a comment, and no person writes this form.
const WRAPPER: [&str; 2] = ["search(\t", "\t\n\t)"];

/// What the tests outside `search(…)` can see.
#[derive(Clone, Copy)]
pub(crate) enum Meaning {
    Search,
    OutsideLists,
    Verbatim,
}

/// Parses the filter of a token, group, hold, erasure, retention rule or pipeline.
pub fn parse_policy(text: &str, now: Timestamp) -> Result<Query, ParseError> {
    let meaning = match text {
        _ if text.ends_with(SEARCH_MARK) => Meaning::Search,
        _ if text.ends_with(COLOURS_MARK) => Meaning::OutsideLists,
        _ => Meaning::Verbatim,
    };
    parse_tests_as(meaning, without_guard(text), now)
}

/// What a policy does to the events that it selects.
#[derive(Clone, Copy)]
pub enum Effect {
    Keeps,
    Erases,
}

/// Extends the text of `query`, which ends in [`SEARCH_MARK`], so that an earlier release destroys no event in doubt.
pub fn guarded(policy: String, query: &Query, effect: Effect) -> String {
    let Some((filter, doubtful)) = policy.strip_suffix(SEARCH_MARK).zip(query.unfollowed_events()) else {
        return policy;
    };
    match effect {
        Effect::Keeps => format!("{filter}{GUARD_MARK}OR ({doubtful}){SEARCH_MARK}"),
        Effect::Erases => format!("({filter}){GUARD_MARK}NOT ({doubtful}){SEARCH_MARK}"),
    }
}

fn without_guard(policy: &str) -> &str {
    policy.strip_suffix(SEARCH_MARK).and_then(|text| text.rsplit_once(GUARD_MARK)).map_or(policy, |(filter, _)| filter)
}

/// Returns the text of a policy that selects what a search for `written` finds. A text that is no filter stays as it is,
/// for its reader to refuse.
pub fn as_search(written: &str) -> String {
    let [open, close] = WRAPPER;
    let wrapped = format!("{open}{written}{close}");
    let is_filter = [written, &wrapped].iter().all(|text| parse_stored(text, Timestamp(0)).is_ok());
    if is_filter { wrapped } else { written.to_owned() }
}

/// Returns a policy without the record of its meaning.
pub fn as_written(policy: &str) -> String {
    let policy = without_guard(policy);
    let unmarked = [SEARCH_MARK, COLOURS_MARK].iter().find_map(|mark| policy.strip_suffix(mark));
    let [open, close] = WRAPPER;
    unmarked.unwrap_or(policy).replace(open, "").replace(close, "")
}

/// Returns a text by which to tell whether two policies select the same events, apart from terminal colours.
pub fn comparable(policy: &str) -> String {
    let written = as_written(policy);
    if possible_difference(&written).is_some() { policy.to_owned() } else { written }
}

/// Like [`difference_from_search`], and also names a path, which differs only for events that have a list there.
pub fn possible_difference(policy: &str) -> Option<String> {
    difference_from_search(policy).or_else(|| Some(format!("`{}` does not lead into lists", unfollowed_path(policy)?)))
}

/// Returns a dotted name that a search would follow into lists, but this policy does not.
fn unfollowed_path(policy: &str) -> Option<String> {
    fn find(filter: Filter) -> Option<String> {
        match filter {
            Filter::Not(inner) => find(*inner),
            Filter::And(parts) | Filter::Or(parts) => parts.into_iter().find_map(find),
            Filter::Field { field: Field::Named(name), test } if test.is_verbatim() && name.contains('.') => Some(name),
            _ => None,
        }
    }
    find(parse_policy(policy, Timestamp(0)).ok()?.filter)
}

/// Says which names are stored fields in a policy, but common fields in a search. `None` if there are none.
pub fn difference_from_search(policy: &str) -> Option<String> {
    let mut fields = BTreeSet::new();
    let mut filter = parse_stored(policy, Timestamp(0)).ok()?.filter;
    each_field(&mut filter, &mut |name| fields.extend(CommonField::named(name)));
    let describe = |field: CommonField| {
        let name = field.name();
        let other = field.candidates().iter().find(|candidate| candidate.name != name)?.name;
        Some(format!("`{name}` is only the stored field of that name, while a search also reads `{other}` and others"))
    };
    let differences: Vec<String> = fields.into_iter().filter_map(describe).collect();
    (!differences.is_empty()).then(|| differences.join(", and "))
}

impl Meaning {
    /// Returns the filter with each of its tests in this meaning.
    pub(crate) fn apply(self, filter: Filter) -> Filter {
        let each = |parts: Vec<Filter>| parts.into_iter().map(|part| self.apply(part)).collect();
        match filter {
            _ if matches!(self, Meaning::Search) => filter,
            Filter::Not(inner) => Filter::Not(Box::new(self.apply(*inner))),
            Filter::And(parts) => Filter::And(each(parts)),
            Filter::Or(parts) => Filter::Or(each(parts)),
            Filter::Fields { ref left, ref right, .. } => {
                let paths = [left, right].into_iter().filter(|name| name.contains('.'));
                paths.map(|path| verbatim(path, FieldTest::Exists)).fold(filter.clone(), Filter::and)
            }
            _ if filter.has_subqueries() => filter,
            Filter::All => filter,
            Filter::Field { field, test } => self.apply_to_test(field, test),
        }
    }

    fn apply_to_test(self, field: Field, test: FieldTest) -> Filter {
        let is_derived = |name: &str| name == TIME_FIELD || matches!(Reference::of(name), Reference::Common(_));
        match (self, &field) {
            (_, Field::Named(name)) if is_derived(name) => Filter::Field { field, test },
            (Meaning::Verbatim, _) => Filter::Field { field, test: FieldTest::Verbatim(Box::new(test)) },
            (Meaning::OutsideLists, Field::Named(name)) if name.contains('.') => outside_lists(name, test),
            _ => Filter::Field { field, test },
        }
    }
}

/// A stored field wins over a path, so only the result for a missing field needs to be pinned.
fn outside_lists(name: &str, test: FieldTest) -> Filter {
    if matches!(test, FieldTest::Exists | FieldTest::Empty | FieldTest::ValueType(_)) {
        return verbatim(name, test);
    }
    let filter = Filter::field(name, test);
    if Matcher::new(&filter).matches(&NoFields) {
        filter.or(verbatim(name, FieldTest::Empty))
    } else {
        filter.and(verbatim(name, FieldTest::Exists))
    }
}

fn verbatim(name: &str, test: FieldTest) -> Filter {
    Filter::field(name, FieldTest::Verbatim(Box::new(test)))
}
