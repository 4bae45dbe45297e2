//! Reads the fields of one event, and compares two of them.

use std::cell::RefCell;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use vigil_model::Value;
use vigil_model::limits::NESTING_MAX;

use super::compare::time_of;
use super::predicate::{is_some, some_item};
use super::text::with_text;
use crate::filter::TIME_FIELD;
use crate::list_paths::Reached;
use crate::number::Number;
use crate::{Fields, Relation};

/// Whether `relation` holds between the two fields.
pub(super) fn relate<F: Fields>(event: &F, left: &str, relation: Relation, right: &str) -> bool {
    with_field(event, left, |left| {
        with_field(event, right, |right| {
            left.zip(right).is_some_and(|(left, right)| relate_values(left, relation, right))
        })
    })
}

fn relate_values(left: Value<'_>, relation: Relation, right: Value<'_>) -> bool {
    match (relation, &left, &right) {
        (Relation::Equal, Value::List(_), _) | (Relation::Equal, _, Value::List(_)) => share_item(&left, &right),
        (_, Value::List(_), _) | (_, _, Value::List(_)) => {
            let least = extremes(left, Ordering::Less);
            let greatest = extremes(right, Ordering::Greater);
            least.iter().any(|left| greatest.iter().any(|right| holds(left, relation, right)))
        }
        _ => holds(&left, relation, &right),
    }
}

/// Returns the items that are most extreme towards `end`, by value and by text, separately for numbers, times and other
/// items. If any pair from two lists is in order, a pair of extremes is too, so not all pairs need to be tried.
fn extremes(value: Value<'_>, end: Ordering) -> Vec<Value<'_>> {
    let mut best = BTreeMap::new();
    let mut open = vec![(value, 0)];
    while let Some((item, depth)) = open.pop() {
        match item {
            Value::List(list) if depth < NESTING_MAX => open.extend(list.iter().map(|item| (item, depth + 1))),
            Value::List(_) => {}
            item if is_some(&item) => {
                let kind = (Number::of(&item).map(|number| number.to_f64().is_nan()), time_of(&item).is_some());
                let [by_order, by_text] = best.entry(kind).or_insert([item; 2]);
                if order(&item, by_order, &(text_of(&item), text_of(by_order))) == Some(end) {
                    *by_order = item;
                }
                if text_of(&item).cmp(&text_of(by_text)) == end {
                    *by_text = item;
                }
            }
            _ => {}
        }
    }
    best.into_values().flatten().collect()
}

/// Whether the two values have a text in common. Reads each item once.
fn share_item(left: &Value<'_>, right: &Value<'_>) -> bool {
    let texts = RefCell::new(BTreeSet::new());
    some_item(right, 0, &|item| {
        texts.borrow_mut().insert(text_of(item).into_owned());
        false
    });
    let mut texts = texts.into_inner();
    texts.remove("");
    some_item(left, 0, &|item| with_text(item, |text| texts.contains(text)))
}

/// Calls `test` with what a name refers to: the time, a field, or the values at that path in the event's lists.
pub(super) fn with_field<F: Fields>(event: &F, name: &str, test: impl FnOnce(Option<Value<'_>>) -> bool) -> bool {
    let field = if name == TIME_FIELD { event.event_time().map(Value::Time) } else { event.resolve(name) };
    if field.is_some() { test(field) } else { test(event.in_lists(name).as_ref().map(Reached::searched)) }
}

fn holds(left: &Value<'_>, relation: Relation, right: &Value<'_>) -> bool {
    if !is_some(left) || !is_some(right) {
        return false;
    }
    let texts = (text_of(left), text_of(right));
    match relation {
        Relation::Equal => texts.0 == texts.1,
        Relation::Less => order(left, right, &texts).is_some_and(Ordering::is_lt),
        Relation::LessOrEqual => order(left, right, &texts).is_some_and(Ordering::is_le),
    }
}

fn text_of<'v>(value: &Value<'v>) -> std::borrow::Cow<'v, str> {
    match value {
        Value::Str(text) => (*text).into(),
        other => other.to_string().into(),
    }
}

/// Compares as numbers if both are numbers, as times if both are times, otherwise as text.
fn order(left: &Value<'_>, right: &Value<'_>, texts: &(impl AsRef<str>, impl AsRef<str>)) -> Option<Ordering> {
    if let (Some(left), Some(right)) = (Number::of(left), Number::of(right)) {
        return left.compare(right);
    }
    if let Some((left, right)) = time_of(left).zip(time_of(right)) {
        return Some(left.cmp(&right));
    }
    Some(texts.0.as_ref().as_bytes().cmp(texts.1.as_ref().as_bytes()))
}
