//! Wall-clock times, and the zones that turn them into instants.

use std::fmt;
use std::ops::{Add, Range, Sub};

use jiff::civil::{Date, DateTime};
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use crate::Timestamp;
use crate::units::parse_duration;

// In seconds, as a `Wall` counts.
pub const MINUTE: i64 = 60;
pub const HOUR: i64 = 60 * MINUTE;
pub const DAY: i64 = 24 * HOUR;
pub const WEEK: i64 = 7 * DAY;

const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

/// What a wall clock shows, as seconds since it showed 1970-01-01T00:00. Every day has 24 hours here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Wall(pub i64);

impl Wall {
    pub fn of(time: impl Into<DateTime>) -> Wall {
        Wall(time.into().duration_since(EPOCH).as_secs())
    }

    pub fn civil(self) -> DateTime {
        EPOCH.saturating_add(jiff::SignedDuration::from_secs(self.0))
    }

    pub fn date(self) -> Date {
        self.civil().date()
    }

    /// Rounds down to a whole hour or day.
    pub fn floor(self, unit: i64) -> Wall {
        self - self.0.rem_euclid(unit)
    }

    /// Returns the day of the week, with 0 for Monday.
    pub fn weekday(self) -> i64 {
        const THURSDAY: i64 = 3;
        (self.0.div_euclid(DAY) + THURSDAY).rem_euclid(7)
    }

    /// Returns the start of the week, which begins on `first_day`.
    pub fn week(self, first_day: i64) -> Wall {
        self.floor(DAY) - (self.weekday() - first_day).rem_euclid(7) * DAY
    }

    /// Returns the number of months since the year 0.
    pub fn month(self) -> i64 {
        let date = self.date();
        i64::from(date.year()) * 12 + i64::from(date.month()) - 1
    }

    /// Adds months. A day that the month lacks becomes its last.
    pub fn plus_months(self, months: i64) -> Wall {
        const SPAN_MONTHS_MAX: i64 = 19_998 * 12;
        Wall::of(self.civil().saturating_add(jiff::Span::new().months(months.clamp(-SPAN_MONTHS_MAX, SPAN_MONTHS_MAX))))
    }
}

impl Add<i64> for Wall {
    type Output = Wall;

    fn add(self, seconds: i64) -> Wall {
        Wall(self.0 + seconds)
    }
}

impl Sub<i64> for Wall {
    type Output = Wall;

    fn sub(self, seconds: i64) -> Wall {
        Wall(self.0 - seconds)
    }
}

impl Sub for Wall {
    type Output = i64;

    fn sub(self, earlier: Wall) -> i64 {
        self.0 - earlier.0
    }
}

impl fmt::Display for Wall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let format = if self.0 % MINUTE == 0 { "%Y-%m-%dT%H:%M" } else { "%Y-%m-%dT%H:%M:%S" };
        self.civil().strftime(format).fmt(f)
    }
}

/// A time as it was written. Both parts are kept, because a skipped 02:30 is still 02:30 on the next day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    pub wall: Wall,
    pub instant: Timestamp,
}

/// A time zone with the name that it is stored under.
#[derive(Clone, Debug, PartialEq)]
pub struct Zone {
    name: String,
    rules: TimeZone,
}

/// Why a text is not a zone, or not a time in one.
#[derive(Debug, thiserror::Error)]
pub enum ZoneError {
    #[error("`{0:.64}` is not a time zone such as Europe/Berlin")]
    Unknown(String),
    #[error("`{0:.64}` is not a time such as 2026-01-31T09:00")]
    NotATime(String),
}

impl Zone {
    /// Looks up an IANA name. A zone that a calendar has defined itself is a POSIX rule that begins with `<`.
    pub fn named(name: &str) -> Result<Zone, ZoneError> {
        let rules = if name.starts_with('<') { TimeZone::posix(name) } else { TimeZone::get(name) };
        match rules {
            Ok(rules) if !rules.is_unknown() => Ok(Zone { name: rules.iana_name().unwrap_or(name).to_owned(), rules }),
            _ => Err(ZoneError::Unknown(name.to_owned())),
        }
    }

    pub fn utc() -> Zone {
        Zone { name: "UTC".to_owned(), rules: TimeZone::UTC }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn rules(&self) -> &TimeZone {
        &self.rules
    }

    /// Reads a date or time. It is in this zone unless it has an offset.
    pub fn parse(&self, text: &str) -> Result<Timestamp, ZoneError> {
        Ok(self.moment(text)?.instant)
    }

    /// Like [`Zone::parse`], and also reads `now` and distances from it, such as `+8h` or `-1d`.
    pub fn parse_near(&self, text: &str, now: Timestamp) -> Result<Timestamp, ZoneError> {
        let distance = |rest| parse_duration(rest).map_err(|_| ZoneError::NotATime(text.to_owned()));
        match text.strip_prefix("now").unwrap_or(text).split_at_checked(1) {
            _ if text == "now" => Ok(now),
            Some(("+", rest)) => Ok(now.plus(distance(rest)?)),
            Some(("-", rest)) => Ok(now.minus(distance(rest)?)),
            _ => self.parse(text),
        }
    }

    /// Like [`Zone::parse_near`], except that a distance such as `+8h` or `8h` counts from `start`.
    pub fn parse_end(&self, text: &str, start: Timestamp, now: Timestamp) -> Result<Timestamp, ZoneError> {
        match parse_duration(text.strip_prefix('+').unwrap_or(text)) {
            Ok(length) if text.ends_with(char::is_alphabetic) => Ok(start.plus(length)),
            _ => self.parse_near(text, now),
        }
    }

    /// Writes an instant for people, such as `Mon 2026-06-01 09:00 CEST`.
    pub fn show(&self, instant: Timestamp) -> String {
        to_jiff(instant).to_zoned_datetime(self.rules.clone()).strftime("%a %Y-%m-%d %H:%M %Z").to_string()
    }

    /// Returns the zone with this name, or else this one.
    pub fn unless_named(&self, name: Option<&str>) -> Result<Zone, ZoneError> {
        name.map_or_else(|| Ok(self.clone()), Zone::named)
    }

    pub fn moment(&self, text: &str) -> Result<Moment, ZoneError> {
        if let Ok(exact) = text.parse::<jiff::Timestamp>() {
            let instant = Timestamp::from_millis(exact.as_millisecond());
            return Ok(Moment { wall: self.wall(instant), instant });
        }
        match text.parse::<DateTime>() {
            // The parser would ignore a zone in brackets.
            Ok(time) if !text.contains('[') => {
                Ok(Moment { wall: Wall::of(time), instant: self.instant(Wall::of(time)) })
            }
            _ => Err(ZoneError::NotATime(text.to_owned())),
        }
    }

    /// Writes an instant as a local time, or in UTC if that would be read as another instant.
    pub fn write(&self, instant: Timestamp) -> String {
        let wall = self.wall(instant);
        if self.instant(wall) == instant { wall.to_string() } else { instant.to_string() }
    }

    /// A time that is skipped or repeated is read with the offset from before the change.
    pub fn instant(&self, wall: Wall) -> Timestamp {
        let offset: Offset = match self.rules.to_ambiguous_timestamp(wall.civil()).offset() {
            AmbiguousOffset::Unambiguous { offset } => offset,
            AmbiguousOffset::Gap { before, .. } | AmbiguousOffset::Fold { before, .. } => before,
        };
        Timestamp::from_millis((wall.0 - i64::from(offset.seconds())).saturating_mul(1_000))
    }

    pub fn wall(&self, instant: Timestamp) -> Wall {
        Wall::of(self.rules.to_datetime(to_jiff(instant)))
    }

    /// Returns wall times that include all of `range`, however the clocks change near its ends.
    pub fn around(&self, range: &Range<Timestamp>) -> Range<Wall> {
        self.wall(range.start) - DAY..self.wall(range.end) + DAY
    }
}

fn to_jiff(instant: Timestamp) -> jiff::Timestamp {
    jiff::Timestamp::from_second(instant.millis().div_euclid(1_000)).expect("jiff has a wider range of years")
}
