//! Gives an event its time: from its parser, from a field with a usual name, or else from any field that fits.

use jiff::tz::{Offset, TimeZone};
use vigil_model::{Timestamp, Value};

use super::{EventWriter, PARSE_ERROR, is_date};
use crate::draft::Draft;
use crate::time;
use crate::time::civil::{self, Zone};
use crate::watch::Slot;

/// Fields in which devices state the offset of their local times.
pub(super) const ZONE_NAMES: [&str; 2] = ["tz", "timezone"];
/// The field in which devices repeat their local time as a number since 1970.
pub(super) const EPOCH_NAME: &str = "eventtime";

impl EventWriter {
    /// `parsed` is the time that the format's parser has found.
    pub(super) fn event_time(&mut self, parsed: Option<Timestamp>, now: Timestamp) -> Option<Timestamp> {
        if self.time_search.is_none() || self.decoder_config.time_field.is_some() || self.is_own_event() {
            return parsed.or_else(|| self.take_time(now));
        }
        let usual_rules = self.stated_zone().map(|stated| self.zone.replace_rules(stated));
        let mut exact = self.epoch_time().filter(|_| parsed.is_some() || self.fields.value("date").is_some());
        let found = parsed.or_else(|| self.take_time(now)).or_else(|| self.search_time(now));
        if let Some(rules) = usual_rules {
            exact = exact.or_else(|| self.local_date_and_time(now));
            self.zone.replace_rules(rules);
        }
        let found = found?;
        Some(exact.filter(|exact| differs_by_offset(found, *exact)).unwrap_or(found))
    }

    fn epoch_time(&self) -> Option<Timestamp> {
        let is_number = |value: &Value<'_>| value.as_str().is_none_or(|text| text.parse::<u64>().is_ok());
        time::read(self.fields.watch.value(self.epoch).filter(is_number)?, false, &self.zone)
    }

    /// Vigil's own events already use the standard names.
    pub(super) fn is_own_event(&self) -> bool {
        self.decoder_config.time_field.is_none()
            && self.times.first().is_some_and(|time| self.fields.watch.value(*time).is_some())
    }

    /// Returns the offset that the event states. The name of a place is more often that of a user than of the clock.
    fn stated_zone(&self) -> Option<TimeZone> {
        let written = self.zones.iter().find_map(|slot| self.fields.watch.value(*slot)?.as_str())?;
        let Zone::Offset(seconds) = civil::zone(written)? else { return None };
        Offset::from_seconds(i32::try_from(seconds).ok()?).ok().map(TimeZone::fixed)
    }

    fn local_date_and_time(&self, now: Timestamp) -> Option<Timestamp> {
        let [date, clock] = ["date", "time"].map(|name| self.fields.value(name).and_then(|value| value.as_str()));
        time::any(format!("{} {}", date.unwrap_or_default(), clock?).as_str(), now, &self.zone)
    }

    fn search_time(&mut self, now: Timestamp) -> Option<Timestamp> {
        let search = self.time_search.as_mut()?;
        let time = search.take(&mut Draft::new(&mut self.fields, self.decoder_config.reference_time(now), &self.zone));
        self.guesses.date_order |= search.guessed_order;
        time
    }

    /// Extracts the event time from the fields. Sets `parse_error` if a configured time field yields none.
    fn take_time(&mut self, now: Timestamp) -> Option<Timestamp> {
        let named = self.decoder_config.time_field.is_some();
        let watch = &mut self.fields.watch;
        let zone = &self.zone;
        let read = |value: Value<'_>| match (&self.decoder_config.time_form, value) {
            (Some(form), Value::Str(text)) => {
                time::strftime::read(form, text, self.decoder_config.reference_time(now), zone)
            }
            _ => time::read(value, named, zone),
        };
        let mut readable = self.times.iter().filter_map(|slot| Some((*slot, read(watch.value(*slot)?)?)));
        if let Some((slot, time)) = readable.next() {
            if let Some(time) = self.date_and_time(slot) {
                return Some(time);
            }
            self.fields.watch.release(slot);
            return Some(time);
        }
        // A pushed line may yet have the field.
        if self.pushed.is_none() {
            self.explain_missing_time();
        }
        None
    }

    /// Combines a date-only field with the time of day in `time`, in the event's zone if it has one.
    fn date_and_time(&mut self, date: Slot) -> Option<Timestamp> {
        let fields = &self.fields;
        let text = |name| match fields.value(name) {
            Some(Value::Str(text)) => Some(text),
            _ => None,
        };
        let Some(Value::Str(day)) = fields.watch.value(date).filter(|day| is_date(day)) else { return None };
        let clock = text("time").filter(|clock| clock.contains(':'))?;
        let zone = text("timezone").or_else(|| text("tz")).unwrap_or_default();
        let read = |written: &str| time::any(written, Timestamp(0), &self.zone);
        let time = read(&format!("{day} {clock} {zone}")).or_else(|| read(&format!("{day} {clock}")))?;
        self.fields.watch.release(date);
        self.fields.forget("time");
        Some(time)
    }

    pub(super) fn explain_missing_time(&mut self) {
        let Some(name) = &self.decoder_config.time_field else { return };
        if self.fields.builder.contains(PARSE_ERROR) {
            return;
        }
        let found = self.times.iter().any(|slot| self.fields.watch.value(*slot).is_some());
        let problem = if found { "is not a time" } else { "is missing" };
        self.fields.builder.push(PARSE_ERROR, Value::Str(&format!("time field `{name}` {problem}")));
    }
}

/// Whether two times are the same moment, of which one was read in the wrong zone. It may have been written a little later.
fn differs_by_offset(one: Timestamp, other: Timestamp) -> bool {
    const QUARTER_HOUR: u64 = 900;
    const SLACK: u64 = 60;
    let seconds = one.millis().abs_diff(other.millis()) / 1_000 + SLACK;
    (1..=14 * 4).contains(&(seconds / QUARTER_HOUR)) && seconds % QUARTER_HOUR <= 2 * SLACK
}
