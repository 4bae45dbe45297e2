//! The draft event that a parser fills with fields and a time.

use vigil_model::{Reader, Timestamp, Value};

use crate::event::MESSAGE;
use crate::fields::Fields;
use crate::front::front;
use crate::limits::LINE_BYTES_MAX;
use crate::time::SourceZone;
use crate::{Refusal, json};

/// Suffix for a field whose name is taken by a field of the event's container, as in Loki.
const EXTRACTED: &str = "_extracted";

/// Returns `name` with [`EXTRACTED`] appended as often as needed to be free.
pub(crate) fn extracted_name(name: &str, is_taken: impl Fn(&str) -> bool) -> String {
    let mut free = format!("{name}{EXTRACTED}");
    while is_taken(&free) {
        free.push_str(EXTRACTED);
    }
    free
}

/// Why a line does not match its format. It is stored as plain text with `parse_error`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Mismatch {
    /// A short description of what was expected or found.
    Form(String),
    /// It parses, but no record can hold the event.
    Refused(Refusal),
}

impl From<Refusal> for Mismatch {
    fn from(refusal: Refusal) -> Mismatch {
        Mismatch::Refused(refusal)
    }
}

impl From<&str> for Mismatch {
    fn from(form: &str) -> Mismatch {
        Mismatch::Form(form.to_owned())
    }
}

/// An event under construction.
pub(crate) struct Draft<'a> {
    pub(crate) fields: &'a mut Fields,
    /// The time that the parser found. If `None`, the usual time fields are tried.
    pub(crate) time: Option<Timestamp>,
    /// The arrival time, used to infer a missing year.
    pub(crate) now: Timestamp,
    /// The zone for times without one.
    pub(crate) zone: &'a SourceZone,
    /// Whether the line is a directive rather than an event.
    pub(crate) skipped: bool,
}

impl<'a> Draft<'a> {
    /// Creates an empty draft for a parser of whole lines.
    pub(crate) fn new(fields: &'a mut Fields, now: Timestamp, zone: &'a SourceZone) -> Draft<'a> {
        Draft { fields, time: None, now, zone, skipped: false }
    }
}

impl Draft<'_> {
    /// Marks the line as a directive rather than an event, such as W3C's `#Fields:`.
    pub(crate) fn skip(&mut self) {
        self.skipped = true;
    }

    /// Adds a field. For a duplicate name the last value wins.
    pub(crate) fn put(&mut self, name: &str, value: Value<'_>) -> Result<(), Refusal> {
        self.fields.add(name, value)
    }

    /// Adds a string field.
    pub(crate) fn text(&mut self, name: &str, text: &str) -> Result<(), Refusal> {
        self.put(name, Value::Str(text))
    }

    /// Adds an integer field.
    pub(crate) fn number(&mut self, name: &str, number: i64) -> Result<(), Refusal> {
        self.put(name, Value::Int(number))
    }

    /// Adds all members of a JSON object, flattening nested ones to dotted names as for NDJSON.
    pub(crate) fn object(&mut self, text: &str) -> Result<(), Refusal> {
        json::read_repaired(text, self.fields, |_| ())
    }

    /// Adds a field of the event's container, such as a stream label or resource attribute. It keeps its name, and a
    /// different event value with that name becomes `NAME_extracted`, so call this after adding the event's own fields.
    /// `message` is the exception: the container's becomes `message_`.
    pub(crate) fn outer(&mut self, name: &str, value: Value<'_>) -> Result<(), Refusal> {
        let name = if name == MESSAGE && self.has(MESSAGE) { "message_" } else { name };
        if self.fields.value(name).is_some_and(|own| own != value) {
            let free = extracted_name(name, |name| self.has(name));
            self.rename(name, &free)?;
        }
        self.put(name, value)
    }

    /// Like [`Draft::outer`], for all members of a JSON object.
    pub(crate) fn outer_object(&mut self, text: &str) -> Result<(), Refusal> {
        let mut outer = Fields::default();
        outer.begin_part_of(self.fields);
        json::read_exact(text, &mut outer)?;
        outer.builder.settle();
        self.fields.adopt_duplicates(&mut outer);
        outer.builder.iter().try_for_each(|(name, value)| self.outer(name, value))
    }

    /// Adds a line as the message, or as much of it as fits.
    pub(crate) fn message(&mut self, line: &str) -> Result<(), Refusal> {
        let whole = line.len();
        let line = front(line, LINE_BYTES_MAX);
        self.fields.left_out += (whole - line.len()) as u64;
        self.text(MESSAGE, line)
    }

    /// Sets the time that counts if the event's line has none, such as when the sender has read it.
    pub(crate) fn assume_time(&mut self, time: Option<Timestamp>) {
        self.time = time;
        self.fields.assumed.time = time.is_some();
    }

    /// Renames a field, if present.
    pub(crate) fn rename(&mut self, from: &str, to: &str) -> Result<(), Refusal> {
        let Some(value) = self.fields.value(from) else { return Ok(()) };
        let mut encoded = Vec::new();
        value.encode(&mut encoded);
        self.fields.forget(from);
        let value = Value::decode(&mut Reader(&encoded)).expect("what was encoded just now is decoded");
        self.put(to, value)
    }

    /// Whether the field exists.
    pub(crate) fn has(&self, name: &str) -> bool {
        self.fields.has(name)
    }
}
