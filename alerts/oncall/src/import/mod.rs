//! Converts calendars, and the exports of PagerDuty and Grafana OnCall, into the content of a schedule.
//!
//! What would change who is on call is an error if it cannot be represented. What is left out or assumed is a warning.

mod draft;
mod grafana;
mod ical;
mod objects;
mod pagerduty;

use std::collections::BTreeMap;

use serde_json::Value;
use vigil_model::Timestamp;
use vigil_model::zone::Zone;

use self::objects::Objects;
use crate::limits::{IMPORT_BYTES_MAX, IMPORT_VALUES_MAX, PAST_DAYS_KEPT};
use crate::time::plus_days;
use crate::{Invalid, Schedule, ScheduleError};

/// What the files do not say themselves.
#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The zone of the schedule, and of times without one.
    pub zone: Option<Zone>,
    /// The name or id of the schedule, if the export has several.
    pub select: Option<String>,
    /// New names for people, by their names in the files.
    pub people: BTreeMap<String, String>,
}

/// The result of an import.
#[derive(Debug)]
pub struct Imported {
    /// The content of the document.
    pub content: Value,
    pub schedule: Schedule,
    pub warnings: Vec<String>,
}

/// Why files cannot be imported.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(
        "expected one schedule with a `zone` and `layers`, iCalendar files, or JSON from PagerDuty or Grafana OnCall"
    )]
    UnknownFormat,
    #[error("the files have more than {IMPORT_BYTES_MAX} bytes")]
    TooLarge,
    #[error("the files have more than {IMPORT_VALUES_MAX} values")]
    TooManyValues,
    #[error("line {line}: {problem}")]
    Calendar { line: usize, problem: &'static str },
    #[error("{place}: {reason}")]
    Part { place: String, reason: Invalid },
    #[error("{place} cannot be imported: {why}")]
    Unsupported { place: String, why: &'static str },
    #[error("select one of these schedules: {}", .0.join(", "))]
    Select(Vec<String>),
    #[error("the shift `{0:.64}` is not in the files; add every page of /api/v1/on_call_shifts")]
    MissingShift(String),
    #[error(transparent)]
    Schedule(#[from] ScheduleError),
}

impl Invalid {
    fn at(self, place: impl ToString) -> ImportError {
        ImportError::Part { place: place.to_string(), reason: self }
    }
}

/// Converts the files of one schedule. Their format is detected.
pub fn import(files: &[&str], options: &Options) -> Result<Imported, ImportError> {
    if files.iter().map(|file| file.len()).sum::<usize>() > IMPORT_BYTES_MAX {
        return Err(ImportError::TooLarge);
    }
    let files: Vec<&str> = files.iter().map(|file| file.trim_start_matches('\u{feff}')).collect();
    let are_calendars = files.iter().all(|file| ical::is_calendar(file));
    let value_starts: &[char] = if are_calendars { &['\n', ';'] } else { &[',', '[', '{'] };
    if files.iter().map(|file| file.matches(value_starts).count()).sum::<usize>() > IMPORT_VALUES_MAX {
        return Err(ImportError::TooManyValues);
    }
    let draft = if are_calendars {
        ical::read(&files, options)?
    } else {
        let objects = Objects::parse(&files)?;
        if pagerduty::is_export(&objects) {
            pagerduty::read(&objects, options)?
        } else if grafana::is_export(&objects) {
            grafana::read(&objects, options)?
        } else {
            return Err(ImportError::UnknownFormat);
        }
    };
    draft.finish(&options.people)
}

impl Imported {
    /// Leaves out old events if the content has more than `bytes_max`, as a calendar of many years may.
    pub fn shorten(&mut self, bytes_max: usize, now: Timestamp) {
        if self.content.to_string().len() <= bytes_max {
            return;
        }
        let Some(Value::Array(items)) = self.content.get_mut("events") else { return };
        let oldest = plus_days(now, -PAST_DAYS_KEPT);
        let count = items.len();
        let events = items.drain(..).zip(self.schedule.events.drain(..));
        let kept = events.filter(|(_, event)| event.end().is_none_or(|end| end > oldest));
        (*items, self.schedule.events) = kept.unzip();
        let dropped = count - items.len();
        if dropped > 0 {
            self.warnings
                .push(format!("to save space, {dropped} events older than {PAST_DAYS_KEPT} days are left out"));
        }
    }
}
