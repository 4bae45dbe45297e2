//! Converts civil dates and times to instants, and parses month and zone names.
//!
//! An ambiguous zone name (`IST`, `BST`) counts as no zone, so the source's zone applies, or else UTC.

use jiff::tz::TimeZone;
use vigil_model::Timestamp;

use super::SourceZone;
use super::{NANOS, days, offset};

/// A date and a time of day, as written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Civil {
    pub(crate) year: i64,
    /// Starts at 1.
    pub(crate) month: i64,
    /// Starts at 1.
    pub(crate) day: i64,
    pub(crate) hour: i64,
    pub(crate) minute: i64,
    pub(crate) second: i64,
    pub(crate) nanos: i64,
}

/// A time zone parsed from a timestamp.
#[derive(Clone, Debug)]
pub(crate) enum Zone {
    /// Seconds east of UTC.
    Offset(i64),
    /// A zone with rules, such as Europe/Berlin.
    Rules(TimeZone),
}

/// How far a timestamp without a year may be ahead of its arrival before it is assigned to the previous year.
const AHEAD_NANOS_MAX: i64 = 2 * 86_400 * NANOS;
/// Zone abbreviations from RFC 822 and Java, each with its fixed offset in hours.
const LETTERS: [(&str, i64); 14] = [
    ("EST", -5),
    ("EDT", -4),
    ("CST", -6),
    ("CDT", -5),
    ("MST", -7),
    ("MDT", -6),
    ("PST", -8),
    ("PDT", -7),
    ("WET", 0),
    ("WEST", 1),
    ("CET", 1),
    ("CEST", 2),
    ("EET", 2),
    ("EEST", 3),
];
/// More unambiguous abbreviations, with offsets in minutes. Matched only in upper case, so that words are not mistaken
/// for them.
const CAPITALS: [(&str, i64); 17] = [
    ("AEST", 600),
    ("AEDT", 660),
    ("ACST", 570),
    ("ACDT", 630),
    ("AWST", 480),
    ("NZST", 720),
    ("NZDT", 780),
    ("JST", 540),
    ("KST", 540),
    ("HKT", 480),
    ("SGT", 480),
    ("MSK", 180),
    ("SAST", 120),
    ("BRT", -180),
    ("AKST", -540),
    ("AKDT", -480),
    ("HST", -600),
];

impl Civil {
    /// Converts to an instant at an offset of `east` seconds from UTC. Returns `None` for an invalid date or time.
    pub(crate) fn at_offset(&self, east: i64) -> Option<Timestamp> {
        let clock = (0..24).contains(&self.hour) && (0..60).contains(&self.minute) && (0..=60).contains(&self.second);
        if !clock || !(0..NANOS).contains(&self.nanos) {
            return None;
        }
        // A leap second cannot be represented, so it maps to the second before it.
        let second = self.second.min(59);
        let days = days(self.year, self.month, self.day)?;
        let seconds = days * 86_400 + self.hour * 3_600 + self.minute * 60 + second - east;
        seconds.checked_mul(NANOS)?.checked_add(self.nanos).map(Timestamp)
    }

    /// Converts to an instant in `zone`. A repeated time is its first occurrence, until [`SourceZone::settle`] decides.
    pub(crate) fn in_zone(&self, zone: &SourceZone) -> Option<Timestamp> {
        if let Ok(fixed) = zone.rules().to_fixed_offset() {
            return self.at_offset(i64::from(fixed.seconds()));
        }
        self.at_offset(0)?;
        let part = |number: i64| i8::try_from(number).ok();
        let civil = jiff::civil::DateTime::new(
            i16::try_from(self.year).ok()?,
            part(self.month)?,
            part(self.day)?,
            part(self.hour)?,
            part(self.minute)?,
            part(self.second.min(59))?,
            i32::try_from(self.nanos).ok()?,
        );
        let instant = zone.instant(civil.ok()?)?;
        i64::try_from(instant.as_nanosecond()).ok().map(Timestamp)
    }

    /// Converts to an instant in the timestamp's own zone, or else in the source's.
    pub(crate) fn at(&self, written: Option<&Zone>, usual: &SourceZone) -> Option<Timestamp> {
        match written {
            Some(Zone::Offset(east)) => self.at_offset(*east),
            Some(Zone::Rules(rules)) => self.in_zone(&SourceZone::new(rules.clone())),
            None => self.in_zone(usual),
        }
    }

    /// Like [`Civil::at`] for a timestamp without a year: picks the latest year that does not put it too far ahead of
    /// its arrival.
    pub(crate) fn near(&self, now: Timestamp, written: Option<&Zone>, usual: &SourceZone) -> Option<Timestamp> {
        let this_year = 1970 + now.0.div_euclid(NANOS).div_euclid(86_400) * 400 / 146_097;
        (-4..=1).rev().find_map(|later| {
            let time = Civil { year: this_year + later, ..*self }.at(written, usual)?;
            (time.0 <= now.0.saturating_add(AHEAD_NANOS_MAX)).then_some(time)
        })
    }
}

/// Parses a month name by its first three letters: `Sep`, `sept`, `September`.
pub(crate) fn month(name: &[u8]) -> Option<i64> {
    let letters: [u8; 3] = name.get(..3)?.try_into().ok()?;
    Some(match &letters.map(|letter| letter.to_ascii_lowercase()) {
        b"jan" => 1,
        b"feb" => 2,
        b"mar" => 3,
        b"apr" => 4,
        b"may" => 5,
        b"jun" => 6,
        b"jul" => 7,
        b"aug" => 8,
        b"sep" => 9,
        b"oct" => 10,
        b"nov" => 11,
        b"dec" => 12,
        _ => return None,
    })
}

/// Month names that differ from English, as `journalctl` writes them in German, French, Spanish, Italian, Portuguese,
/// Dutch and the Scandinavian languages.
const ABROAD: [(&str, i64); 30] = [
    ("janv", 1),
    ("ene", 1),
    ("gen", 1),
    ("févr", 2),
    ("fev", 2),
    ("mär", 3),
    ("mrz", 3),
    ("mrt", 3),
    ("mars", 3),
    ("avril", 4),
    ("abr", 4),
    ("mai", 5),
    ("maj", 5),
    ("mei", 5),
    ("mag", 5),
    ("juin", 6),
    ("giu", 6),
    ("juil", 7),
    ("lug", 7),
    ("août", 8),
    ("ago", 8),
    ("sept", 9),
    ("set", 9),
    ("okt", 10),
    ("ott", 10),
    ("out", 10),
    ("dez", 12),
    ("déc", 12),
    ("dic", 12),
    ("des", 12),
];

/// Parses an abbreviated month name in English or another language, with an optional trailing dot.
pub(crate) fn short_month(word: &str) -> Option<i64> {
    let word = word.strip_suffix('.').unwrap_or(word);
    if let Some(month) = month(word.as_bytes())
        && word.len() == 3
    {
        return Some(month);
    }
    ABROAD.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)).map(|(_, month)| *month)
}

/// Parses a zone: an offset with an optional `GMT` or `UTC` prefix, a known abbreviation or an IANA name. Returns
/// `None` for an unknown zone rather than produce a wrong time.
pub(crate) fn zone(text: &str) -> Option<Zone> {
    let text = text.trim_ascii();
    if let Some(east) = (!text.is_empty()).then(|| offset(text.as_bytes())).flatten().flatten() {
        return Some(Zone::Offset(east));
    }
    if let Some((_, hours)) = LETTERS.iter().find(|(letters, _)| letters.eq_ignore_ascii_case(text)) {
        return Some(Zone::Offset(hours * 3_600));
    }
    if let Some((_, minutes)) = CAPITALS.iter().find(|(letters, _)| *letters == text) {
        return Some(Zone::Offset(minutes * 60));
    }
    if let Some(after) = text.strip_prefix("GMT").or_else(|| text.strip_prefix("UTC")) {
        return short_offset(after).or_else(|| offset(after.as_bytes()).flatten()).map(Zone::Offset);
    }
    // Only `Area/Location` names: other abbreviations are ambiguous.
    text.contains('/').then(|| TimeZone::get(text).ok()).flatten().map(Zone::Rules)
}

/// Parses `+1`, `+1:00` or `-03:30` into seconds.
fn short_offset(text: &str) -> Option<i64> {
    let (hours, minutes) = text.split_once(':').unwrap_or((text, "00"));
    let sign = hours.get(..1).filter(|sign| ["+", "-"].contains(sign) && hours.len() > 1)?;
    offset(format!("{sign}{:0>2}:{minutes}", &hours[1..]).as_bytes()).flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn east(text: &str) -> Option<i64> {
        match zone(text)? {
            Zone::Offset(east) => Some(east),
            Zone::Rules(_) => None,
        }
    }

    #[test]
    fn zones_as_they_are_written() {
        for (text, hours) in [("UTC", 0.0), ("Z", 0.0), ("-0700", -7.0), ("GMT+01:00", 1.0), ("UTC-3:30", -3.5)] {
            assert_eq!(east(text).map(|east| east as f64 / 3600.0), Some(hours), "{text}");
        }
        assert_eq!((east("pst"), east("CEST")), (Some(-8 * 3600), Some(2 * 3600)));
        assert!(matches!(zone("Europe/Berlin"), Some(Zone::Rules(_))));
        for text in ["", "XYZ", "GMT+", "GMT+é", "Nowhere/Else", "+99", "UTCé"] {
            assert!(zone(text).is_none(), "{text}");
        }
    }

    #[test]
    fn a_missing_year_is_the_one_next_to_the_arrival() {
        let now = |text: &str| text.parse::<Timestamp>().expect("a time");
        let at = |month, day, now| {
            let civil = Civil { month, day, ..Civil::default() };
            civil.near(now, None, &SourceZone::utc()).map(|time| time.to_string())
        };
        for (month, day, arrival, expected) in [
            (12, 31, "2026-01-01T00:00:05Z", "2025-12-31T00:00:00Z"),
            (1, 1, "2026-12-31T23:59:58Z", "2027-01-01T00:00:00Z"),
            (6, 1, "2026-05-01T00:00:00Z", "2025-06-01T00:00:00Z"),
            (2, 29, "2027-03-01T00:00:00Z", "2024-02-29T00:00:00Z"),
        ] {
            assert_eq!(at(month, day, now(arrival)).as_deref(), Some(expected), "{month}-{day}");
        }
        assert_eq!(at(2, 30, now("2027-03-01T00:00:00Z")), None);
    }

    #[test]
    fn rules_of_a_zone_hold() {
        let berlin = SourceZone::berlin();
        let noon = |month| Civil { year: 2026, month, day: 1, hour: 12, ..Civil::default() };
        let time = |month| noon(month).in_zone(&berlin).map(|time| time.to_string());
        assert_eq!(time(8).as_deref(), Some("2026-08-01T10:00:00Z"));
        assert_eq!(time(1).as_deref(), Some("2026-01-01T11:00:00Z"));
        assert_eq!((time(13), Civil { hour: 24, ..noon(1) }.in_zone(&berlin)), (None, None));
    }
}
