//! Adds the name and the labels of its source to an event.

use vigil_model::{Reader, RecordBuilder, Value};
use vigil_query::stream::{STREAM_FIELDS, Stream};

use super::{EventWriter, SOURCE};
use crate::draft::extracted_name;
use crate::fields::Fields;

/// Renames a field to `NAME_extracted`.
fn move_aside(fields: &mut Fields, name: &str) {
    let Some(value) = fields.value(name) else { return };
    let mut encoded = Vec::new();
    value.encode(&mut encoded);
    fields.forget(name);
    if let Some(value) = Value::decode(&mut Reader(&encoded)) {
        let free_name = extracted_name(name, |name| fields.has(name));
        fields.builder.push(&free_name, value);
    }
}

impl EventWriter {
    /// Adds the labels that the event does not have itself, the outer fields and the source.
    pub(super) fn label(&mut self) {
        self.extend_stream();
        let Fields { builder, watch, .. } = &mut self.fields;
        for (slot, (name, value)) in self.labels.iter().zip(&self.decoder_config.labels) {
            if watch.value(*slot).is_some() {
                continue;
            }
            // A `source` given for a whole request counts as the event's own.
            match Some(*slot) == self.source {
                true => watch.hold(*slot, Value::Str(value)),
                false => builder.push(name, Value::Str(value)),
            }
        }
        self.add_outer_fields();
        self.name_source();
    }

    /// Adds the outer fields. They replace the event's own, so that a program cannot pass for another.
    fn add_outer_fields(&mut self) {
        for name in self.fields_with_reserved_names() {
            move_aside(&mut self.fields, &name);
        }
        for (name, value) in &self.decoder_config.outer_fields {
            match self.fields.value(name) {
                Some(own) if own == Value::Str(value) => self.fields.forget(name),
                Some(_) => move_aside(&mut self.fields, name),
                None => {}
            }
            self.fields.builder.push(name, Value::Str(value));
        }
    }

    /// Returns the event's own fields that claim a reserved name for which there is no outer field.
    fn fields_with_reserved_names(&self) -> Vec<String> {
        let config = &self.decoder_config;
        if config.reserved_prefixes.is_empty() {
            return Vec::new();
        }
        let is_reserved = |name: &str| config.reserved_prefixes.iter().any(|prefix| name.starts_with(prefix));
        let is_outer = |name: &str| config.outer_fields.iter().any(|(outer, _)| outer == name);
        let names =
            self.fields.builder.iter().chain(self.fields.watch.slots().map(|(_, field)| field)).map(|(name, _)| name);
        names.filter(|name| is_reserved(name) && !is_outer(name)).map(str::to_owned).collect()
    }

    /// Adds the source's labels to a pushed stream's labels, so that selectors match them.
    fn extend_stream(&mut self) {
        if !self.labels.is_empty() {
            add_stream_labels(&mut self.fields, self.decoder_config.labels.iter().map(|(name, _)| name.as_str()));
        }
    }

    fn name_source(&mut self) {
        let Some(slot) = self.source else { return };
        let Some(name) = &self.decoder_config.source else { return };
        let Some(sent) = self.fields.watch.value(slot) else {
            return self.fields.builder.push(SOURCE, Value::Str(name));
        };
        if !self.decoder_config.source_is_configured || sent == Value::Str(name) {
            return;
        }
        let moved = extracted_name(SOURCE, |name| self.fields.has(name));
        self.fields.builder.push(&moved, sent);
        self.fields.watch.hold(slot, Value::Str(name));
        // Streams that differed only in the sender's value must stay apart.
        let stream = stream_of(&self.fields);
        if stream.is_pushed() && stream.has_label(SOURCE) {
            add_stream_labels(&mut self.fields, [moved.as_str()].into_iter());
        }
    }
}

fn stream_of(fields: &Fields) -> Stream<'_> {
    Stream::of(fields.value(STREAM_FIELDS).and_then(|value| value.as_str()))
}

/// Hides from the client of a stream the fields that its event has gained, by listing the others. If these cannot be
/// listed, the event gains nothing.
pub(super) fn hide_gains(fields: &mut RecordBuilder, gains: &RecordBuilder) {
    let stream = Stream::of(fields.get(STREAM_FIELDS).and_then(|value| value.as_str()));
    if !stream.is_pushed() {
        return;
    }
    match stream.showing(fields.iter().map(|(name, _)| name).filter(|name| !gains.contains(name))) {
        Some(listed) => fields.set(STREAM_FIELDS, Value::Str(&listed)),
        None => fields.retain(|name| !gains.contains(name)),
    }
}

fn add_stream_labels<'n>(fields: &mut Fields, names: impl Iterator<Item = &'n str>) {
    let stream = stream_of(fields);
    if stream.is_pushed() {
        let names: Vec<&str> = names.collect();
        let all = stream.with_labels(names.into_iter());
        fields.forget(STREAM_FIELDS);
        fields.builder.push(STREAM_FIELDS, Value::Str(&all));
    }
}
