//! The fixed form of an event: time, id, the common fields as text, and all stored fields as one JSON object.

use std::collections::BTreeMap;

use serde_json::value::RawValue;
use vigil_index::OwnedValue;
use vigil_model::common::CommonField;
use vigil_model::{EventId, List, Record, RecordBuilder, RecordError, Records, Timestamp, Value};

const TIME: &str = "_time";
const ID: &str = "_id";
const TIME_ASSUMED: &str = "_time_assumed";
const MESSAGE: &str = "message";

/// One event.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// Microseconds since 1970, rounded down. Spark and Iceberg refuse nanoseconds.
    pub micros: i64,
    pub id: EventId,
    /// The values of [`CommonField::ALL`].
    pub common: [Option<String>; CommonField::ALL.len()],
    /// The stored fields. The message is left out if its column is enough to restore it.
    pub fields: String,
}

/// Why a row cannot be converted.
#[derive(Debug, thiserror::Error)]
pub enum RowError {
    #[error("a row has no valid `_time` and `_id`")]
    NoEvent,
    /// The cause is left out of the message, because it may quote the row.
    #[error("the fields of a row are not a JSON object")]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Record(#[from] RecordError),
}

impl Row {
    /// Converts an event.
    pub fn of(id: EventId, record: &Record<'_>) -> Row {
        let text = |field: CommonField| match field.find(|name| record.get(name))? {
            (_, Value::Null) => None,
            (_, value) => Some(OwnedValue::from(value).to_flat_text()),
        };
        let other_message = CommonField::Message.find(|name| record.get(name).filter(|_| name != MESSAGE));
        let is_in_column = |name: &str, value: &Value<'_>| match name {
            TIME | ID | TIME_ASSUMED => true,
            MESSAGE => value.as_str().is_some() && other_message.is_none(),
            _ => false,
        };
        let stored = record.fields().filter(|(name, value)| !is_in_column(name, value));
        let assumed = record.time_assumed().then_some((TIME_ASSUMED, Value::Bool(true)));
        Row {
            micros: record.time().0.div_euclid(1_000),
            id,
            common: CommonField::ALL.map(text),
            fields: json_object(stored.chain(assumed)),
        }
    }

    /// Converts an event as a query returns it.
    pub fn of_result<'a>(columns: impl Iterator<Item = (&'a str, &'a RawValue)>) -> Result<Row, RowError> {
        let mut builder = fields_of(columns)?;
        let text = |name| builder.get(name).and_then(|value| value.as_str()).ok_or(RowError::NoEvent);
        let time: Timestamp = text(TIME)?.parse().map_err(|_| RowError::NoEvent)?;
        let id: EventId = text(ID)?.parse().map_err(|_| RowError::NoEvent)?;
        builder.remove(TIME);
        builder.remove(ID);
        let records = finish(builder, time)?;
        Ok(Row::of(id, &records.get(0).ok_or(RowError::NoEvent)?))
    }

    /// Returns the event's time.
    pub fn time(&self) -> Timestamp {
        Timestamp(self.micros.saturating_mul(1_000))
    }

    /// Estimates the memory that the row takes.
    pub fn bytes(&self) -> usize {
        size_of::<Row>() + self.fields.len() + self.common.iter().flatten().map(String::len).sum::<usize>()
    }

    /// Restores the event and asks `test` about it. Fields that held times or bytes have become text.
    pub fn satisfies(&self, test: impl FnOnce(&Record<'_>) -> bool) -> Result<bool, RowError> {
        let fields: BTreeMap<String, &RawValue> = serde_json::from_str(&self.fields)?;
        let mut builder = fields_of(fields.iter().map(|(name, value)| (name.as_str(), *value)))?;
        if let Some(message) = &self.common[CommonField::Message as usize]
            && CommonField::Message.find(|name| builder.get(name)).is_none()
        {
            builder.push(MESSAGE, Value::Str(message));
        }
        Ok(finish(builder, self.time())?.get(0).is_some_and(|record| test(&record)))
    }
}

fn json_object<'a>(fields: impl Iterator<Item = (&'a str, Value<'a>)>) -> String {
    let mut json = vec![b'{'];
    for (name, value) in fields {
        if json.len() > 1 {
            json.push(b',');
        }
        serde_json::to_writer(&mut json, name).expect("a vector takes everything");
        json.push(b':');
        OwnedValue::from(value).write_json(&mut json);
    }
    json.push(b'}');
    String::from_utf8(json).expect("JSON is text")
}

fn fields_of<'a>(fields: impl Iterator<Item = (&'a str, &'a RawValue)>) -> Result<RecordBuilder, RowError> {
    let mut builder = RecordBuilder::new();
    for (name, json) in fields {
        with_value(json, &mut |value| builder.push(name, value))?;
    }
    Ok(builder)
}

fn finish(mut builder: RecordBuilder, time: Timestamp) -> Result<Records, RowError> {
    let is_time_assumed = builder.remove(TIME_ASSUMED);
    let mut records = Records::new();
    records.push(&mut builder, time, is_time_assumed)?;
    Ok(records)
}

/// Hands the value that `json` denotes to `take`. Records have no objects, so those stay JSON text.
fn with_value(json: &RawValue, take: &mut dyn FnMut(Value<'_>)) -> Result<(), serde_json::Error> {
    let text = json.get();
    match text.as_bytes().first() {
        Some(b'n') => take(Value::Null),
        Some(b't' | b'f') => take(Value::Bool(text == "true")),
        Some(b'"') => take(Value::Str(&serde_json::from_str::<String>(text)?)),
        Some(b'[') => {
            let mut items = Vec::new();
            for item in serde_json::from_str::<Vec<&RawValue>>(text)? {
                with_value(item, &mut |value| value.encode(&mut items))?;
            }
            take(Value::List(List::from_encoded(&items)));
        }
        _ => {
            let number = text.parse().map(Value::Int).or_else(|_| text.parse().map(Value::Float));
            take(number.unwrap_or(Value::Str(text)));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use vigil_model::{Class, LogId};

    use super::*;

    fn row(fields: &str) -> Row {
        let id = EventId { log: LogId::default(), seq: 3, class: Class::Logs, offset: 1 };
        let line = format!(r#"{{"_time":"1969-12-31T23:59:59.999998001Z","_id":"{id}",{fields}}}"#);
        let columns: BTreeMap<&str, &RawValue> = serde_json::from_str(&line).expect("JSON");
        Row::of_result(columns.into_iter()).expect("an event")
    }

    #[test]
    fn common_fields_become_text_and_the_others_keep_their_types() {
        let row = row(r#""Host":"A","host":7,"level":50,"message":"hi","n":[0.1,null,"x"],"_time_assumed":true"#);
        assert_eq!(row.micros, -2);
        assert_eq!(row.common.each_ref().map(Option::as_deref), [Some("error"), Some("7"), None, Some("hi"), None]);
        assert_eq!(row.fields, r#"{"Host":"A","host":7,"level":50,"n":[0.1,null,"x"],"_time_assumed":true}"#);
    }

    #[test]
    fn the_message_returns_under_the_names_that_it_had() {
        let cases = [
            (r#""message":"a""#, "message=a"),
            (r#""message":"""#, "message="),
            (r#""message":7"#, "message=7"),
            (r#""msg":"a""#, "msg=a"),
            (r#""message":"a","msg":"a""#, "message=a msg=a"),
            (r#""message":"","msg":"b""#, "message= msg=b"),
            (r#""n":1"#, "n=1"),
        ];
        for (fields, expected) in cases {
            let is_restored = row(fields).satisfies(|record| {
                let restored: Vec<String> = record.fields().map(|(name, value)| format!("{name}={value}")).collect();
                restored.join(" ") == expected
            });
            assert!(is_restored.expect("restorable"), "{fields}");
        }
    }

    #[test]
    fn an_aggregate_is_no_event() {
        let columns: BTreeMap<&str, &RawValue> = serde_json::from_str(r#"{"n":7}"#).expect("JSON");
        assert!(matches!(Row::of_result(columns.into_iter()), Err(RowError::NoEvent)));
    }
}
