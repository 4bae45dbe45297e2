//! Iterates over the repeated messages of a request without decoding their content.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::{Encoding, Malformed, Signal};
use crate::protocols::wire::{self, Message, Wire};
use crate::scan::Scanner;

// The messages of metrics and traces have the same numbers as those of logs.

/// Field number of `resource_logs` in a request.
const RESOURCES: u32 = 1;
/// Field number of `resource` in `ResourceLogs`, and of `scope` in `ScopeLogs`.
const OWN: u32 = 1;
/// Field number of `scope_logs` in `ResourceLogs`, and of `log_records` in `ScopeLogs`.
const INNER: u32 = 2;

/// The remaining messages of a repeated field.
pub(super) enum Items<'b> {
    /// The fields of a message that have this number.
    Protobuf { rest: &'b [u8], number: u32 },
    /// The elements of an array in validated JSON.
    Json { rest: &'b [u8] },
}

/// A `ResourceLogs` or `ScopeLogs`, split into its header and its children.
pub(super) struct Walked<'b> {
    /// Its resource or scope; empty if it has none.
    pub(super) own: &'b [u8],
    pub(super) inner: Items<'b>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Request<'b> {
    #[serde(borrow)]
    resource_logs: Option<&'b RawValue>,
    #[serde(borrow)]
    resource_metrics: Option<&'b RawValue>,
    #[serde(borrow)]
    resource_spans: Option<&'b RawValue>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct OfResource<'b> {
    #[serde(borrow)]
    resource: Option<&'b RawValue>,
    #[serde(borrow)]
    scope_logs: Option<&'b RawValue>,
    #[serde(borrow)]
    scope_metrics: Option<&'b RawValue>,
    #[serde(borrow)]
    scope_spans: Option<&'b RawValue>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct OfScope<'b> {
    #[serde(borrow)]
    scope: Option<&'b RawValue>,
    #[serde(borrow)]
    log_records: Option<&'b RawValue>,
    #[serde(borrow)]
    metrics: Option<&'b RawValue>,
    #[serde(borrow)]
    spans: Option<&'b RawValue>,
}

/// Returns the `ResourceLogs` or `ResourceMetrics` of a body. An empty body is an empty request in either encoding.
pub(super) fn request(signal: Signal, encoding: Encoding, body: &[u8]) -> Result<Items<'_>, Malformed> {
    match encoding {
        Encoding::Protobuf => Ok(Items::Protobuf { rest: body, number: RESOURCES }),
        Encoding::Json if body.trim_ascii().is_empty() => Ok(Items::none()),
        Encoding::Json => {
            // This validates the whole body, so later steps can assume valid JSON.
            let request: Request<'_> = serde_json::from_slice(body).map_err(not_json)?;
            match signal {
                Signal::Logs => array(request.resource_logs, "resourceLogs", body),
                Signal::Metrics => array(request.resource_metrics, "resourceMetrics", body),
                Signal::Traces => array(request.resource_spans, "resourceSpans", body),
            }
        }
    }
}

impl<'b> Items<'b> {
    /// Returns an empty sequence.
    pub(super) fn none() -> Items<'b> {
        Items::Json { rest: &[] }
    }

    /// Returns the bytes of the next message.
    pub(super) fn next(&mut self) -> Result<Option<&'b [u8]>, Malformed> {
        match self {
            Items::Protobuf { rest, number } => next_field(rest, *number),
            Items::Json { rest } => Ok(next_element(rest)),
        }
    }

    /// Splits a `ResourceLogs` or `ResourceMetrics`.
    pub(super) fn walk_resource(&self, signal: Signal, bytes: &'b [u8]) -> Result<Walked<'b>, Malformed> {
        if matches!(self, Items::Protobuf { .. }) {
            return walk(bytes);
        }
        let parts: OfResource<'_> = serde_json::from_slice(bytes).map_err(not_json)?;
        let inner = match signal {
            Signal::Logs => array(parts.scope_logs, "scopeLogs", bytes)?,
            Signal::Metrics => array(parts.scope_metrics, "scopeMetrics", bytes)?,
            Signal::Traces => array(parts.scope_spans, "scopeSpans", bytes)?,
        };
        Ok(Walked { own: own(parts.resource), inner })
    }

    /// Splits a `ScopeLogs` or `ScopeMetrics`.
    pub(super) fn walk_scope(&self, signal: Signal, bytes: &'b [u8]) -> Result<Walked<'b>, Malformed> {
        if matches!(self, Items::Protobuf { .. }) {
            return walk(bytes);
        }
        let parts: OfScope<'_> = serde_json::from_slice(bytes).map_err(not_json)?;
        let inner = match signal {
            Signal::Logs => array(parts.log_records, "logRecords", bytes)?,
            Signal::Metrics => array(parts.metrics, "metrics", bytes)?,
            Signal::Traces => array(parts.spans, "spans", bytes)?,
        };
        Ok(Walked { own: own(parts.scope), inner })
    }
}

pub(super) fn not_protobuf(error: wire::Malformed) -> Malformed {
    Malformed(format!("protobuf: {error}"))
}

pub(super) fn not_json(error: serde_json::Error) -> Malformed {
    Malformed(format!("JSON: {error}"))
}

fn own(raw: Option<&RawValue>) -> &[u8] {
    raw.map_or(&[], |raw| raw.get().as_bytes())
}

/// Splits either protobuf message; both use the same field numbers. If the resource or scope is repeated, the last
/// wins.
fn walk(bytes: &[u8]) -> Result<Walked<'_>, Malformed> {
    let mut rest = bytes;
    let mut own = &bytes[..0];
    while let Some(found) = next_field(&mut rest, OWN)? {
        own = found;
    }
    Ok(Walked { own, inner: Items::Protobuf { rest: bytes, number: INNER } })
}

/// Returns the next message with this field number, skipping other fields.
fn next_field<'b>(rest: &mut &'b [u8], number: u32) -> Result<Option<&'b [u8]>, Malformed> {
    let mut message = Message(rest);
    while let Some(field) = message.next() {
        match field.map_err(not_protobuf)? {
            (found, Wire::Bytes(bytes)) if found == number => {
                *rest = message.0;
                return Ok(Some(bytes));
            }
            (found, _) if found == number => {
                return Err("protobuf: expected a message, found another type".into());
            }
            _ => {}
        }
    }
    *rest = &[];
    Ok(None)
}

/// Lists that may be sent instead of the expected one: those of other signals, and those before version 1.
const OTHER_LISTS: [&str; 7] = [
    "resourceLogs",
    "resourceMetrics",
    "resourceSpans",
    "instrumentationLibraryLogs",
    "instrumentationLibraryMetrics",
    "instrumentationLibrarySpans",
    "batches",
];

/// Returns the elements of the array `name` in `object`; missing or null is empty. Unknown members are ignored, as the
/// protocol requires, but a misspelt list is an error rather than silently lost.
pub(super) fn array<'b>(raw: Option<&'b RawValue>, name: &str, object: &[u8]) -> Result<Items<'b>, Malformed> {
    let Some(raw) = raw else {
        let members: BTreeMap<String, IgnoredAny> = serde_json::from_slice(object).map_err(not_json)?;
        let is_meant = |member: &String| member.replace('_', "").eq_ignore_ascii_case(name);
        let mut others = members.keys().filter(|member| *member != name);
        return match others.find(|member| is_meant(member) || OTHER_LISTS.contains(&member.as_str())) {
            Some(other) => Err(Malformed(format!("JSON: `{name}` is expected, and there is `{other}`"))),
            None => Ok(Items::none()),
        };
    };
    match raw.get().as_bytes() {
        [b'[', rest @ ..] => Ok(Items::Json { rest }),
        _ => Err("JSON: expected an array, found another type".into()),
    }
}

/// Returns the next element of an array in validated JSON.
fn next_element<'b>(rest: &mut &'b [u8]) -> Option<&'b [u8]> {
    let between = |byte: &u8| byte.is_ascii_whitespace() || *byte == b',';
    let start = rest.iter().position(|byte| !between(byte))?;
    let bytes = &rest[start..];
    let end = match bytes[0] {
        b']' => return None,
        b'{' | b'[' | b'"' => Scanner::default().advance(bytes)?,
        _ => bytes.iter().position(|byte| between(byte) || *byte == b']')?,
    };
    let (element, after) = bytes.split_at(end);
    *rest = after;
    Some(element)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn elements_are_cut_at_their_ends() {
        let mut rest: &[u8] = b" {\"a\":[\"]\"]} ,5 , [1,[2]] ,\"]\",null ] after";
        let found: Vec<&[u8]> = std::iter::from_fn(|| next_element(&mut rest)).collect();
        let expected: [&[u8]; 5] = [b"{\"a\":[\"]\"]}", b"5", b"[1,[2]]", b"\"]\"", b"null"];
        assert_eq!(found, expected);
    }

    #[test]
    fn fields_of_other_numbers_are_stepped_over() {
        // 2: varint 5, 1: "ab", 1: "", 3: fixed32, 1: "c"
        let mut rest: &[u8] = b"\x10\x05\x0a\x02ab\x0a\x00\x1d\x01\x02\x03\x04\x0a\x01c";
        let mut found = Vec::new();
        while let Some(bytes) = next_field(&mut rest, 1).expect("sound") {
            found.push(bytes);
        }
        let expected: [&[u8]; 3] = [b"ab", b"", b"c"];
        assert_eq!(found, expected);
        for broken in [&b"\x0a\x05ab"[..], b"\x08\x01", b"\x0a", b"\xff", b"\x07"] {
            assert!(next_field(&mut { broken }, 1).is_err(), "{broken:?}");
        }
    }
}
