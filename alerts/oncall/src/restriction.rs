//! The windows of the week to which a layer is restricted.

use std::ops::Range;

use jiff::civil::Time;
use vigil_model::zone::{DAY, WEEK, Wall};

use crate::Invalid;
use crate::form::{Day, RestrictionForm};
use crate::limits::RESTRICTIONS_MAX;

/// Windows in seconds from Monday 00:00, sorted by start. One may end in the next week.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Windows(Vec<Range<i64>>);

impl Windows {
    pub(crate) fn read(restrictions: &[RestrictionForm]) -> Result<Windows, Invalid> {
        if restrictions.len() > RESTRICTIONS_MAX {
            return Err(Invalid::TooMany(RESTRICTIONS_MAX, "restrictions"));
        }
        let mut windows = Vec::new();
        for restriction in restrictions {
            let from = time_of_day(&restriction.from)?;
            let to = time_of_day(&restriction.to)?;
            let days = restriction.days.as_deref().unwrap_or(&Day::ALL);
            if days.is_empty() {
                return Err(Invalid::Missing("days"));
            }
            for day in days {
                let start = (*day as i64 * DAY + from) % WEEK;
                let length = match restriction.to_day {
                    Some(to_day) => until_next(start, to_day as i64 * DAY + to, WEEK),
                    None => until_next(from, to, DAY),
                };
                windows.push(start..start + length);
            }
        }
        windows.sort_by_key(|window| (window.start, window.end));
        windows.dedup();
        Ok(Windows(windows))
    }

    pub(crate) fn per_week(&self) -> usize {
        self.0.len()
    }

    /// Returns the windows that overlap `range`, sorted by start.
    pub(crate) fn overlapping(&self, range: Range<Wall>) -> impl Iterator<Item = Range<Wall>> {
        let Range { start, end } = range;
        let first_monday = start.week(Day::Mon as i64) - WEEK;
        let mondays = (first_monday.0..end.0).step_by(WEEK as usize).map(Wall);
        let windows = mondays.flat_map(|monday| self.0.iter().map(move |it| monday + it.start..monday + it.end));
        windows.filter(move |window| window.start < end && start < window.end)
    }
}

/// Returns the time from `from` to the next `to` in a cycle. That is a whole cycle if they are equal.
fn until_next(from: i64, to: i64, cycle: i64) -> i64 {
    (to - from - 1).rem_euclid(cycle) + 1
}

/// Returns the seconds since midnight.
pub(crate) fn time_of_day(text: &str) -> Result<i64, Invalid> {
    if text == "24:00" {
        return Ok(DAY);
    }
    let time = Time::strptime("%H:%M", text).or_else(|_| Time::strptime("%H:%M:%S", text));
    let time = time.map_err(|_| Invalid::TimeOfDay(text.to_owned()))?;
    Ok(time.duration_since(Time::midnight()).as_secs())
}
