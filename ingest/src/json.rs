//! Parses a JSON object directly into fields, without building a tree.

pub(crate) mod duplicates;
mod quick;

use std::borrow::Cow;
use std::fmt;

use serde::Deserializer;
use serde::de::{DeserializeOwned, DeserializeSeed, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use vigil_model::limits::NESTING_MAX;
use vigil_model::{List, Value};

use crate::fields::Fields;
use crate::list::Item;
use crate::{Refusal, numbers, surrogates};

/// Parses one event into `fields`, which must be empty.
pub(crate) fn read(text: &str, fields: &mut Fields) -> Result<(), Refusal> {
    let first = fields.builder.len();
    fields.watch.replaced.clear();
    let mut json = serde_json::Deserializer::from_str(text);
    let read = json.deserialize_map(Event { fields: &mut *fields }).and_then(|()| json.end());
    read.map_err(|error| fields.refusal.take().unwrap_or_else(|| not_json(&error)))?;
    duplicates::keep(fields, first)
}

/// Returns the fields of a JSON object, flattened as in an event.
pub fn fields_of_json(text: &str) -> Result<vigil_model::RecordBuilder, Refusal> {
    let mut fields = Fields::default();
    read_exact(text, &mut fields)?;
    fields.put_held();
    fields.builder.settle();
    Ok(fields.builder)
}

/// Like [`read`], for JSON that may need to be [`repaired`]. Clears `fields` first.
pub(crate) fn read_exact(text: &str, fields: &mut Fields) -> Result<(), Refusal> {
    fields.clear();
    if quick::read(text, fields).is_some() {
        return Ok(());
    }
    fields.clear();
    read_repaired(text, fields, Fields::clear)
}

/// Like [`read`], for JSON that may need to be [`repaired`]. It is then parsed twice, with `again` called in between.
pub(crate) fn read_repaired(text: &str, fields: &mut Fields, again: fn(&mut Fields)) -> Result<(), Refusal> {
    fields.huge_number = false;
    let prefix = fields.path.len();
    let read_once = read(text, fields);
    if !fields.huge_number && !matches!(read_once, Err(Refusal::NotJson { .. })) {
        return read_once;
    }
    match repaired(text) {
        Cow::Borrowed(_) => read_once,
        Cow::Owned(repaired) => {
            // Parsing may have stopped inside a member.
            fields.path.truncate(prefix);
            again(fields);
            read(&repaired, fields)
        }
    }
}

/// Rewrites what the parser would reject or parse lossily: lone surrogates become U+FFFD, and numbers that no double
/// can hold become strings.
pub(crate) fn repaired(text: &str) -> Cow<'_, str> {
    let whole = surrogates::replaced(text);
    match numbers::quote_huge(&whole) {
        Some(quoted) => Cow::Owned(quoted),
        None => whole,
    }
}

/// Whether the text is one JSON value, in which `NaN` and the infinities count as numbers.
pub(crate) fn is_valid(text: &str) -> bool {
    let parses = |text: &str| serde_json::from_str::<IgnoredAny>(text).is_ok();
    parses(text) || matches!(numbers::quote_non_finite(text), Cow::Owned(quoted) if parses(&quoted))
}

/// Deserializes a typed value from JSON that may contain lone surrogates.
pub(crate) fn value<T: DeserializeOwned>(text: &str) -> serde_json::Result<T> {
    serde_json::from_str(text).or_else(|error| match surrogates::replaced(text) {
        Cow::Borrowed(_) => Err(error),
        Cow::Owned(whole) => serde_json::from_str(&whole),
    })
}

/// Like [`read`], but `rename` maps each top-level name by appending to the fields' empty path.
pub(crate) fn read_renamed(text: &str, fields: &mut Fields, rename: Rename) -> Result<(), Refusal> {
    let first = fields.builder.len();
    fields.watch.replaced.clear();
    let mut json = serde_json::Deserializer::from_str(text);
    let read = json.deserialize_map(Renamed { fields: &mut *fields, rename }).and_then(|()| json.end());
    read.map_err(|error| fields.refusal.take().unwrap_or_else(|| not_json(&error)))?;
    duplicates::keep(fields, first)
}

/// Appends the mapped form of a name to the path.
pub(crate) type Rename = fn(&str, &mut Fields);

#[cold]
fn not_json(error: &serde_json::Error) -> Refusal {
    let line = error.line();
    let column = error.column();
    let mut what = error.to_string();
    if let Some(end) = what.rfind(" at line ") {
        what.truncate(end);
    }
    Refusal::NotJson { what, line, column }
}

/// Rejects nesting beyond the limit. The event itself is level 0.
pub(crate) fn check_depth<E: Error>(depth: usize, fields: &mut Fields) -> Result<(), E> {
    if depth > NESTING_MAX { Err(fields.refuse(Refusal::TooDeep)) } else { Ok(()) }
}

/// Visitor for the top-level object.
struct Event<'f> {
    fields: &'f mut Fields,
}

impl<'de> Visitor<'de> for Event<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<(), A::Error> {
        object(self.fields, 0, map).map(|_| ())
    }
}

/// Visitor for the top-level object and its member names.
struct Renamed<'f> {
    fields: &'f mut Fields,
    rename: Rename,
}

impl<'de> DeserializeSeed<'de> for Renamed<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_str(self)
    }
}

impl<'de> Visitor<'de> for Renamed<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<(), E> {
        (self.rename)(name, self.fields);
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Renamed { fields, rename } = self;
        fields.path.clear();
        while map.next_key_seed(Renamed { fields: &mut *fields, rename })?.is_some() {
            map.next_value_seed(Member { fields: &mut *fields, depth: 0 })?;
            fields.path.clear();
        }
        Ok(())
    }
}

/// Adds every member under its dotted name, and returns their number.
fn object<'de, A: MapAccess<'de>>(fields: &mut Fields, depth: usize, mut map: A) -> Result<usize, A::Error> {
    let prefix = fields.path.len();
    let mut count = 0;
    while map.next_key_seed(Key { path: &mut fields.path, nested: depth > 0 })?.is_some() {
        map.next_value_seed(Member { fields: &mut *fields, depth })?;
        fields.path.truncate(prefix);
        count += 1;
    }
    Ok(count)
}

/// Appends a name to the path.
struct Key<'p> {
    path: &'p mut String,
    nested: bool,
}

impl<'de> DeserializeSeed<'de> for Key<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_str(self)
    }
}

impl<'de> Visitor<'de> for Key<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a field name")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<(), E> {
        if self.nested {
            self.path.push('.');
        }
        self.path.push_str(name);
        Ok(())
    }
}

/// Visitor for a value at the current path, in an object at `depth`.
struct Member<'f> {
    fields: &'f mut Fields,
    depth: usize,
}

impl<'de> DeserializeSeed<'de> for Member<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Member<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        self.fields.put(Value::Null)
    }

    fn visit_bool<E: Error>(self, value: bool) -> Result<(), E> {
        self.fields.put(Value::Bool(value))
    }

    fn visit_i64<E: Error>(self, value: i64) -> Result<(), E> {
        self.fields.put(Value::Int(value))
    }

    fn visit_u64<E: Error>(self, value: u64) -> Result<(), E> {
        match i64::try_from(value) {
            Ok(value) => self.fields.put(Value::Int(value)),
            Err(_) => self.fields.put(Value::Str(&value.to_string())),
        }
    }

    fn visit_f64<E: Error>(self, value: f64) -> Result<(), E> {
        self.fields.note_float(value);
        self.fields.put(Value::Float(value))
    }

    fn visit_str<E: Error>(self, value: &str) -> Result<(), E> {
        self.fields.put(Value::Str(value))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        let depth = self.depth + 1;
        check_depth(depth, self.fields)?;
        let mut items = self.fields.buffer();
        while list.next_element_seed(Item { fields: &mut *self.fields, depth, out: &mut items })?.is_some() {}
        self.fields.put(Value::List(List::from_encoded(&items)))?;
        self.fields.give_back(items);
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<(), A::Error> {
        check_depth(self.depth + 1, self.fields)?;
        match object(self.fields, self.depth + 1, map)? {
            0 => self.fields.put(Value::Str("{}")),
            _ => Ok(()),
        }
    }
}
