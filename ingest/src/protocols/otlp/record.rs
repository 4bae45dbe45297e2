//! Fills an event from a log record and its resource and scope.

use std::collections::BTreeSet;

use data_encoding::HEXLOWER;
use vigil_model::{Timestamp, Value};

use super::messages::{self, Any, AnyValue, KeyValue, LogRecord, Resource, Scope};
use super::value::{Flattener, text};
use super::{Encoding, sized};
use crate::draft::Draft;
use crate::event::{MESSAGE, PARSE_ERROR};
use crate::{Refusal, Severity};

/// Prefix for the name, version and attributes of a scope.
const SCOPE: &str = "otel.scope.";

/// The resource and scope of a record.
#[derive(Default)]
pub(super) struct Origin {
    pub(super) resource: Resource,
    pub(super) scope: Scope,
}

impl Origin {
    /// Decodes a resource from these bytes, which may be empty. The scope is not set yet.
    pub(super) fn of_resource(encoding: Encoding, bytes: &[u8]) -> Result<Origin, Refusal> {
        Ok(Origin { resource: messages::resource(encoding, sized(bytes)?)?, scope: Scope::default() })
    }

    /// Sets the scope of the following records.
    pub(super) fn enter(&mut self, encoding: Encoding, bytes: &[u8]) -> Result<(), Refusal> {
        self.scope = messages::scope(encoding, sized(bytes)?)?;
        Ok(())
    }
}

/// Fills the draft from the inside out, so that resource and scope attributes keep their names.
pub(super) fn fill(draft: &mut Draft<'_>, origin: &Origin, record: &LogRecord) -> Result<(), Refusal> {
    let mut flattener = Flattener::default();
    let of_body = body(draft, record.body.as_ref(), &mut flattener)?;
    attributes(draft, &record.attributes, record, &of_body, &mut flattener)?;
    envelope(draft, record, &mut flattener.wrong_utf8)?;
    scope(draft, &origin.scope, &mut flattener)?;
    attributes(draft, &origin.resource.attributes, record, &BTreeSet::new(), &mut flattener)?;
    time(draft, record)?;
    if flattener.wrong_utf8 && !draft.has(PARSE_ERROR) {
        draft.text(PARSE_ERROR, "invalid utf-8")?;
    }
    Ok(())
}

pub(super) fn scope(draft: &mut Draft<'_>, scope: &Scope, flattener: &mut Flattener) -> Result<(), Refusal> {
    flattener.all(SCOPE, &scope.attributes, &mut |name, value| draft.outer(name, value))?;
    for (name, bytes) in [("otel.scope.name", &scope.name), ("otel.scope.version", &scope.version)] {
        if !bytes.is_empty() {
            draft.outer(name, Value::Str(&text(bytes, &mut flattener.wrong_utf8)))?;
        }
    }
    Ok(())
}

/// Adds the body, and returns the field names that it used.
fn body(
    draft: &mut Draft<'_>,
    body: Option<&AnyValue>,
    flattener: &mut Flattener,
) -> Result<BTreeSet<String>, Refusal> {
    let mut names = BTreeSet::new();
    match body {
        None | Some(AnyValue { value: None }) => {}
        Some(AnyValue { value: Some(Any::Map(map)) }) => {
            flattener.all("", &map.values, &mut |name, value| {
                names.insert(name.to_owned());
                draft.put(name, value)
            })?;
        }
        Some(value) => {
            let message = flattener.plain(value)?;
            draft.message(&message)?;
            names.insert(MESSAGE.to_owned());
        }
    }
    Ok(names)
}

/// Adds the attributes of the record or its resource. One that collides with the record's own data gets a trailing
/// underscore.
fn attributes(
    draft: &mut Draft<'_>,
    attributes: &[KeyValue],
    record: &LogRecord,
    of_body: &BTreeSet<String>,
    flattener: &mut Flattener,
) -> Result<(), Refusal> {
    let own = own_names(record);
    flattener.all("", attributes, &mut |name, value| {
        let taken = of_body.contains(name) || own.iter().any(|(own, present)| *present && *own == name);
        if taken { draft.outer(&format!("{name}_"), value) } else { draft.outer(name, value) }
    })
}

/// Returns the field names for the record's data other than body and attributes, each with whether it is present.
fn own_names(record: &LogRecord) -> [(&'static str, bool); 8] {
    [
        ("severity_number", record.severity_number != 0),
        ("severity_text", !record.severity_text.is_empty()),
        ("level", level(record).is_some()),
        ("trace_id", is_id(&record.trace_id)),
        ("span_id", is_id(&record.span_id)),
        ("flags", record.flags != 0),
        ("event.name", !record.event_name.is_empty()),
        ("dropped_attributes_count", record.dropped_attributes_count != 0),
    ]
}

fn envelope(draft: &mut Draft<'_>, record: &LogRecord, wrong: &mut bool) -> Result<(), Refusal> {
    if record.severity_number != 0 {
        draft.outer("severity_number", Value::Int(record.severity_number.into()))?;
    }
    if let Some(level) = level(record) {
        draft.outer("level", Value::Str(level.name()))?;
    }
    for (name, bytes) in [("severity_text", &record.severity_text), ("event.name", &record.event_name)] {
        if !bytes.is_empty() {
            draft.outer(name, Value::Str(&text(bytes, wrong)))?;
        }
    }
    for (name, id) in [("trace_id", &record.trace_id), ("span_id", &record.span_id)] {
        if is_id(id) {
            draft.outer(name, Value::Str(&HEXLOWER.encode(id)))?;
        }
    }
    let counts = [("flags", record.flags), ("dropped_attributes_count", record.dropped_attributes_count)];
    for (name, number) in counts.into_iter().filter(|(_, number)| *number != 0) {
        draft.outer(name, Value::Int(number.into()))?;
    }
    Ok(())
}

/// Returns the level from the severity number, or else from its text.
fn level(record: &LogRecord) -> Option<Severity> {
    let word = || std::str::from_utf8(&record.severity_text).ok().and_then(Severity::of_word);
    Severity::of_otel(record.severity_number.into()).or_else(word)
}

/// An all-zero id means that there is none.
pub(super) fn is_id(bytes: &[u8]) -> bool {
    bytes.iter().any(|byte| *byte != 0)
}

/// Sets the time from the record, else from its message, else from its observed time.
fn time(draft: &mut Draft<'_>, record: &LogRecord) -> Result<(), Refusal> {
    let event_time = readable(record.time_unix_nano);
    match event_time {
        Some(time) => draft.time = Some(time),
        None => draft.assume_time(readable(record.observed_time_unix_nano)),
    }
    if record.time_unix_nano != 0 && event_time.is_none() {
        draft.text(PARSE_ERROR, &format!("otlp: the time {} is beyond the year 2262", record.time_unix_nano))?;
    }
    Ok(())
}

/// Converts a time; 0 means that there is none.
pub(super) fn readable(nanos: u64) -> Option<Timestamp> {
    i64::try_from(nanos).ok().filter(|nanos| *nanos != 0).map(Timestamp)
}
