//! Paths into lists of objects, such as `target.id` in `{"target":[{"id":"a"},{"id":"b"}]}`.
//!
//! An object in a list is stored as its JSON text, so these values are found when an event is read. A stored field of
//! the same name wins.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use vigil_model::limits::{FIELD_NAME_BYTES_MAX, NESTING_MAX};
use vigil_model::{List, Value};

use crate::common::Reference;
use crate::escapes::decoded_object;
use crate::{Case, Field, FieldTest, Filter, Pipe, Query};

/// The values at a path, of which there is at least one.
#[derive(Debug)]
pub struct Reached(Vec<u8>);

impl Reached {
    /// Returns the only value, or a list of all.
    pub fn value(&self) -> Value<'_> {
        let list = List::from_encoded(&self.0);
        let mut items = list.iter();
        match (items.next(), items.next()) {
            (Some(only), None) => only,
            _ => Value::List(list),
        }
    }

    /// Like [`Reached::value`], for a filter. An object with escapes stays in a list, because only there is it decoded.
    pub fn searched(&self) -> Value<'_> {
        let value = self.value();
        if decoded_object(&value).is_some() { Value::List(List::from_encoded(&self.0)) } else { value }
    }
}

/// Returns the names of the lists into which a path may lead: `a` and `a.b` for `a.b.c`.
pub fn lists_above(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('.').take(NESTING_MAX).map(|(dot, _)| &path[..dot])
}

/// Returns the last key of a name that is a path. The text of every object that has the path contains it.
pub fn last_key(name: &str) -> Option<&str> {
    name.rsplit_once('.').map(|(_, key)| key).filter(|key| !key.is_empty())
}

pub(crate) fn is_list(name: &str) -> Filter {
    Filter::field(name, FieldTest::ValueType("list".to_owned()))
}

/// Returns a filter for the events with a list that may have this path. All releases read it alike.
pub fn may_have(path: &str) -> Option<Filter> {
    let has_key = FieldTest::Substring(format!("{}\":", last_key(path)?), Case::Exact);
    lists_above(path).map(|list| is_list(list).and(Filter::field(list, has_key.clone()))).reduce(Filter::or)
}

impl Query {
    /// Returns the names that it would follow into lists.
    pub fn paths(&self) -> BTreeSet<String> {
        fn add(filter: &Filter, names: &mut Vec<String>) {
            match filter {
                Filter::Not(inner) => add(inner, names),
                Filter::And(parts) | Filter::Or(parts) => parts.iter().for_each(|part| add(part, names)),
                Filter::Field { field: Field::Named(name), test } if !test.is_verbatim() => names.push(name.clone()),
                Filter::Fields { left, right, .. } => names.extend([left.clone(), right.clone()]),
                Filter::All | Filter::Field { .. } => {}
            }
        }
        let mut names: Vec<String> = self.pipes.iter().flat_map(Pipe::reads).collect();
        add(&self.filter, &mut names);
        let as_path = |name: &String| match Reference::of(name) {
            Reference::Stored(name) => last_key(name).map(|_| name.to_owned()),
            Reference::Common(_) => None,
        };
        names.iter().filter_map(as_path).collect()
    }

    /// Returns a filter with which a release up to `375b0c6` finds the events that it may misread, because it follows
    /// none of these paths.
    pub fn unfollowed_events(&self) -> Option<Filter> {
        let unfollowed = |path: &String| Some(may_have(path)?.and(Filter::field(path, FieldTest::Exists).negated()));
        self.paths().iter().filter_map(unfollowed).reduce(Filter::or)
    }
}

/// Returns what the lists of an event have at a path. `field` returns a stored field.
pub fn reach<'v>(path: &str, field: impl Fn(&str) -> Option<Value<'v>>) -> Option<Reached> {
    let key = last_key(path)?;
    let mut items = Vec::new();
    for name in lists_above(path) {
        let Some(Value::List(list)) = field(name) else { continue };
        each_object(list, 0, &mut |text| {
            if text.contains(key)
                && let Ok(object) = serde_json::from_str(text)
            {
                collect(&object, &path[name.len()..], &mut items);
            }
        });
    }
    (!items.is_empty()).then_some(Reached(items))
}

/// Returns the paths into the list `name`, each with every text that it has there.
pub fn leaves(name: &str, list: List<'_>) -> BTreeSet<(String, String)> {
    let mut leaves = BTreeSet::new();
    each_object(list, 0, &mut |text| {
        if let Ok(object) = serde_json::from_str(text) {
            collect_leaves(&object, name, &mut leaves);
        }
    });
    leaves
}

fn each_object(list: List<'_>, depth: usize, each: &mut dyn FnMut(&str)) {
    for item in list.iter() {
        match item {
            Value::Str(text) if text.starts_with('{') => each(text),
            Value::List(inner) if depth < NESTING_MAX => each_object(inner, depth + 1, each),
            _ => {}
        }
    }
}

/// Encodes the values at `rest`, which is empty or starts with a dot. A key may itself have dots.
fn collect(json: &Json, rest: &str, items: &mut Vec<u8>) {
    match (json, rest.strip_prefix('.')) {
        (Json::Array(list), _) => list.iter().for_each(|item| collect(item, rest, items)),
        (Json::Null, _) => {}
        (Json::Object(members), Some(path)) => {
            for (key, member) in members {
                if let Some(rest) = path.strip_prefix(key.as_str()) {
                    collect(member, rest, items);
                }
            }
        }
        _ if rest.is_empty() => with_value(json, |value| value.encode(items)),
        _ => {}
    }
}

fn collect_leaves(json: &Json, path: &str, leaves: &mut BTreeSet<(String, String)>) {
    match json {
        _ if path.len() > FIELD_NAME_BYTES_MAX || json.as_str() == Some("") => {}
        Json::Null => {}
        Json::Array(list) => list.iter().for_each(|item| collect_leaves(item, path, leaves)),
        Json::Object(members) => {
            members.iter().for_each(|(key, member)| collect_leaves(member, &format!("{path}.{key}"), leaves));
        }
        _ => {
            leaves.insert((path.to_owned(), with_value(json, |value| value.to_string())));
        }
    }
}

/// Gives a value the type that it would have outside a list.
fn with_value<T>(json: &Json, then: impl FnOnce(Value<'_>) -> T) -> T {
    match (json, json.as_i64(), json.as_f64()) {
        (Json::String(text), ..) => then(Value::Str(text)),
        (Json::Bool(flag), ..) => then(Value::Bool(*flag)),
        (_, Some(integer), _) => then(Value::Int(integer)),
        (_, _, Some(float)) if json.is_f64() => then(Value::Float(float)),
        _ => then(Value::Str(&json.to_string())),
    }
}
