//! Converts an event to an entry: its line, and the fields that the pipeline may need as labels.

use vigil_model::{Value, roles};

use super::entry::{Category, Entry};
use super::{Event, Output, Pipeline};
use crate::common::message_names;
use crate::logql::translate::{DETECTED_LEVEL, Lookup, SERVICE_NAME, is_label, label_of};
use crate::stream::{STREAM_FIELDS, Stream};

impl Pipeline {
    pub(super) fn load<'a>(&'a self, event: &dyn Event<'a>) -> Entry<'a> {
        let stream = Stream::of(event.text(STREAM_FIELDS));
        let (message, line) = line(event, stream);
        let mut entry = Entry::new(event.time(), line, stream.has_raw_line());
        if self.reads_all {
            // For an event that was not pushed, using all fields would create one series per event.
            let labels_only = !stream.is_pushed() && matches!(self.output, Output::Sample(_));
            // Decode once: the built-in labels try about twenty field names.
            let mut fields = Vec::with_capacity(16);
            event.each(&mut |field, value| fields.push((field, value)));
            let text = |name: &str| Some(text_of(fields.iter().find(|(field, _)| *field == name)?.1, event));
            self.given.iter().for_each(|lookup| look_up(lookup, &text, stream, &mut entry));
            let labels: Vec<&str> = stream.labels().collect();
            for &(field, value) in &fields {
                let category = if labels.contains(&field) { Category::Stream } else { Category::Metadata };
                if Some(field) != message && !stream.hides(field) && (!labels_only || category == Category::Stream) {
                    add(field, value, event, category, &mut entry);
                }
            }
        }
        for lookup in &self.labels {
            if entry.get(&lookup.name).is_none() {
                look_up(lookup, &|field| event.text(field), stream, &mut entry);
            }
        }
        entry
    }
}

/// Returns the name of the message field and the line. An event without a message uses its fields as JSON instead.
fn line<'a>(event: &dyn Event<'a>, stream: Stream<'_>) -> (Option<&'static str>, &'a str) {
    let may_be_empty = |field: &str| stream.is_pushed() && roles::MESSAGE.contains(&field);
    let mut found = message_names().filter_map(|field| Some((field, event.text(field)?)));
    if let Some((field, line)) = found.find(|(field, line)| !line.is_empty() || may_be_empty(field)) {
        return (Some(field), line);
    }
    let mut members = serde_json::Map::new();
    event.each(&mut |field, value| {
        if !stream.hides(field) {
            members.insert(field.to_owned(), json(value));
        }
    });
    (None, event.keep(&serde_json::Value::Object(members).to_string()))
}

fn json(value: Value<'_>) -> serde_json::Value {
    match value {
        Value::Null => serde_json::Value::Null,
        Value::Bool(value) => value.into(),
        Value::Int(value) => value.into(),
        Value::Float(value) if value.is_finite() => value.into(),
        Value::List(items) => items.iter().map(json).collect(),
        other => other.to_string().into(),
    }
}

/// Adds a field as a label. If several fields map to one label, the one with exactly that name wins, otherwise the
/// first.
fn add<'a>(field: &'a str, value: Value<'a>, event: &dyn Event<'a>, category: Category, entry: &mut Entry<'a>) {
    let text = text_of(value, event);
    let name = if is_label(field) { field } else { event.keep(&label_of(field)) };
    if text.is_empty() || matches!(name, SERVICE_NAME | DETECTED_LEVEL) || name != field && entry.get(name).is_some() {
        return;
    }
    entry.set(name, text, category);
}

fn text_of<'a>(value: Value<'a>, event: &dyn Event<'a>) -> &'a str {
    value.as_str().unwrap_or_else(|| event.keep(&value.to_string()))
}

fn look_up<'a>(lookup: &'a Lookup, text: &dyn Fn(&str) -> Option<&'a str>, stream: Stream<'_>, entry: &mut Entry<'a>) {
    if let Some((value, category)) = lookup.find(stream, text) {
        entry.set(&lookup.name, value, category);
    }
}
