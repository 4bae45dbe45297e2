//! When a job must call, and what its calls mean.

use std::fmt;
use std::time::Duration;

use chrono::DateTime;
use croner::Cron;
use jiff::tz::Offset;
use vigil_model::Timestamp;
use vigil_model::tree::Options;
use vigil_model::units::{duration_text, parse_duration};
use vigil_model::zone::Zone;

use crate::Outcome;
use crate::check::duration_within;
use crate::limits::{INTERVAL_MIN, PERIOD_MAX};

/// A job whose clock is ahead may finish this long before the time of its cron expression.
const EARLY_MAX: Duration = Duration::from_secs(30);

/// What a job says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Signal {
    Start,
    Success,
    /// With the job's exit code, if it has sent one.
    Failure(Option<u8>),
}

impl Signal {
    /// Parses the last segment of a heartbeat's URL.
    pub fn parse(text: &str) -> Option<Signal> {
        match text {
            "start" => Some(Signal::Start),
            "success" | "0" => Some(Signal::Success),
            "fail" => Some(Signal::Failure(None)),
            code => code.parse().ok().filter(|code| *code > 0).map(|code| Signal::Failure(Some(code))),
        }
    }
}

impl fmt::Display for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Signal::Start => f.write_str("start"),
            Signal::Success => f.write_str("success"),
            Signal::Failure(None) => f.write_str("fail"),
            Signal::Failure(Some(code)) => write!(f, "{code}"),
        }
    }
}

/// The latest calls of a job, to any node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Calls {
    pub started: Option<Timestamp>,
    pub finished: Option<(Timestamp, Signal)>,
}

impl Calls {
    pub(crate) fn add(&mut self, time: Timestamp, signal: Signal) {
        match signal {
            Signal::Start => self.started = self.started.max(Some(time)),
            Signal::Success | Signal::Failure(_) => self.finished = self.finished.max(Some((time, signal))),
        }
    }

    /// Leaves out the calls before a time, such as those of a deleted heartbeat with the same id.
    pub fn since(self, time: Timestamp) -> Calls {
        Calls {
            started: self.started.filter(|started| *started >= time),
            finished: self.finished.filter(|(finished, _)| *finished >= time),
        }
    }

    /// Returns the start of a run that has not finished.
    pub fn running_since(&self) -> Option<Timestamp> {
        self.started.filter(|started| self.finished.is_none_or(|(finished, _)| finished < *started))
    }

    pub fn last(&self) -> Option<(Timestamp, Signal)> {
        self.finished.max(self.started.map(|started| (started, Signal::Start)))
    }
}

#[derive(Clone, Debug)]
pub enum Schedule {
    /// The time from one success to the next.
    Every(Duration),
    Cron {
        text: String,
        cron: Box<Cron>,
        zone: Zone,
    },
}

impl Schedule {
    fn parse(text: &str, zone: Zone) -> Result<Schedule, String> {
        if parse_duration(text).is_ok() {
            return duration_within(text, INTERVAL_MIN, PERIOD_MAX).map(Schedule::Every);
        }
        let cron: Cron = text.parse().map_err(|why| {
            format!("expected a period such as `1h`, or a cron expression such as `0 2 * * *` ({why})")
        })?;
        cron.find_next_occurrence(&DateTime::UNIX_EPOCH, true).map_err(|_| "no date matches it")?;
        Ok(Schedule::Cron { text: text.to_owned(), cron: Box::new(cron), zone })
    }

    /// Returns when the next call is due. A time of day that the clocks skip counts as much later as they have jumped.
    pub fn next_after(&self, time: Timestamp) -> Option<Timestamp> {
        let (cron, rules) = match self {
            Schedule::Every(period) => return Some(time.plus(*period)),
            Schedule::Cron { cron, zone, .. } => (cron, zone.rules()),
        };
        // The expression is matched against the wall clock, written as if it were UTC.
        let second = jiff::Timestamp::from_second(time.millis().div_euclid(1_000)).ok()?;
        let wall_clock =
            DateTime::from_timestamp(second.as_second() + i64::from(rules.to_offset(second).seconds()), 0)?;
        let matched = cron.find_next_occurrence(&wall_clock, false).ok()?;
        let civil = Offset::UTC.to_datetime(jiff::Timestamp::from_second(matched.timestamp()).ok()?);
        // A time of day can occur twice.
        let both = [rules.to_timestamp(civil).ok()?, rules.to_ambiguous_timestamp(civil).later().ok()?];
        both.into_iter().map(|instant| Timestamp::from_millis(instant.as_millisecond())).find(|instant| *instant > time)
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Schedule::Every(period) => write!(f, "every {}", duration_text(*period)),
            Schedule::Cron { text, zone, .. } => write!(f, "{text} in {}", zone.name()),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Heartbeat {
    pub schedule: Schedule,
    /// How late a call may be, and how long a run may take after its `start`.
    pub grace: Duration,
}

impl Heartbeat {
    pub(crate) fn read(options: &mut Options<'_, '_>) -> Option<Heartbeat> {
        let zone_key = options.spelling("zone", "time_zone");
        let zone = options.read(zone_key, Zone::named).unwrap_or_else(Zone::utc);
        let schedule = options.read("heartbeat", |text| Schedule::parse(text, zone))?;
        Some(Heartbeat { schedule, grace: options.duration("grace", PERIOD_MAX).unwrap_or(Duration::from_secs(300)) })
    }

    /// Returns the outcome at `now`, and until when it holds unless the job calls. Only the calls since the heartbeat
    /// became active count, and there is no outcome while the first of them is not overdue.
    pub fn judge(&self, calls: &Calls, active_since: Timestamp, now: Timestamp) -> (Option<Outcome>, Timestamp) {
        let calls = calls.since(active_since);
        let failure = |reason: String| (Some(Outcome::Failure(reason)), Timestamp::MAX);
        let succeeded = match calls.finished {
            Some((_, Signal::Failure(code))) => {
                let code = code.map(|code| format!(" with exit code {code}")).unwrap_or_default();
                return (Some(Outcome::Reported(format!("the job has failed{code}"))), Timestamp::MAX);
            }
            finished => finished.map(|(time, _)| time),
        };
        let run_ends = calls.running_since().map_or(Timestamp::MAX, |started| started.plus(self.grace));
        if now > run_ends {
            return failure(format!("the job has started, but not finished within {}", duration_text(self.grace)));
        }
        let early =
            if matches!(self.schedule, Schedule::Every(_)) { Duration::ZERO } else { self.grace.min(EARLY_MAX) };
        let Some(due) = self.schedule.next_after(succeeded.map_or(active_since, |time| time.plus(early))) else {
            return (Some(Outcome::Unable("no further date matches its cron expression".to_owned())), Timestamp::MAX);
        };
        let deadline = due.plus(self.grace);
        match succeeded {
            _ if now <= deadline => (succeeded.map(|_| Outcome::Success), deadline.min(run_ends)),
            Some(time) => failure(format!("no call since {}", Timestamp::from_millis(time.millis() / 1_000 * 1_000))),
            None => failure("the job has not called yet".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn minute(number: i64) -> Timestamp {
        Timestamp::from_millis(number * 60_000)
    }

    #[test]
    fn a_job_must_finish_within_its_period_and_the_grace_time() {
        let hourly =
            Heartbeat { schedule: Schedule::Every(Duration::from_secs(3_600)), grace: Duration::from_secs(300) };
        let judge = |signals: &[(i64, Signal)], saved, now| {
            let mut calls = Calls::default();
            signals.iter().for_each(|(time, signal)| calls.add(minute(*time), *signal));
            match hourly.judge(&calls, minute(saved), minute(now)).0 {
                None => "waiting",
                Some(Outcome::Success) => "up",
                Some(Outcome::Reported(_)) => "failed",
                Some(_) => "late",
            }
        };
        let success = (10, Signal::Success);
        assert_eq!([65, 66].map(|now| judge(&[], 0, now)), ["waiting", "late"]);
        assert_eq!([75, 76].map(|now| judge(&[success], 0, now)), ["up", "late"]);
        assert_eq!([25, 26].map(|now| judge(&[success, (20, Signal::Start)], 0, now)), ["up", "late"]);
        assert_eq!(judge(&[(20, Signal::Failure(Some(1))), success], 0, 21), "failed");
        assert_eq!(judge(&[success, (5, Signal::Failure(None))], 0, 21), "up");
        for earlier in [success, (10, Signal::Failure(None)), (10, Signal::Start)] {
            assert_eq!([101, 166].map(|now| judge(&[earlier], 100, now)), ["waiting", "late"], "{earlier:?}");
        }
    }

    #[test]
    fn a_job_may_finish_just_before_its_minute() {
        let hourly = Heartbeat { schedule: Schedule::parse("0 * * * *", Zone::utc()).unwrap(), grace: EARLY_MAX * 10 };
        let calls = Calls { started: None, finished: Some((minute(60).plus_millis(-2_000), Signal::Success)) };
        assert_eq!(hourly.judge(&calls, minute(1), minute(70)), (Some(Outcome::Success), minute(125)));
    }

    #[test]
    fn cron_follows_the_clocks_of_its_zone() {
        for (cron, after, due) in [
            ("30 2 * * *", "2026-03-28T01:30:05Z", "2026-03-29T01:30:00Z"),
            ("30 2 * * *", "2026-10-24T00:30:05Z", "2026-10-25T00:30:00Z"),
            ("30 2 * * *", "2026-10-25T00:30:05Z", "2026-10-26T01:30:00Z"),
            ("*/10 * * * *", "2026-10-25T01:10:05Z", "2026-10-25T01:20:00Z"),
        ] {
            let schedule = Schedule::parse(cron, Zone::named("Europe/Berlin").unwrap()).unwrap();
            assert_eq!(schedule.next_after(after.parse().unwrap()).unwrap().to_string(), due, "{cron} after {after}");
        }
    }
}
