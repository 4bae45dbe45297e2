//! Unwraps documents that hold their events in a list, such as `{"Records":[…]}` from AWS, Azure, OpenTelemetry and
//! most web APIs.
//!
//! Each element is an event, and members beside the list are dropped. An object stays one event if it has its own time
//! or message, or its own data beside a list whose elements have no time (an order with its items).

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::value::RawValue;

use crate::scan::Scanner;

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
const FRONT: [&str; 11] = [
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

/// Whether a document begins like one that wraps a list.
pub(crate) fn may_wrap(document: &[u8]) -> bool {
    let Some((first, value)) = first_member(document) else { return false };
    LISTS.contains(&first)
        || FRONT.contains(&first)
        || is_list(value)
        || ENVELOPE.contains(&first) && list_start(document).is_some()
}

fn first_member(document: &[u8]) -> Option<(&str, &[u8])> {
    member(document.trim_ascii_start().strip_prefix(b"{")?)
}

/// Returns the elements of the document's list, or `None` if the document is itself an event.
pub(crate) fn elements(document: &[u8]) -> Option<Vec<&RawValue>> {
    if !may_wrap(document) {
        return None;
    }
    let (first, _) = first_member(document)?;
    let members: BTreeMap<Cow<'_, str>, &RawValue> = serde_json::from_slice(document).ok()?;
    if OF_EVENTS.iter().any(|name| members.contains_key(*name)) {
        return None;
    }
    let known = LISTS.iter().copied().find(|name| members.get(*name).is_some_and(|list| holds_objects(list.get())));
    let name = known.unwrap_or(first);
    let list = members.get(name)?;
    // An order with its items is one event, and its other members must not be lost.
    let alone = members
        .keys()
        .map(|other| &**other)
        .all(|other| other == name || FRONT.contains(&other) || ENVELOPE.contains(&other));
    let timed = || begins_with_event(list.get().as_bytes());
    let holds_events = if known.is_some() { alone || timed() } else { alone && timed() };
    if !holds_events {
        return None;
    }
    match list.get().starts_with('{') {
        true => elements(list.get().as_bytes()),
        false => serde_json::from_str(list.get()).ok(),
    }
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

/// Returns whether the first element of a list has a member with a timestamp-like name.
fn begins_with_event(list: &[u8]) -> bool {
    let names = || {
        let first = list
            .strip_prefix(b"[")?
            .trim_ascii_start()
            .strip_prefix(b"{")
            .map(|inner| &list[list.len() - inner.len() - 1..])?;
        serde_json::from_slice::<BTreeMap<String, &RawValue>>(&first[..Scanner::default().advance(first)?]).ok()
    };
    let is_time = |name: &str| {
        ["time", "date", "created"].iter().any(|part| name.contains(part)) || ["ts", "published"].contains(&name)
    };
    names().is_some_and(|names| names.keys().any(|name| is_time(&name.to_ascii_lowercase())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(document: &str) -> Option<Vec<&str>> {
        elements(document.as_bytes()).map(|elements| elements.into_iter().map(RawValue::get).collect())
    }

    #[test]
    fn lists_are_taken_apart_and_events_are_not() {
        assert_eq!(texts(r#"{"Records": [ {"a":1}, {"b":[2]}]}"#), Some(vec![r#"{"a":1}"#, r#"{"b":[2]}"#]));
        assert_eq!(texts(r#"{"took":3,"hits":{"total":1,"hits":[{"_id":"x"}]}}"#), Some(vec![r#"{"_id":"x"}"#]));
        assert_eq!(texts(r#"{"count":1,"value":[{"a":1}]}"#), Some(vec![r#"{"a":1}"#]));
        assert_eq!(texts(r#"{"alerts":[{"time":1}],"page":1}"#), Some(vec![r#"{"time":1}"#]));
        assert_eq!(texts(r#"{"status":"ok","data":[{"a":1}]}"#), Some(vec![r#"{"a":1}"#]));
        for event in [
            r#"{"items":[{"sku":1}],"order":7}"#,
            r#"{"tags":[{"a":1}]}"#,
            r#"{"steps":[{"time":1}],"job":7}"#,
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
