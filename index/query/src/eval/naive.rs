//! The reference implementation of filters: as simple as possible, and the test oracle for the fast ones.

use jiff::civil::{DateTime, Time};
use jiff::tz::Offset;
use vigil_model::limits::NESTING_MAX;
use vigil_model::{Record, Value};

use super::compare::{order, satisfies, time_of, within};
use super::fields::with_field;
use super::predicate::{Forms, values};
use super::span::type_of;
use crate::escapes::decoded_object;
use crate::number::Number;
use crate::words::{ends_word, fold, goes_on, is_decimal, splits_number, starts_word};
use crate::{Case, Field, FieldTest, Fields, Filter, GlobPart, Relation, decolorize};

impl Filter {
    /// Whether `record` matches. Scans use [`crate::Matcher`], which gives the same result much faster.
    pub fn matches(&self, record: &Record<'_>) -> bool {
        match self {
            Filter::All => true,
            Filter::Not(inner) => !inner.matches(record),
            Filter::And(parts) => parts.iter().all(|part| part.matches(record)),
            Filter::Or(parts) => parts.iter().any(|part| part.matches(record)),
            Filter::Field { field: Field::Any, test } => record.fields().any(|(_, value)| test.holds(Some(value))),
            Filter::Field { field: Field::Named(name), test } if test.is_verbatim() => test.holds(record.resolve(name)),
            Filter::Field { field: Field::Named(name), test } => with_field(record, name, |value| test.holds(value)),
            Filter::Fields { left, relation, right } => with_field(record, left, |left| {
                with_field(record, right, |right| {
                    let [left, right] = [left, right].map(|value| items(value.unwrap_or(Value::Null), 0));
                    left.iter().any(|left| right.iter().any(|right| relate(left, *relation, right)))
                })
            }),
        }
    }
}

fn relate(left: &Value<'_>, relation: Relation, right: &Value<'_>) -> bool {
    let left_text = left.to_string();
    let right_text = right.to_string();
    if left_text.is_empty() || right_text.is_empty() {
        return false;
    }
    let order = match (Number::of(left), Number::of(right), time_of(left), time_of(right)) {
        (Some(left), Some(right), _, _) => left.compare(right),
        (_, _, Some(left), Some(right)) => Some(left.cmp(&right)),
        _ => Some(left_text.cmp(&right_text)),
    };
    match relation {
        Relation::Equal => left_text == right_text,
        Relation::Less => order.is_some_and(|order| order.is_lt()),
        Relation::LessOrEqual => order.is_some_and(|order| order.is_le()),
    }
}

impl FieldTest {
    fn holds(&self, value: Option<Value<'_>>) -> bool {
        let (test, forms) = match self {
            FieldTest::Verbatim(test) => (&**test, Forms::Stored),
            test => (test, Forms::StoredOrShown),
        };
        test.holds_as_written(value, forms) || test.respelled().iter().any(|test| test.holds_as_written(value, forms))
    }

    fn holds_as_written(&self, value: Option<Value<'_>>, forms: Forms) -> bool {
        let items: Vec<Value<'_>> = value.map(|value| items(value, 0)).unwrap_or_default();
        if let FieldTest::ValueType(name) = self {
            return value.iter().chain(&items).any(|value| type_of(value) == name);
        }
        let decoded: Vec<String> = match (forms, value) {
            (Forms::StoredOrShown, Some(Value::List(_))) => items.iter().filter_map(decoded_object).collect(),
            _ => Vec::new(),
        };
        let items: Vec<Value<'_>> = items.into_iter().chain(decoded.iter().map(|text| Value::Str(text))).collect();
        let colourless: Vec<String> = match forms {
            Forms::Stored => Vec::new(),
            Forms::StoredOrShown => items.iter().filter_map(|item| decolorize(item.as_str()?)).collect(),
        };
        let all = items.into_iter().chain(colourless.iter().map(|text| Value::Str(text)));
        let full: Vec<Value<'_>> = all.filter(|item| !item.to_string().is_empty()).collect();
        match self {
            FieldTest::Exists | FieldTest::Range { low: None, high: None } => !full.is_empty(),
            FieldTest::Empty => full.is_empty(),
            FieldTest::Phrase(text) | FieldTest::CasedPhrase(text) | FieldTest::Exact(text) if text.is_empty() => {
                full.is_empty()
            }
            FieldTest::Like(glob, _) if glob.parts().is_empty() => full.is_empty(),
            FieldTest::In(set) => {
                values(set).iter().any(|text| FieldTest::Exact(text.clone()).holds_as_written(value, forms))
            }
            FieldTest::ContainsAll(set) => {
                values(set).iter().all(|text| full.iter().any(|item| contains_text(item, text, Case::Folded, WHOLE)))
            }
            test => full.iter().any(|item| test.holds_for_item(item, &item.to_string())),
        }
    }

    /// Whether the test matches a non-empty item.
    fn holds_for_item(&self, item: &Value<'_>, own: &str) -> bool {
        match self {
            FieldTest::Phrase(text) => contains_text(item, text, Case::Folded, WHOLE),
            FieldTest::Prefix(text) => contains_text(item, text, Case::Folded, MAY_GO_ON),
            FieldTest::CasedPhrase(text) => contains_text(item, text, Case::Exact, WHOLE),
            FieldTest::CasedPrefix(text) => contains_text(item, text, Case::Exact, MAY_GO_ON),
            FieldTest::Substring(text, case) => contains(own, text, *case, ANYWHERE),
            FieldTest::Regex(pattern) => pattern.regex().is_match(own),
            FieldTest::ContainsAny(set) => {
                values(set).iter().any(|text| contains_text(item, text, Case::Folded, WHOLE))
            }
            FieldTest::Sequence(texts) if matches!(item, Value::Int(_) | Value::Float(_)) || is_decimal(own) => {
                let texts: Vec<&String> = texts.iter().filter(|text| !text.is_empty()).collect();
                texts.len() < 2 && texts.iter().all(|text| contains_text(item, text, Case::Folded, WHOLE))
            }
            FieldTest::Sequence(texts) => follow_each_other(own, texts),
            FieldTest::StringRange(low, high) => low.as_str() <= own && own < high.as_str(),
            FieldTest::LengthRange(low, high) => (*low..=*high).contains(&(own.chars().count() as u64)),
            FieldTest::IpRange(range) => {
                let v4 = own.parse().map(|address: std::net::Ipv4Addr| address.to_ipv6_mapped()).ok();
                v4.or(own.parse().ok()).is_some_and(|address| (range.first..=range.last).contains(&address))
            }
            FieldTest::DayRange { from, to, offset } => {
                let since_midnight = |time: DateTime| time.time().duration_since(Time::midnight()).as_nanos();
                clock(item, *offset).is_some_and(|time| {
                    let nanos = since_midnight(time);
                    i128::from(*from) <= nanos && nanos < i128::from(*to)
                })
            }
            FieldTest::WeekRange { from, to, offset } => clock(item, *offset).is_some_and(|time| {
                let day = time.weekday().to_sunday_zero_offset();
                i16::from(*from) <= i16::from(day) && i16::from(day) <= i16::from(*to)
            }),
            FieldTest::Exact(text) => own == text,
            FieldTest::ExactPrefix(text) => own.starts_with(text.as_str()),
            FieldTest::Like(glob, case) => is_like(&chars(own, *case), glob.parts(), *case),
            FieldTest::Compare(comparison, bound) => {
                order(item, bound).is_some_and(|order| satisfies(order, *comparison))
            }
            FieldTest::Range { low, high } => within(item, low.as_ref(), high.as_ref()),
            FieldTest::Exists
            | FieldTest::Empty
            | FieldTest::In(_)
            | FieldTest::ContainsAll(_)
            | FieldTest::ValueType(_)
            | FieldTest::Verbatim(_) => unreachable!("decided on all items together"),
        }
    }
}

/// Returns the value as a local date and time in a zone that is `offset` ahead of UTC.
fn clock(value: &Value<'_>, offset: i64) -> Option<DateTime> {
    let nanos = i128::from(time_of(value)?.0) + i128::from(offset);
    let time = jiff::Timestamp::from_nanosecond(nanos).expect("some centuries around 1970");
    Some(Offset::UTC.to_datetime(time))
}

/// Flattens nested lists into their items. Any other value is a single item.
fn items(value: Value<'_>, depth: usize) -> Vec<Value<'_>> {
    match value {
        Value::List(list) if depth < NESTING_MAX => list.iter().flat_map(|item| items(item, depth + 1)).collect(),
        // Deeper than any valid record: ignored.
        Value::List(_) => Vec::new(),
        value => vec![value],
    }
}

/// Whether a phrase may match inside a word: at its start, and at its end.
type Cuts = (bool, bool);
const WHOLE: Cuts = (false, false);
const MAY_GO_ON: Cuts = (false, true);
const ANYWHERE: Cuts = (true, true);

/// Whether the text of a value contains `phrase`. A number is a single word, including its sign and decimal point.
fn contains_text(item: &Value<'_>, phrase: &str, case: Case, cuts: Cuts) -> bool {
    let text = chars(&item.to_string(), case);
    let folded = chars(phrase, case);
    match item {
        _ if phrase.is_empty() => true,
        Value::Int(_) | Value::Float(_) if cuts == WHOLE => text == folded,
        Value::Int(_) | Value::Float(_) => text.starts_with(&folded),
        Value::Str(own) if is_decimal(own) => {
            own.starts_with(phrase) && !splits_number(own, 0..phrase.len(), cuts == MAY_GO_ON)
        }
        _ => contains(&item.to_string(), phrase, case, cuts),
    }
}

/// Whether `text` contains `phrase`, subject to `case`, at the word boundaries that `cuts` requires.
fn contains(text: &str, phrase: &str, case: Case, cuts: Cuts) -> bool {
    let cuts = (cuts.0 || !starts_word(phrase), cuts.1 || !ends_word(phrase));
    let text = chars(text, case);
    let phrase = chars(phrase, case);
    (0..=text.len()).any(|start| stands_at(&text, start, &phrase, cuts))
}

/// Whether the phrases occur in the text in this order.
fn follow_each_other(text: &str, phrases: &[String]) -> bool {
    let text = chars(text, Case::Folded);
    // All positions at which the phrases so far can end.
    let mut ends: Vec<usize> = (0..=text.len()).collect();
    for phrase in phrases {
        let cuts = (!starts_word(phrase), !ends_word(phrase));
        let phrase = chars(phrase, Case::Folded);
        let stands = |start: &usize| ends.iter().any(|end| end <= start) && stands_at(&text, *start, &phrase, cuts);
        ends = (0..=text.len()).filter(stands).map(|start| start + phrase.len()).collect();
    }
    !ends.is_empty()
}

fn stands_at(text: &[char], start: usize, phrase: &[char], (cut_start, cut_end): Cuts) -> bool {
    let cuts = |c: Option<&char>| c.is_some_and(|c| goes_on(*c));
    let (before, from) = text.split_at(start);
    from.strip_prefix(phrase)
        .is_some_and(|after| (cut_start || !cuts(before.last())) && (cut_end || !cuts(after.first())))
}

/// Whether the glob parts match the whole text.
fn is_like(text: &[char], parts: &[GlobPart], case: Case) -> bool {
    match parts {
        [] => text.is_empty(),
        [GlobPart::Many, rest @ ..] => (0..=text.len()).any(|taken| is_like(&text[taken..], rest, case)),
        [GlobPart::One, rest @ ..] => !text.is_empty() && is_like(&text[1..], rest, case),
        [GlobPart::Text(part), rest @ ..] => {
            text.strip_prefix(chars(part, case).as_slice()).is_some_and(|text| is_like(text, rest, case))
        }
    }
}

fn chars(text: &str, case: Case) -> Vec<char> {
    match case {
        Case::Folded => text.chars().map(fold).collect(),
        Case::Exact => text.chars().collect(),
    }
}
