//! Formats and parses times in templates using Go layouts such as `2006-01-02 15:04:05`. Output is in UTC.

use jiff::Timestamp;
use jiff::fmt::strtime;
use jiff::tz::TimeZone;

use super::value::Value;
use super::{Result, TemplateError};

/// Parts of a layout and their `strftime` forms; longer ones first.
const PARTS: [(&str, &str); 32] = [
    ("January", "%B"),
    ("Jan", "%b"),
    ("Monday", "%A"),
    ("Mon", "%a"),
    ("MST", "UTC"),
    ("2006", "%Y"),
    ("002", "%j"),
    ("01", "%m"),
    ("02", "%d"),
    ("03", "%I"),
    ("04", "%M"),
    ("05", "%S"),
    ("06", "%y"),
    ("15", "%H"),
    ("_2006", "_%Y"),
    ("_2", "%e"),
    ("1", "%-m"),
    ("2", "%-d"),
    ("3", "%-I"),
    ("4", "%-M"),
    ("5", "%-S"),
    ("PM", "%p"),
    ("pm", "%P"),
    ("-07:00:00", "%::z"),
    ("-07:00", "%:z"),
    ("-0700", "%z"),
    ("-07", "%:::z"),
    ("Z07:00:00", "%::z"),
    ("Z07:00", "%:z"),
    ("Z0700", "%z"),
    ("Z07", "%:::z"),
    ("%", "%%"),
];

pub(super) fn of_nanos<'a>(nanos: i64) -> Result<Value<'a>> {
    Timestamp::from_nanosecond(nanos.into()).map(Value::Time).map_err(TemplateError::Time)
}

/// Converts a time or a number of seconds since 1970 to a timestamp.
pub(super) fn of(value: &Value<'_>) -> Result<Timestamp> {
    match value {
        Value::Time(time) => Ok(*time),
        Value::Int(seconds) => Timestamp::from_second(*seconds).map_err(TemplateError::Time),
        _ => Err(TemplateError::NotATime),
    }
}

/// Parses days, seconds, milli-, micro- or nanoseconds since 1970, chosen by the number of digits.
pub(super) fn of_epoch<'a>(text: &str) -> Result<Value<'a>> {
    let unit = match text.len() {
        5 => Some(vigil_model::Timestamp::DAY),
        digits @ (10 | 13 | 16 | 19) => Some(10_i64.pow(19 - digits as u32)),
        _ => None,
    };
    let nanos = unit.zip(text.parse::<i64>().ok()).and_then(|(unit, count)| count.checked_mul(unit));
    of_nanos(nanos.ok_or(TemplateError::EpochDigits)?)
}

/// Calls a time method, such as `__timestamp__.Unix` or `__timestamp__.Format "15:04"`.
pub(super) fn method<'a>(time: Timestamp, name: &str, arguments: &[Value<'_>]) -> Result<Value<'a>> {
    match (name, arguments) {
        ("UTC" | "Local", []) => Ok(Value::Time(time)),
        ("Unix", []) => Ok(Value::Int(time.as_second())),
        ("UnixMilli", []) => Ok(Value::Int(time.as_millisecond())),
        ("UnixNano", []) => Ok(Value::Int(time.as_nanosecond() as i64)),
        ("Format", [layout]) => format(time, &layout.text()).map(Value::from),
        _ => Err(TemplateError::UnknownTimeMethod(name.to_owned())),
    }
}

pub(super) fn format(time: Timestamp, layout: &str) -> Result<String> {
    strtime::format(strftime(layout, true, false), time).map_err(TemplateError::Time)
}

/// Parses a time in `zone`, unless the text has an offset. As in Go, invalid text yields the first day of year 1.
pub(super) fn parse<'a>(text: &str, layout: &str, zone: &str) -> Value<'a> {
    let read = || {
        let mut time = strtime::parse(strftime(layout, text.ends_with('Z'), true), text).ok()?;
        let zone = time.offset().map_or_else(|| TimeZone::get(zone).unwrap_or(TimeZone::UTC), TimeZone::fixed);
        if time.year().is_none() {
            time.set_year(Some(0)).ok()?;
        }
        let first = jiff::civil::Date::new(time.year()?, time.month().unwrap_or(1), time.day().unwrap_or(1));
        let date = time.to_date().or(first).ok()?;
        zone.to_timestamp(date.to_datetime(time.to_time().unwrap_or_default())).ok()
    };
    const YEAR_ONE: Timestamp = Timestamp::constant(-62_135_596_800, 0);
    Value::Time(read().unwrap_or(YEAR_ONE))
}

/// Converts a layout to a `strftime` format. If `zulu`, `Z07:00` means a literal `Z`. If `reading`, any fraction is
/// accepted after the seconds.
fn strftime(layout: &str, zulu: bool, reading: bool) -> String {
    let mut out = String::new();
    let mut rest = layout;
    while let Some(c) = rest.chars().next() {
        let mut len = c.len_utf8();
        if let Some(digits) = fraction(rest) {
            len += digits.len();
            match c {
                '.' if reading => {}
                '.' if digits.starts_with('9') => out.push_str("%.f"),
                _ => out.push_str(&format!("{c}%{}f", digits.len().min(9))),
            }
        } else if let Some((part, form)) = PARTS.iter().find(|(part, _)| rest.starts_with(part)) {
            len = part.len();
            out.push_str(if zulu && c == 'Z' { "Z" } else { form });
            if reading && form.ends_with('S') {
                out.push_str("%.f");
            }
        } else {
            out.push(c);
        }
        rest = &rest[len..];
    }
    out
}

/// Returns the digits of a leading `.000` or `,999`.
fn fraction(layout: &str) -> Option<&str> {
    let after = layout.strip_prefix(['.', ','])?;
    let digit = after.chars().next().filter(|c| matches!(c, '0' | '9'))?;
    let rest = after.trim_start_matches(digit);
    (!rest.starts_with(|c: char| c.is_ascii_digit())).then(|| &after[..after.len() - rest.len()])
}
