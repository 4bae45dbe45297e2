//! Weekly time intervals in a local time zone, such as nights, weekends or office hours.

use jiff::civil::Weekday;
use jiff::tz::TimeZone;
use vigil_model::Timestamp;

/// A union of weekly periods.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Times(pub Vec<Period>);

/// The same hours on some days of the week.
#[derive(Clone, Debug, PartialEq)]
pub struct Period {
    pub zone: TimeZone,
    /// The days on which it starts, Monday first.
    pub days: [bool; 7],
    /// The minute of the day at which it starts.
    pub from: u16,
    /// The minute of the day at which it ends; on the next day if not later than `from`.
    pub to: u16,
}

impl Times {
    /// Whether any period contains `now`.
    pub fn contain(&self, now: Timestamp) -> bool {
        self.0.iter().any(|period| period.contains(now))
    }

    /// Returns the next time at which a period may start or end.
    pub(crate) fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        self.0.iter().filter_map(|period| period.next_change(now)).min()
    }
}

const MINUTES_PER_DAY: i64 = 24 * 60;

impl Period {
    fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        let instant = jiff::Timestamp::from_nanosecond(i128::from(now.0)).ok()?;
        let clock = self.zone.to_datetime(instant);
        let minute = i64::from(clock.hour()) * 60 + i64::from(clock.minute());
        let minutes_until = |edge: u16| (i64::from(edge) - minute - 1).rem_euclid(MINUTES_PER_DAY) + 1;
        let minutes = minutes_until(self.from).min(minutes_until(self.to));
        let start_of_minute = instant.as_second() - i64::from(clock.second());
        let edge = start_of_minute + minutes * 60;
        // A change of the clocks may jump over an edge, or bring it nearer.
        let clock_change = self.zone.following(instant).next().map(|change| change.timestamp().as_second());
        Some(Timestamp::from_millis(clock_change.map_or(edge, |change| change.min(edge)) * 1_000))
    }

    fn contains(&self, now: Timestamp) -> bool {
        let Ok(instant) = jiff::Timestamp::from_nanosecond(i128::from(now.0)) else { return false };
        let clock = self.zone.to_datetime(instant);
        let minute = clock.hour() as u16 * 60 + clock.minute() as u16;
        let today = usize::from(clock.weekday().to_monday_zero_offset() as u8);
        let yesterday = (today + 6) % 7;
        if self.from < self.to {
            return self.days[today] && (self.from..self.to).contains(&minute);
        }
        (self.days[today] && minute >= self.from) || (self.days[yesterday] && minute < self.to)
    }
}

const DAY_NAMES: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// A text in the settings of a period that cannot be read.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum PeriodError {
    #[error("`{0}` is not a time of day such as 22:00")]
    Time(String),
    #[error("`{0}` is not a day; expected one of {names}", names = DAY_NAMES.join(", "))]
    Day(String),
}

/// Parses a time such as `22:00` into the minute of the day. `24:00` is the end of the day.
pub(super) fn parse_minute(text: &str) -> Result<u16, PeriodError> {
    let wrong = || PeriodError::Time(text.to_owned());
    let (hour, minute) = text.split_once(':').ok_or_else(wrong)?;
    let hour: u16 = hour.parse().map_err(|_| wrong())?;
    let minute: u16 = minute.parse().map_err(|_| wrong())?;
    let fits = minute < 60 && (hour < 24 || (hour, minute) == (24, 0));
    if fits { Ok(hour * 60 + minute) } else { Err(wrong()) }
}

/// Parses `sat` or `mon-fri` and sets those days in `days`.
pub(super) fn parse_days(text: &str, days: &mut [bool; 7]) -> Result<(), PeriodError> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let first = parse_day(first)?;
    let last = parse_day(last)?;
    let mut day = first;
    loop {
        days[day] = true;
        if day == last {
            return Ok(());
        }
        day = (day + 1) % 7;
    }
}

fn parse_day(text: &str) -> Result<usize, PeriodError> {
    let lower = text.trim().to_lowercase();
    let found = DAY_NAMES.iter().position(|name| lower == *name);
    debug_assert_eq!(Weekday::Monday.to_monday_zero_offset(), 0, "the names begin where jiff does");
    found.ok_or_else(|| PeriodError::Day(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nights() -> Period {
        let zone = TimeZone::get("Europe/Berlin").expect("the zones are compiled in");
        let mut days = [false; 7];
        parse_days("fri-sat", &mut days).expect("days");
        Period { zone, days, from: parse_minute("22:00").expect("time"), to: parse_minute("06:00").expect("time") }
    }

    fn holds(period: &Period, at: &str) -> bool {
        period.contains(at.parse().expect("a time"))
    }

    #[test]
    fn a_night_belongs_to_the_day_on_which_it_begins() {
        // 2026-12-18 is a Friday; Berlin is one hour ahead.
        assert!(!holds(&nights(), "2026-12-18T20:59:59Z"));
        assert!(holds(&nights(), "2026-12-18T21:00:00Z"));
        assert!(holds(&nights(), "2026-12-20T04:59:59Z"));
        assert!(!holds(&nights(), "2026-12-20T05:00:00Z"));
        assert!(!holds(&nights(), "2026-12-20T21:00:00Z"), "Sunday night is not meant");
    }

    #[test]
    fn the_wall_clock_counts_when_summer_begins() {
        // On 2026-03-28 Berlin is at +1, a day later at +2.
        assert!(!holds(&nights(), "2026-03-28T20:30:00Z"));
        assert!(!holds(&nights(), "2026-03-29T04:30:00Z"), "06:30 by the new clock");
        assert!(holds(&nights(), "2026-03-29T03:30:00Z"));
    }

    #[test]
    fn no_start_or_end_comes_before_the_next_change() {
        // The clocks skip 02:30 on the first of these weekends, and show it twice on the second.
        for start in ["2026-03-27T00:00:07Z", "2026-10-23T00:00:07Z"] {
            for (from, to) in [(1_320, 360), (150, 600), (0, 150), (0, 1_440), (150, 150)] {
                let period = Period { from, to, ..nights() };
                let mut now: Timestamp = start.parse().expect("a time");
                for _ in 0..8 {
                    let next = period.next_change(now).expect("a change");
                    assert!(next > now);
                    let mut between = (now.millis()..next.millis()).rev().step_by(60_000).map(Timestamp::from_millis);
                    assert!(between.all(|at| period.contains(at) == period.contains(now)), "{from}-{to} after {now}");
                    now = next;
                }
            }
        }
    }

    #[test]
    fn wrong_times_and_days_are_refused() {
        assert_eq!(parse_minute("24:00"), Ok(1_440));
        for text in ["", "9", "25:00", "24:01", "12:60", "ab:cd"] {
            assert!(parse_minute(text).is_err(), "{text}");
        }
        assert!(parse_days("someday", &mut [false; 7]).is_err());
    }
}
