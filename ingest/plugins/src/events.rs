//! Converts records to the JSON that a plugin gets, and its answers back.
//!
//! JSON has no times or bytes, and does not tell `1.0` from `1`. So a field that comes back as it was sent is copied from
//! the original record, and only the others are parsed.

use serde_json::value::RawValue;
use vigil_index::OwnedValue;
use vigil_ingest::scrub::fields_of_json;
use vigil_ingest::{Event, Transforms};
use vigil_model::{Record, RecordBuilder, Records, Timestamp, Value};

use crate::PluginError;
use crate::diagnostics::Diagnostics;
use crate::json::{Member, read_members, text_of, write_text};
use crate::protocol::Answer;

const TIME: &str = "_time";

/// Returns a record as a flat JSON object, with values as in the result of a query.
pub(crate) fn json_of(record: &Record<'_>) -> String {
    let mut out = Vec::with_capacity(2 * record.bytes().len());
    out.push(b'{');
    write_name(TIME, &mut out);
    write_value(Value::Time(record.time()), &mut out);
    for (name, value) in record.fields() {
        out.push(b',');
        write_name(name, &mut out);
        write_value(value, &mut out);
    }
    out.push(b'}');
    String::from_utf8(out).expect("JSON is UTF-8")
}

fn write_name(name: &str, out: &mut Vec<u8>) {
    write_text(name, out);
    out.push(b':');
}

fn write_value(value: Value<'_>, out: &mut Vec<u8>) {
    match value {
        Value::Str(text) => write_text(text, out),
        other => OwnedValue::from(other).write_json(out),
    }
}

/// Events on their way through plugins.
#[derive(Default)]
pub(crate) struct Events {
    pub(crate) records: Records,
    /// For each record, its position before any was dropped.
    pub(crate) origins: Vec<usize>,
}

/// What became of consecutive events of a batch.
pub(crate) enum Part {
    /// What the plugin returned for them.
    Transformed(Events),
    /// They are as they were sent, because the plugin fails on them.
    Failed(Events, PluginError),
}

impl Events {
    pub(crate) fn new(records: Records) -> Events {
        Events { origins: (0..records.len()).collect(), records }
    }

    pub(crate) fn append(&mut self, other: &Events) {
        self.records.append(&other.records);
        self.origins.extend(&other.origins);
    }

    /// Returns the event at `position` alone.
    pub(crate) fn only(&self, position: usize) -> Events {
        Events { records: self.records.slice(position..position + 1), origins: vec![self.origins[position]] }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = Record<'_>> {
        self.records.iter().map(|record| record.expect("decoded records are neither erased nor malformed"))
    }

    pub(crate) fn json(&self) -> Vec<String> {
        self.iter().map(|record| json_of(&record)).collect()
    }

    /// Returns the scrubbed events and errors of a transform's answer to these, in their order.
    pub(crate) fn answered(
        &self,
        answer: &Answer<'_>,
        transforms: &Transforms,
        diagnostics: &Diagnostics,
        now: Timestamp,
    ) -> Result<Vec<Part>, PluginError> {
        let returned = answer.events()?;
        if returned.len() != self.records.len() {
            return Err(PluginError::Count { sent: self.records.len(), returned: returned.len() });
        }
        let mut parts = Vec::new();
        let mut kept = Events::default();
        let mut collector = transforms.collector();
        let mut fields = RecordBuilder::new();
        let mut members = Vec::new();
        for (position, (original, json)) in self.iter().zip(returned).enumerate() {
            if json.get() == "null" {
                continue;
            }
            if json.get().starts_with('"') {
                std::mem::replace(&mut collector, transforms.collector()).finish(&mut kept.records);
                parts.push(Part::Transformed(std::mem::take(&mut kept)));
                let reason = diagnostics.scrubbed(&text_of(json).unwrap_or_default());
                parts.push(Part::Failed(self.only(position), PluginError::Rejected(reason)));
                continue;
            }
            read_members(json, &mut members).map_err(|_| PluginError::NotAnObject)?;
            let time = read_event(&original, &members, &mut fields)?;
            let time_assumed = original.time_assumed() && time == original.time();
            collector.push(&mut Event { fields: &mut fields, time, time_assumed, now })?;
            kept.origins.push(self.origins[position]);
        }
        collector.finish(&mut kept.records);
        parts.push(Part::Transformed(kept));
        Ok(parts)
    }
}

/// Replaces `fields` with those of a returned event, and returns its time.
fn read_event(
    original: &Record<'_>,
    returned: &[Member<'_>],
    fields: &mut RecordBuilder,
) -> Result<Timestamp, PluginError> {
    let mut time = original.time();
    let mut changed = Vec::new();
    // Both are sorted by name.
    let mut sent = original.fields().peekable();
    fields.clear();
    for (name, value) in returned {
        let name: &str = name;
        while sent.next_if(|(other, _)| *other < name).is_some() {}
        match sent.next_if(|(other, _)| *other == name) {
            _ if name == TIME => time = text_of(value).and_then(|text| text.parse().ok()).ok_or(PluginError::Time)?,
            Some((_, before)) if is_unchanged(before, value) => fields.push(name, before),
            _ => {
                changed.push(if changed.is_empty() { b'{' } else { b',' });
                write_name(name, &mut changed);
                changed.extend_from_slice(value.get().as_bytes());
            }
        }
    }
    if !changed.is_empty() {
        changed.push(b'}');
        let parsed = fields_of_json(&String::from_utf8_lossy(&changed))?;
        parsed.iter().for_each(|(name, value)| fields.push(name, value));
    }
    Ok(time)
}

/// Compares values and not their spelling, which differs between JSON libraries.
fn is_unchanged(before: Value<'_>, returned: &RawValue) -> bool {
    match before {
        Value::Str(text) => text_of(returned).is_some_and(|returned| returned == text),
        Value::Int(number) => returned.get().parse() == Ok(number),
        Value::Float(number) if number.is_finite() => returned.get().parse() == Ok(number),
        other => {
            let mut sent = Vec::new();
            write_value(other, &mut sent);
            let parsed = |json: &[u8]| serde_json::from_slice::<serde_json::Value>(json).ok();
            let returned = returned.get().as_bytes();
            sent == returned || parsed(&sent) == parsed(returned)
        }
    }
}
