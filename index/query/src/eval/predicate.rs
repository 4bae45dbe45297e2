//! Compiles a field test for fast evaluation on many values.

use vigil_model::colours::decolorize;
use vigil_model::limits::NESTING_MAX;
use vigil_model::{Level, Value};

use super::any_of::AnyOf;
use super::compare::{order, satisfies, within};
use super::like::Like;
use super::literal::Literal;
use super::literals::{best_literals, plain_text};
use super::needle::Needle;
use super::sequence::Sequence;
use super::set::Texts;
use super::span::{has_length, is_address_in, is_in_day, is_in_week, type_of};
use super::text::with_text;
use crate::escapes::decoded_object;
use crate::{Bound, Case, Comparison, FieldTest, Glob, GlobPart, IpRange, Pattern, Set};

/// A compiled [`FieldTest`].
#[derive(Clone, Debug)]
pub(super) enum Test {
    Text(Needle),
    Cased(Literal),
    /// A regex and literals of which every match contains one. The list is empty if none are known. Further such
    /// lists follow, which are less selective.
    Regex(regex::Regex, Vec<Needle>, Vec<Vec<Needle>>),
    In(Texts),
    ContainsAll(Vec<Needle>, Items),
    ContainsAny(AnyOf),
    Sequence(Sequence),
    StringRange(String, String),
    LengthRange(u64, u64),
    IpRange(IpRange),
    ValueType(String),
    DayRange(i64, i64, i64),
    WeekRange(u8, u8, i64),
    Exact(String),
    ExactPrefix(String),
    Like(Like),
    Exists,
    Empty,
    Compare(Comparison, Bound),
    Range(Option<(Bound, bool)>, Option<(Bound, bool)>),
    /// Any of these tests. Used for letters that have several spellings.
    Some(Vec<Test>),
    Verbatim(Box<Test>),
}

/// The forms in which a text is tested.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Forms {
    Stored,
    /// Also without its terminal colours and, for an object in a list, with its escapes decoded.
    StoredOrShown,
}

/// What `contains_all` requires besides its non-empty texts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Items {
    /// Nothing, because no text was given.
    None,
    /// A non-empty value, because an empty text was given.
    Some,
}

impl Test {
    pub(super) fn new(test: &FieldTest) -> Test {
        let others = test.respelled();
        match others.is_empty() {
            true => Test::as_written(test),
            false => Test::Some([test].into_iter().chain(&others).map(Test::as_written).collect()),
        }
    }

    fn as_written(test: &FieldTest) -> Test {
        match test {
            FieldTest::Phrase(text) | FieldTest::CasedPhrase(text) | FieldTest::Exact(text) if text.is_empty() => {
                Test::Empty
            }
            FieldTest::Prefix(text) | FieldTest::CasedPrefix(text) | FieldTest::ExactPrefix(text)
                if text.is_empty() =>
            {
                Test::Exists
            }
            FieldTest::Substring(text, _) if text.is_empty() => Test::Exists,
            FieldTest::Phrase(text) => Test::Text(Needle::new(text, false)),
            FieldTest::Prefix(text) => Test::Text(Needle::new(text, true)),
            FieldTest::CasedPhrase(text) => Test::Cased(Literal::phrase(text, false)),
            FieldTest::CasedPrefix(text) => Test::Cased(Literal::phrase(text, true)),
            FieldTest::Substring(text, Case::Folded) => Test::Text(Needle::anywhere(text)),
            FieldTest::Substring(text, Case::Exact) => Test::Cased(Literal::anywhere(text)),
            FieldTest::Regex(pattern) => regex(pattern),
            FieldTest::In(set) => Test::In(Texts::new(values(set))),
            FieldTest::ContainsAll(set) => {
                let values = values(set);
                Test::ContainsAll(needles(values), if values.is_empty() { Items::None } else { Items::Some })
            }
            FieldTest::ContainsAny(set) if values(set).iter().any(String::is_empty) => Test::Exists,
            FieldTest::ContainsAny(set) => Test::ContainsAny(AnyOf::new(values(set).iter().map(String::as_str))),
            FieldTest::Sequence(texts) => Test::Sequence(Sequence::new(texts)),
            FieldTest::StringRange(low, high) => Test::StringRange(low.clone(), high.clone()),
            FieldTest::LengthRange(low, high) => Test::LengthRange(*low, *high),
            FieldTest::IpRange(range) => Test::IpRange(*range),
            FieldTest::ValueType(name) => Test::ValueType(name.clone()),
            FieldTest::DayRange { from, to, offset } => Test::DayRange(*from, *to, *offset),
            FieldTest::WeekRange { from, to, offset } => Test::WeekRange(*from, *to, *offset),
            FieldTest::Exact(text) => Test::Exact(text.clone()),
            FieldTest::ExactPrefix(text) => Test::ExactPrefix(text.clone()),
            FieldTest::Like(glob, case) => like(glob, *case),
            FieldTest::Exists | FieldTest::Range { low: None, high: None } => Test::Exists,
            FieldTest::Empty => Test::Empty,
            FieldTest::Verbatim(test) => Test::Verbatim(Box::new(Test::new(test))),
            FieldTest::Compare(comparison, bound) => Test::Compare(*comparison, bound.clone()),
            FieldTest::Range { low, high } => Test::Range(low.clone(), high.clone()),
        }
    }

    /// Whether any field of a record with these bytes may match. No false negatives.
    #[inline]
    pub(super) fn may_hold_among(&self, bytes: &[u8]) -> bool {
        match self {
            Test::Text(needle) => needle.may_be_among(bytes),
            Test::Cased(literal) => literal.may_be_among(bytes),
            Test::Regex(_, needles, _) => needles.is_empty() || needles.iter().any(|needle| needle.may_be_among(bytes)),
            Test::ContainsAll(needles, _) => needles.iter().all(|needle| needle.may_be_among(bytes)),
            Test::ContainsAny(any) => any.may_be_among(bytes),
            Test::Sequence(sequence) => sequence.may_be_among(bytes),
            Test::Verbatim(test) => test.may_hold_among(bytes),
            Test::Like(like) => like.may_be_among(bytes),
            Test::Some(tests) => tests.iter().any(|test| test.may_hold_among(bytes)),
            _ => true,
        }
    }

    /// Returns prefilter literals for [`Prefilters`](super::prefilters::Prefilters): one of them occurs in the bytes of every record
    /// with a matching field.
    pub(super) fn prefilters(&self) -> Option<Vec<&str>> {
        match self {
            Test::Verbatim(test) => test.prefilters(),
            Test::Text(needle) => Some(vec![needle.prefilter()?]),
            Test::ContainsAny(any) => any.needles().iter().map(Needle::prefilter).collect(),
            Test::ContainsAll(needles, _) => Some(vec![needles.iter().find_map(Needle::prefilter)?]),
            Test::Regex(_, needles, _) if !needles.is_empty() => needles.iter().map(Needle::prefilter).collect(),
            Test::Some(tests) => {
                let all: Option<Vec<Vec<&str>>> = tests.iter().map(Test::prefilters).collect();
                Some(all?.concat())
            }
            _ => None,
        }
    }

    /// Rough evaluation cost, used only for ordering.
    pub(super) fn cost(&self) -> u32 {
        match self {
            Test::Regex(..) | Test::Sequence(_) => 3,
            Test::Text(_) | Test::Cased(_) | Test::Like(_) | Test::IpRange(_) => 2,
            Test::ContainsAll(needles, _) => 1 + needles.len() as u32,
            Test::ContainsAny(any) => 1 + any.needles().len() as u32,
            Test::Some(tests) => tests.iter().map(Test::cost).sum(),
            Test::Verbatim(test) => test.cost(),
            _ => 1,
        }
    }

    #[inline]
    pub(super) fn holds_of(&self, value: Option<Value<'_>>) -> bool {
        match value {
            Some(value) => self.holds(&value),
            None => self.holds_of_empty(),
        }
    }

    /// Whether an existing field matches.
    #[inline]
    pub(super) fn holds(&self, value: &Value<'_>) -> bool {
        self.holds_in(value, Forms::StoredOrShown)
    }

    #[inline]
    fn holds_in(&self, value: &Value<'_>, forms: Forms) -> bool {
        match self {
            Test::Verbatim(test) => test.holds_in(value, Forms::Stored),
            Test::Empty => !is_some(value),
            Test::Exists => is_some(value),
            Test::In(texts) => some_form(value, forms, |item| texts.has(item)) || (texts.has_empty && !is_some(value)),
            Test::ContainsAll(needles, items) => {
                (*items == Items::None || is_some(value))
                    && needles.iter().all(|needle| some_form(value, forms, |item| needle.is_in(item)))
            }
            // Nested lists are flattened into their items, and add nothing to the test of the outer list.
            Test::Some(tests) => tests.iter().any(|test| test.holds_in(value, forms)),
            Test::ValueType(name) => type_of(value) == name || some_item(value, 0, &|item| type_of(item) == name),
            _ => some_form(value, forms, |item| self.holds_for_item(item)),
        }
    }

    /// Whether a missing field matches.
    fn holds_of_empty(&self) -> bool {
        match self {
            Test::Empty | Test::ContainsAll(_, Items::None) => true,
            Test::Verbatim(test) => test.holds_of_empty(),
            Test::In(texts) => texts.has_empty,
            Test::Some(tests) => tests.iter().any(Test::holds_of_empty),
            _ => false,
        }
    }

    #[inline]
    fn holds_for_item(&self, item: &Value<'_>) -> bool {
        match self {
            Test::Text(needle) => needle.is_in(item),
            Test::Cased(literal) => literal.is_in(item),
            Test::Regex(regex, ..) => with_text(item, |own| !own.is_empty() && regex.is_match(own)),
            Test::ContainsAny(any) => any.is_in(item),
            Test::Sequence(sequence) => is_not_empty(item) && sequence.is_in(item),
            Test::StringRange(low, high) => with_text(item, |own| {
                !own.is_empty() && low.as_bytes() <= own.as_bytes() && own.as_bytes() < high.as_bytes()
            }),
            Test::LengthRange(low, high) => has_length(item, *low, *high),
            Test::IpRange(range) => is_address_in(item, range),
            Test::DayRange(from, to, offset) => is_in_day(item, *from, *to, *offset),
            Test::WeekRange(from, to, offset) => is_in_week(item, *from, *to, *offset),
            Test::Exact(text) => with_text(item, |own| own == text),
            Test::ExactPrefix(text) => with_text(item, |own| own.starts_with(text.as_str())),
            Test::Like(like) => like.is(item),
            Test::Compare(comparison, bound) => order(item, bound).is_some_and(|order| satisfies(order, *comparison)),
            Test::Range(low, high) => within(item, low.as_ref(), high.as_ref()),
            Test::Exists
            | Test::Empty
            | Test::In(_)
            | Test::ContainsAll(..)
            | Test::ValueType(_)
            | Test::Some(_)
            | Test::Verbatim(_) => {
                unreachable!("decided on all items together")
            }
        }
    }
}

impl FieldTest {
    /// Returns the levels whose names match.
    pub fn matching_levels(&self) -> Vec<Level> {
        let test = Test::new(self);
        Level::ALL.into_iter().filter(|level| test.holds(&Value::Str(level.name()))).collect()
    }
}

/// Whether an item satisfies `holds` in one of the forms.
#[inline]
fn some_form(value: &Value<'_>, forms: Forms, holds: impl Fn(&Value<'_>) -> bool) -> bool {
    let holds_as_shown = |item: &Value<'_>| {
        let shown = item.as_str().and_then(decolorize);
        shown.is_some_and(|shown| !shown.is_empty() && holds(&Value::Str(&shown)))
    };
    let holds_as_decoded = |item: &Value<'_>| {
        decoded_object(item).is_some_and(|text| holds(&Value::Str(&text)) || holds_as_shown(&Value::Str(&text)))
    };
    let is_list = matches!(value, Value::List(_));
    some_item(value, 0, &|item| {
        holds(item) || forms == Forms::StoredOrShown && (holds_as_shown(item) || is_list && holds_as_decoded(item))
    })
}

/// Compiles a glob, using a simpler equivalent test where there is one.
fn like(glob: &Glob, case: Case) -> Test {
    match (glob.parts(), case) {
        ([], _) => Test::Empty,
        ([GlobPart::Many], _) => Test::Exists,
        ([GlobPart::Many, GlobPart::Text(text), GlobPart::Many], Case::Folded) => Test::Text(Needle::anywhere(text)),
        ([GlobPart::Many, GlobPart::Text(text), GlobPart::Many], Case::Exact) => Test::Cased(Literal::anywhere(text)),
        _ => Test::Like(Like::new(glob, case)),
    }
}

/// Compiles a regex, as a search for a text if it is no more than that.
fn regex(pattern: &Pattern) -> Test {
    if let Some(text) = plain_text(pattern) {
        return Test::Cased(Literal::anywhere(&text));
    }
    let needles = |texts: Vec<String>| texts.iter().map(|text| Needle::anywhere(text)).collect();
    let mut conditions = best_literals(pattern).into_iter().map(needles);
    let best = conditions.next().unwrap_or_default();
    Test::Regex(pattern.regex().clone(), best, conditions.collect())
}

/// Returns the texts of a set. An unresolved subquery has none.
pub(super) fn values(set: &Set) -> &[String] {
    match set {
        Set::Values(values) => values,
        Set::Query(_) => &[],
    }
}

fn needles(values: &[String]) -> Vec<Needle> {
    values.iter().filter(|text| !text.is_empty()).map(|text| Needle::new(text, false)).collect()
}

/// Whether the value, or any item of a list, satisfies `holds`. Lists nested deeper than in any valid record are
/// ignored.
#[inline]
pub(super) fn some_item(value: &Value<'_>, depth: usize, holds: &impl Fn(&Value<'_>) -> bool) -> bool {
    match value {
        Value::List(_) if depth >= NESTING_MAX => false,
        Value::List(list) => list.iter().any(|item| some_item(&item, depth + 1, holds)),
        value => holds(value),
    }
}

#[inline]
pub(super) fn is_some(value: &Value<'_>) -> bool {
    some_item(value, 0, &is_not_empty)
}

fn is_not_empty(item: &Value<'_>) -> bool {
    match item {
        Value::Null => false,
        Value::Str(text) => !text.is_empty(),
        Value::Bytes(bytes) => !bytes.is_empty(),
        Value::Bool(_) | Value::Int(_) | Value::Float(_) | Value::Time(_) | Value::List(_) => true,
    }
}
