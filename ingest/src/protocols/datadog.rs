//! Decodes Datadog's log intake: an object, or a list of objects.
//!
//! `ddtags` (`env:prod,team:a,team:b,blue`) becomes fields: `env`, the list `team`, and `blue` in the list `tags`. A
//! tag with the name of an existing field becomes `ddtags.NAME`. `status` sets `level`, unless the line has one. If
//! `message` is an object, its members move to the top level.

use std::collections::BTreeMap;

use vigil_model::{List, Timestamp, Value};

use super::elements::{Undecodable, each_into, whole};
use super::tally::Tally;
use crate::Severity;
use crate::draft::Draft;
use crate::event::{MESSAGE, TIME_NAMES};
use crate::limits::LINE_BYTES_MAX;
use crate::pushed::Sender;
use crate::writer::Writer;
use crate::{Batch, Refusal, numbers};

const TAGS: &str = "ddtags";
/// The field for tags without a name.
const BARE: &str = "tags";

/// Writes an event for every object. `time` applies to objects without one. An empty body or object is only a liveness
/// check.
pub fn datadog(
    body: &[u8],
    time: Option<Timestamp>,
    writer: &mut Writer,
    now: Timestamp,
    out: &mut Batch,
) -> Result<Tally, Undecodable> {
    let mut tally = Tally::default();
    if body.trim_ascii().is_empty() {
        return Ok(tally);
    }
    let text = String::from_utf8_lossy(body);
    let text = numbers::quote_non_finite(&text);
    let text = whole(&text)?;
    writer.count_bytes(body.len());
    let mut take = |object: &str, out: &mut Batch| {
        let is_empty = object.strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
        if is_empty.is_none_or(|inside| !inside.trim().is_empty()) {
            read(object, time, writer, now, out, &mut tally);
        }
    };
    match text.starts_with('[') {
        true => each_into(text, out, take)?,
        false => take(text, out),
    }
    Ok(tally.finish(writer, now, out))
}

fn read(
    object: &str,
    time: Option<Timestamp>,
    writer: &mut Writer,
    now: Timestamp,
    out: &mut Batch,
    tally: &mut Tally,
) {
    if object.len() > LINE_BYTES_MAX {
        return tally.reject(Refusal::TooLong, writer, object.as_bytes(), now, out);
    }
    writer.begin_pushed(tally.items() + 1, Sender::Client);
    let outcome = writer.object(object.as_bytes(), now, out, |draft| {
        unfold_message(draft)?;
        split_tags(draft)?;
        level(draft)?;
        if !TIME_NAMES.iter().any(|name| draft.has(name)) {
            draft.assume_time(time);
        }
        Ok(())
    });
    tally.note(outcome, out);
}

/// Moves the members of an object-valued message to the top level, unless their names are taken.
fn unfold_message(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if draft.has(MESSAGE) {
        return Ok(());
    }
    let members = draft.fields.builder.iter().filter_map(|(name, _)| name.strip_prefix("message.").map(str::to_owned));
    let members: Vec<String> = members.collect();
    for inner in members {
        if !draft.has(&inner) {
            draft.rename(&format!("{MESSAGE}.{inner}"), &inner)?;
        }
    }
    Ok(())
}

fn level(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let Some(Value::Str(status)) = draft.fields.value("status") else { return Ok(()) };
    match Severity::of_word(status) {
        Some(level) if !draft.has("level") => {
            // The agent says `info` for every line, or `error` for all that a container writes to stderr.
            draft.fields.assumed.level = true;
            draft.text("level", level.name())
        }
        _ => Ok(()),
    }
}

fn split_tags(draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let Some(Value::Str(text)) = draft.fields.value(TAGS) else { return Ok(()) };
    let text = text.to_owned();
    draft.fields.forget(TAGS);
    let mut named: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for tag in text.split(',').map(str::trim).filter(|tag| !tag.is_empty()) {
        let (name, value) = tag.split_once(':').filter(|(name, _)| !name.is_empty()).unwrap_or((BARE, tag));
        named.entry(name).or_default().push(value);
    }
    for (name, values) in named {
        let free = !draft.has(name);
        let field = if free { name } else { &format!("{TAGS}.{name}") };
        match &values[..] {
            [value] if name != BARE => draft.text(field, value)?,
            values => {
                let mut items = Vec::new();
                values.iter().for_each(|value| Value::Str(value).encode(&mut items));
                draft.put(field, Value::List(List::from_encoded(&items)))?;
            }
        }
    }
    Ok(())
}
