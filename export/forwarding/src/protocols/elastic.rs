//! Elasticsearch's `_bulk`. Its action `create` suits both indices and data streams, and refuses a repeated id.

use serde_json::Value;
use vigil_index::OwnedValue;

use super::{Response, reason};
use crate::event::{ID, write_object, write_text};
use crate::via::VIA;
use crate::{Event, Reply, SendError, Verdict};

/// Fields that get another name. A text in `source` would conflict with `source.ip` in the same index.
const RENAMED: [(&str, &str); 2] = [("source", "vigil.source"), ("@timestamp", "vigil.timestamp")];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Elastic {
    pub index: String,
    /// Whether an event that the index refuses is sent again as text, beyond the reach of its rules about fields.
    pub resend_as_text: bool,
}

impl Elastic {
    pub fn encode(&self, event: &Event<'_>) -> Vec<u8> {
        let fields = event.fields().filter_map(|(name, value)| match RENAMED.iter().find(|(old, _)| *old == name) {
            // After an earlier forwarder, the event already has the original value there.
            Some((_, new)) if event.row.get(new).is_some() => None,
            Some((_, new)) => Some((*new, value)),
            None => Some((name, value)),
        });
        self.create(event, fields)
    }

    /// Puts the whole event into `message`. It uses no other fields than usual, since the mapping may be strict or full.
    pub fn encode_as_text(&self, event: &Event<'_>, refusal: &str) -> Option<Vec<u8>> {
        if !self.resend_as_text {
            return None;
        }
        let json = event.json();
        let text =
            format!(r#"{{"vigil_unmapped":{},"event":{}}}"#, Value::from(refusal), String::from_utf8_lossy(&json));
        let identity = event.fields().filter(|(name, _)| [ID, VIA].contains(name));
        Some(self.create(event, identity.chain([("message", &OwnedValue::Str(text))])))
    }

    fn create<'v>(&self, event: &Event<'_>, fields: impl Iterator<Item = (&'v str, &'v OwnedValue)>) -> Vec<u8> {
        let mut out = br#"{"create":{"_index":"#.to_vec();
        write_text(&self.index, &mut out);
        if let Some(key) = event.unique_key() {
            out.extend_from_slice(br#","_id":"#);
            write_text(key, &mut out);
        }
        out.extend_from_slice(b"}}\n");
        let time = OwnedValue::Time(event.time);
        let mut document: Vec<_> = fields.collect();
        document.insert(0, ("@timestamp", &time));
        write_object(document.into_iter(), &mut out);
        out.push(b'\n');
        out
    }
}

pub(super) fn reply(response: &Response, count: usize) -> Result<Reply, SendError> {
    let body = response.json();
    if !response.is_success() {
        return Err(response.failure(&explanation(&body["error"])));
    }
    let verdicts: Option<Vec<Verdict>> = body["items"].as_array().and_then(|items| items.iter().map(verdict).collect());
    match verdicts {
        Some(verdicts) if verdicts.len() == count => Ok(Reply::Each(verdicts)),
        _ => Err(SendError::Unexpected("Elasticsearch")),
    }
}

fn verdict(item: &Value) -> Option<Verdict> {
    let result = item.as_object()?.values().next()?;
    let error = &result["error"];
    // These have status 400, but end when the index is opened or the cluster has room for shards.
    let blames_index = matches!(error["type"].as_str(), Some("index_closed_exception" | "validation_exception"));
    Some(match result["status"].as_u64()? {
        // No search of the data stream finds it there.
        200..300 if result["failure_store"] == "used" => Verdict::SetAside("it went to the failure store".to_owned()),
        // An ingest pipeline has turned this event down, and would do so for ever.
        500 if error["type"] == "fail_processor_exception" => Verdict::Refused(explanation(error)),
        // A conflict means that an earlier attempt has arrived.
        200..300 | 409 => Verdict::Accepted,
        400 if !blames_index => Verdict::Unmapped(explanation(error)),
        413 => Verdict::Refused(explanation(error)),
        _ => Verdict::Later(explanation(error)),
    })
}

fn explanation(error: &Value) -> String {
    let text = [&error["reason"], &error["type"], error].into_iter().find_map(Value::as_str).unwrap_or_default();
    if text.ends_with("failed to parse") && error["caused_by"].is_object() {
        return explanation(&error["caused_by"]);
    }
    // The rest quotes the event.
    reason(text.split(". Preview of field").next().unwrap_or_default())
}
