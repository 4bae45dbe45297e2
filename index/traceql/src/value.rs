//! Typed values, and the operators on them.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::fmt;

use data_encoding::HEXLOWER;
use vigil_query::Number;
use vigil_traces::{AttributeValue, Kind, Status};

use crate::{Arithmetic, Comparison};

pub(crate) const NANOS_PER_SECOND: f64 = 1e9;

/// The value of an expression. Values sort by type first; integers, floats and durations are one type.
#[derive(Clone, Debug)]
pub enum Value<'a> {
    /// A missing attribute, or the result of an impossible calculation.
    Nil,
    Bool(bool),
    Int(i64),
    /// Always finite.
    Float(f64),
    /// In nanoseconds.
    Duration(i64),
    Text(Cow<'a, str>),
    Status(Status),
    Kind(Kind),
    /// An array, or the values of several events or links. It has two or more items, none of which is a list or nil.
    List(Vec<Value<'a>>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Type {
    Nil,
    Bool,
    Number,
    Text,
    Status,
    Kind,
    List,
}

impl<'a> Value<'a> {
    /// Returns the value that a word such as `true`, `error` or `server` stands for.
    pub fn keyword(word: &str) -> Option<Value<'static>> {
        match word {
            "nil" => Some(Value::Nil),
            "true" => Some(Value::Bool(true)),
            "false" => Some(Value::Bool(false)),
            "minInt" => Some(Value::Int(i64::MIN)),
            "maxInt" => Some(Value::Int(i64::MAX)),
            _ => Status::named(word).map(Value::Status).or(Kind::named(word).map(Value::Kind)),
        }
    }

    /// Returns a float, or nil unless it is finite.
    pub fn float(number: f64) -> Value<'static> {
        if number.is_finite() { Value::Float(number) } else { Value::Nil }
    }

    /// Joins values into one flat list. A single item stands for itself, and none is nil.
    pub(crate) fn joined(values: impl Iterator<Item = Value<'a>>) -> Value<'a> {
        let mut items: Vec<Value<'a>> = values.flat_map(|value| value.items().to_vec()).collect();
        if items.len() > 1 { Value::List(items) } else { items.pop().unwrap_or(Value::Nil) }
    }

    /// Returns the items of a list, nothing for nil, and otherwise the value itself.
    pub fn items(&self) -> &[Value<'a>] {
        match self {
            Value::Nil => &[],
            Value::List(items) => items,
            value => std::slice::from_ref(value),
        }
    }

    /// Copies borrowed text.
    pub fn into_owned(self) -> Value<'static> {
        match self {
            Value::Nil => Value::Nil,
            Value::Bool(value) => Value::Bool(value),
            Value::Int(number) => Value::Int(number),
            Value::Float(number) => Value::Float(number),
            Value::Duration(nanos) => Value::Duration(nanos),
            Value::Text(text) => Value::from(text.into_owned()),
            Value::Status(status) => Value::Status(status),
            Value::Kind(kind) => Value::Kind(kind),
            Value::List(items) => Value::List(items.into_iter().map(Value::into_owned).collect()),
        }
    }

    /// Estimates the bytes that an owned value takes.
    pub fn size(&self) -> usize {
        let on_heap = match self {
            Value::Text(text) => text.len(),
            Value::List(items) => items.iter().map(Value::size).sum(),
            _ => 0,
        };
        size_of::<Self>() + on_heap
    }

    pub(crate) fn value_type(&self) -> Type {
        match self {
            Value::Nil => Type::Nil,
            Value::Bool(_) => Type::Bool,
            Value::Int(_) | Value::Float(_) | Value::Duration(_) => Type::Number,
            Value::Text(_) => Type::Text,
            Value::Status(_) => Type::Status,
            Value::Kind(_) => Type::Kind,
            Value::List(_) => Type::List,
        }
    }

    fn exact_number(&self) -> Option<Number> {
        match *self {
            Value::Int(number) | Value::Duration(number) => Some(Number::Int(number)),
            Value::Float(number) => Some(Number::Float(number)),
            _ => None,
        }
    }

    pub(crate) fn number(&self) -> Option<f64> {
        match self.exact_number()? {
            Number::Int(number) => Some(number as f64),
            Number::Float(number) => Some(number),
        }
    }

    /// Returns the number that goes into a series, where durations are seconds.
    pub(crate) fn measured(&self) -> Option<f64> {
        match self {
            Value::Duration(nanos) => Some(*nanos as f64 / NANOS_PER_SECOND),
            _ => self.number(),
        }
    }
}

impl<'a> From<&'a str> for Value<'a> {
    fn from(text: &'a str) -> Value<'a> {
        Value::Text(Cow::Borrowed(text))
    }
}

impl From<String> for Value<'_> {
    fn from(text: String) -> Self {
        Value::Text(Cow::Owned(text))
    }
}

impl<'a> From<&'a AttributeValue> for Value<'a> {
    fn from(value: &'a AttributeValue) -> Value<'a> {
        match value {
            AttributeValue::Null => Value::Nil,
            AttributeValue::Bool(value) => Value::Bool(*value),
            AttributeValue::Int(number) => Value::Int(*number),
            AttributeValue::Float(number) => Value::float(*number),
            AttributeValue::Str(text) => Value::from(text.as_str()),
            AttributeValue::Bytes(bytes) => Value::from(HEXLOWER.encode(bytes)),
            AttributeValue::List(items) => Value::joined(items.iter().map(Value::from)),
        }
    }
}

impl Ord for Value<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Value::Bool(left), Value::Bool(right)) => left.cmp(right),
            (Value::Text(left), Value::Text(right)) => left.cmp(right),
            (Value::Status(left), Value::Status(right)) => left.cmp(right),
            (Value::Kind(left), Value::Kind(right)) => left.cmp(right),
            (Value::List(left), Value::List(right)) => left.cmp(right),
            _ => {
                let numbers = self.exact_number().zip(other.exact_number());
                let by_number = numbers.and_then(|(left, right)| left.compare(right));
                by_number.unwrap_or_else(|| self.value_type().cmp(&other.value_type()))
            }
        }
    }
}

impl PartialOrd for Value<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Value<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Value<'_> {}

impl fmt::Display for Value<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::Nil => f.write_str("nil"),
            Value::Bool(value) => write!(f, "{value}"),
            Value::Int(number) => write!(f, "{number}"),
            Value::Float(number) => write!(f, "{number}"),
            Value::Duration(nanos) => {
                let sign = if *nanos < 0 { "-" } else { "" };
                write!(f, "{sign}{:?}", std::time::Duration::from_nanos(nanos.unsigned_abs()))
            }
            Value::Text(text) => f.write_str(text),
            Value::Status(status) => f.write_str(status.name()),
            Value::Kind(kind) => f.write_str(kind.name()),
            Value::List(items) => write!(f, "[{}]", items.iter().map(Value::to_string).collect::<Vec<_>>().join(", ")),
        }
    }
}

impl fmt::Display for Type {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Type::Nil => "nil",
            Type::Bool => "a condition",
            Type::Number => "a number or duration",
            Type::Text => "text",
            Type::Status => "a status (error, ok or unset, without quotes)",
            Type::Kind => "a kind (such as server or client, without quotes)",
            Type::List => "a list",
        })
    }
}

impl Comparison {
    /// Only values of one type compare. A list passes if any item does, except that `!=` needs all.
    pub(crate) fn holds(self, left: &Value<'_>, right: &Value<'_>) -> bool {
        // Comparing two lists would take quadratic time.
        if matches!((left, right), (Value::List(_), Value::List(_))) {
            return false;
        }
        let pairs = left.items().iter().flat_map(|left| right.items().iter().map(move |right| (left, right)));
        let comparable = pairs.filter(|(left, right)| left.value_type() == right.value_type());
        let mut orders = comparable.map(|(left, right)| left.cmp(right)).peekable();
        match self {
            Comparison::NotEqual => orders.peek().is_some() && orders.all(Ordering::is_ne),
            Comparison::Equal => orders.any(Ordering::is_eq),
            Comparison::Less => orders.any(Ordering::is_lt),
            Comparison::LessOrEqual => orders.any(Ordering::is_le),
            Comparison::Greater => orders.any(Ordering::is_gt),
            Comparison::GreaterOrEqual => orders.any(Ordering::is_ge),
        }
    }

    /// Returns the operator that means the same with its sides swapped.
    pub(crate) fn mirrored(self) -> Comparison {
        match self {
            Comparison::Less => Comparison::Greater,
            Comparison::LessOrEqual => Comparison::GreaterOrEqual,
            Comparison::Greater => Comparison::Less,
            Comparison::GreaterOrEqual => Comparison::LessOrEqual,
            Comparison::Equal | Comparison::NotEqual => self,
        }
    }
}

impl Arithmetic {
    /// Two integers give an integer, also in a division, unless it overflows.
    pub(crate) fn apply(self, left: &Value<'_>, right: &Value<'_>) -> Value<'static> {
        if let (Some(Number::Int(a)), Some(Number::Int(b))) = (left.exact_number(), right.exact_number())
            && !(self == Arithmetic::Divide && matches!(right, Value::Duration(_)))
            && let Some(result) = self.on_integers(a, b)
        {
            let is_duration = matches!(left, Value::Duration(_)) || matches!(right, Value::Duration(_));
            return if is_duration { Value::Duration(result) } else { Value::Int(result) };
        }
        left.number().zip(right.number()).map_or(Value::Nil, |(a, b)| Value::float(self.on_floats(a, b)))
    }

    fn on_integers(self, left: i64, right: i64) -> Option<i64> {
        match self {
            Arithmetic::Add => left.checked_add(right),
            Arithmetic::Subtract => left.checked_sub(right),
            Arithmetic::Multiply => left.checked_mul(right),
            Arithmetic::Remainder => left.checked_rem(right),
            Arithmetic::Divide => left.checked_div(right),
            Arithmetic::Power => None,
        }
    }

    pub(crate) fn on_floats(self, left: f64, right: f64) -> f64 {
        match self {
            Arithmetic::Add => left + right,
            Arithmetic::Subtract => left - right,
            Arithmetic::Multiply => left * right,
            Arithmetic::Divide => left / right,
            Arithmetic::Remainder => left % right,
            Arithmetic::Power => left.powf(right),
        }
    }
}
