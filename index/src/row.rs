//! Result rows and their JSON serialization.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::Arc;

use vigil_model::{EventId, Record};
use vigil_query::Permission;

use crate::OwnedValue;
use crate::value::Cell;

/// An ordered list of uniquely named columns.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Row {
    columns: Vec<(Arc<str>, OwnedValue)>,
}

/// Maximum number of interned column names. Further names are allocated on each use.
const NAMES_SHARED_MAX: usize = 8_192;

/// Column of the event time.
pub(crate) const TIME: &str = "_time";
/// Column of the event id.
pub(crate) const ID: &str = "_id";
/// Column that is true if the arrival time replaces a missing event time.
pub(crate) const TIME_ASSUMED: &str = "_time_assumed";

impl Row {
    /// Creates a row. If a name occurs twice, the first column wins.
    pub fn new(columns: impl IntoIterator<Item = (Arc<str>, OwnedValue)>) -> Row {
        let mut row = Row::default();
        columns.into_iter().for_each(|(name, value)| row.push(name, value));
        row
    }

    /// Converts an event to a row: `_time`, `_id`, its fields by name, and `_time_assumed` if true. Fields with one of
    /// these reserved names are omitted. Returns `None` if `permission` denies the event; callers must then behave as
    /// if it did not exist.
    pub fn event(id: EventId, record: &Record<'_>, permission: &Permission) -> Option<Row> {
        if !permission.admits(id.class, record) {
            return None;
        }
        let mut row = Row { columns: event_columns(id, record, &mut |name| name.into()) };
        permission.hidden_fields(id.class).for_each(|field| row.remove(field));
        Some(row)
    }

    /// Creates a row from columns whose names are known to be unique.
    pub(crate) fn of_columns(columns: Vec<(Arc<str>, OwnedValue)>) -> Row {
        Row { columns }
    }

    pub(crate) fn with_capacity(columns: usize) -> Row {
        Row { columns: Vec::with_capacity(columns) }
    }

    /// Approximate memory use in bytes. Names are shared, so only their pointers count.
    pub fn size(&self) -> usize {
        let column = size_of::<(Arc<str>, OwnedValue)>();
        size_of::<Row>() + self.columns.iter().map(|(_, value)| column + value.heap_bytes()).sum::<usize>()
    }

    /// Adds a column, unless one with this name exists.
    pub fn push(&mut self, name: Arc<str>, value: OwnedValue) {
        if self.get(&name).is_none() {
            self.columns.push((name, value));
        }
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.columns.retain(|(column, _)| &**column != name);
    }

    /// Returns the value of a column.
    pub fn get(&self, name: &str) -> Option<&OwnedValue> {
        self.columns.iter().find(|(column, _)| &**column == name).map(|(_, value)| value)
    }

    /// Iterates over names and values, in order.
    pub fn columns(&self) -> impl ExactSizeIterator<Item = (&str, &OwnedValue)> {
        self.columns.iter().map(|(name, value)| (&**name, value))
    }

    /// Returns the number of columns.
    pub fn len(&self) -> usize {
        self.columns.len()
    }

    /// Whether the row has no columns.
    pub fn is_empty(&self) -> bool {
        self.columns.is_empty()
    }

    /// Appends the row as one JSON object, without spaces or line end.
    pub fn write_json(&self, out: &mut Vec<u8>) {
        out.push(b'{');
        for (n, (name, value)) in self.columns.iter().enumerate() {
            if n > 0 {
                out.push(b',');
            }
            write_json_text(name, out);
            out.push(b':');
            value.write_json(out);
        }
        out.push(b'}');
    }

    /// Appends the row as one line for text-only clients: a JSON object of strings, without the empty ones.
    pub fn write_flat_line(&self, out: &mut Vec<u8>) {
        out.push(b'{');
        let start = out.len();
        for (name, value) in &self.columns {
            let text = match value {
                OwnedValue::Str(text) => text,
                other => &other.to_flat_text(),
            };
            if text.is_empty() {
                continue;
            }
            if out.len() > start {
                out.push(b',');
            }
            write_json_text(name, out);
            out.push(b':');
            write_json_text(text, out);
        }
        out.extend_from_slice(b"}\n");
    }

    pub(crate) fn cell(&self, name: &str) -> Option<Cell<'_>> {
        self.get(name).map(Cell::Owned)
    }
}

/// Interns column names.
#[derive(Default)]
pub(crate) struct Names {
    known: BTreeMap<String, Arc<str>>,
    /// The latest name at each position of a row.
    recent: Vec<Arc<str>>,
}

impl Names {
    /// Like [`Names::get`], and faster if the previous row had this name at the same position.
    pub(crate) fn at(&mut self, position: usize, name: &str) -> Arc<str> {
        if let Some(recent) = self.recent.get(position).filter(|recent| ***recent == *name) {
            return recent.clone();
        }
        let name = self.get(name);
        match self.recent.get_mut(position) {
            Some(recent) => recent.clone_from(&name),
            None => self.recent.push(name.clone()),
        }
        name
    }

    pub(crate) fn get(&mut self, name: &str) -> Arc<str> {
        match self.known.get(name) {
            Some(known) => known.clone(),
            None if self.known.len() >= NAMES_SHARED_MAX => name.into(),
            None => self.known.entry(name.to_owned()).or_insert_with(|| name.into()).clone(),
        }
    }
}

pub(crate) fn event_columns(
    id: EventId,
    record: &Record<'_>,
    name_of: &mut dyn FnMut(&str) -> Arc<str>,
) -> Vec<(Arc<str>, OwnedValue)> {
    let mut columns = vec![(name_of(TIME), OwnedValue::Time(record.time())), (name_of(ID), OwnedValue::Id(id))];
    for (name, value) in record.fields().filter(|(name, _)| !is_reserved(name)) {
        columns.push((name_of(name), value.into()));
    }
    if record.time_assumed() {
        columns.push((name_of(TIME_ASSUMED), OwnedValue::Bool(true)));
    }
    columns
}

pub(crate) fn is_reserved(name: &str) -> bool {
    matches!(name, TIME | ID | TIME_ASSUMED)
}

impl OwnedValue {
    /// Formats the value for text-only clients: a list as JSON, anything else as its plain text.
    pub fn to_flat_text(&self) -> String {
        let OwnedValue::List(items) = self else { return self.to_string() };
        let mut json = Vec::new();
        write_json_list(items, &mut json);
        String::from_utf8(json).expect("JSON is text")
    }

    /// Appends the value as JSON: bytes as a hex string, times as RFC 3339, NaN and infinities as strings. Floats
    /// outside the 64-bit integer range get an exponent; otherwise they would be read back as an out-of-range integer.
    pub fn write_json(&self, out: &mut Vec<u8>) {
        match self {
            OwnedValue::Null => out.extend_from_slice(b"null"),
            OwnedValue::Bool(value) => out.extend_from_slice(if *value { b"true" } else { b"false" }),
            OwnedValue::Int(value) => write_plain(value, out),
            OwnedValue::Float(value) if value.is_finite() && value.abs() >= i64::MAX as f64 => {
                write!(out, "{value:e}").expect("a vector takes everything");
            }
            OwnedValue::Float(value) if value.is_finite() => write_plain(value, out),
            OwnedValue::Float(value) => write_quoted(value, out),
            OwnedValue::Str(text) => write_json_text(text, out),
            OwnedValue::Bytes(bytes) => write_quoted(data_encoding::HEXLOWER.encode(bytes), out),
            OwnedValue::Time(time) => write_quoted(time, out),
            OwnedValue::Id(id) => write_quoted(id, out),
            OwnedValue::List(items) => write_json_list(items, out),
        }
    }
}

fn write_json_list(items: &[OwnedValue], out: &mut Vec<u8>) {
    out.push(b'[');
    for (n, item) in items.iter().enumerate() {
        if n > 0 {
            out.push(b',');
        }
        item.write_json(out);
    }
    out.push(b']');
}

fn write_plain(value: impl std::fmt::Display, out: &mut Vec<u8>) {
    write!(out, "{value}").expect("a vector takes everything");
}

/// Writes a quoted string that needs no escaping.
fn write_quoted(value: impl std::fmt::Display, out: &mut Vec<u8>) {
    write!(out, "\"{value}\"").expect("a vector takes everything");
}

fn write_json_text(text: &str, out: &mut Vec<u8>) {
    out.push(b'"');
    let mut rest = text.as_bytes();
    while let Some(at) = first_to_escape(rest) {
        out.extend_from_slice(&rest[..at]);
        write_escape(rest[at], out);
        rest = &rest[at + 1..];
    }
    out.extend_from_slice(rest);
    out.push(b'"');
}

#[inline]
const fn needs_escape(byte: u8) -> bool {
    (byte < 0x20) | (byte == b'"') | (byte == b'\\')
}

const NEEDS_ESCAPE: [bool; 256] = {
    let mut table = [false; 256];
    let mut byte = 0;
    while byte < 256 {
        table[byte] = needs_escape(byte as u8);
        byte += 1;
    }
    table
};

#[inline]
fn first_to_escape(bytes: &[u8]) -> Option<usize> {
    const CHUNK: usize = 16;
    // Without an early exit, the test of a chunk compiles to a few vector instructions.
    let is_plain = |chunk: &&[u8; CHUNK]| !chunk.iter().fold(false, |found, byte| found | needs_escape(*byte));
    let plain = CHUNK * bytes.as_chunks().0.iter().take_while(is_plain).count();
    bytes[plain..].iter().position(|byte| NEEDS_ESCAPE[usize::from(*byte)]).map(|at| plain + at)
}

fn write_escape(byte: u8, out: &mut Vec<u8>) {
    match byte {
        b'"' => out.extend_from_slice(b"\\\""),
        b'\\' => out.extend_from_slice(b"\\\\"),
        b'\n' => out.extend_from_slice(b"\\n"),
        b'\r' => out.extend_from_slice(b"\\r"),
        b'\t' => out.extend_from_slice(b"\\t"),
        _ => write!(out, "\\u{byte:04x}").expect("a vector takes everything"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;
    use vigil_model::{Class, LogId, RecordBuilder, Timestamp, Value};

    fn json(row: &Row) -> String {
        let mut out = Vec::new();
        row.write_json(&mut out);
        String::from_utf8(out).expect("JSON is text")
    }

    #[test]
    fn an_event_is_a_row_and_reserved_names_win() {
        let mut builder = RecordBuilder::new();
        builder.push("n", Value::Int(-3));
        builder.push("_id", Value::Str("mine"));
        builder.push("ratio", Value::Float(0.5));
        builder.push("huge", Value::Float(-1e20));
        builder.push("odd", Value::Float(f64::INFINITY));
        builder.push("text", Value::Str("a \"b\"\n\u{1}é\\"));
        builder.push("raw", Value::Bytes(&[1, 255]));
        builder.push("none", Value::Null);
        let mut bytes = Vec::new();
        builder.finish(Timestamp(0), true, &mut bytes).expect("small");
        let id = EventId { log: LogId::default(), seq: 1, class: Class::Logs, offset: 2 };
        let row = Row::event(id, &Record::view(&bytes).expect("a record"), &Permission::everything())
            .expect("everything is permitted");
        expect![[r#"{"_time":"1970-01-01T00:00:00Z","_id":"ID","huge":-1e20,"n":-3,"none":null,"odd":"inf","ratio":0.5,"raw":"01ff","text":"a \"b\"\n\u0001é\\","_time_assumed":true}"#]]
            .assert_eq(&json(&row).replace(&id.to_string(), "ID"));
    }

    #[test]
    fn lists_are_written_as_arrays() {
        let row = Row::new([
            ("a".into(), OwnedValue::Int(1)),
            ("b".into(), OwnedValue::List(vec![OwnedValue::Bool(true), OwnedValue::Null])),
        ]);
        expect![[r#"{"a":1,"b":[true,null]}"#]].assert_eq(&json(&row));
    }
}
