//! Converts a systemd journal entry to event fields.
//!
//! Fields keep their journal names, except that `MESSAGE` becomes `message`, `_HOSTNAME` `host.name`,
//! `SYSLOG_IDENTIFIER` `process.name`, `_PID` `process.pid`, `_SYSTEMD_UNIT` `systemd.unit`, and `__REALTIME_TIMESTAMP`
//! the event time. `PRIORITY` stays and also sets `level`; `_COMM` stays and is the fallback for `process.name`. A
//! repeated field keeps all its values in a list.

use std::borrow::Cow;
use std::ops::Range;

use vigil_model::limits::RECORD_FIELDS_MAX;
use vigil_model::{List, RecordError, Timestamp, Value};

use crate::draft::Draft;
use crate::event::PARSE_ERROR;
use crate::limits::{JOURNAL_FIELD_BYTES_MAX, JOURNAL_NAME_BYTES_MAX, LINE_BYTES_MAX};
use crate::partial_input::whole_characters;
use crate::text::INVALID_UTF8;
use crate::{Refusal, Severity};

/// Journal fields that are renamed to standard names.
const NAMES: [(&str, &str); 4] = [
    ("MESSAGE", "message"),
    ("_HOSTNAME", "host.name"),
    ("SYSLOG_IDENTIFIER", PROGRAM),
    ("_SYSTEMD_UNIT", "systemd.unit"),
];
const PROGRAM: &str = "process.name";

/// Collects the fields of one entry. Values are truncated at [`JOURNAL_FIELD_BYTES_MAX`] each and [`LINE_BYTES_MAX`] in
/// total.
#[derive(Default)]
pub(super) struct Entry {
    bytes: Vec<u8>,
    /// The byte ranges of each field's name and value.
    fields: Vec<(Range<usize>, Range<usize>)>,
    /// Bytes discarded from values.
    left_out: u64,
}

/// Whether the bytes are a valid field name: capital letters, digits and underscores.
pub(super) fn is_name(bytes: &[u8]) -> bool {
    let part = |byte: &u8| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_');
    (1..=JOURNAL_NAME_BYTES_MAX).contains(&bytes.len()) && bytes.iter().all(part)
}

impl Entry {
    /// Whether it has no fields.
    pub(super) fn is_empty(&self) -> bool {
        self.fields.is_empty()
    }

    /// Resets for the next entry.
    pub(super) fn clear(&mut self) {
        self.bytes.clear();
        self.fields.clear();
        self.left_out = 0;
    }

    /// Adds a field of `length` bytes, of which `value` is the start.
    pub(super) fn add(&mut self, name: &[u8], value: &[u8], length: u64) {
        assert!(is_name(name), "names were looked at before");
        if self.fields.len() > RECORD_FIELDS_MAX {
            return;
        }
        let room = LINE_BYTES_MAX.saturating_sub(self.bytes.len()).min(JOURNAL_FIELD_BYTES_MAX);
        let value = if length > room as u64 { whole_characters(&value[..value.len().min(room)]) } else { value };
        self.left_out += length - value.len() as u64;
        let start = self.bytes.len();
        self.bytes.extend_from_slice(name);
        let middle = self.bytes.len();
        self.bytes.extend_from_slice(value);
        self.fields.push((start..middle, middle..self.bytes.len()));
    }

    /// Returns why the entry must be rejected, if so.
    pub(super) fn refusal(&self) -> Option<Refusal> {
        let count = self.fields.len();
        (count > RECORD_FIELDS_MAX).then(|| RecordError::TooManyFields(count).into())
    }

    /// Puts all fields into the draft.
    pub(super) fn put(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        let mut fields: Vec<(&str, Cow<'_, str>)> = self.fields.iter().map(|field| self.texts(field)).collect();
        // The stable sort groups equal names and keeps their values in order.
        fields.sort_by_key(|(name, _)| *name);
        let named = fields.iter().any(|(name, _)| *name == "SYSLOG_IDENTIFIER");
        for same in fields.chunk_by(|(a, _), (b, _)| a == b) {
            match same {
                [("_COMM", value)] if !named => draft.text(PROGRAM, value)?,
                _ => {}
            }
            match same {
                [(name, value)] => put_one(name, value, draft)?,
                several => put_list(several, draft)?,
            }
        }
        draft.fields.left_out = self.left_out;
        match fields.iter().any(|(_, value)| matches!(value, Cow::Owned(_))) {
            true => draft.text(PARSE_ERROR, INVALID_UTF8),
            false => Ok(()),
        }
    }

    fn texts(&self, (name, value): &(Range<usize>, Range<usize>)) -> (&str, Cow<'_, str>) {
        let name = std::str::from_utf8(&self.bytes[name.clone()]).expect("names are letters and digits");
        (name, String::from_utf8_lossy(&self.bytes[value.clone()]))
    }
}

fn put_one(name: &str, value: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let number: Option<i64> = value.parse().ok();
    match (name, number) {
        ("__REALTIME_TIMESTAMP", Some(micros)) if micros.checked_mul(1_000).is_some() => {
            draft.time = micros.checked_mul(1_000).map(Timestamp);
            Ok(())
        }
        ("_PID", Some(pid)) => draft.number("process.pid", pid),
        ("PRIORITY", code) => {
            if let Some(severity) = code.and_then(Severity::of_syslog) {
                draft.text("level", severity.name())?;
            }
            draft.text(name, value)
        }
        _ => draft.text(called(name), value),
    }
}

fn put_list(several: &[(&str, Cow<'_, str>)], draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let mut items = Vec::new();
    several.iter().for_each(|(_, value)| Value::Str(value).encode(&mut items));
    draft.put(called(several[0].0), Value::List(List::from_encoded(&items)))
}

/// Returns the event field name for a journal field.
fn called(name: &str) -> &str {
    NAMES.iter().find(|(own, _)| *own == name).map_or(name, |(_, called)| called)
}
