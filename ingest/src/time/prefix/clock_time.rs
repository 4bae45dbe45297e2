//! Parses the time of day in a timestamp, and the zone after it.

use super::{ended, number};
use crate::time::civil::{self, Civil, Zone};
use crate::time::{nine_digits, two};

/// Abbreviations shared by several zones. They are consumed as part of the timestamp, but the source's zone is used.
const AMBIGUOUS_ZONES: [&str; 2] = ["IST", "BST"];

/// `22:14:15.003`, `9:05:00 PM`, `22:14`, `221415`
pub(crate) fn time_of_day(text: &str) -> Option<(Civil, &str)> {
    let (hour, digits, rest) = number(text, 6)?;
    let (hour, minute, second, rest) = match (digits, rest.as_bytes().first()) {
        (6, _) => (hour / 10_000, hour / 100 % 100, hour % 100, rest),
        (1 | 2, Some(b':' | b'.')) => {
            let separator = rest.as_bytes()[0];
            let minute = two(rest.as_bytes(), 1)?;
            match rest.as_bytes().get(3) {
                Some(next) if *next == separator && two(rest.as_bytes(), 4).is_some() => {
                    (hour, minute, two(rest.as_bytes(), 4)?, &rest[6..])
                }
                _ if separator == b':' => (hour, minute, 0, &rest[3..]),
                _ => return None,
            }
        }
        _ => return None,
    };
    after_seconds(hour, minute, second, rest)
}

/// Like [`time_of_day`], but also `23:1:5`. Without a date before it, that could be anything.
pub(super) fn time_after_date(text: &str) -> Option<(Civil, &str)> {
    time_with_colons(text).or_else(|| time_of_day(text))
}

fn time_with_colons(text: &str) -> Option<(Civil, &str)> {
    let (hour, _, rest) = number(text, 2)?;
    let (minute, _, rest) = number(rest.strip_prefix(':')?, 2)?;
    let (second, _, rest) = number(rest.strip_prefix(':')?, 2)?;
    after_seconds(hour, minute, second, rest)
}

/// Completes a time with its fraction and its half of the day.
fn after_seconds(hour: i64, minute: i64, second: i64, rest: &str) -> Option<(Civil, &str)> {
    let (nanos, rest) = fine_fraction(rest).unwrap_or_else(|| fraction(rest));
    let (hour, rest) = half_day(hour, rest)?;
    let valid = hour < 24 && minute < 60 && second <= 60;
    valid.then_some((Civil { hour, minute, second, nanos, ..Civil::default() }, rest))
}

/// Parses fractional seconds after a dot, a comma or, as some loggers write them, a colon.
pub(super) fn fraction(text: &str) -> (i64, &str) {
    let digits = text.bytes().skip(1).take_while(u8::is_ascii_digit).count();
    if digits == 0 || !text.starts_with(['.', ',', ':']) {
        return (0, text);
    }
    (nine_digits(&text.as_bytes()[1..=digits]), &text[digits + 1..])
}

/// Parses `.958.5926`: milliseconds and a fraction of a millisecond.
fn fine_fraction(text: &str) -> Option<(i64, &str)> {
    let (millis, _, rest) = number(text.strip_prefix('.')?, 3).filter(|(_, digits, _)| *digits == 3)?;
    let decimals = rest.strip_prefix('.')?;
    let (_, digits, rest) = number(decimals, 6).filter(|(.., rest)| !rest.starts_with('.'))?;
    Some((millis * 1_000_000 + nine_digits(&decimals.as_bytes()[..digits]) / 1_000, rest))
}

/// Converts the hour to the 24-hour clock if `AM` or `PM` follows.
fn half_day(hour: i64, text: &str) -> Option<(i64, &str)> {
    let word = text.trim_start_matches([' ', '\u{202f}']);
    let (afternoon, rest) = match word.as_bytes() {
        [half @ (b'A' | b'a' | b'P' | b'p'), b'M' | b'm', ..] => (half.eq_ignore_ascii_case(&b'p'), &word[2..]),
        [half @ (b'A' | b'a' | b'P' | b'p'), b'.', b'M' | b'm', b'.', ..] => {
            (half.eq_ignore_ascii_case(&b'p'), &word[4..])
        }
        _ => return Some((hour, text)),
    };
    if ended(rest).is_none() {
        return Some((hour, text));
    }
    (1..=12).contains(&hour).then(|| (hour % 12 + if afternoon { 12 } else { 0 }, rest))
}

/// Parses the zone after a time and returns it with the rest: an offset, a known abbreviation, or an IANA name.
pub(super) fn zone(text: &str) -> (Option<Zone>, &str) {
    let none = (None, text);
    let spaced = text.starts_with(' ');
    let word = text.strip_prefix(' ').unwrap_or(text);
    let is_end = |byte: u8| matches!(byte, b' ' | b'\t' | b']' | b')' | b',' | b'|' | b';' | b'"' | b'>');
    match word.as_bytes().first() {
        Some(b'+' | b'-') => {
            let digits = word.bytes().skip(1).take_while(|byte| byte.is_ascii_digit() || *byte == b':').count();
            let written = word[..=digits].trim_end_matches(':');
            // `-03` is a zone without an abbreviation, while `-12` may begin the message.
            let is_hours = written.len() == 3 && (written[1..].starts_with('0') || word[3..].starts_with(" ["));
            if spaced && written.len() < 5 && !is_hours {
                return none;
            }
            civil::zone(written).map_or(none, |zone| (Some(zone), &word[written.len()..]))
        }
        Some(b'A'..=b'Z' | b'z') => {
            let name = &word[..word.bytes().position(is_end).unwrap_or(word.len())];
            let name = name.strip_suffix(':').unwrap_or(name);
            let after = &word[name.len()..];
            let is_place = name.contains('/');
            let is_short = name.len() <= 4 && name.bytes().all(|byte| byte.is_ascii_alphabetic());
            if AMBIGUOUS_ZONES.contains(&name) {
                return (None, after);
            }
            let is_offset = name.starts_with("GMT") || name.starts_with("UTC");
            if !is_place && !is_short && !is_offset {
                return none;
            }
            civil::zone(name).map_or(none, |zone| (Some(zone), after))
        }
        _ => none,
    }
}
