//! Reads the person and the times of one `VEVENT`.

use vigil_model::Timestamp;
use vigil_model::zone::{DAY, Wall, Zone};

use super::Reader;
use super::syntax::{Component, Property};
use crate::Invalid;
use crate::import::ImportError;
use crate::import::draft::person;

/// A date or time in its own zone.
#[derive(Clone)]
pub(super) struct Time {
    pub(super) wall: Wall,
    pub(super) zone: Zone,
    pub(super) is_date: bool,
}

impl Time {
    pub(super) fn instant(&self) -> Timestamp {
        self.zone.instant(self.wall)
    }

    pub(super) fn wall_in(&self, zone: &Zone) -> Wall {
        if zone.name() == self.zone.name() { self.wall } else { zone.wall(self.instant()) }
    }

    /// Returns the start that this time names in a series that began at `first`.
    pub(super) fn in_series(&self, first: &Time) -> Wall {
        let day = self.wall.floor(DAY);
        // Outlook names an all-day occurrence by midnight in its own zone.
        if self.is_date || (first.is_date && self.wall == day) {
            return day + (first.wall - first.wall.floor(DAY));
        }
        let wall = self.wall_in(&first.zone);
        if first.is_date { wall.floor(DAY) } else { wall }
    }
}

/// How long an event lasts.
#[derive(Clone, Copy)]
pub(super) struct Extent {
    /// The end of an event that does not repeat.
    pub(super) end: Timestamp,
    /// Seconds on the wall clock, for one that does.
    pub(super) length: i64,
}

/// An event that puts somebody on call.
#[derive(Clone)]
pub(super) struct Entry {
    pub(super) person: String,
    pub(super) level: Option<i64>,
    pub(super) start: Time,
    pub(super) extent: Extent,
}

impl Reader<'_> {
    /// Returns `None` if the event puts nobody on call.
    pub(super) fn entry(&mut self, event: &Component) -> Result<Option<Entry>, ImportError> {
        if event.value("STATUS").is_some_and(|status| status.eq_ignore_ascii_case("CANCELLED")) {
            return Ok(None);
        }
        let start = self.start_of(event)?;
        let extent = match event.get("DTEND").or_else(|| event.get("DURATION")) {
            Some(property) => self.extent(&start, property, &property.value)?,
            None => lasting(&start, i64::from(start.is_date), 0),
        };
        let summary = event.text("SUMMARY").unwrap_or_default();
        let (level, title) = split_level(&summary).map_or((None, &*summary), |(level, rest)| (Some(level), rest));
        let person = person(pagerduty_attendee(event, title).unwrap_or(title));
        let lacking = if person.is_empty() {
            "SUMMARY"
        } else if extent.length <= 0 && extent.end <= start.instant() {
            "end after its start"
        } else {
            return Ok(Some(Entry { person, level, start, extent }));
        };
        self.draft.warn(format!("the event on line {} is left out, because it has no {lacking}", event.line));
        Ok(None)
    }

    pub(super) fn start_of(&mut self, event: &Component) -> Result<Time, ImportError> {
        let property = event.get("DTSTART").ok_or_else(|| event.invalid(Invalid::Missing("DTSTART")))?;
        self.time(property, &property.value, None)
    }

    /// Reads an end or a duration.
    pub(super) fn extent(&mut self, start: &Time, property: &Property, text: &str) -> Result<Extent, ImportError> {
        if text.starts_with(|first: char| first.is_ascii_digit()) {
            let end = self.time(property, text, Some(&start.zone))?;
            return Ok(Extent { end: end.instant(), length: end.wall_in(&start.zone) - start.wall });
        }
        let span = text.parse::<jiff::Span>().ok().filter(|span| span.get_years() == 0 && span.get_months() == 0);
        let span = span.ok_or_else(|| property.invalid(Invalid::Duration(text.to_owned())))?;
        let days = i64::from(span.get_weeks()) * 7 + i64::from(span.get_days());
        let seconds = (i64::from(span.get_hours()) * 60 + span.get_minutes()) * 60 + span.get_seconds();
        Ok(lasting(start, days, seconds))
    }

    /// Reads one value of a property. Without a zone of its own, it is in `local`, or else in that of the schedule.
    pub(super) fn time(&mut self, property: &Property, text: &str, local: Option<&Zone>) -> Result<Time, ImportError> {
        let digits = text.trim_end_matches(['Z', 'z']);
        let has_only_digits = digits.chars().all(|it| it.is_ascii_digit() || it.eq_ignore_ascii_case(&'T'));
        let wall = match digits.parse::<jiff::civil::DateTime>() {
            Ok(time) if has_only_digits => Wall::of(time),
            _ => return Err(property.invalid(Invalid::CalendarTime(text.to_owned()))),
        };
        let is_date = !digits.contains(['T', 't']);
        let zone = match property.parameter("TZID") {
            _ if !is_date && digits != text => Zone::utc(),
            Some(id) if !is_date => {
                let found = self.zones.find(id).map_err(|reason| property.invalid(reason))?;
                if let Some(from) = found.exact_from.filter(|from| wall < *from) {
                    self.draft
                        .warn(format!("times in `{id:.64}` before {from} may be off: only its later rules are kept"));
                }
                found.zone
            }
            _ => local.cloned().unwrap_or_else(|| self.schedule_zone()),
        };
        Ok(Time { wall, zone, is_date })
    }

    fn schedule_zone(&mut self) -> Zone {
        if self.is_zone_guessed {
            let zone = self.draft.zone.name();
            self.draft.warn(format!("dates and times without a zone are read in {zone}, because no zone was chosen"));
        }
        self.draft.zone.clone()
    }
}

/// Days follow the wall clock, and the rest is exact.
fn lasting(start: &Time, days: i64, seconds: i64) -> Extent {
    let end = start.zone.instant(start.wall + days * DAY).plus_millis(seconds * 1_000);
    Extent { end, length: days * DAY + seconds }
}

/// Splits `[L1] ana`.
fn split_level(summary: &str) -> Option<(i64, &str)> {
    let (level, rest) = summary.strip_prefix('[')?.strip_prefix(['L', 'l'])?.split_once(']')?;
    Some((level.parse().ok()?, rest))
}

/// PagerDuty's feeds have the summary `On Call - NAME - SCHEDULE`, and the person's address as the attendee.
fn pagerduty_attendee<'c>(event: &'c Component, title: &str) -> Option<&'c str> {
    if !title.starts_with("On Call - ") || event.all("ATTENDEE").count() != 1 {
        return None;
    }
    event.value("ATTENDEE")?.rsplit(':').next()
}
