//! An event on its way out, with the fields that forwarding adds.

use vigil_index::{OwnedValue, Row};
use vigil_model::common::CommonField;
use vigil_model::{Level, Timestamp, Value};

use crate::via::{Mark, VIA, VIA_FIELDS};

/// The event's id, for targets that reserve `_id`.
pub(crate) const ID: &str = "vigil.id";

#[derive(Clone, Debug)]
pub struct Event<'a> {
    pub row: &'a Row,
    pub(crate) time: Timestamp,
    pub(crate) id: Option<OwnedValue>,
    pub(crate) via: OwnedValue,
    /// The same on every member and in every attempt. The id would not do, since one record can yield several rows.
    pub(crate) key: String,
}

impl<'a> Event<'a> {
    /// Returns `None` if the event has gone round a loop.
    pub(crate) fn new(row: &'a Row, mark: &Mark, now: Timestamp) -> Option<Event<'a>> {
        let via = mark.extend(row)?;
        let time = if let Some(OwnedValue::Time(time)) = row.get("_time") { *time } else { now };
        let id = row.get("_id").map(|id| OwnedValue::Str(id.to_string()));
        let mut content = mark.name.as_bytes().to_vec();
        row.write_json(&mut content);
        let key = blake3::hash(&content).to_hex()[..32].to_owned();
        Some(Event { row, time, id, via: OwnedValue::Str(via), key })
    }

    /// Whether the forwarder itself has written it.
    fn is_notice(&self) -> bool {
        self.id.is_none() && self.row.get(NOTICE).is_some()
    }

    /// Returns the fields of a span, with the marks of its forwarders.
    pub fn span_row(&self) -> Row {
        let own = self.row.columns().filter(|(name, _)| !VIA_FIELDS.contains(name));
        let mut row = Row::new(own.chain([(VIA, &self.via)]).map(|(name, value)| (name.into(), value.clone())));
        // A notice must be a real span: a receiver that refuses all spans still accepts an empty request.
        if self.is_notice() {
            let ids = [("trace_id", &self.key[..32]), ("span_id", &self.key[..16])];
            for (name, text) in ids.into_iter().chain([("name", NOTICE), ("service.name", "vigil")]) {
                row.push(name.into(), OwnedValue::Str(text.to_owned()));
            }
        }
        row
    }

    /// Returns the event as a query shows it, with the marks of its forwarders.
    pub fn json(&self) -> Vec<u8> {
        let own = self.row.columns().filter(|(name, _)| !VIA_FIELDS.contains(name));
        let mut out = Vec::new();
        write_object(own.chain([(VIA, &self.via)]), &mut out);
        out
    }

    /// Returns the key by which a target may drop repetitions. A notice has none.
    pub(crate) fn unique_key(&self) -> Option<&str> {
        self.id.is_some().then_some(&self.key)
    }

    /// Returns the fields for a protocol that has its own place for the time.
    pub(crate) fn fields(&self) -> impl Iterator<Item = (&str, &OwnedValue)> {
        let is_replaced =
            |name: &str| ["_time", "_time_assumed", "_id", ID].contains(&name) || VIA_FIELDS.contains(&name);
        let own = self.row.columns().filter(move |(name, _)| !is_replaced(name));
        own.chain(self.id.iter().map(|id| (ID, id))).chain([(VIA, &self.via)])
    }

    /// Returns the name and text of the stored field that provides a common one.
    pub(crate) fn common(&self, field: CommonField) -> Option<(&'static str, &'a str)> {
        let (name, value) = field.find(|name| match self.row.get(name)? {
            OwnedValue::Str(text) => Some(Value::Str(text)),
            OwnedValue::Int(number) => Some(Value::Int(*number)),
            _ => None,
        })?;
        Some((name, value.as_str()?))
    }

    pub(crate) fn text(&self, field: CommonField) -> Option<&'a str> {
        self.common(field).map(|(_, text)| text)
    }

    pub(crate) fn level(&self) -> Option<Level> {
        Level::of_word(self.text(CommonField::Level)?)
    }
}

/// The field that says what a notice is about.
const NOTICE: &str = "vigil.notice";

/// Returns an event in which the forwarder tells the target something.
pub(crate) fn notice(kind: &str, message: String, now: Timestamp) -> Row {
    Row::new([
        ("_time".into(), OwnedValue::Time(now)),
        ("message".into(), OwnedValue::Str(message)),
        (NOTICE.into(), OwnedValue::Str(kind.to_owned())),
    ])
}

pub(crate) fn write_object<'v>(fields: impl Iterator<Item = (&'v str, &'v OwnedValue)>, out: &mut Vec<u8>) {
    out.push(b'{');
    for (n, (name, value)) in fields.enumerate() {
        if n > 0 {
            out.push(b',');
        }
        write_text(name, out);
        out.push(b':');
        value.write_json(out);
    }
    out.push(b'}');
}

pub(crate) fn write_text(text: &str, out: &mut Vec<u8>) {
    serde_json::to_writer(out, text).expect("a vector takes everything");
}
