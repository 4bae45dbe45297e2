//! The time zone of a source, which also tells apart the two occurrences of an hour when clocks are set back.

use std::cell::Cell;

use jiff::civil::DateTime;
use jiff::tz::{AmbiguousOffset, TimeZone};
use vigil_model::Timestamp;

use super::NANOS;
use super::date_memory::DateMemory;
use super::prefix::DateOrder;
use crate::DecoderConfig;

/// How far lines may be out of order, in seconds. A longer step back means that the clock was set back.
const DISORDER_SECONDS_MAX: i64 = 60;
/// An occurrence within this many seconds of an event's arrival is the one that is meant.
const DELAY_SECONDS_MAX: i64 = 300;
/// Bounds on one step between events, and on their sum, in seconds. No single step reverses an established order.
const STEP_SECONDS_MAX: i64 = 120;
const TREND_SECONDS_MAX: i64 = 600;

/// The zone for times that name none.
#[derive(Debug)]
pub(crate) struct SourceZone {
    rules: TimeZone,
    /// Absent while formats are detected, when each order of day and month is tried as it is.
    pub(super) dates: Option<DateMemory>,
    /// Set if a local time of the current event occurs twice. Parsers read it as the first occurrence.
    repeated: Cell<Option<Repeated>>,
    /// The time of the previous event.
    previous: Option<Timestamp>,
    /// The bounded sum of the steps so far, in seconds. It is negative in a file that has its newest event first.
    trend: i64,
}

/// The two occurrences of a local time, in seconds since 1970.
#[derive(Clone, Copy, Debug)]
struct Repeated {
    first: i64,
    second: i64,
}

impl SourceZone {
    pub(crate) fn new(rules: TimeZone) -> SourceZone {
        SourceZone { rules, dates: None, repeated: Cell::new(None), previous: None, trend: 0 }
    }

    /// Returns the zone of an input, which also learns the order of its dates.
    pub(crate) fn of_input(decoder_config: &DecoderConfig) -> SourceZone {
        let dates = Some(DateMemory::new(decoder_config.dates.clone()));
        SourceZone { dates, ..SourceZone::new(decoder_config.zone.clone()) }
    }

    /// Takes over what was learned about dates under earlier settings.
    pub(crate) fn inherit_dates(&mut self, earlier: &mut SourceZone) {
        if let (Some(own), Some(mut learned)) = (&mut self.dates, earlier.dates.take()) {
            learned.setting = own.setting.clone();
            *own = learned;
        }
    }

    /// Notes the order that reading ahead has proven.
    pub(crate) fn prove_order(&self, order: DateOrder) {
        if let Some(dates) = &self.dates {
            dates.prove(order);
        }
    }

    pub(crate) fn replace_rules(&mut self, rules: TimeZone) -> TimeZone {
        std::mem::replace(&mut self.rules, rules)
    }

    pub(crate) fn utc() -> SourceZone {
        SourceZone::new(TimeZone::UTC)
    }

    #[cfg(test)]
    pub(crate) fn berlin() -> SourceZone {
        SourceZone::new(TimeZone::get("Europe/Berlin").expect("the zones are compiled in"))
    }

    pub(crate) fn rules(&self) -> &TimeZone {
        &self.rules
    }

    /// Converts a local time to its first occurrence.
    pub(super) fn instant(&self, local: DateTime) -> Option<jiff::Timestamp> {
        let candidates = self.rules.to_ambiguous_timestamp(local);
        let instant = candidates.compatible().ok()?;
        if let AmbiguousOffset::Fold { before, after } = candidates.offset() {
            let first = instant.as_second();
            let second = first + i64::from(before.seconds() - after.seconds());
            self.repeated.set(Some(Repeated { first, second }));
        }
        Some(instant)
    }

    /// Returns the time of an event, moved to its second occurrence if the arrival or the previous event shows that
    /// this is meant. Call it for each event in turn.
    #[inline]
    pub(crate) fn settle(&mut self, time: Timestamp, now: Timestamp) -> Timestamp {
        let time = match self.repeated.take() {
            Some(repeated) if repeated.is_second(time, self, now) => {
                Timestamp(time.0.saturating_add(repeated.shift() * NANOS))
            }
            _ => time,
        };
        if let Some(dates) = &mut self.dates {
            dates.note_event(time, now);
        }
        if let Some(previous) = self.previous.replace(time) {
            let step = (seconds(time) - seconds(previous)).clamp(-STEP_SECONDS_MAX, STEP_SECONDS_MAX);
            self.trend = (self.trend + step).clamp(-TREND_SECONDS_MAX, TREND_SECONDS_MAX);
        }
        time
    }
}

impl Repeated {
    fn shift(self) -> i64 {
        self.second - self.first
    }

    #[cold]
    fn is_second(self, time: Timestamp, zone: &SourceZone, now: Timestamp) -> bool {
        let is_now = |occurrence: i64| (seconds(now) - occurrence).abs() <= DELAY_SECONDS_MAX;
        let is_event_time = seconds(time) == self.first;
        if !is_event_time || is_now(self.first) {
            return false;
        }
        if is_now(self.second) {
            return true;
        }
        let Some(previous) = zone.previous.map(seconds) else { return false };
        let is_newest_first = zone.trend < -DISORDER_SECONDS_MAX;
        if is_newest_first {
            return self.second <= previous + DISORDER_SECONDS_MAX;
        }
        (self.first + DISORDER_SECONDS_MAX..self.second + self.shift()).contains(&previous)
    }
}

fn seconds(time: Timestamp) -> i64 {
    time.0.div_euclid(NANOS)
}
