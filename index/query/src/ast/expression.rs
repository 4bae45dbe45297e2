//! The expression tree of the `math` pipe.

use serde::{Deserialize, Serialize};

use crate::wire::nested;

/// A numeric expression. A missing or non-numeric field, or an undefined result, evaluates to NaN, which is output as a
/// missing value.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Expression {
    /// A number, units already applied.
    Number(f64),
    /// An integer that an `f64` cannot represent exactly. All others use `Number`.
    Integer(i64),
    /// The numeric value of a field. For `_time`, nanoseconds since 1970.
    Field(String),
    /// `-a`
    Negate(#[serde(deserialize_with = "nested")] Box<Expression>),
    /// `a + b`
    Binary(
        #[serde(deserialize_with = "nested")] Box<Expression>,
        MathOperator,
        #[serde(deserialize_with = "nested")] Box<Expression>,
    ),
    /// `round(a, b)`
    Call(MathFunction, #[serde(deserialize_with = "nested")] Vec<Expression>),
}

/// A binary operator, listed from lowest to highest precedence. All but `Power` are left-associative.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MathOperator {
    /// `default`: the left side, or the right side where the left is NaN.
    Default,
    /// `+`
    Add,
    /// `-`
    Subtract,
    /// `*`
    Multiply,
    /// `/`
    Divide,
    /// `%`
    Remainder,
    /// `^`
    Power,
}

/// A function of numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MathFunction {
    /// `abs(a)`
    Abs,
    /// `ceil(a)`
    Ceil,
    /// `exp(a)`
    Exp,
    /// `floor(a)`
    Floor,
    /// `ln(a)`
    Ln,
    /// `max(a, b, …)`
    Max,
    /// `min(a, b, …)`
    Min,
    /// `now()`: the time of the query in nanoseconds since 1970. The parser replaces it with a number.
    Now,
    /// `round(a)`, or `round(a, b)`: the nearest multiple of `b`.
    Round,
}
