//! Unwraps documents that hold their events in a list, such as `{"Records":[…]}` from AWS, Azure, OpenTelemetry and
//! most web APIs.
//!
//! Each element is an event, and also gets the members beside the list. An object stays one event if it has its own time
//! or message, or its own data beside a list whose elements have no time (an order with its items).

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use serde::Deserializer;
use serde::de::{Error, MapAccess, Visitor};
use serde_json::value::RawValue;
use vigil_model::limits::NESTING_MAX;
use vigil_model::{RecordBuilder, Timestamp, Value};

use crate::event::time_names::TimeRank;
use crate::fields::Fields;
use crate::json::{fields_of_json, read_exact};
use crate::scan::Scanner;
use crate::time::{self, SourceZone};

/// Members that hold events or nested wrapper documents.
const LISTS: [&str; 15] = [
    "Records",
    "records",
    "Events",
    "events",
    "logEvents",
    "logRecords",
    "scopeLogs",
    "resourceLogs",
    "entries",
    "items",
    "results",
    "value",
    "logs",
    "hits",
    "data",
];
/// Other members that a wrapper document may start with.
const FRONT: [&str; 12] = [
    "logGroup",
    "resource",
    "scope",
    "nextToken",
    "messageType",
    "count",
    "total",
    "took",
    "next",
    "@odata.context",
    "kind",
    "apiVersion",
];
/// More members that hold only metadata about the list.
const ENVELOPE: [&str; 19] = [
    "status",
    "ok",
    "success",
    "meta",
    "metadata",
    "links",
    "page",
    "has_more",
    "next_page",
    "nextLink",
    "@odata.nextLink",
    "NextToken",
    "nextPageToken",
    "totalCount",
    "schemaUrl",
    "timed_out",
    "_shards",
    "max_score",
    "previous",
];
/// Maximum number of bytes searched for the start of the list.
const FRONT_BYTES_MAX: usize = 16 * 1024;
/// Members that indicate an event rather than a wrapper document.
const OF_EVENTS: [&str; 9] =
    ["time", "timestamp", "@timestamp", "_time", "ts", "message", "msg", "eventTime", "requestReceivedTimestamp"];

/// An envelope is copied into each event if it has at most this many times the event's size, within these bounds.
const SHARED_RATIO_MAX: usize = 16;
const SHARED_BYTES: (usize, usize) = (1024, 16 * 1024);
const SHARED_FIELDS_MAX: usize = 128;

/// A document that is taken apart.
pub(crate) struct Wrapped<'d> {
    /// At least one.
    pub(crate) events: Vec<&'d RawValue>,
    /// The document without its list.
    pub(crate) envelope: String,
}

/// Whether a document begins like one that wraps a list.
pub(crate) fn may_wrap(document: &[u8]) -> bool {
    let Some((first, value)) = first_member(document) else { return false };
    LISTS.contains(&first)
        || FRONT.contains(&first)
        || is_list(value)
        || ENVELOPE.contains(&first) && list_start(document).is_some()
        || has_records(document)
}

/// Whether a document has a list whose name leaves no doubt, whatever precedes it.
fn has_records(document: &[u8]) -> bool {
    let start = memchr::memchr(b'[', document).and_then(|_| list_start(document));
    let name = start.and_then(|start| document[..start].rsplit(|byte| *byte == b'"').nth(1));
    matches!(name, Some(b"Records" | b"logEvents" | b"logRecords"))
}

fn first_member(document: &[u8]) -> Option<(&str, &[u8])> {
    member(document.trim_ascii_start().strip_prefix(b"{")?)
}

/// Returns `None` if the document is itself an event.
pub(crate) fn open(document: &[u8]) -> Option<Wrapped<'_>> {
    open_within(document, NESTING_MAX)
}

fn open_within(document: &[u8], levels: usize) -> Option<Wrapped<'_>> {
    if !may_wrap(document) {
        return None;
    }
    let (first, _) = first_member(document)?;
    let mut members = distinct_members(document)?;
    if OF_EVENTS.iter().any(|name| members.contains_key(*name)) {
        return None;
    }
    let known = LISTS.iter().copied().find(|name| members.get(*name).is_some_and(|list| holds_objects(list.get())));
    let name = known.unwrap_or(first);
    let list = members.remove(name)?;
    // An order with its items is one event.
    let alone = members.keys().map(|other| &**other).all(|other| FRONT.contains(&other) || ENVELOPE.contains(&other));
    let timed = || begins_with_event(list.get().as_bytes());
    let holds_events = if known.is_some() { alone || timed() } else { alone && timed() };
    if !holds_events {
        return None;
    }
    if !list.get().starts_with('{') {
        let events: Vec<&RawValue> = serde_json::from_str(list.get()).ok()?;
        let envelope = serde_json::to_string(&members).ok()?;
        return (!events.is_empty()).then_some(Wrapped { events, envelope });
    }
    let Wrapped { events, envelope } = open_within(list.get().as_bytes(), levels.checked_sub(1)?)?;
    let mut members: Members<'_> = members;
    if envelope != "{}" {
        members.insert(name.into(), serde_json::from_str(&envelope).ok()?);
    }
    Some(Wrapped { events, envelope: serde_json::to_string(&members).ok()? })
}

type Members<'d> = BTreeMap<Cow<'d, str>, &'d RawValue>;

/// Returns the members of an object, unless it repeats a key. Only as one event does it then keep all its values.
fn distinct_members(document: &[u8]) -> Option<Members<'_>> {
    let mut json = serde_json::Deserializer::from_slice(document);
    let members = json.deserialize_map(DistinctMembers).ok()?;
    json.end().ok().map(|()| members)
}

struct DistinctMembers;

impl<'de> Visitor<'de> for DistinctMembers {
    type Value = Members<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Members<'de>, A::Error> {
        let mut members = Members::new();
        while let Some((name, value)) = map.next_entry()? {
            if members.insert(name, value).is_some() {
                return Err(A::Error::custom("a key is repeated"));
            }
        }
        Ok(members)
    }
}

/// Returns the fields of an envelope, unless it repeats a key or is too large to be copied into events of this size.
pub(crate) fn shared_fields(envelope: &[u8], event_bytes: usize) -> Option<RecordBuilder> {
    if envelope.len() > (SHARED_RATIO_MAX * event_bytes).clamp(SHARED_BYTES.0, SHARED_BYTES.1) {
        return None;
    }
    let mut fields = Fields::default();
    fields.duplicates = Some(Vec::new());
    read_exact(std::str::from_utf8(envelope).ok()?, &mut fields).ok()?;
    fields.builder.settle();
    let repeats_key = fields.duplicates.as_ref().is_some_and(|keys| !keys.is_empty());
    (!repeats_key && fields.builder.len() <= SHARED_FIELDS_MAX).then_some(fields.builder)
}

/// Makes an object of the members before a list, given the document up to [`list_start`]. No list's name has a comma.
pub(crate) fn before_list(front: &[u8]) -> Vec<u8> {
    memchr::memrchr(b',', front).map_or_else(|| b"{}".to_vec(), |comma| [&front[..comma], b"}"].concat())
}

/// Returns the offset at which the event list opens, given the first bytes of a document.
pub fn list_start(head: &[u8]) -> Option<usize> {
    let head = &head[..head.len().min(FRONT_BYTES_MAX)];
    let mut rest = head.strip_prefix(b"\xef\xbb\xbf").unwrap_or(head).trim_ascii_start().strip_prefix(b"{")?;
    loop {
        let (name, value) = member(rest).filter(|(name, _)| !OF_EVENTS.contains(name))?;
        if LISTS.contains(&name) && is_list(value) {
            return Some(head.len() - value.len());
        }
        let end = match value.first()? {
            b'{' | b'[' | b'"' => Scanner::default().advance(value)?,
            _ => memchr::memchr(b',', value)?,
        };
        rest = value[end..].trim_ascii_start().strip_prefix(b",")?;
    }
}

/// Returns the name of the leading member and the text starting at its value.
fn member(text: &[u8]) -> Option<(&str, &[u8])> {
    let inner = text.trim_ascii_start().strip_prefix(b"\"")?;
    let (name, rest) = inner.split_at(memchr::memchr(b'"', inner)?);
    Some((std::str::from_utf8(name).ok()?, rest[1..].trim_ascii_start().strip_prefix(b":")?.trim_ascii_start()))
}

/// `[{…`
fn is_list(value: &[u8]) -> bool {
    value.strip_prefix(b"[").is_some_and(|inner| inner.trim_ascii_start().starts_with(b"{"))
}

/// Matches a list of objects or, as in Elasticsearch responses, `{"hits":[{…`.
fn holds_objects(value: &str) -> bool {
    let first = value.as_bytes().strip_prefix(b"{").and_then(member);
    is_list(value.as_bytes()) || first.is_some_and(|(name, _)| LISTS.contains(&name) || FRONT.contains(&name))
}

/// Returns whether the first element of a list has a time of its own.
fn begins_with_event(list: &[u8]) -> bool {
    let first = || {
        let elements = list.strip_prefix(b"[")?.trim_ascii_start();
        let end = Scanner::default().advance(Some(elements).filter(|elements| elements.starts_with(b"{"))?)?;
        fields_of_json(std::str::from_utf8(&elements[..end]).ok()?).ok()
    };
    first().is_some_and(|fields| {
        fields.iter().any(|(name, value)| is_event_time(name, value) || is_timestamp(name, value))
    })
}

/// Whether both name and value are those of a time, whatever it is the time of.
fn is_timestamp(name: &str, value: Value<'_>) -> bool {
    let name = name.to_ascii_lowercase();
    let is_readable = |text: &str| text.contains(':') && time::any(text, Timestamp(0), &SourceZone::utc()).is_some();
    ["time", "timestamp", "date"].iter().any(|end| name.ends_with(end)) && value.as_str().is_some_and(is_readable)
}

/// Whether a field may give an event its time.
pub(crate) fn is_event_time(name: &str, value: Value<'_>) -> bool {
    match (TimeRank::of(name), value) {
        (None, _) => false,
        (Some(TimeRank::Sure(_)), Value::Str(_)) => true,
        (_, Value::Str(text)) => time::any(text, Timestamp(0), &SourceZone::utc()).is_some(),
        (_, number) => time::read(number, false, &SourceZone::utc()).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(document: &str) -> Option<Vec<&str>> {
        open(document.as_bytes()).map(|wrapped| wrapped.events.into_iter().map(RawValue::get).collect())
    }

    #[test]
    fn lists_are_taken_apart_and_events_are_not() {
        assert_eq!(texts(r#"{"Records": [ {"a":1}, {"b":[2]}]}"#), Some(vec![r#"{"a":1}"#, r#"{"b":[2]}"#]));
        assert_eq!(texts(r#"{"took":3,"hits":{"total":1,"hits":[{"_id":"x"}]}}"#), Some(vec![r#"{"_id":"x"}"#]));
        assert_eq!(texts(r#"{"count":1,"value":[{"a":1}]}"#), Some(vec![r#"{"a":1}"#]));
        assert_eq!(texts(r#"{"alerts":[{"time":1785585600}],"page":1}"#), Some(vec![r#"{"time":1785585600}"#]));
        assert_eq!(texts(r#"{"status":"ok","data":[{"a":1}]}"#), Some(vec![r#"{"a":1}"#]));
        for event in [
            r#"{"items":[{"sku":1}],"order":7}"#,
            r#"{"tags":[{"a":1}]}"#,
            r#"{"steps":[{"time":1785585600}],"job":7}"#,
            r#"{"events":[{"a":1}],"time":"2026-08-01T12:00:00Z"}"#,
            r#"{"a":1,"events":[{"a":1}]}"#,
            r#"{"records":["a"]}"#,
            r#"{"data":{"a":1}}"#,
            r#"{"records":[{]}"#,
            "{}",
        ] {
            assert_eq!(texts(event), None, "{event}");
        }
    }
}
