//! Parses and prints grouping keys with optional buckets: `_time:5m offset 1h`, `_time:month`, `size:10KB`, `ip:/24`.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use super::Name;
use super::numbers::Duration;
use crate::Number;
use crate::error::shown;
use crate::filter::TIME_FIELD;
use crate::parse::{Parser, Result, ends_name};

/// A grouping key: a field, and optionally how its values are bucketed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GroupKey {
    /// The field; also the name of the column.
    pub field: String,
    /// Bucketing of the values; `None` groups by exact value.
    pub bucket: Option<Bucket>,
}

impl GroupKey {
    /// Creates a key that groups by exact value.
    pub fn plain(field: impl Into<String>) -> GroupKey {
        GroupKey { field: field.into(), bucket: None }
    }
}

/// How values are divided into buckets.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub enum Bucket {
    /// `_time:5m offset 1h`: the start of the bucket that contains the time, with buckets aligned to 1970 plus
    /// `offset`. Numbers are bucketed as nanoseconds.
    Time {
        /// Width in nanoseconds. Greater than 0.
        width: i64,
        /// Alignment of the buckets, relative to 1970.
        offset: i64,
    },
    /// `_time:month`, `_time:1y`: buckets of calendar months, counted from January 1970.
    Months {
        /// Months per bucket. Greater than 0.
        count: u32,
        /// Alignment of the buckets, in nanoseconds from the start of a month.
        offset: i64,
    },
    /// `size:10KB`: the greatest multiple of the width, plus `offset`, that is not above the number.
    Number {
        /// Greater than 0.
        width: f64,
        /// Alignment of the buckets.
        offset: f64,
    },
    /// `ip:/24`: the network prefix of this many bits. IPv4 only.
    Ip(u8),
}

/// Bits of an IPv4 address.
const IP_BITS_MAX: u8 = 32;

pub(super) fn parse(parser: &mut Parser<'_>) -> Result<GroupKey> {
    let field = parser.name("the name of a field to group by")?;
    let bucket = if parser.eat(":") { Some(bucket(&field, parser)?) } else { None };
    Ok(GroupKey { field, bucket })
}

fn bucket(field: &str, parser: &mut Parser<'_>) -> Result<Bucket> {
    parser.skip_space();
    let start = parser.at;
    if parser.peek() == Some('/') {
        return ip(start, parser);
    }
    let width = parser.run(ends_name);
    if let Some(bucket) = time_bucket(width, 0) {
        let offset = if parser.eat_word("offset") { parser.duration("the bucket offset")? } else { 0 };
        return Ok(moved(bucket, offset));
    }
    parser.at = start;
    if field == TIME_FIELD {
        parser.duration("the width of a bucket")?;
        return too_narrow(parser.since(start), parser);
    }
    let width = parser.number("the width of a bucket")?;
    let offset = if parser.eat_word("offset") { parser.number("the bucket offset")? } else { 0.0 };
    if width > 0.0 { Ok(Bucket::Number { width, offset }) } else { too_narrow(parser.since(start), parser) }
}

/// Parses a time bucket such as `5m`, `week` or `3months`. Returns `None` if the width is invalid or not positive.
pub(crate) fn time_bucket(width: &str, offset: i64) -> Option<Bucket> {
    const WEEKS: [&str; 3] = ["w", "week", "weeks"];
    const MONTHS: [&str; 3] = ["mo", "month", "months"];
    const YEARS: [&str; 3] = ["y", "year", "years"];
    /// The first day of 1970 was a Thursday.
    const FIRST_MONDAY: i64 = 4 * Timestamp::DAY;
    let (digits, unit) = width.split_at(width.len() - width.trim_start_matches(|c: char| c.is_ascii_digit()).len());
    let is_one_of = |names: &[&str]| names.iter().any(|name| name.eq_ignore_ascii_case(unit));
    let months = if is_one_of(&MONTHS) { 1 } else { 12 * u32::from(is_one_of(&YEARS)) };
    if months > 0 {
        let count: u32 = if digits.is_empty() { 1 } else { digits.parse().ok()? };
        return count.checked_mul(months).filter(|count| *count > 0).map(|count| Bucket::Months { count, offset });
    }
    let width = match Number::duration(&if digits.is_empty() { format!("1{unit}") } else { width.to_owned() })? {
        Number::Int(width) => width,
        Number::Float(width) if width.fract() == 0.0 => width as i64,
        Number::Float(_) => return None,
    };
    let bucket = Bucket::Time { width, offset };
    (width > 0).then(|| if is_one_of(&WEEKS) { moved(bucket, FIRST_MONDAY) } else { bucket })
}

/// Returns the bucket with its alignment shifted by `by`.
fn moved(bucket: Bucket, by: i64) -> Bucket {
    match bucket {
        Bucket::Time { width, offset } => Bucket::Time { width, offset: offset.saturating_add(by) },
        Bucket::Months { count, offset } => Bucket::Months { count, offset: offset.saturating_add(by) },
        other => other,
    }
}

fn too_narrow<T>(span: Range<usize>, parser: &Parser<'_>) -> Result<T> {
    parser.fail(span, "the bucket width must be greater than 0", "write by (_time:5m) or by (size:10KB)")
}

fn ip(start: usize, parser: &mut Parser<'_>) -> Result<Bucket> {
    let text = parser.run(ends_name);
    match text[1..].parse().ok().filter(|bits| *bits <= IP_BITS_MAX && !text.contains('+')) {
        Some(bits) => Ok(Bucket::Ip(bits)),
        None => {
            let message = format!("`{}` is not a valid prefix length", shown(text));
            parser.fail(parser.since(start), message, "write the number of bits, 0 to 32: by (ip:/24)")
        }
    }
}

pub(super) fn write(key: &GroupKey, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, "{}", Name(&key.field))?;
    match key.bucket {
        None => Ok(()),
        Some(Bucket::Time { width, offset: 0 }) => write!(f, ":{}", Duration(width)),
        Some(Bucket::Time { width, offset }) => write!(f, ":{} offset {}", Duration(width), Duration(offset)),
        Some(Bucket::Months { count, offset: 0 }) => write!(f, ":{count}months"),
        Some(Bucket::Months { count, offset }) => write!(f, ":{count}months offset {}", Duration(offset)),
        Some(Bucket::Number { width, offset: 0.0 }) => write!(f, ":{width}"),
        Some(Bucket::Number { width, offset }) => write!(f, ":{width} offset {offset}"),
        Some(Bucket::Ip(bits)) => write!(f, ":/{bits}"),
    }
}
