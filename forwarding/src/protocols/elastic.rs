//! Elasticsearch's `_bulk`. Its action `create` suits both indices and data streams, and refuses a repeated id.

use serde_json::Value;
use vigil_index::OwnedValue;

use super::{Response, reason};
use crate::event::{write_object, write_text};
use crate::{Event, Reply, SendError, Verdict};

/// Fields that get another name. A text in `source` would conflict with `source.ip` in the same index.
const RENAMED: [(&str, &str); 2] = [("source", "vigil.source"), ("@timestamp", "vigil.timestamp")];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Elastic {
    pub index: String,
}

impl Elastic {
    pub fn encode(&self, event: &Event<'_>) -> Vec<u8> {
        let mut out = br#"{"create":{"_index":"#.to_vec();
        write_text(&self.index, &mut out);
        if let Some(key) = event.unique_key() {
            out.extend_from_slice(br#","_id":"#);
            write_text(key, &mut out);
        }
        out.extend_from_slice(b"}}\n");
        let fields = event.fields().filter_map(|(name, value)| match RENAMED.iter().find(|(old, _)| *old == name) {
            // After an earlier forwarder, the event already has the original value there.
            Some((_, new)) if event.row.get(new).is_some() => None,
            Some((_, new)) => Some((*new, value)),
            None => Some((name, value)),
        });
        write_object([("@timestamp", &OwnedValue::Time(event.time))].into_iter().chain(fields), &mut out);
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
        // A conflict means that an earlier attempt has arrived.
        200..300 | 409 => Verdict::Accepted,
        400 | 413 if !blames_index => Verdict::Refused(explanation(error)),
        _ => Verdict::Later(explanation(error)),
    })
}

fn explanation(error: &Value) -> String {
    let text = [&error["reason"], &error["type"], error].into_iter().find_map(Value::as_str).unwrap_or_default();
    // The rest quotes the event.
    reason(text.split(". Preview of field").next().unwrap_or_default())
}
