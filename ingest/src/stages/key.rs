//! Computes the keys that group events by the values of selected fields.

use std::sync::{Mutex, MutexGuard, PoisonError};

use vigil_model::{Hash, Value};

use crate::front::front;
use crate::limits::SUMMARY_TEXT_BYTES_MAX;
use crate::stage::{Event, SummaryValue};

/// Hash domain for keys. Keys never outlive the process, but those used for sampling must be the same on every node.
const DOMAIN: &str = "vigil ingest stage key v1";
/// Marks a missing field. No value has this encoding.
const MISSING: u8 = 0xff;

/// Hashes the values of the given fields. A missing field differs from an empty one, and the number 1 from the string
/// `1`.
pub(super) fn of(event: &Event<'_>, names: &[String]) -> Hash {
    let mut bytes = Vec::with_capacity(128);
    for name in names {
        match event.fields.get(name) {
            Some(value) => value.encode(&mut bytes),
            None => bytes.push(MISSING),
        }
    }
    Hash::of(DOMAIN, &bytes)
}

/// Hashes all fields regardless of their order, plus the timestamp if the event carried one.
pub(super) fn of_all(event: &mut Event<'_>) -> Hash {
    event.fields.settle();
    let mut bytes = Vec::with_capacity(1_024);
    for (name, value) in event.fields.iter() {
        Value::Str(name).encode(&mut bytes);
        value.encode(&mut bytes);
    }
    if !event.time_assumed {
        Value::Time(event.time).encode(&mut bytes);
    }
    Hash::of(DOMAIN, &bytes)
}

/// Returns the values of the given fields for use in a summary event.
pub(super) fn values(event: &Event<'_>, names: &[String]) -> Vec<(String, SummaryValue)> {
    let value = |name: &String| {
        Some(match event.fields.get(name)? {
            Value::Int(number) => SummaryValue::Number(number),
            Value::Str(text) => SummaryValue::Text(short(text)),
            other => SummaryValue::Text(short(&other.to_string())),
        })
    };
    names.iter().filter_map(|name| Some((name.clone(), value(name)?))).collect()
}

/// Truncates a string for use in a summary event.
pub(super) fn short(text: &str) -> String {
    if text.len() <= SUMMARY_TEXT_BYTES_MAX {
        return text.to_owned();
    }
    format!("{}…", front(text, SUMMARY_TEXT_BYTES_MAX))
}

/// Locks the state, ignoring poisoning: it holds only counters and outcomes, which remain usable after a panic.
pub(crate) fn locked<T>(state: &Mutex<T>) -> MutexGuard<'_, T> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}
