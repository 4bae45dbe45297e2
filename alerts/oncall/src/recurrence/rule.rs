//! Parses the `RRULE` of RFC 5545, and decides which days it selects.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use vigil_model::zone::{DAY, Wall};

use crate::Invalid;
use crate::limits::{INTERVAL_MAX, RULE_BYTES_MAX};

pub(crate) const WEEKDAYS: [&str; 7] = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"];

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Frequency {
    Minutely,
    Hourly,
    #[default]
    Daily,
    Weekly,
    Monthly,
    Yearly,
}

/// The values of a `BY…` part. An empty one allows everything.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Selection(pub(super) BTreeSet<i64>);

impl Selection {
    fn parse(text: &str, allowed: RangeInclusive<i64>) -> Option<Selection> {
        text.split(',').map(|item| number(item, &allowed)).collect::<Option<_>>().map(Selection)
    }

    pub(super) fn allows(&self, value: i64) -> bool {
        self.0.is_empty() || self.0.contains(&value)
    }

    /// Tests a position from 1 to `count`. Negative values count from the end.
    pub(super) fn allows_position(&self, position: i64, count: i64) -> bool {
        self.allows(position) || self.allows(position - count - 1)
    }

    fn default_to(&mut self, value: i8) {
        if self.0.is_empty() {
            self.0.insert(value.into());
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Rule {
    pub(super) frequency: Frequency,
    pub(super) interval: i64,
    pub(super) count: Option<usize>,
    pub(super) until: Option<String>,
    pub(super) week_start: i64,
    months: Selection,
    weeks: Selection,
    year_days: Selection,
    month_days: Selection,
    /// Days of the week, each perhaps with its position in the month or year.
    weekdays: BTreeSet<(i64, Option<i64>)>,
    pub(super) hours: Selection,
    pub(super) minutes: Selection,
    pub(super) seconds: Selection,
    pub(super) positions: Selection,
}

impl Rule {
    /// What the text leaves open is taken from `start`.
    pub(super) fn parse(text: &str, start: Wall) -> Result<Rule, Invalid> {
        if text.len() > RULE_BYTES_MAX {
            return Err(Invalid::TooMany(RULE_BYTES_MAX, "bytes in a recurrence rule"));
        }
        let text = text.to_ascii_uppercase().replace(' ', "");
        let mut rule = Rule { interval: 1, ..Rule::default() };
        let mut seen = BTreeSet::new();
        for part in text.split(';').filter(|part| !part.is_empty() && !part.starts_with("X-")) {
            let (name, value) = part.split_once('=').unwrap_or((part, ""));
            if !seen.insert(name) || rule.set(name, value).is_none() {
                return Err(Invalid::Rule(part.to_owned()));
            }
        }
        if !seen.contains("FREQ") {
            return Err(Invalid::Missing("FREQ"));
        }
        let has_numbered_day = rule.weekdays.iter().any(|(_, position)| position.is_some());
        if has_numbered_day && !matches!(rule.frequency, Frequency::Monthly | Frequency::Yearly) {
            return Err(Invalid::Rule("BYDAY".to_owned()));
        }
        rule.complete(start);
        Ok(rule)
    }

    fn set(&mut self, name: &str, value: &str) -> Option<()> {
        match (name, value) {
            ("FREQ", "MINUTELY") => self.frequency = Frequency::Minutely,
            ("FREQ", "HOURLY") => self.frequency = Frequency::Hourly,
            ("FREQ", "DAILY") => self.frequency = Frequency::Daily,
            ("FREQ", "WEEKLY") => self.frequency = Frequency::Weekly,
            ("FREQ", "MONTHLY") => self.frequency = Frequency::Monthly,
            ("FREQ", "YEARLY") => self.frequency = Frequency::Yearly,
            ("INTERVAL", _) => self.interval = number(value, &(1..=INTERVAL_MAX))?,
            ("COUNT", _) => self.count = Some(value.parse().ok().filter(|count| *count > 0)?),
            ("UNTIL", _) => self.until = Some(value.to_owned()),
            ("WKST", _) => self.week_start = weekday(value)?,
            ("BYMONTH", _) => self.months = Selection::parse(value, 1..=12)?,
            ("BYWEEKNO", _) => self.weeks = Selection::parse(value, -53..=53)?,
            ("BYYEARDAY", _) => self.year_days = Selection::parse(value, -366..=366)?,
            ("BYMONTHDAY", _) => self.month_days = Selection::parse(value, -31..=31)?,
            ("BYDAY", _) => self.weekdays = value.split(',').map(numbered_weekday).collect::<Option<_>>()?,
            ("BYHOUR", _) => self.hours = Selection::parse(value, 0..=23)?,
            ("BYMINUTE", _) => self.minutes = Selection::parse(value, 0..=59)?,
            ("BYSECOND", _) => self.seconds = Selection::parse(value, 0..=59)?,
            ("BYSETPOS", _) => self.positions = Selection::parse(value, -366..=366)?,
            ("RSCALE", "GREGORIAN") | ("SKIP", "OMIT") => {}
            _ => return None,
        }
        Some(())
    }

    fn complete(&mut self, start: Wall) {
        let time = start.civil();
        if self.weekdays.is_empty() && [&self.weeks, &self.year_days, &self.month_days].iter().all(|it| it.0.is_empty())
        {
            match self.frequency {
                Frequency::Yearly => {
                    self.months.default_to(time.month());
                    self.month_days.default_to(time.day());
                }
                Frequency::Monthly => self.month_days.default_to(time.day()),
                Frequency::Weekly => self.weekdays = BTreeSet::from([(start.weekday(), None)]),
                Frequency::Daily | Frequency::Hourly | Frequency::Minutely => {}
            }
        }
        if !matches!(self.frequency, Frequency::Hourly | Frequency::Minutely) {
            self.hours.default_to(time.hour());
        }
        if self.frequency != Frequency::Minutely {
            self.minutes.default_to(time.minute());
        }
        self.seconds.default_to(time.second());
    }

    pub(super) fn selects_day(&self, day: Wall) -> bool {
        let date = day.date();
        self.months.allows(date.month().into())
            && self.month_days.allows_position(date.day().into(), date.days_in_month().into())
            && self.year_days.allows_position(date.day_of_year().into(), date.days_in_year().into())
            && self.selects_weekday(day)
            && self.selects_week(day)
    }

    fn selects_weekday(&self, day: Wall) -> bool {
        let date = day.date();
        let [from_start, from_end] = if self.frequency == Frequency::Yearly && self.months.0.is_empty() {
            weekly_positions(date.day_of_year(), date.days_in_year())
        } else {
            weekly_positions(date.day().into(), date.days_in_month().into())
        };
        let is_named = |position| self.weekdays.contains(&(day.weekday(), position));
        self.weekdays.is_empty() || is_named(None) || is_named(Some(from_start)) || is_named(Some(from_end))
    }

    fn selects_week(&self, day: Wall) -> bool {
        // A week belongs to the year of its fourth day.
        let middle = (day.week(self.week_start) + 3 * DAY).date();
        weekly_positions(middle.day_of_year(), middle.days_in_year()).into_iter().any(|week| self.weeks.allows(week))
    }
}

/// Returns which of its weekday a day is among `days`: counted from the start, and negatively from the end.
fn weekly_positions(day: i16, days: i16) -> [i64; 2] {
    [(day - 1) / 7 + 1, -((days - day) / 7 + 1)].map(i64::from)
}

/// Where negative numbers count from the end, there is no 0.
fn number(text: &str, allowed: &RangeInclusive<i64>) -> Option<i64> {
    text.parse().ok().filter(|number| allowed.contains(number) && (*number != 0 || *allowed.start() == 0))
}

fn weekday(name: &str) -> Option<i64> {
    WEEKDAYS.iter().position(|day| *day == name).map(|day| day as i64)
}

fn numbered_weekday(text: &str) -> Option<(i64, Option<i64>)> {
    let (position, name) = text.split_at_checked(text.len().checked_sub(2)?)?;
    let position = if position.is_empty() { None } else { Some(number(position, &(-53..=53))?) };
    Some((weekday(name)?, position))
}
