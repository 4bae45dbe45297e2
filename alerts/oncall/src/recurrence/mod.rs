//! Expands a recurrence rule on the wall clock.
//!
//! The `rrule` crate would bring a second time zone database, and walks from the first occurrence for every question.
//! Here any period (a week of a weekly rule, for example) is computed from its number.

mod rule;

use std::ops::Range;

pub(crate) use self::rule::WEEKDAYS;
use vigil_model::zone::{DAY, HOUR, MINUTE, WEEK, Wall, Zone};

use self::rule::{Frequency, Rule};
use crate::Invalid;
use crate::limits::STARTS_PER_DAY_MAX;

/// In 2286, after every instant.
const NEVER: Wall = Wall(10_000_000_000);

/// The starts of an event that repeats.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Recurrence {
    rule: Rule,
    first: Wall,
    /// No start is later.
    last: Wall,
    /// Where period 0 begins.
    origin: Wall,
    period: Period,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Period {
    Seconds(i64),
    Months(i64),
}

impl Recurrence {
    /// `steps_left` is what remains of [`crate::limits::COUNT_STEPS_MAX`].
    pub(crate) fn read(text: &str, first: Wall, zone: &Zone, steps_left: &mut usize) -> Result<Recurrence, Invalid> {
        let rule = Rule::parse(text, first)?;
        let (origin, period) = match rule.frequency {
            Frequency::Minutely => (first.floor(MINUTE), Period::Seconds(MINUTE)),
            Frequency::Hourly => (first.floor(HOUR), Period::Seconds(HOUR)),
            Frequency::Daily => (first.floor(DAY), Period::Seconds(DAY)),
            Frequency::Weekly => (first.week(rule.week_start), Period::Seconds(WEEK)),
            Frequency::Monthly => (Wall::of(first.date().first_of_month()), Period::Months(1)),
            Frequency::Yearly => (Wall::of(first.date().first_of_year()), Period::Months(12)),
        };
        let last = match &rule.until {
            Some(time) if time.contains('T') => zone.moment(time)?.wall,
            Some(date) => zone.moment(date)?.wall + (DAY - 1),
            None => NEVER,
        };
        let mut recurrence = Recurrence { rule, first, last: last.min(NEVER), origin, period };
        if recurrence.starts_per_day() > STARTS_PER_DAY_MAX {
            return Err(Invalid::TooMany(STARTS_PER_DAY_MAX, "repetitions in a day"));
        }
        if let Some(count) = recurrence.rule.count {
            recurrence.last = recurrence.last_of(count, steps_left)?;
        }
        Ok(recurrence)
    }

    /// Returns a bound on the starts that are examined for one day.
    pub(crate) fn starts_per_day(&self) -> usize {
        let Rule { hours, minutes, seconds, interval, .. } = &self.rule;
        let periods = |length: i64| ((DAY / length) as usize).div_ceil(*interval as usize);
        match self.rule.frequency {
            Frequency::Minutely => periods(MINUTE) * seconds.0.len(),
            Frequency::Hourly => periods(HOUR) * minutes.0.len() * seconds.0.len(),
            _ => hours.0.len() * minutes.0.len() * seconds.0.len(),
        }
    }

    /// Returns a bound on the days of one period, which is always expanded as a whole.
    pub(crate) fn period_days(&self) -> i64 {
        match self.period {
            Period::Seconds(seconds) => (seconds / DAY).max(1),
            Period::Months(months) => months * 31,
        }
    }

    /// Returns the starts within `range`, in order. The first is one even if the rule does not select it.
    pub(crate) fn starts(&self, range: Range<Wall>) -> impl Iterator<Item = Wall> {
        let first = (range.contains(&self.first) && self.first <= self.last).then_some(self.first);
        first.into_iter().chain(self.selected(range).filter(|start| *start != self.first))
    }

    /// Returns the starts within `range` that the rule selects, in order.
    pub(crate) fn selected(&self, range: Range<Wall>) -> impl Iterator<Item = Wall> {
        let range = range.start.max(self.first)..range.end.min(self.last + 1);
        let periods = self.number_at(range.start)..=self.number_at(range.end);
        periods.flat_map(|number| self.in_period(number)).filter(move |start| range.contains(start))
    }

    /// Returns the starts that the rule selects in one period. Period 0 may have some before the first.
    pub(crate) fn in_period(&self, number: i64) -> Vec<Wall> {
        let span = self.span(number);
        let times = self.times_of_day(span.start);
        let days = (span.start.floor(DAY).0..span.end.0).step_by(DAY as usize).map(Wall);
        let days = days.filter(|day| self.rule.selects_day(*day));
        let starts: Vec<Wall> = days.flat_map(|day| times.iter().map(move |time| day + *time)).collect();
        let count = starts.len() as i64;
        let chosen = (1..).zip(starts).filter(|(position, _)| self.rule.positions.allows_position(*position, count));
        chosen.map(|(_, start)| start).collect()
    }

    /// Returns seconds since midnight. A period shorter than a day has only its own hour or minute.
    fn times_of_day(&self, period_start: Wall) -> Vec<i64> {
        let Rule { hours, minutes, seconds, frequency, .. } = &self.rule;
        let own = period_start.civil();
        let hour_candidates = match frequency {
            Frequency::Minutely | Frequency::Hourly => vec![i64::from(own.hour())],
            _ => hours.0.iter().copied().collect(),
        };
        let minute_candidates = match frequency {
            Frequency::Minutely => vec![i64::from(own.minute())],
            _ => minutes.0.iter().copied().collect(),
        };
        let mut times = Vec::new();
        for hour in hour_candidates.iter().filter(|hour| hours.allows(**hour)) {
            for minute in minute_candidates.iter().filter(|minute| minutes.allows(**minute)) {
                times.extend(seconds.0.iter().map(|second| hour * HOUR + minute * MINUTE + second));
            }
        }
        times
    }

    fn span(&self, number: i64) -> Range<Wall> {
        let after = |periods: i64| match self.period {
            Period::Seconds(seconds) => self.origin + periods * seconds,
            Period::Months(months) => self.origin.plus_months(periods * months),
        };
        after(number * self.rule.interval)..after(number * self.rule.interval + 1)
    }

    /// Returns the last period that has begun at this time.
    fn number_at(&self, wall: Wall) -> i64 {
        match self.period {
            Period::Seconds(seconds) => (wall - self.origin).div_euclid(seconds * self.rule.interval),
            Period::Months(months) => (wall.month() - self.origin.month()).div_euclid(months * self.rule.interval),
        }
    }

    /// Returns the starts of one day, and counts the work.
    pub(crate) fn starts_on(&self, day: Wall, steps_left: &mut usize) -> Result<Vec<Wall>, Invalid> {
        (self.number_at(day)..=self.number_at(day + DAY)).try_for_each(|number| self.charge(number, steps_left))?;
        Ok(self.starts(day..day + DAY).collect())
    }

    /// Subtracts the work of expanding a period.
    fn charge(&self, number: i64, steps_left: &mut usize) -> Result<(), Invalid> {
        let span = self.span(number);
        let days = ((span.end - span.start) / DAY).max(1) as usize;
        let steps = days * self.times_of_day(span.start).len().max(1);
        *steps_left = steps_left.checked_sub(steps).ok_or(Invalid::Count)?;
        Ok(())
    }

    /// Finds where the rule ends if it has `count` occurrences.
    fn last_of(&self, count: usize, steps_left: &mut usize) -> Result<Wall, Invalid> {
        let mut remaining = count;
        for number in 0..=self.number_at(self.last) {
            self.charge(number, steps_left)?;
            let mut starts = self.in_period(number);
            starts.retain(|start| *start >= self.first);
            match starts.get(remaining - 1) {
                Some(last) => return Ok(self.last.min(*last)),
                None => remaining -= starts.len(),
            }
        }
        Ok(self.last)
    }
}
