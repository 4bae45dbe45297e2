//! The objects in the saved responses of an API, whether they come alone, in lists or in pages.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::ImportError;
use super::draft::{Draft, person};
use crate::Invalid;
use crate::limits::NAME_BYTES_MAX;

/// The fields in which responses wrap their objects.
const WRAPPERS: [&str; 8] =
    ["results", "schedule", "schedules", "users", "overrides", "shifts", "on_call_shifts", "shift_swaps"];

pub(super) struct Objects(Vec<Value>);

impl Objects {
    /// A file may have several responses one after another.
    pub(super) fn parse(files: &[&str]) -> Result<Objects, ImportError> {
        let responses = files.iter().flat_map(|file| serde_json::Deserializer::from_str(file).into_iter());
        responses.collect::<Result<_, _>>().map(Objects).map_err(|_| ImportError::UnknownFormat)
    }

    /// Returns the objects that have all these fields.
    pub(super) fn with(&self, fields: &[&str]) -> Vec<&Value> {
        let mut found = Vec::new();
        self.0.iter().for_each(|response| collect(response, &mut found));
        found.retain(|object| fields.iter().all(|field| object.get(field).is_some()));
        found
    }

    /// Returns the names of the users by id. An address is preferred, since it is most likely the same everywhere.
    pub(super) fn users(&self) -> BTreeMap<&str, String> {
        let mut users = BTreeMap::new();
        for field in ["username", "email"] {
            for user in self.with(&["id", field]) {
                let name = user[field].as_str().filter(|name| (1..=NAME_BYTES_MAX).contains(&name.len()));
                users.extend(user["id"].as_str().zip(name.map(person)));
            }
        }
        users
    }

    pub(super) fn warn_of_further_pages(&self, draft: &mut Draft) {
        if self.0.iter().any(|response| response["next"].is_string() || response["more"] == true) {
            draft.warn("a response has a next page; the schedule is complete only if the files include it");
        }
    }
}

fn collect<'v>(value: &'v Value, found: &mut Vec<&'v Value>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect(item, found)),
        Value::Object(fields) => {
            found.push(value);
            WRAPPERS.iter().filter_map(|name| fields.get(*name)).for_each(|inner| collect(inner, found));
        }
        _ => {}
    }
}

/// Returns the only schedule, or the one with this name or id.
pub(super) fn select<'v>(schedules: &[&'v Value], wanted: Option<&str>) -> Result<&'v Value, ImportError> {
    let mut matching = schedules.iter().filter(|it| wanted.is_none_or(|name| it["name"] == name || it["id"] == name));
    match (matching.next(), matching.next()) {
        (Some(only), None) => Ok(only),
        _ => Err(ImportError::Select(schedules.iter().map(|schedule| label(schedule)).collect())),
    }
}

/// Names an object in a message.
pub(super) fn label(object: &Value) -> String {
    match (object["name"].as_str(), object["id"].as_str()) {
        (Some(name), Some(id)) => format!("`{name:.64}` ({id:.64})"),
        (Some(either), None) | (None, Some(either)) => format!("`{either:.64}`"),
        (None, None) => "an entry".to_owned(),
    }
}

pub(super) fn typed<'v, T: Deserialize<'v>>(object: &'v Value) -> Result<T, ImportError> {
    T::deserialize(object).map_err(|error| Invalid::Form(error).at(label(object)))
}
