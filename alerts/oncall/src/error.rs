//! Why a content is not a schedule.

use vigil_model::zone::ZoneError;

use crate::limits::NAME_BYTES_MAX;

/// An error in a schedule, with its place.
#[derive(Debug, thiserror::Error)]
#[error("{}{reason}", self.prefix())]
pub struct ScheduleError {
    /// The top-level field; empty for the whole schedule.
    pub field: &'static str,
    /// The item, if the field is a list.
    pub index: Option<usize>,
    pub reason: Invalid,
}

impl ScheduleError {
    fn prefix(&self) -> String {
        match (self.field, self.index) {
            ("", _) => String::new(),
            (field, None) => format!("{field}: "),
            (field, Some(index)) => format!("{field}[{index}]: "),
        }
    }
}

/// What is wrong with a part of a schedule.
#[derive(Debug, thiserror::Error)]
pub enum Invalid {
    #[error(transparent)]
    Form(#[from] serde_json::Error),
    #[error(transparent)]
    Zone(#[from] ZoneError),
    #[error("`{0:.64}` is not a time such as 20260131T090000")]
    CalendarTime(String),
    #[error("`{0:.64}` is not a time of day such as 09:00")]
    TimeOfDay(String),
    #[error("`{0:.64}` is not a duration such as P7D or PT8H")]
    Duration(String),
    #[error("a name has 1 to {NAME_BYTES_MAX} bytes, no control characters, and no space at either end")]
    Name,
    #[error("`{0}` must be later than `{1}`")]
    NotLater(&'static str, &'static str),
    #[error("`{0}` is missing or empty")]
    Missing(&'static str),
    #[error("`{0}` needs `{1}`")]
    Needs(&'static str, &'static str),
    #[error("`{0}` and `{1}` cannot be combined")]
    Excludes(&'static str, &'static str),
    #[error("`{0}` must be from 1 to {1}")]
    OutOfRange(&'static str, i64),
    #[error("there may be at most {0} {1}")]
    TooMany(usize, &'static str),
    #[error("`{0:.64}` in the recurrence rule is invalid or not supported")]
    Rule(String),
    #[error("the recurrence rules take too long to expand; use `UNTIL` instead of a large `COUNT`")]
    Count,
}

impl Invalid {
    pub(crate) fn in_field(self, field: &'static str) -> ScheduleError {
        ScheduleError { field, index: None, reason: self }
    }
}
