//! Reads iCalendar files (RFC 5545). Rules are kept as rules, so an imported rotation never runs out.

mod entry;
mod series;
mod syntax;
mod zones;

use std::collections::BTreeMap;

use vigil_model::zone::Zone;

use self::syntax::Component;
use self::zones::Zones;
use super::draft::Draft;
use super::{ImportError, Options};
use crate::limits::COUNT_STEPS_MAX;

struct Reader<'c> {
    draft: Draft,
    zones: Zones<'c>,
    /// Neither the caller nor the calendar has named the zone of the schedule.
    is_zone_guessed: bool,
    /// What remains of [`COUNT_STEPS_MAX`].
    steps_left: usize,
}

pub(super) fn is_calendar(text: &str) -> bool {
    text.split_whitespace().next().is_some_and(|first| first.eq_ignore_ascii_case("BEGIN:VCALENDAR"))
}

pub(super) fn read(files: &[&str], options: &Options) -> Result<Draft, ImportError> {
    let mut calendars = Vec::new();
    for file in files {
        calendars.extend(syntax::parse(file)?);
    }
    let events = || calendars.iter().flat_map(|calendar| calendar.named("VEVENT"));
    let header = |name| calendars.iter().find_map(|calendar| calendar.text(name));
    let mut zones = Zones::of(&calendars);
    let mut find = |id: &str| zones.find(id).ok().map(|found| found.zone);
    let named = options.zone.clone().or_else(|| find(&header("X-WR-TIMEZONE")?));
    let is_zone_guessed = named.is_none();
    let first_used = events().find_map(|event| event.get("DTSTART")?.parameter("TZID"));
    let zone = named.or_else(|| find(first_used?)).unwrap_or_else(Zone::utc);
    let draft = Draft::new(header("X-WR-CALNAME").as_deref(), zone);
    let mut reader = Reader { draft, zones, is_zone_guessed, steps_left: COUNT_STEPS_MAX };

    let mut by_uid: BTreeMap<&str, Vec<&Component>> = BTreeMap::new();
    for event in events() {
        match event.value("UID") {
            Some(uid) => by_uid.entry(uid).or_default().push(event),
            None => reader.series(&[event])?,
        }
    }
    by_uid.values().try_for_each(|events| reader.series(events))?;
    reader.draft.events.sort_by(|one, other| one.start.cmp(&other.start));
    Ok(reader.draft)
}
