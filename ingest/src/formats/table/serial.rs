//! Reads the serial dates of spreadsheets: days since the end of 1899, with the time of day as their fraction.

use std::ops::Range;

use vigil_model::Timestamp;

use crate::time::SourceZone;
use crate::time::civil::Civil;
use crate::time::prefix::time_of_day;

/// The serial date of 1 January 1970.
const UNIX_EPOCH: f64 = 25_569.0;
/// The years 1990 to 2049. Other numbers are more likely measurements.
const PLAUSIBLE: Range<f64> = 32_874.0..54_789.0;
const MILLISECONDS_PER_DAY: f64 = 86_400_000.0;

fn number(text: &str) -> Option<f64> {
    text.replace(',', ".").parse().ok()
}

pub(super) fn is_date(text: &str) -> bool {
    number(text).is_some_and(|days| PLAUSIBLE.contains(&days))
}

/// Parses a time of day, as a fraction or as a clock shows it, into a fraction of a day.
pub(super) fn day_fraction(text: &str) -> Option<f64> {
    if !text.contains(':') {
        return number(text).filter(|days| (0.0..1.0).contains(days));
    }
    let (clock, _) = time_of_day(text).filter(|(_, rest)| rest.is_empty())?;
    let seconds = clock.hour * 3_600 + clock.minute * 60 + clock.second;
    Some((seconds * 1_000 + clock.nanos / 1_000_000) as f64 / MILLISECONDS_PER_DAY)
}

/// Whether a column is named like a point in time, unlike `response time` or `Time (ms)`.
pub(super) fn is_time_name(name: &str) -> bool {
    const ANYWHERE: [&str; 8] =
        ["date", "datetime", "timestamp", "datum", "zeitstempel", "zeitpunkt", "fecha", "horodatage"];
    const ALONE: [&str; 9] = ["time", "ts", "when", "day", "zeit", "uhrzeit", "created", "createdat", "loggedat"];
    const QUALIFIERS: [&str; 7] = ["event", "log", "start", "local", "utc", "sample", "measurement"];
    let name = name.to_ascii_lowercase();
    let words = || name.split(|letter: char| !letter.is_ascii_alphabetic());
    let joined: String = words().collect();
    let core = QUALIFIERS.iter().find_map(|word| joined.strip_prefix(word).or_else(|| joined.strip_suffix(word)));
    let is_known = |word: &str| ALONE.contains(&word) || ANYWHERE.contains(&word);
    words().any(|word| ANYWHERE.contains(&word)) || is_known(&joined) || core.is_some_and(is_known)
}

/// Converts a serial date, and the time of day if that has its own column, to the millisecond.
pub(super) fn read(date: &str, clock: Option<&str>, zone: &SourceZone) -> Option<Timestamp> {
    let date = number(date).filter(|days| PLAUSIBLE.contains(days))?;
    let days = clock.and_then(day_fraction).map_or(date, |fraction| date.floor() + fraction);
    let milliseconds = ((days - UNIX_EPOCH) * MILLISECONDS_PER_DAY).round() as i64;
    let local = jiff::tz::Offset::UTC.to_datetime(jiff::Timestamp::from_millisecond(milliseconds).ok()?);
    let civil = Civil {
        year: local.year().into(),
        month: local.month().into(),
        day: local.day().into(),
        hour: local.hour().into(),
        minute: local.minute().into(),
        second: local.second().into(),
        nanos: local.subsec_nanosecond().into(),
    };
    civil.in_zone(zone)
}
