//! Per-request ingest options compatible with VictoriaLogs: the time and message fields, and fields to drop or add.

use vigil_model::{Timestamp, Value};
use vigil_query::stream::{STREAM_FIELDS, Sent, stream_fields};

use crate::draft::Draft;
use crate::event::{MESSAGE, PARSE_ERROR, SOURCE};
use crate::time::SourceZone;
use crate::{Refusal, time};

/// Options that apply to all events of a request, before labels and stages.
///
/// In `ignore` and `decolorize`, a name that ends with `*` is a prefix pattern.
///
/// The `Debug` form, including the type name, is part of [`DecoderConfig::identity`](crate::DecoderConfig::identity).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Asked {
    /// Candidate time fields. The first that is present and holds a time is used.
    pub times: Vec<String>,
    /// Candidate message fields. The first non-empty string is used, and a different `message` field is renamed to
    /// `message_`.
    pub messages: Vec<String>,
    /// Fields to drop.
    pub ignore: Vec<String>,
    /// Fields to strip ANSI colours from.
    pub decolorize: Vec<String>,
    /// Fields set on every event, overriding its own.
    pub extra: Vec<(String, String)>,
    /// Fields that are stream labels, where an event has them.
    pub stream: Vec<String>,
}

/// The value of [`STREAM_FIELDS`] for the previous event of a request.
#[derive(Default)]
pub(crate) struct StreamNames {
    /// Whether the event had each of the labels, and then a source.
    present: Vec<bool>,
    text: String,
}

impl Asked {
    /// Whether no option is set.
    pub fn is_empty(&self) -> bool {
        *self == Asked::default()
    }

    /// Applies all options.
    pub(crate) fn apply(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        if !self.ignore.is_empty() {
            draft.fields.retain(|name| !names(&self.ignore, name));
        }
        if !self.decolorize.is_empty() {
            let plain = |name: &str, text: &str| {
                let is_listed = names(&self.decolorize, name);
                is_listed.then(|| vigil_query::decolorize(text)).flatten()
            };
            draft.fields.change_texts(plain);
        }
        self.take_time(draft)?;
        self.take_message(draft)?;
        self.extra.iter().try_for_each(|(name, value)| draft.text(name, value))?;
        self.name_stream(draft)
    }

    /// Extra fields are labels, too, as in VictoriaLogs.
    pub(crate) fn name_stream(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        if self.stream.is_empty() {
            return Ok(());
        }
        let labels = self.stream.iter().chain(self.extra.iter().map(|(name, _)| name));
        let labels = labels.map(String::as_str);
        let mut names = std::mem::take(&mut draft.fields.stream_names);
        let present = labels.clone().chain([SOURCE]).map(|name| draft.has(name));
        if !present.clone().eq(names.present.iter().copied()) {
            let sent = Sent { source: draft.has(SOURCE), parsed: true };
            let text = stream_fields(labels.filter(|name| draft.has(name)), sent);
            names = StreamNames { present: present.collect(), text };
        }
        let added = draft.text(STREAM_FIELDS, &names.text);
        draft.fields.stream_names = names;
        added
    }

    /// Moves the time into the envelope. A placeholder (`0`, `-`, empty) is dropped; any other non-time value stays a
    /// field.
    fn take_time(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        for name in &self.times {
            let Some(value) = draft.fields.value(name) else { continue };
            match read_time(value, draft.zone) {
                Some(found) => {
                    draft.fields.forget(name);
                    draft.time = found.or(draft.time);
                    return Ok(());
                }
                None if draft.has(PARSE_ERROR) => {}
                None => draft.text(PARSE_ERROR, &format!("time field `{name}` is not a time"))?,
            }
        }
        Ok(())
    }

    fn take_message(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        let text = |name: &&String| match draft.fields.value(name) {
            Some(Value::Str(text)) if !text.is_empty() => Some(text),
            _ => None,
        };
        let found = self.messages.iter().find_map(|name| Some((name, text(&name)?)));
        let Some((name, line)) = found else { return Ok(()) };
        if name == MESSAGE {
            return Ok(());
        }
        let line = line.to_owned();
        draft.fields.forget(name);
        draft.rename(MESSAGE, "message_")?;
        draft.message(&line)
    }
}

/// Parses a time. Returns `Some(None)` for a placeholder and `None` for an invalid value.
fn read_time(value: Value<'_>, zone: &SourceZone) -> Option<Option<Timestamp>> {
    match value {
        Value::Null | Value::Int(0) | Value::Str("" | "0" | "-") => Some(None),
        value => time::read(value, true, zone).map(Some),
    }
}

/// Whether any of the patterns matches the name.
fn names(patterns: &[String], name: &str) -> bool {
    patterns.iter().any(|pattern| match pattern.strip_suffix('*') {
        Some(front) => name.starts_with(front),
        None => pattern == name,
    })
}
