//! An event: a shift as calendars describe it, which may repeat by a rule.

use std::collections::BTreeSet;
use std::ops::Range;

use vigil_model::Timestamp;
use vigil_model::zone::{DAY, Moment, Zone};

use crate::Invalid;
use crate::form::{EventForm, RepeatForm};
use crate::limits::REPEATED_DAYS_MAX;
use crate::recurrence::Recurrence;
use crate::shifts::Cover;
use crate::time::overlap;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Event {
    pub(crate) people: Vec<String>,
    level: i64,
    times: Times,
}

#[derive(Clone, Debug, PartialEq)]
enum Times {
    Once(Range<Timestamp>),
    Repeated(Box<Series>),
}

#[derive(Clone, Debug, PartialEq)]
struct Series {
    zone: Zone,
    recurrence: Recurrence,
    /// Seconds on the wall clock. RFC 5545 keeps the exact length instead, which leaves a gap when clocks go back.
    length: i64,
    starts_within: Range<Timestamp>,
    except: BTreeSet<Timestamp>,
    moved_seconds: i64,
}

impl Event {
    /// `steps_left` is what remains of [`crate::limits::COUNT_STEPS_MAX`].
    pub(crate) fn read(form: EventForm, zone: &Zone, steps_left: &mut usize) -> Result<Event, Invalid> {
        let zone = zone.unless_named(form.zone.as_deref())?;
        let start = zone.moment(&form.start)?;
        let end = zone.moment(&form.end)?;
        if end.instant <= start.instant && end.wall <= start.wall {
            return Err(Invalid::NotLater("end", "start"));
        }
        let times = match form.repeat {
            Some(repeat) => Times::Repeated(Box::new(Series::read(repeat, start, end, zone, steps_left)?)),
            None => Times::Once(start.instant..end.instant),
        };
        Ok(Event { people: form.person.checked()?, level: form.level.unwrap_or(0), times })
    }

    /// See [`crate::limits::STARTS_PER_DAY_MAX`].
    pub(crate) fn starts_per_day(&self) -> usize {
        match &self.times {
            Times::Once(_) => 0,
            Times::Repeated(series) => series.recurrence.starts_per_day() * self.people.len().max(1),
        }
    }

    /// See [`crate::limits::LOOKUP_STARTS_MAX`].
    pub(crate) fn starts_per_lookup(&self) -> usize {
        let Times::Repeated(series) = &self.times else { return 0 };
        let days = series.length.max(0) / DAY + series.recurrence.period_days();
        self.starts_per_day() * days as usize
    }

    /// Returns the end of an event that does not repeat.
    pub(crate) fn end(&self) -> Option<Timestamp> {
        match &self.times {
            Times::Once(time) => Some(time.end),
            Times::Repeated(_) => None,
        }
    }

    /// Adds the parts of `range` that it covers.
    pub(crate) fn cover<'s>(&'s self, range: &Range<Timestamp>, covers: &mut Vec<Cover<'s>>) {
        let cover = |time| Cover { time: overlap(&time, range), level: self.level, people: &self.people };
        match &self.times {
            Times::Once(time) => covers.push(cover(time.clone())),
            Times::Repeated(series) => covers.extend(series.near(range).map(cover)),
        }
    }
}

impl Series {
    fn read(
        form: RepeatForm,
        start: Moment,
        end: Moment,
        zone: Zone,
        steps_left: &mut usize,
    ) -> Result<Series, Invalid> {
        let length = end.wall - start.wall;
        if length > REPEATED_DAYS_MAX * DAY {
            return Err(Invalid::TooMany(REPEATED_DAYS_MAX as usize, "days in an event that repeats"));
        }
        let from = form.from.map_or(Ok(Timestamp::MIN), |from| zone.parse(&from))?;
        let before = form.before.map_or(Ok(Timestamp::MAX), |before| zone.parse(&before))?;
        Ok(Series {
            recurrence: Recurrence::read(&form.rule, start.wall, &zone, steps_left)?,
            length,
            starts_within: from..before,
            except: form.except.iter().map(|start| zone.parse(start)).collect::<Result<_, _>>()?,
            moved_seconds: form.moved_seconds.map_or(0, i64::from),
            zone,
        })
    }

    /// Returns at least the occurrences that overlap `range`.
    fn near(&self, range: &Range<Timestamp>) -> impl Iterator<Item = Range<Timestamp>> {
        let walls = self.zone.around(range);
        let starts =
            self.recurrence.starts(walls.start - self.moved_seconds - self.length..walls.end - self.moved_seconds);
        let kept = starts.filter(|start| {
            let instant = self.zone.instant(*start);
            self.starts_within.contains(&instant) && !self.except.contains(&instant)
        });
        let moved = kept.map(|start| start + self.moved_seconds);
        moved.map(|start| self.zone.instant(start)..self.zone.instant(start + self.length))
    }
}
