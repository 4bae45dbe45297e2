//! The values of a template, and how Go converts, compares and prints them.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

use serde_json::Value as Json;

use super::{Result, TemplateError, printf, time};
use crate::Pattern;
use crate::logql::pipeline::Entry;

#[derive(Clone, Debug)]
pub(super) enum Value<'a> {
    Nil,
    Bool(bool),
    Int(i64),
    Float(f64),
    Text(Cow<'a, str>),
    Regex(&'a Pattern),
    Time(jiff::Timestamp),
    List(Rc<[Value<'a>]>),
    Map(Rc<BTreeMap<String, Value<'a>>>),
    /// The labels of the line: the initial value of `.`.
    Labels(&'a Entry<'a>),
}

impl<'a> From<&'a str> for Value<'a> {
    fn from(text: &'a str) -> Value<'a> {
        Value::Text(text.into())
    }
}

impl From<String> for Value<'_> {
    fn from(text: String) -> Self {
        Value::Text(text.into())
    }
}

impl From<Json> for Value<'_> {
    fn from(json: Json) -> Self {
        match json {
            Json::Null => Value::Nil,
            Json::Bool(value) => Value::Bool(value),
            Json::Number(number) => number.as_f64().map_or(Value::Nil, Value::Float),
            Json::String(text) => text.into(),
            Json::Array(items) => Value::List(items.into_iter().map(Value::from).collect()),
            Json::Object(members) => {
                Value::Map(Rc::new(members.into_iter().map(|(name, value)| (name, value.into())).collect()))
            }
        }
    }
}

impl<'a> Value<'a> {
    /// Whether `if` treats the value as true: anything except zero and empty values.
    pub(super) fn is_true(&self) -> bool {
        match self {
            Value::Nil => false,
            Value::Bool(value) => *value,
            Value::Int(value) => *value != 0,
            Value::Float(value) => *value != 0.0,
            Value::Regex(_) | Value::Time(_) => true,
            Value::Text(_) | Value::List(_) | Value::Map(_) | Value::Labels(_) => self.len().ok() != Some(0),
        }
    }

    pub(super) fn len(&self) -> Result<usize> {
        match self {
            Value::Text(text) => Ok(text.len()),
            Value::List(items) => Ok(items.len()),
            Value::Map(members) => Ok(members.len()),
            Value::Labels(entry) => Ok(entry.labels().count()),
            _ => Err(TemplateError::NoLength(self.to_string())),
        }
    }

    /// Approximate cost of copying or reading the value.
    pub(super) fn bytes(&self) -> usize {
        match self {
            Value::Text(text) => text.len(),
            Value::List(items) => items.iter().map(|item| 1 + item.bytes()).sum(),
            Value::Map(members) => members.iter().map(|(name, value)| 1 + name.len() + value.bytes()).sum(),
            Value::Labels(entry) => entry.labels().map(|label| 1 + label.name.len() + label.value.len()).sum(),
            _ => 0,
        }
    }

    pub(super) fn text(&self) -> Cow<'_, str> {
        match self {
            Value::Text(text) => Cow::Borrowed(text),
            Value::Nil => Cow::Borrowed(""),
            other => other.to_string().into(),
        }
    }

    /// Converts to an integer, or 0 if it is not numeric.
    pub(super) fn int(&self) -> i64 {
        match self {
            Value::Int(value) => *value,
            Value::Text(text) => text.parse().unwrap_or_else(|_| self.float() as i64),
            other => other.float() as i64,
        }
    }

    /// Converts to a float, or 0 if it is not numeric.
    pub(super) fn float(&self) -> f64 {
        match self {
            Value::Bool(value) => f64::from(u8::from(*value)),
            Value::Int(value) => *value as f64,
            Value::Float(value) => *value,
            Value::Text(text) => text.parse().unwrap_or(0.0),
            _ => 0.0,
        }
    }

    /// Compares with a value of the same kind. Returns `None` if they are unequal and unordered.
    pub(super) fn compare(&self, other: &Value<'_>) -> Result<Option<Ordering>> {
        Ok(match (self, other) {
            (Value::Nil, Value::Nil) => Some(Ordering::Equal),
            (Value::Nil, _) | (_, Value::Nil) => None,
            (Value::Bool(a), Value::Bool(b)) => Some(a.cmp(b)),
            (Value::Int(a), Value::Int(b)) => Some(a.cmp(b)),
            (Value::Int(_) | Value::Float(_), Value::Int(_) | Value::Float(_)) => {
                self.float().partial_cmp(&other.float())
            }
            (Value::Text(a), Value::Text(b)) => Some(a.cmp(b)),
            (Value::Time(a), Value::Time(b)) => Some(a.cmp(b)),
            _ => {
                return Err(TemplateError::DifferentTypes);
            }
        })
    }

    /// Returns the keys and values in the order of `range`.
    pub(super) fn items(&self) -> Result<Vec<(Value<'a>, Value<'a>)>> {
        Ok(match self {
            Value::Nil => Vec::new(),
            Value::List(items) => (0..).map(Value::Int).zip(items.iter().cloned()).collect(),
            Value::Map(members) => members.iter().map(|(name, value)| (name.clone().into(), value.clone())).collect(),
            Value::Labels(entry) => entry.labels().map(|label| (label.name.into(), label.value.into())).collect(),
            _ => return Err(TemplateError::NotIterable),
        })
    }

    /// `index value key`
    pub(super) fn index(&self, key: &Value<'_>) -> Result<Value<'a>> {
        match self {
            Value::List(items) => {
                let item = usize::try_from(key.int()).ok().and_then(|at| items.get(at));
                item.cloned().ok_or_else(|| TemplateError::IndexOutOfRange(key.int()))
            }
            Value::Map(members) => Ok(members.get(&*key.text()).cloned().unwrap_or(Value::Nil)),
            Value::Labels(entry) => Ok(entry.get(&key.text()).unwrap_or_default().into()),
            _ => Err(TemplateError::NotIndexable(key.to_string())),
        }
    }

    /// `.name`: a member of a map, or a method of a time.
    pub(super) fn method(&self, name: &str, arguments: &[Value<'_>]) -> Result<Value<'a>> {
        match (self, arguments) {
            (Value::Time(time), _) => time::method(*time, name, arguments),
            (Value::Nil, []) => Ok(Value::Nil),
            (Value::Map(_) | Value::Labels(_), []) => self.index(&name.into()),
            _ => Err(TemplateError::UnknownMember(name.to_owned())),
        }
    }
}

impl fmt::Display for Value<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Nil => f.write_str("<no value>"),
            Value::Bool(value) => write!(f, "{value}"),
            Value::Int(value) => write!(f, "{value}"),
            Value::Float(value) => f.write_str(&printf::shortest(*value)),
            Value::Text(text) => f.write_str(text),
            Value::Regex(pattern) => f.write_str(pattern.text()),
            Value::Time(time) => write!(f, "{} +0000 UTC", time.strftime("%Y-%m-%d %H:%M:%S%.f")),
            Value::List(items) => {
                write!(f, "[{}]", items.iter().map(Value::to_string).collect::<Vec<_>>().join(" "))
            }
            Value::Map(_) | Value::Labels(_) => {
                let pairs = self.items().unwrap_or_default().into_iter().map(|(name, value)| format!("{name}:{value}"));
                write!(f, "map[{}]", pairs.collect::<Vec<_>>().join(" "))
            }
        }
    }
}
