//! Arithmetic functions for templates.

use super::value::Value;
use super::{Result, TemplateError};

/// Decimal places of a quotient.
const QUOTIENT_PLACES: usize = 16;

/// Folds the arguments as integers. `operation` returns `None` on division by zero.
pub(super) fn whole<'a>(values: &[Value<'_>], operation: fn(i64, i64) -> Option<i64>) -> Result<Value<'a>> {
    let result = values[1..].iter().map(Value::int).try_fold(values[0].int(), operation);
    result.map(Value::Int).ok_or(TemplateError::DivisionByZero)
}

/// Like [`whole`], for floats.
pub(super) fn decimal<'a>(values: &[Value<'_>], operation: fn(f64, f64) -> Option<f64>) -> Result<Value<'a>> {
    let result = values[1..].iter().map(Value::float).try_fold(values[0].float(), operation);
    result.map(Value::Float).ok_or(TemplateError::DivisionByZero)
}

// Templates use decimal arithmetic: 0.1 + 0.2 is 0.3. Rounding to the decimal places of the exact result emulates that.

pub(super) fn add(a: f64, b: f64) -> Option<f64> {
    Some(rounded(a + b, places(a).max(places(b))))
}

pub(super) fn multiply(a: f64, b: f64) -> Option<f64> {
    Some(rounded(a * b, places(a) + places(b)))
}

pub(super) fn divide(a: f64, b: f64) -> Option<f64> {
    // Scale to integers, so that the division rounds only once.
    let scale = 10_f64.powi(places(a).max(places(b)).min(QUOTIENT_PLACES) as i32);
    let whole_a = (a * scale).round();
    let whole_b = (b * scale).round();
    let quotient = if whole_a / scale == a && whole_b / scale == b { whole_a / whole_b } else { a / b };
    (b != 0.0).then(|| rounded(quotient, QUOTIENT_PLACES))
}

/// Rounds to `places` decimals, upwards if the remainder is at least `threshold`.
pub(super) fn round(value: f64, places: i64, threshold: f64) -> f64 {
    let scale = 10_f64.powf(places as f64);
    let scaled = value * scale;
    (if scaled.fract() >= threshold { scaled.ceil() } else { scaled.floor() }) / scale
}

fn places(number: f64) -> usize {
    number.to_string().split_once('.').map_or(0, |(_, fraction)| fraction.len())
}

fn rounded(number: f64, places: usize) -> f64 {
    format!("{number:.places$}").parse().unwrap_or(number)
}
