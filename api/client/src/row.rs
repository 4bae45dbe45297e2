//! A result row on the client. Columns keep the node's order and values stay raw JSON, so that numbers are never
//! altered.

use std::borrow::Cow;
use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::value::RawValue;
use vigil_index::OwnedValue;
use vigil_model::common::CommonField;
use vigil_model::{Level, Value};

/// Columns in order.
#[derive(Clone, Debug, Default)]
pub struct Row(Vec<(String, Box<RawValue>)>);

impl Row {
    /// Parses one line of NDJSON.
    pub fn parse(line: &[u8]) -> Result<Row, serde_json::Error> {
        serde_json::from_slice(line)
    }

    /// Iterates over names and values.
    pub fn columns(&self) -> impl Iterator<Item = (&str, &RawValue)> {
        self.0.iter().map(|(name, value)| (name.as_str(), &**value))
    }

    /// Returns a value as raw JSON.
    pub fn get(&self, name: &str) -> Option<&RawValue> {
        self.0.iter().find(|(column, _)| column == name).map(|(_, value)| &**value)
    }

    /// Returns a value as text, without JSON quotes.
    pub fn text(&self, name: &str) -> Option<Cow<'_, str>> {
        self.get(name).map(plain)
    }

    /// Removes the columns for which `leaves` returns true.
    pub fn without(mut self, leaves: impl Fn(&str, &RawValue) -> bool) -> Row {
        self.0.retain(|(name, value)| !leaves(name, value));
        self
    }

    /// Returns whether the row is an event, rather than an aggregate or a projection.
    pub fn is_event(&self) -> bool {
        self.get("_id").is_some()
    }

    /// Returns the name of the message field.
    pub fn message_field(&self) -> Option<&'static str> {
        self.holder(CommonField::Message)
    }

    /// Returns the name of the level field.
    pub fn level_field(&self) -> Option<&'static str> {
        self.holder(CommonField::Level)
    }

    /// Returns the name of the host field.
    pub fn host_field(&self) -> Option<&'static str> {
        self.holder(CommonField::Host)
    }

    /// Returns the level, if it is one of the known ones.
    pub fn level(&self) -> Option<Level> {
        Level::of_word(&self.common(CommonField::Level)?.1)
    }

    fn holder(&self, field: CommonField) -> Option<&'static str> {
        self.common(field).map(|(name, _)| name)
    }

    /// Returns the column that provides a common field, and the field's text.
    fn common(&self, field: CommonField) -> Option<(&'static str, String)> {
        field.candidates().iter().find_map(|candidate| {
            let text = plain(self.get(candidate.name).filter(|value| !matches!(value.get(), "null" | "[]"))?);
            Some((candidate.name, candidate.reading.read(Value::Str(&text))?.to_string()))
        })
    }
}

/// Returns the content of a string, or the JSON of any other value.
pub fn plain(value: &RawValue) -> Cow<'_, str> {
    let raw = value.get();
    match raw.starts_with('"') {
        true => serde_json::from_str::<String>(raw).map_or(Cow::Borrowed(raw), Cow::Owned),
        false => Cow::Borrowed(raw),
    }
}

/// Converts a value to JSON as in query results.
pub fn json_of(value: &Value<'_>) -> serde_json::Value {
    let mut written = Vec::new();
    OwnedValue::from(*value).write_json(&mut written);
    serde_json::from_slice(&written).expect("what is written as JSON reads as JSON")
}

/// Whether a value is a number.
pub fn is_number(value: &RawValue) -> bool {
    value.get().starts_with(|c: char| c == '-' || c.is_ascii_digit())
}

impl<'de> Deserialize<'de> for Row {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Row, D::Error> {
        struct Columns;
        impl<'de> Visitor<'de> for Columns {
            type Value = Row;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a row, which is an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Row, A::Error> {
                let mut row = Row::default();
                while let Some(column) = map.next_entry()? {
                    row.0.push(column);
                }
                Ok(row)
            }
        }
        deserializer.deserialize_map(Columns)
    }
}

impl Serialize for Row {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(Some(self.0.len()))?;
        for (name, value) in &self.0 {
            map.serialize_entry(name, value)?;
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_keeps_order_and_every_digit() {
        let text = r#"{"z":1.10,"a":18446744073709551616,"m":"x\ny","_id":"i"}"#;
        let row = Row::parse(text.as_bytes()).expect("a row");
        assert_eq!(serde_json::to_string(&row).expect("writes"), text);
        assert_eq!(row.text("a").as_deref(), Some("18446744073709551616"));
        assert_eq!(row.text("m").as_deref(), Some("x\ny"));
        assert!(row.is_event());
    }

    #[test]
    fn roles_go_by_name_and_skip_null() {
        let row = Row::parse(br#"{"message":null,"msg":"hi","severity":"warn"}"#).expect("a row");
        assert_eq!(row.message_field(), Some("msg"));
        assert_eq!(row.level_field(), Some("severity"));
        assert_eq!(row.host_field(), None);
    }
}
