//! When a scheduled workflow runs.

use std::time::Duration;

use chrono::DateTime;
use croner::Cron;
use jiff::tz::Offset;
use vigil_model::Timestamp;
use vigil_model::units::parse_duration;
use vigil_model::zone::Zone;

use super::millis;

/// The instants of a schedule. Every member computes the same ones.
#[derive(Clone, Debug)]
pub enum Schedule {
    /// The multiples of an interval since 1970.
    Every(Duration),
    Cron(Box<Cron>, Zone),
}

#[derive(Debug, thiserror::Error)]
pub(super) enum ScheduleError {
    #[error("the shortest interval is 1s")]
    TooOften,
    #[error("no date matches it")]
    Never,
    #[error("expected an interval such as `1h`, or a cron expression such as `0 8 * * MON-FRI` ({0})")]
    Syntax(String),
}

impl Schedule {
    pub(super) fn parse(text: &str, zone: Zone) -> Result<Schedule, ScheduleError> {
        match parse_duration(text.strip_prefix("every ").unwrap_or(text)) {
            Ok(interval) if interval < Duration::from_secs(1) => Err(ScheduleError::TooOften),
            Ok(interval) => Ok(Schedule::Every(interval)),
            Err(_) => {
                let syntax = |error: croner::errors::CronError| ScheduleError::Syntax(error.to_string());
                let cron: Cron = text.parse().map_err(syntax)?;
                cron.find_next_occurrence(&DateTime::UNIX_EPOCH, true).map_err(|_| ScheduleError::Never)?;
                Ok(Schedule::Cron(Box::new(cron), zone))
            }
        }
    }

    /// Returns the last instant that is not after `now`. A time of day that occurs twice counts the first time, and
    /// one that the clocks skip counts as much later as they have jumped.
    pub fn latest(&self, now: Timestamp) -> Option<Timestamp> {
        match self {
            Schedule::Every(interval) => {
                Some(Timestamp::from_millis(now.millis() - now.millis().rem_euclid(millis(*interval))))
            }
            Schedule::Cron(cron, zone) => {
                // The expression is matched against the wall clock, written as if it were UTC.
                let second = jiff::Timestamp::from_second(now.millis().div_euclid(1_000)).ok()?;
                let offset = i64::from(zone.rules().to_offset(second).seconds());
                let wall_clock = DateTime::from_timestamp(second.as_second() + offset, 0)?;
                let matched = cron.find_previous_occurrence(&wall_clock, true).ok()?;
                let civil = Offset::UTC.to_datetime(jiff::Timestamp::from_second(matched.timestamp()).ok()?);
                let instant = Timestamp::from_millis(zone.rules().to_timestamp(civil).ok()?.as_millisecond());
                (instant <= now).then_some(instant)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_daily_schedule_has_one_instant_on_the_days_when_clocks_change() {
        let schedule = Schedule::parse("30 2 * * *", Zone::named("Europe/Berlin").unwrap()).unwrap();
        for (day, expected) in [("2026-03-29", "01:30"), ("2026-10-25", "00:30")] {
            let midnight: Timestamp = format!("{day}T00:00:00Z").parse().unwrap();
            let latest = (0..600).filter_map(|minute| schedule.latest(midnight.plus_millis(minute * 60_000)));
            let instants: BTreeSet<String> = latest.filter(|at| *at >= midnight).map(|at| at.to_string()).collect();
            assert_eq!(instants, [format!("{day}T{expected}:00Z")].into());
        }
    }
}
