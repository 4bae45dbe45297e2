//! Parses the timestamp at the start of a text, in any notation that logs use, and returns the rest.
//!
//! | notation | examples |
//! |---|---|
//! | year first | `2026-08-01T12:00:00.5Z`, `2026/08/01 12:00:00,123`, `2026 Aug 1 12:00:00`, `20260801 120000`, `260801 12:00:00`, `2026:08:01-12:00:00` |
//! | day or month first | `01-Aug-2026 12:00:00`, `1 Aug 2026 12:00:00`, `01.08.2026 12:00:00`, `8/1/2026 12:00:00 PM`, `08-01 12:00:00` |
//! | month by name first | `Aug  1 12:00:00`, `Aug 1, 2026 12:00:00 PM`, `Sat Aug  1 12:00:00 2026`, `Aug-01-26 12:00:00` |
//! | since 1970 | `1785585600.25`, `1785585600250`, `@400000006a6ddfca…` (TAI64N) |
//!
//! The order within an all-numeric date may have to be inferred from other lines: [`DateOrder::of`].

mod clock_time;

use vigil_model::Timestamp;

pub(crate) use self::clock_time::time_of_day;
use self::clock_time::{fraction, time_after_date, zone};
use super::SourceZone;
use super::civil::{self, Civil, Zone};
use super::date_memory::NumericDate;
use super::{NANOS, two};

/// Which component comes first in an all-numeric date that does not start with a four-digit year.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DateOrder {
    /// `8/1/2026`
    #[default]
    Month,
    /// `1.8.2026`
    Day,
    /// `26/08/01`
    Year,
}

/// A text is not the name of a [`DateOrder`].
#[derive(Debug, thiserror::Error)]
#[error("`{0}` is none of day-first, month-first and year-first")]
pub struct UnknownDateOrder(String);

impl std::str::FromStr for DateOrder {
    type Err = UnknownDateOrder;

    fn from_str(name: &str) -> Result<DateOrder, UnknownDateOrder> {
        match name {
            "day-first" => Ok(DateOrder::Day),
            "month-first" => Ok(DateOrder::Month),
            "year-first" => Ok(DateOrder::Year),
            _ => Err(UnknownDateOrder(name.to_owned())),
        }
    }
}

/// How far a sender's clock may be ahead of the node's.
const MINUTES_AHEAD_MAX: i64 = 10;

/// Context for parsing a timestamp.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock<'a> {
    /// Arrival time of the line, used to infer a missing year.
    pub(crate) now: Timestamp,
    /// Default zone for timestamps without one.
    pub(crate) zone: &'a SourceZone,
    pub(crate) order: DateOrder,
}

/// The components found in a timestamp.
#[derive(Default)]
struct TimestampParts {
    civil: Civil,
    has_year: bool,
    zone: Option<Zone>,
}

impl Clock<'_> {
    /// Parses the timestamp at the start of `text` and returns it with the rest. A date without a time does not count.
    pub(crate) fn read<'t>(&self, text: &'t str) -> Option<(Timestamp, &'t str)> {
        let (weekday, text) = without_weekday(text);
        let (found, rest) = match text.as_bytes().first()? {
            b'0'..=b'9' => match self.date(text).and_then(|(date, rest)| date_and_time(date, rest)) {
                Some(found) => found,
                None => return since_1970(text),
            },
            b'A'..=b'Z' | b'a'..=b'z' => named_month_first(text, weekday).or_else(|| zone_first(text))?,
            b'@' => return tai64n(text),
            _ => return None,
        };
        Some((self.instant(&found)?, ended(rest)?))
    }

    /// Parses all of `text` as a timestamp. A bare date means midnight.
    pub(crate) fn read_whole(&self, text: &str) -> Option<Timestamp> {
        let text = text.trim_ascii();
        match self.read(text) {
            Some((time, "")) => Some(time),
            _ => {
                let (date, rest) = self.date(text)?;
                (rest.is_empty() && date.has_year).then(|| self.instant(&date)).flatten()
            }
        }
    }

    /// Returns the most recent occurrence of this time of day.
    pub(crate) fn today(&self, clock: &Civil) -> Option<Timestamp> {
        let ahead = self.now.0.saturating_add(MINUTES_AHEAD_MAX * 60 * NANOS);
        [1, 0, -1].into_iter().find_map(|later| {
            let day = jiff::Timestamp::from_second(self.now.0.div_euclid(NANOS) + later * 86_400).ok()?;
            let day = self.zone.rules().to_datetime(day).date();
            let year = i64::from(day.year());
            let month = i64::from(day.month());
            let day = i64::from(day.day());
            Civil { year, month, day, ..*clock }.in_zone(self.zone).filter(|time| time.0 <= ahead)
        })
    }

    fn instant(&self, written: &TimestampParts) -> Option<Timestamp> {
        let TimestampParts { civil, has_year, zone } = written;
        if *has_year { civil.at(zone.as_ref(), self.zone) } else { civil.near(self.now, zone.as_ref(), self.zone) }
    }

    fn order_of(&self, date: &NumericDate) -> DateOrder {
        self.zone.dates.as_ref().map_or(self.order, |dates| dates.order_of(date, self.order, self.now))
    }

    /// Parses a date that starts with a digit.
    fn date<'t>(&self, text: &'t str) -> Option<(TimestampParts, &'t str)> {
        let (first, digits, rest) = number(text, 8)?;
        let separator = rest.chars().next().unwrap_or(' ');
        match digits {
            8 => {
                let rest = rest.strip_prefix('.').unwrap_or(rest);
                Some((dated(first / 10_000, first / 100 % 100, first % 100), rest))
            }
            6 if separator == ' ' => Some((dated(century(first / 10_000), first / 100 % 100, first % 100), rest)),
            1 | 2 | 4 if matches!(separator, '-' | '/' | '.' | ' ') || separator == ':' && digits == 4 => {
                let rest = rest.get(1..)?;
                if let Some((month, rest)) = month_name(rest) {
                    return with_named_month(first, digits, month, separator, rest);
                }
                if digits == 4 && separator == ' ' {
                    // Month and day, as glog writes them.
                    let civil = Civil { month: first / 100, day: first % 100, ..Civil::default() };
                    return Some((TimestampParts { civil, ..TimestampParts::default() }, &text[4..]));
                }
                let (second, _, rest) = number(rest, 2)?;
                if separator == ' ' {
                    return None;
                }
                let Some((third, third_digits, rest)) = rest.strip_prefix(separator).and_then(|rest| number(rest, 4))
                else {
                    // `12.30` alone is a number.
                    let sure = separator != '.' || rest.trim_start_matches('.').starts_with(' ') && has_seconds(rest);
                    if digits != 2 || !sure {
                        return None;
                    }
                    // Without a time of day, `13/04` may be a ratio, from which nothing must be learned.
                    let date = NumericDate { first, second, year: None, has_century: false };
                    let order =
                        if rest.bytes().take(6).any(|byte| byte == b':') { self.order_of(&date) } else { self.order };
                    let (month, day) = if order == DateOrder::Day { (second, first) } else { (first, second) };
                    let civil = Civil { month, day, ..Civil::default() };
                    let rest = if separator == '.' { rest.trim_start_matches('.') } else { rest };
                    return Some((TimestampParts { civil, ..TimestampParts::default() }, rest));
                };
                let year = if third_digits == 2 { century(third) } else { third };
                if digits == 4 {
                    return Some((dated(first, second, third), rest));
                }
                // Nothing must be learned from an address or a version, such as `10.20.30.40`.
                let has_century = (1_900..2_200).contains(&third);
                let is_date = has_century || separator != '.' || has_seconds(rest);
                let date = NumericDate { first, second, year: Some(year), has_century };
                let order = if is_date { self.order_of(&date) } else { self.order };
                let date = match order {
                    DateOrder::Day => dated(year, second, first),
                    DateOrder::Month => dated(year, first, second),
                    DateOrder::Year if third_digits > 2 => return None,
                    DateOrder::Year => dated(century(first), second, third),
                };
                Some((date, rest))
            }
            _ => None,
        }
    }
}

impl DateOrder {
    /// Returns the order in which most of the texts start with a valid timestamp. Ties favour dates that are close
    /// together, then a recent year. The flag is `false` if day and month might still be swapped.
    pub(crate) fn of<'t>(texts: impl Iterator<Item = &'t str> + Clone, now: Timestamp) -> (DateOrder, bool) {
        let mut orders = [DateOrder::Month, DateOrder::Day, DateOrder::Year].map(|order| {
            let clock = Clock { now, zone: &SourceZone::utc(), order };
            let times = texts
                .clone()
                .filter_map(|text| clock.read(text).map(|(time, _)| time).or_else(|| clock.read_whole(text)));
            let mut count = 0_usize;
            let mut first = i64::MAX;
            let mut last = 0;
            for time in times {
                count += 1;
                first = first.min(time.0);
                last = last.max(time.0);
            }
            let future = last > now.0.saturating_add(2 * 86_400 * NANOS);
            let points =
                texts.clone().next().is_some_and(|text| text.as_bytes().iter().take(3).any(|byte| *byte == b'.'));
            let usual = points == (order == DateOrder::Day);
            let span = last.saturating_sub(first);
            (order, (usize::MAX - count, future, span / (20 * 86_400 * NANOS), -last / (366 * 86_400 * NANOS), !usual))
        });
        orders.sort_by_key(|(_, rank)| *rank);
        let [(order, best), (_, next), _] = orders;
        let same = (best.0, best.1, best.2, best.3) == (next.0, next.1, next.2, next.3);
        (order, !same)
    }
}

fn dated(year: i64, month: i64, day: i64) -> TimestampParts {
    TimestampParts { civil: Civil { year, month, day, ..Civil::default() }, has_year: true, zone: None }
}

/// Expands a two-digit year.
fn century(year: i64) -> i64 {
    if year < 70 { 2_000 + year } else { 1_900 + year }
}

/// Whether a time of day with seconds follows.
fn has_seconds(text: &str) -> bool {
    let clock = text.trim_start_matches(['.', ' ']).as_bytes();
    two(clock, 0).is_some() && clock.get(2) == Some(&b':') && two(clock, 3).is_some() && clock.get(5) == Some(&b':')
}

/// Parses a leading number and returns its value, its digit count and the rest. Returns `None` if it has more than
/// `most` digits.
fn number(text: &str, most: usize) -> Option<(i64, usize, &str)> {
    let bytes = text.as_bytes();
    let mut value = 0_i64;
    let mut count = 0;
    while let Some(digit) = bytes.get(count).map(|byte| byte.wrapping_sub(b'0')).filter(|digit| *digit < 10) {
        if count == most {
            return None;
        }
        value = value * 10 + i64::from(digit);
        count += 1;
    }
    (count > 0).then(|| (value, count, &text[count..]))
}

/// Parses a leading month name and returns the month and the rest.
fn month_name(text: &str) -> Option<(i64, &str)> {
    let letters = text.bytes().take(10).take_while(u8::is_ascii_alphabetic).count();
    let month = civil::month(text.as_bytes())?;
    if !matches!(letters, 3..=9) {
        return None;
    }
    Some((month, text[letters..].strip_prefix('.').unwrap_or(&text[letters..])))
}

/// Finishes parsing `01-Aug-2026`, `1 Aug 2026`, `1 Aug` or `2026 Aug 1` after the first number and the month.
fn with_named_month(
    first: i64,
    digits: usize,
    month: i64,
    separator: char,
    rest: &str,
) -> Option<(TimestampParts, &str)> {
    let after = rest.strip_prefix(separator).or_else(|| rest.strip_prefix(' '))?;
    let second = number(after.trim_start_matches(' '), 4);
    // `1 Aug 12:00`
    let second = second.filter(|(_, digits, after)| *digits == 4 || !after.starts_with(':'));
    let (second, length, after) = second.unwrap_or((0, 0, rest));
    match (digits, length) {
        (4, 1 | 2) => Some((dated(first, month, second), after)),
        (1 | 2, 4) => Some((dated(second, month, first), after)),
        (1 | 2, 2) if separator == '-' => Some((dated(century(second), month, first), after)),
        (1 | 2, _) if separator == ' ' || rest.starts_with(' ') => Some((
            TimestampParts { civil: Civil { month, day: first, ..Civil::default() }, ..TimestampParts::default() },
            rest,
        )),
        _ => None,
    }
}

/// Parses the time of day after a date, and the zone after that.
fn date_and_time(date: TimestampParts, rest: &str) -> Option<(TimestampParts, &str)> {
    let clock = match rest.as_bytes() {
        [b':', b':', ..] => &rest[2..],
        [b'T' | b't' | b'_' | b':' | b'-', ..] => &rest[1..],
        // `2026/08/01 - 12:00:00`, `1/8/2026 -- 12:00:00`
        [b' ', ..] => rest.trim_start_matches(' ').trim_start_matches('-').trim_start_matches(' '),
        [b',', b' ', ..] => &rest[2..],
        // Two columns of a table.
        [b'\t' | b',' | b';' | b'|', ..] if has_seconds(&rest[1..]) => &rest[1..],
        [b'0'..=b'2', ..] => rest,
        _ => return None,
    };
    let (civil, rest) = time_after_date(clock)?;
    let minutes = if clock.as_bytes().get(2) == Some(&b'.') { minutes_east(rest) } else { None };
    let (zone, rest) = minutes.map_or_else(|| zone(rest), |(zone, rest)| (Some(zone), rest));
    let Civil { year, month, day, .. } = date.civil;
    Some((TimestampParts { civil: Civil { year, month, day, ..civil }, zone, ..date }, rest))
}

/// Parses an offset in minutes, as Db2 writes it after a dotted time: `12.00.00.250000-240`.
fn minutes_east(text: &str) -> Option<(Zone, &str)> {
    let sign = match text.as_bytes().first()? {
        b'+' => 60,
        b'-' => -60,
        _ => return None,
    };
    let (minutes, _, rest) = number(&text[1..], 3).filter(|(_, digits, _)| *digits == 3)?;
    Some((Zone::Offset(sign * minutes), rest))
}

/// Strips a leading weekday such as `Sat` or `Saturday,`. Returns whether there was one, and the rest.
fn without_weekday(text: &str) -> (bool, &str) {
    const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
    let begins = text.get(..3).is_some_and(|day| WEEKDAYS.contains(&day));
    let after = || text.trim_start_matches(|letter: char| letter.is_ascii_alphabetic()).trim_start_matches([',', ' ']);
    if begins { (true, after()) } else { (false, text) }
}

/// Parses `Aug  1 12:00:00` with an optional zone and a year before or after the time. `weekday` is whether a weekday
/// preceded it.
fn named_month_first(text: &str, weekday: bool) -> Option<(TimestampParts, &str)> {
    let (month, rest) = month_name(text)?;
    if let Some(rest) = rest.strip_prefix('-') {
        let (day, _, rest) = number(rest, 2)?;
        let year = rest.strip_prefix('-').and_then(|rest| number(rest, 4));
        return match year {
            Some((year, 2, rest)) => date_and_time(dated(century(year), month, day), rest),
            Some((year, _, rest)) => date_and_time(dated(year, month, day), rest),
            None => {
                let civil = Civil { month, day, ..Civil::default() };
                date_and_time(TimestampParts { civil, ..TimestampParts::default() }, rest)
            }
        };
    }
    let (day, _, rest) = number(rest.strip_prefix(' ')?.trim_start_matches(' '), 2)?;
    let after_day = rest.strip_prefix(',').unwrap_or(rest);
    let year = after_day
        .strip_prefix(' ')
        .and_then(|rest| number(rest, 4))
        .filter(|(_, digits, rest)| *digits == 4 && rest.starts_with([' ', ',']));
    let (date, rest) = match year {
        Some((year, _, rest)) => (dated(year, month, day), rest),
        None => {
            let civil = Civil { month, day, ..Civil::default() };
            (TimestampParts { civil, ..TimestampParts::default() }, after_day)
        }
    };
    let (mut found, rest) = date_and_time(date, rest)?;
    // As `ctime` writes it: `Sat Aug  1 12:00:00 2026`.
    let after = rest.strip_prefix(' ').and_then(|rest| number(rest, 4)).filter(|(_, digits, _)| *digits == 4);
    match after {
        Some((year, _, rest)) if weekday && !found.has_year => {
            found.civil.year = year;
            found.has_year = true;
            let (zone, rest) = if found.zone.is_some() { (found.zone.take(), rest) } else { zone(rest) };
            Some((TimestampParts { zone, ..found }, rest))
        }
        _ => Some((found, rest)),
    }
}

/// `CEST Aug  1 12:00:00`
fn zone_first(text: &str) -> Option<(TimestampParts, &str)> {
    let (name, rest) = text.split_once(' ').filter(|(name, _)| name.bytes().all(|byte| byte.is_ascii_uppercase()))?;
    let zone = civil::zone(name)?;
    let (found, rest) = named_month_first(rest, false)?;
    Some((TimestampParts { zone: Some(zone), ..found }, rest))
}

/// Parses the TAI64N label that `multilog` and `svlogd` prepend to lines: `@`, TAI seconds since 1970, nanoseconds.
fn tai64n(text: &str) -> Option<(Timestamp, &str)> {
    const EPOCH: i64 = (1 << 62) + 10;
    let (label, rest) = text[1..].split_at_checked(24).filter(|(label, _)| label.is_ascii())?;
    let seconds = i64::from_str_radix(&label[..16], 16).ok()?.checked_sub(EPOCH)?;
    let nanos = i64::from_str_radix(&label[16..], 16).ok().filter(|nanos| (0..NANOS).contains(nanos))?;
    let time = seconds.checked_mul(NANOS)?.checked_add(nanos)?;
    Some((Timestamp(time), ended(rest)?))
}

/// Seconds, milliseconds, microseconds or nanoseconds since 1970, by the number of digits.
fn since_1970(text: &str) -> Option<(Timestamp, &str)> {
    let digits = text.bytes().take(20).take_while(u8::is_ascii_digit).count();
    if !matches!(digits, 10 | 13 | 16 | 19) || !text.starts_with('1') {
        return None;
    }
    let (_, rest) = fraction(&text[digits..]);
    let written = &text[..text.len() - rest.len()];
    Some((super::read_number(written)?, ended(rest)?))
}

/// Rejects a timestamp that ends inside a word.
fn ended(rest: &str) -> Option<&str> {
    (!rest.starts_with(|next: char| next.is_ascii_alphanumeric())).then_some(rest)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: &str, order: DateOrder) -> Option<(String, &str)> {
        let now = "2026-11-21T12:00:00Z".parse().expect("a time");
        let clock = Clock { now, zone: &SourceZone::utc(), order };
        clock.read(text).map(|(time, rest)| (time.to_string(), rest))
    }

    #[test]
    fn notations() {
        use DateOrder::{Day, Month, Year};
        for (order, text, expected) in [
            (Month, "2026-08-01T12:00:00.5Z", "2026-08-01T12:00:00.5Z"),
            (Month, "2026-08-01  12:00:00,123", "2026-08-01T12:00:00.123Z"),
            (Month, "2026/08/01 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "2026-08-01 12:00:00-08", "2026-08-01T20:00:00Z"),
            (Month, "2026-08-01 12:00:00 +02:00", "2026-08-01T10:00:00Z"),
            (Month, "2026-08-01 12:00:00 CEST", "2026-08-01T10:00:00Z"),
            (Month, "2026-08-01-12.00.00.250000", "2026-08-01T12:00:00.25Z"),
            (Month, "2026-08-01-12.00.00.250000-240", "2026-08-01T16:00:00.25Z"),
            (Month, "2026-08-01 12:00:00.250.5001", "2026-08-01T12:00:00.2505001Z"),
            (Month, "2026 Aug  1 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "20260801 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "20260801T120000Z", "2026-08-01T12:00:00Z"),
            (Month, "260801 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "260801 120000", "2026-08-01T12:00:00Z"),
            (Month, "01-Aug-2026 12:00:00.25", "2026-08-01T12:00:00.25Z"),
            (Month, "01/Aug/2026:12:00:00 +0200", "2026-08-01T10:00:00Z"),
            (Month, "1 Aug 2026 12:00:00.001", "2026-08-01T12:00:00.001Z"),
            (Month, "01 Aug 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "8/1/2026 9:05:07 PM", "2026-08-01T21:05:07Z"),
            (Month, "08/01/2026-12:00:00.5", "2026-08-01T12:00:00.5Z"),
            (Day, "01.08.2026 12:00", "2026-08-01T12:00:00Z"),
            (Year, "26/08/01 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "08-01 12:00:00.5", "2026-08-01T12:00:00.5Z"),
            (Month, "Aug  1 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "Dec  1 12:00:00", "2025-12-01T12:00:00Z"),
            (Month, "Aug 1, 2026 1:00:21 PM", "2026-08-01T13:00:21Z"),
            (Month, "Sat Aug  1 12:00:00 2026", "2026-08-01T12:00:00Z"),
            (Month, "Sat Aug  1 12:00:00 2026 +02:00", "2026-08-01T10:00:00Z"),
            (Month, "Sat Aug  1 12:00:00 UTC 2026", "2026-08-01T12:00:00Z"),
            (Month, "Sat, 01 Aug 2026 12:00:00 GMT", "2026-08-01T12:00:00Z"),
            (Month, "Sat 2026-08-01 12:00:00 CEST", "2026-08-01T10:00:00Z"),
            (Month, "Aug-01-26 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "Aug-01 12:00:00.5", "2026-08-01T12:00:00.5Z"),
            (Month, "CEST Aug  1 12:00:00", "2026-08-01T10:00:00Z"),
            (Month, "2026/08/01 - 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "2026:08:01-12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "20260801.120000,5", "2026-08-01T12:00:00.5Z"),
            (Month, "08.01 12:00:00", "2026-08-01T12:00:00Z"),
            (Day, "01.08. 12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "1-Aug-2026::12:00:00", "2026-08-01T12:00:00Z"),
            (Month, "01-Aug 12:00", "2026-08-01T12:00:00Z"),
            (Month, "@400000006a6ddfca0ee6b280", "2026-08-01T12:00:00.25Z"),
            (Month, "1785585600.25", "2026-08-01T12:00:00.25Z"),
            (Month, "1785585600250", "2026-08-01T12:00:00.25Z"),
        ] {
            assert_eq!(read(text, order), Some((expected.to_owned(), "")), "{text}");
            let line = format!("{text} and more");
            assert_eq!(read(&line, order), Some((expected.to_owned(), " and more")), "{line}");
        }
        let place = read("01-Aug-2026 12:00:00 Europe/Berlin] x", Month);
        assert_eq!(place, Some(("2026-08-01T10:00:00Z".to_owned(), "] x")));
    }

    #[test]
    fn a_time_of_day_is_the_last_one() {
        let now = "2026-11-21T12:00:00Z".parse().expect("a time");
        let berlin = SourceZone::berlin();
        for (zone, hour, expected) in [
            (&SourceZone::utc(), 11, "2026-11-21T11:00:00Z"),
            (&SourceZone::utc(), 13, "2026-11-20T13:00:00Z"),
            (&berlin, 13, "2026-11-21T12:00:00Z"),
            (&berlin, 0, "2026-11-20T23:00:00Z"),
        ] {
            let clock = Clock { now, zone, order: DateOrder::default() };
            let time = clock.today(&Civil { hour, ..Civil::default() });
            assert_eq!(time.map(|time| time.to_string()).as_deref(), Some(expected));
        }
    }

    #[test]
    fn other_text_is_not_a_timestamp() {
        for text in [
            "",
            "12",
            "2026",
            "2026-08-01",
            "10.0.0.1 12:00:00",
            "10.11.12.13:2049",
            "12.30 text",
            "May we",
            "2026-13-01 12:00:00",
            "Marc 1 2",
            "@ana",
            "@zz00000000000000000000000",
        ] {
            assert_eq!(read(text, DateOrder::Month), None, "{text}");
        }
    }

    #[test]
    fn other_lines_determine_the_date_order() {
        let now = "2026-11-21T12:00:00Z".parse().expect("a time");
        let of = |texts: &[&'static str]| DateOrder::of(texts.iter().copied(), now);
        assert_eq!(of(&["05/04/2026 10:00:00", "16/04/2026 10:00:00"]), (DateOrder::Day, true));
        assert_eq!(of(&["05/04/2026 10:00:00", "05/16/2026 10:00:00"]), (DateOrder::Month, true));
        assert_eq!(of(&["17/06/09 10:00:00"]).0, DateOrder::Year);
        assert_eq!(of(&["09/29/17 10:00:00"]).0, DateOrder::Month);
        assert_eq!(of(&["05.04.2026 10:00:00"]), (DateOrder::Day, false));
        assert_eq!(of(&["05/04/2026 10:00:00"]), (DateOrder::Month, false));
    }

    proptest! {
        #[test]
        fn no_text_causes_a_panic(text in "\\PC{0,30}", head in "[0-9A-Za-z/:., -]{0,30}") {
            read(&format!("{head}{text}"), DateOrder::Day);
            read(&format!("2026-08-01 12:00:00{text}"), DateOrder::Day);
        }
    }
}
