//! Parses a leading timestamp in any of the forms that syslog senders use.
//!
//! Supports `Aug 11 22:14:15` with an optional year before or after the clock, weekday, fraction and zone; Cisco's
//! leading `*` or `.` (unset clock) and trailing `:`; ISO 8601 with `T` or a space; and Unix seconds with a fraction. A
//! missing year is the one closest to the arrival time (see [`Civil::near`]), so in January, December is last year's. A
//! missing zone is the source's.
//!
//! Month names may also be those that `journalctl` writes in German, French, Spanish, Italian, Portuguese, Dutch or a
//! Scandinavian language.

use vigil_model::Timestamp;

use super::cisco;
use crate::time::SourceZone;
use crate::time::civil::{self, Civil, Zone};
use crate::time::{decimals, two};

const WEEKDAYS: [&[u8; 3]; 7] = [b"mon", b"tue", b"wed", b"thu", b"fri", b"sat", b"sun"];

/// The context for parsing a time.
#[derive(Clone, Copy)]
pub(super) struct Clock<'a> {
    /// When the line arrived.
    pub(super) now: Timestamp,
    /// The zone for times without one.
    pub(super) zone: &'a SourceZone,
}

impl Clock<'_> {
    /// Splits off an RFC 5424 time, or Meraki's Unix seconds, up to a space.
    pub(super) fn modern(self, text: &str) -> Option<(Timestamp, &str)> {
        let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
        let time = match self.iso(word) {
            Some((time, "")) => Some(time),
            _ => seconds(word),
        };
        Some((time?, rest))
    }

    /// Splits off a leading time, skipping Cisco's colon and spaces after it.
    pub(super) fn read(self, text: &str) -> Option<(Timestamp, &str)> {
        let text = text.strip_prefix(['*', '.', ';']).unwrap_or(text);
        let (time, rest) = match text.as_bytes().first()? {
            b'0'..=b'9' => self.iso(text).or_else(|| self.year_first(text))?,
            b'A'..=b'Z' | b'a'..=b'z' => self.named(text, None)?,
            _ => return None,
        };
        let ended = rest.is_empty() || rest.starts_with([' ', ':']);
        let rest = rest.strip_prefix(':').unwrap_or(rest);
        ended.then(|| (time, rest.trim_start_matches(' ')))
    }

    /// `2026-08-11T22:14:15.003+02:00`
    fn iso(self, text: &str) -> Option<(Timestamp, &str)> {
        let bytes = text.as_bytes();
        let marks = bytes.get(4) == bytes.get(7) && matches!(bytes.get(4)?, b'-' | b'/');
        if !marks || !matches!(bytes.get(10)?, b'T' | b't' | b' ') {
            return None;
        }
        let year = two(bytes, 0)? * 100 + two(bytes, 2)?;
        let month = two(bytes, 5)?;
        let day = two(bytes, 8)?;
        let (clock, rest) = time_of_day(&text[11..])?;
        let (zone, rest) = self.zone(rest);
        Some((Civil { year, month, day, ..clock }.at(zone.as_ref(), self.zone)?, rest))
    }

    /// `2026 Aug 11 22:14:15.003 UTC`, as Cisco's NX-OS writes it.
    fn year_first(self, text: &str) -> Option<(Timestamp, &str)> {
        let (year, rest) = year(text)?;
        self.named(rest.strip_prefix(' ')?, Some(year))
    }

    /// Parses `Tue Aug 11 2026 22:14:15 CEST 2026`, in which only month, day and clock are required.
    fn named(self, text: &str, year_before: Option<i64>) -> Option<(Timestamp, &str)> {
        let (month, rest) = month_name(text)?;
        let (day, rest) = day(rest.trim_start_matches(' '))?;
        let (year_within, rest) = match year(rest) {
            Some((year, rest)) => (Some(year), rest.strip_prefix(' ')?),
            None => (None, rest),
        };
        let (clock, rest) = time_of_day(rest)?;
        let (zone, rest) = self.zone(rest);
        let (year_after, rest) = year_after(rest).map_or((None, rest), |(year, rest)| (Some(year), rest));
        let civil = Civil { month, day, ..clock };
        let time = match year_before.or(year_within).or(year_after) {
            Some(year) => Civil { year, ..civil }.at(zone.as_ref(), self.zone),
            None => civil.near(self.now, zone.as_ref(), self.zone),
        };
        Some((time?, rest))
    }

    /// Splits off the zone after a time: `Z`, `+02:00`, `UTC`, or an abbreviation followed by a colon or year, so that
    /// a host is not mistaken for one. An abbreviation of the source's zone means that zone.
    fn zone(self, text: &str) -> (Option<Zone>, &str) {
        let word = text.strip_prefix(' ').unwrap_or(text);
        let (zone, rest) = match word.as_bytes().first() {
            Some(b'+' | b'-') => {
                let end =
                    word.bytes().skip(6).position(|byte| matches!(byte, b' ' | b':')).map_or(word.len(), |at| at + 6);
                let end = word.find(' ').unwrap_or(word.len()).min(end);
                (civil::zone(&word[..end]), &word[end..])
            }
            Some(b'A'..=b'Z') => {
                let (name, rest) = word.split_at(word.bytes().take_while(u8::is_ascii_uppercase).count());
                let universal =
                    matches!(name, "Z" | "UTC" | "GMT") && (rest.is_empty() || rest.starts_with([' ', ':']));
                let named = universal
                    || rest.starts_with(": ")
                    || year_after(rest).is_some()
                    || cisco::is_zone_before_host(name, rest);
                (named.then(|| self.by_letters(name)).flatten(), rest)
            }
            _ => (None, text),
        };
        if zone.is_some() { (zone, rest) } else { (None, text) }
    }

    fn by_letters(self, name: &str) -> Option<Zone> {
        let own = jiff::Timestamp::from_nanosecond(i128::from(self.now.0)).ok()?;
        let rules = self.zone.rules();
        let is_own = rules.to_offset_info(own).abbreviation() == name;
        if is_own { Some(Zone::Rules(rules.clone())) } else { civil::zone(name) }
    }
}

/// Parses Unix seconds with a fraction: `1563249630.774247467`.
fn seconds(word: &str) -> Option<Timestamp> {
    let plausible = word.len() > 10 && word.as_bytes()[0].is_ascii_digit() && word.as_bytes().get(10) == Some(&b'.');
    plausible.then(|| crate::time::read(vigil_model::Value::Str(word), true, &SourceZone::utc())).flatten()
}

/// Splits off a leading month name, skipping a weekday.
fn month_name(text: &str) -> Option<(i64, &str)> {
    let weekday = text.as_bytes().first_chunk::<3>()?.map(|byte| byte.to_ascii_lowercase());
    let text = if WEEKDAYS.contains(&&weekday) { text[3..].trim_start_matches([',', ' ']) } else { text };
    let (word, rest) = text.split_once(' ')?;
    Some((civil::short_month(word)?, rest))
}

/// Parses one or two digits and a space.
fn day(text: &str) -> Option<(i64, &str)> {
    let (digits, rest) = text.split_at_checked(text.bytes().take(3).position(|byte| byte == b' ')?)?;
    let number = digits.bytes().all(|byte| byte.is_ascii_digit()).then(|| digits.parse().ok()).flatten()?;
    Some((number, &rest[1..]))
}

/// Parses exactly four digits.
fn year(text: &str) -> Option<(i64, &str)> {
    let bytes = text.as_bytes();
    let year = two(bytes, 0)? * 100 + two(bytes, 2)?;
    let ended = !bytes.get(4).is_some_and(|byte| byte.is_ascii_digit() || *byte == b':');
    (ended && (1970..=2262).contains(&year)).then(|| (year, &text[4..]))
}

/// Parses a year after the time of day, as `date` prints it.
fn year_after(rest: &str) -> Option<(i64, &str)> {
    let found = rest.strip_prefix(' ').and_then(year);
    found.filter(|(_, rest)| rest.is_empty() || rest.starts_with([' ', ':']))
}

/// `22:14:15.003`
fn time_of_day(text: &str) -> Option<(Civil, &str)> {
    let bytes = text.as_bytes();
    let hour = two(bytes, 0)?;
    let minute = two(bytes, 3)?;
    let second = two(bytes, 6)?;
    if (bytes[2], bytes[5]) != (b':', b':') {
        return None;
    }
    let (nanos, after) = decimals(&bytes[8..]).unwrap_or((0, &bytes[8..]));
    let clock = Civil { hour, minute, second, nanos, ..Civil::default() };
    Some((clock, &text[text.len() - after.len()..]))
}
