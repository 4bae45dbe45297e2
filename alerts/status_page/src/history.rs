//! The daily history and the uptime of a component.

use jiff::ToSpan;
use jiff::civil::Date;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;
use vigil_model::zone::Zone;

use crate::limits::HISTORY_DAYS;
use crate::periods::Periods;
use crate::time::{MINUTE_MS, zoned};
use crate::{Component, Measurements, Notice, Period, State};

/// A day with at least this much downtime had a major outage.
const MAJOR_MINUTES_MIN: u32 = 60;

/// One day of a component, in the zone of its page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "StatusPageDay")]
pub struct Day {
    /// Such as `2026-01-31`.
    pub date: String,
    pub state: State,
    /// The time in which it was observed, outside maintenance.
    pub observed_minutes: u32,
    /// The part of that time in which one of its checks was down.
    pub down_minutes: u32,
}

/// The days that a page shows, the oldest first. The last one ends now.
pub(crate) struct Calendar(Vec<(Date, Period)>);

impl Calendar {
    pub(crate) fn new(zone: &Zone, now: Timestamp) -> Calendar {
        let start_of = |date: Date| {
            let start = date.to_zoned_datetime(zone.rules().clone());
            start.map_or(now, |start| Timestamp::from_millis(start.timestamp().as_millisecond()))
        };
        let mut days = Vec::new();
        let mut to = now;
        for date in zoned(now, zone).date().series((-1).day()).take(HISTORY_DAYS) {
            let from = start_of(date);
            days.push((date, Period { from, to }));
            to = from;
        }
        days.reverse();
        Calendar(days)
    }

    /// Returns the days of a component, and its uptime in percent if it was observed at all.
    pub(crate) fn history(
        &self,
        component: &Component,
        checks: &[Measurements],
        notices: &[Notice],
    ) -> (Vec<Day>, Option<f64>) {
        let observed = Periods::union(checks.iter().flat_map(|check| check.observed.iter().copied()));
        let outages = Periods::union(checks.iter().flat_map(|check| check.outages.iter().copied()));
        let now = self.0.last().map_or(Timestamp::MIN, |(_, today)| today.to);
        let maintenance = Periods::union(notices.iter().flat_map(|notice| notice.maintenance_of(component, now)));
        // A component was up only while none of its checks was down or silent.
        let silent = checks.iter().flat_map(|check| gaps(&check.observed));
        let not_up = Periods::union(silent.chain(outages.iter()).chain(maintenance.iter()));
        let announced: Vec<(Period, State)> = notices.iter().flat_map(|notice| notice.impacts_on(component)).collect();

        let mut days = Vec::new();
        let mut all_observed = 0;
        let mut all_down = 0;
        for (date, period) in &self.0 {
            let down_ns = outages.within_except(*period, &maintenance);
            let observed_ns = observed.within_except(*period, &not_up) + down_ns;
            all_observed += observed_ns;
            let failed_ns = checks.iter().map(|check| failed_time(check, *period, &not_up)).max().unwrap_or(0);
            all_down += down_ns + failed_ns;
            let down_minutes = minutes(down_ns);
            let measured = match down_minutes {
                MAJOR_MINUTES_MIN.. => State::MajorOutage,
                1.. => State::PartialOutage,
                0 if failed_ns > 0 => State::Degraded,
                0 if maintenance.within(*period) > 0 => State::Maintenance,
                0 if observed_ns == 0 => State::NoData,
                0 => State::Operational,
            };
            let incidents = announced.iter().filter(|(during, _)| during.overlap(*period) > 0);
            let state = incidents.map(|(_, state)| *state).fold(measured, State::max);
            days.push(Day { date: date.to_string(), state, observed_minutes: minutes(observed_ns), down_minutes });
        }
        (days, uptime(all_observed, all_down))
    }
}

/// Returns the part of a check's degraded time on a day that stands for its failed probes.
fn failed_time(check: &Measurements, day: Period, except: &Periods) -> i64 {
    let failed = |(period, percent): &(Period, u8)| {
        let on_day = Period { from: period.from.max(day.from), to: period.to.min(day.to) };
        (period.overlap(day) - except.within(on_day)) / 100 * i64::from(*percent)
    };
    check.degraded.iter().filter(|(period, _)| period.overlap(day) > 0).map(failed).sum()
}

/// Returns the times without observations since a check began, so that adding one does not blank the history. A check
/// that has never been observed lacks all of them.
fn gaps(observed: &[Period]) -> Vec<Period> {
    if observed.is_empty() {
        return vec![Period { from: Timestamp::MIN, to: Timestamp::MAX }];
    }
    let resumed = observed.iter().skip(1).map(|period| period.from).chain([Timestamp::MAX]);
    observed.iter().zip(resumed).map(|(period, to)| Period { from: period.to, to }).collect()
}

/// Rounds up, so that a short outage does not vanish.
fn minutes(nanoseconds: i64) -> u32 {
    u32::try_from(nanoseconds.unsigned_abs().div_ceil(MINUTE_MS.unsigned_abs() * 1_000_000)).unwrap_or(u32::MAX)
}

/// Rounds down to two decimals, so that only a flawless record reads 100.
fn uptime(observed: i64, down: i64) -> Option<f64> {
    let hundredths = (i128::from(observed - down) * 10_000).checked_div(i128::from(observed))?;
    Some(hundredths as f64 / 100.0)
}
