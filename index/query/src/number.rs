//! Parses numbers with units and compares them without loss of precision.

use std::cmp::Ordering;

use vigil_model::Value;
use vigil_model::units::DurationTerm;

use crate::{Bound, Expression};

/// A number that keeps the precision of its source text.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Number {
    /// A whole number.
    Int(i64),
    /// Any other finite number.
    Float(f64),
}

/// Size units in bytes. Case-insensitive except for `M`, because `m` means a minute.
const SIZES: [(&str, i64); 29] = [
    ("B", 1),
    ("K", 1_000),
    ("KB", 1_000),
    ("Ki", 1 << 10),
    ("KiB", 1 << 10),
    ("M", 1_000_000),
    ("MB", 1_000_000),
    ("Mi", 1 << 20),
    ("MiB", 1 << 20),
    ("G", 1_000_000_000),
    ("GB", 1_000_000_000),
    ("Gi", 1 << 30),
    ("GiB", 1 << 30),
    ("T", 1_000_000_000_000),
    ("TB", 1_000_000_000_000),
    ("Ti", 1 << 40),
    ("TiB", 1 << 40),
    ("P", 1_000_000_000_000_000),
    ("PB", 1_000_000_000_000_000),
    ("Pi", 1 << 50),
    ("PiB", 1 << 50),
    ("byte", 1),
    ("bytes", 1),
    ("kilobyte", 1_000),
    ("kilobytes", 1_000),
    ("megabyte", 1_000_000),
    ("megabytes", 1_000_000),
    ("gigabyte", 1_000_000_000),
    ("gigabytes", 1_000_000_000),
];
/// Length of the longest unit in bytes.
const UNIT_BYTES_MAX: usize = "kilobytes".len();

impl Number {
    /// Parses `42`, `-1.5`, `1e6`, a size such as `10KiB` (in bytes) or a duration such as `1h30m` (in nanoseconds).
    /// Returns `None` for any other text.
    pub fn read(text: &str) -> Option<Number> {
        if !begins_like_a_number(text) {
            return None;
        }
        if let Ok(whole) = text.parse() {
            return Some(Number::Int(whole));
        }
        let (digits, unit) = text.split_at(digits_len(text));
        if unit.is_empty() {
            return plain(digits);
        }
        match size_factor(unit) {
            Some(scale) => scaled(digits, scale),
            None => Number::duration(text),
        }
    }

    /// Parses a duration such as `5m` or `1h30m` into nanoseconds.
    pub fn duration(text: &str) -> Option<Number> {
        let (mut rest, sign) = match text.strip_prefix('-') {
            Some(rest) => (rest, -1),
            None => (text, 1),
        };
        let mut total = Number::Int(0);
        while !rest.is_empty() {
            let (term, next) = DurationTerm::split(rest)?;
            // In a query, `M` is a million.
            if term.is_ambiguous() || digits_len(term.number) < term.number.len() {
                return None;
            }
            total = total.plus(scaled(term.number, sign * term.unit_nanos)?);
            rest = next;
        }
        (!text.is_empty()).then_some(total).filter(|total| total.to_f64().is_finite())
    }

    /// Returns `value` as a number, parsing text if necessary.
    #[inline]
    pub fn of(value: &Value<'_>) -> Option<Number> {
        match *value {
            Value::Int(whole) => Some(Number::Int(whole)),
            Value::Float(float) => Some(Number::Float(float)),
            Value::Str(text) => Number::read(text),
            Value::Null | Value::Bool(_) | Value::Bytes(_) | Value::Time(_) | Value::List(_) => None,
        }
    }

    /// Compares exactly. Returns `None` if either side is NaN.
    #[inline]
    pub fn compare(self, other: Number) -> Option<Ordering> {
        match (self, other) {
            (Number::Int(a), Number::Int(b)) => Some(a.cmp(&b)),
            (Number::Float(a), Number::Float(b)) => a.partial_cmp(&b),
            (Number::Int(a), Number::Float(b)) => compare_mixed(a, b),
            (Number::Float(a), Number::Int(b)) => compare_mixed(b, a).map(Ordering::reverse),
        }
    }

    /// Converts to the nearest `f64`.
    #[inline]
    pub fn to_f64(self) -> f64 {
        match self {
            Number::Int(whole) => whole as f64,
            Number::Float(float) => float,
        }
    }

    fn plus(self, other: Number) -> Number {
        match (self, other) {
            (Number::Int(a), Number::Int(b)) if a.checked_add(b).is_some() => Number::Int(a + b),
            _ => Number::Float(self.to_f64() + other.to_f64()),
        }
    }
}

impl Number {
    /// Returns the value if it is an integer that an `f64` cannot represent exactly.
    fn beyond_f64(self) -> Option<i64> {
        match self {
            Number::Int(whole) if whole as f64 as i128 != i128::from(whole) => Some(whole),
            Number::Int(_) | Number::Float(_) => None,
        }
    }
}

impl From<Number> for Bound {
    fn from(number: Number) -> Bound {
        number.beyond_f64().map_or(Bound::Number(number.to_f64()), Bound::Integer)
    }
}

impl From<Number> for Expression {
    fn from(number: Number) -> Expression {
        number.beyond_f64().map_or(Expression::Number(number.to_f64()), Expression::Integer)
    }
}

fn begins_like_a_number(text: &str) -> bool {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let unpointed = unsigned.strip_prefix('.').unwrap_or(unsigned);
    unpointed.starts_with(|c: char| c.is_ascii_digit())
}

/// Returns the length of the sign, digits, decimal point and exponent at the start of `text`.
fn digits_len(text: &str) -> usize {
    let bytes = text.as_bytes();
    let digits = |from: usize| bytes[from..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    let mut at = usize::from(matches!(bytes.first(), Some(b'-' | b'+')));
    at += digits(at);
    if bytes.get(at) == Some(&b'.') {
        at += 1 + digits(at + 1);
    }
    if matches!(bytes.get(at), Some(b'e' | b'E')) {
        let signed = at + 1 + usize::from(matches!(bytes.get(at + 1), Some(b'-' | b'+')));
        let exponent = if signed <= bytes.len() { digits(signed) } else { 0 };
        at = if exponent > 0 { signed + exponent } else { at };
    }
    at
}

fn plain(digits: &str) -> Option<Number> {
    let float: f64 = digits.parse().ok()?;
    float.is_finite().then_some(Number::Float(float))
}

fn scaled(digits: &str, scale: i64) -> Option<Number> {
    // An exponent before a unit is not a number in practice: `966e7b` is an id.
    if digits.contains(['e', 'E']) {
        return None;
    }
    match digits.parse::<i64>().ok().and_then(|whole| whole.checked_mul(scale)) {
        Some(whole) => Some(Number::Int(whole)),
        None => {
            let product = decimal_product(digits, scale).or_else(|| Some(plain(digits)?.to_f64() * scale as f64))?;
            product.is_finite().then_some(Number::Float(product))
        }
    }
}

/// Multiplies a decimal by `scale` using integers. 4.1 has no exact binary form, so with floats `4.1s` would be less
/// than `4100ms`.
fn decimal_product(digits: &str, scale: i64) -> Option<f64> {
    let (whole, fraction) = digits.split_once('.')?;
    let divisor = 10_i128.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    let append = |sum: i128, digit: char| sum.checked_mul(10)?.checked_add(digit.to_digit(10)?.into());
    let size = whole.trim_start_matches(['-', '+']).chars().chain(fraction.chars()).try_fold(0, append)?;
    let product = size.checked_mul(i128::from(if whole.starts_with('-') { -scale } else { scale }))?;
    let is_exact = product % divisor == 0;
    digits
        .contains(|c: char| c.is_ascii_digit())
        .then(|| if is_exact { (product / divisor) as f64 } else { product as f64 / divisor as f64 })
}

/// Returns the bytes in a unit of size.
fn size_factor(unit: &str) -> Option<i64> {
    if unit.len() > UNIT_BYTES_MAX || unit == "m" {
        return None;
    }
    SIZES.iter().find(|(name, _)| name.eq_ignore_ascii_case(unit)).map(|(_, scale)| *scale)
}

/// Returns the unknown unit of a text such as `5parsecs`, `5m30` or `50%`. Versions, addresses and ids have none.
pub(crate) fn unknown_unit(text: &str) -> Option<&str> {
    let (_, unit) = text.split_at(digits_len(text));
    let is_hex = unit.chars().all(|c| c.is_ascii_hexdigit()) && unit != "EB";
    let lacks_last_unit = Number::duration(&format!("{text}s")).is_some();
    let is_id = is_hex || !lacks_last_unit && !unit.starts_with('_') && unit.contains(|c: char| c.is_ascii_digit());
    let is_unit = !is_id && !unit.starts_with(['.', ':', '-', '+', '/']);
    (begins_like_a_number(text) && is_unit && Number::read(text).is_none()).then_some(unit)
}

/// Compares without rounding the whole number to an `f64`.
fn compare_mixed(whole: i64, float: f64) -> Option<Ordering> {
    const TWO_TO_63: f64 = 9_223_372_036_854_775_808.0;
    if float.is_nan() {
        None
    } else if float >= TWO_TO_63 {
        Some(Ordering::Less)
    } else if float < -TWO_TO_63 {
        Some(Ordering::Greater)
    } else {
        let fraction = 0.0.partial_cmp(&float.fract())?;
        Some(whole.cmp(&(float.trunc() as i64)).then(fraction))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000_000;
    const MINUTE: i64 = 60 * SECOND;

    #[test]
    fn plain_numbers_sizes_and_durations() {
        let read = Number::read;
        assert_eq!(read("42"), Some(Number::Int(42)));
        assert_eq!(read("-1.5"), Some(Number::Float(-1.5)));
        assert_eq!(read("1e6"), Some(Number::Float(1e6)));
        assert_eq!((read("966e7b"), read("12e3d")), (None, None));
        assert_eq!(read("10KiB"), Some(Number::Int(10_240)));
        assert_eq!(read("1.5MB"), Some(Number::Float(1_500_000.0)));
        assert_eq!(read("5m"), Some(Number::Int(300 * SECOND)));
        assert_eq!(read("1h30m"), Some(Number::Int(5_400 * SECOND)));
        assert_eq!(read("-2.5ms"), Some(Number::Float(-2_500_000.0)));
        for (text, same) in [
            ("1mb", "1MB"),
            ("2kib", "2KiB"),
            ("3k", "3K"),
            ("4bytes", "4B"),
            ("5min", "5m"),
            ("5Minutes", "5m"),
            ("2Hours30MIN", "2h30m"),
            ("7D", "7d"),
            ("90sec", "90s"),
        ] {
            assert_eq!(read(text), read(same), "{text}");
        }
        assert_eq!((read("1m"), read("1M")), (Some(Number::Int(MINUTE)), Some(Number::Int(1_000_000))));
        assert_eq!(read("9223372036854775807"), Some(Number::Int(i64::MAX)));
    }

    #[test]
    fn other_texts_are_not_numbers() {
        for text in ["", "-", "+", ".", "e5", "inf", "NaN", "1e999", "1.2.3", "5x", "5 m", "10.0.0.1", "1e", "m", "５"]
        {
            assert_eq!(Number::read(text), None, "{text}");
        }
    }

    #[test]
    fn an_unknown_unit_is_named() {
        for (text, unit) in [("5parsecs", Some("parsecs")), ("1.5mbit", Some("mbit")), ("3com", Some("com"))] {
            assert_eq!(unknown_unit(text), unit, "{text}");
        }
        for text in ["5", "5min", "1e5", "5abc", "0f", "1.2.3", "10.0.0.1", "v5x", "5f3z1", "", "x"] {
            assert_eq!(unknown_unit(text), None, "{text}");
        }
    }

    #[test]
    fn whole_numbers_compare_where_floats_would_round() {
        let big = 9_007_199_254_740_993;
        let float = 9_007_199_254_740_992.0;
        assert_eq!(Number::Int(big).compare(Number::Float(float)), Some(Ordering::Greater));
        assert_eq!(Number::Float(float).compare(Number::Int(big)), Some(Ordering::Less));
        assert_eq!(Number::Int(i64::MAX).compare(Number::Float(i64::MAX as f64)), Some(Ordering::Less));
        assert_eq!(Number::Int(-3).compare(Number::Float(-3.5)), Some(Ordering::Greater));
        assert_eq!(Number::Int(3).compare(Number::Float(3.0)), Some(Ordering::Equal));
        assert_eq!(Number::Int(3).compare(Number::Float(f64::NAN)), None);
    }

    #[test]
    fn bounds_keep_whole_numbers_that_a_float_cannot_hold() {
        assert_eq!(Bound::from(Number::Int(7)), Bound::Number(7.0));
        assert_eq!(Bound::from(Number::Int(9_007_199_254_740_993)), Bound::Integer(9_007_199_254_740_993));
        assert_eq!(Bound::from(Number::Int(i64::MAX)), Bound::Integer(i64::MAX));
    }
}
