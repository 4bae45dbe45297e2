//! Finds the zone that a `TZID` means.
//!
//! A known name wins over the file's definition, which is often abridged and does not follow later changes of the law.

use std::collections::BTreeMap;

use jiff::civil::date;
use vigil_model::zone::{HOUR, MINUTE, Wall, Zone, ZoneError};
use windows_timezones::WindowsTimezone;

use super::syntax::Component;
use crate::Invalid;
use crate::limits::NAME_BYTES_MAX;
use crate::recurrence::Recurrence;

/// After this many years, dates fall on the same weekdays again.
const CYCLE_YEARS: i64 = 28;
const ZONES_MAX: usize = 100;

/// A zone, and the time before which its definition had other rules.
#[derive(Clone)]
pub(super) struct Found {
    pub(super) zone: Zone,
    pub(super) exact_from: Option<Wall>,
}

pub(super) struct Zones<'c> {
    definitions: BTreeMap<String, &'c Component>,
    found: BTreeMap<String, Found>,
}

impl<'c> Zones<'c> {
    pub(super) fn of(calendars: &'c [Component]) -> Zones<'c> {
        let definitions = calendars.iter().flat_map(|calendar| calendar.named("VTIMEZONE"));
        let definitions = definitions.filter_map(|it| Some((it.text("TZID")?.trim_matches('"').to_owned(), it)));
        Zones { definitions: definitions.collect(), found: BTreeMap::new() }
    }

    pub(super) fn find(&mut self, id: &str) -> Result<Found, Invalid> {
        if id.len() > NAME_BYTES_MAX {
            return Err(ZoneError::Unknown(id.to_owned()).into());
        }
        if let Some(found) = self.found.get(id) {
            return Ok(found.clone());
        }
        if self.found.len() == ZONES_MAX {
            return Err(Invalid::TooMany(ZONES_MAX, "time zones"));
        }
        let definition = self.definitions.get(id);
        let known = by_name(id).or_else(|| by_name(definition?.value("X-LIC-LOCATION")?));
        let found = known.map(|zone| Found { zone, exact_from: None }).or_else(|| defined(definition?));
        let found = found.ok_or_else(|| ZoneError::Unknown(id.to_owned()))?;
        self.found.insert(id.to_owned(), found.clone());
        Ok(found)
    }
}

/// Also finds an IANA name after a vendor's prefix, as in `/mozilla.org/20050126_1/Europe/Berlin`.
fn by_name(id: &str) -> Option<Zone> {
    if id.len() > NAME_BYTES_MAX {
        return None;
    }
    let windows = id.parse().ok().map(WindowsTimezone::tzdb_id);
    let suffixes = id.match_indices('/').map(|(slash, _)| &id[slash + 1..]);
    [id].into_iter().chain(windows).chain(suffixes).find_map(|name| Zone::named(name).ok())
}

/// A `STANDARD` or `DAYLIGHT` component.
struct Observance<'c> {
    start: Wall,
    /// Seconds east of UTC.
    offset: i64,
    rule: Option<&'c str>,
    /// Its last change of the clocks; `None` if its rule goes on forever.
    last: Option<Wall>,
}

impl<'c> Observance<'c> {
    fn read(component: &'c Component) -> Option<Observance<'c>> {
        let wall = |text: &str| Some(Wall::of(text.trim_end_matches('Z').parse::<jiff::civil::DateTime>().ok()?));
        let start = wall(component.value("DTSTART")?)?;
        let offset = jiff::fmt::strtime::parse("%z", component.value("TZOFFSETTO")?).ok()?.offset()?.seconds().into();
        let rule = component.value("RRULE");
        let last = match rule {
            Some(rule) => rule.split(';').find_map(|part| wall(part.strip_prefix("UNTIL=")?)),
            None => component.all("RDATE").flat_map(|list| list.items()).filter_map(wall).chain([start]).max(),
        };
        Some(Observance { start, offset, rule, last })
    }

    /// Writes the name and offset as POSIX does, which counts to the west.
    fn posix_offset(&self) -> String {
        let [east, west] = if self.offset < 0 { ['-', '+'] } else { ['+', '-'] };
        let hours = self.offset.abs() / HOUR;
        let minutes = self.offset.abs() % HOUR / MINUTE;
        format!("<{east}{hours:02}{minutes:02}>{west}{hours}:{minutes:02}")
    }

    /// Writes the day and time of the yearly change. Calendars spell the same rule in many ways, so it is recognised
    /// by its dates.
    fn posix_change(&self) -> Option<String> {
        let rule = self.rule.filter(|rule| rule.contains("FREQ=YEARLY"))?;
        let recurrence = Recurrence::read(rule, self.start, &Zone::utc(), &mut 0).ok()?;
        if recurrence.starts_per_day() > 1 {
            return None;
        }
        let from = self.start.max(Wall::of(date(2000, 1, 1))).plus_months(12);
        let from = Wall::of(from.date().first_of_year());
        let changes = recurrence.selected(from..from.plus_months(12 * CYCLE_YEARS)).take(CYCLE_YEARS as usize + 1);
        let spellings: Vec<Vec<String>> = changes.map(posix_spellings).collect();
        if spellings.len() != CYCLE_YEARS as usize {
            return None;
        }
        spellings[0].iter().find(|spelling| spellings.iter().all(|year| year.contains(spelling))).cloned()
    }
}

/// Returns the POSIX rules that give this change in its year.
fn posix_spellings(change: Wall) -> Vec<String> {
    const LAST_WEEK: i8 = 5;
    let day = change.date();
    let time = change.civil().time();
    let in_week = |week: i8| format!("M{}.{week}.{}/{time}", day.month(), day.weekday().to_sunday_zero_offset());
    let mut spellings = vec![in_week((day.day() - 1) / 7 + 1)];
    if day.day() + 7 > day.days_in_month() {
        spellings.push(in_week(LAST_WEEK));
    }
    spellings.extend(day.day_of_year_no_leap().map(|number| format!("J{number}/{time}")));
    spellings
}

/// Converts the current rules of a definition.
fn defined(definition: &Component) -> Option<Found> {
    let mut all: Vec<Observance<'_>> = definition.children.iter().map(Observance::read).collect::<Option<_>>()?;
    all.sort_by_key(|observance| observance.offset);
    if all.first()?.offset == all.last()?.offset {
        return Some(Found { zone: Zone::named(&all[0].posix_offset()).ok()?, exact_from: None });
    }
    let current: Vec<&Observance<'_>> = all.iter().filter(|observance| observance.last.is_none()).collect();
    let latest = all.iter().max_by_key(|observance| observance.last)?;
    let rule = match current[..] {
        [] => latest.posix_offset(),
        [winter, summer] => {
            let offsets = winter.posix_offset() + &summer.posix_offset();
            format!("{offsets},{},{}", summer.posix_change()?, winter.posix_change()?)
        }
        _ => return None,
    };
    Some(Found { zone: Zone::named(&rule).ok()?, exact_from: latest.last })
}
