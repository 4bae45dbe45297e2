//! Reads rows from JSON, and groups them into messages of a limited size.

use prost::Message;
use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;

use crate::limits::STREAM_MESSAGE_BYTES_MAX;
use crate::proto::value::Kind;
use crate::proto::{Row, Value, ValueList};

impl<'de> Deserialize<'de> for Row {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Row, D::Error> {
        Ok(Row { fields: Deserialize::deserialize(deserializer)? })
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Value, D::Error> {
        Json::deserialize(deserializer).map(value)
    }
}

fn value(json: Json) -> Value {
    let kind = match json {
        Json::Null => None,
        Json::Bool(truth) => Some(Kind::BoolValue(truth)),
        Json::Number(number) => number.as_i64().map(Kind::IntValue).or_else(|| number.as_f64().map(Kind::DoubleValue)),
        Json::String(text) => Some(Kind::StringValue(text)),
        Json::Array(items) => Some(Kind::ListValue(ValueList { values: items.into_iter().map(value).collect() })),
        // Rows are flat, so there is no kind for this.
        Json::Object(_) => Some(Kind::StringValue(json.to_string())),
    };
    Value { kind }
}

/// The rows of a stream's next message.
#[derive(Default)]
pub(crate) struct RowBuffer {
    rows: Vec<Row>,
    bytes: usize,
}

impl RowBuffer {
    /// Adds a row. Returns the earlier ones if it does not fit into a message with them.
    pub(crate) fn push(&mut self, row: Row) -> Option<Vec<Row>> {
        let bytes = row.encoded_len();
        let is_full = !self.rows.is_empty() && self.bytes + bytes > STREAM_MESSAGE_BYTES_MAX;
        let earlier = is_full.then(|| self.take());
        self.rows.push(row);
        self.bytes += bytes;
        earlier
    }

    pub(crate) fn take(&mut self) -> Vec<Row> {
        std::mem::take(self).rows
    }
}
