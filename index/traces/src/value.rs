//! The values of attributes.

use vigil_model::Value;

/// The value of an attribute. Maps do not occur, because their members are stored under dotted names.
#[derive(Clone, Debug, PartialEq)]
pub enum AttributeValue {
    Null,
    Bool(bool),
    Int(i64),
    Float(f64),
    Str(String),
    Bytes(Vec<u8>),
    List(Vec<AttributeValue>),
}

impl AttributeValue {
    pub fn as_str(&self) -> Option<&str> {
        if let AttributeValue::Str(text) = self { Some(text) } else { None }
    }

    pub fn as_int(&self) -> Option<i64> {
        if let AttributeValue::Int(number) = self { Some(*number) } else { None }
    }

    pub(crate) fn into_text(self) -> String {
        if let AttributeValue::Str(text) = self { text } else { String::new() }
    }

    /// Returns the items of a list. Any other value is the only item.
    pub(crate) fn into_items(self) -> Vec<AttributeValue> {
        if let AttributeValue::List(items) = self { items } else { vec![self] }
    }
}

/// A time becomes its nanoseconds since 1970.
impl From<Value<'_>> for AttributeValue {
    fn from(value: Value<'_>) -> AttributeValue {
        match value {
            Value::Null => AttributeValue::Null,
            Value::Bool(value) => AttributeValue::Bool(value),
            Value::Int(number) => AttributeValue::Int(number),
            Value::Float(number) => AttributeValue::Float(number),
            Value::Str(text) => AttributeValue::Str(text.to_owned()),
            Value::Bytes(bytes) => AttributeValue::Bytes(bytes.to_vec()),
            Value::Time(time) => AttributeValue::Int(time.0),
            Value::List(list) => AttributeValue::List(list.iter().map(AttributeValue::from).collect()),
        }
    }
}
